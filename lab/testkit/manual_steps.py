# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of a procedure that are not commands: edit the inventory, provide a blank host, and check the chain."""

from __future__ import annotations

import dataclasses
from collections.abc import Sequence
from pathlib import Path

import yaml

from lab import execution, fleet
from lab.settings import Host, Settings
from lab.testkit import power
from lab.testkit.ledger import Ledger
from lab.testkit.playbook import EXAMPLE_SETTINGS, Controller


def create_controller(lab: Settings, directory: Path) -> Controller:
    """Return a controller with the example inventory, whose members are the lab's first three hosts."""
    members = dataclasses.replace(lab, size=3)
    settings = yaml.safe_load(EXAMPLE_SETTINGS.read_text(encoding="utf-8"))
    controller = Controller(members, directory, settings=settings)
    set_members(controller, members.hosts)
    return controller


def set_members(controller: Controller, hosts: Sequence[Host]) -> None:
    """Edit the inventory. The first host is the sequencer host."""
    text = yaml.safe_dump(fleet.inventory(controller.lab, hosts), sort_keys=False)
    controller.inventory.write_text(text, encoding="utf-8")


def provide_blank_host(lab: Settings, host: Host) -> None:
    """Replace a host of an EVM chain with one that has only what the lab's binaries need to run."""
    fleet.replace(lab, host)
    # Not with `execution.up`, which would overwrite the libraries of the running clients.
    execution.install_libraries(host)
    if execution.needs_proxy():
        execution.install_proxy(host)


def assert_one_growing_chain(cluster: Settings) -> None:
    power.wait_for_leader(cluster, timeout=300)
    second_blocks = Ledger(cluster).find_second_blocks()
    assert second_blocks == [], second_blocks
