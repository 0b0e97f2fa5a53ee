# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Track the chain of a sequencer that starts without a systemd unit, and is adopted into one and back."""

from __future__ import annotations

import os
import time
from collections.abc import Callable
from typing import NamedTuple

from lab import chain, execution, fleet, machine
from lab.execution.traffic import Sender
from lab.rpc import Block
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import compose, container, fence, history, operator
from lab.testkit.playbook import Controller, Outcome

EXECUTION = "geth on node-1"
UNDO = ("--tags", "adopt", "-e", "evnode_adopt_undo=true")


class Setup(NamedTuple):
    """How the sequencer is started without a unit. ``execution`` is the chain's client, see LAB_EXECUTION."""

    begin: Callable[[Settings], None]
    execution: str


SETUPS = {
    "compose": Setup(compose.into_compose, EXECUTION),
    "reth": Setup(compose.into_compose_with_reth, EXECUTION),
    "tmux": Setup(container.into_terminal, ""),
    "podman": Setup(container.into_podman, ""),
}


def new_chain(lab: Settings, setup: str) -> None:
    """Replace the lab's chain with a new one that suits this setup."""
    os.environ["LAB_EXECUTION"] = SETUPS[setup].execution
    with fleet.exclusive(lab):
        fleet.down(lab)
        chain.up(lab)


