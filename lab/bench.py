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
from collections.abc import Collection, Iterable, Mapping, Sequence
from pathlib import Path

from lab import chain, fleet, machine
from lab.bench_floor import count_module_calls, time_pings
from lab.errors import LabError
from lab.settings import CHECKOUT, Settings, from_environment
from lab.testkit import history, power
from lab.testkit.playbook import RELEASED_SETTINGS, Controller

OUTPUT_DIR = CHECKOUT / "build" / "bench"
TODAY = "today"

# The commands that are timed on one chain, in this order. `measure` fills in the values in braces.
COMMANDS: Mapping[str, str] = {
    "preflight": "--tags preflight",
    "plan": "--tags plan",
    "migration": "",
    "second run": "",
    "status": "--tags status",
    "verify": "--tags verify",
    "repair": "--tags repair",
    "lead": "--tags lead -e evnode_leader={follower}",
    "restart": "--tags restart -e evnode_restart=all",
    "maintenance": "--tags maintenance -e evnode_maintenance={follower}",
    "end of maintenance": "--tags resume -e evnode_maintenance={follower}",
    "backup": "--tags backup -e evnode_backup_secrets=false",
    "rotate": "--tags rotate -e evnode_new_passphrase_file={passphrase_file}",
    "rebuild": "--tags rebuild -e evnode_rebuild={follower}",
    "drill": "--tags drill",
    "halt": "--tags halt -e evnode_halt={chain_id}",
    "end of halt": "--tags resume -e evnode_halt={chain_id}",
    "rollback": "--tags rollback",
    "remove": "--tags remove",
}
BASELINE = "restart downtime"
_WITH_DOWNTIME = ("migration", "lead", "restart", "rollback")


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
    """Start a new chain, and return a controller with the collection in `source`."""
    fleet.down(lab)
    chain.up(lab)
    shutil.rmtree(directory, ignore_errors=True)
    return Controller(lab, directory, cwd=source, collections=source / "collections", settings=RELEASED_SETTINGS)


def measure_restart(lab: Settings) -> float:
    """Return the downtime of `systemctl restart` on the single sequencer, at a random point of the block interval."""
    host = lab.hosts[0]
    before = chain.wait_for_blocks(lab, host, above=2)
    time.sleep(random.uniform(0, history.max_block_gap_s(lab, host, before - 1)))
    machine.execute(host, ["systemctl", "restart", lab.layout.unit])
    chain.wait_for_blocks(lab, host, above=chain.wait_for_blocks(lab, host, above=before))
    return history.max_block_gap_s(lab, host, before)


def measure(lab: Settings, source: Path, directory: Path, names: Collection[str]) -> dict[str, float]:
    """Time these commands on a new chain, with the example inventory.

    Raise LabError if one fails or leaves the chain inconsistent.
    """
    controller = start_chain(lab, source, directory)
    passphrase_file = directory / "new-passphrase"
    passphrase_file.write_text("a new passphrase\n", encoding="utf-8")
    values = {"chain_id": lab.layout.chain_id, "passphrase_file": str(passphrase_file)}
    figures = {BASELINE: measure_restart(lab)}
    for name in (name for name in COMMANDS if name in names):
        if "{follower}" in COMMANDS[name] and name != "end of maintenance":
            values["follower"] = power.wait_for_following_joiner(lab).name
        arguments = [word.format(**values) for word in COMMANDS[name].split()]
        figures |= measure_command(controller, name, arguments)
    return figures


def measure_command(controller: Controller, name: str, arguments: Sequence[str]) -> dict[str, float]:
    """Time a command, and its floor: as many calls of `ping`, plus the longest wait for a block."""
    lab, first = controller.lab, controller.lab.hosts[0]
    height = history.height(lab, first)
    calls_before, cpu_before = count_module_calls(lab), read_cpu_seconds()
    outcome = controller.run(name.replace(" ", "-"), *arguments)
    figures = {name: outcome.seconds, f"{name}, CPU": read_cpu_seconds() - cpu_before}
    calls = {host: count - calls_before[host] for host, count in count_module_calls(lab).items()}
    if outcome.code or (name == "second run" and outcome.count("changed")):
        raise LabError(f"{name}: {outcome.errors(6) if outcome.code else 'it changed something'}")
    if problems := list_problems(lab, name, height or 1):
        raise LabError(f"{name}: {'; '.join(problems)}")
    # A halted chain has no blocks to wait for.
    gap_s = history.max_block_gap_s(lab, first, height) if height and name != "halt" else 0.0
    figures[f"{name}, calls"] = sum(calls.values())
    figures[f"{name}, floor"] = time_pings(lab, calls, controller.directory / "floor") + gap_s
    if name in _WITH_DOWNTIME:
        figures[f"{name}, downtime"] = gap_s
    return figures


def list_problems(lab: Settings, name: str, height: int) -> list[str]:
    """Compare the block stores after a handover. `height` is that from before the command."""
    first = lab.hosts[0]
    if name == "migration":
        receipt = history.receipt(lab, first)
        return history.cluster_problems(lab, receipt["n"], receipt["hash"])
    if name == "rollback":
        return history.single_problems(lab, history.blocks(lab, first, 1, height), cluster=True)
    return []


def format_run(seconds: Mapping[str, float]) -> str:
    """Format the figures of one run on one line."""
    return "; ".join(f"{name} {value:.1f}" for name, value in seconds.items())


def table(runs: Mapping[str, Sequence[Mapping[str, float]]]) -> str:
    """Format the median, minimum and maximum of each figure in seconds, and the ratio of the medians of two trees."""
    measured = {source: results for source, results in runs.items() if results}
    lines = [f"{'seconds':<28}" + "".join(f"{source:>12}  (min-max)    " for source in measured)]
    for name in dict.fromkeys(name for results in measured.values() for name in results[0]):
        medians, cells = [], ""
        for results in measured.values():
            values = [result[name] for result in results]
            medians.append(statistics.median(values))
            cells += f"{medians[-1]:>12.2f}  ({min(values):.1f}-{max(values):.1f})".ljust(27)
        ratio = f"  x {medians[0] / medians[1]:.2f}" if len(medians) == 2 else ""
        lines.append(f"{name:<28}{cells}{ratio}".rstrip())
    return "\n".join(lines)


def find_sources(against: str) -> dict[str, Path]:
    """Return the trees to measure, by name."""
    return {TODAY: CHECKOUT, **({against: export_tree(against)} if against else {})}


def run(lab: Settings, sources: Mapping[str, Path], turns: Iterable[int], names: Collection[str]) -> int:
    """Measure all sources in turn, print the results, and return the number of failed runs."""
    runs: dict[str, list[dict[str, float]]] = {source: [] for source in sources}
    failed = 0
    for turn in turns:
        for source, path in sources.items():
            try:
                runs[source].append(measure(lab, path, OUTPUT_DIR / f"{turn:02}-{source}", names))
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
    parser.add_argument("--only", nargs="+", choices=COMMANDS, default=COMMANDS, help="these, and the migration (S)")
    options = parser.parse_args(argv)
    try:
        OUTPUT_DIR.mkdir(parents=True, exist_ok=True)
        sources = find_sources(options.against)
        lab = from_environment()
        with fleet.exclusive(lab), fleet.temporary(lab):
            return 1 if run(lab, sources, range(1, options.runs + 1), {"migration", *options.only}) else 0
    except LabError as error:
        print(f"bench: {error}", file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main())
