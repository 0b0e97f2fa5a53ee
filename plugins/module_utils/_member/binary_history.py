# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The checksums of the binaries that a member has run in a cluster. A return to one of them is never refused."""

from __future__ import annotations

import contextlib
import os
import time
import typing as t

from .._records.store import Record, texts
from .._system import files, systemd
from .._system.as_account import with_account
from .._system.errors import HaError
from .._system.procfs import PROC
from .._system.service_account import service_account
from .._system.trusted_path import TrustedPath, join, resolve
from .._types.mode import Mode
from . import mode
from .binary_upgrade import find_last_good
from .isolated_node import recorded_binary

if t.TYPE_CHECKING:
    from .member import Member

_RECORD = Record("binaries.json", texts)


def list_binaries(member: Member) -> set[str]:
    """Return all that are known. The binary of an unfinished upgrade does not count, because it may have failed."""
    return read_recorded(member.state) | (_find_last_good(member) or _find_running(member))


def record_running(member: Member) -> None:
    """Record the member's binaries, before its node is stopped or its binary is replaced."""
    record(member, list_binaries(member))


def record(member: Member, checksums: set[str]) -> None:
    listed = _read_list(member.state)
    if checksums - listed:
        _RECORD.write(member.state, sorted(listed | checksums))


def read_recorded(state: TrustedPath) -> set[str]:
    """Return the recorded binaries. Until the first stop or upgrade, that is the binary of the seal."""
    return _read_list(state) or set(filter(None, [recorded_binary(state)]))


def _read_list(state: TrustedPath) -> set[str]:
    """A damaged record only means that a binary is tested again."""
    return set(_RECORD.find(state) or ())


def _find_running(member: Member) -> set[str]:
    """Return the binary of the node's last start. The installed file may have been replaced since."""
    if mode.current(member.config_dir, member.unit) != Mode.RAFT:
        return set()
    properties = systemd.show(member.service, ["MainPID", systemd.STARTED])
    if not int(properties.get(systemd.STARTED) or 0):
        return set()
    started_at = time.time() - systemd.seconds_since_start(properties)

    def read(binary: TrustedPath) -> str:
        is_unchanged = max(os.stat(binary).st_ctime, os.lstat(binary).st_ctime) < started_at
        return files.sha256_file(binary if is_unchanged else join(PROC, properties["MainPID"], "exe"))

    with contextlib.suppress(HaError, OSError):  # it was replaced, and its process has exited
        return {with_account(service_account(member.profile), member.profile["binary"], read)}
    return set()


def _find_last_good(member: Member) -> set[str]:
    """Return the previous binary if an upgrade is unfinished."""

    def read(link: TrustedPath) -> list[str]:
        kept = find_last_good(resolve(link))
        return [files.sha256_file(kept)] if kept else []

    return set(with_account(service_account(member.profile), member.profile["binary"], read))
