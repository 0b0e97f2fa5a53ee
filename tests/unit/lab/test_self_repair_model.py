# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Members that take turns never stop two nodes together, and each condition is needed for that."""

from __future__ import annotations

import pytest

from lab.model import self_repair
from lab.model.search import search


@pytest.mark.parametrize("left_out", ["", *self_repair.CONDITIONS])
def test_two_nodes_are_down_together_only_without_one_of_the_conditions(left_out: str) -> None:
    found = search(self_repair.State(left_out), self_repair.successors, self_repair.violated, self_repair.end)
    assert found.broken == ("two nodes are down together" if left_out else "")
