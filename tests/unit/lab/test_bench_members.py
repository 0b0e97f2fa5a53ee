# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The benchmark runs, and no step grows faster than the number of pairs of members."""

from __future__ import annotations

import cProfile
from collections.abc import Callable
from types import CodeType

import pytest

from lab import bench_members


def count_calls(step: Callable[[], object]) -> dict[CodeType, int]:
    """Count the calls of each Python function, which do not depend on the machine's load."""
    step()  # fills the caches
    with cProfile.Profile() as profile:
        step()
    return {entry.code: entry.callcount for entry in profile.getstats() if isinstance(entry.code, CodeType)}


def test_it_prints_a_row_for_each_step(capsys: pytest.CaptureFixture[str]) -> None:
    bench_members.main([3])
    header, *rows = capsys.readouterr().out.splitlines()
    assert header.split() == ["3", "members"]
    assert len(rows) == 16 and all(row.endswith(" KiB") for row in rows)


def test_the_simulated_members_are_healthy_so_that_no_step_ends_early() -> None:
    results = {name: step() for name, step in bench_members.list_steps(11)}
    assert not results["single: preflight"]["blocked"] and not results["cluster: preflight"]["blocked"]
    assert "10.0.0.11" in results["cluster: client path of one member"]["files"]["config"]
    assert results["cluster: verify_cluster"]["passed"]
    assert results["cluster: summarize_run"]["health"]["fault_tolerance"] == 5


def test_no_function_is_called_for_every_triple_of_members() -> None:
    """From 5 to 15 members, the pairs grow by a factor of 10.5, and anything cubic by about 27."""
    few, many = ({name: count_calls(step) for name, step in bench_members.list_steps(size)} for size in (5, 15))
    growing = [
        f"{name}: {code.co_qualname}"
        for name, counts in few.items()
        for code, calls in counts.items()
        if "/plugins/" in code.co_filename and many[name].get(code, 0) > 16 * calls
    ]
    assert growing == []
