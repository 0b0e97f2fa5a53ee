# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The results of the decisions that later decisions read."""

from __future__ import annotations

import typing as t

from .module_results import TaskResult
from .vault import Verbatim


class Request(t.TypedDict):
    tags: t.Sequence[str]
    facts: bool
    plans_alone: bool
    single_run_settings: t.Sequence[str]
    lost: t.Sequence[str]


class ConfigState(t.TypedDict):
    """How a member compares with its desired configuration, without secrets.

    ``changes``: changes in the inventory that are not applied yet. ``drift``: manual edits, a sentence for each.
    ``restart_reason``: why the running node differs from the files on disk. ``restart_optional``: it differs only in
    Raft timeouts or peers, as the first leader does after every migration. ``needs_restart``: applying the inventory
    would restart this member. ``process`` identifies the node's current start.
    """

    changes: t.Sequence[str]
    drift: t.Sequence[str]
    restart_reason: str | None
    restart_optional: bool
    needs_restart: bool
    process: str


class ConfigCheck(t.TypedDict):
    """``invalid``: the inventory's settings cannot be applied, so this run keeps those that were applied last."""

    invalid: bool
    lines: t.Sequence[str]
    states: t.Mapping[str, ConfigState]


class BalancerReport(t.TypedDict):
    is_working: bool
    lines: t.Sequence[str]


class OutageRecovery(t.TypedDict):
    """``rejoin``: those in ``start`` that have left the cluster to catch up, and run as full nodes."""

    start: Verbatim[t.Sequence[str]]
    rejoin: Verbatim[t.Sequence[str]]
    sentence: str


class DaRepair(TaskResult, total=False):
    """The repair of the sequencer's host before a rollback. ``included``: its DA-included height beforehand.

    ``start_height``: the DA height from which it reads again. ``successor``: who takes over if it leads.
    """

    included: int
    start_height: int
    successor: str


class RollbackCheck(t.TypedDict):
    """``floor``: the highest block that is known to exist. ``behind``: the members that catch up before the handover.

    ``heights_at_risk``: the warning of a forced rollback. ``crashing``: the joiners that are in a crash loop
    after a failed cutover. ``is_sequencer_complete``: whether no member can have a block that the sequencer lacks.
    ``is_planned``: whether the rollback is not forced, and ends a cluster that produces blocks.
    ``repairs_da``: whether it repairs the target's DA-included height first, even without ``evnode_repair_da``.
    """

    floor: int
    behind: Verbatim[t.Sequence[str]]
    heights_at_risk: str | None
    crashing: t.Sequence[str]
    is_sequencer_complete: bool
    is_planned: bool
    repairs_da: bool
    steps: t.Sequence[str]


class RestartScope(t.TypedDict):
    """``selected``: members that the run may restart. ``requested``: those that it restarts even without a change.

    ``down``: members that are unreadable or stopped, and that the run works without. ``frozen``: members whose
    DA-included height it repairs, with the DA height from which each has to read.
    """

    selected: t.Sequence[str]
    requested: t.Sequence[str]
    down: t.Sequence[str]
    frozen: t.Mapping[str, int]


class RestartOrder(t.TypedDict):
    """``changed_members`` get new settings. ``canary``: the one that leads with them before the leader gets them.

    ``written_first``: members whose files need not wait for their turn.
    """

    order: Verbatim[t.Sequence[str]]
    changed_members: Verbatim[t.Sequence[str]]
    canary: Verbatim[str | None]
    written_first: Verbatim[t.Sequence[str]]
    steps: t.Sequence[str]


class UpgradePlan(t.TypedDict):
    """``due``: the members that get the binary in this run. ``upgraded``: those that have it already.

    ``completes``: all members have it afterwards, and some still keep a previous one. ``can_poll``: None if unknown.
    ``has_run``: the cluster has run it before. ``needs_canary``: a follower leads with it before the leader gets it.
    """

    due: t.Sequence[str]
    upgraded: t.Sequence[str]
    completes: bool
    can_poll: bool | None
    has_run: bool
    needs_canary: bool


class ClientUpgradePlan(t.TypedDict):
    """``due``: the members that get the binary in this run. ``upgraded``: those that have it already.

    ``uploads``: the due members that have no copy of it. ``completes``: all members have it afterwards.
    """

    due: t.Sequence[str]
    upgraded: t.Sequence[str]
    uploads: t.Sequence[str]
    completes: bool


class Transfer(t.TypedDict):
    """``due``: the members whose client has to load a file, with its checksum. ``uploads``: those that lack the file.

    It is ``file`` on the controller, or else the chain file of the member ``source``.
    """

    due: Verbatim[t.Mapping[str, str]]
    uploads: Verbatim[t.Sequence[str]]
    sha256: Verbatim[str]
    file: Verbatim[str]
    source: Verbatim[str | None]
    lines: t.Sequence[str]


class ChainPlan(Transfer):
    """``upgraded``: the members that follow the rules already. ``previous``: the checksum of each replaced file.

    ``change``: how the rules differ from the cluster's, None if they do not. That takes effect at ``activates_at`` on
    the controller's clock, or a little later. ``leftovers``: the members that have copies from an earlier run.
    """

    upgraded: Verbatim[t.Sequence[str]]
    previous: Verbatim[t.Mapping[str, str]]
    leftovers: Verbatim[t.Sequence[str]]
    change: str | None
    activates_at: float


class Revert(t.TypedDict):
    """``order``: the members that get their previous settings back.

    ``clients``: those whose execution client gets its previous binary back, with the checksum of that binary.
    ``chains``: the same for its chain file.
    """

    error: str
    order: Verbatim[t.Sequence[str]]
    clients: Verbatim[t.Mapping[str, str]]
    chains: Verbatim[t.Mapping[str, str]]
