# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._decisions import outcome as _outcome

MEMBERS = ["node-1", "node-2", "node-3", "node-4", "node-5"]
GONE = {"unreachable": True, "msg": "no route"}


def receipt(outcome="committed", **told):
    return {"receipt": {"outcome": outcome, "n": 10, "hash": "aa", **told}}


FREEZE = {"n": 10, "hash": "h10"}


def running(**hashes):
    """A member at height 12, with the hashes of some more blocks."""
    headers = {height.lstrip("b"): {"hash": digest} for height, digest in hashes.items()}
    return {"status": {"height": 12, "head_hash": "h12", "headers": headers}}


def outcome(verdict, reason, healthy=()):
    return _outcome.Outcome(verdict, 10, "aa", list(healthy), {}, reason)


COMMITTED = {"run": "r2", "outcome": "committed", "n": 10, "hash": "h10"}


def test_a_quorum_with_the_next_block_is_healthy_and_names_the_rest():
    receipts = {name: receipt(healthy=True) for name in MEMBERS[:3]}
    receipts["node-4"] = receipt(healthy=False, problem="no block above 10")
    receipts["node-5"] = GONE
    outcome = _outcome.handover_outcome(receipts, "node-1", 3)
    assert (outcome.verdict, outcome.height, outcome.hash) == ("healthy", 10, "aa")
    assert outcome.healthy == MEMBERS[:3]
    assert outcome.stragglers == {"node-4": "no block above 10", "node-5": "was unreachable: no route"}


def test_less_than_a_quorum_is_unhealthy():
    receipts = {name: receipt(healthy=name in MEMBERS[:2], height=10) for name in MEMBERS}
    outcome = _outcome.handover_outcome(receipts, "node-1", 3)
    assert outcome.verdict == "unhealthy"
    assert outcome.reason == (
        "too few members have block 11: node-3: is at height 10; node-4: is at height 10; node-5: is at height 10"
    )


def test_the_sequencers_host_alone_says_whether_it_was_committed():
    receipts = {name: receipt(healthy=True) for name in MEMBERS}
    receipts["node-1"] = receipt("aborted", reason="node-3 did not agree")
    assert _outcome.handover_outcome(receipts, "node-1", 3)[::5] == ("aborted", "node-3 did not agree")
    receipts["node-2"] = receipt("aborted", problem="node-2 lacks block 9")
    assert _outcome.handover_outcome(receipts, "node-1", 3).reason == "node-3 did not agree (node-2 lacks block 9)"
    del receipts["node-2"]["receipt"]["problem"]
    assert _outcome.handover_outcome(receipts, "node-1", 3).healthy == []
    receipts["node-1"]["receipt"]["healthy"] = True
    assert _outcome.handover_outcome(receipts, "node-1", 3).healthy == ["node-1"]
    receipts["node-4"] = GONE
    assert "(node-4 was unreachable: no route)" in _outcome.handover_outcome(receipts, "node-1", 3).reason
    receipts["node-1"] = GONE
    assert _outcome.handover_outcome(receipts, "node-1", 3)[::5] == ("unknown", "was unreachable: no route")


@pytest.mark.parametrize(
    ("told", "words"),
    [
        (running(b10="h10", b11="h11"), ""),
        ({"unreachable": True, "msg": "timed out"}, "node-4 was unreachable: timed out"),
        (running(b10="h10", b11="x11"), "node-4: block 11 has hash x11, but other members have h11"),
        (running(b10="x10", b11="h11"), "node-4: block 10 has hash x10, but the cutover recorded h10"),
    ],
)
def test_what_stands_in_the_way_is_known_before_anything_is_stopped(told, words):
    live = {name: running(b10="h10", b11="h11") for name in MEMBERS} | {"node-4": told}
    obstacle = _outcome.rollback_obstacle(live, FREEZE, "node-1")
    assert words in obstacle and bool(obstacle) is bool(words)


def test_the_operators_word_counts_for_the_host_that_is_to_produce():
    live = {"node-1": running(), "node-2": GONE}
    assert _outcome.rollback_obstacle(live, FREEZE, "node-1", "node-1") == ""
    refused = _outcome.rollback_obstacle(live, FREEZE, "node-1", "node-2")
    assert "is node-2, but the host in the group evnode_sequencer is node-1" in refused


def test_members_that_the_inventory_leaves_out_are_no_quorum():
    live = {name: running() for name in MEMBERS[:3]}
    assert _outcome.rollback_obstacle(live, FREEZE, "node-1", left_out=["node-4", "node-5"]) == ""
    del live["node-3"]
    refused = _outcome.rollback_obstacle(live, FREEZE, "node-1", left_out=["node-3", "node-4", "node-5"])
    assert "node-3, node-4, node-5 are missing from the inventory. They are a quorum of the cluster's 5" in refused


