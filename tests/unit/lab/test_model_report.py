# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Only an unexpected result of a model is printed as a failure."""

from __future__ import annotations

from functools import partial

import pytest

from lab.model import first_block
from lab.model.__main__ import report
from lab.model.search import search


@pytest.mark.parametrize(
    ("rule", "is_safe", "outcome", "has_trace"),
    [
        (first_block.by_its_log, True, "ok", False),
        (first_block.by_its_log, False, "FAILED", False),
        (first_block.always, True, "FAILED", True),
        (first_block.always, False, "ok", False),
    ],
)
def test_the_outcome_depends_on_what_was_expected(capsys, rule, is_safe, outcome, has_trace):
    result = search(first_block.State(), partial(first_block.successors, rule), first_block.violated, first_block.end)
    assert report("rule", result, is_safe=is_safe, traces=False) is (outcome == "ok")
    output = capsys.readouterr().out
    assert (output.split()[0], "violated" in output) == (outcome, has_trace)
