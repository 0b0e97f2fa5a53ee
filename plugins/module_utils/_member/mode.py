# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The mode of a member: a symlink to the arguments and the evnode.yaml with which its unit starts the node."""

from __future__ import annotations

import contextlib
import os
import time
import typing as t
from collections.abc import Callable

from .._node.raft_store import LOG, last_index
from .._system.as_account import Account, with_account
from .._system.errors import HaError
from .._system.files import fsync_dir, read_bytes, read_link, remove_files, switch_link, write_atomic
from .._system.paths import MODE_FILES, STATE_DIR
from .._system.process import Runner
from .._system.process import run as _run
from .._system.procfs import is_replaced
from .._system.systemd import STARTED, seconds_since_start, show
from .._system.trusted_path import TrustedPath, join, parent
from .incomplete_copy import list_directories, marker_path

ABSENT = "absent"
LOST = "lost"
"""What ``detect`` returns for a cluster member that has lost its mode link and its configuration."""
MODES = ("single", "follower", "raft")
ORIGINAL = "original.json"
"""The record of the files that the collection has replaced on this host."""


class ModeError(HaError):
    """The mode link is invalid, or must not be set to this mode."""


class Change(t.NamedTuple):
    """The mode before and after a switch. In check mode, ``after`` is the mode that would be set."""

    changed: bool
    before: str
    after: str


class PendingRestart(t.NamedTuple):
    """``reason`` is empty if no restart is pending. ``has_newer_files``: the files of the mode are that reason."""

    reason: str
    has_newer_files: bool = False


def link_path(config_dir: TrustedPath, unit: str) -> TrustedPath:
    return join(config_dir, unit, "current")


def current(config_dir: TrustedPath, unit: str) -> str:
    """Return the current mode, or ``absent`` if there is no link. Raise ModeError if the link is invalid."""
    link = link_path(config_dir, unit)
    target = read_link(link)
    if target is None:
        if os.path.lexists(link):
            raise ModeError(f"{link} must be a symbolic link, but is a file or directory. Move it away")
        return ABSENT
    name = os.path.basename(target.rstrip("/"))
    if name not in MODES:
        raise ModeError(f"{link} points at {target}, which is not one of the modes {', '.join(MODES)}. Remove the link")
    return name


def detect(config_dir: TrustedPath, unit: str, *, exists: bool, state_dir: TrustedPath = STATE_DIR) -> str:
    """Return the current mode. Without one, return ``lost``, ``unmanaged``, or ``absent`` if there is no unit."""
    name = os.path.basename(read_link(link_path(config_dir, unit)) or "")
    if name in MODES:
        return name
    # The record of the replaced files is removed when they are restored.
    is_installed = os.path.exists(join(state_dir, unit, "original", ORIGINAL))
    if is_installed and cluster_number(unit, state_dir=state_dir):
        return LOST
    return "unmanaged" if exists else ABSENT


def cluster_number(unit: str, *, state_dir: TrustedPath = STATE_DIR) -> int:
    """Return the number of the latest cluster that this host has been a member of, or 0 if there was none."""
    try:
        return int(read_bytes(join(state_dir, unit, "cluster")) or 0)
    except ValueError:
        return 0


def missing_files(config_dir: TrustedPath, unit: str, mode: str) -> list[str]:
    paths = [join(config_dir, unit, mode, name) for name in MODE_FILES]
    return [path for path in paths if not os.path.isfile(path)]


