# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A halt leaves no quorum, and no member resumes with other rules than the rest."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.actions import ACTIONS
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.request import STAGES
from tests.unit.plugins.action.test_decide import read_twice
from tests.unit.plugins.plugin_utils.health import test_health as health
from tests.unit.plugins.plugin_utils.operations.test_restart import chain, cluster, decide

ALL = ["node-1", "node-2", "node-3"]
OLD = {"node_binary": "old", "client_binary": "reth-1", "chain_file": "rules-1"}


def halted(stopped, *unreachable, size=3, now=None, heights=None, **settings):
    """``stopped``: the members that the halt has stopped. ``now``: by member, the checksums that have changed since."""
    hosts = cluster(size, *unreachable, **{"evnode_halt": "demo", **settings})
    heights = {**dict.fromkeys(hosts, 70), **(heights or {})}
    for name in hosts.keys() - set(unreachable):
        record = (
            {"checksums": OLD, "stopped": stopped, "height": 70, "stored_heights": heights} if name in stopped else None
        )
        profile = {**hosts[name]["discovery_self"]["sequencer"], "chain_id": "demo"}
        profile["membership"] = {name: None, **profile["membership"]}  # a member lists itself first
        software = {"checksums": {**OLD, **(now or {}).get(name, {})}, "is_running": name not in stopped}
        profile["active_state"] = "inactive" if name in stopped else "active"
        store = {"height": heights[name], "logged": heights[name], "software": OLD, "submitted": 66}
        software["store"] = store = {**store, "hash": "ab", "next_proposer": None}
        hosts[name].update(
            discovery_self={"sequencer": profile, "halt": record},
            halt_software=software,
            halt_stopped={"store": store},
            halt_blocked={"halt": record},
            backup_inspected=software,
        )
    return hosts


def halt(hosts):
    return decide("check_halt", hosts, discovery_chain=chain(hosts, "halt"))


def resume(hosts, program=""):
    variables = {"evnode_program": program, "restart_sha256": program}
    return decide("check_resume", hosts, discovery_chain=chain(hosts, "resume"), **variables)


@pytest.mark.parametrize("action", [halt, resume])
@pytest.mark.parametrize("given", ["", "true", "testnet"])
def test_only_the_chain_id_confirms(action, given):
    assert action(halted([], evnode_halt=given))["msg"].endswith("-e evnode_halt=demo")


def test_a_halt_works_without_a_minority_even_if_that_has_the_sequencer_host():
    assert halt(halted([], "node-1"))["members"] == ALL[1:]
    assert halt(halted([], "node-4", "node-5", size=5))["members"] == ALL


def test_members_that_are_not_in_the_inventory_count_towards_a_quorum():
    hosts = dict(list(halted([], "node-3", size=5).items())[:3])
    assert "node-3, node-4, node-5 could not be queried" in halt(hosts)["msg"]


@pytest.mark.parametrize("tag", sorted({*ACTIONS, *STAGES, "all"} - {"status", "halt", "resume", "backup"}))
def test_no_other_run_undoes_a_halt(tag):
    assert "The chain is halted on node-2," in chain(halted(["node-2"], evnode_rollback_trust="node-1"), tag)["msg"]


def test_a_repeated_halt_remembers_a_stopped_member_that_is_now_unreachable():
    record = decide("record_halt", halted(ALL, "node-3"))
    assert (record["stopped"], record["height"]) == (ALL, 70)


def test_the_record_of_an_earlier_halt_proves_nothing():
    hosts = halted(ALL, "node-3")
    hosts["node-1"]["halt_blocked"]["halt"] = None
    assert decide("record_halt", hosts)["stopped"] == ALL[:2]


@pytest.mark.parametrize("file", OLD)
@pytest.mark.parametrize(("checksum", "error"), [("new", "differs between"), (None, "still runs with the previous")])
def test_a_partial_upgrade_is_refused(file, checksum, error):
    assert error in resume(halted(ALL, now={"node-2": {file: checksum}}))["msg"]


