# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`python -m lab.chaos.leaders`: kill the leader while it replicates a block, at several round-trip times.

The leader is killed as soon as its next block has reached a follower's Raft log. The next leader may not have applied
that block, and would then sign another one at the same height.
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
from typing import NamedTuple

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover import election
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import raft_store
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.procfs import stat_fields
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.trusted_path import TrustedPath
from lab import chain, delay, fleet, full_node, machine, network, slow_disk
from lab.chaos.runner import ChaosRunner, repeat
from lab.errors import LabError
from lab.settings import CHECKOUT, Host, Settings
from lab.shell import cache_until_resized, wait_for
from lab.testkit import guard, history, ledger
from lab.testkit.clients import follow_leader
from lab.testkit.playbook import TIMEOUT_S

OUTPUT_DIR = CHECKOUT / "build" / "leaders"
ROUND_TRIPS_MS = (0.0, 20.0, 40.0, 60.0, 100.0)
MEMBERS = 3
_STABLE_S = 2.0
"""How long all members must be in sync before a leader is killed."""
_MAX_LAG = 3
_SLOW_S = 5.0
"""The journals of a longer failover are kept."""
_CPU_SAMPLE_S = 20.0
_INTERVENTION_MESSAGE = " the leader "
"""What a guard logs if its member is missing a block, or may be."""


class LeaderKill(NamedTuple):
    """A leader that was killed right after block `height` reached a follower, and the resulting downtime."""

    round_trip_ms: float
    leader: str
    height: int
    interventions: int
    """How often a guard transferred the leadership."""
    downtime_s: float
    problems: Sequence[str]
    successor: str = ""
    """The member that was told to stand for election right after its restart, if any."""

    def __str__(self) -> str:
        interventions = f", {self.interventions} guard interventions" if self.interventions else ""
        successor = f", {self.successor} stood right after its start" if self.successor else ""
        what = f"{self.round_trip_ms:g} ms: {self.leader} killed with block {self.height} on its way{successor}"
        return f"{what}, {self.downtime_s:.1f} s without a block{interventions}: {'; '.join(self.problems) or 'ok'}"


class KillOptions(NamedTuple):
    """The conditions of a kill, apart from the round-trip time."""

    disk_s: float = 0.0
    """The delay that is added to each fsync of a node."""
    restarts: bool = False
    """Whether a follower that has the block is also killed, and stands for election right after its restart."""


def prepare(runner: ChaosRunner, block_ms: int = 1000, members: int = MEMBERS, *, is_finalized: bool = True) -> None:
    """Create a cluster with the shortest Raft timeouts that the collection ever sets, followed by a full node.

    Without ``is_finalized``, the cluster is what a controller leaves behind that dies right after the commit.
    """
    whole_lab = runner.lab
    fleet.down(whole_lab)
    chain.up(whole_lab, {"node.block_time": f"{block_ms}ms"})
    runner.lab = lab = dataclasses.replace(whole_lab, size=members)
    runner.members = lab.hosts
    fleet.write_inventory(lab)
    if not is_finalized:
        _migrate_until_commit(runner)
        return
    unit = f"{lab.layout.unit}.service"
    migrated = runner.play("migration", "-e", "evnode_follow_timeout=0")
    if migrated.code != 0:
        raise LabError(f"there is no cluster: {migrated.errors()}")
    # The first leader keeps a long lease until its node restarts. The next run then shortens it.
    machine.execute(lab.hosts[0], ["systemctl", "restart", unit])
    history.wait_for_height(lab, runner.all_blocks()[-1].height + 3)
    outcome = runner.play("settings")
    if outcome.code != 0:
        raise LabError(f"the cluster did not get its settings: {outcome.errors()}")
    for host in whole_lab.hosts[members : members + 1]:
        full_node.start(lab, host, runner.controller)


