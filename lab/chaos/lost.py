# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`python -m lab.chaos.lost`: boot a member whose Raft directory, block store or execution data is empty or old."""

from __future__ import annotations

import argparse
import sys
from collections.abc import Sequence

from lab import chain, execution, fleet
from lab.chaos.runner import ChaosRunner, repeat
from lab.errors import LabError
from lab.settings import CHECKOUT, from_environment
from lab.testkit import lost_state
from lab.testkit.ledger import Ledger

_PARTS = {"raft": lost_state.RAFT, "store": lost_state.STORE, "execution": lost_state.EXECUTION}


def main(argv: Sequence[str] | None = None) -> int:
    """Return 0 if no height has got a second block, and the printed remedies have made the cluster healthy again."""
    parser = argparse.ArgumentParser(prog="python -m lab.chaos.lost", description=__doc__)
    parser.add_argument("--losses", type=int, help="how many losses, in turn (N). Default: each kind once")
    parser.add_argument("--part", choices=list(_PARTS), action="append", help="only this part of the state")
    parser.add_argument("--only-empty", action="store_true", help="no older copies")
    options = parser.parse_args(argv)
    parts = options.part or [part for part in _PARTS if part != "execution" or execution.is_enabled()]
    copies = [False] if options.only_empty else [False, True]
    kinds = [lost_state.Loss(_PARTS[part], is_older_copy) for part in parts for is_older_copy in copies]
    lab = from_environment()
    ledger = Ledger(lab)

    def prepare(runner: ChaosRunner) -> None:
        nonlocal ledger
        fleet.down(lab)
        chain.up(lab)
        ledger = Ledger(lab)
        migrated = runner.play("migration", "--skip-tags", "preflight,plan")
        if migrated.code != 0:
            raise LabError(f"there is no cluster: {migrated.errors()}")

    def case(runner: ChaosRunner, number: int) -> lost_state.Result:
        result = lost_state.lose_state(lab, runner.controller, ledger, kinds[(number - 1) % len(kinds)])
        if result.problems:
            runner.keep_logs(str(number))
            prepare(runner)
        return result

    results = repeat(CHECKOUT / "build" / "lost" / lab.name, prepare, options.losses or len(kinds), case)
    failed = sum(bool(result.problems) for result in results)
    print(f"{len(results)} losses of state, {failed} not ok")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
