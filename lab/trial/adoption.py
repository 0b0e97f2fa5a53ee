# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follow the chain of a sequencer that is started without a unit, and moves between that and its unit."""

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
from lab.trial import compose, container, fence, history
from lab.trial.play import Controller, Outcome

EXECUTION = "geth on node-1"
UNDO = ("--tags", "adopt", "-e", "evnode_adopt_undo=true")


class Setup(NamedTuple):
    """How the sequencer is started without a unit; ``execution`` is the chain's client, see LAB_EXECUTION."""

    begin: Callable[[Settings], None]
    execution: str


SETUPS = {
    "compose": Setup(compose.into_compose, EXECUTION),
    "reth": Setup(compose.into_compose_with_reth, EXECUTION),
    "tmux": Setup(container.into_terminal, ""),
    "podman": Setup(container.into_podman, ""),
}


def new_chain(lab: Settings, setup: str) -> None:
    """Replace the lab's chain by one that this setup can start with."""
    os.environ["LAB_EXECUTION"] = SETUPS[setup].execution
    with fleet.exclusive(lab):
        fleet.down(lab)
        chain.up(lab)


class Sequencer:
    """The chain of node-1, whatever runs it."""

    def __init__(self, lab: Settings, controller: Controller, setup: str) -> None:
        self.lab, self.controller, self.setup = lab, controller, setup
        self.host, self.unit = lab.hosts[0], f"{lab.layout.unit}.service"
        SETUPS[setup].begin(lab)
        self.blocks: list[Block] = []
        self.goes_on()

    @property
    def has_client(self) -> bool:
        return bool(SETUPS[self.setup].execution)

    def run(self, name: str, *arguments: str) -> Outcome:
        """Run the collection; every block of before has to be there afterwards, and new ones come."""
        outcome = self.controller.run(name, *arguments)
        assert outcome.code == 0, outcome.errors()
        self.goes_on()
        return outcome

    def run_with_traffic(self, name: str, *arguments: str) -> Outcome:
        """The same, and every transaction that the client accepts meanwhile is in the chain once."""
        if not self.has_client:
            return self.run(name, *arguments)
        with Sender(self.host) as sender:
            outcome = self.run(name, *arguments)
        assert sender.sent
        wait_for("all transactions", lambda: str(sender.became(self.host).missing or "") or None, timeout=60)
        # Each has a nonce of its own, so none can be there twice; one that nobody has sent would raise the next one.
        assert sender.became(self.host).nonce == sender.sent[-1].nonce + 1
        return outcome

    def move_into_unit(self, note: Callable[[str], None]) -> Outcome:
        """Move it with traffic, and compare the pause with that of a person who stops and starts the same programs."""
        before = len(self.blocks)
        outcome = self.run_with_traffic("adopt", "--tags", "adopt")
        self.has_moved()
        pause = max(history.gaps_s(self.blocks[before - 1 :]))
        note(f"pause of the move into a unit: {pause:.2f} s; stop and start by hand: {self.restart_by_hand():.2f} s")
        assert self.run("adopt-again", "--tags", "adopt").count("changed") == 0
        return outcome

    def restart_by_hand(self) -> float:
        """Stop the node and its client, start both again, and return the seconds until the node answers."""
        clients = [f"{self.lab.layout.unit}-client.service"] if self.has_client else []
        begin = time.monotonic()
        machine.execute(self.host, ["systemctl", "stop", self.unit])
        for client in clients:
            machine.execute(self.host, ["systemctl", "stop", client])
            machine.execute(self.host, ["systemctl", "start", client])
            execution.wait(self.host)
        machine.execute(self.host, ["systemctl", "start", self.unit])
        wait_for("the node", lambda: "no answer" if history.height(self.lab, self.host) is None else None, timeout=60)
        seconds = time.monotonic() - begin
        self.goes_on()
        return seconds

    def client(self, host: Host) -> tuple[int, str]:
        """Newest block of a host's execution client, which has to run in its unit."""
        state = machine.execute(host, ["systemctl", "is-active", f"{self.lab.layout.unit}-client"], check=False)
        assert state.stdout.strip() == "active"
        return execution.head(host)

    def goes_on(self) -> None:
        """Wait for two more blocks on top of those that were seen."""
        tip = max(history.height(self.lab, self.host) or 0, len(self.blocks)) + 2
        history.wait_for_height(self.lab, tip, [self.host])
        blocks = history.blocks(self.lab, self.host, 1, tip)
        assert blocks[: len(self.blocks)] == self.blocks
        assert history.disagreements(self.lab, 1, tip, [self.host]) == []
        self.blocks = blocks

    def is_in_unit(self) -> bool:
        state = machine.execute(self.host, ["systemctl", "is-active", self.unit], check=False)
        return state.stdout.strip() == "active"

    def has_one_writer(self) -> None:
        """Wait until one process may make blocks, without those that end at once; the unit may have restarted."""
        pattern = "^[^ ]*evnode start.*aggregator=true"

        def missing() -> str | None:
            found = machine.execute(self.host, ["pgrep", "--older=2", "--list-full", "--full", pattern], check=False)
            return None if len(found.stdout.splitlines()) == 1 else found.stdout

        wait_for("one writer", missing, timeout=20, interval=0.5)

    def has_moved(self) -> None:
        """Expect the unit to run the chain alone."""
        assert self.is_in_unit()
        self.has_one_writer()

    def try_old_ways(self, number: int | None = None) -> None:
        """Start the old process in the first ways, or all, that somebody may have by habit; only the unit may write."""
        for way in fence.habits(self.setup)[:number]:
            container.sh(self.lab, self.host, way.script, check=False)
            self.goes_on()
            self.has_one_writer()
            container.sh(self.lab, self.host, way.undo, check=False)

    def boot(self) -> None:
        """Boot the host; the unit goes on afterwards."""
        machine.shutdown(self.host)
        fleet.power_on(self.lab, [self.host])
        self.goes_on()
        self.has_moved()

    def to_cluster_and_back(self) -> None:
        """Make a cluster of it and two new machines, which get its client too, and one sequencer again."""
        self.run("migrate")
        assert all(self.client(host)[0] for host in self.lab.hosts)
        self.try_old_ways(1)
        refused = self.controller.run("undo-in-a-cluster", *UNDO)
        assert "found a member of a cluster" in refused.text, refused.tail()
        self.run("rollback", "--tags", "rollback")
        self.try_old_ways(1)
        self.has_moved()
        assert history.leaders(self.lab) == []

    def undo(self) -> None:
        """Move it back to where it ran before it had a unit."""
        self.run_with_traffic("undo", *UNDO)
        assert not self.is_in_unit()
        self.has_one_writer()
