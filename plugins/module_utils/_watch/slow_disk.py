# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How long Raft can take if each flush takes a whole block time, as the requirements allow."""

from __future__ import annotations

ENTRIES_PER_BLOCK = 3
"""ev-node commits two barriers before each block."""
_FLUSHES_PER_ENTRY = 3
"""Two, and a third if the file grows."""
_MARGIN_S = 2.0


def max_write_s(block_time_s: float) -> float:
    """Return how long a member can take to write one entry. Its Raft port does not respond meanwhile."""
    return _FLUSHES_PER_ENTRY * block_time_s + _MARGIN_S


def max_block_s(block_time_s: float) -> float:
    """Return how long a block can take. The leader writes each entry first, and its followers after it."""
    return 2 * ENTRIES_PER_BLOCK * _FLUSHES_PER_ENTRY * block_time_s + _MARGIN_S
