# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tell a node that follows the chain from one that is catching up, without comparing the clocks of two hosts."""

from __future__ import annotations

import typing as t
from collections.abc import Mapping

from .._system.wait import Clock

_WINDOW_S = 5.0
_MAX_RATIO = 1.5


def block_time_s(status: Mapping[str, t.Any]) -> float:
    """Return the timestamp of a node's newest block, 0 if it is unknown."""
    newest = status["headers"].get(str(status["height"]))
    return float(newest["time_ns"] / 1e9) if newest else 0.0


class Pace:
    """Compares the time that a node's new blocks span with the time in which they have arrived."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._began_at = self._first_s = self._last_s = 0.0
        self._is_steady = False

    def is_steady(self, status: Mapping[str, t.Any]) -> bool:
        """Record a reading, and return whether the blocks of the last complete window have arrived in real time."""
        now, block_s = self._clock.monotonic(), block_time_s(status)
        if block_s <= self._last_s:
            return self._is_steady
        self._last_s = block_s
        elapsed_s = now - self._began_at
        if not self._first_s or elapsed_s >= _WINDOW_S:
            span_s = block_s - self._first_s
            self._is_steady = bool(self._first_s) and elapsed_s / _MAX_RATIO <= span_s <= elapsed_s * _MAX_RATIO
            self._began_at, self._first_s = now, block_s
        return self._is_steady
