# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The printed remedy of a failure is accepted, and leads back to a healthy chain."""

from __future__ import annotations

import time

import pytest
import yaml

from lab import chain, fleet, machine, network
from lab.settings import Host, Settings
from lab.testkit import history, host_faults, operator, power
from lab.testkit.playbook import Controller
from lab.testkit.stream import Stream

HOSTS = 3
DISK = "loop"
LAG_BLOCKS = 25


@pytest.fixture
def cluster(lab: Settings, controller: Controller) -> Settings:
    """A healthy cluster that node-2 leads."""
    if any(history.mode(lab, host) != "raft" for host in lab.hosts):
        controller.run_tags("all")
    operator.wait_until_healthy(controller)
    if power.wait_for_leader(lab) != lab.hosts[1]:
        controller.run_tags("lead", "-e", "evnode_leader=node-2")
    return lab


def wait_for_blocks(lab: Settings, host: Host, count: int) -> None:
    history.wait_for_height(lab, chain.wait_for_blocks(lab, host, above=0) + count, [host], timeout=300)


def test_a_full_root_disk_is_not_a_lost_host(cluster: Settings, controller: Controller) -> None:
    with host_faults.full_root_disk(cluster, cluster.hosts[2]):
        status = controller.run_status()
        refused = operator.run(controller, "restart", "--tags", "restart")
    assert "No space left on device" in status.reasons()["disk-full", "node-3"]
    assert "No space left on device" in refused.text and refused.code != 0, refused.tail()
    assert "lost" not in status.outcome.text.partition("WARNING")[2] + refused.text
    # Or the services would report their failed writes for ten more minutes.
    services = [f"evnode-{name}-{cluster.layout.unit}" for name in ("watch", "guard")]
    machine.execute(cluster.hosts[2], ["systemctl", "restart", *services])
    stopped = operator.run(controller, "status", "--tags", "status")
    if operator.list_commands(stopped, "run "):
        operator.follow(controller, stopped, "run ")
    operator.wait_until_healthy(controller)


def test_the_target_rejoins_after_a_failed_catch_up(cluster: Settings, controller: Controller) -> None:
    target, *others = cluster.hosts
    host_faults.filter_packets(target, incoming=host_faults.ONLY_SSH)
    wait_for_blocks(cluster, others[0], LAG_BLOCKS)
    known = [history.events(cluster, host).count("handover_start") for host in others]
    with Stream(cluster, others):
        failed = operator.run(controller, "rollback", "--tags", "rollback", "-e", "evnode_follow_timeout=10")
    host_faults.filter_packets(target)
    assert failed.code != 0 and "node-1 could not fetch its missing blocks" in failed.text, failed.tail()
    assert "split brain" not in failed.text.lower()
    assert [history.events(cluster, host).count("handover_start") for host in others] == known
    assert history.mode(cluster, target) == "raft"
    operator.wait_until_healthy(controller)
    assert "run the same command again" in failed.text
    controller.run_tags("rollback")
    assert history.find_double_signing(cluster) == []


def test_a_lagging_target_stays_in_a_quorum_that_needs_it(cluster: Settings, controller: Controller) -> None:
    """node-3 has every Raft entry, but cannot fetch the blocks that it has missed while it was stopped."""
    lost, leader, laggard = cluster.hosts
    machine.execute(laggard, ["systemctl", "stop", cluster.layout.unit])
    wait_for_blocks(cluster, leader, LAG_BLOCKS)
    ports = f"{{ {cluster.layout.ports['p2p']}, {chain.DA_PORT} }}"
    host_faults.filter_packets(laggard, incoming=f"tcp dport {ports} reject", outgoing=f"tcp dport {ports} reject")
    machine.execute(laggard, ["systemctl", "start", cluster.layout.unit])
    wait_for_blocks(cluster, leader, 15)
    network.partition(cluster, lost, [])
    named = ("-e", "evnode_rollback_to=node-3", "-e", "evnode_rollback_lost=node-1")
    refused = operator.run(controller, "rollback", "--tags", "rollback", *named)
    assert refused.code != 0 and "the quorum needs it" in refused.text, refused.tail()
    assert history.mode(cluster, laggard) == "raft"
    wait_for_blocks(cluster, leader, 3)
    host_faults.filter_packets(laggard)
    operator.follow(controller, refused, "which loses no block, run ")
    assert history.mode(cluster, leader) == "single"

    network.heal(cluster, lost)
    operator.follow(controller, operator.run(controller, "status", "--tags", "status"), r"Run (?=.* again to clean)")
    wait_for_blocks(cluster, lost, 3)
    assert history.find_double_signing(cluster) == []
    inventory = yaml.safe_dump(fleet.inventory(cluster, [leader, lost, laggard]))
    controller.inventory.write_text(inventory, encoding="utf-8")


def test_a_rollback_reports_that_it_has_frozen_the_included_height(cluster: Settings, controller: Controller) -> None:
    """The target has not read the last submissions. Its lag is still far below the limit of `status`."""
    target = cluster.hosts[2]
    host_faults.filter_packets(target, outgoing=f"tcp dport {chain.DA_PORT} reject with tcp reset")
    time.sleep(20)
    outcome = operator.run(controller, "rollback", "--tags", "rollback", "-e", "evnode_rollback_to=node-3")
    host_faults.filter_packets(target)
    assert outcome.code == 0 and "#frozen-single-sequencer" in outcome.text, outcome.tail()
    inventory = yaml.safe_dump(fleet.inventory(cluster, [target, *cluster.hosts[:2]]))
    controller.inventory.write_text(inventory, encoding="utf-8")


def test_a_member_changes_its_address(cluster: Settings, controller: Controller) -> None:
    """Last, because the lab knows its hosts by their first addresses."""
    moved, *others = cluster.hosts
    address = host_faults.change_address(cluster, moved, controller)
    wait_for_blocks(cluster, others[0], LAG_BLOCKS)
    status = controller.run_status()
    warnings = [each for each in status.health["reasons"] if each["severity"] != "notice"]
    assert [(each["id"], each["member"]) for each in warnings] == [("address-changed", moved.name)]
    assert address in warnings[0]["message"]
    with Stream(cluster, others):
        operator.follow(controller, operator.run(controller, "status", "--tags", "status"), "short downtimes, run ")
    assert controller.run_status().health["fault_tolerance"] == 1
    assert history.find_double_signing(cluster) == []
