# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the Molecule scenarios: `python3 -m lab.scenarios [--extended] [NAME ...]`.

Every scenario runs even if an earlier one failed, and its output is printed in one piece. The table at the end has the
duration of each. LABS scenarios run in parallel, each in its own lab: a migration waits so often that a single one
leaves half of two cores idle.

An extended run skips the scenarios that have passed with the same code, so it resumes after an interruption.
"""

from __future__ import annotations

import concurrent.futures
import hashlib
import os
import queue
import subprocess
import sys
import time
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from lab import execution, fleet
from lab.errors import LabError
from lab.network import parallel_labs
from lab.settings import CHECKOUT, Settings, from_environment
from lab.shell import exit_on_sigterm, run

# These need the client that `make geth` builds.
_EVM = ("adopt", "evm", "images", "large_data", "peering")
# What CI runs. The others have to be named, or need --extended.
REGULAR = ("gates", "history", "migrate", "power", "proxy", "recovery", "released", "settings")
# The variables that change what a scenario tests.
_VARIABLES = ("EVNODE_BINARY", "RETH_BINARY", "RETH_FLAGS", "DA_COMMAND", "DA_ADDRESS", "LAB_DEBIAN", "LAB_EXECUTION")
# Start the longest scenarios first, so that the suite does not wait for a long one at the end.
_LONGEST = (
    "hosts", "ports", "running", "settings", "chaos", "evm", "setups", "adopt", "images", "released", "recovery",
    "proxy", "power", "older_debian", "copy", "servers", "migrate", "peering", "gates", "default",
    "addresses", "alternative", "account", "adopted", "refusals", "history", "script", "backup",
)  # fmt: skip


class Result(NamedTuple):
    """The exit code and duration of a scenario."""

    name: str
    code: int
    seconds: float


def find(directory: Path) -> list[str]:
    """Return the names of the scenarios in a `molecule` directory, longest first."""
    names = {path.parent.name for path in directory.glob("*/molecule.yml")}
    return [name for name in _LONGEST if name in names] + sorted(names - set(_LONGEST))


def select(known: Sequence[str], argv: Sequence[str]) -> list[str]:
    """The scenarios to run: the named ones, all with `--extended`, or else the regular ones."""
    named = [name for name in known if name in argv]
    return named or [name for name in known if "--extended" in argv or name in REGULAR]


def _find_progress_dir() -> Path:
    """Return the directory with a file for each scenario that has passed with today's code and variables."""
    digest = hashlib.sha256(repr([os.environ.get(name) for name in _VARIABLES]).encode())
    listed = run(["git", "-C", str(CHECKOUT), "ls-files", "-z", "--cached", "--others", "--exclude-standard"])
    for name in sorted({*listed.stdout.split("\0"), os.environ.get("EVNODE_BINARY", "")}):
        if (CHECKOUT / name).is_file() and not name.endswith(".md"):
            digest.update(name.encode() + b"\0" + (CHECKOUT / name).read_bytes())
    return CHECKOUT / "build" / "extended" / digest.hexdigest()[:12]


def _run(name: str, lab: Settings) -> Result:
    bin_dir = Path(sys.executable).parent
    argv = [str(bin_dir / "molecule"), "test", "--scenario-name", name]
    if name != "default":
        # The next scenario takes the lab down, which is faster without a playbook.
        argv += ["--destroy", "never"]
    path = f"{bin_dir}{os.pathsep}{os.environ.get('PATH', '')}"
    begin = time.monotonic()
    print(f"--- {name} begins", flush=True)
    done = subprocess.run(
        argv,
        cwd=CHECKOUT,
        env={**os.environ, "PATH": path, "LAB_NAME": lab.name, "LAB_INDEX": str(lab.index)},
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        errors="replace",
        check=False,
    )
    print(f"\n--- {name}\n{done.stdout}", flush=True)
    return Result(name, done.returncode, time.monotonic() - begin)


def table(results: Sequence[Result]) -> str:
    """Format one line per scenario: name, outcome and seconds."""
    width = max((len(result.name) for result in results), default=0)
    lines = []
    for result in results:
        outcome = "passed" if result.code == 0 else f"FAILED ({result.code})"
        lines.append(f"{result.name:<{width}}  {outcome:<12} {result.seconds:7.1f} s")
    return "\n".join(lines)


def _run_all(names: Sequence[str], labs: Sequence[Settings], progress: Path | None) -> list[Result]:
    """Run each scenario in the next free lab, and record in `progress` that it has passed."""
    free: queue.SimpleQueue[Settings] = queue.SimpleQueue()
    for lab in labs:
        free.put(lab)

    def run_in_free_lab(name: str) -> Result:
        lab = free.get()
        try:
            # A new lab would otherwise inherit the host count and the layout of the existing one.
            fleet.down(lab)
            result = _run(name, lab)
            if progress and result.code == 0:
                progress.mkdir(parents=True, exist_ok=True)
                (progress / name).touch()
            return result
        except LabError as error:
            print(f"\n--- {name}\n{error}", flush=True)
            return Result(name, 1, 0.0)
        finally:
            free.put(lab)

    with concurrent.futures.ThreadPoolExecutor(len(labs)) as pool:
        return list(pool.map(run_in_free_lab, names))


def main(argv: Sequence[str]) -> int:
    """Run the selected scenarios, and return 0 if all passed."""
    known = find(CHECKOUT / "molecule")
    unknown = sorted(set(argv) - {*known, "--extended"})
    if unknown:
        print(f"no such scenario: {', '.join(unknown)}; there are: {', '.join(known)}", file=sys.stderr)
        return 2
    selected, progress, passed = select(known, argv), None, []
    if "--extended" in argv:
        os.environ["LAB_EXTENDED"] = "1"
        progress = _find_progress_dir()
        passed = [name for name in selected if (progress / name).exists()]
    if passed:
        print(f"passed earlier: {', '.join(passed)}; remove {progress} to repeat them", flush=True)
    names = [name for name in selected if name not in passed]
    if not names:
        return 0
    needs_client = [name for name in names if name in _EVM]
    if needs_client and execution.find_binary(CHECKOUT) is None:
        print(f"{', '.join(needs_client)}: no execution client here; run `make geth` first", file=sys.stderr)
        return 2
    labs = parallel_labs(from_environment(), min(len(names), int(os.environ.get("LABS") or 2)))
    exit_on_sigterm()
    try:
        results = _run_all(names, labs, progress)
        print(f"\n{table(results)}", flush=True)
    finally:
        for lab in labs:
            fleet.down(lab)
    if not argv:
        print(f"not run: {', '.join(sorted({*known} - {*names}))}; `make test-extended` runs them", flush=True)
    return 1 if any(result.code != 0 for result in results) else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
