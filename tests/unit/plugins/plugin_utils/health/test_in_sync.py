# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""status, verify and the gates agree on whether a member is in sync."""

from __future__ import annotations

import pytest

from tests.unit.plugins.action.test_decide import CHAIN, NAMES, run_decision
from tests.unit.plugins.plugin_utils.health.test_health import closing, findings, member


def cluster(**third):
    return {name: member(name, peer_id=name, **(third if name == "node-3" else {})) for name in NAMES}


def verify(results, **variables):
    verdicts = run_decision(
        "verify_cluster", {name: {"verification_status": results[name]} for name in NAMES}, **variables
    )["verdicts"]
    return [(verdict["id"], verdict["member"]) for verdict in verdicts if verdict["severity"] == "block"]


def gate(results, chain=CHAIN):
    hosts = {name: {"verification_reference": cluster()[name], "verification_current": results[name]} for name in NAMES}
    return run_decision("require_spare_member", hosts, discovery_chain=chain)


@pytest.mark.parametrize(
    ("third", "expected"),
    [
        ({}, None),
        ({"height": 515, "age_s": 5}, None),
        ({"height": 514, "age_s": 7}, "follower-lags"),
        ({"raft_index": 0, "reference_index": 0}, "raft-log-behind"),
        ({"raft_index": 525, "reference_index": 526}, "raft-log-behind"),
        ({"raft_index": 26, "reference_index": None}, "raft-log-behind"),
        ({"raft_index": None}, "raft-silent"),
        ({"crashes": 3}, "crash-loop"),
        ({"start_refusal": {"found": "no Raft log", "needs_rebuild": False}}, "state-lost"),
        ({"start_refusal": {"found": "no block store", "needs_rebuild": True}, "crashes": 3}, "state-lost"),
        ({"execution": {"height": 515}}, None),
        ({"execution": {"height": 514}}, "execution-behind"),
        ({"execution": {"height": 520, "syncing": True}}, "execution-behind"),
        ({"reasons": {"execution": "refused"}}, "execution-silent"),
        ({"reasons": {"execution": "timeout"}, "height": 502, "age_s": 18}, "execution-silent"),
    ],
    ids=str,
)
def test_all_three_agree(third, expected):
    results = cluster(**third)
    assert findings(closing(results)) == verify(results) == ([(expected, "node-3")] if expected else [])
    assert ("Not in sync: node-3" in gate(results).get("msg", "")) == bool(expected)


def test_a_member_that_was_only_read_first_is_in_sync_but_a_gate_has_no_such_tolerance():
    results = cluster(raft_index=525, reference_index=525)
    assert findings(closing(results)) == verify(results) == []
    assert "node-3 (Raft index 525 of 526)" in gate(results)["msg"]


@pytest.mark.parametrize(
    ("third", "expected"),
    [
        ({"height": 470, "age_s": 7}, None),
        ({"height": 469, "age_s": 7}, "follower-lags"),
        ({"execution": {"height": 470}}, None),
        ({"execution": {"height": 469}}, "execution-behind"),
        ({"raft_index": 525, "reference_index": 526}, "raft-log-behind"),
    ],
    ids=str,
)
def test_a_fast_chain_tolerates_five_seconds_of_blocks_but_no_missing_log_entry(third, expected):
    profile = {"block_time_s": 0.1}
    results, chain = cluster(profile=profile, **third), {**CHAIN, "sequencer": profile}
    reported = [(expected, "node-3")] if expected else []
    assert findings(closing(results)) == verify(results, discovery_chain=chain) == reported
    assert ("Not in sync: node-3" in gate(results, chain).get("msg", "")) == bool(expected)
