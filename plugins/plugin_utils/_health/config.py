# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Report pending restarts, outdated members, drift and invalid overrides in the health of the chain."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from ...module_utils._system.host_port import host_of
from ...module_utils._types.mode import Mode
from ...module_utils._types.status import Status
from .._config.changes import config_states, override_errors
from .._config.sources import read_errors
from .._findings.finding import ALL, Finding
from .._run.decision_results import ConfigState
from .._run.run import Run
from .._run.running_nodes import profiles_of
from . import catalog


def config_reasons(run: Run, statuses: Mapping[str, Status], producer: str | None) -> Iterator[Finding]:
    """Yield the reasons of the Raft members. Other runs than ``status`` have listed drift and changes themselves."""
    members = {name: status for name, status in statuses.items() if status["mode"] == Mode.RAFT}
    if not members:
        return
    errors = override_errors(run)
    states = config_states(run, is_invalid=bool(errors), addresses=_raft_addresses(members))
    states = {name: state for name, state in states.items() if name in members}
    is_status = "status" in run.tags.selected
    # A member that was down during a change differs from the others. A change that no member has is only pending.
    is_partly_applied = any(not state["changes"] for state in states.values())
    for name, state in states.items():
        changes = "; ".join(state["changes"])
        if changes and is_partly_applied and name == producer:  # as after every run without tags
            yield catalog.RESTART_PENDING(name, f"{name} needs a restart: {changes}.")
        elif changes and is_partly_applied:
            message = f"{name} lacks changes from the inventory, while other members are up to date: {changes}."
            yield catalog.CONFIG_OUTDATED(name, message)
        elif changes and is_status:
            message = f"Changes from the inventory are not applied yet: {changes}."
            yield catalog.CONFIG_NOT_APPLIED(name, message)
    for name, status in members.items():
        state_of_leader = states.get(name) if name == producer else None
        # A leader can keep its Raft timeouts and peers until it exits, which it does when it loses the leadership.
        if state_of_leader and (
            state_of_leader["restart_optional"] or (is_partly_applied and state_of_leader["changes"])
        ):
            continue
        yield from _pending_restart(name, status, states.get(name))
    if not is_status:
        return
    for name, state in states.items():
        yield from (catalog.CONFIG_DRIFT(name, sentence) for sentence in state["drift"])
    yield from (catalog.CONFIG_INVALID(ALL, error) for error in errors)
    for name, why in read_errors(run).items():
        yield catalog.CONFIG_UNREAD(name, f"Its configuration could not be checked for drift: {why}")


def _pending_restart(name: str, status: Status, state: ConfigState | None) -> Iterator[Finding]:
    profile = status.get("profile")
    why = state["restart_reason"] if state else profile["restart"] if profile else None
    if why and status["unit_active"]:
        optional = " This is not urgent." if state and state["restart_optional"] else ""
        yield catalog.RESTART_PENDING(name, f"{name} needs a restart: {why}.{optional}")


def _raft_addresses(members: Mapping[str, Status]) -> dict[str, str]:
    """Return each member's IP address. ``status`` runs no discovery, so the inventory may only know its host name."""
    memberships = {name: profile["membership"] for name, profile in profiles_of(members).items()}
    return {name: host_of(next(iter(membership.values()))) for name, membership in memberships.items() if membership}
