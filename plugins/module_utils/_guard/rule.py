# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide about a new leader that lacks a block which its own Raft log has.

ev-node reads its Raft state 50 ms after its election. Where the members need longer to agree on the last block, it
leads without that block, and signs its height again. Its first own block comes one block time after that at the
earliest. Until then:

* it has to go on leading until its first entry has reached another member, since only that commits the block;
* a member that has followed takes the block into its store, so that is the one that has to lead next;
* a process of ev-node ends when it loses the leadership. Where the others are no quorum without it, the next leader
  would lose its quorum at once and end too. So there the process is ended at the last moment, and the next leader,
  which goes on running, is elected once a member is back.

``lab/model/next_leader.py`` searches what can happen with this rule.
"""

from __future__ import annotations

import enum
import typing as t

MOST_ENDED = 8
"""How many leaderships a member gives up at one height for a block that is proven to exist. No block is made then."""


class Step(enum.Enum):
    """What the guard does about a leadership."""

    WAIT = "look again"
    LEAD = "let it lead"
    HAND_ON = "have another member stand for election"
    END = "end the node's process, and have another member stand for election"


class Leadership(t.NamedTuple):
    """A leadership of this member that has no block yet."""

    lacks_block: bool | None
    """Whether the store lacks a block that an earlier leader wrote into the Raft log; None if the log is unreadable."""
    holders: int = 0
    """How many other members have the first entry of this leadership."""
    quorum: int = 2
    is_checked: bool = True
    """Whether ev-node has had the time for its own check, which takes a missing block into the store."""
    is_last_moment: bool = False
    """Whether the first block is about to be made."""
    is_handed_on: bool = False
    """Whether another member was asked to stand for election."""
    ended: int = 0
    """How many other leaderships this guard has ended at the same height."""
    is_proven: bool = False
    """Whether the node itself confirms that it lacks the block."""


def next_step(leadership: Leadership) -> Step:
    """Return what to do now.

    Without a proof, one leadership is ended at each height and no more: the guard itself may be wrong.
    """
    if leadership.lacks_block is False:
        return Step.LEAD
    if not leadership.is_checked:
        return Step.WAIT
    if leadership.ended >= (MOST_ENDED if leadership.is_proven else 1):
        return Step.LEAD
    if leadership.holders >= leadership.quorum and not leadership.is_handed_on:
        return Step.HAND_ON
    if leadership.is_last_moment and leadership.lacks_block is None:
        return Step.LEAD
    return Step.END if leadership.is_last_moment and leadership.holders else Step.WAIT
