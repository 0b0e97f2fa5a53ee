# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`python -m lab.chaos.trips`: migrate one chain and roll it back repeatedly, under traffic and without faults."""

from __future__ import annotations

import argparse
import statistics
import sys
import time
from collections.abc import Sequence
from typing import NamedTuple

from lab import chain, delay, fleet, machine
from lab.chaos.runner import FINISH, ROLLBACK, RUN, ChaosRunner, repeat
from lab.errors import LabError
from lab.settings import CHECKOUT, Host, Settings, from_environment
from lab.testkit import history
from lab.testkit.clients import Client
from lab.testkit.ledger import Ledger

OUTPUT_DIR = CHECKOUT / "build" / "trips"
_BACKGROUND_INTERVAL_S = 5.0


class Handover(NamedTuple):
    """The outcome of a migration or a rollback. Only a committed one has a last block and a downtime."""

    outcome: str = "not started"
    height: int = 0
    downtime_s: float = 0.0
    restarts: int = 0
    """How often a node was restarted to fetch the last block."""

    def __str__(self) -> str:
        if self.outcome != "committed":
            return self.outcome
        restarts = f" ({self.restarts} restarts to fetch it)" if self.restarts else ""
        return f"{self.downtime_s:.2f} s after block {self.height}{restarts}"


class Trip(NamedTuple):
    """A migration and its rollback."""

    migration: Handover
    rollback: Handover
    seconds: float
    problems: Sequence[str]

    def __str__(self) -> str:
        result = "; ".join(self.problems) or "ok"
        return f"migration {self.migration}, rollback {self.rollback}, {self.seconds:.0f} s in all: {result}"


def prepare(runner: ChaosRunner, block_ms: int) -> None:
    """Start a chain, and prepare the other hosts for the cutover."""
    fleet.down(runner.lab)
    chain.up(runner.lab, {"node.block_time": f"{block_ms}ms"})
    outcome = runner.play("prepare", *RUN["single"])
    if outcome.code != 0:
        raise LabError(f"the joiners could not be prepared: {outcome.errors()}")


def _light_traffic(lab: Settings) -> Client:
    """Send transactions to node-1: ten a second while it runs a handover, and a few in between.

    Every header of testapp contains its whole state, which has an entry for each height at which a key was written.
    Steady traffic would slow the nodes down within minutes, even with few keys.
    """
    host, sent_at = lab.hosts[0], 0.0
    handover_unit = machine.root(host) / "etc/systemd/system" / history.handover_unit(lab)

    def choose_host() -> Host | None:
        nonlocal sent_at
        if not handover_unit.exists() and time.monotonic() - sent_at < _BACKGROUND_INTERVAL_S:
            return None
        sent_at = time.monotonic()
        return host

    return Client(lab, host, 10, choose_host=choose_host)


def _hand_over(runner: ChaosRunner, name: str, arguments: Sequence[str], problems: list[str]) -> Handover:
    """Run a playbook, and measure the downtime of its handover in node-1's block store."""
    lab, host = runner.lab, runner.lab.hosts[0]
    earlier_run = history.receipt(lab, host).get("run")
    outcome = runner.play(name, *arguments)
    if outcome.code != 0:
        problems.append(outcome.errors(6))
    runner.keep_logs(name)
    receipt = history.receipt(lab, host)
    if receipt.get("run") == earlier_run:
        problems.append(f"the run {name} started no handover")
        return Handover()
    if receipt["outcome"] != "committed":
        return Handover(receipt["outcome"])
    n = receipt["n"]
    history.wait_for_height(lab, n + history.PROGRESS_BLOCKS)
    # The cluster may have stalled before its last block, while its members were leaving it.
    downtime_s = max(history.gaps_s(history.blocks(lab, host, n - 1, n + history.PROGRESS_BLOCKS)))
    restarts = sum(history.events(lab, member, run=receipt["run"]).count("refetching") for member in lab.hosts)
    return Handover("committed", n, downtime_s, restarts)


def run_round_trip(runner: ChaosRunner, number: int, ledger: Ledger, *, is_last: bool) -> Trip:
    """Migrate and roll back once. Only the last trip reads the blocks of the earlier ones again."""
    begin, lab, host = time.monotonic(), runner.lab, runner.lab.hosts[0]
    problems: list[str] = []
    first = max(ledger.published, default=1)
    ledger.read_stores([host], first)
    migration, rollback = _hand_over(runner, f"{number}-migration", FINISH["staged"], problems), Handover()
    if migration.outcome == "committed":
        problems += history.cluster_problems(lab, migration.height, history.receipt(lab, host)["hash"], since=first)
    if history.mode(lab, host) == "raft":
        blocks = history.blocks(lab, host, first, history.height(lab, host) or first)
        if not any(block.transactions for block in blocks):
            problems.append("no block has a transaction")
        ledger.read_logs(lab.hosts)  # the rollback deletes them
        rollback = _hand_over(runner, f"{number}-rollback", ROLLBACK, problems)
        if rollback.outcome == "committed":
            problems += history.single_problems(lab, blocks, cluster=True)
    ledger.read_stores(lab.hosts, 1 if is_last else first)
    ledger.read_da()
    return Trip(migration, rollback, time.monotonic() - begin, problems + ledger.describe_second_blocks())


def summarize(handovers: Sequence[Handover]) -> str:
    """Describe the outcomes and the downtimes of handovers."""
    downtimes = [handover.downtime_s for handover in handovers if handover.outcome == "committed"]
    counts = f"{len(downtimes)} committed, {sum(handover.outcome == 'aborted' for handover in handovers)} aborted"
    if not downtimes:
        return counts
    return f"{counts}; downtime: median {statistics.median(downtimes):.2f} s, max {max(downtimes):.2f} s"


def main(argv: Sequence[str] | None = None) -> int:
    """Migrate and roll back repeatedly, and return 0 if every run succeeded and the chain never forked."""
    parser = argparse.ArgumentParser(prog="python -m lab.chaos.trips", description=__doc__)
    parser.add_argument("--trips", type=int, default=10, help="number of round trips (N)")
    parser.add_argument("--block-ms", type=int, default=1000, help="the chain's block time (BLOCK_MS)")
    parser.add_argument("--rtt-ms", type=float, default=0, help="RTT that is added between the hosts")
    options = parser.parse_args(argv)
    ledger = Ledger(from_environment())

    def run_trip(runner: ChaosRunner, number: int) -> Trip:
        with _light_traffic(runner.lab), delay.between_hosts(runner.lab, options.rtt_ms / 2000):
            return run_round_trip(runner, number, ledger, is_last=number == options.trips)

    trips = repeat(OUTPUT_DIR, lambda runner: prepare(runner, options.block_ms), options.trips, run_trip)
    failed = sum(1 for trip in trips if trip.problems)
    print(f"{len(trips)} trips, {failed} not ok")
    print(f"  migrations: {summarize([trip.migration for trip in trips])}")
    print(f"  rollbacks: {summarize([trip.rollback for trip in trips])}")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
