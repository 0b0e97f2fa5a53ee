# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Every way to a follower's client port leads to the leader, or is refused."""

from __future__ import annotations

import os
import subprocess
import sys

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._clients import nftables_service, proxy_rules
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._drain import drain
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import socket_priority
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.unit_file import (
    service_settings,
    split_variable,
)
from tests.integration.proxy.world import NODE_UID, PORTS, post, render_rules

HAS_BR_NETFILTER = os.path.isdir("/proc/sys/net/bridge")
BR_NETFILTER = pytest.param(
    True, marks=pytest.mark.skipif(not HAS_BR_NETFILTER, reason="not applicable: br_netfilter is not loaded")
)
POST_AS = (
    "import http.client, os, sys, encodings.idna; os.setuid(int(sys.argv[1]));"
    "node = http.client.HTTPConnection(sys.argv[2], 9090, 30); node.request('POST', '/', b'x'); node.getresponse()"
)


def redirect(host, rule, hook="prerouting"):
    host.load_rules(f"table inet own {{ chain {hook} {{ type nat hook {hook} priority -100; {rule}; }}; }}")


def test_programs_on_a_member(make_world, prefix):
    """Also as root, and at the address of another follower, where they have the address of a proxy."""
    world = make_world(prefix, listen="wildcard")
    addresses = [world.loopback, world.a.address, world.a.other_address, world.b.address, world.c.address]
    assert [post(world.a.connect(address)) for address in addresses] == [202] * 5
    assert world.receivers() == ["c"] * 5


def test_a_reverse_path_filter_like_that_of_firewalld(make_world, prefix):
    world = make_world(prefix, listen="wildcard")
    rules = "meta l4proto ipv6-icmp accept; fib saddr . mark . iif oif missing drop"
    world.a.load_rules(f"table inet own {{ chain rp {{ type filter hook prerouting priority 10; {rules}; }}; }}")
    local = [world.a.connect(address) for address in (world.loopback, world.a.address)]
    assert [post(connection) for connection in (*local, world.connect())] == [202] * 3
    assert world.receivers() == ["c"] * 3


@pytest.mark.parametrize("closes_local", [True, False])
def test_a_new_host_refuses_all_but_its_node_and_the_collection(make_world, prefix, closes_local):
    world = make_world(prefix, listen="wildcard")
    world.a.load_rules("flush ruleset")
    earlier = world.connect()
    world.a.load_rules(proxy_rules.render_closed_rules("a", PORTS, closes_local=closes_local, node_uid=NODE_UID))
    with pytest.raises(ConnectionError):
        post(earlier)
    local = [lambda: world.a.connect(world.loopback)]
    for connect in (world.connect, lambda: world.b.connect(world.a.address), *(local if closes_local else ())):
        with pytest.raises(ConnectionRefusedError):
            connect()
    assert closes_local or post(local[0]()) == 202
    world.received.clear()
    with world.a.inside():
        subprocess.run([sys.executable, "-c", POST_AS, str(NODE_UID), world.loopback], check=True)
        socket_priority.connect(world.loopback, PORTS[0], socket_priority.LOCAL_SERVICE, 30).close()
    world.a.load_rules()
    assert post(world.connect()) == 202 and world.receivers() == ["a", "c"]


def test_the_node_reaches_its_own_execution_client(make_world, prefix):
    world = make_world(prefix, listen="wildcard")
    with world.a.inside():
        for uid in (NODE_UID, NODE_UID + 1):
            subprocess.run([sys.executable, "-c", POST_AS, str(uid), world.loopback], check=True)
    assert world.receivers() == ["a", "c"]


@pytest.mark.parametrize("has_br_netfilter", [False, BR_NETFILTER])
def test_containers(make_world, prefix, has_br_netfilter):
    world = make_world(prefix, listen="wildcard")
    container = world.a.add_bridge(has_br_netfilter=has_br_netfilter)
    if has_br_netfilter:
        with pytest.raises(ConnectionRefusedError):
            world.connect(netns=container)
        world.a.load_rules()  # as the timer does after the first bridge
    redirect(world.a, f"tcp dport 81 redirect to :{PORTS[1]}")
    for address in (f"{world.inner_prefix}1", world.a.address, world.b.address):
        assert post(world.connect(address=address, netns=container)) == 202
    assert post(world.connect(81, netns=container)) == 202
    assert [each[:2] for each in world.received] == [("c", PORTS[0])] * 3 + [("c", PORTS[1])]


