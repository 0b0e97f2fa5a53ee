# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""`python -m lab.suite TARGET ...`: run make targets at the same time, and end with one summary."""

from __future__ import annotations

import argparse
import concurrent.futures
import dataclasses
import os
import re
import subprocess
import sys
import time
from collections.abc import Sequence

from lab import fleet, network
from lab.errors import LabError
from lab.results import Result, exit_code, format_summary
from lab.retries import find_retries
from lab.settings import from_environment

_PYTEST_COUNTS = re.compile(r"^[= ]*(\d+ (?:passed|failed|skipped).*) in [\d.]+s")
_CAUSE = re.compile(r"(?:FAILED|ERROR) (\S.*)")


def find_lab_problem() -> str | None:
    """Boot one host, and return the reason if that fails, as it does in an unprivileged container."""
    try:
        fleet.check_machine()
        fleet.remove_abandoned()
        lab = dataclasses.replace(network.parallel_labs(from_environment(), 1)[0], size=1)
        with fleet.temporary(lab):
            fleet.up(lab)
    except (LabError, OSError) as error:
        return " ".join(str(error).split())
    return None


def _count_tests(lines: Sequence[str]) -> str:
    totals = " ".join(match[1] for match in map(_PYTEST_COUNTS.match, lines) if match)
    counts = {kind: sum(map(int, re.findall(rf"(\d+) {kind}", totals))) for kind in ("passed", "failed", "skipped")}
    return ", ".join(f"{count} {kind}" for kind, count in counts.items() if count)


def run_target(target: str) -> Result:
    begin, lines = time.monotonic(), []
    with subprocess.Popen(
        ["make", target], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace"
    ) as process:
        for line in process.stdout or ():
            print(line, end="", flush=True)
            lines.append(line.rstrip())
    seconds = time.monotonic() - begin
    retries = find_retries("\n".join(lines))
    if process.returncode == 0:
        return Result(target, "passed", seconds, _count_tests(lines), retries=retries)
    cause = [match[1] for match in map(_CAUSE.match, lines) if match]
    if not cause:
        # A linter's findings stand right before the first error of make.
        end = next((number for number, line in enumerate(lines, 1) if ": *** " in line), len(lines))
        cause = lines[:end][-10:]
    return Result(target, "FAILED", seconds, _count_tests(lines), cause, retries)


def main(argv: Sequence[str] | None = None) -> int:
    parser = argparse.ArgumentParser(prog="python -m lab.suite", description=__doc__)
    parser.add_argument("--if-lab", metavar="TARGET", help="skip it if no lab boots here; with CI set, that fails")
    parser.add_argument("--first", metavar="TARGET", help="run it before the others; without CI, a failure skips them")
    parser.add_argument("targets", nargs="+")
    options, begin = parser.parse_args(argv), time.monotonic()
    results = [run_target(options.first)] if options.first else []
    # A developer can fix it and resume, but a CI run has to report every failure.
    if exit_code(results) and not os.environ.get("CI"):
        results += [Result(target, "skipped", remark=f"{options.first} has failed") for target in options.targets]
    else:
        results += _run_together(options.targets, options.if_lab)
    skipped = "".join(f", WITHOUT {result.name}" for result in results if result.outcome == "skipped")
    outcome = "FAILED" if exit_code(results) else "Passed"
    print(f"\n--- Summary\n{format_summary(results)}\n{outcome} in {time.monotonic() - begin:.0f} s{skipped}.")
    return exit_code(results)


def _run_together(targets: Sequence[str], lab_target: str | None) -> list[Result]:
    with concurrent.futures.ThreadPoolExecutor(len(targets)) as pool:
        others = pool.map(run_target, targets)
        results = [_run_in_lab(lab_target)] if lab_target else []
        return [*results, *others]


def _run_in_lab(target: str) -> Result:
    problem = find_lab_problem()
    if problem is None:
        return run_target(target)
    if os.environ.get("CI"):
        return Result(target, "FAILED", cause=[f"CI must not skip it, but no lab boots here: {problem}"])
    return Result(target, "skipped", remark=f"no lab boots here: {problem}")


if __name__ == "__main__":
    sys.exit(main())
