# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Wait while a restarted member executes the blocks that it has missed. It receives the Raft log much sooner."""

from __future__ import annotations

import math

from .._member import seal
from .._member.member import Member
from .._node.lag import max_lag
from .._node.pending_limit import find_paused_height, limit_of
from .._node.rpc import NodeClient
from .._system.errors import HaError
from .._system.wait import Clock

_POLL_INTERVAL_S = 2.0  # each poll reads the whole Raft log
_STALL_TIMEOUT_S = 30.0
_TIMEOUT_S = 600.0


def has_last_block_of_pause(member: Member, node: NodeClient) -> bool:
    """Return whether the pending limit forbids the next block, and the node has every block of its Raft log."""
    try:
        height = find_paused_height(node, limit_of(member.profile))
        return height is not None and height == seal.highest_block(member.state_dir, member.unit).height
    except (HaError, OSError):
        return False


def wait_for_backlog(member: Member, node: NodeClient, clock: Clock) -> None:
    """Wait as long as the lag shrinks. A remaining lag is no error here, because the run's next check reports it."""
    began_at = gained_at = clock.monotonic()
    min_lag = math.inf
    while clock.monotonic() < min(began_at + _TIMEOUT_S, gained_at + _STALL_TIMEOUT_S):
        try:
            lag = seal.highest_block(member.state_dir, member.unit).height - int(node.state()["height"])
        except (HaError, OSError):
            return
        if lag <= max_lag(member.profile.get("block_time_s")):
            return
        if lag < min_lag:
            min_lag, gained_at = lag, clock.monotonic()
        clock.sleep(_POLL_INTERVAL_S)
