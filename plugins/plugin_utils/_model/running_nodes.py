# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the module node_status_info has read of running nodes."""

from __future__ import annotations

import typing as t

if t.TYPE_CHECKING:
    from collections.abc import Mapping

    from .status import Status

MAX_LAG = 5
"""How many blocks a node or its execution client may be behind and still counts as level."""


def block_age_s(status: Status) -> float | None:
    """Return the age of a node's newest block when it was read, None if the block's time is unknown."""
    time_ns = ((status.get("headers") or {}).get(str(status.get("height"))) or {}).get("time_ns")
    return None if time_ns is None else float(status["read_at"] - time_ns / 1e9)


def has_recent_block(status: Status, interval_s: float) -> bool:
    """Return whether a node's newest block is recent enough for a chain with at most ``interval_s`` between blocks."""
    age_s = block_age_s(status)
    return age_s is not None and age_s <= 2 * interval_s


def block_times(statuses: Mapping[str, Status]) -> dict[str, int]:
    """Return the times of the blocks that were read, by height, in nanoseconds since 1970."""
    headers = {
        height: header for status in statuses.values() for height, header in (status.get("headers") or {}).items()
    }
    return {height: header["time_ns"] for height, header in sorted(headers.items(), key=lambda item: int(item[0]))}
