# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The rules in an execution client's chain file, and what a member reports about them."""

from __future__ import annotations

import typing as t

Unit = t.Literal["time", "height"]


class Rule(t.TypedDict):
    """A rule applies to each block whose timestamp or height, by ``unit``, is ``at`` or later."""

    unit: Unit
    at: int
    settings: str
    """The digest of the rule's other values, such as a blob schedule or a fee sink. Empty if it has none."""


class ChainRules(t.TypedDict):
    header: str
    """The digest of the fields of block 0."""
    state: str | None
    """The digest of ``alloc``. None for ev-reth's light file, which has none."""
    rules: dict[str, Rule]
    """By name, such as ``osakaTime`` or ``evolve.baseFeeRedirect``."""


class ChainFile(t.TypedDict):
    """The file that a client loads at its next start. ``error``: why it has no ``rules``, as a clause.

    ``fixed_reason``: why a run cannot replace the file, as a clause; None if it can.
    """

    path: str
    sha256: str | None
    rules: ChainRules | None
    error: str | None
    fixed_reason: str | None


class ClientRules(t.TypedDict):
    """``file``: None if the client takes its rules from no file, or from one that is too large.

    ``loaded``: None unless the client is running and its rules are known. ``height`` and ``timestamp`` are those of its
    latest block, and ``read_at`` is the member's time.
    """

    file: ChainFile | None
    is_running: bool
    loaded: ChainRules | None
    height: int | None
    timestamp: int | None
    read_at: float


class MemberRules(ClientRules):
    """``is_voting``: the node runs with a Raft role. ``has_leftovers``: a rollout has left copies of the file."""

    is_voting: bool
    is_leader: bool
    has_leftovers: bool
