# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster is rolled back to node-3 while its first host is off. That host then returns."""

from __future__ import annotations

import pytest
import yaml

from lab import fleet, machine
from lab.settings import Host, Settings
from lab.testkit import history, power
from lab.testkit.ledger import Ledger
from lab.testkit.playbook import Controller
from lab.testkit.stream import Stream

NAMED = ("-e", "evnode_rollback_to=node-3", "-e", "evnode_rollback_lost=node-1")


@pytest.fixture(scope="module")
def ledger(lab: Settings) -> Ledger:
    return Ledger(lab)


@pytest.fixture(scope="module")
def target(lab: Settings, controller: Controller, ledger: Ledger) -> Host:
    controller.run_tags("all")
    assert ledger.find_second_blocks() == []
    machine.power_cut(lab.hosts[0])
    if power.wait_for_leader(lab, list(lab.hosts[1:])) == lab.hosts[2]:
        controller.run_tags("lead", "-e", "evnode_leader=node-2")
    return lab.hosts[2]


def require_refusal(controller: Controller, reason: str, *arguments: str) -> None:
    refused = controller.run("refused", *arguments)
    assert refused.code != 0 and reason in " ".join(refused.text.split()), refused.tail()
    assert refused.count("changed") == 0


def wait_for_blocks(lab: Settings, target: Host, hosts: list[Host]) -> None:
    history.wait_for_height(lab, (history.height(lab, target) or 0) + 5, hosts)


@pytest.mark.usefixtures("target")
def test_no_run_picks_a_target(controller: Controller) -> None:
    require_refusal(controller, "without node-1, which loses no block, run", "--tags", "rollback")
    require_refusal(controller, " ".join(NAMED), "--tags", "rollback", *NAMED[:2])


def test_the_named_member_becomes_the_single_sequencer(lab: Settings, controller: Controller, target: Host) -> None:
    with Stream(lab, lab.hosts[1:]):
        outcome = controller.run_tags("rollback", *NAMED)
    assert "move node-3 to evnode_sequencer, and remove node-1." in " ".join(outcome.text.split())
    assert "leadership transfer before the rollback" in " ".join(outcome.text.split())
    assert [history.mode(lab, host) for host in lab.hosts[1:]] == ["follower", "single", "follower", "follower"]
    wait_for_blocks(lab, target, list(lab.hosts[1:]))
    assert controller.run_tags("rollback", *NAMED).count("changed") == 0


def test_repair_leaves_the_single_sequencer_running(lab: Settings, controller: Controller, target: Host) -> None:
    service = f"{lab.layout.unit}.service"
    pids, stopped = machine.pids(target, service), lab.hosts[3]
    assert controller.run_tags("repair").count("changed") == 0
    machine.execute(stopped, ["systemctl", "stop", service, f"evnode-watch-{service}"])
    controller.run_tags("repair")
    assert machine.pids(stopped, f"evnode-watch-{service}") and not machine.pids(stopped, service)
    assert machine.pids(target, service) == pids and history.mode(lab, target) == "single"
    machine.execute(stopped, ["systemctl", "start", service])


def test_the_old_host_returns_and_signs_nothing(
    lab: Settings, controller: Controller, target: Host, ledger: Ledger
) -> None:
    first = lab.hosts[0]
    fleet.power_on(lab, [first])
    status = controller.run_status()
    assert (status.health["state"], status.health["producer"]) == ("healthy", target.name)
    assert {("inventory-outdated", None), ("old-member", first.name)} <= status.reasons().keys()

    require_refusal(controller, "move node-3 to evnode_sequencer")
    require_refusal(controller, "could fork the chain", "--tags", "rollback", "-e", "evnode_rollback_trust=node-1")
    assert controller.run_tags("repair").count("changed") == 0
    assert ledger.find_second_blocks() == []

    controller.run_tags("rollback")
    assert history.mode(lab, first) == "follower"
    wait_for_blocks(lab, target, list(lab.hosts))
    assert ledger.find_second_blocks() == []


def test_the_printed_edit_allows_a_new_cluster(
    lab: Settings, controller: Controller, target: Host, ledger: Ledger
) -> None:
    edited = controller.inventory.with_name("edited.yml")
    edited.write_text(yaml.safe_dump(fleet.inventory(lab, [target, *(host for host in lab.hosts if host != target)])))
    outcome = controller.run("migrate", inventory=edited)
    assert outcome.code == 0, outcome.errors()
    power.wait_for_leader(lab)
    assert ledger.find_second_blocks() == []
