# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A host with stale state or lost files never makes a run act against a live cluster."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._findings.typed_command import typed_command
from tests.unit.plugins.action.test_decide import NAMES, PROFILE, RAFT, discovered_hosts, run_decision

OLD = {**PROFILE, "cluster": 0}
LOST = {**PROFILE, "mode": "lost", "cluster": 1}


def chain_of(*profiles: dict[str, t.Any], **variables: t.Any) -> dict[str, t.Any]:
    return run_decision(
        "describe_chain", discovered_hosts(node_1=profiles[0], node_2=profiles[1], node_3=profiles[2]), **variables
    )


def refusal(about: str, chain: dict[str, t.Any], **registered: t.Any) -> str:
    hosts = {name: {"discovery_chain": chain, "discovery_self": {"sequencer": {}}, **registered} for name in NAMES}
    return str(run_decision(about, hosts, discovery_chain=chain).get("msg") or "")


@pytest.mark.parametrize(
    "sequencer",
    [
        pytest.param({**OLD, "mode": "unmanaged"}, id="snapshot-of-before-the-migration"),
        pytest.param(OLD, id="snapshot-during-the-migration"),
        pytest.param({**RAFT, "cluster": 1}, id="snapshot-of-an-earlier-cluster"),
    ],
)
@pytest.mark.parametrize("about", ["check_start", "check_rollback"])
def test_host_with_stale_state_is_reported_and_nothing_is_done(sequencer: dict[str, t.Any], about: str) -> None:
    newer = {**RAFT, "cluster": sequencer["cluster"] + 1}
    chain = chain_of(sequencer, newer, newer)
    assert (chain["state"], chain["joining"], chain["old"], chain["taken_out"]) == ("unknown", [], None, {})
    message = refusal(about, chain, rollback_status={})
    for part in (
        "Nothing was changed",
        "node-1 has outdated state",
        "Stop its unit immediately",
        "-e evnode_wiped=node-1",
    ):
        assert part in message


def test_one_newer_member_reveals_stale_state() -> None:
    chain = chain_of({**OLD, "mode": "unmanaged"}, {}, RAFT)
    assert "node-3 is in cluster 1, but node-1 knows no cluster" in chain["outdated"]["finding"]


def test_member_that_missed_a_rollback_is_not_a_live_cluster() -> None:
    back = {**PROFILE, "mode": "unmanaged", "cluster": 1}
    chain = chain_of(back, {"mode": "follower", "cluster": 1}, RAFT)
    assert (chain["state"], chain["outdated"], chain["cluster"]["number"]) == ("single", None, 2)


def test_quorum_that_returns_after_a_rollback_needs_the_operator() -> None:
    chain = chain_of({**PROFILE, "cluster": 1}, RAFT, RAFT)
    assert chain["state"] == "unknown"
    assert f"Run {typed_command('status')} to see which side produces" in chain["outdated"]["remedy"]


@pytest.mark.parametrize("profiles", [(LOST, RAFT, RAFT), (RAFT, LOST, RAFT), (LOST, LOST, LOST)])
def test_member_with_lost_files_is_not_a_single_sequencer(profiles: tuple[dict[str, t.Any], ...]) -> None:
    chain = chain_of(*profiles)
    lost = [name for name, profile in zip(NAMES, profiles, strict=True) if profile is LOST]
    assert (chain["state"], chain["hosts_without_config"], chain["cluster"]["number"]) == ("committed", lost, 1)
    assert (chain["taken_out"], chain["membership_differences"]) == ({}, [])
    message = refusal("check_rollback", chain, rollback_status={"status": {}})
    assert f"missing on {', '.join(lost)}." in message and "To restore it, run ansible-playbook" in message


def test_files_lost_after_a_rollback_leave_the_state_unknown() -> None:
    assert chain_of(LOST, {"mode": "follower", "cluster": 1}, {"mode": "follower", "cluster": 1})["state"] == "unknown"


def test_sequencer_in_follower_mode_is_a_member_that_must_rejoin() -> None:
    follows = {**PROFILE, "mode": "follower", "cluster": 1}
    chain = chain_of(follows, RAFT, RAFT)
    assert (chain["state"], chain["raft_members"], chain["waiting"]) == ("committed", NAMES, [])
    # A second follower may have promised to stay out of the cluster.
    assert chain_of(follows, follows, RAFT)["state"] == "unknown"


def outage(found: dict[str, t.Any] = RAFT, tag: str = "all", **reports: dict[str, t.Any]) -> dict[str, t.Any]:
    """Decide what a run starts while the host without a report is off. ``found`` is the profile of the others."""
    stopped = {"mode": "raft", "runs": False, "cluster": 1, "log": 90, "recorded": {}, "obstacles": []}
    hosts: dict[str, dict[str, t.Any]] = {}
    for name in NAMES:
        report = reports.get(name.replace("-", "_"))
        result = {"report": {**stopped, **report}} if report is not None else {}
        profile = found if report is not None else {}
        hosts[name] = {
            "discovery_self": {"sequencer": profile},
            "recovery_recorded": result,
            "recovery_outage": result,
        }
    return run_decision(
        "recover_from_outage",
        hosts,
        ansible_run_tags=[tag],
        discovery_chain={"joining": [], "unread": {"off": "no answer"}},
    )


def test_a_stopped_member_starts_while_another_host_is_off() -> None:
    decision = outage(node_1={}, node_2={"runs": True})
    assert decision["start"] == ["node-1"]
    assert decision["sentence"] == "Started node-1, because another host is unreachable."


def test_resume_reports_no_outage() -> None:
    assert outage(tag="resume", node_1={}, node_2={"runs": True})["sentence"] == "Started node-1."


def test_members_that_had_all_lost_their_files_start_together() -> None:
    assert outage(LOST, node_1={}, node_2={}, node_3={})["start"] == NAMES


def test_member_with_a_shortened_log_stays_stopped_and_the_missing_host_is_reported() -> None:
    decision = outage(node_2={}, node_3={"recorded": {"node-1": 120, "node-2": 100}})
    assert decision["start"] == []
    assert "node-3 saw it reach 100" in decision["sentence"]
    assert decision["sentence"].endswith("Bring node-1 back first.")
