# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Recognize a node that pauses on purpose, because too many of its blocks wait for the DA layer.

It keeps accepting transactions. They are in its own queue only, and get into a block when it produces the next one.
"""

from __future__ import annotations

import typing as t

from .da_progress import submitted_height
from .rpc import NodeClient

SETTING = "node.max_pending_headers_and_data"
MANUAL = "docs/operate/data-availability.md#pending-limit"
_MAX_STRICT_LIMIT = 64
"""ev-node 1.2 tests a higher limit only before every 64th block, so a node beyond it has not paused."""


def parse_limit(value: object) -> int:
    """Return 0, which means no limit, for anything but a number."""
    return int(str(value)) if str(value).isdecimal() else 0


def limit_of(profile: t.Mapping[str, t.Any]) -> int:
    """Return the limit in a member's own configuration, or else the sequencer's."""
    of_sequencer = (profile.get("effective") or {}).get(SETTING) or {}
    return parse_limit(profile.get("pending_limit", of_sequencer.get("value")))


def is_reached(pending: int, limit: int) -> bool:
    return 0 < limit <= pending and (pending == limit or limit <= _MAX_STRICT_LIMIT)


def find_paused_height(node: NodeClient, limit: int) -> int | None:
    """Return the node's height if the limit forbids the next block. A follower sees that too. Raises RpcError."""
    if not limit:
        return None
    height = node.poll_height()
    return height if is_reached(height - submitted_height(node), limit) else None
