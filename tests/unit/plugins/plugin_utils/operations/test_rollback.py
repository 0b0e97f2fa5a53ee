# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether a rollback is possible, and what a run reports about the members afterwards."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._findings.typed_command import typed_command
from tests.unit.plugins.action.test_decide import NAMES, RAFT, chain_of, discovered_hosts, members, run_decision, status

REQUESTED = {"ansible_run_tags": ["rollback"], "rollback_cause": "requested"}
CHAIN = {"raft_members": NAMES[:2], "cluster": {"quorum": 2}}


def decide_after_rollback(**first: t.Any) -> dict[str, t.Any]:
    """Decide after a handover in which two of three members took part."""
    committed = {"outcome": "committed", "n": 40, "hash": "ab", "height": 42}
    receipts = {"node-1": {**committed, "healthy": True, **first}, "node-2": committed}
    hosts = {name: {"handover_result": {"receipt": receipt}} for name, receipt in receipts.items()}
    return run_decision("rollback_outcome", hosts, discovery_chain=CHAIN)


def test_one_producer_suffices_and_the_others_become_full_nodes() -> None:
    decision = decide_after_rollback()
    assert (decision["verdict"], decision["height"]) == ("healthy", 40)
    assert {row["member"]: row["role"] for row in decision["members"]} == {
        "node-1": "single sequencer",
        "node-2": "full node",
    }
    assert {row["height"] for row in decision["members"]} == {42}


def test_without_a_block_the_members_have_no_roles() -> None:
    decision = decide_after_rollback(healthy=False, problem="no block above 40")
    assert decision["verdict"] == "unhealthy" and "no block above 40" in decision["reason"]
    assert "members" not in decision


@pytest.mark.parametrize(
    ("receipt", "key", "text"),
    [
        ({"abandoned_block": {"height": 41, "error": None}}, "short", "Removed the abandoned block 41"),
        ({"healthy": False, "outcome": "aborted"}, "sentence", "To roll back to node-2 instead"),
        ({"healthy": False}, "sentence", "to-block 40"),
        ({}, "short", "Removed the abandoned block 41"),
        (
            {"abandoned_block": {"height": 41, "last_height": 45, "error": None, "saved": 7, "saved_to": "/file"}},
            "short",
            "Removed blocks 41 to 45 from the execution client of node-1. Saved 7 transactions from there to /file",
        ),
    ],
    ids=["removed", "planned", "forced", "failed at its exit", "several"],
)
def test_an_abandoned_block_is_reported(receipt: dict[str, t.Any], key: str, text: str) -> None:
    decision = decide_after_rollback(**{"abandoned_block": {"height": 41, "error": "reth panicked"}, **receipt})
    assert text in decision[key] and ("[abandoned-block]" in decision[key]) is (key == "sentence")


@pytest.mark.parametrize(("age_s", "trust", "is_planned"), [(9, "", True), (60, "", False), (9, "node-1", False)])
def test_only_a_planned_rollback_may_abort_for_an_abandoned_block(age_s: int, trust: str, is_planned: bool) -> None:
    hosts = discovered_hosts(node_1=RAFT, node_2=RAFT, node_3=RAFT)
    chain = chain_of(hosts)
    for name in NAMES:
        hosts[name].update(rollback_status={"status": status(20, read_at=age_s)}, evnode_rollback_trust=trust)
    assert run_decision("check_rollback", hosts, **chain)["is_planned"] is is_planned
    for crashes in (0, 3):
        hosts["node-1"]["rollback_status"]["status"].update(is_head_rejected=True, crashes=crashes)
        refusal = run_decision("check_rollback", hosts, **chain).get("msg", "")
        assert ("evnode_restart=node-1" in refusal, bool(refusal)) == (is_planned, is_planned)


def test_a_requested_rollback_announces_its_target_and_downtime() -> None:
    hosts = discovered_hosts(node_1=RAFT, node_2=RAFT, node_3=RAFT)
    chain = chain_of(hosts)
    for name in NAMES:
        hosts[name]["rollback_status"] = {"status": status(20), "receipt": {}, "hanging": ""}
    steps = run_decision("check_rollback", hosts, **chain, **REQUESTED)["steps"]
    assert steps[0].startswith("node-1 will continue as the single sequencer. Expected downtime: 2.0 to ")
    assert run_decision("check_rollback", hosts, **chain)["steps"] == []


