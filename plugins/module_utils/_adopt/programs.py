# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the nodes and execution clients that run in a container."""

from __future__ import annotations

import contextlib
import mmap
import os
import typing as t
from collections.abc import Iterable, Mapping

from .._facts.client_unit import kind_of
from .._node import flags
from .._node.client_flags import IDLE_FLAG
from .._system.files import read_link
from .._system.procfs import PROC, credentials, executable, listening_sockets_of, read_argv, walk_process_tree
from .._system.trusted_path import TrustedPath

if t.TYPE_CHECKING:
    from .._types.adoption import Program

_PATH = ("/usr/local/bin", "/usr/bin", "/bin")


def list_programs(
    described: Mapping[str, t.Any], children: dict[int, list[int]], proc: TrustedPath = PROC
) -> list[Program]:
    """Return the nodes and execution clients in a container. ``described`` is its ``inspect`` output."""
    main_pid = int(described["State"]["Pid"])
    peers = [pid for pid in walk_process_tree(main_pid, children) if _is_peer(pid, proc)] if main_pid else []
    descendants = {child for pid in peers for child in walk_process_tree(pid, children) if child != pid}
    return [read_program(pid, described, proc) for pid in peers if pid not in descendants]


def read_program(pid: int, described: Mapping[str, t.Any], proc: TrustedPath = PROC) -> Program:
    """Return what a container needs in order to start a process without its entrypoint."""
    owner = credentials(pid, proc)
    is_switched = owner and owner.uid and not described["Config"].get("User")
    directory = read_link(f"{proc}/{pid}/cwd") or ""
    path = executable(pid, proc).reported_path
    return {
        "path": path,
        "arguments": read_argv(pid, proc)[1:],
        "user": f"{owner.uid}:{owner.gid}" if owner and is_switched else "",
        "directory": "" if directory == (described["Config"].get("WorkingDir") or "/") else directory,
        "has_idle_flag": kind_of(path) is not None and bool(list_known_flags(pid, [IDLE_FLAG], proc)),
        "has_curl": all(_has_command(pid, name, proc) for name in ("sh", "curl")),
    }


def list_known_flags(pid: int, names: Iterable[str], proc: TrustedPath = PROC) -> list[str]:
    """Return the flags whose names are in the binary of a process. It is not run: it belongs to the container."""
    with contextlib.suppress(OSError, ValueError), open(f"{proc}/{pid}/exe", "rb") as file:
        content = mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ)
        with content:
            return [name for name in names if content.find(name.encode()) >= 0]
    return []


def _has_command(pid: int, name: str, proc: TrustedPath) -> bool:
    return any(os.path.lexists(f"{proc}/{pid}/root{directory}/{name}") for directory in _PATH)


def _is_peer(pid: int, proc: TrustedPath) -> bool:
    """Return whether a process is a node or an execution client. A script that starts one listens nowhere."""
    words = read_argv(pid, proc)
    is_node = any(word.startswith("--") and flags.node_flag_key(word[2:].partition("=")[0]) for word in words)
    is_client = kind_of(executable(pid, proc).reported_path) is not None
    return (is_node or is_client) and bool(listening_sockets_of(pid, proc))
