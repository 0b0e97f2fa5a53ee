# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Create a checkpoint of a node's store on the same disk, stopping the node only for the files that keep changing.

Most files are copied before the stop, and only those that have changed since are copied during it. The copy runs in a
transient unit, so it continues if the Ansible run is interrupted. If its process dies, ExecStopPost= starts the node,
and if that fails too, the pause timer does. The node's own files are only read.

If the cluster stops producing blocks without this member, the process exits, which starts the node in the same way.

A database may replace, rename, truncate or delete files meanwhile. It must not rename a directory, because the files in
it would not count as changed. reth changes db/mdbx.dat with every block, but no finished static file or table.
"""

from __future__ import annotations

import contextlib
import functools
import json
import os
import shlex
import stat
import sys
import time
import typing as t
from collections.abc import Iterator, Sequence

from .._drain.drain import Drain, drain_clients
from .._facts.raft_peers import read_peers
from .._member import incomplete_copy, pause
from .._member.member import Client
from .._records import lock
from .._system import as_account, disk, systemd
from .._system.errors import HaError
from .._system.files import read_bytes, remove_files, write_atomic
from .._system.packed import pack
from .._system.paths import RUNTIME_DIR, lock_path
from .._system.playbook import playbook_command
from .._system.process import Runner
from .._system.process import run as _run
from .._system.trusted_path import TrustedPath, from_unit, join, with_suffix
from .._system.wait import wait_until
from .._types.copy_stop import StopPolicy
from .archive import CHECKPOINT_DIR, FILE_LIST, Directory, StoreError, is_kept
from .progress import ProgressMonitor

# Margin for timestamps: those of files lag by up to 10 ms, and the clock may be adjusted.
_MARGIN_NS = 2 * 10**9
# Timeouts for the copy before the stop, and for the node's start after it.
_COPY_TIMEOUT_S, _START_TIMEOUT_S = 3600, 300
# Waits for the node's start, so that a run that has aborted the checkpoint finds it running. If the process has already
# ended the pause, the timer's units no longer exist.
_RESUME = """\
systemctl start --no-block {timer}.service 2>/dev/null &&
    timeout 30 sh -c 'while systemctl is-active --quiet "$0"; do sleep 0.2; done' {timer}.timer
"""
_DISCARD = """\
setpriv --reuid={uid} --regid={gid} --clear-groups sh -c 'test -e "$0/{names}" || rm -rf -- "$0"' {checkpoint}
"""


def max_duration_s(limit: int) -> int:
    """Return how long a checkpoint may take: two copies while the node runs, its stop, and its start."""
    return _COPY_TIMEOUT_S + 3 * limit + _START_TIMEOUT_S


def take(
    stores: Sequence[Directory],
    stop: StopPolicy,
    *,
    client: Client | None = None,
    drain: Drain | None = None,
    directory: TrustedPath,
    run: Runner = _run,
) -> float:
    """Create the checkpoint in a transient unit. Return how many seconds the node was stopped.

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
    exit_script = with_suffix(entry_point, ".exit")
    write_atomic(exit_script, _render_exit_script(stores).encode(), mode=0o600)
    task_file, result_file = with_suffix(entry_point, ".task"), with_suffix(entry_point, ".result")
    service = incomplete_copy.checkpoint_service(unit)
    argv = [sys.executable, "-I", entry_point, task_file, result_file]
    transient = systemd.TransientUnit(
        service, argv, max_duration_s(stop.limit), {"ExecStopPost": f"-/bin/sh {exit_script}"}
    )
    # Not in the command line: the client's URL may hold a password.
    write_atomic(task_file, json.dumps([stores, since, stop, client, drain]).encode(), mode=0o600)
    remove_files([result_file])
    try:
        systemd.launch(transient, wait=True, run=run)
        result = read_bytes(result_file)
    except systemd.UnitError as exc:
        raise StoreError(f"{exc.message}. Last log lines: {systemd.log_summary(service, run=run)}") from exc
    finally:
        remove_files([task_file, result_file])
    if not result:
        raise StoreError(
            f"{service} was stopped before the checkpoint was complete, for example by a rollback or an outage "
            "recovery. Run again."
        )
    outcome = json.loads(result)
    if isinstance(outcome, str):
        raise StoreError(outcome)
    return float(outcome)


def _render_exit_script(stores: Sequence[Directory]) -> str:
    """Return the script that starts the node and discards an incomplete checkpoint, however the process has exited."""
    return _RESUME.format(timer=shlex.quote(pause.timer_unit(stores[0].unit))) + "".join(
        _DISCARD.format(
            **store.account._asdict(), names=FILE_LIST, checkpoint=shlex.quote(f"{store.path}/{CHECKPOINT_DIR}")
        )
        for store in stores
    )


