# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Identify the controller process that holds a run lock."""

from __future__ import annotations

import getpass
import socket
from collections.abc import Mapping
from pathlib import Path

from ...module_utils._system.procfs import stat_fields


def find_owner(variables: Mapping[str, object]) -> tuple[str, str]:
    """Return who has started this run, and where. In AWX, account and host would be those of a container."""
    if job := variables.get("awx_job_id"):
        return str(variables.get("awx_user_name") or "a schedule"), f"AWX job {job}"
    return getpass.getuser(), socket.gethostname()


def identity(pid: int, proc: Path = Path("/proc")) -> str:
    """Return a unique name for a process: host, boot id, process id, start time and PID namespace."""
    return f"{socket.gethostname()} {_boot_id(proc)} {pid} {_start_time(pid, proc)} {_pid_namespace(proc)}"


def gone(name: str, proc: Path = Path("/proc")) -> bool:
    """Return whether the named process ran on this controller since its last boot, and has ended.

    False for a process of another controller, whose state is unknown. That includes another container with the
    host's name, whose processes are not visible here.
    """
    fields = name.split()
    if (
        fields[4:] != [_pid_namespace(proc)]
        or fields[:2] != [socket.gethostname(), _boot_id(proc)]
        or not fields[2].isdigit()
    ):
        return False
    return _start_time(int(fields[2]), proc) != fields[3]


def _pid_namespace(proc: Path) -> str:
    try:
        return str((proc / "self/ns/pid").readlink())
    except OSError:
        return "unknown"


def _boot_id(proc: Path) -> str:
    try:
        return (proc / "sys/kernel/random/boot_id").read_text(encoding="ascii").strip()
    except OSError:
        return "unknown"


def _start_time(pid: int, proc: Path) -> str:
    """Return the start time of a process in clock ticks since boot, ``none`` if it does not exist."""
    fields = stat_fields(str(proc / str(pid) / "stat"))
    return fields[19] if len(fields) > 19 and fields[0] not in "ZX" else "none"
