# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The health of the chain: its state, reasons, exit code, statistics and JSON."""

from __future__ import annotations

import json
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._findings.typed_command import typed_command
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._output.report import page, report
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._output.stages import Stages
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.specs import PASSED_ON, specs
from tests.unit.plugins.action.test_decide import NAMES, members, run_decision

Result = dict[str, t.Any]
UNREACHABLE: Result = {"unreachable": True, "msg": "Failed to connect to the host via ssh: No route to host"}
NO_NFT = {"protection": "raft-firewall", "reason": "nft is not installed", "remedy": "install it"}


def node(mode: str, *, height: int | None = 520, age_s: float = 0.4, profile: t.Any = None, **more: t.Any) -> Result:
    headers = {str(height): {"time_ns": int((1000 - age_s) * 1e9)}} if height else {}
    settings = {
        "mode": mode, "chain_id": "c", "settings_known": True, "longest_interval_s": 1.0, "block_time_s": 1.0,
        "effective": {"node.aggregator": {"value": mode != "follower"}}, **(profile or {}),
    }  # fmt: skip
    status = {
        "mode": mode, "height": height, "headers": headers, "read_at": 1000.0, "unit_active": True, "reasons": {},
        "raft": False if height else None, "profile": settings, "peer_id": "A",
        "p2p_address": "/ip4/127.0.0.1/tcp/7676", **more,
    }  # fmt: skip
    return {"status": status, "earlier": {"height": height}}


def member(name: str, *, size: int = 3, number: int = 1, profile: t.Any = None, **more: t.Any) -> Result:
    suffix = "" if number == 1 else f"-{number}"
    membership = {f"{each}{suffix}": f"{each}:5001" for each in (name, *members(size)["evnode_members"])}
    raft = {"raft": True, "leader": name == "node-1", "raft_index": 526, **more}
    return node("raft", profile={"membership": membership, "cluster": number, "final": True, **(profile or {})}, **raft)


def stopped(name: str, **more: t.Any) -> Result:
    return member(name, height=None, raft=None, leader=None, raft_index=None, unit_active=False, **more)


def waiting(name: str) -> Result:
    """A running member that knows no leader, so that only its Raft port is open."""
    return member(name, height=None, raft=None, leader=None)


def cluster(size: int = 3, **more: t.Any) -> dict[str, Result]:
    return {name: member(name, size=size, **more) for name in members(size)["evnode_members"]}


def single(**more: t.Any) -> dict[str, Result]:
    absent = node("absent", height=None, unit_active=False, profile={"settings_known": False})
    return {"node-1": node("unmanaged", **more), "node-2": absent, "node-3": absent}


def closing(results: dict[str, Result], tag: str = "status", settings: t.Any = None, **variables: t.Any) -> Result:
    hosts = {name: {"verification_health": result, **(settings or {})} for name, result in results.items()}
    return run_decision("summarize_run", hosts, ansible_run_tags=[tag], **variables)


def findings(result: Result) -> list[tuple[str, str | None]]:
    return [(reason["id"], reason["member"]) for reason in result["health"]["reasons"]]


@pytest.mark.parametrize(("size", "tolerance"), [(3, 1), (5, 2)])
def test_a_healthy_cluster(size: int, tolerance: int) -> None:
    result = closing(cluster(size), groups=members(size))
    assert result["lines"] == [
        "Health: healthy. node-1 is producing blocks as the leader (height 520, 0 s old). "
        f"{size} of {size} members are in sync, and {tolerance} more may fail."
    ]
    assert (result["health"]["fault_tolerance"], result["failure"]) == (tolerance, "")


def test_an_unreachable_member_degrades_the_cluster_and_leads_to_its_replacement() -> None:
    results = {**cluster(), "node-3": UNREACHABLE}
    result = closing(results)
    assert result["lines"][0] == "WARNING: node-3 could not be queried: No route to host."
    assert "members.md#replace-a-lost-host" in result["lines"][1]
    assert result["lines"][2].startswith("Health: degraded.")
    assert result["lines"][2].endswith("in sync, and no further failure is tolerated. Reason: unreachable (node-3).")
    assert (result["failure"], result["faulty"]) == ("", ["node-3"])
    strict = {"evnode_fail_on_degraded": True}
    assert "evnode_fail_on_degraded" in closing(results, settings=strict)["failure"]
    assert closing(results, "restart", strict)["failure"] == closing(cluster(), settings=strict)["failure"] == ""


