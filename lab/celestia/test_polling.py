# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Members that poll their light nodes keep up with Celestia under traffic, and a leader without one is replaced."""

from __future__ import annotations

import pytest

from lab import machine
from lab.celestia.cluster import Cluster
from lab.shell import wait_for
from lab.testkit import history, power

SETTINGS = {"evnode_seed": "copy"}
PRUNING = {"pruning.pruning_mode": "all", "pruning.pruning_keep_recent": 60, "pruning.pruning_interval": "5s"}
MEMBERS = ("node-1", "node-2", "node-3")
REPAIR_TIMEOUT_S = 600.0


def wait_until_included(cluster: Cluster) -> None:
    """Wait until every member has seen a block included that has yet to be produced."""
    height = cluster.wait_until_published(power.wait_for_leader(cluster.lab).name)
    for member in MEMBERS:
        cluster.wait_for_metadata(member, "d", height, REPAIR_TIMEOUT_S)


def read_log(cluster: Cluster, member: str, unit: str) -> str:
    return machine.execute(cluster.lab.host(member), ["journalctl", "--output=cat", f"--unit={unit}"]).stdout


def print_repairs(cluster: Cluster) -> None:
    logs = [read_log(cluster, member, f"evnode-repair-{cluster.lab.layout.unit}") for member in MEMBERS]
    print("Repairs so far:", [log.count("(repair ") for log in logs])


def test_every_member_polls_and_prunes_after_a_migration(cluster: Cluster) -> None:
    cluster.add_light_nodes()
    cluster.start_sequencer("node-1", PRUNING)
    # With a retention that preflight accepts, the first block would be pruned after most of an hour.
    cluster.run("migrate", "--skip-tags", "preflight")
    reasons = cluster.controller.report()["health"]["reasons"]
    assert [each["id"] for each in reasons if each["severity"] != "notice"] == ["pruning-too-short"]
    wait_until_included(cluster)
    for member in MEMBERS:
        cluster.wait_for_metadata(member, "lst-prnd-b", cluster.metadata(member, "lst-prnd-b") + 1)
    for member in MEMBERS[1:]:
        log = read_log(cluster, member, cluster.lab.layout.unit)
        assert "starting poll loop" in log and "starting follow loop" not in log
    print_repairs(cluster)


@pytest.mark.parametrize("kills", [False, True], ids=["stopped", "killed"])
def test_followers_continue_after_a_restart_of_their_da_nodes(cluster: Cluster, kills: bool) -> None:
    leader = power.wait_for_leader(cluster.lab)
    followers = [member for member in MEMBERS if member != leader.name]
    for member in followers:
        cluster.devnet.stop(member, kills=kills)
    history.wait_for_height(cluster.lab, (history.height(cluster.lab, leader) or 0) + 15)
    for member in followers:
        cluster.devnet.start_node(member)
    wait_until_included(cluster)
    print_repairs(cluster)


def test_a_leader_whose_da_node_is_down_hands_over(cluster: Cluster) -> None:
    leader = power.wait_for_leader(cluster.lab).name
    cluster.devnet.stop(leader)
    wait_for(
        "another leader",
        lambda: leader if leader in history.leaders(cluster.lab) else None,
        timeout=REPAIR_TIMEOUT_S,
        interval=1,
    )
    successor = power.wait_for_leader(cluster.lab).name
    cluster.send_transactions(successor)
    cluster.wait_until_published(successor)
    cluster.devnet.start_node(leader)
    wait_until_included(cluster)
    assert history.find_double_signing(cluster.lab) == []
    print_repairs(cluster)