def test_rollback_is_refused_while_the_da_node_hangs() -> None:
    """The single sequencer would produce no block for minutes. evnode_rollback_trust is the last resort."""
    hosts = discovered_hosts(node_1=RAFT, node_2=RAFT, node_3=RAFT)
    chain = chain_of(hosts)
    for name in NAMES:
        hosts[name]["rollback_status"] = {"status": status(20), "receipt": {}, "hanging": "the DA node hangs"}
    assert run_decision("check_rollback", hosts, **chain)["msg"] == "the DA node hangs"
    trusting = {name: {**host, "evnode_rollback_trust": "node-1"} for name, host in hosts.items()}
    assert run_decision("check_rollback", trusting, **chain)["floor"] == 20


@pytest.mark.parametrize(
    ("own", "leads", "is_behind"), [(14, True, True), (15, True, False), (14, False, False), (20, True, False)]
)
def test_lagging_host_catches_up_first_if_the_cluster_is_producing(own: int, leads: bool, is_behind: bool) -> None:
    """A stalled cluster cannot serve the blocks until its members have left it."""
    hosts = discovered_hosts(node_1=RAFT, node_2=RAFT, node_3=RAFT)
    chain = chain_of(hosts)
    for name, height, leader in zip(NAMES, (own, 20, 20), (False, leads, False), strict=True):
        hosts[name]["rollback_status"] = {"status": {**status(height), "leader": leader}, "receipt": {}}
    decision = run_decision("check_rollback", hosts, **chain)
    assert (decision.get("floor"), decision.get("behind")) == (20, ["node-1"] if is_behind else []), decision


def test_host_without_blocks_counts_as_lagging() -> None:
    hosts = discovered_hosts(node_1=RAFT, node_2=RAFT, node_3=RAFT)
    chain = chain_of(hosts)
    for name, height in zip(NAMES, (None, 6, 6), strict=True):
        hosts[name]["rollback_status"] = {
            "status": {**status(6), "height": height, "leader": height == 6},
            "receipt": {},
        }
    decision = run_decision("check_rollback", hosts, **chain)
    assert (decision.get("floor"), decision.get("behind")) == (6, ["node-1"]), decision


def test_cluster_created_by_this_run_is_rolled_back_immediately() -> None:
    """Its members were reachable a minute ago."""
    hosts = discovered_hosts(node_1=RAFT, node_2=RAFT, node_3=RAFT)
    chain = chain_of(hosts)
    for name in NAMES:
        hosts[name]["rollback_status"] = {"status": status(20), "receipt": {}, "hanging": "the DA node hangs"}
    decision = run_decision("check_rollback", hosts, rollback_cause="failed_cutover", **chain)
    assert (decision.get("floor"), decision.get("behind")) == (20, []), decision


ProfileBuilder = dict[str, t.Any]
UNREACHABLE: ProfileBuilder = {"unreachable": True, "msg": "No route to host"}
CANNOT_START = {"start": "invalid last app hash"}
ACCEPTED = {"floor": 20, "behind": [], "heights_at_risk": None, "crashing": [], "is_sequencer_complete": False}


def running(height: int, logged: int | None, **more: t.Any) -> ProfileBuilder:
    """A member whose node responds. ``logged``: the highest block in its Raft log, None if that was not read."""
    return {"status": status(height, **{"mode": "raft", "logged_height": logged, **more}), "receipt": {}}


def silent(stored: int | None, logged: int | None, **more: t.Any) -> ProfileBuilder:
    """A member whose node does not respond. ``stored``: the last height that its guard has seen."""
    return {"status": {**running(0, logged, stored_height=stored, **more)["status"], "height": None}, "receipt": {}}


def left(height: int, logged: int | None) -> ProfileBuilder:
    """A joiner that has left the cluster."""
    return running(height, logged, mode="follower")


def check(
    *readings: ProfileBuilder,
    trust: str = "",
    chain: ProfileBuilder | None = None,
    last_block: int = 0,
    settings: ProfileBuilder | None = None,
    **variables: t.Any,
) -> dict[str, t.Any]:
    """Return the decision about a cluster with one reading per member. The first is the sequencer's host."""
    groups = members(len(readings))
    names = groups["evnode_members"]
    hosts: dict[str, ProfileBuilder] = {
        name: {"rollback_status": reading, "evnode_rollback_trust": trust, **(settings or {})}
        for name, reading in zip(names, readings, strict=True)
    }
    if last_block:
        hosts["node-1"]["rollback_status"] = {**readings[0], "receipt": {"n": last_block, "hash": f"h{last_block}"}}
    facts = {"state": "cluster", "raft_members": names, **(chain or {})}
    decision = run_decision("check_rollback", hosts, groups=groups, discovery_chain=facts, **variables)
    return {"refused": decision["msg"]} if decision.get("failed") else {key: decision[key] for key in ACCEPTED}


