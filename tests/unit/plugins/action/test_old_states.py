# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""No machine with an old state, and none that has lost its files, makes a run act against a living cluster."""

from __future__ import annotations

import typing as t

import pytest

from tests.unit.plugins.action.test_decide import MEMBERSHIP, NAMES, PROFILE, RAFT, decided, selves

OLD = {**PROFILE, "cluster": 0}
LOST = {**PROFILE, "mode": "lost", "cluster": 1}


def chain_of(*profiles: dict[str, t.Any], **variables: t.Any) -> dict[str, t.Any]:
    return decided("chain", selves(node_1=profiles[0], node_2=profiles[1], node_3=profiles[2]), **variables)


def refusal(about: str, chain: dict[str, t.Any], **registered: t.Any) -> str:
    hosts = {name: {"discovery_chain": chain, "discovery_self": {"sequencer": {}}, **registered} for name in NAMES}
    return str(decided(about, hosts, discovery_chain=chain).get("msg") or "")


@pytest.mark.parametrize(
    "sequencer",
    [
        pytest.param({**OLD, "mode": "unmanaged"}, id="snapshot-of-before-the-migration"),
        pytest.param(OLD, id="snapshot-during-the-migration"),
        pytest.param({**RAFT, "cluster": 1}, id="snapshot-of-an-earlier-cluster"),
    ],
)
@pytest.mark.parametrize("about", ["start", "rollback"])
def test_a_machine_that_runs_an_old_state_is_named_and_nothing_is_done(sequencer: dict[str, t.Any], about: str) -> None:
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


def test_one_newer_member_is_enough_where_the_others_are_off() -> None:
    chain = chain_of({**OLD, "mode": "unmanaged"}, {}, RAFT)
    assert "node-3 is in cluster 1, but node-1 knows no cluster" in chain["outdated"]


def test_a_member_that_was_away_at_a_rollback_is_no_living_cluster() -> None:
    back = {**PROFILE, "mode": "unmanaged", "cluster": 1}
    chain = chain_of(back, {"mode": "follower", "cluster": 1}, RAFT)
    assert (chain["state"], chain["outdated"], chain["cluster"]["number"]) == ("single", "", 2)


def test_a_quorum_that_is_back_after_its_cluster_was_left_is_a_persons_question() -> None:
    chain = chain_of({**PROFILE, "cluster": 1}, RAFT, RAFT)
    assert chain["state"] == "unknown"
    assert "Run --tags status to see which side produces the chain's blocks" in chain["outdated"]


@pytest.mark.parametrize("profiles", [(LOST, RAFT, RAFT), (RAFT, LOST, RAFT), (LOST, LOST, LOST)])
def test_a_member_without_its_files_is_no_single_sequencer(profiles: tuple[dict[str, t.Any], ...]) -> None:
    chain = chain_of(*profiles)
    lost = [name for name, profile in zip(NAMES, profiles, strict=True) if profile is LOST]
    assert (chain["state"], chain["lost"], chain["cluster"]["number"]) == ("committed", lost, 1)
    assert (chain["taken_out"], chain["apart"]) == ({}, [])
    message = refusal("rollback", chain, rollback_status={"status": {}})
    assert f"missing on {', '.join(lost)}." in message and "To restore it, run ansible-playbook" in message


def test_files_lost_after_a_rollback_decide_nothing() -> None:
    assert chain_of(LOST, {"mode": "follower", "cluster": 1}, {"mode": "follower", "cluster": 1})["state"] == "unknown"


def test_a_sequencer_that_follows_its_cluster_is_a_member_that_has_to_join_again() -> None:
    follows = {**PROFILE, "mode": "follower", "cluster": 1}
    chain = chain_of(follows, RAFT, RAFT)
    assert (chain["state"], chain["acting"], chain["waiting"]) == ("committed", NAMES, [])
    # Another one may have promised to stay out of the cluster.
    assert chain_of(follows, follows, RAFT)["state"] == "unknown"


def outage(found: dict[str, t.Any] = RAFT, **reports: dict[str, t.Any]) -> dict[str, t.Any]:
    """What a run starts while the host without a report is off. ``found``: the profile of the others."""
    stopped = {"mode": "raft", "runs": False, "cluster": 1, "log": 90, "recorded": {}, "obstacles": []}
    hosts: dict[str, dict[str, t.Any]] = {}
    for name in NAMES:
        report = reports.get(name.replace("-", "_"))
        result = {"report": {**stopped, **report}} if report is not None else {}
        profile = found if report is not None else {}
        hosts[name] = {
            "discovery_self": {"sequencer": profile},
            "raft_bootstrap_recorded": result,
            "raft_bootstrap_outage": result,
        }
    return decided("outage", hosts, discovery_chain={"joining": [], "unread": {"off": "no answer"}})


def test_a_stopped_member_starts_while_another_host_is_off() -> None:
    decision = outage(node_1={}, node_2={"runs": True})
    assert decision["start"] == ["node-1"]
    assert decision["sentence"] == "Started node-1, because another host is unreachable."


def test_members_that_had_all_lost_their_files_start_together() -> None:
    assert outage(LOST, node_1={}, node_2={}, node_3={})["start"] == NAMES


def test_a_member_whose_log_was_longer_stays_stopped_and_the_host_to_wait_for_is_named() -> None:
    decision = outage(node_2={}, node_3={"recorded": {"node-1": 120, "node-2": 100}})
    assert decision["start"] == []
    assert "node-3 saw it reach 100" in decision["sentence"]
    assert decision["sentence"].endswith("Bring node-1 back first.")
    assert set(MEMBERSHIP) == set(NAMES)