def _migrate_until_commit(runner: ChaosRunner) -> None:
    lab, first = runner.lab, runner.lab.hosts[0]
    read_events = cache_until_resized(history.journal_file(lab, first), lambda: history.events(lab, first))
    with runner.controller.start("migration", []) as run:

        def find_wait() -> str | None:
            if run.has_exited():
                raise LabError(f"there is no cluster: {run.wait().errors()}")
            return None if "committed" in read_events() else "no commit"

        wait_for("the commit", find_wait, timeout=TIMEOUT_S, interval=0.01)
    history.wait_for_height(lab, runner.all_blocks()[-1].height + 3)


def kill_leader(
    runner: ChaosRunner, blocks: ledger.Ledger, round_trip_ms: float, rng: random.Random, kill_options: KillOptions
) -> LeaderKill:
    """Kill the leader at a random time between the arrival of its block and the arrival of the acknowledgement."""
    lab, successor = runner.lab, ""
    unit = f"{lab.layout.unit}.service"
    interventions = _count_interventions(lab)
    with contextlib.ExitStack() as conditions:
        conditions.enter_context(follow_leader(lab))
        conditions.enter_context(delay.between_hosts(lab, round_trip_ms / 2000))
        leader = lab.host(_wait_for_stable_leader(lab))
        conditions.enter_context(slow_disk.delay_fsync(lab, kill_options.disk_s))
        node = machine.pids(leader, unit)
        logs = {host: ledger.raft_log(lab, host) for host in lab.hosts if host != leader}
        height = _wait_for_next_block(list(logs.values()))
        time.sleep(rng.uniform(0, round_trip_ms / 2000 + kill_options.disk_s))
        _kill(node)
        if kill_options.restarts:
            holder = max(logs, key=lambda host: _newest_block(logs[host]))
            _kill(machine.pids(holder, unit))
            successor = holder.name if _request_election(lab, holder) else ""
        history.wait_for_height(lab, height + 3, timeout=120)
    follower = next(host for host in lab.hosts if host != leader)
    downtime = history.max_block_gap_s(lab, follower, height - 1)
    observers = [*lab.hosts, *_full_nodes(lab)]
    history.wait_for_height(lab, height + 1, observers)
    tip = min(history.height(lab, host) or 0 for host in observers)
    problems = history.disagreements(lab, max(1, height - 5), tip, observers) + history.find_double_signing(lab)
    problems += blocks.find_second_blocks(height - 5)
    if problems or downtime > _SLOW_S:
        runner.keep_logs(f"{round_trip_ms:g}-{height}")
    return LeaderKill(
        round_trip_ms, leader.name, height, _count_interventions(lab) - interventions, downtime, problems, successor
    )


def _full_nodes(lab: Settings) -> list[Host]:
    """Return the full node outside the cluster, if the lab has one."""
    return [host for host in lab.all_hosts[lab.size : lab.size + 1] if machine.is_on(host)]


def _kill(pids: Iterable[int]) -> None:
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)


def _request_election(lab: Settings, host: Host) -> bool:
    """Make a member stand for election as soon as its node has restarted and a quorum is listening."""
    port = lab.layout.ports["raft"]
    voters = [(other.address, port) for other in lab.hosts if other != host]
    # Only members can reach the Raft ports.
    with network.inside(host.netns_path):
        return election.lead((host.address, port), voters)


def _wait_for_stable_leader(lab: Settings) -> str:
    """Return the leader once all members have been within _MAX_LAG blocks of each other for _STABLE_S."""
    since, leader = time.monotonic(), ""

    def instability() -> str | None:
        nonlocal since, leader
        heights, leading = [history.height(lab, host) for host in lab.hosts], history.leaders(lab)
        known = [height for height in heights if height is not None]
        if leading != [leader] or len(known) < len(heights) or max(known) - min(known) > _MAX_LAG:
            since, leader = time.monotonic(), next(iter(leading), "")
        return None if leader and time.monotonic() - since >= _STABLE_S else f"heights {heights}, leaders {leading}"

    wait_for("a calm cluster", instability, timeout=90, interval=0.1)
    return leader


def _newest_block(log: TrustedPath) -> int:
    try:
        return raft_store.newest_block(log)
    except raft_store.RaftStoreError:  # a page is being written
        return 0