def main(arguments: Sequence[str]) -> None:
    """Create the checkpoint that a task file describes, and write the downtime or the error to a result file."""
    task_file, result_file = map(from_unit, arguments)
    directories, since, stop, client, drain = json.loads(read_bytes(task_file) or b"")
    remove_files([task_file])
    stores = [Directory(*store) for store in directories]

    def report(outcome: float | str) -> None:
        write_atomic(result_file, json.dumps(outcome).encode(), mode=0o600)

    def abort(reason: str) -> None:
        try:
            report(
                f"The checkpoint was discarded and the node was started again, because {reason}. Check the cluster "
                f"with {playbook_command('status')} and run again."
            )
            # Ahead of ExecStopPost=, which waits for a cp that may be blocked on the disk.
            systemd.start(f"{pause.timer_unit(stores[0].unit)}.service")
        finally:
            os._exit(0)

    try:
        client, drain = Client(*client) if client else None, Drain(*drain) if drain else None
        report(make(stores, since, StopPolicy(*stop), client, drain=drain, on_stall=abort))
    except (HaError, OSError) as exc:
        report(str(exc))


def make(
    stores: Sequence[Directory],
    since: int,
    stop: StopPolicy,
    client: Client | None = None,
    *,
    drain: Drain | None = None,
    on_stall: t.Callable[[str], None] | None = None,
    run: Runner = _run,
) -> float:
    """Create the checkpoint in this process, and return how many seconds the unit was stopped.

    Files older than ``since`` (ns) have already been copied. ``on_stall`` is called from another thread if blocks stop
    although the cluster should not need this node.
    """
    unit = stores[0].unit
    _require_lock(unit, stop)
    since = _copy_ahead(stores, since, stop)
    _require_lock(unit, stop)
    if stop.begin_by is not None and time.monotonic() > stop.begin_by:
        raise StoreError(
            f"Copying the changed files took more than {stop.limit} s, after which the leader accepts transactions "
            "again. The node was not stopped. Raise evnode_copy_accept_downtime, and run again."
        )
    with contextlib.ExitStack() as monitoring:
        if on_stall and stop.run and not stop.causes_downtime:
            monitoring.enter_context(_require_quorum(unit, stop).watching(on_stall))
        with drain_clients(drain, run=run) if drain else contextlib.nullcontext():
            begin = time.monotonic()
            pause.pause(unit, stop.limit, client=client, run=run)
        try:
            _copy_while_stopped(stores, since, begin + stop.limit, run)
        finally:
            monitoring.close()
            pause.resume(unit, client=client, run=run)
    seconds = time.monotonic() - begin
    # Publish the file list last: a checkpoint cannot be read without it.
    for store in stores:
        as_account.as_account(store.account, functools.partial(_publish_file_list, store))
    return seconds


def require_short_copy(copy_s: float, stop: StopPolicy, max_copy_s: float = 0) -> None:
    if not stop.allows(copy_s):
        remedy = stop.describe_remedy(max(copy_s, max_copy_s))
        raise StoreError(
            f"Copying the files that change with every block takes about {copy_s:.0f} s, more than half of the stop "
            f"limit of {stop.limit} s, so the node was not stopped. {remedy} On a file system "
            "with reflinks (XFS, Btrfs), this copy takes no time."
        )


def _require_lock(unit: str, stop: StopPolicy) -> None:
    """A run that takes the lock stops the checkpoint's unit, but that unit may not have existed yet."""
    if stop.run and lock.read(lock_path(unit, RUNTIME_DIR)).get("run") != stop.run:
        raise StoreError("Another run has taken over the run lock, so the node was not stopped. Run again later.")


def _require_quorum(unit: str, stop: StopPolicy) -> ProgressMonitor:
    """Hours may have passed since the run checked the other members."""
    monitor = ProgressMonitor(read_peers(unit), stop.block_interval_s)
    if not wait_until(monitor.has_quorum, bool, timeout=2, interval=0.5).ok:
        raise StoreError(
            "The node was not stopped, because too few other members respond for a quorum. Check the cluster with "
            f"{playbook_command('status')} and run again."
        )
    return monitor


def can_detect_changes(stores: Sequence[Directory]) -> bool:
    """Databases write through memory maps. If timestamps do not show that, every file counts as changed."""
    return all(
        as_account.as_account(
            store.account, functools.partial(disk.timestamps_mapped_writes, store.path), limit=_COPY_TIMEOUT_S
        )
        for store in stores
    )


