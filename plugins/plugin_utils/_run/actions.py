# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The actions that run only if requested by tag, one per run, and what each requires of the chain."""

from __future__ import annotations

import enum
import typing as t
from collections.abc import Mapping
from collections.abc import Set as AbstractSet


class Absence(enum.Enum):
    """How discovery treats an action while a member is unavailable."""

    REFUSED = enum.auto()
    IF_SPARE = enum.auto()
    """The member counts as down, provided that the quorum can spare one more."""
    DOWN = enum.auto()
    """The member counts as down, and the action checks the quorum itself."""
    UNCHECKED = enum.auto()
    """The action does not need the member, or has a check of its own."""


class Action(t.NamedTuple):
    """The defaults are the strictest, so that an omission cannot skip a check.

    ``needs_cluster``: refuse a single sequencer. ``needs_membership``: refuse an inventory that differs from the Raft
    membership. ``unreachable`` and ``in_maintenance``: what applies if a member is in that state. ``during_halt``:
    whether it may run while a member is halted. ``before_inventory_edit``: whether it may run after a rollback to
    another host than the one in evnode_sequencer.
    """

    needs_cluster: bool = True
    needs_membership: bool = True
    unreachable: Absence = Absence.REFUSED
    in_maintenance: Absence = Absence.REFUSED
    during_halt: bool = False
    before_inventory_edit: bool = False


_WITHOUT_CLUSTER = Action(needs_cluster=False, needs_membership=False, in_maintenance=Absence.UNCHECKED)
_IN_ANY_STATE = _WITHOUT_CLUSTER._replace(unreachable=Absence.UNCHECKED)
_ALSO_HALTED = _IN_ANY_STATE._replace(during_halt=True)
_IF_SPARE = Action(unreachable=Absence.IF_SPARE, in_maintenance=Absence.IF_SPARE)

ACTIONS: Mapping[str, Action] = {
    "status": _ALSO_HALTED._replace(before_inventory_edit=True),
    "repair": Action(
        needs_cluster=False,
        needs_membership=False,
        unreachable=Absence.DOWN,
        in_maintenance=Absence.DOWN,
        before_inventory_edit=True,
    ),
    "adopt": _WITHOUT_CLUSTER,
    "backup": Action(unreachable=Absence.DOWN, in_maintenance=Absence.DOWN, during_halt=True),
    "restore": _WITHOUT_CLUSTER,
    "lead": _IF_SPARE,
    "restart": _IF_SPARE,
    "rebuild": Action(in_maintenance=Absence.UNCHECKED),
    "rotate": Action(needs_cluster=False),
    "drill": Action(),
    "rollback": _IN_ANY_STATE._replace(before_inventory_edit=True),
    "remove": _WITHOUT_CLUSTER,
    "maintenance": _IF_SPARE._replace(in_maintenance=Absence.UNCHECKED),
    "halt": _ALSO_HALTED._replace(needs_cluster=True),
    "resume": _ALSO_HALTED._replace(before_inventory_edit=True),
}


def select_actions(tags: AbstractSet[str], condition: t.Callable[[Action], bool]) -> set[str]:
    """Return those of the tags that are actions and meet the condition."""
    return {tag for tag in tags if tag in ACTIONS and condition(ACTIONS[tag])}
