# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The probe tells the application's answers from the proxies' own, and the health path follows its result."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._drain import drain_mark
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts.reach import list_ports, read_reach
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy import client_proxy, proxy_probe
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import nftables
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch.client_probe import DRAINED_ROUTE, ClientProbe
from lab.shell import wait_for
from tests.integration.proxy.world import PORTS, WATCH_PORT, get


def read(host, ports=()):
    with host.inside():
        return read_reach(host.name, ports, asks_leader=True)


@pytest.mark.parametrize("options", [{}, {"listen": "wildcard"}, {"listen": "loopback"}, {"is_peered": True}], ids=str)
def test_only_a_status_from_the_application_is_an_answer(make_world, prefix, options):
    world = make_world(prefix, **options)
    world.elect("c")
    for silent, own, leaders in [("", [], []), ("a", [*PORTS], []), ("c", [], [*PORTS])]:
        world.silent = {silent}
        reach = read(world.a)
        assert (reach["proxy_error"], reach["silent_ports"], reach["unanswered_ports"]) == (None, own, leaders)
    assert not world.received


def test_the_health_path_fails_only_for_the_port_and_while_the_watch_service_says_so(make_world, prefix):
    world = make_world(prefix)

    def read_health():
        return [get(world.connect(port), client_proxy.HEALTH_PATH)[0] for port in PORTS]

    def wait_for_health(expected):
        wait_for("the health path", lambda: None if read_health() == expected else "unchanged", timeout=30, interval=1)

    world.elect("c")
    assert read_health() == [200, 200]
    assert [world.a.stats(f"outage-{port}", world.a.address)["chkdown"] for port in PORTS] == ["1", "1"]
    world.watch_routes.add(("a", client_proxy.outage_route(PORTS[1])))
    wait_for_health([200, 503])
    with world.a.inside():
        assert proxy_probe.probe_client_ports(world.a.proxy), "it still has a leader"
    world.a.load_rules(nftables.replace_table_script("cut", [f"tcp dport {WATCH_PORT} drop"]))
    wait_for_health([200, 200])


def test_a_drain_of_this_member_or_of_the_leader_is_planned(make_world):
    world, probe = make_world(), ClientProbe("a")
    world.elect("c")
    for is_own, drained, expected in [(True, "", True), (False, "b", False), (False, "c", True)]:
        drain_mark.set_drained("a", is_on=is_own)
        world.watch_routes = {(drained, DRAINED_ROUTE)}
        with world.a.inside():
            assert probe._is_hold_planned(world.a.proxy) is expected


def test_a_filtered_port_is_told_from_one_without_a_listener(make_world):
    world = make_world()
    world.elect("c")
    world.b.load_rules(nftables.replace_table_script("own", [f"tcp dport {{ 7676, {PORTS[1]} }} drop"]))
    failed = read(world.a, list_ports(f"{world.b.address}:5001", 7676, WATCH_PORT, world.a.proxy))["failed"]
    assert [(each["port"], each["purpose"], each["is_refused"]) for each in failed] == [
        (5001, "raft", True),
        (7676, "p2p", False),
        (PORTS[1], "client", False),
    ]