@pytest.mark.parametrize("has_br_netfilter", [False, BR_NETFILTER])
def test_with_peered_clients_programs_and_containers_keep_working(make_world, has_br_netfilter):
    world = make_world(listen="wildcard", is_peered=True)
    container = world.a.add_bridge(has_br_netfilter=has_br_netfilter)
    assert post(world.connect(netns=container)) == 202
    assert [post(world.a.connect(address)) for address in ("127.0.0.1", world.b.address)] == [202, 202]
    assert world.receivers()[1:] == ["a", "b"]


def test_redirected_ports(make_world, prefix):
    world = make_world(prefix, listen="wildcard")
    for hook in ("prerouting", "output"):
        redirect(world.a, f"tcp dport 80 redirect to :{PORTS[0]}; tcp dport 81 redirect to :{PORTS[1]}", hook)
    for port in (80, 81):
        assert (post(world.connect(port)), post(world.a.connect(world.loopback, port))) == (202, 202)
    assert [each[:2] for each in world.received] == [("c", PORTS[0])] * 2 + [("c", PORTS[1])] * 2


def test_a_connection_that_is_older_than_the_rules_is_reset(make_world):
    world = make_world(listen="wildcard")
    world.a.load_rules("flush ruleset")
    connections = [world.connect(), world.a.connect("127.0.0.1"), world.b.connect(world.a.address)]
    world.a.load_rules()
    for connection in connections:
        with pytest.raises(ConnectionError):
            post(connection)
    assert world.received == []


def test_a_front_end_of_a_loopback_port_follows_the_leader_without_a_loss(make_world, prefix):
    world = make_world(prefix, listen="loopback", is_evm=False)
    front_end = world.a.connect(world.loopback, PORTS[1])
    assert post(front_end) == 202
    with world.c.inside():
        drain.close_client_ports("c", PORTS, "")
    front_end.request("POST", "/tx", b"held")
    world.elect(None)
    world.elect("a")
    assert front_end.getresponse().status == 202
    assert [each[:3] for each in world.received] == [("c", PORTS[1], b"tx"), ("a", PORTS[1], b"held")]
    assert not [name for each in world.received for name in each.headers if name.lower().startswith("x-evnode-proxy-")]


def test_the_commands_of_nftables_service_keep_the_rules_and_always_load_the_hosts_own(make_world, tmp_path):
    world, conf = make_world(), tmp_path / "nftables.conf"
    conf.write_text("#!/usr/sbin/nft -f\nflush ruleset\ntable inet filter {}\n")
    fragment = f"[Service]\nExecStart=/usr/sbin/nft -f {conf}\nExecStop=/usr/sbin/nft flush ruleset\n"
    fragment += f"ExecReload=/usr/sbin/nft 'flush ruleset; include \"{conf}\";'\n"
    commands = {name: value for name, value in service_settings(nftables_service.render_drop_in(fragment)) if value}

    def list_tables_after(name):
        with world.a.inside():
            subprocess.run(split_variable(commands[name].replace("$$", "$")), check=True)
            return subprocess.run(["nft", "list", "tables"], check=True, capture_output=True, text=True).stdout

    with open(proxy_rules.rules_path("a"), "w") as rules:
        rules.write(render_rules("a", world.a.proxy))
    for name in ("ExecStart", "ExecReload", "ExecStop"):
        assert ("inet filter" in list_tables_after(name)) == (name != "ExecStop")
        assert post(world.connect()) == 202
    assert world.receivers() == ["c"] * 3
    with open(proxy_rules.rules_path("a"), "w") as rules:
        rules.write("rules that this kernel rejects\n")
    assert "inet filter" in list_tables_after("ExecStart")