@pytest.mark.parametrize("file", OLD)
def test_after_an_upgrade_a_member_that_missed_the_halt_must_be_destroyed(file):
    now = {name: {file: "new"} for name in ALL}
    assert "node-3 missed the halt" in resume(halted(ALL[:2], "node-3", now=now))["msg"]
    assert resume(halted(ALL[:2], "node-3", now=now, evnode_resume_destroyed=["node-3"]))["upgrade"] == []
    assert "which responds" in resume(halted(ALL[:2], evnode_resume_destroyed=["node-3"]))["msg"]


def test_a_new_binary_goes_only_to_stopped_members():
    assert resume(halted(ALL[:2], "node-3"))["upgrade"] == []
    assert "node-3 missed the halt" in resume(halted(ALL[:2], "node-3"), "new")["msg"]
    assert "on node-3, which the halt has not stopped" in resume(halted(ALL[:2]), "new")["msg"]
    plan = resume(halted(ALL, "node-3"), "new")
    assert (plan["upgrade"], plan["stopped"]) == (ALL[:2], ["node-3"])


@pytest.mark.parametrize("file", OLD)
def test_a_member_that_missed_the_resume_is_compared_with_a_quorum(file):
    assert "differs between" in resume(halted(["node-3"], now={name: {file: "new"} for name in ALL[:2]}))["msg"]
    assert "Too few members" in resume(halted(ALL, "node-1", "node-2"))["msg"]


def test_status_reports_a_halt_as_one_finding():
    record = {"checksums": OLD, "stopped": ALL, "height": 70}
    result = health.closing({name: health.stopped(name, halt=record) for name in ALL})
    assert (
        health.findings(result) == [("halted", None)] and "after block 70" in result["lines"][0] and result["failure"]
    )
    result = health.closing({**health.cluster(), "node-3": health.stopped("node-3", halt=record)})
    assert (health.findings(result), result["health"]["state"]) == ([("partly-halted", None)], "degraded")


READ_ONLY = {"write_problem": "/var is read-only"}


def with_facts(hosts, name, mode="raft", **facts):
    hosts[name]["discovery_self"].update(facts)
    hosts[name]["discovery_self"]["sequencer"]["mode"] = mode
    return hosts


def back_up(hosts):
    return decide("backup_halted_member", hosts, discovery_chain=chain(hosts, "backup"))


def test_an_unwritable_member_is_stopped_and_misses_the_halt():
    hosts = with_facts(halted(ALL[:2]), "node-3", **READ_ONLY)
    hosts["node-3"]["halt_blocked"] = {"failed": True, "msg": "cannot be removed"}
    assert halt(hosts)["members"] == ALL
    record = decide("record_halt", hosts)
    assert record["stopped"] == ALL[:2]
    assert "node-3 missed the halt: /var is read-only. Its node is stopped" in record["lines"][0]
    assert "evnode_resume_destroyed=node-3" in resume(hosts, "new")["msg"]
    assert resume(hosts)["unwritable"] == ["node-3"]


def test_a_member_that_becomes_unwritable_stays_halted():
    hosts = with_facts(halted(ALL), "node-3", **READ_ONLY)
    plan = resume(hosts, "new")
    assert (plan["upgrade"], plan["stopped"]) == (ALL[:2], ["node-3"])
    assert "Too few members can record" in resume(with_facts(hosts, "node-2", **READ_ONLY))["msg"]


def test_a_halt_reports_unpublished_blocks_and_members_that_are_behind():
    behind, unpublished = decide("record_halt", halted(ALL, heights={"node-2": 69}))["lines"]
    assert "node-2 is at block 69" in behind and "Unpublished blocks: 67 to 70." in unpublished


@pytest.mark.parametrize("file", OLD)
def test_changed_software_needs_equal_stores(file):
    behind, now = {"node-2": 69}, {name: {file: "new"} for name in ALL}
    assert resume(halted(ALL, heights=behind))["lines"] == resume(halted(ALL, now=now))["lines"] == []
    message = resume(halted(ALL, heights=behind, now=now))["msg"]
    assert "node-2 is at block 69" in message and f"(SHA-256: {OLD[file]}) back on node-1, node-2, node-3" in message
    assert "WARNING" in resume(halted(ALL, heights=behind, now=now, evnode_resume_accept_lag=True))["lines"][0]


