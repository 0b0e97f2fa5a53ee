# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`python -m lab.chaos.leaders`: leaders that die with their block on the way, at several distances between members.

A leader is killed as soon as the next block has reached the Raft log of a follower. The next leader may not know that
block, and would make another one of the same height.
"""

from __future__ import annotations

import argparse
import contextlib
import dataclasses
import os
import random
import signal
import statistics
import sys
import time
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import NamedTuple

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover import election
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import raft_store
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.trusted_path import TrustedPath
from lab import chain, delay, fleet, machine, network, slow_disk, witness
from lab.chaos.trial import Trial, repeat
from lab.errors import LabError
from lab.settings import CHECKOUT, Host, Settings
from lab.shell import wait_for
from lab.trial import history

FOLDER = CHECKOUT / "build" / "leaders"
ROUND_TRIPS_MS = (0.0, 20.0, 40.0, 60.0, 100.0)
MEMBERS = 3
_CALM_S = 2.0
"""For how long all members are at the same block before a leader is killed."""
_ACTED = "This member is the leader at height"
"""What a guard says when the member that it guards lacks a block."""


class Death(NamedTuple):
    """A leader that was killed right after block `height` had reached a follower, and how long no block was made."""

    round_trip_ms: float
    leader: str
    height: int
    acted: int
    """How often a guard had another member lead."""
    pause_s: float
    wrong: Sequence[str]
    successor: str = ""
    """The member that was to lead right after its start, if one was."""

    def __str__(self) -> str:
        acted = f", {self.acted} times another member had to lead" if self.acted else ""
        successor = f", {self.successor} stood right after its start" if self.successor else ""
        what = f"{self.round_trip_ms:g} ms: {self.leader} killed with block {self.height} on its way{successor}"
        return f"{what}, {self.pause_s:.1f} s without a block{acted}: {'; '.join(self.wrong) or 'ok'}"


class Manner(NamedTuple):
    """What is special beside the distance."""

    disk_s: float = 0.0
    """How much longer each forced write of a node takes."""
    restarts: bool = False
    """Whether a follower that holds the block is killed too, and stands for election right after its start."""


def prepare(trial: Trial) -> None:
    """Make a cluster whose members wait for a silent leader as short as they ever will; a fourth host follows it."""
    every = trial.lab
    fleet.down(every)
    chain.up(every)
    trial.lab = lab = dataclasses.replace(every, size=MEMBERS)
    trial.members = lab.hosts
    fleet.write_inventory(lab)
    unit = f"{lab.layout.unit}.service"
    migrated = trial.play("migration", "-e", "evnode_follow_timeout=0")
    if migrated.code != 0:
        raise LabError(f"there is no cluster: {migrated.errors()}")
    # The first leader runs with a long lease until its node has started again, and the next run then shortens it.
    machine.execute(lab.hosts[0], ["systemctl", "restart", unit])
    history.wait_for_height(lab, trial.so_far()[-1].height + 3)
    outcome = trial.play("settings")
    if outcome.code != 0:
        raise LabError(f"the cluster did not get its settings: {outcome.errors()}")
    for host in every.hosts[MEMBERS : MEMBERS + 1]:
        witness.start(lab, host, trial.controller)


def kill(trial: Trial, round_trip_ms: float, chance: random.Random, manner: Manner) -> Death:
    """Kill the leader at a random moment between the arrival of its block and that of the answer."""
    lab, successor = trial.lab, ""
    unit = f"{lab.layout.unit}.service"
    leader = lab.host(_calm_leader(lab))
    with delay.between_hosts(lab, round_trip_ms / 2000), slow_disk.of_all_nodes(lab, manner.disk_s):
        node = machine.pids(leader, unit)
        logs = {host: _raft_log(lab, host) for host in lab.hosts if host != leader}
        acted = _acted(lab)
        height = _next_arrival(list(logs.values()))
        time.sleep(chance.uniform(0, round_trip_ms / 2000 + manner.disk_s))
        _kill(node)
        if manner.restarts:
            holder = max(logs, key=lambda host: _newest_block(logs[host]))
            _kill(machine.pids(holder, unit))
            successor = holder.name if _stand(lab, holder) else ""
        history.wait_for_height(lab, height + 3, timeout=120)
    follower = next(host for host in lab.hosts if host != leader)
    pause = history.longest_pause_s(lab, follower, height - 1)
    seeing = [*lab.hosts, *_witnesses(lab)]
    history.wait_for_height(lab, height + 1, seeing)
    tip = min(history.height(lab, host) or 0 for host in seeing)
    wrong = history.disagreements(lab, max(1, height - 5), tip, seeing) + history.second_writers(lab)
    if wrong:
        trial.keep_logs(f"{round_trip_ms:g}-{height}")
    return Death(round_trip_ms, leader.name, height, _acted(lab) - acted, pause, wrong, successor)


def _witnesses(lab: Settings) -> list[Host]:
    """The host outside of the cluster that follows it, if the lab has one."""
    return [host for host in lab.possible[MEMBERS : MEMBERS + 1] if machine.is_on(host)]


def _kill(pids: Iterable[int]) -> None:
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)


def _stand(lab: Settings, host: Host) -> bool:
    """Have a member stand for election as soon as its node has started again and a quorum listens."""
    port = lab.layout.ports["raft"]
    voters = [(other.address, port) for other in lab.hosts if other != host]
    # Only members reach the Raft ports.
    with network.inside(host.netns_path):
        return election.lead((host.address, port), voters)


def _calm_leader(lab: Settings) -> str:
    """Return the leader once all members have been at the same block, or one behind, for a while."""
    since, leader = time.monotonic(), ""

    def unrest() -> str | None:
        nonlocal since, leader
        heights, leading = [history.height(lab, host) for host in lab.hosts], history.leaders(lab)
        known = [height for height in heights if height is not None]
        if len(leading) != 1 or leading[0] != leader or len(known) < len(heights) or max(known) - min(known) > 1:
            since, leader = time.monotonic(), next(iter(leading), "")
        return None if leader and time.monotonic() - since >= _CALM_S else f"heights {heights}, leaders {leading}"

    wait_for("a calm cluster", unrest, timeout=90, interval=0.1)
    return leader


def _raft_log(lab: Settings, host: Host) -> Path:
    return next((machine.root(host) / lab.layout.home.lstrip("/")).rglob(raft_store.LOG))


def _newest_block(log: Path) -> int:
    try:
        return raft_store.newest_block(TrustedPath(str(log)))
    except raft_store.RaftStoreError:  # a page is being written
        return 0


def _next_arrival(logs: Sequence[Path]) -> int:
    """Wait for the next block in one of these Raft logs, and return its height."""

    def newest() -> int:
        return max(map(_newest_block, logs))

    before = newest()
    wait_for("a block", lambda: None if newest() > before else "none", timeout=30, interval=0.001)
    return newest()


def _acted(lab: Settings) -> int:
    """How often a guard has said that its member lacks a block."""
    unit = f"evnode-guard-{lab.layout.unit}.service"
    said = [
        machine.execute(host, ["journalctl", "--quiet", f"--unit={unit}", "--output=cat"]).stdout for host in lab.hosts
    ]
    return sum(text.count(_ACTED) for text in said)


def main(argv: Sequence[str] | None = None) -> int:
    """Kill leaders at every distance; 0 when no height was made twice."""
    parser = argparse.ArgumentParser(prog="python -m lab.chaos.leaders", description=__doc__)
    parser.add_argument("--kills", type=int, default=20, help="at each round trip (N)")
    parser.add_argument("--trips", default=",".join(f"{trip:g}" for trip in ROUND_TRIPS_MS), help="round trips in ms")
    parser.add_argument("--disk-ms", type=float, default=0, help="how much longer each forced write to disk takes")
    parser.add_argument("--restarts", action="store_true", help="the next leader stands right after a start of its own")
    parser.add_argument("--seed", type=int, default=0)
    chosen = parser.parse_args(argv)
    trips, chance = [float(word) for word in chosen.trips.split(",")], random.Random(chosen.seed)
    manner = Manner(chosen.disk_ms / 1000, chosen.restarts)

    def case(trial: Trial, number: int) -> Death:
        return kill(trial, trips[(number - 1) // chosen.kills], chance, manner)

    deaths = repeat(FOLDER, prepare, chosen.kills * len(trips), case)
    for trip in trips:
        these = [death for death in deaths if death.round_trip_ms == trip]
        pauses = [death.pause_s for death in these]
        bad, acted = (
            sum(map(bool, found)) for found in zip(*((death.wrong, death.acted) for death in these), strict=True)
        )
        print(f"{trip:g} ms: {len(these)} leaders killed, {bad} not ok; {acted} times another member had to lead")
        print(f"  no block for {statistics.median(pauses):.1f} s at the median, {max(pauses):.1f} s at most")
    return 1 if any(death.wrong for death in deaths) else 0


if __name__ == "__main__":
    sys.exit(main())
