# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""node-3 has missed a rollback by version 1.3.0, whose receipts name no coordinator."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from lab import chain, fleet, machine
from lab.bench import export_tree
from lab.settings import Settings
from lab.testkit import history, operator
from lab.testkit.playbook import Controller

HOSTS = 3
RELEASE = "e0aeada"


def miss_rollback(lab: Settings, controller: Controller) -> None:
    """Roll back a new cluster while node-3 is off. Version 1.3.0 does without a host that the inventory lacks."""
    controller.run_tags("all")
    machine.power_cut(lab.hosts[2])
    inventory = controller.directory / "without-node-3.yml"
    inventory.write_text(yaml.safe_dump(fleet.inventory(lab, lab.hosts[:2])), encoding="utf-8")
    outcome = controller.run("rollback", "--tags", "rollback", inventory=inventory)
    assert outcome.code == 0, outcome.errors()
    fleet.power_on(lab, [lab.hosts[2]])


@pytest.fixture(scope="module")
def rolled_back(lab: Settings, directory: Path) -> Settings:
    source = export_tree(RELEASE)
    miss_rollback(lab, Controller(lab, directory / "released", cwd=source, collections=source / "collections"))
    return lab


@pytest.mark.parametrize("setting", ["evnode_rollback_to", "evnode_rollback_trust"])
@pytest.mark.parametrize("lost", ["", "node-1"])
def test_no_second_sequencer_starts(rolled_back: Settings, controller: Controller, setting: str, lost: str) -> None:
    named = ("-e", f"{setting}=node-3", "-e", f"evnode_rollback_lost={lost}")
    refused = controller.run("refused", "--tags", "rollback", *named)
    assert refused.code != 0 and "single sequencer" in refused.text and refused.count("changed") == 0, refused.tail()
    assert history.mode(rolled_back, rolled_back.hosts[2]) == "raft"


def test_the_printed_command_cleans_up_the_member(rolled_back: Settings, controller: Controller) -> None:
    operator.follow(controller, operator.run(controller, "status", "--tags", "status"), r"Run (?=.* again to clean)")
    history.wait_for_height(rolled_back, chain.wait_for_blocks(rolled_back, rolled_back.hosts[0], above=0) + 3)
    assert history.find_double_signing(rolled_back) == []


def test_a_forced_rollback_continues_from_the_full_node_of_a_lost_sequencer(
    rolled_back: Settings, controller: Controller
) -> None:
    """The member that has missed the rollback lacks the single sequencer's blocks, and the full node has them."""
    lab = rolled_back
    miss_rollback(lab, controller)
    served = chain.wait_for_blocks(lab, lab.hosts[1], above=chain.wait_for_blocks(lab, lab.hosts[0], above=0) + 10)
    blocks = history.blocks(lab, lab.hosts[1], served, served)
    machine.power_cut(lab.hosts[0])
    controller.run_tags("rollback", "-e", "evnode_rollback_trust=node-2", "-e", "evnode_rollback_lost=node-1")
    history.wait_for_height(lab, served + 20, lab.hosts[1:])
    assert history.blocks(lab, lab.hosts[2], served, served) == blocks
