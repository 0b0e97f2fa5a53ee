# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Poll until a condition is true. The clock is a parameter, so that tests need not sleep."""

from __future__ import annotations

import time
import typing as t
from collections.abc import Callable

T = t.TypeVar("T")


class Clock(t.Protocol):
    """The part of the ``time`` module that polling needs."""

    def monotonic(self) -> float:
        """Return the seconds of a monotonic clock."""

    def sleep(self, seconds: float) -> None:
        """Sleep for this many seconds."""


SYSTEM_CLOCK: Clock = t.cast(Clock, time)


def boot_clock() -> float:
    """Return the seconds since boot, including time in suspend: timeouts must expire on a suspended host too."""
    return time.clock_gettime(time.CLOCK_BOOTTIME)


class WaitResult(t.NamedTuple):
    """The result of a wait. ``last`` is the last probe result, also after a timeout."""

    ok: bool
    last: t.Any
    attempts: int
    elapsed: float


def wait_until(
    probe: Callable[[], T],
    is_done: Callable[[T], bool],
    *,
    timeout: float,
    interval: float,
    clock: Clock = SYSTEM_CLOCK,
) -> WaitResult:
    """Probe immediately, then every ``interval`` seconds, until done or until ``timeout`` expires.

    The last probe runs at the deadline, so a condition that becomes true just before it still counts.
    """
    start = clock.monotonic()
    attempts = 0
    while True:
        last = probe()
        attempts += 1
        elapsed = clock.monotonic() - start
        if is_done(last):
            return WaitResult(True, last, attempts, elapsed)
        remaining = timeout - elapsed
        if remaining <= 0:
            return WaitResult(False, last, attempts, elapsed)
        clock.sleep(min(interval, remaining))
