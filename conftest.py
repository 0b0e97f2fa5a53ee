# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules for every test suite: the timeouts of long tests, no unexpected skip in CI, and a log of failures."""

from __future__ import annotations

import contextlib
import os
import sys
import time
from collections.abc import Generator
from pathlib import Path

import pytest

LAB_TIMEOUT_S = 1800  # above that of one playbook run, whose error is more helpful
EXTENDED_TIMEOUT_S = 7200
# A skip that no installation can avoid: the test is meant for another node, release or kernel.
EXPECTED_SKIP = "not applicable: "
RECURSION_LIMIT = sys.getrecursionlimit()
FAILURE_LOG = Path(__file__).parent / "build" / "failures.log"


def pytest_runtest_setup() -> None:
    # Importing eth-account raises the limit so far that a test of deeply nested JSON would crash the interpreter.
    sys.setrecursionlimit(RECURSION_LIMIT)


def pytest_itemcollected(item: pytest.Item) -> None:
    if os.environ.get("LAB_EXTENDED") or item.nodeid.startswith("lab/celestia/"):
        item.add_marker(pytest.mark.timeout(EXTENDED_TIMEOUT_S))
    elif item.nodeid.startswith("molecule/"):
        item.add_marker(pytest.mark.timeout(LAB_TIMEOUT_S))


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_makereport() -> Generator[None, pytest.TestReport, pytest.TestReport]:
    report = yield
    _fail_unexpected_skip(report)
    return report


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report() -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
    report = yield
    _fail_unexpected_skip(report)
    return report


def pytest_runtest_logreport(report: pytest.TestReport) -> None:
    """Append a failure to FAILURE_LOG, because a rare one may not happen again."""
    if not report.failed:
        return
    parts = [f"=== {time.strftime('%Y-%m-%d %H:%M:%S')} {report.nodeid}", report.longreprtext]
    parts += [f"--- {title}\n{text}" for title, text in report.sections]
    # An earlier run as root may own the file.
    with contextlib.suppress(OSError):
        FAILURE_LOG.parent.mkdir(exist_ok=True)
        with FAILURE_LOG.open("a", encoding="utf-8", errors="replace") as log:
            log.write("\n".join([*parts, ""]))


def _fail_unexpected_skip(report: pytest.TestReport | pytest.CollectReport) -> None:
    # An ordinary user has to skip the tests that need root.
    if not os.environ.get("CI") or os.geteuid() != 0 or not isinstance(report.longrepr, tuple):
        return
    _path, _line, reason = report.longrepr
    if not reason.removeprefix("Skipped: ").startswith(EXPECTED_SKIP):
        report.outcome = "failed"
        report.longrepr = f"Unexpected skip in CI ({reason}). See TESTING.md#skips-and-timeouts."
