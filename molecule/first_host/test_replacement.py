# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster is operated and repaired without its first host, which is off and then blank. At last it is replaced."""

from __future__ import annotations

import time

import pytest

from lab import fleet, machine
from lab.settings import Host, Settings
from lab.testkit import history, power
from lab.testkit.ledger import Ledger
from lab.testkit.playbook import Controller
from lab.testkit.recovery import WITHOUT_SECRETS
from lab.testkit.stream import Stream


@pytest.fixture(scope="module")
def survivors(lab: Settings, controller: Controller) -> list[Host]:
    controller.run_tags("all")
    machine.power_cut(lab.hosts[0])
    power.wait_for_leader(lab, list(lab.hosts[1:]))
    return list(lab.hosts[1:])


def find_follower(lab: Settings, survivors: list[Host]) -> Host:
    leader = power.wait_for_leader(lab, survivors)
    return next(host for host in survivors if host != leader)


def test_status_backup_and_lead_work_while_it_is_off(
    lab: Settings, controller: Controller, survivors: list[Host]
) -> None:
    assert ("unreachable", "node-1") in controller.run_status().reasons()
    with Stream(lab, survivors):
        backup = controller.run_tags("backup", *WITHOUT_SECRETS)
        successor = find_follower(lab, survivors)
        controller.run_tags("lead", "-e", f"evnode_leader={successor.name}")
    assert "settings from the records of node-2" in backup.text and "Wrote the backup" in backup.text
    assert power.wait_for_leader(lab, survivors) == successor


def test_repair_restores_the_quorum(lab: Settings, controller: Controller, survivors: list[Host]) -> None:
    """The second one has also lost its unit, so it can start only after that was restored."""
    unit = lab.layout.unit
    for host in survivors[:2]:
        machine.execute(host, ["systemctl", "stop", unit])
    files = f"/etc/systemd/system/{unit}.service"
    machine.execute(survivors[1], ["sh", "-ec", f"rm {files}; systemctl daemon-reload"])
    time.sleep(5)  # a block that is younger than two intervals counts as block production
    assert controller.run_status().health["state"] == "down"

    repaired = controller.run_tags("repair").text
    assert f"Could not start {survivors[1].name} yet" in repaired and "Block production has resumed" in repaired
    assert controller.run_status().health["in_sync"] == [host.name for host in survivors]
    assert controller.run_tags("repair").count("changed") == 0


def test_restart_and_maintenance_work_while_it_is_blank(
    lab: Settings, controller: Controller, survivors: list[Host]
) -> None:
    fleet.replace(lab, lab.hosts[0])
    member = find_follower(lab, survivors)
    with Stream(lab, survivors):
        assert f"Restarted {member.name}" in controller.run_tags("restart", "-e", f"evnode_restart={member.name}").text
        controller.run_tags("maintenance", "-e", f"evnode_maintenance={member.name}")
        controller.run_tags("repair")
        assert not machine.pids(member, f"{lab.layout.unit}.service")
        controller.run_tags("resume", "-e", f"evnode_maintenance={member.name}")
    assert history.mode(lab, lab.hosts[0]) is None


def test_a_membership_change_needs_it(controller: Controller, survivors: list[Host]) -> None:
    refused = controller.run("regroup")
    assert refused.code != 0 and "-e evnode_wiped=node-1" in refused.text, refused.tail()
    assert refused.count("changed") == 0


def test_it_is_replaced(lab: Settings, controller: Controller, survivors: list[Host]) -> None:
    cutover = history.receipt(lab, survivors[0])
    with Stream(lab):
        controller.run_tags("all", "-e", "evnode_wiped=node-1")
    assert history.cluster_problems(lab, cutover["n"], cutover["hash"]) == []
    assert controller.run_status().health["state"] == "healthy"
    assert Ledger(lab).find_second_blocks() == []


def test_the_replacement_can_become_the_single_sequencer(lab: Settings, controller: Controller) -> None:
    with Stream(lab):
        assert "The single sequencer is producing blocks on node-1." in controller.run_tags("rollback").text
    assert Ledger(lab).find_second_blocks() == []
