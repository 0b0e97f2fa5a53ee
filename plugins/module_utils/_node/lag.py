# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How far a node may be behind a chain that is producing blocks, and still count as in sync."""

from __future__ import annotations

import math

MAX_LAG_BLOCKS = 5
MAX_LAG_S = 5.0
"""On a fast chain, five blocks are less than the time between the readings of two hosts."""


def max_lag(block_time_s: float | None) -> int:
    """Return the tolerated lag in blocks: ``MAX_LAG_BLOCKS``, or those of ``MAX_LAG_S`` if that is more."""
    if not block_time_s:
        return MAX_LAG_BLOCKS
    return max(MAX_LAG_BLOCKS, math.ceil(MAX_LAG_S / block_time_s))