def check_after_cutover(*readings: ProfileBuilder, **more: t.Any) -> dict[str, t.Any]:
    return check(*readings, rollback_cause="failed_cutover", **more)


def stranded(blocks: str, heights: str = "these heights") -> dict[str, str]:
    return {
        "refused": f"Cannot roll back. The Raft logs have {blocks}, which no member's block store has, so the single "
        f"sequencer would sign {heights} again. If the cluster is electing a leader, run the command again. Otherwise "
        "see docs/troubleshoot/outage.md#blocks-missing-from-every-store. Nothing was changed."
    }


@pytest.mark.parametrize(("leader", "loses"), [(0, False), (1, True)])
def test_only_a_forced_rollback_ends_a_pause_at_the_pending_limit(leader: int, loses: bool) -> None:
    limit = {"evnode_config_overrides": {"node.max_pending_headers_and_data": 10}}
    paused = {"da": {"height": 20, "submitted": 10}, "read_at": 1000.0}
    readings = [running(20, 20, leader=number == leader, **paused) for number in range(3)]
    refusal = check(*readings, settings=limit)["refused"]
    assert "has paused after block 20" in refusal and ("queue of node-2 would be lost" in refusal) is loses
    assert "refused" not in check(*readings, trust="node-1", settings=limit) | check_after_cutover(
        *readings, settings=limit
    )


def test_single_sequencer_has_nothing_to_roll_back() -> None:
    assert check(*[running(20, 26, crashes=3)] * 3, chain={"state": "single"}) == {**ACCEPTED, "floor": 0}


@pytest.mark.parametrize(
    "broken", [silent(12, 20, crashes=3), running(12, 20, crashes=3), silent(12, 20, reasons=CANNOT_START)]
)
def test_rollback_is_refused_beside_a_member_that_keeps_crashing(broken: ProfileBuilder) -> None:
    assert check(running(20, 20, leader=True), running(20, 20, crashes=0), broken) == {
        "refused": "Cannot roll back. The node on node-3 keeps crashing, so it could not confirm the last block. Its "
        f"journal has the cause. If its data is damaged, run {typed_command('rebuild')} -e evnode_rebuild=node-3 "
        "first. See docs/troubleshoot/outage.md#crash-loop. Nothing was changed."
    }


def test_an_older_raft_log_does_not_prove_that_the_members_have_every_block() -> None:
    """The lost leader and node-2 had block 42."""
    readings = silent(20, 20), silent(18, 18, start_refusal=LOST_LOG)
    refusal = check(*readings, silent(None, None), chain={"raft_members": NAMES[:2], "away": 1})["refused"]
    assert "node-2 has an empty Raft directory, so it could not confirm" in refusal and "loses no block" not in refusal


def test_a_crashing_member_of_an_evm_chain_is_rebuilt_by_a_copy() -> None:
    broken = silent(12, 20, crashes=3, reasons={"execution": "refused"})
    assert "-e evnode_seed=copy first" in check(running(20, 20, leader=True), running(20, 20), broken)["refused"]


def test_refusal_lists_every_crashing_member_and_rebuilds_the_first() -> None:
    refusal = check(silent(20, 20, crashes=3), running(20, 20), silent(20, 20, crashes=9))["refused"]
    assert "The node on node-1 and node-3 keeps crashing" in refusal and "evnode_rebuild=node-1 first" in refusal


def test_member_that_waits_to_join_counts_but_another_host_does_not() -> None:
    readings = running(20, 20), running(20, 20), silent(20, 20, crashes=3)
    assert "node-3 keeps" in check(*readings, chain={"raft_members": NAMES[:2], "waiting": NAMES[2:]})["refused"]
    assert check(*readings, chain={"raft_members": NAMES[:2], "away": 1}) == ACCEPTED


