# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Remove what a former cluster has left on a host: a waiting handover, a node in Raft mode, a Raft log."""

from __future__ import annotations

import os
import typing as t

from .._handover import launch
from .._member import mode
from .._member.seal import record_path, wipe
from .._records.rebuild import REBUILD
from .._system import files, journal, systemd
from .._system.as_account import as_account, rights_in
from .._system.process import run as _run
from .._system.service_account import service_account
from .._types.mode import Mode

if t.TYPE_CHECKING:
    from .._member.member import Member
    from .._system.process import Runner


def leave(member: Member, *, check: bool = False, run: Runner = _run) -> list[str]:
    """Remove the remains of the former cluster; return what was done, or with ``check`` what would be done.

    Call it only if the single sequencer is known to produce blocks: this host's node is a full node afterwards.
    """
    service, changes = member.service, []
    if launch.end(member.state, check=check, run=run):
        changes.append("clean up a leftover handover")
    if mode.current(member.config_dir, member.unit) == Mode.RAFT:
        changes.append(f"detach {service} from its old cluster and run it as a full node")
        if not check:
            systemd.stop(service, run=run)
            mode.switch(member.config_dir, member.unit, "follower")
            systemd.start(service, run=run)
    seal = record_path(member.state_dir, member.unit)
    if os.path.exists(seal):
        changes.append(f"remove {seal}")
        if not check:
            files.remove_files([seal])
    owner = service_account(member.profile, may_be_missing=True)
    if as_account(rights_in(member.raft_dir, owner), lambda: files.has_entries(member.raft_dir)):
        changes.append(f"empty {member.raft_dir}")
        if not check:
            wipe(member.raft_dir, owner)
    changes += REBUILD.remove(member.state, check=check)
    if changes and not check:
        journal.append(member.journal, member.run, "cleaned", {"changes": changes})
    return changes