def test_a_member_that_was_removed_from_the_inventory_still_counts() -> None:
    result = closing({name: member(name, number=2) for name in NAMES[:2]}, "restart", groups=members(2))
    assert findings(result) == [("not-in-inventory", "node-3-2")]
    assert "2 of 3 members are in sync, and no further failure" in result["lines"][-1]


@pytest.mark.parametrize("number", [1, 2])
def test_a_member_that_a_rollback_names_as_lost_is_not_said_to_be_missing_from_the_inventory(number: int) -> None:
    hostvars = {name: {"ansible_host": f"10.0.0.{name[-1]}"} for name in NAMES}
    for name in NAMES[:2]:
        hostvars[name]["verification_health"] = member(name, number=number)
    hostvars["localhost"] = {"discovery_request": {"tags": ["rollback"], "lost": ["node-3"]}}
    result = closing({}, "rollback", hostvars=hostvars, ansible_check_mode=True)
    assert findings(result) == [("unreachable", "node-3")]
    assert "evnode_rollback_lost" in result["lines"][0] and "inventory" not in " ".join(result["lines"])


def test_hosts_that_are_not_members_do_not_count() -> None:
    result = closing({**cluster(), "node-4": UNREACHABLE, "node-5": node("follower")}, groups=members(5))
    assert (result["health"]["state"], result["health"]["raft_members"]) == ("healthy", NAMES)
    assert closing({**single(), "node-3": UNREACHABLE})["health"]["state"] == "healthy"


@pytest.mark.parametrize(
    ("third", "expected"),
    [
        (stopped("node-3"), "member-stopped"),
        (stopped("node-3", reasons={"start": "invalid last app hash"}), "cannot-start"),
        (stopped("node-3", crashes=3, reasons={"start": "invalid last app hash"}), "cannot-start"),
        (stopped("node-3", crashes=3), "crash-loop"),
        (member("node-3", crashes=3), "crash-loop"),
        (waiting("node-3"), "member-silent"),
        (member("node-3", raft_index=None), "raft-silent"),
        (member("node-3", height=400, age_s=120), "follower-lags"),
        (member("node-3", execution={"height": 400}), "execution-behind"),
        (member("node-3", execution={"height": 520, "syncing": True}), "execution-behind"),
        (member("node-3", reasons={"execution": "no answer"}), "execution-silent"),
        (node("follower"), "not-joined"),
        (node("absent", height=None, unit_active=False), "not-joined"),
    ],
)
def test_a_member_that_could_not_take_over_has_one_reason(third: Result, expected: str) -> None:
    result = closing({**cluster(), "node-3": third})
    assert findings(result) == [(expected, "node-3")]
    assert (result["health"]["state"], result["health"]["fault_tolerance"]) == ("degraded", 0)


@pytest.mark.parametrize(
    ("facts", "text"),
    [({"crashes": 7}, "crashed 7 times in a row"), ({"reasons": {"start": "its data differs"}}, "its data differs")],
)
def test_a_broken_member_comes_with_the_command_that_rebuilds_it(facts: Result, text: str) -> None:
    lines = closing({**cluster(), "node-3": stopped("node-3", **facts)})["lines"]
    assert text in lines[0] and f"{typed_command('rebuild')} -e evnode_rebuild=node-3 " in lines[1]


@pytest.mark.parametrize("client", [{"execution": {"height": 520}}, {"reasons": {"execution": "refused"}}])
def test_a_member_of_an_evm_chain_is_rebuilt_by_a_copy(client: Result) -> None:
    third = stopped("node-3", **client)
    third["status"]["reasons"] = {**third["status"]["reasons"], "start": "its data differs"}
    assert "-e evnode_rebuild=node-3 -e evnode_seed=copy " in closing({**cluster(), "node-3": third})["lines"][1]


@pytest.mark.parametrize(
    ("tag", "remedy"),
    [
        ("status", f"To finish it, run {typed_command('rebuild')} -e evnode_rebuild=node-3"),
        ("rebuild", "Fix the error above and run the same command again."),
    ],
)
def test_a_failed_rebuild_has_one_remedy(tag: str, remedy: str) -> None:
    results = {**cluster(), "node-3": node("follower", height=None, unit_active=False, is_rebuilding=True)}
    (reason,) = closing(results, tag, {"evnode_rebuild": "node-3"})["health"]["reasons"]
    assert (reason["id"], reason["remedy"]) == ("not-joined", remedy)


