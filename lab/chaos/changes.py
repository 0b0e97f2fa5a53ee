# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`python -m lab.chaos.changes`: change the membership of a running cluster repeatedly, without faults.

The cluster shrinks from five members to three, grows back to five, and a host is replaced under its old name. The old
machine then comes back with all its member state, and the cluster must ignore it.
"""

from __future__ import annotations

import argparse
import shutil
import statistics
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from lab import fleet, machine
from lab.chaos.runner import FINISH, ChaosRunner, repeat
from lab.settings import CHECKOUT
from lab.testkit import history

OUTPUT_DIR = CHECKOUT / "build" / "changes"
KINDS = ("five to three", "three to five", "another machine")
# The number of blocks for which the old machine runs and could do harm.
_STALE_MEMBER_BLOCKS = 10


class Change(NamedTuple):
    """The kind of change, its downtime in seconds, and any problems."""

    kind: str
    downtime_s: float
    problems: Sequence[str]

    def __str__(self) -> str:
        return f"{self.kind}: {self.downtime_s:.2f} s without a block: {'; '.join(self.problems) or 'ok'}"


def change_membership(runner: ChaosRunner, number: int) -> Change:
    """Make the next membership change."""
    kind = KINDS[(number - 1) % len(KINDS)]
    lab, host = runner.lab, runner.lab.hosts[2]
    runner.members = lab.hosts[:3] if kind == "five to three" else lab.hosts
    old = lab.state / "old-disk"
    if kind == "another machine":
        machine.power_cut(host)
        host.upper.rename(old)
        fleet.replace(lab, host)
    blocks = runner.all_blocks()
    outcome = runner.play(f"{number}", *FINISH["members"])
    problems = [outcome.errors(6)] if outcome.code != 0 else []
    problems += history.cluster_problems(lab, blocks[-2].height, history.parent_hash(blocks[-1]), runner.members)
    downtime = history.max_block_gap_s(lab, lab.hosts[0], blocks[-1].height)
    if kind == "another machine":
        problems += _run_old_machine(runner, old)
    now = runner.all_blocks()
    problems += [f"block {was.height} has changed" for was, found in zip(blocks, now, strict=False) if was != found]
    return Change(kind, downtime, problems)


def _run_old_machine(runner: ChaosRunner, old: Path) -> list[str]:
    """Run the old machine in place of the new one for a while, and return any problems that it causes."""
    lab, host = runner.lab, runner.lab.hosts[2]
    others, new = [one for one in lab.hosts if one != host], lab.state / "new-disk"
    machine.power_cut(host)
    host.upper.rename(new)
    old.rename(host.upper)
    fleet.power_on(lab, [host])
    begin = history.height(lab, lab.hosts[0]) or 0
    history.wait_for_height(lab, begin + _STALE_MEMBER_BLOCKS, others)
    problems = history.disagreements(lab, 1, begin + _STALE_MEMBER_BLOCKS, others) + history.find_double_signing(lab)
    if host.name in history.leaders(lab):
        problems.append(f"the old {host.name} leads")
    machine.power_cut(host)
    shutil.rmtree(host.upper)
    new.rename(host.upper)
    fleet.power_on(lab, [host])
    history.wait_for_height(lab, begin + _STALE_MEMBER_BLOCKS + 1, lab.hosts)
    return problems


def main(argv: Sequence[str] | None = None) -> int:
    """Change the membership repeatedly, and return 0 if the chain never forked."""
    parser = argparse.ArgumentParser(prog="python -m lab.chaos.changes", description=__doc__)
    parser.add_argument("--changes", type=int, default=10, help="number of changes (N)")
    options = parser.parse_args(argv)
    changes = repeat(OUTPUT_DIR, lambda runner: runner.start_from("cluster"), options.changes, change_membership)
    failed = sum(1 for one in changes if one.problems)
    print(
        f"{len(changes)} changes, {failed} not ok; median {statistics.median(one.downtime_s for one in changes):.2f} s"
    )
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
