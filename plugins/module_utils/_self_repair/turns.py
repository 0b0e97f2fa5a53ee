# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide which member may repair itself now. The block height is the shared clock, so no coordinator is needed.

A member's turn has three slots. It begins a repair in the first, and checks the other members for the last time in the
first or the second. The third is a gap, in which its stop becomes visible to the next member.
"""

from __future__ import annotations

import math
import typing as t

SLOT_S = 10.0
_MIN_SLOT_BLOCKS = 4  # a drain waits for two blocks, and an election for a third
_SLOTS_PER_TURN = 3


def slot_blocks(block_time_s: float) -> int:
    return max(math.ceil(SLOT_S / block_time_s), _MIN_SLOT_BLOCKS)


class Turns(t.NamedTuple):
    """``position``: that of this member among the ``members``, in the order of their node IDs."""

    position: int
    members: int
    slot_blocks: int

    @property
    def round_blocks(self) -> int:
        """The number of blocks in which every member has one turn."""
        return _SLOTS_PER_TURN * self.slot_blocks * self.members

    def may_begin(self, height: int) -> bool:
        return self._slot(height) == 0

    def may_stop(self, height: int) -> bool:
        return self._slot(height) <= 1

    def spare_blocks(self, height: int) -> int:
        """Return for how many blocks this member can wait, and still have a quarter of a slot for its last check."""
        return max(2 * self.slot_blocks - math.ceil(self.slot_blocks / 4) - 1 - self._elapsed_blocks(height), 0)

    def _slot(self, height: int) -> int:
        return self._elapsed_blocks(height) // self.slot_blocks

    def _elapsed_blocks(self, height: int) -> int:
        """Return the number of blocks since this member's turn began."""
        return (height - _SLOTS_PER_TURN * self.slot_blocks * self.position) % self.round_blocks
