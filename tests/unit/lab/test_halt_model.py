# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""With one fault, a halt never mixes two sets of rules, and always has a way back."""

from __future__ import annotations

import pytest

from lab.model import halt
from lab.model.search import search


@pytest.mark.parametrize(
    ("left_out", "violation"),
    [
        ("", ""),
        (halt.STORES, "by other rules"),
        (halt.KEPT_RECORD, "way back"),
        (halt.REBUILDING, "different binaries"),
    ],
)
def test_an_invariant_is_violated_only_without_one_of_the_rules(left_out: str, violation: str) -> None:
    found = search(halt.State(left_out), halt.successors, halt.violated, halt.end)
    assert violation in found.broken and found.complete == (not left_out), found.trace
