# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preflight: each test breaks one thing in a healthy setup, and checks what is reported."""

from __future__ import annotations

import importlib
import typing as t
from collections.abc import Callable
from pkgutil import iter_modules

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.client_flags import (
    REBUILD_BLOCK_FLAG,
    UNWIND_FLAG,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.execution import (
    ExecutionClient,
    ExecutionError,
    UnauthorizedError,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import python_problem
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils import _preflight
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._findings.finding import format_table, is_blocked
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._findings.typed_command import typed_command
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health.clocks import min_clock_offset
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._preflight import network, preflight, producer
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._preflight.client import Clients
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._preflight.preflight import run_preflight
from tests.unit.plugins.typed_facts import make_evidence

NAMES = [f"node-{number}" for number in range(1, 6)]
GIB = 1 << 30
World = dict[str, t.Any]


def host(number: int) -> dict[str, t.Any]:
    first = number == 1
    return {
        "addresses": [f"10.0.0.{number}", "127.0.0.1"],
        "has_address": True,
        "root": True,
        "python": "3.11.2",
        "systemd_version": 252,
        "unit_exists": first,
        "unit_active": first,
        "unit_pid": 105 if first else None,
        "home_chain_id": "c-1" if first else None,
        "home_genesis_sha256": "g1" if first else None,
        "home_has_blocks": first,
        "store_bytes": 4 * GIB if first else None,
        "raft_dir_entries": None,
        "sealed": None,
        "binary_sha256": "b1" if first else None,
        "listening": {"5001": False, "7676": first},
        "listeners": {"7676": "evm[105]"} if first else {},
        "free_bytes": 100 * GIB,
        "free_inodes": 1_000_000,
        "read_only": [],
        "no_exec": False,
        "reboot_pending": False,
        "clock": {"began": 1000.1, "ended": 1000.3, "controller_before": 1000.0, "controller_after": 1000.4},
        "fstypes": {"/srv/h/data": "ext4", "/srv/h/raft": "ext4"},
        "architecture": "x86_64",
        "memory": {"total": 8 * GIB, "available": 6 * GIB, "swapped": 0, "node": 3 * GIB if first else None},
        "sync_ms": 9.0,
        "selinux": None,
        "upgrades": [],
        "mode": "unmanaged",
        "tools": {"systemctl": "/usr/bin/systemctl", "systemd-run": "/usr/bin/systemd-run", "ssh": "/x", "sshd": "/x"},
    }


@pytest.fixture
def world() -> World:
    members = [
        {"name": name, "node_id": name, "address": f"10.0.0.{number}", "peer_id": f"P{number}" if number == 1 else None}
        for number, name in enumerate(NAMES, 1)
    ]
    answers = {"sent": 20, "received": 20, "loss": 0.0, "min_ms": 0.8, "max_ms": 1.2, "jitter_ms": 0.2}
    answers.update({"mtu": 1500, "full_size": True})
    da = {"peer": "DA", "address": "da.example", "port": 26658, "state": "open", "reason": None}
    return {
        "sequencer": {
            "problems": [],
            "home": "/srv/h",
            "db_path": "/srv/h/data",
            "binary": "/usr/bin/evm",
            "binary_sha256": "b1",
            "genesis_sha256": "g1",
            "proposer_address": "A=",
            "signer": {"type": "file", "address": "A="},
            "ports": {"p2p": 7676, "rpc": 7331, "raft": None},
            "namespaces": {"header": "aa", "data": "bb"},
            "block_time_s": 1.0,
            "da_block_time_s": 6.0,
            "node": {"height": 20, "age_s": 0.4, "interval_s": 1.0, "reason": None},
            "effective": {"rpc.address": {"value": "127.0.0.1:7331", "origin": "default"}},
        },
        "hosts": {name: host(number) for number, name in enumerate(NAMES, 1)},
        "members": members,
        "sequencers": ["node-1"],
        "joiners": NAMES[1:],
        "rtt": {name: [{"peer": peer, **answers} for peer in NAMES if peer != name] for name in NAMES},
        "ports": {
            "node-1": [da],
            "node-2": [{"peer": "node-1", "port": 5001, "state": "refused", "reason": "Connection refused"}, {**da}],
        },
        "options": {"seed": "follow", "raft_port": 5001, "raft_dir": "/srv/h/raft", "state": "single", "forks": 5},
    }


def found(world: World) -> set[tuple[str, str, str]]:
    return {(v.id, v.severity, v.member) for v in run_preflight(make_evidence(**world)) if v.severity != "ok"}


def test_healthy_setup_has_no_findings(world):
    verdicts = run_preflight(make_evidence(**world))
    assert found(world) == set()
    assert not is_blocked(verdicts)
    text = format_table(verdicts)
    assert text.endswith(" ok, 0 warnings, 0 errors")
    assert "\n" not in text
    (timing,) = (verdict for verdict in verdicts if verdict.id == "raft-timings")
    assert "RTT of 1.2 ms" in timing.expected
    assert "heartbeat_timeout 700ms" in timing.found


def no_sequencer(world: World) -> None:
    world["sequencers"] = []
    world["joiners"] = NAMES


def two_sequencers(world: World) -> None:
    world["sequencers"] = ["node-1", "node-2"]
    world["joiners"] = NAMES[2:]


def in_both_groups(world: World) -> None:
    world["joiners"] = NAMES


def keep(count: int) -> Callable[[World], None]:
    def inject(world: World) -> None:
        world["members"] = world["members"][:count]
        world["joiners"] = NAMES[1:count]
        world["hosts"] = {name: world["hosts"][name] for name in NAMES[:count]}

    return inject


def change_host(name: str, **values: t.Any) -> Callable[[World], None]:
    return lambda world: world["hosts"][name].update(values)


def change_member(name: str, **values: t.Any) -> Callable[[World], None]:
    return lambda world: world["members"][NAMES.index(name)].update(values)


def change_sequencer(**values: t.Any) -> Callable[[World], None]:
    return lambda world: world["sequencer"].update(values)


def change_options(**values: t.Any) -> Callable[[World], None]:
    return lambda world: world["options"].update(values)


def setting(key: str, value: str) -> Callable[[World], None]:
    return lambda world: world["sequencer"]["effective"].update({key: {"value": value, "origin": "yaml"}})


def problem(check_id: str) -> Callable[[World], None]:
    entry = {"id": check_id, "found": "what was found", "remedy": "what to do"}
    return lambda world: world["sequencer"]["problems"].append(entry)


def fails(name: str, **result: t.Any) -> Callable[[World], None]:
    return lambda world: world["hosts"].update({name: result})


def pair(name: str, peer: str, **values: t.Any) -> Callable[[World], None]:
    def inject(world: World) -> None:
        next(entry for entry in world["rtt"][name] if entry["peer"] == peer).update(values)

    return inject


def clock(name: str, ahead: float) -> Callable[[World], None]:
    return lambda world: world["hosts"][name]["clock"].update(began=1000.1 + ahead, ended=1000.3 + ahead)


def node(**values: t.Any) -> dict[str, t.Any]:
    """Return a node process outside the unit, as the host reports it."""
    defaults = {"pid": 9, "program": "/opt/evm", "home": "/root/b", "chain_id": None, "aggregator": True}
    return {**defaults, "started_by": "chain.service", "runs_as": "unit", **values}


BLOCKS: list[tuple[str, str, Callable[[World], t.Any]]] = [
    ("no-sequencer", "all", no_sequencer),
    ("several-sequencers", "node-1, node-2", two_sequencers),
    ("even-members", "all", keep(4)),
    ("few-forks", "all", change_options(forks=4)),
    ("too-few-members", "all", keep(1)),
    ("host-in-both-groups", "node-1", in_both_groups),
    ("host-in-no-group", "node-5", lambda world: world.update(joiners=NAMES[1:4])),
    ("address-not-on-host", "node-2", change_host("node-2", has_address=False)),
    ("unit-missing", "node-1", problem("unit-missing")),
    ("not-evnode", "node-1", problem("not-evnode")),
    ("unit-inactive", "node-1", problem("unit-inactive")),
    ("binary-differs", "node-2", change_host("node-2", binary_sha256="b2")),
    ("raft-dir-not-empty", "node-3", change_host("node-3", raft_dir_entries=["raft-log.db"])),
    ("raft-dir-not-empty", "node-3", change_host("node-3", raft_dir_entries=["raft-log.db"], sealed=False)),
    ("raft-dir-not-empty", "node-1", change_host("node-1", raft_dir_entries=["raft-log.db"])),
    ("other-chain", "node-4", change_host("node-4", home_genesis_sha256="g2", home_has_blocks=True)),
    ("half-copied", "node-4", change_host("node-4", half_copies=["/srv/h/data"])),
    ("unknown-chain", "node-4", change_host("node-4", home_has_blocks=True)),
    ("unreachable", "node-5", fails("node-5", unreachable=True, msg="timed out")),
    ("no-sudo", "node-5", fails("node-5", failed=True, msg="Missing sudo password")),
    (
        "no-sudo",
        "node-5",
        fails("node-5", unreachable=True, msg="Timeout (12s) waiting for privilege escalation prompt: "),
    ),
    ("no-sudo", "node-5", change_host("node-5", root=False)),
    ("host-unread", "node-5", fails("node-5", failed=True, msg="module crashed")),
    ("duplicate-address", "node-2, node-3", change_member("node-3", address="10.0.0.2")),
    ("duplicate-node-id", "node-2, node-3", change_member("node-3", node_id="node-2")),
    ("duplicate-peer-id", "node-1, node-3", change_member("node-3", peer_id="P1")),
    ("duplicate-peer-id", "node-1, node-3", change_host("node-3", peer_id="P1")),
    ("bad-node-id", "node-3", change_member("node-3", node_id="a@b")),
    ("bad-node-id", "node-3", change_member("node-3", node_id="_x")),
    ("bad-address", "node-3", change_member("node-3", address="0.0.0.0")),
    ("bad-address", "node-3", change_member("node-3", address="127.0.0.1")),
    ("bad-address", "node-3", change_member("node-3", address="node-3")),
    ("promotable", "node-1", problem("promotable")),
    ("signer-locked", "node-1", change_host("node-1", signer_problem="exit code 1")),
    ("systemd-too-old", "node-2", change_host("node-2", systemd_version=239)),
    ("no-network-namespace", "node-2", change_host("node-2", isolation_problem="Operation not permitted")),
    ("no-systemd", "node-2", change_host("node-2", systemd_version=None)),
    ("python-too-old", "node-2", fails("node-2", failed=True, msg=python_problem((3, 8, 10)), old_python="3.8.10")),
    ("other-architecture", "node-2", change_host("node-2", architecture="aarch64")),
    ("network-file-system", "node-2", change_host("node-2", fstypes={"/srv/h/data": "nfs4"})),
    ("unit-name-taken", "node-2", change_host("node-2", unit_exists=True, unit_active=True)),
    ("second-node", "node-1", change_host("node-1", strays=[node(runs_as="process")])),
    ("port-taken", "node-2", change_host("node-2", listening={"5001": True}, listeners={"5001": "other[9]"})),
    ("port-taken", "node-1", change_host("node-1", listening={"7676": True}, listeners={"7676": "other[9]"})),
    (
        "node-key-replaced",
        "node-1",
        lambda world: (change_sequencer(peer_id="P1")(world), change_host("node-1", running_peer_id="P9")(world)),
    ),
    ("store-elsewhere", "node-1", change_host("node-1", store_open=False)),
    ("p2p-elsewhere", "node-1", change_host("node-1", listening={"5001": False, "7676": False})),
    ("raft-port-clash", "all", change_options(raft_port=7676)),
    (
        "other-listener",
        "node-1",
        lambda world: (
            change_host("node-1", addresses=["10.0.0.1", "203.0.113.7"])(world),
            setting("rpc.address", "203.0.113.7:7331")(world),
        ),
    ),
    ("slow-disk", "node-2", change_host("node-2", sync_ms=101.0)),
    ("path-mtu", "node-2 -> node-3", pair("node-2", "node-3", full_size=False)),
    ("da-unreachable", "node-2", lambda world: world["ports"]["node-2"][1].update(state="refused")),
    ("da-silent", "node-2", lambda world: world["ports"]["node-2"][1].update(state="silent", reason="no answer")),
    ("seed-source", "node-2", change_options(seed="copy", seed_from="node-2")),
    ("seed-source", "other", change_options(seed="copy", seed_from="other")),
    ("unknown-setting", "all", change_options(unknown=["evnode_sed"])),
    ("config-override", "all", change_options(overrides={"raft.node_id": "x"})),
    ("disk-full", "node-2", change_host("node-2", free_bytes=3 * GIB)),
    ("memory-full", "node-2", change_host("node-2", memory={"total": 8 * GIB, "available": 2 * GIB, "node": GIB // 2})),
    (
        "disk-full",
        "node-1",
        lambda world: (
            world["options"].update(seed="copy"),
            world["hosts"]["node-1"].update(free_bytes=3 * GIB, checkpoint_bytes=3 * GIB),
        ),
    ),
    ("few-inodes", "node-2", change_host("node-2", free_inodes=999)),
    ("read-only", "node-2", change_host("node-2", read_only=["/srv/h"])),
    ("no-exec", "node-2", change_host("node-2", no_exec=True)),
    ("clock-offset", "node-4", clock("node-4", 3.0)),
    ("no-route", "node-2 -> node-3", pair("node-2", "node-3", received=0, loss=1.0, max_ms=None, reason="no echo")),
    ("packet-loss", "node-2 -> node-3", pair("node-2", "node-3", loss=0.3)),
    ("port-filtered", "node-2 -> node-1", lambda world: world["ports"]["node-2"][0].update(state="filtered")),
    ("port-filtered", "node-2 -> node-1", lambda world: world["ports"]["node-2"][0].update(opened=True)),
    ("raft-timings", "all", change_options(overrides={"raft.leader_lease_timeout": "2s"})),
    ("sequencer-unread", "node-1", lambda world: world.update(sequencer={})),
    ("tool-missing", "node-2", lambda world: world["hosts"]["node-2"]["tools"].update({"systemd-run": None})),
]


@pytest.mark.parametrize(("check_id", "member", "inject"), BLOCKS)
def test_errors_stop_a_run(world: World, check_id: str, member: str, inject: Callable[[World], t.Any]):
    inject(world)
    verdicts = run_preflight(make_evidence(**world))
    blocking = {(verdict.id, verdict.member) for verdict in verdicts if verdict.severity == "block"}
    assert (check_id, member) in blocking
    # Consequences of the same cause may also be reported, but no second cause.
    assert {name for name, _member in blocking} - {check_id} <= SIDE_EFFECTS
    assert all(
        verdict.remedy and verdict.expected and verdict.found for verdict in verdicts if verdict.severity != "ok"
    )
    assert verdicts[0].severity == "block"


@pytest.mark.parametrize(
    ("node_1", "node_3", "expected"),
    [
        pytest.param(True, True, set(), id="all"),
        pytest.param(True, False, {("kms-refused", "block", "node-3")}, id="one-may-not"),
        pytest.param(False, False, {("kms-refused", "warn", "node-1, node-3")}, id="not-the-tools"),
        pytest.param(True, None, {("signer-in-kms", "warn", "node-3")}, id="no-tool"),
    ],
)
def test_every_member_has_to_reach_a_key_in_a_kms(world, node_1, node_3, expected):
    world["sequencer"]["signer"] = {"type": "kms", "kms": {"provider": "aws", "key": "alias/k"}}
    for name in NAMES:
        readable = {"node-1": node_1, "node-3": node_3}.get(name, True)
        world["hosts"][name]["kms"] = {"readable": readable, "reason": "denied", "user": "evnode", "command": "aws kms"}
    assert found(world) == expected
    reported = [verdict.remedy for verdict in run_preflight(make_evidence(**world)) if verdict.severity != "ok"]
    assert all("as evnode: aws kms" in remedy for remedy in reported)


@pytest.mark.parametrize(
    ("source", "state", "reported"),
    [
        ("10.9.0.1", "open", {"node-2"}),
        ("10.9.0.1", "refused", set()),
        ("10.9.0.1", "filtered", set()),
        ("10.0.0.3", "open", set()),
        ("127.0.0.1", "open", set()),
    ],
)
def test_raft_port_reachable_from_outside_is_a_warning(world, source, state, reported):
    answer = {"peer": "node-2", "address": "10.0.0.2", "port": 5001, "state": state, "source": source}
    world["outside"] = [answer]
    assert found(world) == {("raft-port-open", "warn", member) for member in reported}


# With two sequencers, the second looks like an invalid joiner. A shared address is missing on the second host.
SIDE_EFFECTS = {"address-not-on-host", "host-in-no-group", "unit-name-taken", "port-taken", "raft-port-clash"}


WARNS: list[tuple[str, str, Callable[[World], t.Any]]] = [
    ("duplicate-flag", "node-1", problem("duplicate-flag")),
    ("short-block-time", "node-1", change_sequencer(block_time_s=0.499)),
    ("application-data-elsewhere", "node-1", change_host("node-1", store_databases=["testapp"])),
    ("flush-order-unknown", "node-1", change_host("node-1", store_databases=["blocks", "state"])),
    ("home-in-use", "node-3", change_host("node-3", home_genesis_sha256="g1", home_has_blocks=True)),
    ("public-address", "node-3", change_member("node-3", address="8.8.8.8")),
    ("namespace-unknown", "node-1", change_sequencer(namespaces={})),
    ("pending-limit", "node-1", setting("node.max_pending_headers_and_data", "100")),
    ("blanks-in-peers", "node-1", setting("p2p.peers", "/ip4/a, /ip4/b")),
    ("rpc-exposed", "node-1", setting("rpc.address", "0.0.0.0:7331")),
    ("service-on-sequencer", "node-1", setting("da.address", "http://10.0.0.1:7980")),
    ("service-on-sequencer", "node-1", change_sequencer(application_flags=["--oracle", "http://10.0.0.1:99"])),
    ("clock-unsynchronized", "node-2", lambda world: world["hosts"]["node-2"]["clock"].update(synchronized=False)),
    ("disk-small", "node-2", change_host("node-2", free_bytes=5 * GIB)),
    ("little-memory", "node-2", change_host("node-2", memory={"total": GIB})),
    ("swapping", "node-2", change_host("node-2", memory={"total": 8 * GIB, "swapped": GIB})),
    ("automatic-upgrades", "node-2", change_host("node-2", upgrades=["dnf-automatic.timer"])),
    (
        "selinux-label",
        "node-1",
        change_host(
            "node-1",
            selinux=True,
            selinux_missing_rules=[{"path": "/data/node", "default_type": "default_t", "needed_type": "bin_t"}],
        ),
    ),
    ("selinux", "node-2", change_host("node-2", selinux=True)),
    ("slow-tasks", "node-3", lambda world: world["hosts"]["node-3"]["clock"].update(controller_before=990.0)),
    ("old-member", "node-2", change_host("node-2", mode="raft")),
    ("reboot-pending", "node-2", change_host("node-2", reboot_pending=True)),
    ("packet-loss", "node-2 -> node-3", pair("node-2", "node-3", loss=0.05)),
    ("jitter", "node-2 -> node-3", pair("node-2", "node-3", jitter_ms=40.0)),
    ("long-way", "node-2 -> node-3", pair("node-2", "node-3", max_ms=180.0)),
]


@pytest.mark.parametrize(("check_id", "member", "inject"), WARNS)
def test_warnings_do_not_stop_a_run(world: World, check_id: str, member: str, inject: Callable[[World], t.Any]):
    inject(world)
    assert found(world) - {("address-not-on-host", "block", "node-3")} == {(check_id, "warn", member)}


@pytest.mark.parametrize(
    ("block_time", "da_block_time", "expected_text"),
    [(1.0, 6.0, "for 4.8 hours"), (0.2, 6.0, "for 0.8 hours"), (6.0, 6.0, "never resumes block production")],
)
def test_how_long_forced_inclusion_stops_a_chain(world, block_time, da_block_time, expected_text):
    setting("da.forced_inclusion_namespace", "forced")(world)
    world["sequencer"].update(block_time_s=block_time, da_block_time_s=da_block_time)
    (reported,) = (
        verdict.found for verdict in run_preflight(make_evidence(**world)) if verdict.id == "forced-inclusion"
    )
    assert expected_text in reported
    world["options"]["overrides"] = {"da.forced_inclusion_namespace": ""}
    assert found(world) == ({("short-block-time", "warn", "node-1")} if block_time < 0.5 else set())


@pytest.mark.parametrize(
    ("state", "accepted", "severity"),
    [("single", False, "block"), ("single", True, "warn"), ("cluster", False, "warn"), ("regroup", False, "warn")],
)
def test_forced_inclusion_refuses_only_a_first_cluster_that_has_not_accepted_it(world, state, accepted, severity):
    setting("da.forced_inclusion_namespace", "forced")(world)
    world["options"]["state"] = state
    evidence = make_evidence(**world)._replace(accepts_forced_inclusion=accepted)
    (verdict,) = (verdict for verdict in run_preflight(evidence) if verdict.id == "forced-inclusion")
    assert (verdict.severity, "evnode_accept_forced_inclusion" in verdict.remedy) == (severity, not accepted)


def test_half_a_second_is_no_short_block_time(world):
    world["sequencer"]["block_time_s"] = 0.5
    assert found(world) == set()


@pytest.mark.parametrize(
    ("databases", "execution"),
    [
        (["state", "testapp"], None),
        (["executor", "blocks"], None),
        (None, None),
        (["evm-single"], dict.fromkeys(("eth_url", "engine_url"), "http://127.0.0.1:1")),
    ],
)
def test_application_data_that_is_flushed_unknown_or_replayed_is_no_finding(world, databases, execution):
    world["hosts"]["node-1"]["store_databases"] = databases
    world["sequencer"]["execution"] = execution
    assert not {"application-data-elsewhere", "flush-order-unknown"} & {
        check_id for check_id, _severity, _member in found(world)
    }


def test_few_forks_do_not_matter_to_a_cluster(world):
    change_options(forks=4, state="cluster")(world)
    assert ("few-forks", "warn", "all") in found(world)


def test_da_node_that_the_sequencer_cannot_reach_either_is_only_a_warning(world):
    for answers in world["ports"].values():
        answers[-1].update(state="filtered", reason="no answer within 2 s")
    assert found(world) == {("da-unreachable", "warn", "node-1, node-2")}


@pytest.mark.parametrize("sync", [None, 40.0])
def test_a_disk_that_is_fast_enough_or_was_not_measured(world, sync):
    world["hosts"]["node-2"]["sync_ms"] = sync
    assert found(world) == set()


def test_longer_timings_tolerate_a_slow_disk(world):
    world["hosts"]["node-2"]["sync_ms"] = 140.0
    pair("node-2", "node-3", max_ms=99.0)(world)
    assert found(world) == {("distant-quorum", "warn", "node-2")}


def set_rtts(world: World, rtts: dict[str, float]) -> None:
    """Set the RTTs between members. The keys of ``rtts`` are two member numbers, as in ``12``."""
    for numbers, rtt_ms in rtts.items():
        one, other = (f"node-{number}" for number in numbers)
        for source, target in ((one, other), (other, one)):
            pair(source, target, min_ms=rtt_ms, max_ms=rtt_ms + 1)(world)


@pytest.mark.parametrize(
    ("members", "rtts", "leaders"),
    [
        pytest.param(3, {"12": 20.0, "13": 20.0, "23": 20.0}, "", id="near"),
        pytest.param(3, {"12": 21.0, "13": 21.0, "23": 21.0}, "node-1, node-2, node-3", id="far-apart"),
        pytest.param(3, {"12": 1.0, "13": 60.0, "23": 60.0}, "node-1, node-2, node-3", id="the-near-one-may-die"),
        pytest.param(5, {"14": 60.0, "24": 60.0, "34": 60.0, "45": 60.0}, "node-4", id="one-member-of-five-is-far"),
        pytest.param(
            5,
            {f"{near}{far}": 60.0 for near in "123" for far in "45"},
            "node-1, node-2, node-3, node-4, node-5",
            id="three-here-two-there",
        ),
    ],
)
def test_a_new_leader_needs_the_last_block_in_time(world, members, rtts, leaders):
    """What counts is the quorum that remains after one member has died. A disk write takes 9 ms."""
    keep(members)(world)
    set_rtts(world, rtts)
    assert found(world) == ({("distant-quorum", "warn", leaders)} if leaders else set())


def test_slow_replication_reports_the_rate_of_each_leader_that_is_far_from_a_quorum(world):
    def rates():
        verdicts = run_preflight(make_evidence(**world))
        return {verdict.member: verdict.found for verdict in verdicts if verdict.id == "slow-replication"}

    keep(3)(world)
    set_rtts(world, {"12": 1.0, "13": 40.0, "23": 60.0})
    world["sequencer"]["node"]["work_s"] = 0.026
    assert rates() == {}
    world["options"]["overrides"] = {"node.block_time": "100ms"}
    cause = "instead of 10, with an RTT of 40 ms to node-1 and 9 ms for a disk write"
    assert rates() == {"node-3": f"about 5 blocks/s {cause}"}
    world["options"]["state"] = "cluster"
    assert rates() == {"node-3": f"about 5.7 blocks/s {cause}"}


@pytest.mark.parametrize("members", [3, 5])
def test_a_refused_disk_is_one_finding(world, members):
    keep(members)(world)
    world["hosts"]["node-2"]["sync_ms"] = 400.0
    assert found(world) == {("slow-disk", "block", "node-2")}


def test_a_refused_disk_does_not_hide_the_rtt_between_other_members(world):
    keep(3)(world)
    world["hosts"]["node-2"]["sync_ms"] = 400.0
    set_rtts(world, {"13": 40.0})
    assert found(world) == {("slow-disk", "block", "node-2"), ("distant-quorum", "warn", "node-1, node-3")}


def test_distant_quorum_reports_the_slowest_case(world):
    keep(3)(world)
    set_rtts(world, {"12": 1.0, "13": 30.0, "23": 40.0})
    (verdict,) = (verdict for verdict in run_preflight(make_evidence(**world)) if verdict.id == "distant-quorum")
    assert verdict.expected == "the last block committed within 50 ms of an election"
    assert verdict.found == (
        "89 ms if node-1 fails and node-2 is elected: two round trips of 40 ms to node-3, and 9 ms for a disk write"
    )


def test_a_longer_send_timeout_does_not_help_and_a_shorter_one_harms(world):
    keep(3)(world)
    set_rtts(world, {"12": 15.0, "13": 15.0, "23": 15.0})
    for send_timeout, verdicts in (("1s", 0), ("120ms", 1)):
        world["options"]["overrides"] = {"raft.send_timeout": send_timeout}
        assert (
            len([verdict for verdict in run_preflight(make_evidence(**world)) if verdict.id == "distant-quorum"])
            == verdicts
        )


def test_an_unreachable_host_hides_nothing_of_the_others(world):
    world["hosts"]["node-5"] = {"unreachable": True, "msg": "timed out"}
    world["rtt"]["node-5"] = []
    pair("node-2", "node-5", received=0, reason="no echo")(world)
    world["hosts"]["node-3"].update(raft_dir_entries=["raft-log.db"])
    world["hosts"]["node-4"].update(binary_sha256="b2")
    world["members"][1]["address"] = "0.0.0.0"
    assert found(world) == {
        ("unreachable", "block", "node-5"),
        ("raft-dir-not-empty", "block", "node-3"),
        ("binary-differs", "block", "node-4"),
        ("bad-address", "block", "node-2"),
    }


def test_no_host_could_be_read(world):
    world.update(sequencer={}, hosts={name: {} for name in NAMES}, rtt={}, ports={})
    assert {(check_id, member) for check_id, _severity, member in found(world)} == {
        ("host-unread", ", ".join(NAMES)),
    }


def test_handover_that_waits_for_a_lost_host_does_not_block_its_port(world):
    """It was aborted or has finished, so the next handover takes over its port."""
    port = str(world["options"]["raft_port"])
    change_host("node-1", listening={port: True}, listeners={port: "python3[77]"}, handover_pid=77)(world)
    assert found(world) == set()


@pytest.mark.parametrize("state", ["committed", "cluster"])
def test_existing_cluster_need_not_have_empty_directories(world, state):
    world["options"]["state"] = state
    for number, name in enumerate(NAMES, 1):
        world["hosts"][name].update(
            mode="raft",
            unit_exists=True,
            unit_active=True,
            unit_pid=200 + number,
            raft_dir_entries=["raft-log.db"],
            home_has_blocks=True,
            home_genesis_sha256="g1",
            binary_sha256="b1",
            listening={"5001": True, "7676": True},
            listeners={"5001": f"evm[{200 + number}]", "7676": f"evm[{200 + number}]"},
        )
    world["ports"]["node-2"][0].update(state="open")
    assert found(world) == set()


def test_leftovers_of_an_interrupted_run_are_accepted(world):
    """Provisioned, sealed and following joiners come from an earlier run, and are not foreign installations."""
    for number in range(2, 6):
        world["hosts"][f"node-{number}"].update(
            mode="follower",
            unit_exists=True,
            unit_active=True,
            unit_pid=200 + number,
            raft_dir_entries=["raft-log.db", "raft-stable.db", "snapshots"],
            sealed=True,
            home_has_blocks=True,
            home_genesis_sha256="g1",
            binary_sha256="b1",
            listening={"5001": False, "7676": True},
            listeners={"7676": f"evm[{200 + number}]"},
        )
    assert found(world) == set()


ADOPT = "leave the node running, and move it into a unit with " + typed_command("adopt")
PODMAN = {"engine": "podman", "engine_user": None, "name": "seq", "compose_project": None, "started_by_unit": None}


def started(kind: str, **values: t.Any) -> dict[str, t.Any]:
    """Return a node process that is not the unit's main process, as the host describes its origin."""
    process = {"user": "op"}
    return node(runs_as="process", origin={"kind": kind, "unit": None, "container": None, "process": process, **values})


@pytest.mark.parametrize("cause", ["unit-missing", "not-evnode", "unit-inactive"])
@pytest.mark.parametrize(
    ("nodes", "check_id", "remedy"),
    [
        ([node()], None, "set evnode_service: chain"),
        ([node(), node(started_by="old.service")], None, "set evnode_service to the unit that produces blocks"),
        (
            [node(started_by="docker-3f1c.scope", runs_as="container")],
            "no-unit",
            ADOPT,
        ),
        ([node(started_by="session-3.scope", runs_as="process")], "no-unit", ADOPT),
        ([started("unit", unit="old.service")], None, "set evnode_service: old"),
        ([started("container", container=PODMAN)], "no-unit", "leave the node running until you have written a unit"),
        ([started("supervisor", manager="pm2")], "no-unit", "remove the node from the configuration of pm2"),
        ([started("user-unit", unit="seq.service")], "no-unit", "leave the node running, and recreate its unit"),
    ],
    ids=["one unit", "two units", "container", "terminal", "script in a unit", "podman", "pm2", "systemd --user"],
)
def test_unit_without_the_sequencer_is_one_finding(world, cause, nodes, check_id, remedy):
    """Everything read through that unit describes something else, and the node outside it produces the blocks."""
    problem(cause)(world)
    problem("home-unknown")(world)
    change_host("node-1", strays=nodes, listening={"5001": True}, listeners={"5001": "evm[9]"})(world)
    change_host("node-2", unit_exists=True, unit_active=True)(world)
    (reported,) = (verdict for verdict in run_preflight(make_evidence(**world)) if verdict.severity != "ok")
    assert (reported.id, reported.member) == (check_id or cause.replace("_", "-"), "node-1")
    assert reported.remedy.startswith(remedy)


def test_a_restored_home_is_one_finding(world):
    problem("restored-home")(world)
    change_host("node-1", raft_dir_entries=["raft-log.db"])(world)
    assert [verdict.id for verdict in run_preflight(make_evidence(**world)) if verdict.severity != "ok"] == [
        "restored-home"
    ]


@pytest.mark.parametrize(("cause", "runs"), [("unit-missing", True), ("unit-inactive", True), ("not-evnode", False)])
def test_a_sequencer_on_another_host_is_left_alone(world, cause, runs):
    problem(cause)(world)
    change_host("node-2", unit_exists=True, unit_active=True)(world)
    (reported,) = (verdict for verdict in run_preflight(make_evidence(**world)) if verdict.severity != "ok")
    assert ("one may be running on node-2" in reported.found) is runs
    assert ("put the host that produces blocks in evnode_sequencer" in reported.remedy) is runs


def test_second_node_is_not_to_be_stopped_while_the_first_is_stalled(world):
    change_host("node-1", strays=[node()])(world)
    for cause, start in ((None, "stop that process"), ("chain-stalled", "find out which of the two nodes produces")):
        if cause:
            problem(cause)(world)
        (remedy,) = (verdict.remedy for verdict in run_preflight(make_evidence(**world)) if verdict.id == "second-node")
        assert remedy.startswith(start)


def test_the_sequencers_own_process_is_never_to_be_stopped_for_a_port(world):
    change_options(raft_port=9090)(world)
    change_host("node-1", listening={"9090": True}, listeners={"9090": "evm[105]"})(world)
    (reported,) = (verdict for verdict in run_preflight(make_evidence(**world)) if verdict.severity != "ok")
    assert (reported.id, reported.remedy[:20]) == ("port-taken", "set evnode_raft_port")


def add_taken_ports(world: World, ports: dict[int, str | None], names: t.Sequence[str] = NAMES) -> None:
    """Make hosts report the ports that other chains, or plain processes, use there."""
    for name in names:
        entries = [{"peer": "", "port": port, "state": "taken", "unit": unit} for port, unit in ports.items()]
        world["ports"].setdefault(name, []).extend(entries)


def test_another_chain_keeps_both_of_its_ports(world):
    world["sequencer"]["unit"] = "ev-node"
    change_options(raft_port=5001, handover_port=5002)(world)
    add_taken_ports(world, {5000: "testnet", 5001: "testnet"}, ["node-2"])
    add_taken_ports(world, {5004: None, 5001: "ev-node"}, ["node-3"])
    (reported,) = (verdict for verdict in run_preflight(make_evidence(**world)) if verdict.severity != "ok")
    assert (reported.id, reported.member, reported.found) == ("port-taken", "node-2", "the chain of testnet uses it")
    assert reported.remedy.endswith("free on all members, 5002 for example")


def test_node_of_another_chain_is_reported_if_it_has_the_port(world):
    world["sequencer"].update(unit="ev-node", chain_id="c-1")
    change_host("node-1", listening={"5001": True}, listeners={"5001": "evm[9]"}, strays=[node(chain_id="c-2")])(world)
    add_taken_ports(world, {5001: None, 5002: None})
    (reported,) = (verdict for verdict in run_preflight(make_evidence(**world)) if verdict.severity != "ok")
    assert (reported.id, reported.member, reported.found) == ("port-taken", "node-1", "evm[9] listens on it")
    assert reported.remedy.endswith("free on all members, 5003 for example")


def test_member_may_use_its_own_raft_port_even_if_the_sequencer_was_not_read(world):
    world.update(sequencer={})
    world["options"]["state"] = "single"
    own_port = {"listening": {"5001": True}, "listeners": {"5001": "evm[7]"}, "unit_pid": 7, "mode": "raft"}
    change_host("node-2", **own_port)(world)
    assert "port-taken" not in {verdict.id for verdict in run_preflight(make_evidence(**world))}


@pytest.mark.parametrize(
    ("joining", "reported"), [([], {("port-filtered", "block", "node-2 -> node-1")}), (["node-2"], set())]
)
def test_a_raft_port_may_refuse_only_new_members(world, joining, reported):
    change_options(state="cluster", joining=joining)(world)
    own_port = {"listening": {"5001": True}, "listeners": {"5001": "evm[105]"}, "mode": "raft"}
    change_host("node-1", **own_port)(world)
    assert found(world) == reported


def test_remedy_that_restarts_the_sequencer_states_the_downtime(world):
    entry = {"id": "namespace-missing", "found": "none", "remedy": "set it, and start again", "ends_with_restart": True}
    world["sequencer"].update(problems=[entry], block_time_s=3.0)
    (remedy,) = (verdict.remedy for verdict in run_preflight(make_evidence(**world)) if verdict.severity != "ok")
    assert remedy == "set it, and start again (about 8 s of downtime)"


TYPES = {
    "da.address": "string",
    "da.namespace": "string",
    "node.block_time": "duration",
    "node.catchup_timeout": "duration",
    "node.lazy_mode": "bool",
    "p2p.listen_address": "string",
    "raft.send_timeout": "duration",
    "raft.trailing_logs": "uint",
}


@pytest.mark.parametrize(
    ("override", "remedy"),
    [
        ({"node.block_time": "2s", "raft.trailing_logs": 40000, "node.lazy_mode": True}, None),
        ({"raft.trailing_logs": "40000", "instrumentation.namespace": "x"}, None),
        ({"node.block_time": "2 seconds"}, "correct it in evnode_config_overrides"),
        ({"node.block_time": "2s "}, "use a non-negative duration without spaces"),
        ({"node.block_time": "-1s"}, "use a non-negative duration without spaces"),
        ({"node.block_time": 1}, "add a unit: 1s"),
        ({"node.lazy_mode": "yes"}, "correct it in evnode_config_overrides"),
        ({"raft.trailing_logs": "viele"}, "correct it in evnode_config_overrides"),
        ({"raft.trailing_logs": -1}, "use a non-negative integer"),
        ({"node.blocktime": "2s"}, "did you mean node.block_time?"),
        ({"da.addres": "http://10.0.0.9:7980"}, "did you mean da.address?"),
        ({"node.colour": "red"}, "remove it"),
        ({"node.catchup_timeout": "30s"}, "correct evnode_config_overrides, which applies to every member"),
        ({"p2p.listen_address": "0.0.0.0:7676"}, "set p2p.listen_address to a multiaddress such as /ip4/0.0.0.0/"),
    ],
)
def test_an_override_that_the_node_would_refuse_or_ignore(world, override, remedy):
    for key, value in (("da.address", "http://10.0.0.9:7980"), ("da.namespace", "n")):
        setting(key, value)(world)
    world["sequencer"]["namespaces"] = {}
    change_options(settings=TYPES, overrides=override)(world)
    reported = [verdict for verdict in run_preflight(make_evidence(**world)) if verdict.id == "config-override"]
    assert [verdict.remedy[: len(remedy)] for verdict in reported] == [remedy] if remedy else not reported


@pytest.mark.parametrize(
    ("numbers", "check_id"),
    [
        ({"evnode_raft_port": 5001, "evnode_watch_port": 9310, "evnode_health_timeout": "60"}, None),
        ({"evnode_raft_port": 70000}, "raft-port-range"),
        ({"evnode_raft_port": -1}, "raft-port-range"),
        ({"evnode_health_timeout": -5}, "setting-range"),
        ({"evnode_health_timeout": "soon"}, "setting-range"),
        ({"evnode_watch_port": 5001}, "port-used-twice"),
        ({"evnode_copy_port": 7331}, "port-used-twice"),
    ],
)
def test_numbers_that_a_later_stage_would_refuse(world, numbers, check_id):
    change_options(numbers=numbers)(world)
    world["unmeasured"] = dict.fromkeys(NAMES, "port must be 0-65535") if check_id == "raft-port-range" else {}
    assert found(world) == ({(check_id, "block", "all")} if check_id else set())


def test_ports_that_members_need_stay_open_during_the_cutover(world):
    change_options(intake_ports=[9090, 7676])(world)
    assert found(world) == {("port-used-twice", "block", "all")}


def test_each_unresolved_name_is_one_finding(world):
    """Failed connections to such a member are no evidence of a firewall."""
    world["outside"] = [{"peer": "node-2", "address": "b", "port": 5001, "state": "open", "source": "10.9.0.1"}]
    for name in ("node-2", "node-3"):
        change_member(name, address=f"{name}.example")(world)
        change_host(name, has_address=None)(world)
        for source in NAMES:
            answer = {"peer": name, "port": 5001, "state": "unreachable", "reason": "cannot be resolved"}
            world["ports"].setdefault(source, []).append(answer)
            if source != name:
                pair(source, name, received=0, reason="cannot be resolved")(world)
    assert found(world) == {("bad-address", "block", "node-2"), ("bad-address", "block", "node-3")}
    remedies = [verdict.remedy for verdict in run_preflight(make_evidence(**world)) if verdict.id == "bad-address"]
    assert [remedy.rpartition(" ")[2] for remedy in remedies] == ["10.0.0.2", "10.0.0.3"]


def test_firewall_on_one_host_is_one_finding(world):
    sources = [name for name in NAMES if name != "node-3"]
    for source in sources:
        world["ports"][source] = [
            {"peer": "node-3", "port": port, "state": "filtered", "reason": "no answer"} for port in (5001, 5002, 7676)
        ]
        pair(source, "node-3", received=0, reason="no answer")(world)
    (reported,) = (verdict for verdict in run_preflight(make_evidence(**world)) if verdict.severity != "ok")
    assert (reported.id, reported.member) == ("port-filtered", f"{', '.join(sources)} -> node-3")
    assert "open TCP ports 5001, 5002, 7676 from node-1" in reported.remedy


def test_same_warning_on_several_hosts_is_merged(world):
    for name in NAMES:
        change_host(name, upgrades=["dnf-automatic.timer"])(world)
    assert found(world) == {("automatic-upgrades", "warn", ", ".join(NAMES))}


@pytest.mark.parametrize(
    ("name", "overrides"),
    [
        ("catchup-timeout", {"node.catchup_timeout": "0s"}),
        ("da-address-missing", {"da.address": "http://10.0.0.9:7980"}),
    ],
)
def test_a_setting_that_the_overrides_correct_for_all_members(world, name, overrides):
    problem(name)(world)
    assert found(world) != set()
    world["options"]["overrides"] = overrides
    assert found(world) == set()


def missing_tools(world: World) -> dict[tuple[str, str], str]:
    return {(v.member, v.severity): v.remedy for v in run_preflight(make_evidence(**world)) if v.id == "tool-missing"}


def test_tools_for_a_copy_are_needed_only_on_the_hosts_that_copy(world):
    for name, family in (("node-1", "debian"), ("node-2", "rhel")):
        world["hosts"][name].update(distribution_family=family)
        world["hosts"][name]["tools"].update(ssh=None, sshd=None, tar=None, xargs=None)
    assert found(world) == set()
    world["options"]["seed"] = "copy"
    assert missing_tools(world) == {
        ("node-1", "block"): "run as root on the host: apt install findutils openssh-server tar",
        ("node-2", "block"): "run as root on the host: dnf install openssh-clients",
    }
    world["options"]["joining"] = ["node-2"]
    world["hosts"]["node-2"]["mode"] = "follower"
    assert missing_tools(world) == {}


@pytest.mark.parametrize(
    ("options", "packages"),
    [
        ({}, {"block": "nftables", "warn": "iputils-ping"}),
        ({"state": "regroup"}, {"block": "nftables", "warn": "iputils-ping"}),
        ({"state": "cluster"}, {"warn": "iputils-ping nftables"}),
        ({"state": "replace"}, {"warn": "iputils-ping nftables"}),
        ({"close_raft_ports": False}, {"warn": "iputils-ping"}),
        ({"intake_ports": [8545]}, {"block": "nftables", "warn": "iputils-ping"}),
    ],
)
def test_the_severity_of_a_missing_nft_depends_on_its_use(world, options, packages):
    world["hosts"]["node-3"].update(distribution_family="debian", tools={"nft": None, "ping": None})
    world["options"].update(options)
    assert {
        severity: remedy.partition("install ")[2] for (_name, severity), remedy in missing_tools(world).items()
    } == packages


@pytest.mark.parametrize(
    ("feature", "check"), [("socket_destroy", "no-socket-destroy"), ("rename_exchange", "no-rename-exchange")]
)
def test_a_missing_kernel_feature_is_a_warning(world, feature, check):
    for name, works in (("node-1", True), ("node-2", None), ("node-3", False)):
        world["hosts"][name]["kernel"] = {feature: works}
    assert found(world) == {(check, "warn", "node-3")}


@pytest.mark.parametrize(("state", "check"), [("open", None), ("filtered", "port-filtered")])
def test_the_copy_port_has_to_pass_the_firewall(world, state, check):
    world["options"].update(seed="copy", numbers={"evnode_copy_port": 40000})
    world["hosts"]["node-1"]["copy_ports"] = [40000]
    world["ports"]["node-2"].append({"peer": "node-1", "port": 40000, "state": state, "reason": "no answer"})
    assert found(world) == ({(check, "block", "node-2 -> node-1")} if check else set())


@pytest.mark.parametrize(
    ("one", "other", "seconds"),
    [((-0.2, 0.2), (-0.2, 0.2), 0), ((2.8, 3.2), (-0.2, 0.2), 2.6), ((-0.2, 0.2), (2.8, 3.2), 2.6)],
)
def test_clock_offset_is_the_provable_minimum(one, other, seconds):
    assert min_clock_offset(one, other) == pytest.approx(seconds)


def test_a_slow_connection_proves_nothing_about_a_clock(world):
    world["hosts"]["node-4"]["clock"].update(began=1003.1, ended=1003.3, controller_after=1006.0)
    assert found(world) == set()


def test_clock_is_checked_however_long_its_host_took(world):
    world["hosts"]["node-4"]["clock"].update(began=1003.1, ended=1007.3, controller_after=1004.4)
    assert {check_id for check_id, _severity, _member in found(world)} == {"clock-offset"}


ENV = "/etc/default/chain"


@pytest.mark.parametrize(
    ("own", "other", "expected"),
    [
        ("f1", "f1", None),
        ("f1", None, None),
        (None, None, None),
        ("f1", "f2", f"the sequencer's {ENV}, or none"),
        (None, "f2", f"no {ENV}, as on the sequencer"),
    ],
)
def test_existing_environment_file_on_a_joiner(world, own, other, expected):
    change_host("node-1", environment_files={ENV: own})(world)
    change_host("node-3", environment_files={ENV: other})(world)
    reported = [verdict for verdict in run_preflight(make_evidence(**world)) if verdict.severity != "ok"]
    wanted = [] if expected is None else [("environment-file-differs", "block", "node-3", expected)]
    assert [(verdict.id, verdict.severity, verdict.member, verdict.expected) for verdict in reported] == wanted


@pytest.mark.parametrize(
    ("on_sequencer", "on_joiner", "expected"),
    [
        (("disk", True), ("disk", False), None),
        (("memory", True), ("memory", True), None),
        (("memory", False), ("memory", False), None),
        (("memory", True), ("disk", False), ("secret-in-memory", "block", "node-2")),
        (("disk", True), ("memory", False), ("secret-in-memory", "block", "node-2")),
        (("credential", True), ("credential", False), ("secret-credential", "block", "node-1")),
    ],
)
def test_secrets_that_exist_only_at_run_time(world: World, on_sequencer: t.Any, on_joiner: t.Any, expected: t.Any):
    world["options"]["joining"] = NAMES[1:]
    for name, (kind, present) in (("node-1", on_sequencer), ("node-2", on_joiner)):
        world["hosts"][name]["secret_storage"] = {"/run/pass": {"kind": kind, "present": present}}
    assert found(world) == ({expected} if expected else set())


URL, ENGINE = "http://localhost:8545", "http://127.0.0.1:8551"


def with_clients(world: World) -> None:
    """Add a client on every host, with blocks if the node has blocks."""
    world["sequencer"].update(
        execution={"eth_url": URL, "engine_url": ENGINE, "genesis_hash": "0xg", "fee_recipient": None},
        jwt_file="/etc/jwt",
    )
    for name, entry in world["hosts"].items():
        height = 20 if name == "node-1" else 0
        entry["execution"] = {"version": "reth", "genesis_hash": "g", "height": height, "hash": "h", "reason": None}
        entry["jwt_mark"] = "s" if name == "node-1" else None


def client(name: str, **values: t.Any) -> Callable[[World], None]:
    return lambda world: world["hosts"][name]["execution"].update(values)


def test_matching_clients_have_no_findings(world):
    with_clients(world)
    assert found(world) == set()
    world["hosts"]["node-2"]["jwt_mark"] = "s"
    # The client may be one block ahead of its node, or one block behind.
    client("node-1", height=21)(world)
    assert found(world) == set()
    client("node-1", height=19)(world)
    assert found(world) == set()


def test_chain_without_clients_has_no_client_checks(world):
    assert not any(verdict.id.startswith("execution") for verdict in run_preflight(make_evidence(**world)))


@pytest.mark.parametrize(
    ("inject", "check_id", "member"),
    [
        (client("node-3", height=None, reason="refused"), "execution-silent", "node-3"),
        (client("node-3", genesis_hash="other"), "execution-genesis", "node-3"),
        (client("node-3", height=1), "execution-ahead", "node-3"),
        (client("node-1", height=18), "execution-behind", "node-1"),
        (change_host("node-3", jwt_mark="t"), "jwt-differs", "node-3"),
        (lambda world: world["sequencer"]["execution"].update(eth_url="http://el:8545"), "execution-shared", "node-1"),
        (
            lambda world: world["sequencer"]["execution"].update(engine_url="http://10.0.0.7:8551"),
            "execution-shared",
            "node-1",
        ),
    ],
)
def test_mismatched_clients_are_errors(world: World, inject: Callable[[World], None], check_id: str, member: str):
    with_clients(world)
    inject(world)
    assert found(world) == {(check_id, "block", member)}


@pytest.mark.parametrize(
    ("status", "check_id"), [(401, "jwt-differs"), (403, "jwt-differs"), (503, "execution-silent")]
)
def test_a_rejected_jwt_is_recognized_in_the_real_error_message(
    world: World, serve: Callable[..., t.Any], status: int, check_id: str
) -> None:
    server = serve(f"HTTP/1.1 {status} Error\r\n\r\n".encode())
    with pytest.raises(ExecutionError) as caught:
        ExecutionClient(f"http://{server.address}", timeout=30).engine_methods()
    refusal = {
        "expected": "an accepted JWT",
        "found": caught.value.message,
        "remedy": "fix the client",
        "is_unauthorized": isinstance(caught.value, UnauthorizedError),
    }
    with_clients(world)
    world["options"]["clients"] = Clients({}, "", {}, {"node-3": {"needed": False, "refused": [refusal]}})
    assert found(world) == {(check_id, "block", "node-3")}


@pytest.mark.parametrize(
    ("path", "mark", "expected"),
    [
        ("/etc/jwt", "t", {"jwt-differs"}),
        ("/etc/jwt", "s", {"file-refused"}),
        ("/etc/passphrase", "t", {"jwt-differs", "file-refused"}),
    ],
)
def test_a_different_jwt_secret_is_one_finding(world: World, path: str, mark: str, expected: set[str]) -> None:
    with_clients(world)
    refusal = {
        "expected": "no file",
        "found": f"{path} already exists, and is owned by user 0",
        "remedy": "move it",
        "path": path,
    }
    change_host("node-3", jwt_mark=mark, refused_files=[refusal])(world)
    assert found(world) == {(check_id, "block", "node-3") for check_id in expected}


SAME = [f"--evm.eth-url={URL}", "--evm.engine-url", ENGINE, "--evm.genesis-hash=0xG", "--other=1"]


@pytest.mark.parametrize(
    ("flags", "differs"),
    [
        ([], ""),
        (SAME, ""),
        ([*SAME, "--evm.fee-recipient=0xfee"], "fee_recipient 0xfee"),
        (["--other=1"], "engine_url None, eth_url None, genesis_hash None"),
        (["--evm.genesis-hash=0xg", f"--evm.engine-url={ENGINE}", "--evm.eth-url=http://localhost:1"], "eth_url"),
    ],
)
def test_application_flags_of_a_member_must_not_change_the_client(world: World, flags: list[str], differs: str):
    with_clients(world)
    world["options"]["application_flags"] = {"node-1": ["--evm.fee-recipient=0xfee"], "node-2": [], "node-3": flags}
    expected_results = [verdict for verdict in run_preflight(make_evidence(**world)) if verdict.id == "execution-flags"]
    assert [(verdict.severity, verdict.member) for verdict in expected_results] == (
        [("block", "node-3")] if differs else []
    )
    assert all(differs in verdict.found for verdict in expected_results)


def with_copied_clients(world: World) -> None:
    with_clients(world)
    world["options"].update(seed="copy", execution_service="reth")
    for name, entry in world["hosts"].items():
        entry["client"] = {
            "kind": "reth",
            "root": "/data",
            "bytes": 5 * 2**30 if name == "node-1" else 0,
            "free_bytes": 7 * 2**30,
            "half_copied": False,
            "reason": None,
        }


def unit_of(name: str, **values: t.Any) -> Callable[[World], None]:
    return lambda world: world["hosts"][name]["client"].update(values)


def both(*changes: Callable[[World], None]) -> Callable[[World], None]:
    def change_all(world: World) -> None:
        for change in changes:
            change(world)

    return change_all


STOPPED = client("node-2", height=None, reason="refused")


@pytest.mark.parametrize(
    ("inject", "expected_results"),
    [
        (both(), set()),
        (unit_of("node-3", reason="no unit"), {("execution-unit", "block", "node-3")}),
        (lambda world: world["hosts"]["node-3"].update(client=None), {("execution-unit", "block", "node-3")}),
        (unit_of("node-3", kind="geth"), {("execution-kind", "block", "node-3")}),
        (unit_of("node-3", free_bytes=5 * 2**30), {("execution-space", "block", "node-3")}),
        (unit_of("node-3", free_bytes=0), {("execution-space", "block", "node-3")}),
        (unit_of("node-1", free_bytes=0), {("execution-space", "block", "node-1")}),
        (client("node-3", height=4), {("execution-ahead", "block", "node-3")}),
        (STOPPED, {("execution-silent", "block", "node-2")}),
        (both(STOPPED, unit_of("node-2", half_copied=True)), set()),
    ],
)
def test_checks_for_clients_whose_data_is_copied(
    world: World, inject: Callable[[World], None], expected_results: set[t.Any]
):
    with_copied_clients(world)
    inject(world)
    assert found(world) == expected_results


REFUSAL = {"expected": "nothing at /opt/geth", "found": "another program", "remedy": "move it away"}


@pytest.mark.parametrize(
    ("found_there", "expected_results"),
    [
        ({"refused": [], "free_bytes": 7 * GIB}, set()),
        ({"refused": [], "free_bytes": 5 * GIB}, {("execution-space", "block", "node-3")}),
        ({"refused": [REFUSAL], "free_bytes": 7 * GIB}, {("execution-refused", "block", "node-3")}),
    ],
)
def test_a_client_that_provisioning_installs_is_no_finding(
    world: World, found_there: dict[str, t.Any], expected_results: set[t.Any]
) -> None:
    with_copied_clients(world)
    both(client("node-3", height=None, reason="refused"), unit_of("node-3", reason="no unit"))(world)
    source = {"program": "/opt/geth", "directories": ["/data"], "bytes": 5 * GIB}
    world["options"]["clients"] = Clients(source, "", {"node-3": found_there})
    assert found(world) == expected_results


def test_reason_why_a_client_cannot_be_installed_is_in_the_remedy(world: World) -> None:
    with_clients(world)
    client("node-3", height=None, reason="refused")(world)
    world["options"]["clients"] = Clients({}, "found docker-ab.scope; start the same image", {})
    (verdict,) = (verdict for verdict in run_preflight(make_evidence(**world)) if verdict.severity != "ok")
    assert verdict.id == "execution-silent"
    assert verdict.remedy.endswith("found docker-ab.scope; start the same image")


def test_the_genesis_of_a_pruned_client_comes_from_the_nodes_flag(world: World) -> None:
    with_clients(world)
    both(client("node-1", genesis_hash=None), client("node-2", genesis_hash=None, version=None))(world)
    client("node-3", genesis_hash="other")(world)
    assert found(world) == {("execution-genesis", "block", "node-3")}


@pytest.mark.parametrize(
    ("names", "member"), [(["node-1"], "node-1"), (["node-3"], "node-3"), (["node-1", "node-2", "node-3"], "all")]
)
def test_geth_gets_one_warning(world: World, names: list[str], member: str) -> None:
    with_clients(world)
    for name in names:
        client(name, version="Geth/v1.17.0-stable/linux-amd64/go1.25.1")(world)
    (warning,) = (verdict for verdict in run_preflight(make_evidence(**world)) if verdict.severity != "ok")
    assert (warning.id, warning.severity, warning.member) == ("execution-geth", "warn", member)
    assert f"The execution client on {', '.join(names)} is geth" in warning.message


THRESHOLD, BUFFER = "engine.persistence-threshold", "engine.memory-block-buffer-target"


@pytest.mark.parametrize("name", ["node-1", "node-3"])
@pytest.mark.parametrize(
    ("flags", "check_id"),
    [
        ({REBUILD_BLOCK_FLAG: "", THRESHOLD: "0"}, None),
        ({REBUILD_BLOCK_FLAG: "", THRESHOLD: "0", BUFFER: "0"}, None),
        ({THRESHOLD: "0"}, "execution-rollback"),
        ({REBUILD_BLOCK_FLAG: "", THRESHOLD: "0", UNWIND_FLAG: ""}, "execution-rollback"),
        ({REBUILD_BLOCK_FLAG: ""}, "execution-in-memory"),
        ({REBUILD_BLOCK_FLAG: "", THRESHOLD: "2", BUFFER: "0"}, "execution-in-memory"),
        ({REBUILD_BLOCK_FLAG: "", THRESHOLD: "0", BUFFER: "2"}, "execution-in-memory"),
    ],
)
def test_every_reth_must_replace_and_persist_blocks(
    world: World, name: str, flags: dict[str, str], check_id: str | None
) -> None:
    with_clients(world)
    world["hosts"][name]["reth"] = {"unit": "reth", "flags": flags, "can_rebuild_block": True}
    severity = "block" if check_id == "execution-rollback" else "warn"
    assert found(world) == ({(check_id, severity, name)} if check_id else set())
    world["options"]["state"] = "cluster"
    assert not check_id or (check_id, "warn", name) in found(world)


def test_a_flag_that_this_reth_lacks_is_not_demanded(world: World) -> None:
    with_clients(world)
    world["hosts"]["node-1"]["reth"] = {"unit": "reth", "flags": {THRESHOLD: "0"}, "can_rebuild_block": False}
    (verdict,) = (verdict for verdict in run_preflight(make_evidence(**world)) if verdict.severity != "ok")
    assert verdict.severity == "warn" and verdict.remedy.startswith("upgrade the client")


def test_a_joiner_that_follows_already_may_have_a_client_with_blocks(world):
    with_clients(world)
    client("node-3", height=12)(world)
    world["hosts"]["node-3"].update(home_has_blocks=True, home_genesis_sha256="g1", mode="follower")
    assert found(world) == set()


def test_refusals_of_provisioning_are_errors(world: World) -> None:
    refusal = {"expected": "/srv/h to belong to user chain", "found": "user 0", "remedy": "chown -R"}
    world["hosts"]["node-1"].update(refused_directories=[], refused_files=[])
    world["hosts"]["node-2"].update(refused_directories=[refusal], refused_files=[refusal])
    assert found(world) == {("directory-refused", "block", "node-2"), ("file-refused", "block", "node-2")}
    # If the home has another chain, moving that away is the only remedy needed.
    world["hosts"]["node-2"]["home_genesis_sha256"] = "g2"
    assert found(world) == {("other-chain", "block", "node-2"), ("file-refused", "block", "node-2")}


def test_unresolved_name_of_an_unreadable_host_is_not_a_separate_finding(world: World) -> None:
    """Its address is discovered on the host as soon as that responds."""
    world["members"][2]["address"] = "node-3.example.com"
    world["hosts"]["node-3"] = {"failed": True, "unreachable": True, "msg": "no route"}
    assert found(world) == {("unreachable", "block", "node-3")}


def test_every_check_runs() -> None:
    """A check is a function that takes only the evidence. One that is not registered would never find anything."""
    modules = [
        importlib.import_module(f"{_preflight.__name__}.{module.name}") for module in iter_modules(_preflight.__path__)
    ]
    checks = {
        function
        for module in modules
        for name, function in vars(module).items()
        if not name.startswith("_")
        and getattr(function, "__annotations__", None) == {"evidence": "Evidence", "return": "Iterator[Finding]"}
    }
    assert checks == {*preflight._CHECKS, *preflight._SEQUENCER_CHECKS, producer.check_producer}


def test_a_service_on_the_sequencer_is_listed_without_the_path_of_its_url(world):
    setting("da.address", "http://10.0.0.1:7980/hush")(world)
    change_sequencer(application_flags=["--oracle=http://10.0.0.1:99?id=hush"])(world)
    text = format_table(run_preflight(make_evidence(**world)))
    assert "da.address=http://10.0.0.1:7980" in text and "--oracle=http://10.0.0.1:99" in text
    assert "hush" not in text


@pytest.mark.parametrize(
    ("state", "overrides", "severities"),
    [
        ("single", {}, ["block"]),
        ("cluster", {}, ["warn"]),
        ("single", {"pruning.pruning_keep_recent": 100_000}, []),
        ("single", {"raft.snapshot_threshold": 500}, []),
    ],
)
def test_members_must_keep_the_block_of_their_raft_snapshot(world, state, overrides, severities):
    # Members do not use the threshold that `init` has written.
    original = {"pruning.pruning_mode": "all", "pruning.pruning_keep_recent": 2000, "raft.snapshot_threshold": 500}
    for key, value in original.items():
        setting(key, value)(world)
    change_options(state=state, overrides=overrides)(world)
    verdicts = run_preflight(make_evidence(**world))
    assert [verdict.severity for verdict in verdicts if verdict.id == "pruning-too-short"] == severities


def dial_sequencer(world: World, listen: str, address: str, state: str) -> None:
    world["sequencer"]["effective"]["p2p.listen_address"] = {"value": listen, "origin": "default"}
    for number, member in enumerate(world["members"], 1):
        member["address"] = f"{address[:-1]}{number}"
    world["ports"]["node-2"].append({"peer": "node-1", "port": 7676, "state": state, "reason": "Connection refused"})


@pytest.mark.parametrize(
    ("listen", "address", "advised"),
    [
        ("/ip4/0.0.0.0/tcp/7676", "fd00::1", "/ip6/::/tcp/7676"),
        ("/ip4/0.0.0.0/udp/7676/quic-v1", "fd00::1", "/ip6/::/udp/7676/quic-v1"),
        ("/ip6/::/tcp/7676", "10.0.0.1", "/ip4/0.0.0.0/tcp/7676"),
        ("/ip4/203.0.113.7/tcp/7676", "10.0.0.1", "/ip4/0.0.0.0/tcp/7676"),
    ],
)
def test_the_sequencer_has_to_listen_where_the_members_dial(world, listen, address, advised):
    dial_sequencer(world, listen, address, "refused")
    (error,) = (result for result in run_preflight(make_evidence(**world)) if result.severity != "ok")
    assert (error.id, error.severity, error.member) == ("p2p-other-address", "block", "node-1")
    assert f"p2p.listen_address to {advised} " in error.remedy and "s of downtime" in error.remedy
    assert ("If full nodes" in error.remedy) is (listen[:4] != advised[:4])


@pytest.mark.parametrize(
    ("listen", "address", "state", "expected"),
    [
        ("/ip6/::/tcp/7676", "fd00::1", "open", set()),
        ("/ip6/fd00:0::1/tcp/7676", "fd00::1", "open", set()),
        pytest.param("/ip4/203.0.113.7/tcp/7676", "10.0.0.1", "open", set(), id="forwarded"),
        pytest.param("/ip6/::/tcp/7676", "fd00::1", "refused", {"port-filtered"}, id="a firewall rejects"),
        pytest.param("/ip4/0.0.0.0/udp/7676/quic-v1", "10.0.0.1", "refused", set(), id="not TCP"),
    ],
)
def test_a_refusal_by_a_listening_sequencer_is_a_firewall(world, listen, address, state, expected):
    dial_sequencer(world, listen, address, state)
    assert {identity for identity, _severity, _member in found(world)} == expected


@pytest.mark.parametrize(
    ("state", "listen", "is_refused"),
    [
        ("regroup", "/ip4/0.0.0.0/tcp/7676", True),
        ("regroup", "/ip6/fd00::99/tcp/7676", False),
        ("replace", "/ip4/0.0.0.0/tcp/7676", False),
        ("cluster", "/ip4/0.0.0.0/tcp/7676", False),
    ],
)
def test_a_change_of_the_ip_version_is_refused_before_its_rollback(world, state, listen, is_refused):
    dial_sequencer(world, listen, "fd00::1", "refused")
    world["options"]["state"] = state
    remedies = [result.remedy for result in network.check_p2p_listener(make_evidence(**world))]
    assert [typed_command("rollback") in remedy for remedy in remedies] == [True] * is_refused


def test_members_with_different_ip_versions_are_refused(world):
    world["members"][1]["address"] = "fd00::2"
    (error,) = (result for result in run_preflight(make_evidence(**world)) if result.severity != "ok")
    assert (error.id, error.severity) == ("mixed-ip-versions", "block")
    assert error.message.endswith("and IPv6 on node-2.")
