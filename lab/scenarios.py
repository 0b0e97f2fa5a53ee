# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the Molecule scenarios: `python3 -m lab.scenarios [--extended] [--resume] [NAME ...]`.

Every scenario runs even if an earlier one failed, and its output is printed in one piece. The summary has the cause of
each failure. LABS scenarios run in parallel, each in its own lab: a migration waits so often that a single one
leaves half of two cores idle.

`--resume` skips the scenarios that have passed with the same inputs. `--extended` implies it.
"""

from __future__ import annotations

import concurrent.futures
import os
import queue
import shlex
import subprocess
import sys
import threading
import time
from collections.abc import Sequence
from pathlib import Path
from xml.etree import ElementTree

from lab import claims, execution, fleet, pass_records
from lab.errors import LabError
from lab.network import parallel_labs
from lab.results import Result, exit_code, format_summary
from lab.retries import find_retries
from lab.scenario_inputs import build_input_filter
from lab.settings import CHECKOUT, Settings, from_environment
from lab.shell import exit_on_sigterm, run

# These need the client that `make geth` builds.
_EVM = ("adopt", "evm", "large_data", "manual", "toolbox")
_GETH_LOCK = threading.Lock()
_GETH_TIMEOUT_S = 3600
# What CI runs. The others have to be named, or need --extended.
REGULAR = ("adopt", "default", "evm", "gates", "history", "migrate", "power", "proxy", "recovery", "released")
# Start the longest scenarios first, so that the suite does not wait for a long one at the end.
_LONGEST = (
    "advice", "toolbox", "manual", "first_host", "recovery", "large_data", "adopt", "running", "chaos", "ports",
    "proxy", "released", "evm", "migrate", "settings", "setups", "copy", "servers", "power", "gates", "history",
    "default", "alternative", "account", "refusals",
)  # fmt: skip


def find(directory: Path) -> list[str]:
    """Return the names of the scenarios in a `molecule` directory, longest first."""
    names = {path.parent.name for path in directory.glob("*/molecule.yml")}
    return [name for name in _LONGEST if name in names] + sorted(names - set(_LONGEST))


def select(known: Sequence[str], argv: Sequence[str]) -> list[str]:
    """The scenarios to run: the named ones, all with `--extended`, or else the regular ones."""
    named = [name for name in known if name in argv]
    return named or [name for name in known if "--extended" in argv or name in REGULAR]


def judge(name: str, code: int, output: str, report: Path) -> Result:
    """Derive a scenario's result from Molecule's exit code and output, and from pytest's JUnit report if it has one."""
    cases = list(ElementTree.parse(report).iter("testcase")) if report.exists() else []
    if code != 0:
        cause = [
            line
            for case in cases
            for problem in (*case.iter("failure"), *case.iter("error"))
            for line in (case.attrib["name"], *problem.get("message", "").splitlines())
        ]
        lines = output.splitlines()
        cause = cause or [line for line in lines if "fatal:" in line or "ERROR" in line] or lines[-10:]
        return Result(name, "FAILED", cause=[line for line in cause if line.strip()])
    reasons = [skipped.get("message", "") for case in cases for skipped in case.iter("skipped")]
    if cases and len(reasons) == len(cases):
        return Result(name, "skipped", remark=reasons[0])
    return Result(name, "passed", remark=f"{len(reasons)} of {len(cases)} cases skipped" if reasons else "")


def _build_geth() -> None:
    """Only when a scenario needs it, because the first build takes minutes that the others need not wait for."""
    with _GETH_LOCK:
        if not execution.IS_RETH and execution.find_binary(CHECKOUT) is None:
            print("--- building geth", flush=True)
            run(["make", "--directory", str(CHECKOUT), "geth"], timeout=_GETH_TIMEOUT_S)