def test_a_guard_that_cannot_flush_degrades_the_cluster() -> None:
    problem = {"protection": "store-flush", "reason": "I/O error", "remedy": "check the disk"}
    result = closing({**cluster(), "node-2": member("node-2", missing_protections=[problem])})
    assert (findings(result), result["health"]["state"]) == ([("store-flush", "node-2")], "degraded")
    assert "node-2 has no guard that can flush its block store: I/O error" in result["lines"][0]


def after_power_loss(logged: int = 526, stored: int | None = 520) -> dict[str, Result]:
    """Members whose guards kill one leader after another."""
    heights = {"logged_height": logged, "stored_height": stored}
    return {
        "node-1": stopped("node-1", **heights),
        "node-2": member("node-2", height=None, raft=None, leader=None, **heights),
        "node-3": member("node-3", age_s=30, **heights),
    }


@pytest.mark.parametrize("results", [after_power_loss(), cluster(age_s=30, logged_height=526)], ids=["killed", "leads"])
def test_stranded_blocks_are_one_finding(results: dict[str, Result]) -> None:
    result = closing(results)
    assert (findings(result), result["health"]["state"]) == ([("blocks-stranded", None)], "down")
    assert "blocks 521 to 526, which no member's block store has" in result["lines"][0]
    assert "outage.md#blocks-missing-from-every-store" in result["lines"][1]


def test_an_unreachable_member_may_have_the_stranded_blocks() -> None:
    result = closing({**after_power_loss(), "node-1": UNREACHABLE})
    assert findings(result) == [("blocks-stranded", None), ("unreachable", "node-1")]
    assert "no reachable member's" in result["lines"][0] and "Bring node-1 back" in result["lines"][1]


@pytest.mark.parametrize(
    "results",
    [
        after_power_loss(logged=521),
        after_power_loss(stored=526),
        after_power_loss(stored=None),
        {**after_power_loss(), "node-1": UNREACHABLE, "node-2": UNREACHABLE},
    ],
    ids=["the node recovers one block", "a stopped member has them", "unknown store", "no quorum was read"],
)
def test_other_outages_are_not_blamed_on_stranded_blocks(results: dict[str, Result]) -> None:
    result = closing(results)
    assert result["health"]["state"] == "down" and "blocks-stranded" not in dict(findings(result))


def test_a_member_that_was_read_earlier_than_the_others_does_not_lag() -> None:
    assert findings(closing({**cluster(), "node-3": member("node-3", height=505, reference_index=511)})) == []


def test_missing_protections_degrade_without_costing_fault_tolerance() -> None:
    results = {
        "node-1": member("node-1", reasons={"missing_protections": "nft did not end"}),
        "node-2": member("node-2", missing_protections=[NO_NFT]),
        "node-3": member("node-3"),
    }
    result = closing(results)
    assert {name for name, _member in findings(result)} == {"protections-unknown", "raft-firewall"}
    assert (result["health"]["state"], result["health"]["fault_tolerance"]) == ("degraded", 1)
    assert any(line.startswith("WARNING: node-2 has no Raft firewall: nft is not") for line in result["lines"])
    assert [entry["member"] for entry in result["ansible_stats"]["data"]["evnode_missing_protections"]] == ["node-2"]
    assert closing(results, settings={"evnode_close_raft_ports": False})["missing_protections"] == []


def test_the_table_shows_version_block_age_and_pending_restarts() -> None:
    results = cluster(version="v1.2.3")
    results["node-1"] = member("node-1", version="v1.2.2", profile={"restart": "its binary was replaced"})
    result = closing(results)
    assert result["status_table"][:3] == [
        "member  role      height  behind  block age  raft index  unit    version  restart",
        "node-1  leader    520     0       0 s        526         active  v1.2.2   pending",
        "node-2  follower  520     0       0 s        526         active  v1.2.3   -",
    ]
    assert result["lines"][1] == f"  Run {typed_command('restart')}"
    assert result["health"]["state"] == "healthy"


def test_an_outage_lists_its_causes_and_the_command_that_ends_it() -> None:
    result = closing({"node-1": waiting("node-1"), "node-2": stopped("node-2"), "node-3": UNREACHABLE})
    assert findings(result) == [("no-quorum", None), ("member-stopped", "node-2"), ("unreachable", "node-3")]
    assert result["lines"][1].endswith(f"run {typed_command('repair')}")
    reasons = "Reasons: no-quorum, member-stopped (node-2), unreachable (node-3)."
    assert result["failure"] == result["lines"][-1] == f"Health: down. Block production has stopped. {reasons}"
    assert "--tags status" not in " ".join(result["lines"])


