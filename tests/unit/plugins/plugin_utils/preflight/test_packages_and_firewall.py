# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The packages that a run installs, and the firewall commands with which preflight ends."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import tools
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._clients import path
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._clients.proxy_hosts import HOST_UNFIT
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._plan.footprint import describe_packages
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._preflight import evidence as preflight_evidence
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._preflight import guard, network
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._preflight.firewall_commands import (
    format_firewall_commands,
)
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._preflight.tools import (
    is_preview_limited,
    list_packages,
    missing_tools,
)
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.run import Run
from tests.unit.plugins.typed_facts import complete_variables, make_evidence

ADDRESSES = {"a": "127.0.0.1", "b": "127.0.0.2", "c": "127.0.0.3"}
LACKING = {"nft": "nftables", "ip": "iproute2", "ss": "iproute2", "ssh": "openssh-client", "haproxy": "haproxy"}


@pytest.fixture(autouse=True)
def _members_on_loopback(monkeypatch):
    monkeypatch.setattr(preflight_evidence, "address_problem", lambda _address: None)


def make_run(hosts, tags=("all",), is_checking=False, **chain):
    profile = {"ports": {"p2p": 7676}, "execution": {"engine_url": "http://127.0.0.1:8551"}}
    chain = {
        "state": "single",
        "joining": ["b", "c"],
        "seed": "follow",
        "seed_from": "a",
        "sequencer": profile,
        "cluster": {"port": 5001, "handover_port": 5002},
        **chain,
    }
    hostvars = {name: {"evnode_address": address, **hosts.get(name, {})} for name, address in ADDRESSES.items()}
    groups = {"evnode_members": list(ADDRESSES), "evnode_sequencer": ["a"]}
    variables = {"groups": groups, "hostvars": hostvars, "ansible_run_tags": list(tags)}
    variables["ansible_check_mode"] = is_checking
    return Run({**complete_variables({"discovery_chain": chain}), **variables})


def packages(installable=LACKING, **options):
    return list_packages(make_run({"b": {"discovery_self": {"installable": installable}}}, **options))


@pytest.mark.parametrize(
    ("family", "expected"), [("debian", {"ss": "iproute2"}), ("rhel", {"ss": "iproute"}), (None, {})]
)
def test_a_host_offers_only_what_its_package_manager_may_install(monkeypatch, family, expected):
    monkeypatch.setattr(tools, "distribution_family", lambda: family)
    monkeypatch.setattr(tools, "find", lambda tool: None if tool in ("ss", "sshd", "journalctl", "cat") else tool)
    assert tools.find_installable() == expected


def test_a_run_installs_only_what_it_needs():
    assert packages() == packages(state="cluster", joining=[]) == {"b": ["iproute2", "nftables"]}
    assert packages(seed="copy") == {"b": ["iproute2", "nftables", "openssh-client"]}


def test_a_host_cannot_choose_a_package():
    assert packages({"nft": "telnetd"}) == {}


@pytest.mark.parametrize(
    "options", [{"tags": ["repair"]}, {"tags": ["rollback"]}, {"starting": ["b"]}, {"state": "committed"}]
)
def test_a_recovery_needs_no_package_source(options):
    assert packages(**{"state": "cluster", **options}) == {}


@pytest.mark.parametrize(
    ("is_checking", "installable", "expected"),
    [(True, LACKING, True), (False, LACKING, False), (True, {"ping": "iputils-ping"}, False)],
)
def test_only_check_mode_skips_the_stages_that_need_a_missing_tool(is_checking, installable, expected):
    run = make_run({"b": {"discovery_self": {"installable": installable}}}, is_checking=is_checking)
    assert is_preview_limited(run) is expected


def test_the_plan_groups_hosts_with_the_same_packages():
    by_host = {"c": ["nftables"], "a": ["nftables"], "b": ["iproute2", "nftables"]}
    assert describe_packages(by_host) == "nftables on a, c; iproute2, nftables on b"


def evidence_of(hosts, ports=None, **fields):
    members = [{"name": name, "address": address} for name, address in ADDRESSES.items()]
    hosts = {name: {"has_address": True, **hosts.get(name, {})} for name in ADDRESSES}
    options = {"state": "single", "close_raft_ports": True}
    return make_evidence({}, hosts, members, ["a"], ["b", "c"], {}, ports or {}, options, **fields)


@pytest.mark.parametrize(("coming", "expected"), [({"b": ["nft"]}, []), ({}, ["tool-missing", "proxy-host-unfit"])])
def test_a_missing_tool_is_reported_unless_the_run_has_yet_to_install_it(coming, expected):
    unfit = HOST_UNFIT("b", "a host that can run the proxy", "nft is not installed")
    evidence = evidence_of({"b": {"tools": {"nft": None}}}, client_path=[unfit], coming_tools=coming)
    assert [result.id for result in (*missing_tools(evidence, "b"), *network.report_client_path(evidence))] == expected


@pytest.mark.parametrize(("coming", "expected"), [({"a": ["ip"]}, []), ({"a": ["ping"]}, ["binary-unverified"])])
def test_the_binary_test_waits_for_the_tool_of_its_sandbox(coming, expected):
    evidence = evidence_of({"a": {"binary_test": {"untested": ["no sandbox"]}}}, coming_tools=coming)
    assert [result.id for result in guard.check_binary(evidence)] == expected


def commands_after(probes, client_probes=(), firewall="ufw", elsewhere=(), addresses=ADDRESSES):
    run = make_run({"a": {"clients_probed": {"ports": list(client_probes)}}})
    hosts = {name: {"firewall": firewall, "has_address": name not in elsewhere} for name in ADDRESSES}
    members = [{"name": name, "address": address} for name, address in addresses.items()]
    evidence = evidence_of(hosts, {"a": probes})._replace(members=members)
    results = [*network.check_port_probes(evidence), *path.check_client_path(run, (), evidence.probe_targets)]
    return format_firewall_commands(run, evidence, results).strip().splitlines()


def probe(peer, port=5001, state="filtered", **more):
    return {"peer": peer, "port": port, "state": state, "reason": "timed out", **more}


def test_one_closed_port_gets_the_commands_for_all_ports():
    ports = "5001,5002,5100,5101,7676,9310,9311"
    assert commands_after([probe("b"), probe("c")]) == [
        "To open all ports that the members need, run as root on b, c:",
        *(f"ufw allow from {address} to any proto tcp port {ports}" for address in ADDRESSES.values()),
    ]


def test_a_closed_port_of_the_client_path_gets_them_too():
    title, command, *_others = commands_after([], [probe("b", 30303), probe("c", 30304, "refused")])
    assert title.endswith("on b:") and command.endswith(",9311,30303")


@pytest.mark.parametrize("mistake", [{"elsewhere": ["b"]}, {"addresses": {**ADDRESSES, "b": "::1"}}])
def test_a_wrong_address_is_not_blamed_on_a_firewall(mistake):
    assert commands_after([probe("b")], [probe("b", 9310)], **mistake) == []


@pytest.mark.parametrize(
    ("source", "count"), [("127.0.0.9", 4), ("0.0.0.0/0", 3), ("0.0.0.0", 3), ("::1%;reboot", 3), (None, 3)]
)
def test_only_a_single_source_address_of_a_member_is_admitted(source, count):
    assert len(commands_after([probe("b", source=source)])[1:]) == count


def test_open_ports_or_an_unknown_firewall_get_no_commands():
    assert commands_after([probe("b", state="open")]) == commands_after([probe("b")], firewall=None) == []