def switch(
    config_dir: TrustedPath,
    unit: str,
    mode: str,
    *,
    state_dir: TrustedPath | None = None,
    raft_dir: str | None = None,
    owner: Account | None = None,
    cluster: int | None = None,
    check: bool = False,
) -> Change:
    """Atomically switch the mode link, or remove it for ``absent``. Raise ModeError if the mode lacks files.

    With ``state_dir``, modes other than ``single`` are refused while a copy of their data is unverified.

    With ``raft_dir``, ``raft`` is refused if the Raft log is empty, because it was never sealed or a rollback emptied
    it: members with empty logs can elect a leader among themselves, regardless of the blocks that the others have. The
    log is read as ``owner``, the node's account, by default as this process.

    ``cluster`` is the number of the cluster that the member joins. The host stores it, and the next cluster gets a
    higher one.
    """
    before = current(config_dir, unit)
    if raft_dir is not None and mode == "raft" and before != mode:
        log, reader = os.path.join(raft_dir, LOG), owner or Account(os.geteuid(), os.getegid())
        if with_account(reader, log, last_index) == 0:
            raise ModeError(
                f"Cannot switch {unit} to mode raft: {raft_dir} has no Raft log with the membership, which sealing "
                "writes. If a rollback or a rebuild was interrupted, run it again to finish it"
            )
    if state_dir is not None and mode not in (ABSENT, "single"):
        unit_state_dir = join(state_dir, unit)
        incomplete = list_directories(unit_state_dir)
        if incomplete:
            raise ModeError(
                f"Cannot switch {unit} to mode {mode}: the copy to {', '.join(sorted(incomplete))} was started but "
                f"never verified. Finish the copy, or empty that directory and remove {marker_path(unit_state_dir)}"
            )
    if mode != ABSENT:
        missing = missing_files(config_dir, unit, mode)
        if missing:
            raise ModeError(
                f"Cannot switch {unit} to mode {mode} without {' and '.join(missing)}. Run the config stage first"
            )
    change = Change(before != mode, before, mode)
    if check or not change.changed:
        return change
    if cluster is not None and state_dir is not None:
        write_atomic(join(state_dir, unit, "cluster"), f"{cluster}\n".encode(), mode=0o644)
    link = link_path(config_dir, unit)
    if mode == ABSENT:
        remove_files([link])
        fsync_dir(parent(link))
    else:
        # A relative link stays valid if a rescue system mounts the disk elsewhere.
        switch_link(link, mode)
    return change


def restart_reason(
    config_dir: TrustedPath, unit: str, mode: str, *, run: Runner = _run, now: Callable[[], float] = time.time
) -> str:
    """Return why the unit needs a start or restart; empty if it is running with the current files of this mode."""
    return pending_restart(config_dir, unit, mode, run=run, now=now).reason


def pending_restart(
    config_dir: TrustedPath, unit: str, mode: str, *, run: Runner = _run, now: Callable[[], float] = time.time
) -> PendingRestart:
    facts = show(f"{unit}.service", ["ActiveState", STARTED, "MainPID"], run=run)
    if facts.get("ActiveState") != "active":
        return PendingRestart(f"the unit is {facts.get('ActiveState', 'unknown')}")
    started = now() - seconds_since_start(facts)
    for path in (join(config_dir, unit, mode, name) for name in MODE_FILES):
        if os.stat(path).st_mtime > started:
            return PendingRestart(f"{path} changed since the node started", has_newer_files=True)
    if is_replaced(facts.get("MainPID") or 0):
        return PendingRestart("its binary was replaced since the node started")
    # The link's own modification time is that of the last switch.
    if os.lstat(link_path(config_dir, unit)).st_mtime > started:
        return PendingRestart("the mode was switched since the node started")
    return PendingRestart("")


def require_restart(config_dir: str, unit: str, loaded_since: float, *, run: Runner = _run) -> None:
    """Make ``restart_reason`` report a pending restart if the node started after ``loaded_since``."""
    facts = show(f"{unit}.service", ["ActiveState", STARTED], run=run)
    if facts.get("ActiveState") == "active" and loaded_since < time.time() - seconds_since_start(facts):
        with contextlib.suppress(FileNotFoundError):
            os.utime(os.path.join(config_dir, unit, "raft", "evnode.yaml"))


def list_member_units(config_dir: TrustedPath) -> list[str]:
    """Return the units of all chains for which this host is a cluster member."""
    units = os.listdir(config_dir) if os.path.isdir(config_dir) else []
    return sorted(unit for unit in units if read_link(link_path(config_dir, unit)) == "raft")
