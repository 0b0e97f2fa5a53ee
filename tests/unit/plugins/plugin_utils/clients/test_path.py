# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The choice of ports and peers, and what status reports about them."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.clients import ClientHost
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.status import Status
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._clients import path
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._clients.hosts import list_parts
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._clients.path import (
    check_client_path,
    describe_routing,
    require_client_path,
)
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._clients.peers import are_all_peered, plan_peers
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._clients.proxy import plan_proxy
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._clients.proxy_files import render_for_state
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health.clients import client_reasons
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.run import Run
from tests.unit.plugins.typed_facts import complete, complete_variables

NAMES = ["a", "b", "c"]
OPEN, LOCAL = {"port": 8545}, {"port": 8545, "is_loopback": True}


def make_run(hosts=(), state="single", **variables):
    profile = {"ports": {"rpc": 7331, "p2p": 7676}, "execution": {"engine_url": "http://127.0.0.1:8551"}}
    chain = {"state": state, "sequencer": profile, "cluster": {"port": 5001, "handover_port": 5002}}
    hostvars = {name: {"evnode_address": f"127.0.0.{number}", **variables} for number, name in enumerate(NAMES, 1)}
    for name, host in zip(NAMES, hosts, strict=False):
        hostvars[name]["clients_read"] = {"host": complete(ClientHost, {"enodes": {}, **host})}
    groups = {"evnode_members": NAMES, "evnode_sequencer": NAMES[:1]}
    return Run({**complete_variables({"discovery_chain": chain}), "groups": groups, "hostvars": hostvars})


def with_proxy(*hosts, **variables):
    hosts = [{"proxy": {"relay": {"port": 9311}, "local": {"can_route": True}, **host}} for host in hosts]
    return make_run(hosts, evnode_client_proxy=True, evnode_execution_peering=False, **variables)


def results(run):
    return sorted({(finding.id, finding.severity) for finding in check_client_path(run, (), NAMES)})


@pytest.mark.parametrize("port", [5001, 5002, 7331, 7676, 8551, 9310, 22])
def test_other_ports_are_refused(port):
    assert results(with_proxy({"ports": [OPEN]}, evnode_proxy_ports=[8545, port])) == [("proxy-port-refused", "block")]


@pytest.mark.parametrize(("is_closed", "expected"), [(True, []), (False, [("client-port-filtered", "block")])])
def test_preflight_expects_a_prepared_host_to_refuse_connections(is_closed, expected):
    run = with_proxy({"ports": [OPEN]}, {"ports": [OPEN], "is_closed": is_closed})
    probe = {"peer": "b", "port": 8545, "state": "refused", "reason": "refused"}
    run.variable("hostvars")["a"]["clients_probed"] = {"ports": [probe]}
    assert results(run) == expected


@pytest.mark.parametrize("is_peered", [True, False])
def test_a_new_host_refuses_local_programs_only_if_its_proxy_will_take_them(monkeypatch, is_peered):
    monkeypatch.setattr(path, "will_be_peered", lambda _run: is_peered)
    run = with_proxy({"ports": [OPEN]}, {"ports": None, "local": {"can_route": False}})
    monkeypatch.setattr(type(run), "host", "b", raising=False)
    assert path.build_request(run)["can_route_local"] is not is_peered


def test_a_plan_without_preflight_does_not_deny_the_proxy():
    assert describe_routing(with_proxy(), ()).startswith("Unknown, because preflight")
    unrouted = make_run(evnode_client_proxy=False, evnode_execution_peering=False)
    assert "Clients must follow the leader" in describe_routing(unrouted, ())


@pytest.mark.parametrize(("state", "severity"), [("single", "block"), ("regroup", "block"), ("cluster", "warn")])
@pytest.mark.parametrize(
    ("ports", "check"),
    [
        ([], "proxy-no-port"),
        ([LOCAL, {"port": 8546}], "proxy-port-not-named"),
        ([OPEN, {"port": 8546, "problem": "it speaks gRPC"}], "proxy-port-refused"),
    ],
)
def test_a_cutover_that_leaves_clients_without_a_route_is_refused(state, severity, ports, check):
    run = with_proxy({"ports": ports}, state=state)
    assert results(run) == [(check, severity)]
    run.variable("hostvars")["a"]["evnode_client_proxy"] = False
    assert results(run) == []


