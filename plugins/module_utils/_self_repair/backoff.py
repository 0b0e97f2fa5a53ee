# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The pause between two repairs of one member. Root records each repair, and the DA monitor reads that too."""

from __future__ import annotations

import math
import typing as t

from .._records.store import Record
from .._system.service_names import REPAIR, runtime_directory
from .._system.trusted_path import TrustedPath

_MIN_PAUSE_S, _MAX_PAUSE_S = 60.0, 3600.0
_RESET_AFTER_S = 1800.0
"""A member that has needed no repair for this long after its pause starts with the shortest one again."""
_MIN_ROUTINE_INTERVAL_S = 240.0
_MAX_DOUBLINGS = 10


class Backoff(t.NamedTuple):
    """``attempts``: the repairs in a row. ``at``: the start of the last one, on the monotonic clock.

    ``transfer_term``: the term of the leader to which the last one has handed clients that got no answer.
    ``frozen_at``: the DA-included height at which the last one has restarted a frozen follower. The methods take the
    same for the next repair.
    """

    attempts: int = 0
    at: float = -math.inf
    transfer_term: int | None = None
    frozen_at: int | None = None

    @property
    def allowed_at(self) -> float:
        return self.at + min(_MIN_PAUSE_S * 2.0 ** min(self.attempts - 1, _MAX_DOUBLINGS), _MAX_PAUSE_S)

    def has_advanced(self, frozen_at: int | None) -> bool:
        """Return whether a follower is frozen at another block than before, so that a restart is likely to work.

        A restart can itself freeze the height, by chance, at a block that the node has missed meanwhile.
        """
        return frozen_at is not None and frozen_at != self.frozen_at

    def allows(self, now: float, frozen_at: int | None = None) -> bool:
        return now >= (self.at + _MIN_PAUSE_S if self.has_advanced(frozen_at) else self.allowed_at)

    def with_attempt(self, now: float, *, is_routine: bool = False, frozen_at: int | None = None) -> Backoff:
        """``is_routine``: the problem returns even if the repairs work, so a longer pause would only let it grow."""
        has_helped = now > self.allowed_at + _RESET_AFTER_S or (is_routine and now > self.at + _MIN_ROUTINE_INTERVAL_S)
        attempts = self.attempts if self.has_advanced(frozen_at) else self.attempts + 1
        return Backoff(1 if has_helped else attempts, now, frozen_at=frozen_at)


_BACKOFF = Record("backoff.json", Backoff, mode=0o644, remedy="Remove it")


def backoff_path(unit: str) -> TrustedPath:
    return _BACKOFF.path(runtime_directory(REPAIR, unit))


def read_backoff(unit: str) -> Backoff:
    return _BACKOFF.read(runtime_directory(REPAIR, unit)) or Backoff()


def write_backoff(unit: str, backoff: Backoff) -> None:
    _BACKOFF.write(runtime_directory(REPAIR, unit), backoff)
