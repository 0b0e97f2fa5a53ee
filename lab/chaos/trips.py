# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`python -m lab.chaos.trips`: migrate one chain and roll it back repeatedly, without faults."""

from __future__ import annotations

import argparse
import statistics
import sys
import time
from collections.abc import Sequence
from typing import NamedTuple

from lab.chaos.runner import FINISH, ROLLBACK, ChaosRunner, repeat
from lab.rpc import Block
from lab.settings import CHECKOUT
from lab.testkit import history

OUTPUT_DIR = CHECKOUT / "build" / "trips"


class Trip(NamedTuple):
    """A migration and its rollback: the last block before each, the downtime of each in seconds, and any problems."""

    heights: tuple[int, int]
    downtimes_s: tuple[float, float]
    seconds: float
    problems: Sequence[str]

    def __str__(self) -> str:
        migration, rollback = (
            f"{direction} at {height}: {downtime:.2f} s without a block"
            for direction, height, downtime in zip(("there", "back"), self.heights, self.downtimes_s, strict=True)
        )
        return f"{migration}, {rollback}, {self.seconds:.0f} s in all: {'; '.join(self.problems) or 'ok'}"


def run_round_trip(runner: ChaosRunner, number: int, known: list[Block]) -> Trip:
    """Migrate and roll back once. The blocks in `known` must not change, and new blocks are added to it."""
    begin = time.monotonic()
    lab, problems = runner.lab, []
    known[:] = known or runner.all_blocks()
    heights, downtimes = [known[-1].height], []
    migration = runner.play(f"{number}-there", *FINISH["staged"])
    if migration.code != 0:
        problems.append(migration.errors(6))
    else:
        receipt = history.receipt(lab, lab.hosts[0])
        problems += history.cluster_problems(lab, receipt["n"], receipt["hash"])
    downtimes.append(history.max_block_gap_s(lab, lab.hosts[1], known[-1].height))
    cluster_blocks = runner.all_blocks()
    heights.append(cluster_blocks[-1].height)
    rollback = runner.play(f"{number}-back", *ROLLBACK)
    problems += (
        [rollback.errors(6)] if rollback.code != 0 else history.single_problems(lab, cluster_blocks, cluster=True)
    )
    problems += [
        f"block {old.height} has changed" for old, now in zip(known, cluster_blocks, strict=False) if old != now
    ]
    downtimes.append(history.max_block_gap_s(lab, lab.hosts[0], cluster_blocks[-1].height))
    known[:] = runner.all_blocks()
    return Trip((heights[0], heights[1]), (downtimes[0], downtimes[1]), time.monotonic() - begin, problems)


def main(argv: Sequence[str] | None = None) -> int:
    """Migrate and roll back repeatedly, and return 0 if the chain never forked."""
    parser = argparse.ArgumentParser(prog="python -m lab.chaos.trips", description=__doc__)
    parser.add_argument("--trips", type=int, default=10, help="number of round trips (N)")
    options = parser.parse_args(argv)
    known: list[Block] = []
    trips = repeat(
        OUTPUT_DIR,
        lambda runner: runner.start_from("staged"),
        options.trips,
        lambda runner, number: run_round_trip(runner, number, known),
    )
    migration, rollback = (statistics.median(trip.downtimes_s[direction] for trip in trips) for direction in (0, 1))
    failed = sum(1 for trip in trips if trip.problems)
    print(f"{len(trips)} trips, {failed} not ok; median pause {migration:.2f} s there, {rollback:.2f} s back")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
