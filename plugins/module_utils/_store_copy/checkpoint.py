# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Create a checkpoint of a node's store on the same disk, stopping the node only for the files that keep changing.

Most files are copied before the stop, and only those that have changed since are copied during it. The copy runs in a
transient unit, so it continues if the Ansible run is interrupted. If its process dies, ExecStopPost= starts the node,
and if that fails too, the pause timer does. The node's own files are only read.
"""

from __future__ import annotations

import contextlib
import functools
import json
import os
import shutil
import stat
import sys
import time
import typing as t
from collections.abc import Iterator, Sequence

from .._member import incomplete_copy, pause
from .._member.drain import Drain, drain_clients
from .._member.member import Client
from .._system import as_account, disk, systemd
from .._system.errors import HaError
from .._system.files import read_bytes, remove_files, write_atomic
from .._system.packed import pack
from .._system.process import Runner
from .._system.process import run as _run
from .._system.trusted_path import TrustedPath, from_unit, join, with_suffix
from .archive import CHECKPOINT_DIR, FILE_LIST, Directory, StoreError, is_kept

_STOPPED = ("inactive", "failed")
# Disk space to leave free for the node, which keeps writing.
_RESERVED_BYTES = 256 << 20
# Margin for timestamps: those of files lag by up to 10 ms, and the clock may be adjusted.
_MARGIN_NS = 2 * 10**9
# Timeouts for the copy before the stop, and for the node's start after it.
_COPY_TIMEOUT_S, _START_TIMEOUT_S = 3600, 300


def take(
    stores: Sequence[Directory],
    limit: int,
    *,
    client: Client | None = None,
    drain: Drain | None = None,
    directory: TrustedPath,
    run: Runner = _run,
) -> float:
    """Create the checkpoint in a transient unit. Return how many seconds the node was stopped, at most ``limit``.

    The node's store must come first. ``directory`` has the files of its server, which predate the first copy.
    """
    unit = stores[0].unit
    try:
        since = os.stat(os.path.join(directory, "send")).st_mtime_ns
    except FileNotFoundError:
        raise StoreError(
            f"The temporary SSH server that serves the block store of {unit} has exited. Run the playbook again."
        ) from None
    entry_point = join(directory, "checkpoint")
    write_atomic(entry_point, pack("_store_copy.checkpoint"), mode=0o600)
    # The prefix "-" ignores failure: if the process has already ended the pause, this unit no longer exists.
    resume_command = (
        f"-{shutil.which('systemctl') or '/bin/systemctl'} start --no-block {pause.timer_unit(unit)}.service"
    )
    task_file, result_file = with_suffix(entry_point, ".task"), with_suffix(entry_point, ".result")
    service = incomplete_copy.checkpoint_service(unit)
    argv = [sys.executable, "-I", entry_point, task_file, result_file]
    transient = systemd.TransientUnit(
        service, argv, _COPY_TIMEOUT_S + limit + _START_TIMEOUT_S, {"ExecStopPost": resume_command}
    )
    # Not in the command line: the client's URL may hold a password.
    write_atomic(task_file, json.dumps([stores, since, limit, client, drain]).encode(), mode=0o600)
    remove_files([result_file])
    try:
        systemd.launch(transient, wait=True, run=run)
        result = read_bytes(result_file)
    except systemd.UnitError as exc:
        raise StoreError(f"{exc.message}. Last log lines: {systemd.log_summary(service, run=run)}") from exc
    finally:
        remove_files([task_file, result_file])
    outcome = json.loads(result) if result else f"{service} was stopped before the checkpoint was complete. Run again."
    if isinstance(outcome, str):
        raise StoreError(outcome)
    return float(outcome)


def main(arguments: Sequence[str]) -> None:
    """Create the checkpoint that a task file describes, and write the downtime or the error to a result file."""
    task_file, result_file = map(from_unit, arguments)
    stores, since, limit, client, drain = json.loads(read_bytes(task_file) or b"")
    remove_files([task_file])
    outcome: float | str
    try:
        outcome = make(
            [Directory(*store) for store in stores],
            since,
            limit,
            Client(*client) if client else None,
            drain=Drain(*drain) if drain else None,
        )
    except (HaError, OSError) as exc:
        outcome = str(exc)
    write_atomic(result_file, json.dumps(outcome).encode(), mode=0o600)


def make(
    stores: Sequence[Directory],
    since: int,
    limit: int,
    client: Client | None = None,
    *,
    drain: Drain | None = None,
    run: Runner = _run,
) -> float:
    """Create the checkpoint in this process, and return how many seconds the unit was stopped.

    Files older than ``since`` (ns) have already been copied.
    """
    unit = stores[0].unit

    def for_each_store(action: t.Callable[[Directory, int], t.Any], timeout: float) -> list[t.Any]:
        return [
            as_account.as_account(store.account, functools.partial(action, store, since), limit=timeout)
            for store in stores
        ]

    # The second pass copies only what changed during the first, so it predicts how long the copy during the stop takes.
    for _pass in range(2):
        stamp = time.time_ns() - _MARGIN_NS
        seconds = sum(for_each_store(_copy_while_running, _COPY_TIMEOUT_S))
        since = max(stamp, since)
    if seconds > limit / 2:
        raise StoreError(
            f"Copying the files that the node keeps changing took {seconds:.0f} s, more than the limit of "
            f"{limit / 2:g} s, so the node was not stopped. Use a file system with reflinks (XFS, Btrfs), or set "
            "evnode_seed_from to a follower."
        )
    with drain_clients(drain, run=run) if drain else contextlib.nullcontext():
        begin = time.monotonic()
        pause.pause(unit, limit, client=client, run=run)
    try:
        properties = ["ActiveState", "ExecMainStartTimestampMonotonic"]
        stopped = systemd.show(f"{unit}.service", properties, run=run)
        for_each_store(_copy_changed, limit - (time.monotonic() - begin))
        if stopped["ActiveState"] not in _STOPPED or systemd.show(f"{unit}.service", properties, run=run) != stopped:
            raise StoreError(
                f"{unit}.service was running during the checkpoint, so the copy may be inconsistent. Run the playbook "
                "again."
            )
    finally:
        pause.resume(unit, client=client, run=run)
    seconds = time.monotonic() - begin
    # Publish the file list last: a checkpoint cannot be read without it.
    for_each_store(lambda store, _since: _publish_file_list(store), 60)
    return seconds


def _publish_file_list(store: Directory) -> None:
    os.rename(*(os.path.join(store.path, CHECKPOINT_DIR, name) for name in ("new", FILE_LIST)))


def _copy_while_running(store: Directory, since: int) -> float:
    """Copy the changed files, which may change or vanish meanwhile, and return how many seconds that took."""
    size = sum(status.st_blocks * 512 for _name, status in _walk_files(store, since))
    free = disk.free_bytes(store.path) or 0
    if size + _RESERVED_BYTES > free and not disk.supports_reflinks(store.path):
        raise StoreError(
            f"A checkpoint needs {size + _RESERVED_BYTES} bytes free at {store.path}, but only {free} are free. The "
            "node was not stopped. Free some disk space."
        )
    _run(["sync", "--file-system", store.path], timeout=_COPY_TIMEOUT_S)
    begin = time.monotonic()
    _copy(store, since)
    return time.monotonic() - begin


def _copy_changed(store: Directory, since: int) -> None:
    """Copy the changed files, and write the list of the sizes and names of all files."""
    failure = _copy(store, since)
    if failure:
        raise StoreError(f"Cannot create a local checkpoint of {store.path}: {failure}")
    with open(os.path.join(CHECKPOINT_DIR, "new"), "wb") as names:
        names.writelines(b"%d %s\0" % (status.st_size, os.fsencode(name)) for name, status in _walk_files(store))


def _copy(store: Directory, since: int) -> str | None:
    """Copy the changed files into the checkpoint. Return the error, or None on success."""
    os.chdir(store.path)
    target = os.path.join(CHECKPOINT_DIR, "files")
    os.makedirs(target, mode=0o700, exist_ok=True)
    names = "\0".join(name for name, _status in _walk_files(store, since))
    copy = ["cp", "--dereference", "--parents", "--force", "--reflink=auto", "--sparse=always", "-t", target]
    result = _run(["xargs", "--null", "--no-run-if-empty", *copy, "--"], stdin=names, timeout=_COPY_TIMEOUT_S)
    return result.stderr.strip() or f"exit code {result.rc}" if result.rc else None


def _walk_files(store: Directory, since: int = 0) -> Iterator[tuple[str, os.stat_result]]:
    """Yield the chain's files that have changed since a given time, with their paths relative to the store."""
    for directory, subdirectories, names in os.walk(store.path, followlinks=True):
        prefix = f"{os.path.relpath(directory, store.path)}/".removeprefix("./")
        subdirectories[:] = [name for name in subdirectories if not is_kept(prefix + name, store.kept)]
        for name in names:
            path = os.path.join(directory, name)
            with contextlib.suppress(FileNotFoundError):  # a running node deletes files constantly
                status = os.stat(path)
                is_changed = max(status.st_mtime_ns, status.st_ctime_ns) >= since
                if is_changed and stat.S_ISREG(status.st_mode) and not is_kept(prefix + name, store.kept):
                    yield prefix + name, status
