# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Track incomplete copies: block stores on which no node may start, and leftovers to remove on the source host."""

from __future__ import annotations

import json
from pathlib import Path

from .._system import systemd
from .._system.errors import HaError
from .._system.files import fsync_dir, make_dirs, read_bytes, remove_files, write_atomic
from .._system.process import Runner
from .._system.process import run as _run
from .._system.trusted_path import TrustedPath, join

_MARKER = ".copying"
_REMOVE_TIMEOUT_S = 600  # deleting a large checkpoint takes a while
CLEANUP = ".cleanup"
"""Suffix of the scripts that clean up after a copy on its source host. The stem is the server's unit name."""


class IncompleteCopyError(HaError):
    """The list of this host's incomplete copies cannot be read."""


def marker_path(state_dir: TrustedPath) -> TrustedPath:
    """Return the marker file. While it exists, a store on this host is incomplete and no node may start on it."""
    return join(state_dir, _MARKER)


def list_directories(state_dir: TrustedPath) -> list[str]:
    """Return the directories whose copy is incomplete."""
    try:
        # An earlier version wrote an object with the directories as its keys.
        return sorted(json.loads(read_bytes(marker_path(state_dir)) or b"[]"))
    except (ValueError, TypeError):
        raise IncompleteCopyError(
            f"{marker_path(state_dir)} is damaged: it should list the directories whose copy is incomplete. Remove "
            "it, and copy the block store again"
        ) from None


def mark(state_dir: TrustedPath, path: str) -> None:
    """Mark a directory as incomplete."""
    make_dirs(state_dir, mode=0o700)
    _write_marker(state_dir, {*list_directories(state_dir), path})


def unmark(state_dir: TrustedPath, path: str) -> None:
    _write_marker(state_dir, {*list_directories(state_dir)} - {path})


def checkpoint_service(unit: str) -> str:
    """Return the name of the transient unit that creates the checkpoint of a unit's block store."""
    return f"evnode-checkpoint-{unit}.service"


def clean_up(state_dir: TrustedPath, unit: str, *, run: Runner = _run) -> None:
    """Stop an earlier copy from this host, and remove its leftovers."""
    for script in Path(state_dir).glob(f"*{CLEANUP}"):
        for service in (checkpoint_service(unit), script.stem):
            systemd.stop_and_reset(service, timeout=_REMOVE_TIMEOUT_S, run=run)
        # The server runs the script when it stops, but not after a power loss.
        run(["/bin/sh", str(script)], timeout=_REMOVE_TIMEOUT_S)


def _write_marker(state_dir: TrustedPath, paths: set[str]) -> None:
    if paths:
        write_atomic(marker_path(state_dir), json.dumps(sorted(paths)).encode(), mode=0o600)
    elif remove_files([marker_path(state_dir)]):
        fsync_dir(state_dir)
