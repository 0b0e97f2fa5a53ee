# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What could not be reached before the proxy still cannot."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy import client_proxy, proxy_key
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import nftables
from tests.integration.proxy.world import OWN_PORT, PORTS, Server, get, post


def test_closed_addresses_and_ports_stay_closed_and_no_client_falls_through(make_world, prefix):
    world = make_world(prefix)
    world.a.load_rules(nftables.replace_table_script("own", [f"tcp dport {PORTS[1]} reject with tcp reset"]))
    for target in ({"address": world.a.other_address}, {"port": OWN_PORT}, {"port": PORTS[1]}):
        with pytest.raises(ConnectionRefusedError):
            world.connect(**target)
    world.a.stop()
    for sock in world.a.sockets:
        sock.close()
    for netns in (world.client_side, world.a.netns, world.b.netns):
        with pytest.raises(ConnectionRefusedError):
            world.connect(netns=netns)


def test_a_gateway_keeps_the_clients_that_the_host_sends_to_it(make_world):
    """One listens on the same port of another address, and a NAT rule leads to the other one."""
    world = make_world()
    with world.a.inside():
        Server(world, "gateway", world.a.other_address, PORTS[0])
        Server(world, "gateway", world.a.address, 8443)
    nat = f"type nat hook prerouting priority -100; tcp dport {PORTS[1]} redirect to :8443"
    world.a.load_rules(f"table ip own {{ chain nat {{ {nat}; }}; }}")
    assert (post(world.connect(address=world.a.other_address)), post(world.connect(PORTS[1]))) == (202, 202)
    assert world.receivers() == ["gateway", "gateway"]


def test_no_port_serves_the_statistics(make_world):
    world = make_world()
    for connection in (world.connect(), world.a.connect("127.0.0.1", OWN_PORT)):
        assert get(connection, "/evnode-proxy-stats;csv") == (200, "")


def test_only_a_member_has_the_last_word_on_the_clients_address(make_world, prefix):
    world, claimed = make_world(prefix, listen="wildcard"), {"X-Forwarded-For": "192.0.2.1"}
    for connection in (world.connect(), world.connect(address=world.c.address), world.a.connect(world.loopback)):
        post(connection, headers=claimed)
    post(world.connect())
    outside = ["192.0.2.1", world.client_address]
    expected = [outside, outside, ["192.0.2.1"], [world.client_address]]
    assert [each.headers.get_all("X-Forwarded-For") for each in world.received] == expected


@pytest.mark.parametrize("has_rules", [True, False])
def test_only_a_members_proxy_reaches_a_loopback_port(make_world, has_rules):
    world = make_world(listen="loopback")
    world.elect("c")
    container, leader = world.a.add_bridge(has_br_netfilter=False), world.c.address
    if not has_rules:
        world.c.load_rules("flush ruleset")
    headers = {"X-Evnode-Proxy-Port": str(PORTS[0])}
    with_key = {**headers, client_proxy.KEY_HEADER: proxy_key.read_key("a")}
    for netns in (container, world.a.netns):
        for key in ({}, {client_proxy.KEY_HEADER: proxy_key.read_digest("a")}):
            assert post(world.connect(OWN_PORT, address=leader, netns=netns), headers={**headers, **key}) == 403
        with pytest.raises(ConnectionRefusedError):
            world.connect(address=leader, netns=netns)
    with pytest.raises(ConnectionError):
        post(world.connect(OWN_PORT, address=leader), headers=with_key)
    assert post(world.a.connect(leader, OWN_PORT), headers={**with_key, "X-Evnode-Proxy-Port": "9310"}) == 503
    assert world.received == []
    assert post(world.a.connect("127.0.0.1")) == 202
