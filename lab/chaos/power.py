# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`python -m lab.chaos.power`: cut the power of all members again and again, with the loss of unflushed data."""

from __future__ import annotations

import argparse
import os
import random
import statistics
import sys
from collections.abc import Sequence

from lab import chain, fleet
from lab.chaos.runner import ChaosRunner, repeat
from lab.errors import LabError
from lab.settings import CHECKOUT, from_environment
from lab.testkit import power
from lab.testkit.ledger import Ledger


def main(argv: Sequence[str] | None = None) -> int:
    """Return 0 if the chain has continued by itself after every power loss, with every block that it had served."""
    parser = argparse.ArgumentParser(prog="python -m lab.chaos.power", description=__doc__)
    parser.add_argument("--losses", type=int, default=20, help="power losses (N)")
    parser.add_argument("--block-ms", type=int, default=1000, help="the chain's block time (BLOCK_MS)")
    parser.add_argument("--seed", type=int, default=0)
    options = parser.parse_args(argv)
    os.environ["LAB_DISK"] = "loop"
    lab, rng = from_environment(), random.Random(options.seed)
    ledger = Ledger(lab)

    def prepare(runner: ChaosRunner) -> None:
        nonlocal ledger
        fleet.down(lab)
        chain.up(lab, {"node.block_time": f"{options.block_ms}ms"})
        ledger = Ledger(lab)
        migrated = runner.play("migration", "--skip-tags", "preflight,plan", "-e", "evnode_follow_timeout=0")
        if migrated.code != 0:
            raise LabError(f"there is no cluster: {migrated.errors()}")

    def case(runner: ChaosRunner, number: int) -> power.PowerLoss:
        loss = power.lose_power(lab, ledger, rng.random())
        if loss.problems:
            runner.keep_logs(str(number))
            runner.play(f"{number}-status", "--tags", "status")
            prepare(runner)
        return loss

    losses = repeat(CHECKOUT / "build" / "power" / lab.name, prepare, options.losses, case)
    downtimes = [loss.downtime_s for loss in losses if loss.downtime_s is not None]
    print(f"{len(losses)} power losses, {sum(bool(loss.problems) for loss in losses)} not ok")
    if downtimes:
        median, longest = statistics.median(downtimes), max(downtimes)
        print(f"  a new block {median:.1f} s after power-on at the median, {longest:.1f} s at most")
    return 1 if any(loss.problems for loss in losses) else 0


if __name__ == "__main__":
    sys.exit(main())
