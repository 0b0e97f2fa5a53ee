# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Track incomplete copies: block stores on which no node may start, and leftovers to remove on the source host."""

from __future__ import annotations

from pathlib import Path

from .._records.store import Record, texts
from .._system import systemd
from .._system.process import run
from .._system.trusted_path import TrustedPath

_MARKER = Record(
    ".copying",
    texts,
    remedy="It lists the directories whose copy is incomplete. Remove it, and copy the block store again",
)
_REMOVE_TIMEOUT_S = 600  # deleting a large checkpoint takes a while
CLEANUP = ".cleanup"
"""Suffix of the scripts that clean up after a copy on its source host. The stem is the server's unit name."""


def marker_path(state_dir: TrustedPath) -> TrustedPath:
    """Return the marker file. While it exists, a store on this host is incomplete and no node may start on it."""
    return _MARKER.path(state_dir)


def list_directories(state_dir: TrustedPath) -> list[str]:
    """Return the directories whose copy is incomplete."""
    return _MARKER.read(state_dir) or []


def mark(state_dir: TrustedPath, path: str) -> None:
    """Mark a directory as incomplete."""
    _write_marker(state_dir, {*list_directories(state_dir), path})


def unmark(state_dir: TrustedPath, path: str) -> None:
    _write_marker(state_dir, {*list_directories(state_dir)} - {path})


def checkpoint_service(unit: str) -> str:
    """Return the name of the transient unit that creates the checkpoint of a unit's block store."""
    return f"evnode-checkpoint-{unit}.service"


def clean_up(state_dir: TrustedPath, unit: str) -> None:
    """Stop an earlier copy from this host, and remove its leftovers."""
    for script in Path(state_dir).glob(f"*{CLEANUP}"):
        for service in (checkpoint_service(unit), script.stem):
            systemd.stop_and_reset(service, timeout=_REMOVE_TIMEOUT_S)
        # The server runs the script when it stops, but not after a power loss.
        run(["/bin/sh", str(script)], timeout=_REMOVE_TIMEOUT_S)


def _write_marker(state_dir: TrustedPath, paths: set[str]) -> None:
    if paths:
        _MARKER.write(state_dir, sorted(paths))
    else:
        _MARKER.remove(state_dir)