def test_self_repair_needs_the_watch_port_also_without_a_proxy():
    run = make_run([{}, {"is_watch_port_taken": True}], evnode_client_proxy=False, evnode_execution_peering=False)
    assert [endpoint["port"] for endpoint in path._endpoints(run, plan_proxy(run))] == [9310, 9310]
    run.variable("hostvars")["a"]["clients_probed"] = {
        "ports": [{"peer": "b", "port": 9310, "state": "filtered", "reason": "no answer"}]
    }
    assert results(run) == [("client-port-filtered", "block"), ("watch-port-in-use", "block")]


def test_without_a_port_a_cluster_gets_a_warning_and_never_loses_a_working_proxy():
    run = with_proxy({"ports": [OPEN]}, {"ports": [LOCAL]}, state="cluster")
    assert plan_proxy(run).spec is None and results(run) == [("proxy-no-port", "warn")]
    assert "Clients must follow the leader" in describe_routing(run, ())
    working = {"ports": [OPEN], "intercepted": [8545]}
    assert results(with_proxy(working, {"ports": [LOCAL]})) == [("proxy-port-refused", "block")]
    assert plan_proxy(with_proxy({**working, "ports": None})).spec["ports"] == [8545]


def test_a_loopback_port_is_intercepted_only_if_the_inventory_names_it():
    hosts = [{"ports": [LOCAL, {"port": 8546}]}] * 2
    unnamed = with_proxy(*hosts)
    assert plan_proxy(unnamed).spec["ports"] == [8546] and results(unnamed) == [("proxy-port-not-named", "block")]
    assert "evnode_proxy_ports: [8545, 8546]" in plan_proxy(unnamed).findings[0].remedy
    assert results(with_proxy({"ports": [LOCAL]}, state="cluster")) == [("proxy-port-not-named", "warn")]
    intercepted = with_proxy({"ports": [LOCAL], "intercepted": [8545]}, state="cluster")
    assert results(intercepted) == [("proxy-port-not-named", "block")]
    assert results(with_proxy(*hosts, evnode_proxy_ports=[8546])) == []
    named = with_proxy(*hosts, evnode_proxy_ports=[8545])
    assert list(plan_proxy(named).spec["relays"]) == ["a", "b"] and results(named) == []
    assert "on TCP port 9311, with a key but unencrypted" in describe_routing(named, ())
    stopped = with_proxy({"ports": None, "intercepted": [8545], "relayed": [8545]}, evnode_proxy_ports=[8545])
    assert plan_proxy(stopped).relayed == [8545]


@pytest.mark.parametrize(
    ("served", "relayed", "settings", "expected"),
    [
        pytest.param([OPEN, {"port": 8546}], [], {}, [8545], id="chosen"),
        pytest.param([OPEN, {"port": 8546}], [], {"evnode_proxy_ports": []}, [8545, 8546], id="reset"),
        pytest.param([LOCAL], [8545], {}, [8545], id="loopback"),
        pytest.param(None, [8545], {}, [8545], id="stopped"),
        pytest.param([{"port": 8547}], [], {}, [8547], id="moved"),
    ],
)
def test_unset_ports_stay_as_installed_also_with_a_new_host(served, relayed, settings, expected):
    run = with_proxy({"ports": served, "intercepted": [8545], "relayed": relayed}, {"ports": served}, **settings)
    assert (plan_proxy(run).spec["ports"], plan_proxy(run).relayed, results(run)) == (expected, relayed, [])


def test_an_application_without_an_open_port_does_not_lose_its_proxy():
    assert results(with_proxy({"ports": [], "intercepted": [8545]})) == [("proxy-port-refused", "block")]


def with_peers(port, **variables):
    host = {"proxy": {"ports": [port], "relay": {"port": 9311}}, "peer": {"is_managed": True, "enode": "enode://id"}}
    return make_run([host] * 3, evnode_client_proxy=True, **variables)


def test_peered_clients_get_a_proxy_for_a_loopback_port_only_if_it_is_named():
    unnamed, named = with_peers(LOCAL), with_peers(LOCAL, evnode_proxy_ports=[8545])
    assert plan_proxy(unnamed).spec is None and results(unnamed) == results(named) == []
    assert "set evnode_proxy_ports: [8545]" in describe_routing(unnamed, ())
    assert "no member serves clients" in describe_routing(unnamed, ()) and "9311" not in describe_routing(unnamed, ())
    assert plan_proxy(named).relayed == [8545] and "at 127.0.0.1:9311" in describe_routing(named, ())


