# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The hosts' records: one lets a run finish an interrupted removal, and a repair writes damaged ones again."""

from __future__ import annotations

import pytest
import yaml

from lab import fleet, machine
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import history
from lab.testkit.playbook import Controller

pytestmark = pytest.mark.extended


def write_inventory(lab: Settings, members: list[Host]) -> None:
    lab.inventory.write_text(yaml.safe_dump(fleet.inventory(lab, members), sort_keys=False), encoding="utf-8")


def has_key(lab: Settings, host: Host) -> bool:
    return (machine.root(host) / f"{lab.layout.home.lstrip('/')}/config/signer.json").exists()


def is_rolled_back(lab: Settings, host: Host) -> bool:
    receipt = history.receipt(lab, host)
    return receipt["to"] == "single" and bool(receipt.get("final"))


def test_the_repeated_command_finishes_the_removal(lab: Settings, controller: Controller) -> None:
    first, removed = lab.hosts[0], lab.hosts[3]
    write_inventory(lab, [*lab.hosts[:2], removed])
    outcome = controller.run("migrate", "--skip-tags", "preflight,plan,verify")
    assert outcome.code == 0, outcome.errors()
    write_inventory(lab, lab.hosts[:3])
    with controller.start("killed", []) as run:

        def pending() -> str | None:
            assert not run.has_exited(), run.wait().errors()
            return "no rollback" if history.mode(lab, first) == "raft" else None

        wait_for("the rollback", pending, timeout=900)
    wait_for("the handover", lambda: None if is_rolled_back(lab, first) else "running", timeout=120)
    assert has_key(lab, removed)

    outcome = controller.run("again")
    assert outcome.code == 0, outcome.errors()
    assert f"its passphrase on {removed.name}" in str(controller.report()["plan"])
    assert not has_key(lab, removed) and history.mode(lab, removed) != "raft"
    assert all(has_key(lab, host) for host in lab.hosts[:3]) and history.find_double_signing(lab) == []
    assert not (machine.root(first) / f"var/lib/evnode-ha/{lab.layout.unit}/removals.json").exists()


def test_a_repair_writes_damaged_records_again(lab: Settings, controller: Controller) -> None:
    unit, host = lab.layout.unit, lab.hosts[1]
    records = (
        f"/etc/evnode-ha/{unit}/*.json /etc/evnode-ha/{unit}/raft/node.json /etc/evnode-proxy/{unit}/*.json "
        f"/var/lib/evnode-ha/{unit}/handover-receipt.json"
    )
    machine.execute(host, ["sh", "-ec", f"for path in {records}; do echo '{{' >$path; done"])
    status = controller.run_status()
    assert status.health["state"] == "degraded" and "node.json is missing or damaged" in status.outcome.text, (
        status.outcome.tail()
    )
    controller.run_tags("repair")
    machine.execute(lab.hosts[0], ["rm", f"/etc/evnode-ha/{unit}/raft/raft-state.json"])
    controller.run_tags("repair")
    again = controller.run("again")
    assert (again.code, again.count("changed")) == (0, 0) and "Health: healthy" in again.text, again.tail()