def _copy_ahead(stores: Sequence[Directory], since: int, stop: StopPolicy) -> int:
    """Copy the changed files while the node runs. Return the time (ns) from which changes remain to be copied.

    The second pass copies only what changed during the first, so it predicts how long the copy during the stop takes.
    It is left out if it would only repeat the first, as with a database that is one large file.
    """
    timeout = max_duration_s(stop.limit)

    def total(action: t.Callable[..., float], *arguments: float) -> float:
        return sum(
            as_account.as_account(store.account, functools.partial(action, store, *arguments), limit=timeout)
            for store in stores
        )

    is_incremental = can_detect_changes(stores)
    since = since if is_incremental else 0
    size = total(_changed_bytes, since)
    for _pass in range(2):
        stamp = time.time_ns() - _MARGIN_NS
        seconds = total(_copy_while_running, since, timeout)
        since = max(stamp, since) if is_incremental else 0
        if stop.allows(seconds) and total(_changed_bytes, since) > 0.9 * size:
            break
    require_short_copy(seconds, stop)
    return since


def _copy_while_stopped(stores: Sequence[Directory], since: int, deadline: float, run: Runner) -> None:
    service, properties = f"{stores[0].unit}.service", ["ActiveState", "ExecMainStartTimestampMonotonic"]
    stopped = systemd.show(service, properties, run=run)
    for store in stores:
        timeout = deadline - time.monotonic()
        as_account.as_account(store.account, functools.partial(_copy_changed, store, since, timeout), limit=timeout)
    if stopped["ActiveState"] not in systemd.STOPPED_STATES or systemd.show(service, properties, run=run) != stopped:
        raise StoreError(
            f"{service} was running during the checkpoint, so the copy may be inconsistent. Run the playbook again."
        )


def _publish_file_list(store: Directory) -> None:
    os.rename(*(os.path.join(store.path, CHECKPOINT_DIR, name) for name in ("new", FILE_LIST)))


def _changed_bytes(store: Directory, since: int) -> int:
    return sum(status.st_blocks * 512 for _name, status in walk_files(store, since))


def missing_bytes(store: Directory, since: int) -> int:
    """Return by how much the checkpoint grows. A file's new copy takes the place of its earlier one."""
    copies = store._replace(path=os.path.join(store.path, CHECKPOINT_DIR, "files"))
    blocks = {name: status.st_blocks for name, status in walk_files(copies)}
    return sum(max(0, status.st_blocks - blocks.get(name, 0)) * 512 for name, status in walk_files(store, since))


def _copy_while_running(store: Directory, since: int, timeout: float) -> float:
    """Copy the changed files, which may change or vanish meanwhile, and return how many seconds that took."""
    needed = missing_bytes(store, since) + disk.RESERVED_BYTES
    free = disk.free_bytes(store.path) or 0
    if needed > free and not disk.supports_reflinks(store.path):
        raise StoreError(
            f"A checkpoint needs {needed} bytes free at {store.path}, but only {free} are free. The "
            "node was not stopped. Free some disk space."
        )
    # A write through a memory map updates the timestamps only if its page is clean.
    if _run(["sync", "--file-system", store.path], timeout=_COPY_TIMEOUT_S).rc:
        raise StoreError(f"Cannot flush {store.path}, so the node was not stopped. Check its disk, and run again.")
    begin = time.monotonic()
    _copy(store, since, timeout)
    return time.monotonic() - begin


def _copy_changed(store: Directory, since: int, timeout: float) -> None:
    """Copy the changed files, and write the list of the sizes and names of all files."""
    failure = _copy(store, since, timeout)
    if failure:
        raise StoreError(f"Cannot create a local checkpoint of {store.path}: {failure}")
    with open(os.path.join(CHECKPOINT_DIR, "new"), "wb") as names:
        names.writelines(b"%d %s\0" % (status.st_size, os.fsencode(name)) for name, status in walk_files(store))


def _copy(store: Directory, since: int, timeout: float) -> str | None:
    """Copy the changed files into the checkpoint. Return the error, or None on success."""
    os.chdir(store.path)
    target = os.path.join(CHECKPOINT_DIR, "files")
    os.makedirs(target, mode=0o700, exist_ok=True)
    names = "\0".join(name for name, _status in walk_files(store, since))
    copy = ["cp", "--dereference", "--parents", "--force", "--reflink=auto", "--sparse=always", "-t", target]
    result = _run(["xargs", "--null", "--no-run-if-empty", *copy, "--"], stdin=names, timeout=timeout)
    return result.stderr.strip() or f"exit code {result.rc}" if result.rc else None


def walk_files(store: Directory, since: int = 0) -> Iterator[tuple[str, os.stat_result]]:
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
