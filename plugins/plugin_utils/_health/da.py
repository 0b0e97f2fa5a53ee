# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that a running chain is published to the DA layer, and that every member could take that over."""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping

from ...module_utils._node import da_client
from ...module_utils._node.da_position import MARGIN
from ...module_utils._node.da_progress import MIN_SUBMIT_TIMEOUT_S
from ...module_utils._system.errors import HaError
from ...module_utils._types.da import DaProgress, DaReading, DaStatus
from ...module_utils._types.profile import Profile
from ...module_utils._types.status import Status
from .._config.da_batching import submit_timeout_s
from .._config.pruning import prunes_blocks
from .._config.timings import block_time_in
from .._findings.finding import ALL, DEGRADED, NOTICE, OK, WARN, Finding, as_sentence, declare_rule
from .._findings.typed_command import typed_command
from .._run.module_results import DaInfo
from .._run.registered import Result, Variable
from .._run.results import reason_of
from .._run.run import Run
from .._run.running_nodes import settings_of
from . import catalog
from .da_access import DA_ACCESS, MANUAL, access_problem

# For a node that lacks the blocks whose times would give the lag. On a fast chain, as many seconds of blocks.
_MAX_LAG_BLOCKS = 600
_NORMAL_LAG_S = 15.0
_SELF_REPAIR_S = 600.0
"""Self-repair begins after a minute, and may have to wait for its turn. A longer freeze needs the operator."""
APPLY_SETTING = f"in this member's evnode_config_overrides, then run {typed_command('restart')} to apply it"

DA_NOT_PUBLISHING = declare_rule(
    "da-not-publishing",
    WARN,
    why="ev-node only logs a failed submission, and keeps producing blocks.",
    evidence="the time span of the blocks that the leader has not submitted. The limit is the largest of "
    f"{MIN_SUBMIT_TIMEOUT_S:g} s, ten times `da.block_time` and three times `da.batch_max_delay`. There is none with "
    "`da.batching_strategy: size`.",
    remedy="search the node's journal for 'failed to submit', and check the DA node, its token and its funds. See "
    f"{MANUAL}#nothing-is-published",
)
DA_PUBLISHING = declare_rule(
    "da-publishing", OK, why="The leader has submitted all but the latest blocks to the DA layer."
)
DA_INCLUDED_BEHIND = declare_rule(
    "da-included-behind",
    WARN,
    why="A member prunes blocks only up to its DA-included height, which ev-node can stop advancing. `status` prints "
    "only a note unless `pruning.pruning_mode` is `all`.",
    evidence="the time span of the submitted blocks that the member has not seen included. The limit is twice that "
    "of `da-not-publishing`. A height that rises within 8 s is catching up, and is not reported.",
    remedy=f"see {MANUAL}#frozen-included-height",
)
DA_HISTORY_LOST = declare_rule(
    "da-history-lost",
    WARN,
    why="After a reset of the DA network, or with the address of another network, the chain's earlier blocks are not "
    "on the DA layer. ev-node does not publish them again.",
    evidence="the DA node's head, and its blobs at the DA height of the member's last included block. A height that "
    "the DA node has pruned does not count.",
    message="Its DA node {found}. The DA node was reset or belongs to another network, so it lacks earlier blocks",
    remedy="restore the DA node's data, or set da.address to a DA node of the chain's network. Restarting the member "
    f"does not help. See {MANUAL}#lost-history",
)
DA_UNREAD = declare_rule(
    "da-unread",
    WARN,
    why="Without these heights it is unknown whether blocks are published.",
    evidence="the node's RPC.",
    message="The node's DA heights could not be read: {found}",
    remedy=f"run {typed_command('status')} again. If the error persists, check the node's journal",
)


def repairs_frozen_heights(run: Run, settings: Mapping[str, object]) -> bool:
    """Return whether the members' DA monitors restart a node whose DA-included height is frozen."""
    is_on = run.settings.get("evnode_self_repair") and run.settings.get("evnode_da_polling")
    return bool(is_on) and not settings.get("da.forced_inclusion_namespace")


def check_da_health(
    statuses: Mapping[str, Status], settings: Mapping[str, object], *, repairs_itself: bool = False
) -> list[Finding]:
    """Return the results for all members of a cluster. ``settings`` are the node's."""
    return [
        result
        for name, status in statuses.items()
        for result in check_node(
            name, status, settings, is_producer=bool(status["leader"]), repairs_itself=repairs_itself
        )
    ]


