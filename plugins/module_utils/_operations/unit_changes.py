# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Changes of a node's mode and unit that several states make."""

from __future__ import annotations

from .._member import mode as _mode
from .._member.member import Member
from .._system import systemd
from .._system.service_account import service_account


def switch_to_raft(member: Member, check: bool) -> _mode.Change:
    return _mode.switch(
        member.config_dir,
        member.unit,
        "raft",
        state_dir=member.state_dir,
        raft_dir=member.raft_dir,
        owner=service_account(member.profile),
        cluster=member.cluster["number"],
        check=check,
    )


def describe_switch(change: _mode.Change) -> list[str]:
    return [f"switch the mode from {change.before} to {change.after}"] if change.changed else []


def reload_systemd(member: Member, check: bool, changed: bool) -> list[str]:
    """Reload systemd if unit files changed, in this run or in one that was killed before its reload."""
    if not changed and systemd.show(member.service, ["NeedDaemonReload"]).get("NeedDaemonReload") != "yes":
        return []
    if not check:
        systemd.daemon_reload()
    return ["reload systemd"]
