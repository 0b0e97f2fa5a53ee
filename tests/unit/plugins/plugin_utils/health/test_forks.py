# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Each shape of a fork: what status, verify, rebuild and rollback make of it."""

from __future__ import annotations

import typing as t

import pytest

from tests.unit.plugins.action.test_decide import NAMES, run_decision
from tests.unit.plugins.plugin_utils.health.forked import REJECTS, TIP, Da, Store, compare
from tests.unit.plugins.plugin_utils.health.test_health import UNREACHABLE, findings, node
from tests.unit.plugins.plugin_utils.operations.test_restart import rebuild
from tests.unit.plugins.plugin_utils.operations.test_rollback_target import check
from tests.unit.plugins.plugin_utils.run.test_reference import hosts_with

Result = dict[str, t.Any]
ORIGINAL, ONE = range(401, 423), range(401, 402)
SUBMITTED = Da(first=range(401, 420))
DA_DOWN = Da(error="connection refused")


def world(holder: Store, others: Store | None = None) -> dict[str, Store]:
    """node-1 leads, and node-3 is the holder."""
    return {"node-1": others or Store(), "node-2": others or Store(), "node-3": holder}


def status(stores: dict[str, Store], da: Da) -> Result:
    results, samples, _rounds = compare(stores, da)
    hosts = {
        name: {"verification_health": results.get(name, UNREACHABLE), "verification_sample": samples.get(name)}
        for name in NAMES
    }
    return run_decision("summarize_run", hosts, ansible_run_tags=["status"])


def verify(stores: dict[str, Store], da: Da) -> Result:
    results, samples, _rounds = compare(stores, da)
    hosts = {name: {"verification_status": results[name], "verification_sample": samples.get(name)} for name in stores}
    return run_decision("verify_cluster", hosts)


def refusal_of_rebuild(stores: dict[str, Store], da: Da, **facts: t.Any) -> str:
    results, samples, _rounds = compare(stores, da)
    hosts = {name: {"verification_status": results[name], "verification_sample": samples.get(name)} for name in stores}
    return str(rebuild({}, by_host=hosts, **facts).get("msg", ""))


def fork_of(result: Result) -> Result:
    (reason,) = (reason for reason in result["health"]["reasons"] if reason["id"] == "fork")
    assert result["failure"] and result["health"]["state"] == "down"
    return t.cast("Result", reason)


def test_a_healthy_cluster_needs_no_module_call() -> None:
    assert compare(world(Store(height=TIP - 2)), Da())[2] == 0


@pytest.mark.parametrize("member", [Store(height=100), Store(height=100, is_running=False, has_log=True)])
def test_a_member_that_is_only_behind_is_no_fork(member: Store) -> None:
    assert status(world(member), DA_DOWN)["health"]["state"] == "degraded"
    assert compare(world(member), DA_DOWN)[2] <= 2


HOLDERS = {
    "follows the new history": world(Store(ORIGINAL)),
    "is stuck below the others": world(Store(ORIGINAL, 422)),
    "is ahead of the others": world(Store(ORIGINAL, 422), Store(height=410)),
    "is stopped": world(Store(ORIGINAL, 422, is_running=False, has_log=True)),
    "is stopped after a break": world(Store(ORIGINAL, is_running=False)),
    "crashes": world(Store(ORIGINAL, 422, is_running=False, more=REJECTS)),
    "crashes on an EVM chain": world(
        Store(ORIGINAL, 422, is_running=False, has_client=True, more=REJECTS), Store(has_client=True)
    ),
    "crashes, and no node responds": {
        "node-1": Store(height=425, is_running=False, has_log=True),
        "node-2": Store(range(401, 422), 421, is_running=False, more=REJECTS),
        "node-3": Store(ORIGINAL, 422, is_running=False, more=REJECTS),
    },
    "has one published block": world(Store(ONE)),
    "crashes on one published block": world(Store(ONE, 401, is_running=False, more=REJECTS)),
    "has pruned older blocks": world(Store(ORIGINAL, pruned=390), Store(pruned=395)),
    "has a long history": world(Store(range(401, 900_000), 10**6), Store(height=10**6)),
}