class Sequencer:
    """The sequencer on node-1, regardless of what starts it."""

    def __init__(self, lab: Settings, controller: Controller, setup: str) -> None:
        self.lab, self.controller, self.setup = lab, controller, setup
        self.host, self.unit = lab.hosts[0], f"{lab.layout.unit}.service"
        SETUPS[setup].begin(lab)
        if self.has_client:
            # The project's monitor knows the execution client by its name.
            refused = operator.run(controller, "adopt-refused", "--tags", "adopt", "-e", "evnode_edit_compose=false")
            assert operator.edit_compose_files(self.host, refused, operator.BEFORE_MOVE), refused.tail()
        self.blocks: list[Block] = []
        self.wait_for_progress()

    @property
    def has_client(self) -> bool:
        return bool(SETUPS[self.setup].execution)

    def run(self, name: str, *arguments: str) -> Outcome:
        """Run the collection, and check that all earlier blocks are unchanged and new ones are produced."""
        outcome = self.controller.run(name, *arguments)
        assert outcome.code == 0, outcome.errors()
        self.wait_for_progress()
        return outcome

    def run_with_traffic(self, name: str, *arguments: str) -> Outcome:
        """Like `run`, and check that every transaction that the client accepts meanwhile is included exactly once."""
        if not self.has_client:
            return self.run(name, *arguments)
        with Sender(self.host) as sender:
            outcome = self.run(name, *arguments)
        assert sender.sent

        def find_missing() -> str | None:
            missing = sender.check_inclusion(self.host).missing
            return f"{len(missing)} of {len(sender.sent)} are missing, first {missing[0]}" if missing else None

        wait_for("all transactions", find_missing, timeout=60)
        # Each transaction has its own nonce, so none can be included twice. An extra one would raise the next nonce.
        assert sender.check_inclusion(self.host).nonce == sender.sent[-1].nonce + 1
        return outcome

    def move_into_unit(self, note: Callable[[str], None]) -> Outcome:
        """Adopt the sequencer under traffic, and compare the downtime with a manual restart of the same processes."""
        before = len(self.blocks)
        outcome = self.run_with_traffic("adopt", "--tags", "adopt")
        self.assert_runs_in_unit()
        downtime = max(history.gaps_s(self.blocks[before - 1 :]))
        note(f"downtime of the adoption: {downtime:.2f} s; of a manual restart: {self.restart_by_hand():.2f} s")
        return outcome

    def restart_by_hand(self) -> float:
        """Restart the node and its client manually, and return the seconds until the node responds."""
        clients = [f"{self.lab.layout.unit}-client.service"] if self.has_client else []
        begin = time.monotonic()
        machine.execute(self.host, ["systemctl", "stop", self.unit])
        for client in clients:
            machine.execute(self.host, ["systemctl", "stop", client])
            machine.execute(self.host, ["systemctl", "start", client])
            execution.wait_until_ready(self.host)
        machine.execute(self.host, ["systemctl", "start", self.unit])
        self._wait_for_response()
        seconds = time.monotonic() - begin
        self.wait_for_progress()
        return seconds

    def client(self, host: Host) -> tuple[int, str]:
        """Return the latest block of a host's execution client, which must be running in its unit."""
        state = machine.execute(host, ["systemctl", "is-active", f"{self.lab.layout.unit}-client"], check=False)
        assert state.stdout.strip() == "active"
        return execution.head(host)

    def wait_for_progress(self) -> None:
        """Wait for two more blocks on top of the known ones."""
        # A node that starts before its client responds briefly, and exits. So its old blocks prove nothing.
        tip = max(self._wait_for_response(), len(self.blocks)) + 2
        history.wait_for_height(self.lab, tip, [self.host])
        blocks = history.blocks(self.lab, self.host, 1, tip)
        assert blocks[: len(self.blocks)] == self.blocks
        assert history.disagreements(self.lab, 1, tip, [self.host]) == []
        self.blocks = blocks

    def _wait_for_response(self) -> int:
        """Wait until the node responds, and return its height."""
        height: int | None = None

        def find_silence() -> str | None:
            nonlocal height
            height = history.height(self.lab, self.host)
            return "no response" if height is None else None

        wait_for("the node", find_silence, timeout=60)
        return height or 0

    def is_in_unit(self) -> bool:
        state = machine.execute(self.host, ["systemctl", "is-active", self.unit], check=False)
        return state.stdout.strip() == "active"

    def wait_for_one_producer(self) -> None:
        """Wait until exactly one block producer runs, ignoring short-lived processes. The unit may have restarted."""
        pattern = "^[^ ]*evnode start.*aggregator=true"

        def missing() -> str | None:
            found = machine.execute(self.host, ["pgrep", "--older=2", "--list-full", "--full", pattern], check=False)
            return None if len(found.stdout.splitlines()) == 1 else found.stdout

        wait_for("one writer", missing, timeout=20, interval=0.5)

    def assert_runs_in_unit(self) -> None:
        """Assert that the unit runs the only block producer."""
        assert self.is_in_unit()
        self.wait_for_one_producer()

    def try_comebacks(self, number: int | None = None) -> None:
        """Start the old process in the first `number` (default: all) habitual ways.

        Only the unit may produce blocks.
        """
        comebacks = fence.comebacks_for("compose" if self.has_client else self.setup)
        assert comebacks
        for comeback in comebacks[:number]:
            container.sh(self.lab, self.host, comeback.script, check=False)
            self.wait_for_progress()
            self.wait_for_one_producer()
            container.sh(self.lab, self.host, comeback.undo, check=False)

    def reboot(self) -> None:
        """Reboot the host, and check that the unit continues to produce blocks."""
        machine.shutdown(self.host)
        fleet.power_on(self.lab, [self.host])
        self.wait_for_progress()
        self.assert_runs_in_unit()

    def migrate_and_roll_back(self) -> None:
        """Migrate to a cluster with two new members, which also get the execution client, and roll back."""
        self.run("migrate")
        assert all(self.client(host)[0] for host in self.lab.hosts)
        self.try_comebacks(1)
        refused = self.controller.run("undo-in-a-cluster", *UNDO)
        assert "found a member of a cluster" in refused.text, refused.tail()
        self.run("rollback", "--tags", "rollback")
        self.try_comebacks(1)
        self.assert_runs_in_unit()
        assert history.leaders(self.lab) == []

    def undo(self) -> None:
        """Undo the adoption, so that the sequencer runs as it did before it had a unit."""
        outcome = self.run_with_traffic("undo", *UNDO)
        assert (f"{self.lab.layout.unit}-client.service" in outcome.text) == self.has_client, outcome.tail()
        assert not self.is_in_unit()
        self.wait_for_one_producer()
