# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""No planned operation stops a member if that could foreseeably stop the chain, or if it would not come back."""

from __future__ import annotations

import pytest

from tests.unit.plugins.action.test_decide import RAFT, members, read_twice, run_decision
from tests.unit.plugins.plugin_utils.health.test_reach import closed
from tests.unit.plugins.plugin_utils.health.test_tolerance import broken, clock, disabled, links, reading
from tests.unit.plugins.plugin_utils.operations.test_restart import cluster

OPERATIONS = {
    "restart": "require_peers_in_sync",
    "maintenance": "check_maintenance_stop",
    "backup": "backup_member",
    "rebuild": "rebuild",
    "copy": "check_copy_stop",
    "lead": "check_leadership_transfer",
    "drill": "require_spare_member",
}
OF_FOLLOWER = ["restart", "maintenance", "backup", "rebuild", "copy"]
OF_LEADER = ["restart", "maintenance", "lead", "drill"]


def stop(operation, number, changes, *, size=3, down=(), chain=None, causes_downtime=False, **settings):
    """Decide about the stop of a member. ``changes``: by the number of a member. Member 1 leads, and 2 succeeds it."""
    name = f"node-{number}"
    chosen = {"evnode_maintenance": name, "evnode_backup_from": name, "evnode_leader": "node-2", **settings}
    hosts = cluster(size, **chosen)
    for each, host in hosts.items():
        host.update(read_twice(leader=each == "node-1"), verification_status={"status": {}})
        host["verification_reference"]["status"].update({**reading(each), **changes.get(int(each[-1]), {})})
        if int(each[-1]) in down:
            host["verification_current"] = {"status": {"raft": None}}
    facts = {
        "state": "cluster", "cluster": {"quorum": size // 2 + 1}, "sequencer": RAFT, "seed": "follow",
        "joining": [name] if operation == "rebuild" else [], "seed_from": name if operation == "copy" else "node-2",
    }  # fmt: skip
    return run_decision(
        OPERATIONS[operation],
        hosts,
        groups=members(size),
        discovery_chain={**facts, **(chain or {})},
        restart_member="" if operation == "lead" else name,
        restart_scope={"down": []},
        rebuild_verified={"verdicts": []},
        data_sync_stop={"causes_downtime": causes_downtime},
    )


def refusal(*arguments, **options):
    return stop(*arguments, **options).get("msg")


@pytest.mark.parametrize("operation", OF_FOLLOWER)
@pytest.mark.parametrize("other", [1, 2], ids=["leader", "follower"])
def test_a_follower_keeps_running_if_the_quorum_needs_a_member_that_cannot_restart(operation, other):
    cause = f"Stopping node-3 could stop block production: node-{other} could not restart, because a file is missing."
    assert cause in refusal(operation, 3, {other: broken()})
    assert refusal(operation, 3, {other: broken()}, size=5) is None


@pytest.mark.parametrize("operation", OF_FOLLOWER)
@pytest.mark.parametrize(
    ("change", "cause"),
    [
        ({"reach": closed("node-2", "raft")}, "node-1 cannot reach TCP port 5001 of node-2"),
        (links("node-2"), "the path from node-1 to node-2 drops large packets"),
    ],
)
def test_a_follower_keeps_running_if_the_leader_reaches_no_other(operation, change, cause):
    assert cause in refusal(operation, 3, {1: change})


@pytest.mark.parametrize("operation", OF_LEADER)
@pytest.mark.parametrize(
    ("changes", "cause"),
    [
        ({3: broken()}, "node-3 could not restart"),
        ({3: clock(-45)}, "node-3 could not take over"),
        ({1: clock(45)}, "node-2 could not take over"),
        ({3: {"flush_s": 0.4}}, "node-3 could not vote in time"),
        ({2: links("node-3"), 3: links("node-2")}, "drops large packets"),
    ],
)
def test_a_leader_keeps_running_unless_the_others_can_continue(operation, changes, cause):
    assert cause in refusal(operation, 1, changes)


@pytest.mark.parametrize(("operation", "number", "slow"), [("lead", 1, 1), ("maintenance", 1, 1), ("restart", 3, 2)])
def test_a_slow_disk_matters_only_for_the_votes_of_an_election(operation, number, slow):
    assert refusal(operation, number, {slow: {"flush_s": 0.4}}) is None


@pytest.mark.parametrize("operation", OF_FOLLOWER)
@pytest.mark.parametrize(
    "changes",
    [{}, {2: clock(-45)}, {2: links("node-3"), 3: links("node-2")}, {2: disabled("node")}, {2: broken("service")}],
)
def test_what_the_stop_of_a_follower_does_not_depend_on(operation, changes):
    assert refusal(operation, 3, changes) is None


@pytest.mark.parametrize(
    ("operation", "number"), [("restart", 3), ("backup", 3), ("copy", 3), ("lead", 1), ("drill", 1)]
)
def test_a_member_that_would_not_come_back_keeps_running(operation, number):
    assert f"does not come back: node-{number} could not restart" in refusal(operation, number, {number: broken()})


@pytest.mark.parametrize(("operation", "number"), [("maintenance", 1), ("maintenance", 3), ("rebuild", 3)])
def test_such_a_member_can_be_taken_out_to_repair_it(operation, number):
    assert refusal(operation, number, {number: broken()}) is None


@pytest.mark.parametrize("operation", ["restart", "maintenance", "rebuild"])
def test_a_member_that_is_down_already_needs_no_gate(operation):
    assert refusal(operation, 3, {2: broken()}, down=[3]) is None


@pytest.mark.parametrize("change", [disabled("node"), disabled("client"), broken("client")])
def test_a_reboot_needs_more_than_a_restart(change):
    assert refusal("restart", 3, {3: change}) is None
    assert "does not come back" in refusal("restart", 3, {3: change}, evnode_reboot=True)


@pytest.mark.parametrize(("subject", "setting"), [("binary", "evnode_program"), ("jwt", "evnode_new_jwt_secret_file")])
def test_a_run_may_replace_the_broken_file(subject, setting):
    assert refusal("restart", 3, {3: broken(subject)})
    assert refusal("restart", 3, {3: broken(subject)}, **{setting: "/new"}) is None


def test_an_accepted_downtime_stays_allowed_but_has_to_end():
    cases = [
        ("backup", 2, {"down": [3], "evnode_copy_accept_downtime": 60}),
        ("copy", 2, {"down": [3], "causes_downtime": True}),
        ("rebuild", 3, {"down": [3], "chain": {"seed": "copy"}}),
    ]
    for operation, number, options in cases:
        assert refusal(operation, number, {}, **options) is None
        for unfit in (1, 2):
            assert f"node-{unfit} could not restart" in refusal(operation, number, {unfit: broken()}, **options)


def test_a_copy_that_was_planned_without_downtime_causes_none():
    assert "fewer than 2 other members are in sync" in refusal("copy", 2, {}, down=[3])


@pytest.mark.parametrize("change", [broken(), clock(-45), {"flush_s": 0.4}])
def test_five_members_avoid_an_unfit_successor(change):
    assert stop("maintenance", 1, {2: change}, size=5)["successor"] == "node-3"
    assert "Cannot transfer leadership: node-2 could not" in refusal("lead", 1, {2: change}, size=5)


def test_a_backup_chooses_a_follower_that_can_be_stopped():
    assert stop("backup", 5, {5: broken()}, size=5, evnode_backup_from="")["member"] == "node-4"
    assert stop("backup", 3, {1: links("node-2")}, evnode_backup_from="")["member"] == "node-2"