LAZY = {"longest_interval_s": 60.0}


@pytest.mark.parametrize(
    ("results", "cause"),
    [
        (cluster(age_s=30), "no-block"),
        (cluster(age_s=130, profile=LAZY), "no-block"),
        (cluster(age_s=30, ready=False, profile={"restart": "its settings changed"}), "no-block"),
        (single(age_s=30), "no-block"),
        (single(height=None), "no-block"),
        ({name: waiting(name) for name in NAMES}, "no-leader"),
        (cluster(leader=False, profile=LAZY), "no-leader"),
        ({**{name: stopped(name) for name in NAMES}, "node-3": member("node-3", profile=LAZY)}, "no-quorum"),
        ({**single(height=None, unit_active=False), "node-2": node("follower", profile=LAZY)}, "sequencer-stopped"),
        ({**single(), "node-1": UNREACHABLE, "node-2": node("follower", age_s=30)}, "no-block"),
        ({**single(), "node-1": UNREACHABLE}, "production-unknown"),
        (dict.fromkeys(NAMES, UNREACHABLE), "production-unknown"),
    ],
)
def test_without_new_blocks_the_chain_is_down_and_the_run_fails(results: dict[str, Result], cause: str) -> None:
    for tag in ("status", "all", "lead"):
        result = closing(results, tag)
        assert findings(result)[0][0] == cause
        assert result["failure"].startswith("Health: down.") and result["health"]["fault_tolerance"] == 0
    assert closing(results, "plan")["failure"] == closing(results, "all", ansible_check_mode=True)["failure"] == ""


@pytest.mark.parametrize(
    "results",
    [
        cluster(age_s=50, profile=LAZY),
        single(age_s=50, profile=LAZY),
        cluster(age_s=50, ready=True, profile={"restart": "node.lazy_mode changed"}),
        {**cluster(), "node-1": {**member("node-1", age_s=30), "earlier": {"height": 519}}},
        {**cluster(), "node-2": member("node-2", leader=True, height=519)},
        {**single(), "node-2": node("unmanaged", profile={"effective": {}})},
        {**single(), "node-2": node("unmanaged", profile={"chain_id": "another"})},
        {**single(), "node-2": node("unmanaged", height=None, unit_active=False)},
        {**single(), "node-3": member("node-3", height=300, age_s=200)},
    ],
    ids=[
        "idle lazy cluster", "idle lazy sequencer", "lazy until its restart", "height grows",
        "read during a leader change", "own full node", "another chain", "stopped clone",
        "one member of a former cluster",
    ],
)  # fmt: skip
def test_no_false_alarm(results: dict[str, Result]) -> None:
    health = closing(results)["health"]
    assert (health["state"], health["producer"]) == ("healthy", "node-1")


def test_blocks_of_an_unreachable_leader_count() -> None:
    result = closing({**cluster(), "node-1": UNREACHABLE})
    assert (result["health"]["state"], result["health"]["producer"], result["failure"]) == ("degraded", None, "")


STRAY = {
    "pid": 9, "program": "/evm", "home": "/root", "chain_id": "c", "aggregator": True, "started_by": "by-hand.service",
    "origin": None, "user": "root",
}  # fmt: skip


@pytest.mark.parametrize(
    "results",
    [
        {**single(), "node-2": node("unmanaged")},
        {**cluster(leader=False), "node-1": node("unmanaged"), "node-2": member("node-2", leader=True)},
        {**cluster(), "node-3": member("node-3", raft=False, leader=None)},
        {**cluster(number=2), "node-3": member("node-3", leader=True)},
        {**cluster(), "node-3": member("node-3", strays=[STRAY])},
        single(strays=[STRAY]),
        single(unit_active=False, strays=[STRAY, {**STRAY, "pid": 10}]),
    ],
    ids=["clone", "restored host", "Raft off", "two clusters", "stray", "stray before a migration", "two strays"],
)
def test_two_producers_fail_every_run(results: dict[str, Result]) -> None:
    for tag in ("status", "plan"):
        result = closing(results, tag)
        assert "p2p.peers" not in str(result.get("status_table"))
        assert "SPLIT BRAIN" in result["lines"][0] and result["lines"][0].startswith("ERROR")
        assert result["failure"].startswith("Health: down. More than one node produces blocks (split brain). Reason")