@pytest.mark.parametrize(
    ("readings", "expected"),
    [
        pytest.param([running(20, 26)] * 3, stranded("blocks 21 to 26"), id="all logs"),
        pytest.param(
            [running(20, 21), running(20, 21), running(20, 20)], stranded("block 21", "that height"), id="a quorum"
        ),
        pytest.param(
            [running(18, 26), silent(22, 26), running(20, 26)], stranded("blocks 23 to 26"), id="highest store"
        ),
        pytest.param([running(20, 26, stored_height=26)] * 3, stranded("blocks 21 to 26"), id="node overrules guard"),
        pytest.param([running(0, 2)] * 3, stranded("blocks 1 to 2"), id="empty stores"),
        pytest.param([running(20, 26), running(20, 20), running(20, 20)], stranded("blocks 21 to 25"), id="one log"),
        pytest.param(
            [running(20, 21), running(20, None), running(20, 20)], stranded("block 21", "that height"), id="unread log"
        ),
        pytest.param([running(20, 21)] * 3 + [running(20, 20)] * 2, stranded("block 21", "that height"), id="3 of 5"),
        pytest.param(
            [running(20, 22, leader=True), running(20, 22), running(20, 22)],
            stranded("blocks 21 to 22"),
            id="leader lacks them",
        ),
        pytest.param(
            [running(20, None, leader=True), running(20, 22), running(20, 22)],
            stranded("blocks 21 to 22"),
            id="leader's log unread",
        ),
        pytest.param(
            [silent(0, 1, leader=True), running(0, 1), running(0, 1)],
            stranded("block 1", "that height"),
            id="silent leader",
        ),
        pytest.param([silent(20, 26, crashes=3)] * 3, stranded("blocks 21 to 26"), id="the cause of the crashes"),
    ],
)
def test_rollback_is_refused_if_a_logged_block_is_in_no_store(
    readings: list[ProfileBuilder], expected: ProfileBuilder
) -> None:
    assert check(*readings) == expected


def test_member_that_is_not_in_the_inventory_may_have_the_block() -> None:
    chain = {"away": 1, "missing": ["node-3"]}
    assert check(running(20, 21), running(20, 20), chain=chain) == stranded("block 21", "that height")


@pytest.mark.parametrize(
    "readings",
    [
        pytest.param([running(20, 20)] * 3, id="all stored"),
        pytest.param([running(20, 20, leader=True), running(20, 24), running(20, 25)], id="logs read after the leader"),
        pytest.param([running(20, 19, leader=True), running(20, 24), running(20, 25)], id="leader has continued"),
        pytest.param([running(20, 21), running(20, 20), running(20, 20)], id="uncommitted"),
        pytest.param([running(20, 21)] * 2 + [running(20, 20)] * 3, id="uncommitted in 2 of 5"),
        pytest.param([running(14, 20), running(20, 20), running(3, 20)], id="one store has them"),
        pytest.param([running(20, None)] * 3, id="no log was read"),
        pytest.param([running(20, 0)] * 3, id="empty logs"),
    ],
)
def test_rollback_is_accepted_if_no_committed_block_is_missing(readings: list[ProfileBuilder]) -> None:
    assert check(*readings) == ACCEPTED


@pytest.mark.parametrize("logged", [None, 0])
def test_chain_without_blocks_has_no_floor(logged: int | None) -> None:
    assert check(*[running(0, logged)] * 3) == {**ACCEPTED, "floor": 0}


@pytest.mark.parametrize(("third", "floor"), [(26, 26), (20, 25)])
def test_unknown_store_leaves_it_to_the_handover_to_find_the_logged_blocks(third: int, floor: int) -> None:
    assert check(running(20, 26), running(20, 20), silent(None, third)) == {**ACCEPTED, "floor": floor}


def test_sequencer_does_not_catch_up_with_itself() -> None:
    assert check(running(10, 10, leader=True), running(20, 20), running(20, 20)) == ACCEPTED


LOST_LOG = {"found": "an empty Raft directory", "needs_rebuild": False, "logged_height": 42}
LATER = "It has block 20. Any later block that it has not stored when it leaves the cluster is lost"
UNKNOWN = "Its height is unknown. The chain has reached block 26, and any block that it lacks is lost"


@pytest.mark.parametrize(
    ("readings", "floor", "risk"),
    [
        ([running(20, 26)] * 3, 20, "It lacks blocks 21 to 26"),
        ([silent(20, 21), running(19, 21), running(19, 21)], 19, "It lacks block 21"),
        ([running(20, None), silent(23, None), silent(None, None)], 20, "It lacks blocks 21 to 23"),
        ([running(20, None), running(22, None), UNREACHABLE], 22, "It lacks blocks 21 to 22"),
        ([running(20, 20), silent(None, None, start_refusal=LOST_LOG), UNREACHABLE], 20, "It lacks blocks 21 to 42"),
        ([running(20, 20), running(20, 20), silent(12, 20, crashes=3)], 20, LATER),
        ([running(20, 20), running(22, 22, leader=True), running(22, 22)], 22, LATER),
        ([running(0, 0), silent(None, 0), silent(None, 0)], 0, LATER.replace("20", "0")),
        ([silent(None, 26), running(20, 26), running(20, 26)], 20, UNKNOWN),
        ([UNREACHABLE, running(20, 26), running(20, 26)], 20, UNKNOWN),
    ],
)
def test_trust_overrides_the_refusal_and_names_the_heights_at_risk(
    readings: list[ProfileBuilder], floor: int, risk: str
) -> None:
    warning = (
        f"WARNING: evnode_rollback_trust continues the chain from the block store of node-1. {risk}. The single "
        "sequencer signs the missing heights again, which is a fork for every node that has those blocks."
    )
    assert check(*readings, trust="node-1") == {**ACCEPTED, "floor": floor, "heights_at_risk": warning}


