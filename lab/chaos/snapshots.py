# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`python -m lab.chaos.snapshots`: elect a member whose store lacks the blocks of a Raft snapshot that it was sent."""

from __future__ import annotations

import argparse
import sys
import time
from collections.abc import Sequence
from typing import NamedTuple

from lab import chain, fleet, machine
from lab.chaos import leaders
from lab.chaos.runner import ChaosRunner, repeat
from lab.errors import LabError
from lab.settings import CHECKOUT, Settings
from lab.testkit import guard, history, snapshot_gap
from lab.testkit.clients import follow_leader
from lab.testkit.ledger import Ledger

_SAVE = "gap"
_NEW_BLOCKS = 3


class Election(NamedTuple):
    seconds: float
    problems: Sequence[str]

    def __str__(self) -> str:
        return f"{_NEW_BLOCKS} new blocks after {self.seconds:.1f} s: {'; '.join(self.problems) or 'ok'}"


def save_gap(lab: Settings) -> snapshot_gap.Gap:
    """Create the gap once, because a real node takes minutes until its next snapshot."""
    with follow_leader(lab):
        gap = snapshot_gap.create(lab)
    for host in lab.hosts:
        machine.execute(host, ["systemctl", "disable", f"{lab.layout.unit}.service"])
    fleet.run_on_each(lab.hosts, machine.power_cut)
    fleet.save(lab, _SAVE)
    return gap


def elect(lab: Settings, gap: snapshot_gap.Gap) -> Election:
    """The third member stays down, so the chain can continue only with the member that has the gap."""
    problems, began = [], time.monotonic()
    with follow_leader(lab):
        snapshot_gap.elect(lab, gap)
        try:
            history.wait_for_height(lab, gap.height + _NEW_BLOCKS, [gap.member, gap.voter], timeout=120)
        except LabError as error:
            problems.append(str(error))
    seconds = time.monotonic() - began
    problems += Ledger(lab).find_second_blocks(gap.stored) + history.find_double_signing(lab)
    if f"block {gap.height}. The node was killed" not in guard.read_warnings(lab, gap.member):
        problems.append(f"the guard of {gap.member.name} did not intervene")
    return Election(seconds, problems)


def main(argv: Sequence[str] | None = None) -> int:
    """Return 0 if no height was signed twice, and the chain has resumed by itself each time."""
    parser = argparse.ArgumentParser(prog="python -m lab.chaos.snapshots", description=__doc__)
    parser.add_argument("--elections", type=int, default=5, help="elections (N)")
    parser.add_argument("--block-ms", type=int, default=1000, help="the chain's block time (BLOCK_MS)")
    options = parser.parse_args(argv)
    gap: snapshot_gap.Gap

    def prepare(runner: ChaosRunner) -> None:
        nonlocal gap
        leaders.prepare(runner, options.block_ms)
        print("Waiting for a Raft snapshot, for up to four minutes.", flush=True)
        gap = save_gap(runner.lab)

    def case(runner: ChaosRunner, number: int) -> Election:
        chain.restore(runner.lab, _SAVE)
        election = elect(runner.lab, gap)
        runner.keep_logs(str(number))
        return election

    elections = repeat(CHECKOUT / "build" / "snapshots", prepare, options.elections, case)
    return 1 if any(election.problems for election in elections) else 0


if __name__ == "__main__":
    sys.exit(main())
