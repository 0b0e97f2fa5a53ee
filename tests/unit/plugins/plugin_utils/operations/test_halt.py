# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A halt leaves no quorum, and no member resumes with other rules than the rest."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.actions import ACTIONS
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.request import STAGES
from tests.unit.plugins.plugin_utils.health import test_health as health
from tests.unit.plugins.plugin_utils.operations.test_restart import chain, cluster, decide

ALL = ["node-1", "node-2", "node-3"]
OLD = {"node_binary": "old", "client_binary": "reth-1", "chain_file": "rules-1"}


def halted(stopped, *unreachable, size=3, now=None, **settings):
    """``stopped``: the members that the halt has stopped. ``now``: by member, the checksums that have changed since."""
    hosts = cluster(size, *unreachable, **{"evnode_halt": "demo", **settings})
    for name in hosts.keys() - set(unreachable):
        record = {"checksums": OLD, "stopped": stopped, "height": 70} if name in stopped else None
        profile = {**hosts[name]["discovery_self"]["sequencer"], "chain_id": "demo"}
        profile["membership"] = {name: None, **profile["membership"]}  # a member lists itself first
        software = {"checksums": {**OLD, **(now or {}).get(name, {})}, "is_running": name not in stopped}
        hosts[name].update(
            discovery_self={"sequencer": profile, "halt": record},
            maintenance_software=software,
            maintenance_stopped={"height": 68 + int(name[-1])},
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


@pytest.mark.parametrize("tag", sorted({*ACTIONS, *STAGES, "all"} - {"status", "halt", "resume"}))
def test_no_other_run_undoes_a_halt(tag):
    assert "The chain is halted on node-2," in chain(halted(["node-2"], evnode_rollback_trust="node-1"), tag)["msg"]


def test_a_repeated_halt_remembers_a_stopped_member_that_is_now_unreachable():
    record = decide("record_halt", halted(ALL, "node-3"))
    assert (record["stopped"], record["height"]) == (ALL, 70)


def test_the_record_of_an_earlier_halt_proves_nothing():
    hosts = halted(ALL, "node-3")
    hosts["node-1"]["discovery_self"]["halt"] = None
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