@pytest.mark.parametrize("shape", HOLDERS)
def test_nothing_discards_the_submitted_history(shape: str) -> None:
    result = status(HOLDERS[shape], SUBMITTED)
    fork = fork_of(result)
    assert "submitted" in fork["message"] and "unknown" not in fork["message"]
    assert "evnode_rollback_trust=node-3" in fork["remedy"]
    assert "second-history" not in dict(findings(result)) and "evnode_rebuild" not in str(result["lines"])
    verified = verify(HOLDERS[shape], SUBMITTED)
    assert "[fork]" in verified["table"] and "evnode_rebuild" not in verified["table"]
    assert "evnode_rollback_trust=node-3" in verified["table"]
    assert "during an unresolved fork" in refusal_of_rebuild(HOLDERS[shape], SUBMITTED, seed="copy")


def test_the_old_leader_is_awaited_because_it_may_have_more() -> None:
    fork = fork_of(status({"node-1": Store(), "node-3": Store(ORIGINAL)}, SUBMITTED))
    assert "blocks 401 to 422 (node-1; node-3)" in fork["message"]
    assert "The history of node-3 was submitted to the DA layer first (block 401 is at DA height 50)" in fork["message"]
    assert "Bring back node-2" in fork["remedy"] and "evnode_rollback_lost=node-2" in fork["remedy"]


def test_the_target_has_the_most_of_the_submitted_history() -> None:
    stores = {"node-1": Store(), "node-2": Store(ORIGINAL), "node-3": Store(range(401, 424), 423)}
    assert "evnode_rollback_trust=node-3" in fork_of(status(stores, SUBMITTED))["remedy"]


@pytest.mark.parametrize(
    ("stores", "da", "reason"),
    [
        (world(Store(ORIGINAL)), DA_DOWN, "connection refused"),
        (world(Store(ONE)), DA_DOWN, "connection refused"),
        (world(Store(ONE)), Da(error="pruned", is_gone=True), "pruned"),
        (world(Store(ORIGINAL)), Da(height=300), "none of these versions of block 401"),
        (world(Store(ORIGINAL), Store(pruned=410)), SUBMITTED, "may begin earlier"),
        (world(Store(ORIGINAL), Store(pruned=450)), SUBMITTED, "has pruned them"),
        (world(Store(ORIGINAL, is_running=False)), Da(), "a node is down"),
        (HOLDERS["crashes"], DA_DOWN, "connection refused"),
    ],
)
def test_without_evidence_no_history_is_discarded(stores: dict[str, Store], da: Da, reason: str) -> None:
    result = status(stores, da)
    message = fork_of(result)["message"]
    assert "It is unknown which history has been submitted" in message and reason in message
    assert "evnode_rebuild" not in str(result["lines"]) and "evnode_rollback_trust" not in str(result["lines"])
    assert "during an unresolved fork" in refusal_of_rebuild(stores, da)


@pytest.mark.parametrize("shape", ["follows the new history", "crashes on an EVM chain"])
def test_a_history_that_came_second_is_rebuilt_from_the_submitted_one(shape: str) -> None:
    remedy = fork_of(status(HOLDERS[shape], Da()))["remedy"]
    assert "-e evnode_rebuild=node-3 -e evnode_seed=copy -e evnode_seed_from=node-2" in remedy
    assert "has to wait" not in remedy
    differs = ("hash-differs", "node-3")
    assert not refusal_of_rebuild(HOLDERS[shape], Da(), seed="copy", seed_from="node-2", failed=differs)
    assert "only with a copy from node-1 or node-2" in refusal_of_rebuild(HOLDERS[shape], Da())


@pytest.mark.parametrize("da", [Da(), Da(height=300)], ids=["the chain's was published", "neither was"])
def test_an_orphaned_block_keeps_its_rebuild(da: Da) -> None:
    stores = world(Store(ONE))
    result = status(stores, da)
    assert (findings(result), result["failure"]) == ([("second-history", "node-3")], "")
    assert "-e evnode_rebuild=node-3" in result["lines"][1] and not refusal_of_rebuild(stores, da)
    assert "Block 401 is orphaned" in verify(stores, da)["table"] and "[fork]" not in verify(stores, da)["table"]


def test_an_orphaned_block_is_not_copied() -> None:
    stores = {**world(Store()), "node-2": Store(ONE)}
    assert "no orphaned block" in refusal_of_rebuild(stores, Da(), seed="copy")


