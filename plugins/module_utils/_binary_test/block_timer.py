# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Measure how long a new leader waits before its first block. The guard has to act within that time.

The result is a pair of bounds. A busy host widens them, but cannot make a block look earlier than it was.
"""

from __future__ import annotations

import typing as t
from collections.abc import Callable

from .._node.rpc import RpcError
from .._system.wait import SYSTEM_CLOCK, Clock
from .sandboxed_node import BLOCK_TIME_S, TIMEOUT_S, UntestableError

_GUARD_ACTS_S = 0.8 * BLOCK_TIME_S
"""When the guard kills a leader that lacks a block, counted from the last refusal at its RPC port."""
_CLEAR_WAIT_S = 0.5 * BLOCK_TIME_S
_POLL_INTERVAL_S = 0.02
_EARLY_RUNS, _MAX_RUNS = 3, 5


class Delay(t.NamedTuple):
    """The time from the opening of the RPC port to the first block."""

    min_s: float
    max_s: float


def measure_delay(read_height: Callable[[], int], started_at: float, clock: Clock = SYSTEM_CLOCK) -> Delay:
    """Poll a starting node until it has a block."""
    closed_at = empty_at = started_at
    open_at: float | None = None
    while (asked_at := clock.monotonic()) < started_at + TIMEOUT_S:
        try:
            if read_height():
                return Delay(max(empty_at - (open_at or empty_at), 0), clock.monotonic() - closed_at)
            empty_at, open_at = asked_at, open_at or clock.monotonic()
        except RpcError as exc:
            if exc.kind == "refused":
                closed_at, open_at = asked_at, None
        clock.sleep(_POLL_INTERVAL_S)
    raise UntestableError(f"it reported no block within {TIMEOUT_S:g} s in the sandbox")


def find_early_block(first: Delay, measure_again: Callable[[], Delay]) -> str | None:
    """Return the evidence if three of three conclusive runs had an early block, and None if the leader waits."""
    early: list[float] = []
    for run in range(_MAX_RUNS):
        delay = measure_again() if run else first
        if delay.max_s < _GUARD_ACTS_S:
            early.append(delay.max_s)
            if len(early) == _EARLY_RUNS:
                return f"at most {max(early):.2f} s instead of {BLOCK_TIME_S:g} s, in each of {_EARLY_RUNS} runs"
        elif delay.min_s >= _CLEAR_WAIT_S:
            if not early:
                return None
            break
    if early:
        raise UntestableError("a new leader's first block came too early for the guard, but not in every run")
    raise UntestableError("the host is too busy to measure when a new leader produces its first block")
