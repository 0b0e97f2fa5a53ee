# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The states of the module ``member``."""

from __future__ import annotations

import functools
import typing as t

from .._execution_client import upgrade
from .._facts.da import wait_for_inclusion
from .._member.member import Member
from .._member.readiness import require_ready
from .._node.rpc import NodeClient
from .._proxy.client_peers import wait_for_client_peers
from .._system import systemd
from .._system.errors import HaError
from .._system.process import run
from .._system.wait import SYSTEM_CLOCK
from .da_start import record_start_height
from .drill import inject
from .pending_restart import RestartRequest, find_pending_restart
from .repair_client import read_repairs, repair_if_abandoned
from .restart import restart_if_needed, restore_raft_firewall
from .state_module import State, StateResult
from .store_link import link_store
from .transfer_leadership import require_leading, transfer_leadership
from .unit_changes import describe_switch, reload_systemd, switch_to_raft


def check_pending_restart(member: Member, check: bool, *, request: RestartRequest) -> StateResult:
    """Return why ``join_cluster`` would restart the node, and whether the node and its client could start."""
    pending = find_pending_restart(member, request, is_rollout=True)
    start_error = None
    try:
        if pending.reason:
            require_ready(member)
        if pending.client and member.client and not check:
            systemd.reload_if_changed(member.client.service)
            if pending.client_upgrade and pending.client_upgrade.is_due:
                upgrade.require_working_binary(member, pending.client_upgrade, chain=pending.chain_upgrade)
            else:
                upgrade.require_working_flags(member, chain=pending.chain_upgrade)
    except HaError as exc:
        start_error = exc.message
    is_incomplete = bool(pending.upgrades) or not _is_enabled(member)
    unused = upgrade.describe_unused_binary(member.client) if member.client and not request.client_sha256 else None
    return StateResult(
        [],
        returned={"restart_reason": pending.reason, "start_error": start_error, "is_incomplete": is_incomplete},
        warnings=[unused] if unused else [],
    )


def _is_enabled(member: Member) -> bool:
    return systemd.show(member.service, ["UnitFileState"]).get("UnitFileState") == "enabled"


def join_cluster(member: Member, check: bool, *, request: RestartRequest) -> StateResult:
    """Start and enable the node as a member, and wait until it is in sync with the others."""
    change = switch_to_raft(member, check)
    changes = describe_switch(change)
    if not check or not change.changed:
        # A healthy member is not stopped for a start that would fail.
        require_ready(member)
    if not _is_enabled(member):
        changes.append(f"enable {member.service}")
        if not check:
            systemd.enable(member.service)
    if check and change.changed:
        return StateResult(changes)
    if request.restart_reason:
        # The operator may ask for the restart because a drop-in has changed.
        changes += reload_systemd(member, check, changed=False)
    if not check:
        record_start_height(member)
    if change.changed:
        restore_raft_firewall(member)
    result = restart_if_needed(member, request, check=check)
    changes += [f"restart {member.service}: {result.reason}"] if result.changed else []
    linked = link_store(member, check=check)
    warnings = [*result.warnings, *linked.warnings]
    returned = {"restart_reason": result.reason, "transfer": result.transfer}
    return StateResult([*changes, *linked.changes], returned=returned, warnings=warnings)


def inject_fault(member: Member, check: bool, *, fault: str) -> StateResult:
    """Inject a fault into the leader for ten seconds. On other members nothing happens."""
    is_leader = (NodeClient(member.profile["rpc_address"]).raft_node() or {}).get("is_leader")
    if is_leader and not check:
        inject(member, fault)
    return StateResult([f"{member.service} {fault}"] if is_leader else [])


def wait_for_peers(member: Member, _check: bool) -> StateResult:
    """Wait for the peers of the execution client. A timeout is no failure."""
    wait_for_client_peers(member.unit, member.state_dir, member.me["address"])
    return StateResult([])


def give_up_leadership(member: Member, check: bool, *, request: RestartRequest) -> StateResult:
    """Transfer leadership to ``successor``. On a follower nothing happens."""
    result = transfer_leadership(member, request, check=check)
    changes = [f"transfer leadership from {member.name} to {request.successor}"] if result.changed else []
    return StateResult(changes, returned={"transfer": result.times}, warnings=result.warnings)


def check_leading(member: Member, _check: bool, *, timeout: float) -> StateResult:
    """Fail unless this member produces blocks as the leader."""
    require_leading(member, timeout)
    return StateResult([])


def check_client(member: Member, check: bool, *, timeout: float) -> StateResult:
    """Remove an abandoned block from the execution client of a member that has just been started."""
    if member.profile["execution"] and not check:
        repair_if_abandoned(member, timeout, run, SYSTEM_CLOCK)
    return StateResult([])


def wait_for_da(member: Member, _check: bool, *, timeout: float) -> StateResult:
    """Fail unless the DA-included height catches up or advances."""
    advanced, lag, goal = wait_for_inclusion(member.profile["rpc_address"], timeout)
    if lag and not advanced:
        raise HaError(
            f"The DA-included height of {member.name} is still frozen, at block {goal - lag}, {lag} blocks behind. "
            "If it was at an earlier block before the restart, repeat the repair. Otherwise its DA node may no longer "
            "serve that height. If it does, rebuild the member. See "
            "docs/operate/data-availability.md#frozen-included-height"
        )
    return StateResult([], warnings=[f"{member.name} has {lag} more blocks to find on the DA layer."] if lag else [])


def _report_repairs(step: State) -> State:
    """Make a step that waits for the node report the abandoned blocks that it removes, also if it then fails."""

    @functools.wraps(step)
    def reporting(member: Member, check: bool, **options: t.Any) -> StateResult:
        earlier = read_repairs(member)

        def list_new() -> list[str]:
            return [sentence for at, sentence in read_repairs(member).items() if at not in earlier]

        try:
            result = step(member, check, **options)
        except HaError as exc:
            if repairs := list_new():
                raise HaError(" ".join([*repairs, exc.message])) from exc
            raise
        repairs = list_new()
        if not repairs:
            return result
        # As warnings too, because every stdout callback prints those.
        return result._replace(
            changes=[*result.changes, *repairs],
            returned={**result.returned, "repairs": repairs},
            warnings=[*result.warnings, *repairs],
        )

    return reporting


STATES: dict[str, State] = {
    "restart_checked": check_pending_restart,
    "client_repaired": _report_repairs(check_client),
    "joined": _report_repairs(join_cluster),
    "fault_injected": inject_fault,
    "peers_connected": wait_for_peers,
    "leadership_transferred": _report_repairs(give_up_leadership),
    "leading": check_leading,
    "da_caught_up": wait_for_da,
}
