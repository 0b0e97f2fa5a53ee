# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`make test-all` with the real Makefile, in which a stub stands in for each linter and test suite."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

import pytest

from lab.settings import CHECKOUT

MAKEFILE = (CHECKOUT / "Makefile").read_text(encoding="utf-8")
QUICK, SLOW, UNITS = (
    re.findall(rf"^{name} := (.*)", MAKEFILE, re.MULTILINE)[0].split()
    for name in ("QUICK_LINTERS", "SLOW_LINTERS", "UNITS")
)
SCENARIOS = "scenarios--resume"
EVERYTHING = sorted([*QUICK, *SLOW, *UNITS, "conformance", SCENARIOS])
# Of two recipes for a target, make uses the later one.
STUBS = f"""
{" ".join([*QUICK, *SLOW, *UNITS])} conformance scenarios:
\techo $@$(S) >>build/started
\tif [ $@ = "$(FAILING)" ]; then echo "FAILED test_of_$@"; exit 1; fi
\techo "2 passed in 0.1s"
standin image model-recovery:
\ttrue
"""


class Run(NamedTuple):
    code: int
    started: list[str]
    output: str


@pytest.fixture
def checkout(tmp_path: Path) -> Path:
    subprocess.run(["git", "init", "--quiet", tmp_path], check=True)
    # A copy, because the lab finds the checkout by its own path.
    shutil.copytree(CHECKOUT / "lab", tmp_path / "lab", ignore=shutil.ignore_patterns("__pycache__"))
    # Nothing may be installed, so the virtual environments get no rules and are no prerequisites.
    rules = re.sub(r"^\S+/\.(lab|ready|release):.*\n(\t.*\n)+", "", MAKEFILE, flags=re.MULTILINE)
    assert "pip install" not in rules
    files = {
        "Makefile": rules + STUBS + "%/.lab %/.ready %/.release: ;\n",
        ".gitignore": "build\n__pycache__\n",
        ".ci/tools": "#!/bin/sh\n",
        ".venv/bin/python": f'#!/bin/sh\nexec "{sys.executable}" "$@"\n',
        "build/started": "",
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
        (tmp_path / name).chmod(0o755)
    return tmp_path


def make(checkout: Path, *arguments: str, **variables: str) -> Run:
    (checkout / "build" / "started").write_text("")
    done = subprocess.run(
        ["make", *arguments],
        cwd=checkout,
        env={"PATH": os.environ["PATH"], **variables},
        capture_output=True,
        text=True,
        check=False,
    )
    return Run(done.returncode, (checkout / "build" / "started").read_text().split(), done.stdout + done.stderr)


def test_a_clean_checkout_runs_everything_once_and_the_next_run_only_what_failed(checkout: Path) -> None:
    first = make(checkout, "test-all", FAILING="unit-ansible")
    assert first.code != 0 and sorted(first.started) == EVERYTHING, first.output
    assert sorted(first.started[: len(QUICK)]) == sorted(QUICK)
    assert "FAILED unit-tests: test_of_unit-ansible" in first.output
    second = make(checkout, "test-all")
    # The scenarios keep their own records.
    assert (second.code, sorted(second.started)) == (0, [SCENARIOS, "unit-ansible"]), second.output


@pytest.mark.parametrize(("ci", "started"), [("", sorted(QUICK)), ("true", EVERYTHING)])
def test_a_quick_linter_stops_the_run_except_in_ci(checkout: Path, ci: str, started: list[str]) -> None:
    run = make(checkout, "test-all", FAILING="lint-types", CI=ci)
    assert run.code != 0 and sorted(run.started) == started, run.output


def test_an_edit_repeats_the_targets_that_can_read_the_file(checkout: Path) -> None:
    targets = ["resume-lint-style", "resume-conformance"]
    assert make(checkout, *targets).code == 0
    (checkout / "README.md").touch()
    assert make(checkout, *targets).started == ["lint-style"]
    (checkout / "lab" / "new.py").touch()
    assert make(checkout, *targets).started == ["lint-style", "conformance"]
    assert make(checkout, *targets, CI="true").started == ["lint-style", "conformance"]


@pytest.mark.parametrize("option", ["--dry-run", "--ignore-errors"])
def test_an_option_of_make_records_no_pass(checkout: Path, option: str) -> None:
    make(checkout, option, "resume-model", FAILING="model")
    assert make(checkout, "resume-model").started == ["model"]
