# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide what to do about a new leader whose block store lacks a block that its Raft log has.

ev-node reads its Raft state 50 ms after its election. If the members take longer to commit the last block, or the node
has not been a follower since its start, it leads without that block, and signs that height again. Its first own block
comes one block time later at the earliest. Until then:

* It should remain the leader until its first log entry has reached another member, because only that commits the block.
* A follower adds the committed block to its store, so such a member must be the next leader.
* ev-node exits when it loses leadership. If the other members are no quorum without it, the next leader would lose its
  quorum at once and exit too. In that case the node is killed at the last moment. The next leader keeps running, and is
  elected as soon as a member is back.

The rule fails closed: such a leader never produces a block, however often it is elected. An operator can end a halt,
but cannot undo a fork. ``lab/model/next_leader.py`` model-checks this rule.
"""

from __future__ import annotations

import enum
import typing as t


class Step(enum.Enum):
    """What the guard does about a new leader."""

    WAIT = "poll again"
    LEAD = "let it lead"
    TRANSFER = "ask another member to start an election"
    KILL = "kill the node, and ask another member to start an election"


class Leadership(t.NamedTuple):
    """A term in which this member leads, and that has no block yet."""

    lacks_block: bool | None
    """Whether the store lacks a block that an earlier leader wrote into the Raft log; None if the log is unreadable."""
    holders: int = 0
    """How many other members have the first entry of this term."""
    quorum: int = 2
    is_node_check_done: bool = True
    """Whether ev-node has had time for its own check, which adds a missing block to the store."""
    is_last_moment: bool = False
    """Whether the first block is imminent."""
    is_transfer_requested: bool = False
    """Whether another member was already asked to start an election."""
    has_intervened: bool = False
    """Whether this guard has ended an earlier term at the same height."""


def next_step(leadership: Leadership) -> Step:
    """Return what to do now."""
    if leadership.lacks_block is False:
        return Step.LEAD
    if leadership.lacks_block and leadership.is_last_moment:
        return Step.KILL
    if not leadership.is_node_check_done:
        return Step.WAIT
    # Only once per height without evidence, or a new log format would halt every cluster.
    if leadership.lacks_block is None and leadership.has_intervened:
        return Step.LEAD
    if leadership.holders >= leadership.quorum and not leadership.is_transfer_requested:
        return Step.TRANSFER
    return Step.LEAD if leadership.is_last_moment else Step.WAIT
