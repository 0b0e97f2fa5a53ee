# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose the follower that is stopped for a backup."""

from __future__ import annotations

import typing as t

from ...module_utils._system.errors import HaError
from .._findings.typed_command import typed_command
from .._plan.copy_stop import plan_member_stop
from .._run.run import Run
from .._run.vault import Verbatim
from .gates import describe_lag, find_leader, split_by_sync


class BackupChoice(t.TypedDict):
    member: str
    stop: t.Mapping[str, object]


def backup_member(run: Run) -> Verbatim[BackupChoice]:
    """Return the ``member`` to back up: a follower without which a quorum is still in sync.

    The value ``member`` repeats the check for the follower that this run has already chosen.
    """
    chain = run.chain
    if chain["state"] != "cluster" or chain["membership_differences"]:
        raise HaError(
            f"A backup needs a complete cluster of the members in the inventory. Run {typed_command()} first. "
            "No node was stopped."
        )
    if run.sequencer_profile["execution"] and not run.settings.get("evnode_execution_service"):
        raise HaError(
            "The backup of an EVM chain includes the execution client's data. Set evnode_execution_service to the "
            "client's unit. No node was stopped."
        )
    in_sync, lagging = split_by_sync(run)
    if len(in_sync) <= chain["cluster"]["quorum"]:
        problems = describe_lag(lagging)
        raise HaError(
            f"Stopping a follower for the backup would cost the quorum: {len(in_sync)} of {len(run.names)} "
            f"members are in sync. Not in sync: {problems}. Fix these members, and run again. No node was stopped."
        )
    leader = find_leader(run)
    wanted = str(run.values.get("member") or run.settings.get("evnode_backup_from") or "")
    reasons_by_member = {
        name: _why_unsuitable(run, name, leader, in_sync) for name in ([wanted] if wanted else run.names)
    }
    suitable = [name for name, reason in reasons_by_member.items() if not reason]
    if not suitable:
        reasons = "; ".join(f"{name} {reason}" for name, reason in reasons_by_member.items())
        raise HaError(
            f"Cannot take the backup: {reasons}. Fix this, or set evnode_backup_from to another follower. No node was "
            "stopped."
        )
    return {"member": suitable[-1], "stop": plan_member_stop(run, suitable[-1], in_sync)._asdict()}


def _why_unsuitable(run: Run, name: str, leader: str, in_sync: t.Collection[str]) -> str | None:
    if name not in run.names:
        return "is not a member"
    if name == leader:
        return "is the leader"
    if name not in in_sync:
        return "is not in sync"
    # The start after the checkpoint would apply it, outside of a rolling restart.
    if name in run.profiles and run.profiles[name]["restart"]:
        return f"has a pending restart (run {typed_command('restart')} first)"
    return None
