# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Give a member that has lost its Raft state a new log, so that it can fetch the entries from the leader again."""

from __future__ import annotations

import typing as t

from .._member import start_check
from .._member.isolated_node import write_membership
from .._node.raft_store import FILE_NAMES
from .._services.mounts import mount_volumes
from .._system import as_account, files, journal, systemd
from .._system.service_account import service_account
from .._system.trusted_path import TrustedPath, join

if t.TYPE_CHECKING:
    from .._member.member import Member


def readmit(member: Member, *, check: bool) -> list[str]:
    """Seal the Raft directory anew if the start check refuses it, and return the changes. The block store is kept.

    The member can then vote for any candidate. So call this only once a quorum of the others has the whole Raft log.
    """
    changes, owner = mount_volumes(member.service, check=check), service_account(member.profile)
    refusal = start_check.find_refusal(member.unit, owner, member.raft_dir, member.config_dir)
    if not refusal or refusal["needs_rebuild"]:
        return changes
    if not check:
        systemd.stop(member.service)
        journal.append(member.journal, member.run, "readmitting", {"found": refusal["found"]})
        as_account.make_dir(owner, member.raft_dir, mode=0o700)
        as_account.with_account(owner, member.raft_dir, _remove_raft_files)
        write_membership(member, owner, member.raft_dir)
        # Last, so that the unit refuses the node if this is interrupted.
        start_check.accept_new_log(member.unit, owner, member.raft_dir)
    return [*changes, f"write a new Raft log to {member.raft_dir}, because the member has {refusal['found']}"]


def _remove_raft_files(directory: TrustedPath) -> None:
    """Keep the directory and any other files, because it may be a mount point."""
    for name in FILE_NAMES:
        files.remove_path(join(directory, name))
