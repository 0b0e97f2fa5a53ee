# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the Molecule scenarios: `python3 -m lab.scenarios [--extended | NAME ...]`.

Every scenario runs even if an earlier one failed, and its output is printed in one piece. The table at the end has the
duration of each. LABS scenarios run in parallel, each in its own lab: a migration waits so often that a single one
leaves half of two cores idle.
"""

from __future__ import annotations

import concurrent.futures
import os
import queue
import subprocess
import sys
import time
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from lab import execution, fleet
from lab.settings import CHECKOUT, Settings, from_environment, parallel_labs
from lab.shell import exit_on_sigterm

# These need the client that `make geth` builds.
_EVM = ("adopt", "evm", "images", "peering")
# Left out unless they are named or --extended is given, to keep `make test-all` at about an hour on two cores.
_EXTENDED = (
    "addresses",
    "adopted",
    "alternative",
    "backup",
    "chaos",
    "copy",
    "da",
    "evm",
    "hosts",
    "images",
    "large_data",
    "member_down",
    "ports",
    "setups",
)
# Start the longest scenarios first, so that the suite does not wait for a long one at the end.
_LONGEST = (
    "hosts", "ports", "running", "settings", "chaos", "evm", "setups", "adopt", "images", "released", "power",
    "older_debian", "proxy", "copy", "servers", "migrate", "peering", "gates", "default", "addresses", "alternative",
    "account", "adopted", "refusals", "history", "script", "backup",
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
    if "--extended" in argv:
        return list(known)
    return [name for name in known if (name in argv if argv else name not in _EXTENDED)]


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


def _run_all(names: Sequence[str], labs: Sequence[Settings]) -> list[Result]:
    """Run each scenario in the next free lab."""
    free: queue.SimpleQueue[Settings] = queue.SimpleQueue()
    for lab in labs:
        free.put(lab)

    def run_in_free_lab(name: str) -> Result:
        lab = free.get()
        try:
            # A new lab would otherwise inherit the host count and the layout of the existing one.
            fleet.down(lab)
            return _run(name, lab)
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
    names = select(known, argv)
    if "--extended" in argv:
        os.environ["LAB_EXTENDED"] = "1"
    skipped = [name for name in names if name in _EVM and execution.find_binary(CHECKOUT) is None]
    if skipped and argv:
        print(f"{', '.join(skipped)}: no execution client here; run `make geth` first", file=sys.stderr)
        return 2
    names = [name for name in names if name not in skipped]
    labs = parallel_labs(from_environment(), min(len(names), int(os.environ.get("LABS") or 3)))
    exit_on_sigterm()
    results = []
    try:
        results = _run_all(names, labs)
    finally:
        for lab in labs:
            fleet.down(lab)
        print(f"\n{table(results)}", flush=True)
        if not argv:
            print(f"not run: {', '.join(_EXTENDED)}; `make test-extended` runs them", flush=True)
        for name in skipped:
            print(f"{name}: SKIPPED, NOT TESTED: no execution client here; `make geth` builds one", flush=True)
    return 1 if any(result.code != 0 for result in results) else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