@pytest.mark.parametrize(
    ("stray", "state"),
    [
        ({"aggregator": None}, "degraded"),
        ({"chain_id": None}, "degraded"),
        ({"may_sign": False}, "healthy"),
        ({"aggregator": False}, "healthy"),
        ({"chain_id": "another"}, "healthy"),
    ],
)
def test_a_process_that_is_not_known_to_sign_this_chain(stray: Result, state: str) -> None:
    assert closing(single(strays=[{**STRAY, **stray}]))["health"]["state"] == state


def test_a_sequencer_without_a_unit_is_the_only_producer() -> None:
    sequencer = node(
        "absent", age_s=50, ready=True, unit_active=False, strays=[STRAY], profile={"settings_known": False}
    )
    result = closing({**single(), "node-1": sequencer})
    assert (result["health"]["state"], findings(result)) == ("healthy", [("no-unit", "node-1")])
    assert result["status_table"][1].startswith("node-1  single sequencer  520")
    assert "systemd unit" in " ".join(result["lines"])
    assert "systemd unit" not in " ".join(closing({**single(), "node-1": sequencer}, "adopt")["lines"])


def test_the_proxy_that_an_undone_adoption_has_left_is_no_finding() -> None:
    proxy = {"ports": [8547], "leaders": [], "unreached": {}, "moved": [8547]}
    sequencer = node(
        "absent", unit_active=False, strays=[STRAY], profile={"settings_known": False}, clients={"proxy": proxy}
    )
    assert findings(closing({**single(), "node-1": sequencer})) == [("no-unit", "node-1")]


def test_a_container_that_the_unit_starts_is_no_second_producer() -> None:
    result = closing(single(height=None, strays=[STRAY]))
    assert findings(result) == [("production-unknown", "node-1"), ("no-unit", "node-1")]
    assert (result["health"]["state"], result["failure"]) == ("degraded", "")


def test_run_that_ends_an_outage_reports_it() -> None:
    results = {**cluster(), "node-3": {"skipped": True}}
    discovered = {"sequencer": {"mode": "raft"}}
    hosts = {
        name: {"verification_health": result, "discovery_self": UNREACHABLE if name == "node-3" else discovered}
        for name, result in results.items()
    }
    chain = {"run": "R", "state": "committed", "lacks_quorum": True, "sequencer": {}, "before": []}
    assert "resumed" not in run_decision("summarize_run", hosts, discovery_chain=chain)["lines"][-1]
    result = run_decision("summarize_run", hosts, discovery_chain=chain, recovery_plan={"start": ["node-2"]})
    assert result["lines"][0] == "WARNING: node-3 could not be queried: No route to host."
    assert result["lines"][-1].startswith("Health: degraded. Block production has resumed. node-1 is producing blocks")

    stages = Stages()
    stages.play("Run preflight checks")
    stages.all[-1].failed["node-3 is unreachable"] = []
    decisions: t.Any = {"chain": chain, "health": result}
    data = report(decisions, stages, "now")
    assert data["headline"] == "Block production has resumed, but the run did not complete"
    assert data["health"] == result["health"]
    assert "on node-3: node-3 could not be queried" in page(data)


def test_no_state_is_claimed_if_the_producer_could_not_be_read() -> None:
    result = closing({"node-3": single()["node-3"]}, "all")
    assert "health" not in result and "node-1, node-2 could not be queried" in result["lines"][0]
    assert closing({"node-3": member("node-3")}, "all", verification_others_continue=True)["lines"] == []


def test_the_statistics() -> None:
    cutover = {"verdict": "healthy", "short": "Downtime: 2.0 s after block 5."}
    result = closing(cluster(), "all", raft_bootstrap_outcome=cutover)
    statistics = result["ansible_stats"]["data"]
    assert (statistics["evnode_health"], statistics["evnode_fault_tolerance"]) == ("healthy", 1)
    assert statistics["evnode_summary"] == result["lines"][-1] == f"{result['health']['summary']} {cutover['short']}"
    assert statistics["evnode_leader"] == "node-1"
    # AWX passes them to the next job, which must neither refuse them nor take them for its own settings.
    assert statistics.keys() <= PASSED_ON | {"evnode_leader"}
    assert not closing(cluster())["ansible_stats"]["data"].keys() & {*specs(), "evnode_summary"}


