# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The summary that `make test` and `make test-all` end with."""

from __future__ import annotations

import sys

import pytest

from lab import suite
from lab.settings import CHECKOUT

MAKEFILE = """
.SILENT:
unit:; echo '3 passed, 1 skipped in 0.1s'; echo '== 4 passed in 61.0s (0:01:01) =='; seq 100
migration:; echo 'FAILED migrate: no quorum'; seq 100; false
flaky:; $(PYTHON) -m pytest -q --disable-plugin-autoload test_flaky.py
lint:; seq 100; echo 'a.py:1: too long'; false
"""


@pytest.fixture
def run(tmp_path, monkeypatch, capsys):
    (tmp_path / "Makefile").write_text(MAKEFILE)
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("MAKEFLAGS", raising=False)
    return lambda *argv: (suite.main(argv), "\n".join(capsys.readouterr().out.splitlines()[-50:]))


def test_the_last_lines_have_the_cause_of_every_failure(run, monkeypatch):
    monkeypatch.setattr(suite, "find_lab_problem", lambda: None)
    code, tail = run("--if-lab", "migration", "unit", "lint")
    assert code == 1
    assert "FAILED migration: migrate: no quorum" in tail and "FAILED lint: a.py:1: too long" in tail


@pytest.mark.parametrize(("ci", "expected"), [("", 0), ("true", 1)])
def test_without_root_the_lab_is_skipped_which_fails_only_in_ci(run, monkeypatch, ci, expected):
    monkeypatch.setenv("CI", ci)
    monkeypatch.setattr(suite.os, "geteuid", lambda: 1000)
    code, tail = run("--if-lab", "migration", "unit")
    assert code == expected and "as root" in tail and "7 passed, 1 skipped" in tail
    assert tail.endswith("WITHOUT migration.") is not bool(ci)


@pytest.mark.parametrize("needed", [1, 3])
def test_the_summary_lists_every_retry_of_a_test_that_passed(run, tmp_path, monkeypatch, needed):
    source = f"def test_it(): assert {needed} in count_attempts('the step', 4)"
    (tmp_path / "test_flaky.py").write_text(f"from lab.retries import count_attempts\n{source}\n")
    monkeypatch.setenv("PYTHON", sys.executable)
    monkeypatch.setenv("PYTHONPATH", str(CHECKOUT))
    code, tail = run("flaky")
    expected = [f"RETRIED flaky: test_flaky.py:2: the step: attempt {number} of 4" for number in range(2, needed + 1)]
    assert code == 0 and [line for line in tail.splitlines() if line.startswith("RETRIED")] == expected


def test_every_slow_test_exists():
    directory = CHECKOUT / "tests" / "unit"
    paths = [line for line in (directory / "slow.txt").read_text().splitlines() if line[:1].isalpha()]
    assert paths and [path for path in paths if not (directory / path).exists()] == []
