# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.status import Status
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._findings.typed_command import typed_command
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health.verification import (
    heights_to_compare,
    last_block_of,
)
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._operations import handover as _outcome
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._operations.rollback import max_height
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._operations.rollback_refusals import describe_fork
from tests.unit.plugins.typed_facts import complete

MEMBERS = ["node-1", "node-2", "node-3", "node-4", "node-5"]
GONE = {"unreachable": True, "msg": "no route"}


def receipt(outcome="committed", **fields):
    return {"receipt": {"outcome": outcome, "n": 10, "hash": "aa", **fields}}


FREEZE = {"n": 10, "hash": "h10"}


def running(**hashes):
    """Return a member at height 12, with the hashes of some other blocks."""
    headers = {height.lstrip("b"): {"hash": digest} for height, digest in hashes.items()}
    return {"status": complete(Status, {"height": 12, "head_hash": "h12", "headers": headers})}


def outcome(verdict, reason, healthy=()):
    return _outcome.Outcome(verdict, 10, "aa", list(healthy), {}, reason)


COMMITTED = {"run": "r2", "outcome": "committed", "n": 10, "hash": "h10"}


def test_quorum_with_the_next_block_is_healthy_and_stragglers_are_listed():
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


def test_only_the_sequencers_host_decides_whether_it_was_committed():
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
    ("fields", "expected_text"),
    [
        (running(b10="h10", b11="h11"), ""),
        (running(b10="h10", b11="x11"), "node-4: block 11 has hash x11, but other members have h11"),
        (running(b10="x10", b11="h11"), "node-4: block 10 has hash x10, but the cutover recorded h10"),
    ],
)
def test_a_fork_is_found_before_anything_is_stopped(fields, expected_text):
    live = {name: running(b10="h10", b11="h11") for name in MEMBERS} | {"node-4": fields}
    reason = describe_fork({name: result["status"] for name, result in live.items()}, FREEZE) or ""
    assert expected_text in reason and bool(reason) is bool(expected_text)


def test_highest_block_is_the_maximum_reported():
    assert max_height({"node-1": {"height": 12}, "node-2": {"height": 14}, "node-3": {"height": None}}, FREEZE) == 14
    assert max_height({"node-1": {"height": None}}, FREEZE) == 10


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
    assert heights_to_compare(statuses, freeze) == expected


def test_closing_sentence_reports_who_produces():
    sentences = {
        verdict: _outcome.cutover_sentence(outcome(verdict, "why"), {})
        for verdict in ("aborted", "unknown", "unhealthy")
    }
    assert "why. The sequencer's host has seen no new block since." in sentences["aborted"]
    aborted = outcome("aborted", "why", ["node-1"])
    continues = "Cutover aborted: why. The single sequencer produces blocks as before. "
    again = "To retry, run the same command again."
    assert _outcome.cutover_sentence(aborted, {}) == f"{continues}{again}"
    with_downtime = f"{continues}Downtime: 7.2 s. {again}"
    assert _outcome.cutover_sentence(aborted, {"gap_s": 7.2, "repeats": 0}) == with_downtime
    assert "aborted the previous 2 attempts. Fix it before" in _outcome.cutover_sentence(aborted, {"repeats": 2})
    assert "run the same command again" in sentences["unknown"]
    assert sentences["unhealthy"] == "The cluster produced no block before the timeout (why)."
    assert _outcome.cutover_sentence(outcome("healthy", ""), {}) == ""
    back = _outcome.rollback_sentence(outcome("aborted", "node-2 unread", ["node-1"]), {})
    assert back == (
        "Rollback aborted: node-2 unread. The members rejoined the cluster, which is producing blocks. To retry, run "
        f"{typed_command('rollback')} again."
    )
    assert "has seen no new block since" in _outcome.rollback_sentence(outcome("aborted", "node-2 unread"), {})
    assert "no new block after the rollback (late)" in _outcome.rollback_sentence(outcome("unhealthy", "late"), {})


def test_summary_reports_the_downtime():
    fields = {"outcome": "committed", "n": 10, "hash": "aa", "block_time_ns": {"10": 10**9, "11": 33 * 10**8}}
    shown = _outcome.handover_summary({**fields, "parts": {"wait_block_s": 0.9, "stop_s": 0.25, "first_block_s": 3.1}})
    phases = "stop the old producer 0.25 s; start, election and first block 2.05 s"
    assert shown.endswith(f"and resumed at 11. Downtime: 2.3 s. Phases: {phases}.")
    assert "node-3 lags" in _outcome.handover_summary({"outcome": "aborted", "reason": "node-3 lags"})


@pytest.mark.parametrize(
    ("receipts", "expected"),
    [
        # The sequencer's receipt wins, even if others differ.
        ([{"run": "r2", **FREEZE}, {**COMMITTED, "n": 11}], (10, "h10")),
        # Its disk was full, or its host is gone, so the other receipts count.
        ([{"run": "r2", "outcome": "running", "n": None}, COMMITTED, COMMITTED], (10, "h10")),
        ([None, {**COMMITTED, "run": "r1", "n": 4}, COMMITTED], (10, "h10")),
        # Unusable: only an earlier run, no commit, two different blocks, no hash, and no receipt.
        ([{"run": "r3", "outcome": "running"}, COMMITTED], None),
        ([{}, {**COMMITTED, "outcome": "failed"}], None),
        ([None, COMMITTED, {**COMMITTED, "hash": "x10"}], None),
        ([None, {**COMMITTED, "hash": None}], None),
        ([], None),
    ],
)
def test_block_n_is_taken_from_any_valid_receipt(receipts, expected):
    found = last_block_of(dict(zip(MEMBERS, receipts, strict=False)), "node-1")
    assert (found.get("n"), found.get("hash")) == (expected or (None, None))
