# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The files through which the guard communicates with the node's unit, the watch service and the playbooks.

All but the progress record are in the guard's runtime directory, whose modification time is the guard's heartbeat. The
directory survives a restart of the guard, so its files are read by other versions of the collection. The node's account
can write anything there.
"""

from __future__ import annotations

import contextlib
import json
import os
import typing as t

from .._system.errors import HaError, printable
from .._system.files import closing_fd, read_bytes, write_atomic
from .._system.json_text import parse_json
from .._system.service_names import GUARD, runtime_directory, service_name
from .._system.trusted_path import TrustedPath, join

LOGGED_HEIGHT = "logged_height"
"""The height of the highest block in the member's Raft log."""
STORED_HEIGHT = "stored_height"
"""The height of the member's block store when its node last responded."""
UNGUARDED_HEIGHT = "unguarded_height"
"""The newest height at which the member remained the leader although it may have lacked a block."""
CLEARED_TERM = "cleared_term"
"""The newest Raft term whose leader the guard has checked and will not depose, and whose follower role has ended."""
PRODUCING_TERM = "producing_term"
"""The newest Raft term that has a block, once the guard has checked that block."""
EARLY_TERM = "early_term"
"""The newest Raft term in which this member produced its first block less than a block time after it took the role."""
CANNOT_KILL = "cannot_kill"
"""Exists while the guard cannot find or signal the node."""
START_REQUESTED, START_ALLOWED = "start_requested", "start_allowed"
"""The first leader's unit creates the first while it delays its node, the guard the second if another member leads."""
HAS_LED = "has_led"
"""Created by the guard if the node leads, and removed by its next start: that exit was no crash, see ``crash_loop``."""
PROGRESS = "raft-progress"
"""In the guard's state directory, which survives a reboot: how far Raft's files have come, see ``start_check``."""
_STATUS = "status.json"
_MAX_BYTES = 4096


class GuardStatus(t.NamedTuple):
    version: str
    raft_log_error: str | None
    """Why the guard cannot read the Raft log that the node writes."""
    flush_error: str | None = None
    """Why the guard cannot flush the block store."""


class Progress(t.NamedTuple):
    """The last transaction ID of each Raft file, 0 if the node does not use it, and the highest block of the log."""

    log: int = 0
    votes: int = 0
    height: int = 0


def guard_directory(unit: str) -> TrustedPath:
    return runtime_directory(GUARD, unit)


def progress_path(unit: str) -> TrustedPath:
    return join(TrustedPath("/var/lib"), service_name(GUARD, unit), PROGRESS)


def read_progress(path: TrustedPath) -> Progress | None:
    """Return the progress record, None if it is damaged."""
    content = read_bytes(path, max_bytes=_MAX_BYTES, follow_link=False)
    if content is None:
        return Progress()
    fields = content.split()
    if len(fields) == len(Progress._fields) and all(field.isdigit() for field in fields):
        return Progress(*map(int, fields))
    return None


def write_status(directory: TrustedPath, status: GuardStatus) -> None:
    write_atomic(join(directory, _STATUS), json.dumps(status._asdict()).encode(), mode=0o644)


def read_status(directory: TrustedPath) -> GuardStatus | None:
    """Return None if the guard is stopped, or is of a release that writes no status."""
    path = join(directory, _STATUS)
    content = read_bytes(path, max_bytes=_MAX_BYTES, follow_link=False)
    if content is None:
        return None
    try:
        fields = parse_json(content)
        errors = fields["raft_log_error"], fields.get("flush_error")
        return GuardStatus(
            printable(fields["version"]), *(None if text is None else printable(text) for text in errors)
        )
    except (ValueError, LookupError, TypeError, AttributeError):
        raise HaError(f"{path} does not contain a valid status. Restart the guard service, which writes it") from None


def publish_height(directory: TrustedPath, name: str, height: int) -> None:
    """Write one of the heights above, as the guard. A failure must not keep it from its job.

    This runs for each block, so it skips the comparison and the flushes of ``write_atomic``.
    """
    temporary = join(directory, f".{name}.new")
    with contextlib.suppress(OSError):
        fd = os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_NOFOLLOW | os.O_NONBLOCK, 0o600)
        with closing_fd(fd):
            os.fchmod(fd, 0o644)
            os.write(fd, str(height).encode())
        os.replace(temporary, join(directory, name))


def read_height(directory: TrustedPath, name: str) -> int:
    """Return one of the heights above, or 0 if the guard has not written it."""
    path = join(directory, name)
    try:
        return int(read_bytes(path, max_bytes=_MAX_BYTES, follow_link=False) or 0)
    except ValueError:
        raise HaError(
            f"{path} does not contain a valid block height: it should hold one integer, written by the guard service"
        ) from None


def find_early_block(directory: TrustedPath) -> str | None:
    """Return a description if this member is the current leader, and left its guard less time than the guard needs."""
    term = read_height(directory, EARLY_TERM)
    if not term or term != read_height(directory, PRODUCING_TERM):
        return None
    return f"as the leader of term {term}, the node did not wait one block time before its first block"
