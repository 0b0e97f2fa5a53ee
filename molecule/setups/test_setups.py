# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A sequencer that hangs, one that logs to a file and starts slowly, and one whose chain is idle, on three hosts."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from lab import chain, machine
from lab.settings import Settings
from lab.shell import wait_for
from lab.testkit import history
from lab.testkit.playbook import Controller, Outcome

HOSTS = 3
START_S = 8
IDLE_S = 20


@pytest.fixture(scope="module")
def staged(controller: Controller) -> Outcome:
    """Run all stages before the cutover."""
    outcome = controller.run("stage", "--skip-tags", "cutover,verify,finalize")
    assert outcome.code == 0, outcome.errors()
    return outcome


def set_up(lab: Settings, commands: str) -> None:
    """Change the sequencer's unit or settings as root, and restart it."""
    first, unit = lab.hosts[0], lab.layout.unit
    machine.execute(first, ["sh", "-euc", commands, "sh", f"/etc/systemd/system/{unit}.service.d"])
    machine.execute(first, ["systemctl", "daemon-reload"])
    machine.execute(first, ["systemctl", "restart", unit])
    chain.wait_for_blocks(lab, first, above=history.height(lab, first) or 0)


def migrate(lab: Settings, controller: Controller, name: str) -> tuple[float, float, float]:
    """Migrate without tags. Return the measured downtime and the plan's minimum and maximum, in seconds."""
    begin = history.height(lab, lab.hosts[0]) or 0
    outcome = controller.run(name)
    assert outcome.code == 0, outcome.errors()
    receipt = history.receipt(lab, lab.hosts[0])
    assert history.cluster_problems(lab, receipt["n"], receipt["hash"]) == []
    planned = controller.report()["plan"]["pauses"]["to the cluster"]
    return history.max_block_gap_s(lab, lab.hosts[1], begin), planned["low"], planned["high"]


def test_hung_sequencer_is_not_reported_as_producing(lab: Settings, controller: Controller, staged: Outcome) -> None:
    first, unit = lab.hosts[0], f"{lab.layout.unit}.service"
    blocks = history.blocks(lab, first, 1, history.height(lab, first) or 0)
    # No block is produced, however long the run waits.
    with controller.start("hangs", ["--tags", "cutover,verify", "-e", "evnode_health_timeout=12"]) as run:
        task = "Acquire the run lock on the member"
        wait_for(
            task, lambda: None if task in run.tasks() or run.has_exited() else "not yet", timeout=300, interval=0.02
        )
        machine.execute(first, ["systemctl", "kill", "--signal=SIGSTOP", unit])
        outcome = run.wait()
    machine.execute(first, ["systemctl", "kill", "--signal=SIGCONT", unit])
    assert outcome.code != 0
    assert "as before" not in outcome.text and "no new block" in outcome.text, outcome.tail()
    assert history.single_problems(lab, blocks) == []


def test_sequencer_that_logs_to_a_file_and_starts_slowly(
    lab: Settings, controller: Controller, staged: Outcome, note: Callable[[str], None]
) -> None:
    log = "StandardOutput=append:/var/log/node.log\\nStandardError=append:/var/log/node.log"
    drop_in = f"[Service]\\n{log}\\nExecStartPre=/bin/sleep {START_S}\\n"
    set_up(lab, f"""mkdir -p "$1" && printf '{drop_in}' > "$1/file.conf" """)
    downtime, low, high = migrate(lab, controller, "file")
    # The last block is not in the journal, so a second start is needed to read it.
    assert low > 2 * 0.9 * START_S
    note(f"log in a file, {START_S} s for each start: {downtime:.1f} s without a block, planned {low} to {high} s")


def test_idle_chain_in_lazy_mode(
    lab: Settings, controller: Controller, staged: Outcome, note: Callable[[str], None]
) -> None:
    outcome = controller.run("back", "--tags", "rollback")
    assert outcome.code == 0, outcome.errors()
    yaml = f"{lab.layout.home}/config/evnode.yaml"
    lazy = f"s/lazy_mode: .*/lazy_mode: true/; s/lazy_block_interval: .*/lazy_block_interval: {IDLE_S}s/"
    set_up(lab, f"""rm "$1/file.conf" && sed -i '{lazy}' {yaml}""")
    downtime, low, high = migrate(lab, controller, "idle")
    assert downtime > IDLE_S / 2, "the chain was not idle"
    note(f"idle chain with a block every {IDLE_S} s: {downtime:.1f} s, planned {low} to {high} s and the interval")
