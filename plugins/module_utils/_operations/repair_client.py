# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Repair the execution client of a member that a run is waiting for, if it has an abandoned block."""

from __future__ import annotations

import contextlib

from .._member import seal
from .._member.abandoned_block import find_rejected_height
from .._member.member import Member
from .._member.unwind import unwind_head
from .._node.execution import ExecutionClient, ExecutionError
from .._node.rpc import NodeClient, RpcError
from .._proxy.client_peers import read_peers
from .._system import journal
from .._system.errors import HaError
from .._system.playbook import playbook_command
from .._system.process import Runner
from .._system.wait import Clock, wait_until


def find_abandoned_height(member: Member, run: Runner) -> int | None:
    height = find_rejected_height(member, run)
    # A leader appends a block to the Raft log only after the one before it is committed.
    return height if height and seal.highest_block(member.state_dir, member.unit).height > height else None


def repair_client(member: Member, height: int, run: Runner, clock: Clock) -> None:
    peers = read_peers(member.unit, member.state_dir)
    unit = member.client.unit if member.client else peers and peers.client_unit
    problem = f"The execution client of {member.name} has a block {height} that the cluster has replaced"
    if not unit:
        raise HaError(
            f"{problem}, and its unit is unknown. Set evnode_execution_service, and run {playbook_command('restart')} "
            f"-e evnode_restart={member.name}"
        )
    try:
        unwind_head(member, unit, height, run, clock)
    except HaError as exc:
        raise HaError(
            f"{problem}, and {exc.message.rstrip('.')}. Run {playbook_command('rebuild')} "
            f"-e evnode_rebuild={member.name} -e evnode_seed=copy"
        ) from exc


def repair_if_abandoned(member: Member, timeout: float, run: Runner, clock: Clock) -> None:
    """Wait until a started node has stored the height of its client's head, and repair the client if it cannot.

    The caller reports a node that does neither.
    """
    try:
        head = ExecutionClient(member.execution_url("eth_url")).height()
    except ExecutionError:
        return

    def is_stored() -> bool:
        with contextlib.suppress(RpcError):
            return NodeClient(member.profile["rpc_address"]).poll_height() >= head
        return False

    result = wait_until(
        lambda: (find_abandoned_height(member, run), is_stored()), any, timeout=timeout, interval=1, clock=clock
    )
    abandoned, _is_stored = result.last
    if abandoned:
        repair_client(member, abandoned, run, clock)


def read_repairs(member: Member) -> dict[str, str]:
    """Return a sentence for each block that this run has removed from the execution client, by its time."""
    if not member.profile.get("execution"):
        return {}
    try:
        entries = journal.read_recent(member.journal)
    except (HaError, OSError):  # a repair writes to the journal first, so there was none
        return {}
    return {
        entry["at"]: f"Removed the abandoned block {entry['height']} from the execution client of {member.name}. "
        "The cluster has committed another block at that height."
        for entry in entries
        if (entry.get("event"), entry.get("run")) == ("unwound", member.run)
    }