def check_node(
    name: str,
    status: Status,
    settings: Mapping[str, object],
    *,
    is_producer: bool,
    repairs_itself: bool,
    missed: int = 0,
) -> Iterator[Finding]:
    """Check a cluster member or the single sequencer. Full nodes and nodes that do not respond have no results.

    ``missed``: a submitted height that this run has waited for in vain. That shows a freeze before the lag does.
    """
    if status["height"] is None or not (status["raft"] or is_producer):
        return
    da = status["da"]
    if not da:
        if reason := status["reasons"].get("da"):
            yield DA_UNREAD(name, "the node's DA heights", reason)._replace(command="status")
        return
    is_stalled = is_producer and is_submission_stalled(da, settings)
    stall = f"Blocks {da['submitted'] + 1} to {da['height']}{_span(da['submit_lag_s'])} have not been submitted"
    access = da.get("access")
    if is_producer:
        consequence = stall if is_stalled else "This member is the leader, so blocks are not being published"
        problem = access_problem(name, access, WARN, consequence=consequence, where=APPLY_SETTING, command="restart")
    else:
        problem = access_problem(name, access, WARN, where=APPLY_SETTING, command="restart")
    if problem:
        yield problem
        return
    if access and access["result"] == da_client.OK:
        yield DA_ACCESS(name, "write permission and funds", f"{access.get('payer')} has {access.get('balance')} utia")
    if is_stalled:
        message = f"Nothing is being published to the DA layer. {stall}"
        yield DA_NOT_PUBLISHING(name, "recent submissions", f"submitted up to {da['submitted']}", message=message)
    elif is_producer:
        yield DA_PUBLISHING(name, "recent submissions", f"submitted up to {da['submitted']}")
    if lost := da.get("lost_history"):
        yield DA_HISTORY_LOST(name, "the blocks that the member has read from its DA node", lost)
    elif is_frozen(da, settings) or da["included"] < missed:
        yield _included_behind(name, status, da, settings, repairs_itself=repairs_itself)


def is_submission_stalled(progress: DaProgress, settings: Mapping[str, object]) -> bool:
    timeout_s, pending = submit_timeout_s(settings), progress["height"] - progress["submitted"]
    batch_items = str(settings.get("da.batch_min_items"))
    if timeout_s is None or (batch_items.isdigit() and pending <= int(batch_items)):
        return False
    return _exceeds(progress["submit_lag_s"], pending, timeout_s, settings)


def is_inclusion_behind(progress: DaProgress, settings: Mapping[str, object]) -> bool:
    timeout_s = 2 * (submit_timeout_s(settings) or MIN_SUBMIT_TIMEOUT_S)
    return _exceeds(progress["include_lag_s"], progress["submitted"] - progress["included"], timeout_s, settings)


def is_frozen(status: DaStatus, settings: Mapping[str, object]) -> bool:
    """Return whether the DA-included height has stopped in a way that a restart can repair."""
    has_other_cause = status.get("is_advancing") or status.get("is_reading_gap") or status.get("lost_history")
    return is_inclusion_behind(status, settings) and not has_other_cause


def inclusion_lag_s(status: Status | None) -> float:
    """Return how far a member's DA-included height lags. A few seconds are normal, and count as none."""
    da = status["da"] if status else None
    lag_s = math.inf if not da or da["include_lag_s"] is None else da["include_lag_s"]
    return lag_s if lag_s > _NORMAL_LAG_S else 0.0


def repair_start_heights(statuses: Mapping[str, Status]) -> dict[str, int]:
    """Return the DA height from which each member has to read again.

    The one that its host has recorded also passes a repeated header, and is not below the DA node's oldest height.
    """
    da_statuses = {name: status["da"] for name, status in statuses.items() if status["da"]}
    first = min(filter(None, (da["first_da_height"] for da in da_statuses.values())), default=0)
    return {
        name: da.get("start_height") or max((da["included_da_height"] or 0) - MARGIN, first, 1)
        for name, da in da_statuses.items()
    }


def _exceeds(lag_s: float | None, blocks: int, timeout_s: float, settings: Mapping[str, object]) -> bool:
    if lag_s is None:
        return blocks > _MAX_LAG_BLOCKS / min(block_time_in(settings, 1.0), 1.0)
    return lag_s > timeout_s


def describe_inclusion_lag(progress: DaProgress) -> str:
    behind = progress["submitted"] - progress["included"]
    return (
        f"DA-included height is {progress['included']}, {behind} blocks{_span(progress['include_lag_s'])} behind the "
        "submitted ones"
    )


