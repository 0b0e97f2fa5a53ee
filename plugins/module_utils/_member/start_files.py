# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that an account can use the files that a start needs, and give the remedy for each one that it cannot."""

from __future__ import annotations

import os
import shlex
from collections.abc import Iterator, Mapping

from .._system.as_account import Account, as_account, named
from .._system.disk import is_mounted_with
from .._system.errors import printable
from .._types.start import StartProblem, Subject
from .start_check import MANUAL

_SUBJECTS: dict[str, Subject] = {"the binary": "binary", "the JWT secret": "jwt"}
COPY_FILE = "Copy that file from another member, with its owner and mode"
RESTORE_NODE_KEY = (
    "Restore it from a backup of this host, or replace this member (docs/operate/members.md#replace-a-lost-host)"
)
# An older copy of a Raft directory would make the member forget its votes.
RESTORE_RAFT_STATE = f"If its node is running, stop its unit. Then follow {MANUAL}"
RESTORE_DATA = "Mount its volume. If the data is lost, rebuild this member (docs/operate/members.md#rebuild-a-member)"


def find_file_problems(files: Mapping[str, tuple[str, int]], owner: Account) -> Iterator[StartProblem]:
    """``files``: each path by its description, with the ``os.access`` mode."""

    def list_refused() -> list[str]:
        return [name for name, (path, right) in files.items() if not os.access(path, right)]

    for name in as_account(owner, list_refused):
        path, right = files[name]
        if os.path.exists(path):
            verb = "access" if right & (os.W_OK | os.X_OK) else "read"
            found = f"{named(owner)} cannot {verb} {name} at {path}"
            remedy = _describe_access_remedy(path, right, owner)
        else:
            found = f"{name} is missing at {path}"
            remedy = _describe_restore(name, right)
        yield {"subject": _SUBJECTS.get(name, "node"), "found": found, "remedy": remedy, "command": None}


def _describe_restore(name: str, right: int) -> str:
    if right & os.W_OK:
        return RESTORE_RAFT_STATE if name == "the Raft directory" else RESTORE_DATA
    return RESTORE_NODE_KEY if name == "the node key" else COPY_FILE


def _describe_access_remedy(path: str, right: int, owner: Account) -> str:
    if (target := os.path.realpath(path)) != os.path.normpath(path):
        # The account may have created the link, so root must not be told to hand its target over.
        return f"A symbolic link leads from there to {printable(target)}. Check that link, and the target's permissions"
    quoted, ids = shlex.quote(path), f"{owner.uid}:{owner.gid}"
    if right & os.W_OK:
        if is_mounted_with(path, os.ST_RDONLY):
            return "Its file system is read-only. Check the disk for errors, and remount it read-write"
        command = f"chown -R {ids} {quoted}; chmod -R u+rwX {quoted}"
    elif right & os.X_OK:
        if is_mounted_with(path, os.ST_NOEXEC):
            return "Remount its file system without noexec"
        command = f"chmod a+rx {quoted}"
    else:
        command = f"chown {ids} {quoted}; chmod u+r {quoted}"
    return f"Check the directories above it, and run on that host: {command}"
