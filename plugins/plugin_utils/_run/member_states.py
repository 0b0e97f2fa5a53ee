# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Classify the members of a cluster, for the actions that have to work while some of them are unwell."""

from __future__ import annotations

import enum
import typing as t
from collections.abc import Mapping, Sequence
from types import MappingProxyType

from ...module_utils._types.mode import Mode
from .._findings.typed_command import typed_command
from .maintenance import resume_command
from .module_results import SequencerInfo
from .run import Run


class MemberState(enum.Enum):
    """The first that applies. Each value can follow a member's name."""

    UNREACHABLE = "could not be queried"
    NO_NODE = "is not set up as a member"
    UNWRITABLE = "cannot write to its disk"
    REBUILDING = "is being rebuilt"
    IN_MAINTENANCE = "is in maintenance"
    HALTED = "is halted"
    BEHIND = "is not in sync"
    IN_SYNC = "is in sync"


class Condition(t.NamedTuple):
    """A member's state, and the evidence for it if that tells more."""

    state: MemberState
    detail: str | None = None

    def __str__(self) -> str:
        return f"{self.state.value} ({self.detail})" if self.detail else self.state.value

    @property
    def has_node(self) -> bool:
        """Whether this run can stop the member's node, and read its files."""
        return self.state not in (MemberState.UNREACHABLE, MemberState.NO_NODE)


def classify_members(
    run: Run, names: Sequence[str], lagging: Mapping[str, str] = MappingProxyType({})
) -> dict[str, Condition]:
    """``lagging``: what each member lacks that is not in sync, if the run has compared them."""
    discovered = run.results.discovered
    return {name: classify_member(discovered.get(name) or {}, lagging.get(name)) for name in names}


def classify_member(discovered: SequencerInfo, lag: str | None = None) -> Condition:
    if not discovered.get("sequencer"):
        return Condition(MemberState.UNREACHABLE)
    mode = discovered["sequencer"]["mode"]
    if mode not in (Mode.RAFT, Mode.LOST, Mode.FOLLOWER):
        return Condition(MemberState.NO_NODE)
    if discovered.get("write_problem"):
        return Condition(MemberState.UNWRITABLE, discovered["write_problem"])
    if mode == Mode.FOLLOWER:
        return Condition(MemberState.REBUILDING)
    if (maintenance := discovered.get("maintenance")) and maintenance["is_on"]:
        return Condition(MemberState.IN_MAINTENANCE)
    if discovered.get("halt"):
        return Condition(MemberState.HALTED)
    return Condition(MemberState.BEHIND, lag) if lag else Condition(MemberState.IN_SYNC)


def describe_repair(name: str, state: MemberState) -> str | None:
    """Return the step without which a member cannot catch up with a running chain, None if it needs none."""
    return {
        MemberState.UNREACHABLE: f"Bring {name} back.",
        MemberState.NO_NODE: f"Replace {name}: {typed_command(evnode_wiped=name)}",
        MemberState.UNWRITABLE: f"Repair the disk of {name}.",
        MemberState.REBUILDING: f"Finish the rebuild of {name}: {typed_command('rebuild', evnode_rebuild=name)}",
        MemberState.IN_MAINTENANCE: f"End the maintenance of {name}: {resume_command(name)}",
        MemberState.HALTED: None,
        MemberState.BEHIND: None,
        MemberState.IN_SYNC: None,
    }[state]