@pytest.mark.parametrize("da", [Da(), Da(error="pruned", is_gone=True)])
def test_a_damaged_state_is_still_rebuilt(da: Da) -> None:
    stores = world(Store(height=422, is_running=False, more=REJECTS))
    assert findings(status(stores, da)) == [("crash-loop", "node-3")] and not refusal_of_rebuild(stores, da)


def test_a_node_that_crashes_on_the_submitted_history_is_rebuilt() -> None:
    """Its own history came second, but is the only one on the DA layer for the heights after the first one's end."""
    stores = world(Store(height=450, is_running=False, more=REJECTS), Store(range(401, TIP + 1)))
    assert findings(status(stores, SUBMITTED)) == [("crash-loop", "node-3")]


def test_a_break_that_all_members_have_is_left_alone() -> None:
    stores = world(Store(ORIGINAL), Store(ORIGINAL))
    assert status(stores, DA_DOWN)["health"]["state"] == "healthy" and compare(stores, DA_DOWN)[2] == 0
    assert not refusal_of_rebuild(stores, DA_DOWN, seed="copy")
    assert status({**stores, "node-3": Store(ORIGINAL, is_running=False)}, DA_DOWN)["health"]["state"] == "degraded"


def test_a_failed_comparison_is_no_orphaned_block() -> None:
    hosts = {name: {"verification_health": store.read_status(name)} for name, store in world(Store(ONE)).items()}
    assert "unknown" in fork_of(run_decision("summarize_run", hosts, ansible_run_tags=["status"]))["message"]


@pytest.mark.parametrize(("da", "state"), [(Da(), "degraded"), (SUBMITTED, "down")])
def test_full_nodes_are_replaced_only_if_the_sequencer_has_the_submitted_history(da: Da, state: str) -> None:
    results, samples, _rounds = compare(world(Store(ORIGINAL)), da)
    hosts = {
        name: {
            "verification_health": node(
                "single" if name == "node-1" else "follower", history=each["status"]["history"]
            ),
            "verification_sample": samples[name],
        }
        for name, each in results.items()
    }
    health = run_decision("summarize_run", hosts, ansible_run_tags=["status"])["health"]
    assert (health["state"], "evnode_seed=copy" in health["reasons"][0]["remedy"]) == (state, state == "degraded")


def roll_back(stores: dict[str, Store], da: Da, **settings: str) -> tuple[str, Result]:
    results, samples, _rounds = compare(stores, da)
    hosts = {name: {**host, "verification_sample": samples.get(name)} for name, host in hosts_with(3).items()}
    return check(hosts, {name: {**each["status"], "logged_height": TIP} for name, each in results.items()}, **settings)


@pytest.mark.parametrize("target", ["node-1", "node-3"])
def test_only_a_forced_rollback_ends_a_fork(target: str) -> None:
    stores = world(Store(ORIGINAL))
    refusal, _decision = roll_back(stores, SUBMITTED, evnode_rollback_to=target)
    assert "evnode_rollback_trust=node-3" in refusal and "evnode_rebuild" not in refusal
    refusal, decision = roll_back(stores, SUBMITTED, evnode_rollback_trust=target)
    assert not refusal and ("ABANDONS" in decision["steps"][-1]) is (target == "node-1")


def test_the_target_does_not_wait_for_the_blocks_of_the_other_history() -> None:
    assert roll_back(world(Store(ORIGINAL, 422)), SUBMITTED, evnode_rollback_trust="node-3")[1]["behind"] == []
    assert roll_back(world(Store(height=422)), Da(), evnode_rollback_trust="node-3")[1]["behind"] == ["node-3"]


@pytest.mark.parametrize(
    ("has_leader", "trust", "is_refused"), [(True, "", True), (False, "", False), (True, "node-1", False)]
)
def test_an_orphaned_block_on_the_target_is_refused_if_the_operator_has_a_choice(
    has_leader: bool, trust: str, is_refused: bool
) -> None:
    stores = {**world(Store()), "node-1": Store(ONE, more={"leader": has_leader})}
    refusal, decision = roll_back(stores, Da(), evnode_rollback_trust=trust)
    text = refusal or decision["steps"][-1]
    assert "node-1 has an orphaned block at height 401" in text and ("evnode_rebuild=node-1" in text) is is_refused