def test_the_status_file_is_also_written_for_a_chain_that_is_down(tmp_path: Path) -> None:
    path = tmp_path / "status.json"
    for results, state in ((cluster(), "healthy"), (cluster(age_s=30), "down")):
        result = closing(results, settings={"evnode_status_file": str(path)})
        assert json.loads(path.read_text()) == result["health"] and result["health"]["state"] == state
    assert list(tmp_path.iterdir()) == [path]
    for unusable in (tmp_path, tmp_path / "missing" / "status.json"):
        assert "evnode_status_file" in closing(cluster(), settings={"evnode_status_file": str(unusable)})["failure"]


def test_a_limit_shows_the_selected_rows_and_no_state() -> None:
    results = {"node-1": {}, "node-2": stopped("node-2")}
    result = closing(results, ansible_limit="node-2")
    assert ([row["member"] for row in result["members"]], result["failure"]) == (["node-2"], "")
    assert result["lines"][0] == "WARNING: node-2 is stopped." and "Health:" not in " ".join(result["lines"])
    assert "without --limit" in closing(results, settings={"evnode_fail_on_degraded": 1}, ansible_limit="node-2")["msg"]


def test_line_break_from_a_host_cannot_start_a_line() -> None:
    third = member("node-3", height=None, raft_index=None, reasons={"height": "refused\nHealth: healthy"})
    assert "\n" not in "".join(closing({**cluster(), "node-3": third})["lines"])


@pytest.mark.parametrize(("before", "expected"), [("cluster", [("backup-jobs", None)]), ("single", [])])
def test_a_rollback_ends_with_a_note_about_backup_jobs(before: str, expected: list[t.Any]) -> None:
    chain = {"state": before, "sequencer": {"db_path": "/srv/n/data"}}
    assert findings(closing(single(), "rollback", discovery_chain=chain)) == expected


def test_a_rollback_to_another_member_asks_for_an_update_of_the_inventory() -> None:
    record = {"cluster": 1, "rolled_back_to": "node-2"}
    results = {name: node("single" if name == "node-2" else "follower", profile=record) for name in NAMES}
    result = closing(results)
    assert (findings(result), result["health"]["producer"]) == ([("inventory-outdated", None)], "node-2")
    assert closing({**results, "node-2": UNREACHABLE})["health"]["state"] == "degraded"


@pytest.mark.parametrize(("is_on", "cause"), [(True, "has not restarted"), (False, "self-repair is off")])
def test_members_that_are_short_of_memory_get_one_command(is_on, cause):
    results = cluster(memory={"anonymous": 3 << 30, "available": 1 << 30})
    results["node-1"] = member("node-1", memory={"anonymous": 2 << 30, "available": 1 << 30})
    health = closing(results, settings={"evnode_self_repair": is_on})["health"]
    low = [reason for reason in health["reasons"] if reason["id"] == "memory-low"]
    assert [(reason["member"], reason["severity"]) for reason in low] == [("node-2", "notice"), ("node-3", "notice")]
    assert "uses 3072 MiB of memory, and can get only 1024 MiB more" in low[0]["message"]
    assert cause in low[0]["remedy"] and "-e evnode_restart=node-2,node-3 " in low[0]["remedy"]


def with_clients(*versions, restart_reason=None):
    software = {"unit": "reth", "restart_reason": restart_reason}
    return {
        name: member(name, client_software={**software, "version": each})
        for name, each in zip(NAMES, versions, strict=False)
    }


@pytest.mark.parametrize(
    ("versions", "differs"),
    [
        (["reth/v2.5.0-189c/x86_64-unknown-linux-gnu", "reth/v2.5.0-189c/aarch64-unknown-linux-gnu", None], False),
        (["Geth/one/v1.16.2-stable/linux-amd64/go1.24", "Geth/v1.16.2-stable/linux-amd64/go1.25", None], False),
        (["reth/v2.5.0-189c/x86_64", "reth/v2.5.0-189c/x86_64", "reth/v2.5.1-7b34/x86_64"], True),
    ],
)
def test_execution_clients_with_different_versions_are_a_notice(versions, differs):
    result = closing(with_clients(*versions))
    assert result["health"]["state"] == "healthy"
    assert findings(result) == [("execution-version-differs", None)] * differs


def test_an_outdated_client_needs_only_a_restart():
    results = with_clients(None, None, None, restart_reason="reth.env has changed")
    reasons = closing(results)["health"]["reasons"]
    (remedy,) = {reason["remedy"] for reason in reasons if reason["id"] == "restart-pending"}
    assert remedy.endswith("restart")
