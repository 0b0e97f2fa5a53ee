# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Cut the power of all members under traffic, in a lab with loop disks, and check what the chain has lost."""

from __future__ import annotations

import contextlib
import time
from typing import NamedTuple

from lab import chain, execution, fleet, machine
from lab.errors import LabError
from lab.execution.traffic import Sender
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import history
from lab.testkit.clients import Client
from lab.testkit.ledger import Ledger

DA_PAUSE_S = 6.0
"""Blocks that the DA layer has would hide a loss."""
_TRANSACTIONS_PER_S = 10
_RECOVERY_TIMEOUT_S = 600.0
"""geth falls back to its last flushed state, from which the node replays a few blocks per second."""


class PowerLoss(NamedTuple):
    """`served`: the newest block that a node had served. `downtime_s`: from the power-on to the next block."""

    served: int
    downtime_s: float | None
    problems: list[str]

    def __str__(self) -> str:
        downtime = "no new block" if self.downtime_s is None else f"a new block {self.downtime_s:.1f} s after power-on"
        return f"power lost after block {self.served}, {downtime}: {'; '.join(self.problems) or 'ok'}"


def wait_for_leader(lab: Settings, hosts: list[Host] | None = None, timeout: float = 120) -> Host:
    """Wait until these hosts (default: all) have a new block, and return their leader."""
    members, leader = hosts or lab.hosts, lab.hosts[0]
    goal: int | None = None

    def problem() -> str | None:
        nonlocal goal, leader
        heights = {host.name: history.height(lab, host) for host in members}
        names = history.leaders(lab)
        leaders = [host for host in members if host.name in names]
        if len(leaders) == 1 and heights[leaders[0].name]:
            leader, goal = leaders[0], goal or (heights[leaders[0].name] or 0) + history.PROGRESS_BLOCKS
            if all((height or 0) >= goal for height in heights.values()):
                return None
        return f"heights {heights}, leaders {[host.name for host in leaders]}"

    wait_for("new blocks on every member", problem, timeout=timeout, interval=0.3)
    return leader


def wait_for_following_joiner(lab: Settings) -> Host:
    """Wait until all hosts have a new block, and return a follower other than node-1."""
    leader = wait_for_leader(lab)
    return next(host for host in lab.hosts[1:] if host != leader)


def cut_all(lab: Settings, ledger: Ledger, extra_s: float = 0.0) -> int:
    """Cut the power of all members under traffic, and return the newest block that one of them has served.

    Only what was written before this call is flushed for them. `extra_s` moves the cut within a block interval.
    """
    leader = wait_for_leader(lab)
    served = history.height(lab, leader) or 0
    for host in lab.hosts:
        machine.execute(host, ["sync", "--file-system", "/"])
    traffic = Sender(leader) if execution.is_enabled() else Client(lab, leader, _TRANSACTIONS_PER_S)
    with chain.da_paused(lab), traffic:
        end = time.monotonic() + DA_PAUSE_S + extra_s
        while time.monotonic() < end:
            time.sleep(0.02)
            ledger.read_stores([leader], served)
            served = max([served, *ledger.published])
        for host in lab.hosts:
            machine.lose_unflushed_data(host)
        fleet.run_on_each(lab.hosts, machine.power_cut)
    return served


def lose_power(lab: Settings, ledger: Ledger, extra_s: float = 0.0) -> PowerLoss:
    """Cut the power of all members, turn them on again, and check that the chain continues with every block."""
    first = min(history.height(lab, host) or 1 for host in lab.hosts)
    served = cut_all(lab, ledger, extra_s)
    powered_at = time.time()
    fleet.power_on(lab, lab.hosts)
    try:
        # A member whose application has another state rejects the second block after the one that it has executed.
        leader = wait_for_leader(lab, timeout=_RECOVERY_TIMEOUT_S)
        leader = wait_for_leader(lab, timeout=_RECOVERY_TIMEOUT_S)
    except LabError as error:
        return PowerLoss(served, None, [str(error), *ledger.find_second_blocks(first)])
    blocks = history.blocks(lab, leader, served, history.height(lab, leader) or served)
    downtime_s = next((block.time_ns / 1e9 - powered_at for block in blocks if block.time_ns / 1e9 > powered_at), None)
    return PowerLoss(served, downtime_s, [*ledger.find_second_blocks(first), *_find_different_states(lab)])


def _find_different_states(lab: Settings) -> list[str]:
    """Compare the state that each member's own application has reported for the same block."""
    states: dict[int, dict[str, str]] = {}

    def missing() -> str | None:
        for host in lab.hosts:
            with contextlib.closing(chain.node(lab, host)) as node:
                state = node.call("/evnode.v1.StoreService/GetState", {})["state"]
            states.setdefault(int(state["lastBlockHeight"]), {})[host.name] = state["appHash"]
        return None if any(len(found) == len(lab.hosts) for found in states.values()) else "no common height"

    wait_for("the members' states at one height", missing, timeout=60, interval=0.02)
    return [
        f"the applications differ at height {height}"
        for height, found in states.items()
        if len(set(found.values())) > 1
    ]
