# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`python -m lab.chaos`: run cases in parallel labs, print a line as each finishes, and a table at the end.

START=restarted,led and FAULT=stall,overload select starting points and faults. Without a count, the controller is
killed once at each injection point. The results, and the logs of failed cases, are in build/chaos.
"""

from __future__ import annotations

import argparse
import concurrent.futures
import json
import multiprocessing
import os
import shutil
import statistics
import sys
from collections.abc import Sequence
from itertools import count, islice
from pathlib import Path

from lab import fleet
from lab.chaos import runner
from lab.chaos.cases import CONTROLLER, FAULTS, STARTS, TRIGGERS, Row, combinations, draw, table
from lab.network import parallel_labs
from lab.settings import CHECKOUT, Settings, from_environment
from lab.shell import exit_on_sigterm

OUTPUT_DIR = CHECKOUT / "build" / "chaos"


def _write(rows: Sequence[Row], path: Path) -> None:
    records = [{**row._asdict(), "case": {**row.case._asdict(), "place": row.case.trigger._asdict()}} for row in rows]
    path.write_text(json.dumps(records, indent=1) + "\n", encoding="utf-8")


def summary(rows: Sequence[Row]) -> str:
    """Summarize the number of cases, their end states and the violations."""
    bad = sorted(row.case.seed for row in rows if row.problems)
    ends = {ended: sum(1 for row in rows if row.ended == ended) for ended in sorted({row.ended for row in rows})}
    downtimes = [row.downtime_s for row in rows if row.case.trigger.start == "cluster" and row.downtime_s is not None]
    parts = [f"{len(rows)} cases ({', '.join(f'{number} {ended}' for ended, number in ends.items())})"]
    if downtimes:
        parts.append(f"rollbacks hit by a fault: {statistics.median(downtimes):.1f} s without a block at the median")
    parts.append(f"{len(bad)} with a violation{f': seeds {bad}' if bad else ''}")
    return "; ".join(parts)


def main(argv: Sequence[str] | None = None) -> int:
    """Run the cases of a range of seeds, and return 0 if no invariant was violated."""
    parser = argparse.ArgumentParser(prog="python -m lab.chaos", description=__doc__)
    parser.add_argument("--cases", type=int, default=len(TRIGGERS), help="number of cases (N)")
    parser.add_argument("--seed", type=int, default=int(os.environ.get("SEED") or 0), help="of the first case (SEED)")
    parser.add_argument("--labs", type=int, default=int(os.environ.get("LABS") or 2), help="parallel labs (LABS)")
    parser.add_argument("--start", default=os.environ.get("START") or "", help="only these starting states (START)")
    parser.add_argument("--fault", default=os.environ.get("FAULT") or "", help="only these faults (FAULT)")
    options = parser.parse_args(argv)
    starts = options.start.split(",") if options.start else STARTS
    if not set(starts) <= set(STARTS):
        parser.error(f"expected --start to name some of {', '.join(STARTS)}, found {options.start}")
    known = (CONTROLLER, *FAULTS)
    kinds = options.fault.split(",") if options.fault else known
    if not set(kinds) <= set(known):
        parser.error(f"expected --fault to name some of {', '.join(known)}, found {options.fault}")
    cases = map(draw, count(options.seed))
    matching = (case.seed for case in cases if case.trigger.start in starts and case.fault in kinds)
    seeds = list(islice(matching, options.cases))
    shutil.rmtree(OUTPUT_DIR, ignore_errors=True)
    OUTPUT_DIR.mkdir(parents=True)
    print(f"{len(seeds)} of {combinations()} combinations of trigger, fault and victims", flush=True)
    context = multiprocessing.get_context("spawn")
    free: multiprocessing.SimpleQueue[tuple[Settings, Path]] = context.SimpleQueue()
    fleet.remove_abandoned()  # frees their networks
    # Do not start more labs than there are cases.
    labs = parallel_labs(from_environment(), min(options.labs, len(seeds)))
    for lab in labs:
        free.put((lab, OUTPUT_DIR / lab.name))
    rows: list[Row] = []
    exit_on_sigterm()
    with fleet.temporary(*labs):
        try:
            pool = concurrent.futures.ProcessPoolExecutor(len(labs), context, runner.init_worker, (free,))
            for future in concurrent.futures.as_completed(
                [pool.submit(runner.run_in_worker, draw(seed)) for seed in seeds]
            ):
                rows.append(future.result())
                print(table(rows[-1:]), flush=True)
                _write(rows, OUTPUT_DIR / "result.json")
            pool.shutdown()
        finally:
            # Workers are left only if this run was interrupted.
            for process in multiprocessing.active_children():
                process.terminate()
                process.join(30)
            print(f"\n{table(rows)}\n\n{summary(rows)}", flush=True)
    return 1 if len(rows) < len(seeds) or any(row.problems for row in rows) else 0


if __name__ == "__main__":
    sys.exit(main())