def _included_behind(
    name: str, status: Status, da: DaStatus, settings: Mapping[str, object], *, repairs_itself: bool
) -> Finding:
    cost = "It does not prune later blocks" if prunes_blocks(settings) else "Blocks are still produced and published"
    message = f"This member's {describe_inclusion_lag(da)}, and frozen. {cost}"
    see = f"See {MANUAL}#frozen-included-height"
    if not status["raft"]:
        command = None
        remedy = (
            "a single sequencer does not read the DA layer, so a plain restart does not help. To repair it, see "
            f"{MANUAL}#frozen-single-sequencer"
        )
    elif repairs_itself and (da["include_lag_s"] or math.inf) < _SELF_REPAIR_S:
        command = None
        remedy = (
            "wait, because self-repair restarts this member within a few minutes. If the height stays frozen for "
            f"{_SELF_REPAIR_S / 60:g} minutes, status prints a command. {see}"
        )
    else:
        command = "restart"
        remedy = f"run {typed_command(command, evnode_repair_da='true')} to repair it. {see}"
    expected = f"a DA-included height near {da['submitted']}"
    return DA_INCLUDED_BEHIND(name, expected, str(da["included"]), remedy, message=message)._replace(command=command)


def _span(lag_s: float | None) -> str:
    if lag_s is None:
        return ""
    return f" ({lag_s:.0f} s)" if lag_s < 120 else f" ({lag_s / 60:.0f} min)"


def node_settings(run: Run, profile: Profile | None) -> dict[str, object]:
    """Return the members' settings, from which the checks take their thresholds."""
    return {**settings_of(profile), **_overrides(run, run.sequencer)}


def _overrides(run: Run, name: str) -> dict[str, object]:
    try:
        return dict(run.settings.get("evnode_config_overrides", name))
    except HaError:  # status works with an invalid inventory too
        return {}


def da_results(run: Run, variable: Variable[DaInfo]) -> dict[str, DaReading]:
    """Return the result of da_info on each member on which it has run."""
    return {
        name: {"msg": error} if (error := reason_of(result)) else result
        for name, result in run.results.by_member(variable).items()
        if result and not result.get("skipped")
    }


def health_reasons(run: Run, statuses: Mapping[str, Status], producer: str | None) -> Iterator[Finding]:
    """Yield a reason for each DA problem of a running node."""
    caught_up = []
    for name, status in statuses.items():
        settings = node_settings(run, status.get("profile"))
        repairs_itself = repairs_frozen_heights(run, settings)
        wait = (run.results.get(Result.ROLLBACK_INCLUDED, name) or {}).get("inclusion")
        missed = wait["height"] if wait and not wait["done"] else 0
        is_producer = name == producer
        for result in check_node(
            name, status, settings, is_producer=is_producer, repairs_itself=repairs_itself, missed=missed
        ):
            if result.severity == WARN:
                is_harmless = result.id == DA_INCLUDED_BEHIND.id and not prunes_blocks(settings)
                severity = NOTICE if is_harmless else DEGRADED
                rule, remedy = catalog.BY_ID[result.id], as_sentence(result.remedy)
                yield rule(name, result.message, remedy, severity=severity, command=result.command)
        da = status["da"]
        if status["raft"] and da and da.get("is_advancing") and is_inclusion_behind(da, settings):
            yield catalog.DA_CATCHING_UP(name, f"Its {describe_inclusion_lag(da)}, and rising.")
        if status["raft"] and da and da.get("is_reading_gap") and is_inclusion_behind(da, settings):
            message = (
                f"Its {describe_inclusion_lag(da)}. It may still be reading the DA heights that passed while it was "
                "stopped."
            )
            yield catalog.DA_CATCHING_UP(name, message, "Wait, because a restart makes it begin again.")
        if status["raft"] and da and da["included"] and not is_inclusion_behind(da, settings):
            caught_up.append(name)
    if pinned := [name for name in caught_up if _overrides(run, name).get("da.start_height")]:
        message = (
            f"da.start_height is still set for {', '.join(pinned)}. A follower reads the DA layer from that height at "
            "every restart, instead of from its recorded position, and freezes once the DA node has pruned it."
        )
        remedy = f"Remove it from evnode_config_overrides, and run {typed_command('restart')}"
        yield catalog.DA_START_HEIGHT_SET(ALL, message, remedy, command="restart")