def test_trust_in_another_host_overrides_nothing() -> None:
    assert "evnode_rollback_trust is node-2, but" in check(*[running(20, 26)] * 3, trust="node-2")["refused"]


@pytest.mark.parametrize(
    ("readings", "crashing"),
    [
        ([running(20, 26)] * 3, []),
        ([running(20, 21), silent(None, 0, crashes=3), silent(None, 0, reasons=CANNOT_START)], ["node-2", "node-3"]),
        ([running(20, 21, crashes=3), running(20, 0, crashes=0), running(20, 0, crashes=4)], ["node-3"]),
        ([UNREACHABLE, running(20, 0), UNREACHABLE], []),
    ],
    ids=["stranded blocks", "both joiners", "the sequencer is no joiner", "unreachable"],
)
def test_automatic_rollback_is_never_refused(readings: list[ProfileBuilder], crashing: list[str]) -> None:
    assert check_after_cutover(*readings) == {**ACCEPTED, "crashing": crashing}


@pytest.mark.parametrize(
    ("readings", "is_complete"),
    [
        pytest.param([running(20, 0), left(20, 0), left(20, 0)], True, id="no block"),
        pytest.param([running(20, 21), left(20, 0), left(20, 0)], True, id="first leader without a quorum"),
        pytest.param([running(22, 21), left(20, 21), left(20, 0)], True, id="committed and stored"),
        pytest.param([running(20, 21), left(20, 21), left(20, 0)], False, id="committed, not stored"),
        pytest.param([running(20, 0), left(21, 0), left(20, 0)], False, id="a joiner has more"),
        pytest.param([running(20, 0), left(20, 0), running(20, 0)], False, id="a joiner still votes"),
        pytest.param([running(20, 0), left(20, 0), left(20, None)], False, id="unread log"),
        pytest.param([running(20, 0), left(20, 0), UNREACHABLE], False, id="unreachable joiner"),
        pytest.param([UNREACHABLE, left(1, 0), left(1, 0)], False, id="unreachable sequencer"),
    ],
)
def test_sequencer_is_complete_only_if_the_joiners_logs_are_final(
    readings: list[ProfileBuilder], is_complete: bool
) -> None:
    assert check_after_cutover(*readings)["is_sequencer_complete"] is is_complete


def test_silent_sequencer_has_the_last_block_before_the_cutover() -> None:
    readings = silent(None, 21), left(20, 0), left(20, 0)
    assert check_after_cutover(*readings, last_block=20) == {**ACCEPTED, "is_sequencer_complete": True}
    assert check_after_cutover(*readings, last_block=19) == ACCEPTED


def test_requested_rollback_never_skips_the_joiners_confirmation() -> None:
    assert check(running(20, 0), left(20, 0), left(20, 0)) == ACCEPTED


def test_blocks_in_partly_readable_raft_files_prevent_a_rollback_too() -> None:
    readings = running(20, 20), silent(20, None, min_logged_height=30), silent(20, None)
    assert "The Raft logs have blocks 21 to 30" in check(*readings)["refused"]


@pytest.mark.parametrize("trust", ["", "node-1"])
def test_unequal_binaries_are_refused_before_any_change(trust: str) -> None:
    old, new = ({**RAFT, "binary_sha256": digit * 64} for digit in "12")
    hosts = discovered_hosts(node_1=old, node_2=new, node_3=new)
    chain = chain_of(hosts)
    for host in hosts.values():
        host.update(rollback_status=running(20, 20), evnode_rollback_trust=trust)
    message = run_decision("check_rollback", hosts, **chain)["msg"]
    assert "SHA-256 111111111111 on node-1; SHA-256 222222222222 on node-2, node-3" in message
    assert "evnode_program=FILE" in message