def test_the_refusal_has_the_step_that_each_member_needs():
    behind = {"node-3": 50}
    assert "1. Bring node-3 back" in resume(halted(ALL, "node-3", heights=behind), "new")["msg"]
    assert (
        resume(halted(ALL, "node-3", heights=behind, evnode_resume_destroyed=["node-3"]), "new")["upgrade"] == ALL[:2]
    )
    hosts = with_facts(halted(ALL, heights=behind), "node-3", maintenance={"is_on": True, "members": ["node-3"]})
    assert "2. End the maintenance of node-3" in resume(hosts, "new")["msg"]
    assert "2. Finish the rebuild of node-3" in resume(with_facts(halted(ALL), "node-3", "follower"), "new")["msg"]


def test_a_member_that_is_being_rebuilt_is_halted_and_upgraded():
    hosts = with_facts(halted(ALL, evnode_resume_accept_lag=True), "node-3", "follower")
    assert halt(hosts)["members"] == resume(hosts, "new")["upgrade"] == ALL


def test_one_block_that_no_store_has_is_executed_alike_by_all():
    assert resume(halted(ALL, heights=dict.fromkeys(ALL, 69)), "new")["upgrade"] == ALL
    assert "stores differ" in resume(halted(ALL, heights=dict.fromkeys(ALL, 68)), "new")["msg"]


def test_a_store_of_unknown_height_is_judged_by_its_raft_log():
    hosts = halted(ALL)
    store = hosts["node-2"]["halt_software"]["store"]
    store["height"] = None
    assert "block store of node-2 is unknown" in resume(hosts, "new")["lines"][0]
    store["logged"] = 60
    assert "node-2 is at block 60" in resume(hosts, "new")["msg"]


def test_a_halt_of_the_previous_release_resumes_with_a_warning():
    hosts = halted(ALL, heights={"node-2": 69})
    for host in hosts.values():
        host["discovery_self"]["halt"]["stored_heights"] = None
    assert "No member has recorded" in resume(hosts, "new")["lines"][0]


def test_the_backup_of_a_halted_chain_takes_the_highest_block():
    behind = {"node-1": 69, "node-3": 69}
    assert back_up(with_facts(halted(ALL, heights=behind), "node-2", **READ_ONLY))["member"] == "node-2"
    assert back_up(with_facts(halted(ALL), "node-3", **READ_ONLY))["member"] == "node-2"
    assert back_up(halted(ALL[:2]))["member"] == "node-2"
    block = back_up(halted(ALL, "node-2", "node-3", heights=behind, now={"node-1": {"node_binary": "new"}}))["block"]
    assert (block["height"], block["halt_height"], block["binary_sha256"]) == (69, 70, "old")


def test_a_backup_succeeds_although_the_chain_stays_halted():
    record = {"checksums": OLD, "stopped": ALL, "height": 70}
    assert not health.closing({name: health.stopped(name, halt=record) for name in ALL}, "backup")["failure"]
    assert health.closing({name: health.stopped(name) for name in ALL}, "backup")["failure"]


def test_a_member_with_another_binary_is_reported_and_not_rebuilt():
    members = {name: health.member(name, profile={"binary_sha256": name}) for name in ALL}
    assert health.findings(health.closing(members)) == [("binary-differs", None)]
    hosts = {
        name: {**host, **read_twice(leader=name == "node-1"), "verification_status": {"status": {}}}
        for name, host in halted([], evnode_rebuild="node-3").items()
    }
    hosts["node-3"]["discovery_self"]["sequencer"]["binary_sha256"] = "other"
    known = {"discovery_chain": chain(hosts, "rebuild"), "rebuild_verified": {"verdicts": []}}
    assert "no member in sync has its node binary" in decide("rebuild", hosts, **known)["msg"]
    assert "node-3 cannot write" in decide("rebuild", with_facts(hosts, "node-3", **READ_ONLY), **known)["msg"]
