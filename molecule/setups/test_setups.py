# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A sequencer that listens on loopback. It hangs at first. Then it logs to a file, starts slowly and is idle."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from lab import chain, machine
from lab.settings import Settings
from lab.shell import wait_for
from lab.testkit import history, listeners
from lab.testkit.playbook import Controller, Outcome

HOSTS = 3
START_S = 8
IDLE_S = 20


@pytest.fixture(scope="module")
def staged(lab: Settings, controller: Controller) -> Outcome:
    """Run all stages before the cutover."""
    listeners.bind(lab, "loopback")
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


def test_idle_sequencer_that_logs_to_a_file_and_starts_slowly(
    lab: Settings, controller: Controller, staged: Outcome, note: Callable[[str], None]
) -> None:
    log = "StandardOutput=append:/var/log/node.log\\nStandardError=append:/var/log/node.log"
    drop_in = f"[Service]\\n{log}\\nExecStartPre=/bin/sleep {START_S}\\n"
    lazy = f"s/lazy_mode: .*/lazy_mode: true/; s/lazy_block_interval: .*/lazy_block_interval: {IDLE_S}s/"
    config = f"{lab.layout.home}/config/evnode.yaml"
    set_up(lab, f"""mkdir -p "$1"; printf '{drop_in}' > "$1/file.conf"; sed -i '{lazy}' {config}""")
    outcome = controller.run("migrate")
    assert outcome.code == 0, outcome.errors()
    receipt, plan = history.receipt(lab, lab.hosts[0]), controller.report()["plan"]
    last, planned = receipt["n"], plan["pauses"]["to the cluster"]
    assert history.cluster_problems(lab, last, receipt["hash"]) == []
    # The last block is not in the journal, so a second start is needed to read it.
    assert planned["low"] > 2 * 0.9 * START_S
    assert plan["idle_s"] == IDLE_S
    history.wait_for_height(lab, last + 3)
    downtime, *intervals = history.gaps_s(history.blocks(lab, lab.hosts[1], last, last + 3))
    assert max(intervals) > IDLE_S / 2, "the chain was not idle"
    note(f"downtime {downtime:.1f} s, planned {planned['low']} to {planned['high']} s and the interval of {IDLE_S} s")


def test_each_member_listens_on_loopback(lab: Settings) -> None:
    assert listeners.find_problems(lab, "loopback") == []
