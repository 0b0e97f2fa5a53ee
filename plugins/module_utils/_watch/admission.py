# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep the watch service from giving clients to a new leader and replacing it at the same moment.

A late first block can coincide with the end of its timeout. That leader would lose all the held requests.
"""

from __future__ import annotations

import math
import threading

from .._system.wait import SYSTEM_CLOCK, Clock

_ELECTION_S = 5.0
"""A leader that is still there after this time has survived the transfer."""


class Admission:
    """Whichever of the two decisions comes first delays the other. Any thread may call the methods."""

    def __init__(self, clock: Clock = SYSTEM_CLOCK) -> None:
        self._clock, self._lock = clock, threading.Lock()
        self._admitted_at = self._transferred_at = -math.inf

    def try_admit(self) -> bool:
        with self._lock:
            now = self._clock.monotonic()
            if now - self._transferred_at < _ELECTION_S:
                return False
            self._admitted_at = now
            return True

    def try_transfer(self, timeout_s: float) -> bool:
        """``timeout_s``: how long a leader gets for a block with the transactions of its first clients."""
        with self._lock:
            now = self._clock.monotonic()
            if now - self._admitted_at < timeout_s:
                return False
            self._transferred_at = now
            return True
