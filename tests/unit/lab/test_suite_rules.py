# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""In CI, an unexpected skip fails. Every test has a timeout. Failures are kept."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys

import pytest

from lab.settings import CHECKOUT

SKIPS = [
    "def test_it(): pytest.skip({!r})",
    "@pytest.mark.skipif(True, reason={!r})\ndef test_it(): pass",
    "pytest.skip({!r}, allow_module_level=True)",
]


def run_suite(checkout, directory, sources, **environment):
    for name in ("conftest.py", "pyproject.toml"):
        shutil.copy(CHECKOUT / name, checkout)
    (checkout / directory).mkdir()
    for number, source in enumerate(sources):
        (checkout / directory / f"test_{number}.py").write_text(f"import os, signal, pytest\n{source}\n")
    argv = [sys.executable, "-m", "pytest", "--continue-on-collection-errors", "."]
    variables = {**os.environ, "LAB_EXTENDED": "", "NO_COLOR": "1", **environment}
    return subprocess.run(argv, cwd=checkout / directory, env=variables, capture_output=True, text=True, check=False)


@pytest.mark.parametrize(
    ("ci", "uid", "code", "summary"),
    [("true", 0, 1, "1 failed, 3 skipped, 2 errors"), ("true", 1000, 0, "6 skipped"), ("", 0, 0, "6 skipped")],
)
def test_an_unexpected_skip_fails_in_ci_as_root(tmp_path, ci, uid, code, summary):
    sources = [skip.format(reason) for skip in SKIPS for reason in ("needs nft", "not applicable: no IPv6")]
    done = run_suite(tmp_path, "tests", [f"os.geteuid = lambda: {uid}", *sources], CI=ci)
    assert done.returncode == code and summary in done.stdout, done.stdout


@pytest.mark.parametrize(("directory", "above_s"), [("tests", 0), ("molecule", 900)])
def test_a_timer_runs_during_every_test(tmp_path, directory, above_s):
    done = run_suite(
        tmp_path, directory, [f"def test_it(): assert signal.getitimer(signal.ITIMER_REAL)[0] > {above_s}"]
    )
    assert done.returncode == 0, done.stdout


def test_a_failure_is_kept_with_its_output_after_later_runs(tmp_path):
    run_suite(tmp_path, "first", ["def test_rare(): os.system('echo server is DOWN >&2'); assert 503 == 202"])
    run_suite(tmp_path, "second", ["def test_good(): pass\ndef test_other(): assert False"])
    log = (tmp_path / "build" / "failures.log").read_text()
    assert "test_rare" in log and "assert 503 == 202" in log and "stderr call\nserver is DOWN" in log
    assert "::test_other" in log and "::test_good" not in log


def test_an_import_does_not_raise_the_recursion_limit_of_the_tests(tmp_path):
    source = "import sys\nsys.setrecursionlimit(100_000)\ndef test_it(): assert sys.getrecursionlimit() < 100_000"
    done = run_suite(tmp_path, "tests", [source])
    assert done.returncode == 0, done.stdout