@pytest.mark.parametrize(("is_on", "is_peered"), [(True, True), (True, False), (False, True)])
def test_filters_stay_local_only_with_the_setting_and_peering(is_on, is_peered):
    run = with_peers(OPEN, evnode_proxy_local_filters=is_on, evnode_execution_peering=is_peered)
    text = describe_routing(run, ())
    assert plan_proxy(run).spec["has_local_filters"] is (is_on and is_peered)
    assert ("end at each leader change" in text) is not (is_on and is_peered)
    assert ("127.0.0.1:9311" in text) is is_peered


def test_ways_that_cannot_be_routed_are_reported_before_anything_is_intercepted():
    behind_sidecar = {"local": {"can_route": False, "exempt": "All programs"}}
    assert results(with_proxy({"ports": [OPEN], **behind_sidecar})) == [("proxy-bypassed", "warn")]
    named = with_proxy({"ports": [LOCAL], **behind_sidecar}, evnode_proxy_ports=[8545])
    assert ("proxy-port-refused", "block") in results(named)
    run = with_proxy({"ports": [OPEN], "has_old_haproxy": True, "missing_nftables_line": 'include "x"'})
    assert results(run) == [("proxy-old-haproxy", "warn"), ("proxy-reload-gap", "warn")]
    assert plan_proxy(run).findings[-1].remedy.endswith('include "x"')


@pytest.mark.parametrize(
    ("port", "old_keys", "expected"),
    [
        (LOCAL, [False, True, False], True),
        (LOCAL, [False] * 3, False),
        (OPEN, [True] * 3, False),
        (LOCAL, [True] * 2, False),
    ],
)
def test_only_old_keys_in_use_are_replaced_and_only_with_all_members(port, old_keys, expected):
    hosts = [{"ports": [port], "relay": {"has_old_key": is_old}} for is_old in old_keys]
    assert require_client_path(with_proxy(*hosts, evnode_proxy_ports=[8545]))["replaces_keys"] is expected


def test_an_unfit_host_and_a_filtered_port_block():
    probed = {"ports": [{"peer": "a", "port": 8545, "state": "refused", "reason": "refused"}]}
    run = with_proxy({"ports": [OPEN], "problem": "nft is not installed"}, clients_probed=probed)
    assert results(run) == [("client-port-filtered", "block"), ("proxy-host-unfit", "block")]


def test_peering_is_set_up_or_removed():
    assert list_parts(make_run()) == ["proxy", "peers"]
    assert list_parts(make_run(state="cluster", evnode_execution_peering=False)) == ["proxy"]
    assert list_parts(make_run(state="cluster", evnode_execution_peering=True)) == ["proxy", "peers"]
    turned_off = make_run(state="cluster", evnode_execution_peering=False, discovery_self={"client_path": ["peers"]})
    assert list_parts(turned_off) == ["proxy", "peers"] and plan_peers(turned_off) is None


def test_an_unreadable_member_keeps_its_enode_and_a_removed_one_does_not():
    run = make_run(
        [{"peer": {"enode": "new"}, "enodes": {"a": "old", "b": "kept", "gone": "x"}}, {"peer_error": "no unit"}]
    )
    assert plan_peers(run)["enodes"] == {"a": "new", "b": "kept"}
    assert results(run) == [("execution-not-peered", "warn")]


def findings(clients, stopped="", new="", **variables):
    """As in the playbook status, which runs no discovery."""
    node = {"mode": "raft", "profile": {"ports": {"rpc": 7331}}}
    statuses = {
        name: complete(Status, {**node, "height": None if name == stopped else 9, "clients": each})
        for name, each in zip(NAMES, clients, strict=True)
    }
    if new:
        statuses[new]["mode"] = "follower"
    run = Run({"groups": {"evnode_members": NAMES}, "hostvars": dict.fromkeys(NAMES, variables)})
    return list(client_reasons(run, statuses, "a"))


def reasons(clients, stopped=""):
    return [(each.id, each.member) for each in findings(clients, stopped)]