def test_the_highest_block_is_one_that_somebody_told_of():
    assert _outcome.highest({"node-1": {"height": 12}, "node-2": {"height": 14}, "node-3": {}}, FREEZE) == 14
    assert _outcome.highest({"node-1": {"height": None}}, FREEZE) == 10


@pytest.mark.parametrize(
    ("found", "freeze", "expected"),
    [
        pytest.param([20, 21, 20], {"n": 10}, [10, 11, 16, 17, 18, 19, 20], id="seam-and-window"),
        pytest.param([11, 10, 11], {"n": 10}, [6, 7, 8, 9, 10], id="a-member-lacks-the-next-block"),
        pytest.param([3], {}, [1, 2, 3], id="no-freeze"),
        pytest.param([None, None], {"n": 10}, [], id="nobody-answers"),
    ],
)
def test_heights_to_compare(found, freeze, expected):
    statuses = {f"node-{index}": {"height": height} for index, height in enumerate(found)}
    assert _outcome.heights_to_compare(statuses, freeze) == expected


def test_the_last_sentence_says_who_produces():
    said = {
        verdict: _outcome.cutover_sentence(outcome(verdict, "why"), {})
        for verdict in ("aborted", "unknown", "unhealthy")
    }
    assert "why. The sequencer's host has seen no new block since." in said["aborted"]
    called_off = outcome("aborted", "why", ["node-1"])
    goes_on = "Cutover aborted: why. The single sequencer produces blocks as before. "
    again = "To retry, run the same command again."
    assert _outcome.cutover_sentence(called_off, {}) == f"{goes_on}{again}"
    stood_still = f"{goes_on}Downtime: 7.2 s. {again}"
    assert _outcome.cutover_sentence(called_off, {"gap_s": 7.2, "repeats": 0}) == stood_still
    assert "aborted the previous 2 attempts. Fix it before" in _outcome.cutover_sentence(called_off, {"repeats": 2})
    assert "run the same command again" in said["unknown"]
    assert said["unhealthy"] == "The cluster produced no block before the timeout (why)."
    assert _outcome.cutover_sentence(outcome("healthy", ""), {}) == ""
    back = _outcome.rollback_sentence(outcome("aborted", "node-2 unread", ["node-1"]), {})
    assert back == (
        "Rollback aborted: node-2 unread. The members rejoined the cluster, which is producing blocks. To retry, run "
        "--tags rollback again."
    )
    assert "has seen no new block since" in _outcome.rollback_sentence(outcome("aborted", "node-2 unread"), {})
    assert "no new block after the rollback (late)" in _outcome.rollback_sentence(outcome("unhealthy", "late"), {})


def test_the_summary_tells_how_long_no_block_was_made():
    told = {"outcome": "committed", "n": 10, "hash": "aa", "block_time_ns": {"10": 10**9, "11": 33 * 10**8}}
    shown = _outcome.handover_summary({**told, "parts": {"wait_block_s": 0.9, "stop_s": 0.25, "first_block_s": 3.1}})
    phases = "stop the old producer 0.25 s; start, election and first block 2.05 s"
    assert shown.endswith(f"and resumed at 11. Downtime: 2.3 s. Phases: {phases}.")
    assert "node-3 lags" in _outcome.handover_summary({"outcome": "aborted", "reason": "node-3 lags"})


@pytest.mark.parametrize(
    ("receipts", "expected"),
    [
        # The sequencer tells, also where others tell something else.
        ([{"run": "r2", **FREEZE}, {**COMMITTED, "n": 11}], (10, "h10")),
        # Its disk was full, or its host is gone: the others tell.
        ([{"run": "r2", "outcome": "running", "n": None}, COMMITTED, COMMITTED], (10, "h10")),
        ([None, {**COMMITTED, "run": "r1", "n": 4}, COMMITTED], (10, "h10")),
        # Only of an earlier run, of no commit, of two blocks, without a hash, and nothing.
        ([{"run": "r3", "outcome": "running"}, COMMITTED], None),
        ([{}, {**COMMITTED, "outcome": "failed"}], None),
        ([None, COMMITTED, {**COMMITTED, "hash": "x10"}], None),
        ([None, {**COMMITTED, "hash": None}], None),
        ([], None),
    ],
)
def test_block_n_is_told_by_whoever_still_knows(receipts, expected):
    found = _outcome.last_block_of(dict(zip(MEMBERS, receipts, strict=False)), "node-1")
    assert (found.get("n"), found.get("hash")) == (expected or (None, None))
