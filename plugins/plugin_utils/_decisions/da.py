# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decisions about the DA layer for status, drill, restart and rollback."""

from __future__ import annotations

import typing as t

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import da_client
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError

from .._checks import da_health
from .._checks.da_access import MANUAL, access_problem
from .._model.check_results import BLOCK, WARN, as_sentence, format_table
from .._model.health import DEGRADED, NOTICE, reason
from .._settings.inventory import reason_of

if t.TYPE_CHECKING:
    from collections.abc import Iterator, Mapping

    from .._model.da import DaDrill, DaReading, DaWarnings
    from .._model.health import Reason
    from .._model.profile import Profile
    from .._model.status import Status
    from .._settings.inventory import Inventory


class DaError(HaError):
    """A member cannot publish, or publishing has stopped."""


def node_settings(inventory: Inventory, profile: Profile | None) -> dict[str, object]:
    """Return the members' settings, from which the checks take their thresholds."""
    settings = {key: entry["value"] for key, entry in profile["effective"].items()} if profile else {}
    return {**settings, **_overrides(inventory, inventory.sequencer)}


def _overrides(inventory: Inventory, name: str) -> dict[str, object]:
    try:
        return dict(inventory.setting("evnode_config_overrides", name))
    except HaError:  # status works with an invalid inventory too
        return {}


def readings(inventory: Inventory) -> dict[str, DaReading]:
    """Return the result of da_info on each member on which it has run."""
    return {
        name: {"msg": error} if (error := reason_of(result)) else result
        for name, result in inventory.results("da").items()
        if result and not result.get("skipped")
    }


def health_reasons(inventory: Inventory, statuses: Mapping[str, Status], producer: str | None) -> Iterator[Reason]:
    """Yield a reason for each DA problem of a running node."""
    caught_up = []
    for name, status in statuses.items():
        settings = node_settings(inventory, status.get("profile"))
        for result in da_health.check_node(name, status, settings, is_producer=name == producer):
            if result.severity == WARN:
                yield reason(result.id, DEGRADED, name, result.message, as_sentence(result.remedy))
        da = status["da"]
        if status["raft"] and da and da["included"] and not da_health.is_inclusion_behind(da, settings):
            caught_up.append(name)
    if pinned := [name for name in caught_up if _overrides(inventory, name).get("da.start_height")]:
        message = (
            f"da.start_height is still set for {', '.join(pinned)}. A follower reads the DA layer from that height at "
            "every restart, and its DA-included height freezes once the DA node has pruned it."
        )
        remedy = f"Remove it from evnode_config_overrides, and run {inventory.values['commands']['restart']}"
        yield reason("da-start-height-set", NOTICE, None, message, remedy)


def require_access(inventory: Inventory) -> None:
    """Raise DaError if a DA node refuses the settings with which a member is about to be restarted.

    A member whose current settings are refused too may be restarted, because that makes nothing worse.
    """
    refusals = (da_client.TOKEN_REJECTED, da_client.READ_ONLY, da_client.CANNOT_SUBMIT)
    problems = [
        problem
        for name, reading in readings(inventory).items()
        if "access" in reading
        and reading["access"]["result"] in refusals
        and not ("current_access" in reading and reading["current_access"]["result"] in refusals)
        and (problem := access_problem(name, reading["access"], BLOCK))
    ]
    if problems:
        raise DaError(
            f"A DA node refuses the settings in the inventory. Nothing was changed.\n{format_table(problems)}"
        )


def rollback_warnings(inventory: Inventory) -> DaWarnings:
    """Return warnings about the DA access of the single sequencer that a rollback will start. Never raises."""
    name = inventory.sequencer
    reading = readings(inventory).get(name, {})
    access, progress = reading.get("access"), reading.get("progress")
    problem = access_problem(
        name,
        access,
        WARN,
        consequence="After the rollback, blocks will be produced but not published",
        where="in the single sequencer's configuration, then restart it",
    )
    lines = []
    if problem:
        lines.append(f"WARNING: {name}: [{problem.id}] {problem.message} {as_sentence(problem.remedy)}")
    elif reading.get("msg"):
        lines.append(f"WARNING: {name}: The single sequencer's DA access could not be checked: {reading['msg']}")
    if progress and da_health.is_inclusion_behind(
        progress, node_settings(inventory, inventory.find_sequencer_profile())
    ):
        lines.append(
            f"WARNING: {name}: [{da_health.DA_INCLUDED_BEHIND.id}] Its {da_health.describe_inclusion_lag(progress)}. A "
            "single sequencer does not catch up, so it will neither prune nor finalize later blocks. See "
            f"{MANUAL}#frozen-included-height."
        )
    return {"lines": lines}


def before_drill(inventory: Inventory) -> DaDrill:
    """Return the ``timeout_s`` for a submission after each fault, 0 if there is none to wait for, and a ``sentence``.

    Raises DaError if a member could not publish, because the drill may make it the leader.
    """
    statuses, settings = inventory.statuses("status"), node_settings(inventory, inventory.find_sequencer_profile())
    problems = [
        result._replace(severity=BLOCK)
        for result in da_health.check_da_health(statuses, settings)
        if result.severity == WARN and result.rule is not da_health.DA_INCLUDED_BEHIND
    ]
    if problems:
        raise DaError(f"A drill needs members that can all publish. No failure was injected.\n{format_table(problems)}")
    timeout_s = da_health.submit_timeout_s(settings)
    if timeout_s is None or str(settings.get("da.batch_min_items", 1)) not in ("0", "1"):
        return {"timeout_s": 0, "sentence": "Publishing was not checked, because the node waits for full batches."}
    return {"timeout_s": timeout_s, "sentence": "Publishing to the DA layer continued after each failure."}


def after_fault(inventory: Inventory) -> None:
    """Raise DaError unless the leader after a fault has submitted a block that was produced since."""
    submissions: Mapping[str, Mapping[str, object]] = inventory.parts("submission", "submission")
    waited = {name: submission for name, submission in submissions.items() if submission}
    if any(submission["done"] for submission in waited.values()):
        return
    seen = "; ".join(
        f"{name} has submitted up to block {submission['submitted']} of {submission['height']}"
        for name, submission in waited.items()
        if submission["submitted"] is not None
    )
    raise DaError(
        f"Blocks were not published to the DA layer within {float(inventory.values['timeout_s']):g} s after the leader "
        f"was {inventory.values['kind']} ({seen or 'no member responded'}). Run --tags status, and see "
        f"{MANUAL}#nothing-is-published."
    )