def _wait_for_next_block(logs: Sequence[TrustedPath]) -> int:
    """Wait for the next block in one of these Raft logs, and return its height."""

    def newest() -> int:
        return max(map(_newest_block, logs))

    before = newest()
    wait_for("a block", lambda: None if newest() > before else "none", timeout=30, interval=0.001)
    return newest()


def _count_interventions(lab: Settings) -> int:
    """Count how often the guards have logged that their member is missing a block."""
    return sum(guard.read_warnings(lab, host).count(_INTERVENTION_MESSAGE) for host in lab.hosts)


def print_cpu_use(lab: Settings) -> None:
    """Print the CPU time of each member's node, guard and watch service, under traffic and without a fault."""
    leader = _wait_for_stable_leader(lab)
    units = [f"{prefix}{lab.layout.unit}.service" for prefix in ("", "evnode-guard-", "evnode-watch-")]

    def read_ticks(host: Host, unit: str) -> int:
        return sum(int(ticks) for pid in machine.pids(host, unit) for ticks in stat_fields(f"/proc/{pid}/stat")[11:13])

    with follow_leader(lab):
        before = {(host, unit): read_ticks(host, unit) for host in lab.hosts for unit in units}
        time.sleep(_CPU_SAMPLE_S)
        ticks = {key: read_ticks(*key) - earlier for key, earlier in before.items()}
    for host in lab.hosts:
        node, guarding, watch = (ticks[host, unit] / os.sysconf("SC_CLK_TCK") / _CPU_SAMPLE_S for unit in units)
        role = "leader" if host.name == leader else "follower"
        print(f"CPU of a {role}: node {node:.1%}, guard {guarding:.1%}, watch service {watch:.1%}", flush=True)


def main(argv: Sequence[str] | None = None) -> int:
    """Kill leaders at every round-trip time, and return 0 if no height was signed twice."""
    parser = argparse.ArgumentParser(prog="python -m lab.chaos.leaders", description=__doc__)
    parser.add_argument("--kills", type=int, default=20, help="kills for each RTT (N)")
    parser.add_argument("--trips", default=",".join(f"{rtt:g}" for rtt in ROUND_TRIPS_MS), help="RTTs in ms")
    parser.add_argument("--block-ms", type=int, default=1000, help="the chain's block time (BLOCK_MS)")
    parser.add_argument("--members", type=int, choices=(3, 5), default=MEMBERS, help="5 needs LAB_HOSTS=5")
    parser.add_argument("--disk-ms", type=float, default=0, help="delay added to each fsync")
    parser.add_argument("--restarts", action="store_true", help="the next leader stands right after its own restart")
    parser.add_argument(
        "--unfinalized",
        action="store_true",
        help="kill the controller right after the commit",
    )
    parser.add_argument("--seed", type=int, default=0)
    options = parser.parse_args(argv)
    rtts, rng = [float(word) for word in options.trips.split(",")], random.Random(options.seed)
    kill_options = KillOptions(options.disk_ms / 1000, options.restarts)

    blocks: ledger.Ledger

    def begin(runner: ChaosRunner) -> None:
        nonlocal blocks
        prepare(runner, options.block_ms, options.members, is_finalized=not options.unfinalized)
        blocks = ledger.Ledger(runner.lab)
        print_cpu_use(runner.lab)

    def case(runner: ChaosRunner, number: int) -> LeaderKill:
        return kill_leader(runner, blocks, rtts[(number - 1) // options.kills], rng, kill_options)

    kills = repeat(OUTPUT_DIR, begin, options.kills * len(rtts), case)
    for rtt in rtts:
        at_rtt = [kill for kill in kills if kill.round_trip_ms == rtt]
        downtimes = [kill.downtime_s for kill in at_rtt]
        failed, interventions = (
            sum(map(bool, found))
            for found in zip(*((kill.problems, kill.interventions) for kill in at_rtt), strict=True)
        )
        print(f"{rtt:g} ms: {len(at_rtt)} leaders killed, {failed} not ok; {interventions} guard interventions")
        print(f"  no block for {statistics.median(downtimes):.1f} s at the median, {max(downtimes):.1f} s at most")
    return 1 if any(kill.problems for kill in kills) else 0


if __name__ == "__main__":
    sys.exit(main())
