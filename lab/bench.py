# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`python -m lab.bench`: measure the run time and the downtime of the collection's commands.

`--against` also measures an older commit of this repository. It alternates with the working tree in the same lab,
because the speed of a machine changes within minutes.
"""

from __future__ import annotations

import argparse
import json
import os
import random
import shutil
import statistics
import subprocess
import sys
import time
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

import yaml

from lab import chain, fleet, machine
from lab.errors import LabError
from lab.settings import CHECKOUT, Settings, from_environment
from lab.testkit import history
from lab.testkit.playbook import EXAMPLE_SETTINGS, Controller

OUTPUT_DIR = CHECKOUT / "build" / "bench"
TODAY = "today"

# The commands that are timed on one chain, in this order.
COMMANDS: Mapping[str, Sequence[str]] = {
    "preflight": ["--tags", "preflight"],
    "migration": [],
    "second run": [],
    "status": ["--tags", "status"],
    "rollback": ["--tags", "rollback"],
}
BASELINE, CUTOVER, ROLLBACK = "restart downtime", "cutover downtime", "rollback downtime"


def export_tree(revision: str) -> Path:
    """Return a copy of this repository at a commit."""
    directory = OUTPUT_DIR / "trees" / revision
    if not directory.exists():
        archive = subprocess.run(["git", "archive", revision], cwd=CHECKOUT, capture_output=True, check=False)
        if archive.returncode:
            error = archive.stderr.decode(errors="replace").strip()
            raise LabError(f"cannot export {revision}: {error}. In a shallow clone, run `git fetch --unshallow`")
        directory.mkdir(parents=True)
        subprocess.run(["tar", "--extract", "--directory", directory], input=archive.stdout, check=True)
    return directory


def read_cpu_seconds() -> float:
    """Return the CPU time that this machine has used since it booted: for the controller, the modules and the nodes."""
    columns = Path("/proc/stat").read_text(encoding="ascii").split()[1:8]
    user, nice, system, _idle, _iowait, irq, softirq = map(int, columns)
    return (user + nice + system + irq + softirq) / os.sysconf("SC_CLK_TCK")


def start_chain(lab: Settings, source: Path, directory: Path) -> Controller:
    """Start a new chain, and return a controller with the collection in `source` and the example inventory."""
    fleet.down(lab)
    chain.up(lab)
    shutil.rmtree(directory, ignore_errors=True)
    settings = yaml.safe_load(EXAMPLE_SETTINGS.read_text(encoding="utf-8"))
    return Controller(lab, directory, cwd=source, collections=source / "collections", settings=settings)


def measure_restart(lab: Settings) -> float:
    """Return the downtime of `systemctl restart` on the single sequencer, at a random point of the block interval."""
    host = lab.hosts[0]
    before = chain.wait_for_blocks(lab, host, above=2)
    time.sleep(random.uniform(0, history.max_block_gap_s(lab, host, before - 1)))
    machine.execute(host, ["systemctl", "restart", lab.layout.unit])
    chain.wait_for_blocks(lab, host, above=chain.wait_for_blocks(lab, host, above=before))
    return history.max_block_gap_s(lab, host, before)


def measure(lab: Settings, source: Path, directory: Path) -> dict[str, float]:
    """Time every command on a new chain, with the example inventory.

    Raise LabError if one fails or leaves the chain inconsistent.
    """
    controller = start_chain(lab, source, directory)
    first, seconds = lab.hosts[0], {BASELINE: measure_restart(lab)}
    for name, arguments in COMMANDS.items():
        before = history.height(lab, first) or 1
        cpu_before = read_cpu_seconds()
        outcome = controller.run(name.replace(" ", "-"), *arguments)
        if outcome.code or (name == "second run" and outcome.count("changed")):
            raise LabError(f"{name}: {outcome.errors(6) if outcome.code else 'it changed something'}")
        seconds[name] = outcome.seconds
        seconds[f"{name}, CPU"] = read_cpu_seconds() - cpu_before
        if name == "migration":
            receipt = history.receipt(lab, first)
            problems = history.cluster_problems(lab, receipt["n"], receipt["hash"])
            seconds[CUTOVER] = history.max_block_gap_s(lab, lab.hosts[1], before)
        elif name == "rollback":
            problems = history.single_problems(lab, history.blocks(lab, first, 1, before), cluster=True)
            seconds[ROLLBACK] = history.max_block_gap_s(lab, first, before)
        else:
            problems = []
        if problems:
            raise LabError(f"{name}: {'; '.join(problems)}")
    return seconds


def format_run(seconds: Mapping[str, float]) -> str:
    """Format the figures of one run on one line."""
    return "; ".join(f"{name} {value:.1f}" for name, value in seconds.items())


def table(runs: Mapping[str, Sequence[Mapping[str, float]]]) -> str:
    """Format the median, minimum and maximum of each figure in seconds, and the ratio of the medians of two trees."""
    measured = {source: results for source, results in runs.items() if results}
    lines = [f"{'seconds':<22}" + "".join(f"{source:>12}  (min-max)    " for source in measured)]
    for name in dict.fromkeys(name for results in measured.values() for name in results[0]):
        medians, cells = [], ""
        for results in measured.values():
            values = [result[name] for result in results]
            medians.append(statistics.median(values))
            cells += f"{medians[-1]:>12.2f}  ({min(values):.1f}-{max(values):.1f})".ljust(27)
        ratio = f"  x {medians[0] / medians[1]:.2f}" if len(medians) == 2 else ""
        lines.append(f"{name:<22}{cells}{ratio}".rstrip())
    return "\n".join(lines)


def find_sources(against: str) -> dict[str, Path]:
    """Return the trees to measure, by name."""
    return {TODAY: CHECKOUT, **({against: export_tree(against)} if against else {})}


def run(lab: Settings, sources: Mapping[str, Path], turns: Iterable[int]) -> int:
    """Measure all sources in turn, print the results, and return the number of failed runs."""
    runs: dict[str, list[dict[str, float]]] = {source: [] for source in sources}
    failed = 0
    for turn in turns:
        for source, path in sources.items():
            try:
                runs[source].append(measure(lab, path, OUTPUT_DIR / f"{turn:02}-{source}"))
            except LabError as error:
                failed += 1
                print(f"{turn} {source}: FAILED: {error}", flush=True)
            else:
                print(f"{turn} {source}: {format_run(runs[source][-1])}", flush=True)
            (OUTPUT_DIR / "result.json").write_text(json.dumps(runs, indent=1) + "\n", encoding="utf-8")
    print(f"\n{table(runs)}\n{failed} runs failed; {OUTPUT_DIR / 'result.json'}", flush=True)
    return failed


def main(argv: Sequence[str] | None = None) -> int:
    """Return 0 if every run succeeded."""
    parser = argparse.ArgumentParser(prog="python -m lab.bench", description=__doc__)
    parser.add_argument("--runs", type=int, default=5, help="number of runs (N)")
    parser.add_argument("--against", default="", help="a commit to compare with (AGAINST)")
    options = parser.parse_args(argv)
    try:
        OUTPUT_DIR.mkdir(parents=True, exist_ok=True)
        sources = find_sources(options.against)
        lab = from_environment()
        with fleet.exclusive(lab), fleet.temporary(lab):
            return 1 if run(lab, sources, range(1, options.runs + 1)) else 0
    except LabError as error:
        print(f"bench: {error}", file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main())
