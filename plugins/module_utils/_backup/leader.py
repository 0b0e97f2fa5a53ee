# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Prepare the leader for a backup that stops a follower without which it has no quorum."""

from __future__ import annotations

from .._drain.drain import begin_drain, plan_drain
from .._member.member import Member
from .._self_repair.repair_unit import find_untested_change
from .manifest import BackupError


def drain_leader(member: Member, limit_s: int, *, check: bool) -> None:
    """Close the client ports until ``end_drain``. The leader will exit, and would lose its pending transactions."""
    if change := find_untested_change(member):
        raise BackupError(
            f"The leader would restart during this backup, but {change}. Undo that change, or back up during a halt "
            "(docs/operate/backup.md#during-a-halt). No node was stopped"
        )
    drain = plan_drain(member.profile, member.intake_ports)
    if drain.ports and not check:
        begin_drain(drain._replace(hold_s=limit_s))