def test_a_loopback_port_whose_clients_reach_a_follower_degrades_the_cluster():
    clients = [{"loopback_ports": [6060, 7331, 8545]}] * 3
    (unnamed,) = findings(clients, evnode_client_proxy=True)
    assert (unnamed.id, unnamed.severity) == ("client-port-not-routed", "degraded")
    assert "'evnode_proxy_ports: [8545]'" in unnamed.remedy
    assert [each.severity for each in findings(clients, evnode_client_proxy=True, evnode_proxy_ports=[1])] == ["notice"]
    assert findings(clients, evnode_client_proxy=False) == []
    peered = [{**each, "peers": {"connected": NAMES}} for each in clients]
    assert findings(peered, evnode_client_proxy=True) == []
    routes = {"ports": [8545], "leaders": ["a"], "unreached": {name: [] for name in NAMES}}
    assert findings([{**each, "proxy": routes} for each in clients], evnode_client_proxy=True) == []


def test_one_cause_gives_one_finding():
    blocked = {"proxy": {"leaders": ["a"], "unreached": {"a": [], "b": [], "c": [8545]}}}
    assert reasons([blocked] * 3) == [("client-proxy", "c")]
    assert reasons([blocked] * 3, stopped="c") == []
    assert findings([blocked, blocked, {}], new="c") == []
    assert reasons([blocked, {}, blocked], stopped="c") == [("client-proxy", "b")]
    for fault in ({"error": "it is stopped"}, {"moved": [8545]}):
        assert reasons([blocked, blocked, {"proxy": {**blocked["proxy"], **fault}}]) == [("client-proxy", "c")]
    assert reasons([{"peers": {"connected": names}} for names in (["c"], [], [])]) == [("execution-peers", "b")]
    assert reasons([{"peers": {"connected": names}} for names in (["c"], ["a", "c"], [])]) == []


def test_the_operators_client_is_not_restarted_while_its_peers_may_still_redial():
    (finding,) = findings(
        [{"peers": {"advice": "add --trusted-peers"}}, {"peers": {"connected": ["c"]}}, {"peers": {}}],
        evnode_client_proxy=False,
    )
    assert finding.remedy.startswith(
        "After a restart, its peers redial within a minute. Otherwise, on a, add --trusted"
    )


@pytest.mark.parametrize(
    ("first", "second", "expected"),
    [
        ({"is_managed": False}, {}, True),
        ({"is_managed": False}, {"is_managed": False}, False),
        ({"is_managed": False, "is_trusted_only": True}, {}, False),
        ({"advice": "set --maxpeers"}, {}, False),
        ({}, {"enode": None}, False),
    ],
)
def test_the_proxy_relies_only_on_peers_that_are_known_to_connect(first, second, expected):
    hosts = [{"peer": {"is_managed": True, "enode": "enode://id", **each}} for each in (first, second, {})]
    assert are_all_peered(make_run(hosts)) is expected
    assert not are_all_peered(make_run(hosts, evnode_execution_peering=False))


@pytest.mark.parametrize("faults", [["has_open_cli"], ["admits_old_key"], ["has_open_cli", "admits_old_key"]])
def test_a_proxy_that_local_accounts_can_misuse_is_reported_once(faults):
    proxy = {"leaders": ["a"], "unreached": {name: [] for name in NAMES}, **dict.fromkeys(faults, True)}
    assert [each.id for each in findings([{"proxy": proxy}] * 3)] == ["client-proxy-exposed"]


def test_an_unreadable_member_keeps_its_enode_under_a_new_name():
    enode = "enode://id@127.0.0.2:30303"
    run = make_run([{"peer": {"enode": "new"}, "enodes": {"former-b": enode}}, {"peer_error": "no unit"}])
    assert plan_peers(run)["enodes"] == {"a": "new", "b": enode}


def test_the_files_are_rendered_from_the_request(monkeypatch):
    run = with_proxy(*[{"ports": [{**OPEN, "addresses": ["0.0.0.0"]}]}] * 3)
    monkeypatch.setattr(type(run), "host", "b", raising=False)
    members = [{"name": name, "address": address} for name, address in run.addresses.items()]
    member = {"name": "b", "profile": {"unit": "chain", "execution": None}, "cluster": {"members": members}}
    texts = render_for_state("inspected", member, path.build_request(run))
    assert "server 127.0.0.3 127.0.0.3:+0 source 127.0.0.2:0" in texts["files"]["config"]
    assert "tcp dport { 8545 } jump clients" in texts["rules"]


def test_the_peers_are_planned_once_for_the_endpoints_of_all_members(monkeypatch):
    run, planned = with_proxy(*[{"ports": [OPEN]}] * 3), []
    monkeypatch.setattr(path, "plan_peers", planned.append)
    assert {endpoint["name"] for endpoint in path._endpoints(run, plan_proxy(run))} == set(NAMES)
    assert len(planned) == 1