def _run(name: str, lab: Settings) -> Result:
    if name in _EVM:
        _build_geth()
    bin_dir = Path(sys.executable).parent
    argv = [str(bin_dir / "molecule"), "test", "--scenario-name", name]
    if name != "default":
        # Taking the lab down is faster without a playbook.
        argv += ["--destroy", "never"]
    log, report = (CHECKOUT / "build" / "scenarios" / f"{name}.{kind}" for kind in ("log", "xml"))
    log.parent.mkdir(parents=True, exist_ok=True)
    report.unlink(missing_ok=True)
    variables = {
        "PATH": f"{bin_dir}{os.pathsep}{os.environ.get('PATH', '')}",
        "LAB_NAME": lab.name,
        "LAB_INDEX": str(lab.index),
        # Each case inherits the cluster of the one before, so further failures would only hide the first.
        "PYTEST_ADDOPTS": f"--maxfail=1 --junitxml={shlex.quote(str(report))} {os.environ.get('PYTEST_ADDOPTS', '')}",
    }
    begin = time.monotonic()
    print(f"--- {name} begins; its output is in {log.relative_to(CHECKOUT)}", flush=True)
    with (
        log.open("wb") as file,
        subprocess.Popen(argv, cwd=CHECKOUT, env=os.environ | variables, stdout=file, stderr=file) as process,
    ):
        claims.add_worker(lab, process.pid)
    output = log.read_text(encoding="utf-8", errors="replace")
    print(f"\n--- {name}\n{output}", flush=True)
    result = judge(name, process.returncode, output, report)
    return result._replace(seconds=time.monotonic() - begin, retries=find_retries(output))


def _run_all(names: Sequence[str], labs: Sequence[Settings], pass_files: dict[str, Path]) -> list[Result]:
    """Run each scenario in the next free lab."""
    free: queue.SimpleQueue[Settings] = queue.SimpleQueue()
    for lab in labs:
        free.put(lab)

    def run_in_free_lab(name: str) -> Result:
        lab = free.get()
        try:
            # A new lab would otherwise inherit the host count and the layout of the existing one.
            fleet.down(lab)
            result = _run(name, lab)
            if name in pass_files and result.outcome == "passed":
                pass_records.write_record(pass_files[name])
            fleet.down(lab)  # an idle cluster would slow down the scenarios that are still running
            return result
        except LabError as error:
            return Result(name, "FAILED", cause=[str(error)])
        finally:
            free.put(lab)

    # In this order, an interrupted run stops its scenarios before it waits for their threads.
    with concurrent.futures.ThreadPoolExecutor(len(labs)) as pool, fleet.temporary(*labs):
        return list(pool.map(run_in_free_lab, names))


def main(argv: Sequence[str]) -> int:
    """Run the selected scenarios, and return 0 if none failed."""
    known = find(CHECKOUT / "molecule")
    unknown = sorted(set(argv) - {*known, "--extended", "--resume"})
    if unknown:
        print(f"no such scenario: {', '.join(unknown)}; there are: {', '.join(known)}", file=sys.stderr)
        return 2
    selected, pass_files = select(known, argv), {}
    if "--extended" in argv:
        os.environ["LAB_EXTENDED"] = "1"
    if "--extended" in argv or "--resume" in argv:
        filters = {name: build_input_filter(CHECKOUT, name) for name in selected}
        pass_files = pass_records.locate_records(CHECKOUT, filters)
    passed = [name for name, path in pass_files.items() if path.exists()]
    if passed:
        print(f"passed earlier: {', '.join(passed)}; remove {pass_records.DIRECTORY} to repeat them", flush=True)
    names = [name for name in selected if name not in passed]
    if not names:
        return 0
    if set(argv) <= {"--resume"}:
        print(f"not run: {', '.join(sorted({*known} - {*selected}))}; `make test-extended` runs them", flush=True)
    fleet.check_machine()
    fleet.remove_abandoned()  # frees their networks
    labs = parallel_labs(from_environment(), min(len(names), int(os.environ.get("LABS") or 2)))
    exit_on_sigterm()
    results = _run_all(names, labs, pass_files)
    print(f"\n{format_summary(results)}", flush=True)
    return exit_code(results)


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1:]))
    except LabError as lab_error:
        sys.exit(f"FAILED before the first scenario: {lab_error}")
