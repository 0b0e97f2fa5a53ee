# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Migration, leader failure and rollback on the Debian releases before the lab's default."""

from __future__ import annotations

import pytest

from lab import machine
from lab.settings import Settings
from lab.shell import wait_for
from lab.testkit import history
from lab.testkit.playbook import Controller

HOSTS = 3
pytestmark = pytest.mark.parametrize("lab", ["11", "12"], indirect=True, scope="module")


def test_hosts_run_the_requested_release(lab: Settings) -> None:
    root = machine.root(lab.hosts[0])
    assert (root / "etc/debian_version").read_text(encoding="ascii").startswith(f"{lab.image.release}.")
    has_split_usr = not (root / "bin").is_symlink()
    assert has_split_usr == (lab.image.release == "11")


def test_migration(lab: Settings, controller: Controller) -> None:
    outcome = controller.run(f"migrate-{lab.image.release}")
    assert outcome.code == 0, outcome.errors()
    receipt = history.receipt(lab, lab.hosts[0])
    assert history.cluster_problems(lab, receipt["n"], receipt["hash"]) == []
    for host in lab.hosts:
        log = machine.execute(host, ["journalctl", "--no-pager", "--output=cat", "_PID=1"]).stdout
        assert [line for line in log.splitlines() if "Unknown key" in line or "Failed to parse" in line] == []


def test_killed_first_leader_waits_until_another_member_leads(lab: Settings) -> None:
    first, unit = lab.hosts[0], lab.layout.unit
    tip = history.height(lab, first) or 0
    # Only the guard can end the start delay early, so without it the delay lasts long enough to be seen.
    machine.execute(first, ["systemctl", "stop", f"evnode-guard-{unit}"])
    machine.execute(first, ["systemctl", "kill", "--signal=KILL", unit])

    def not_waiting() -> str | None:
        return (
            "no timeout process" if machine.execute(first, ["pgrep", "-x", "timeout"], check=False).returncode else None
        )

    wait_for("the start delay", not_waiting, timeout=60)
    machine.execute(first, ["systemctl", "start", f"evnode-guard-{unit}"])
    history.wait_for_height(lab, tip + 2 * history.PROGRESS_BLOCKS, timeout=120)
    receipt = history.receipt(lab, first)
    assert history.cluster_problems(lab, receipt["n"], receipt["hash"]) == []


def test_rollback(lab: Settings, controller: Controller) -> None:
    produced = history.blocks(lab, lab.hosts[0], 1, history.height(lab, lab.hosts[0]) or 0)
    outcome = controller.run(f"rollback-{lab.image.release}", "--tags", "rollback")
    assert outcome.code == 0, outcome.errors()
    assert history.single_problems(lab, produced, cluster=True) == []
