# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover.refetch import RefetchTimer


@pytest.mark.parametrize(
    ("block_time_s", "header", "restarts"),
    [(0.1, 20, [0.5, 2.75, 7.0]), (1.0, 20, [2.0, 6.25]), (0.1, 21, [2.5, 6.75])],
    ids=["fast blocks", "its block is too recent to ask", "it may be executing the block"],
)
def test_stuck_node_is_restarted_with_a_growing_delay(block_time_s, header, restarts):
    timer = RefetchTimer(block_time_s)
    assert [tick / 4 for tick in range(32) if timer.is_due(20, header, tick / 4)] == restarts


def test_node_that_makes_progress_is_not_restarted():
    timer = RefetchTimer(0.1)
    assert not any(timer.is_due(height, 100, 10.0 * height) for height in range(10))
    assert not any(timer.is_due(10, header, 10.0 * header) for header in range(100, 110))
