# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find blocks that Raft may have committed, and that no member's block store has.

ev-node recovers only the last block from its Raft log. After a power loss there can be more.
"""

from __future__ import annotations

import math
from collections.abc import Mapping

from ...module_utils._node.quorum import quorum
from ...module_utils._types.status import Status

MANUAL = "docs/troubleshoot/outage.md#blocks-missing-from-every-store"


def stored_height(status: Status) -> int | None:
    """Return the height of a member's block store, as far as its node or its guard reports it."""
    return status["stored_height"] if status["height"] is None else status["height"]


def committed_height(members: Mapping[str, Status], size: int) -> int:
    """Return the highest block in the Raft logs of ``members`` that a cluster of ``size`` may have committed.

    A leader begins a block only after the previous one is committed. So only the last block of a log can be
    uncommitted, and it provably is if a quorum cannot have it. A log that was not read may have any block.
    """
    known = [height for status in members.values() if (height := status["logged_height"]) is not None]
    logs = [*known, *[math.inf] * (size - len(known))]
    partly_known = [status.get("min_logged_height", 0) for status in members.values()]
    return max(
        (
            height if sum(other >= height for other in logs) >= quorum(size) else height - 1
            for height in (*known, *partly_known)
            if height
        ),
        default=0,
    )


def has_complete_leader(members: Mapping[str, Status]) -> bool:
    """Return whether a leader has stored the blocks of its log, which has every committed one.

    The heights of a running chain cannot be compared between members, because they are not read at the same moment.
    """
    return any(
        status["leader"] and status["logged_height"] is not None and (status["height"] or 0) >= status["logged_height"]
        for status in members.values()
    )


def find_stranded(members: Mapping[str, Status], size: int) -> range:
    """Return the heights that are in no store of ``members``. Empty too if one of their stores is unknown."""
    stores = [stored_height(status) for status in members.values()]
    if not stores or None in stores or has_complete_leader(members):
        return range(0)
    return range(max(filter(None, stores), default=0) + 1, committed_height(members, size) + 1)


def describe_heights(heights: range) -> str:
    return f"block {heights[0]}" if len(heights) == 1 else f"blocks {heights[0]} to {heights[-1]}"
