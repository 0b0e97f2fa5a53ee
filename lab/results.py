# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The outcome of a scenario or another part of a test run, and the summary that the run ends with."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Literal, NamedTuple

_MAX_CAUSE_LINES, _MAX_WIDTH = 32, 400
"""The summary has to fit into the last 50 lines of a CI log."""


class Result(NamedTuple):
    name: str
    outcome: Literal["passed", "skipped", "FAILED"]
    seconds: float = 0.0
    remark: str = ""
    cause: Sequence[str] = ()
    """The lines that explain a failure, with the most important one first."""
    retries: Sequence[str] = ()


def format_summary(results: Sequence[Result]) -> str:
    width = max(len(result.name) for result in results)
    # First, because any number of them must not push a failure out of the end of a log.
    lines = [f"RETRIED {result.name}: {retry}" for result in results for retry in result.retries]
    lines += [f"{each.name:<{width}}  {each.outcome:<7} {each.seconds:5.0f} s  {each.remark}" for each in results]
    failed = [result for result in results if result.outcome == "FAILED"]
    for result in failed:
        lines += [f"FAILED {result.name}: {line}" for line in result.cause[: _MAX_CAUSE_LINES // len(failed)]]
    return "\n".join(line[:_MAX_WIDTH].rstrip() for line in lines)


def exit_code(results: Sequence[Result]) -> int:
    return int(any(result.outcome == "FAILED" for result in results))
