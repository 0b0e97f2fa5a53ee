# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The run lock of a member: only the run that holds it may change the member.

The lock file records the run, its start time and its controller's SSH connection. It is in /run, because a reboot also
stops whatever the run was doing on the member.
"""

from __future__ import annotations

import contextlib
import datetime
import fcntl
import json
import os
import socket
import typing as t
from collections.abc import Iterator, Mapping

from .errors import HaError
from .files import make_dirs, read_bytes, remove_files, write_atomic
from .procfs import ESTABLISHED, PROC, boot_id, stat_fields, status, tcp_sockets
from .trusted_path import TrustedPath, join, parent
from .wait import SYSTEM_CLOCK, Clock, wait_until

_FLOCK_TIMEOUT_S = 30
"""How long to wait for another process that is using the lock file. That normally takes milliseconds."""
MAX_REPAIR_S = 240
"""systemd kills a self-repair after this time, so a run waits no longer for one."""
_BACKUP = "backup-run.json"


class LockError(HaError):
    """The lock cannot be read or written."""


class LockResult(t.NamedTuple):
    """``mine``: whether the caller now holds the lock. ``holder``: the other run that holds or held it, if any."""

    mine: bool
    holder: dict[str, t.Any]


def acquire(
    path: TrustedPath,
    requester: Mapping[str, t.Any],
    *,
    over: bool = False,
    is_urgent: bool = False,
    proc: TrustedPath = PROC,
    clock: Clock = SYSTEM_CLOCK,
) -> LockResult:
    """Acquire the lock for a run, unless another run holds it and its controller is still connected to this host.

    ``requester`` has ``run``, ``controller`` (an identifier that is unique to one process on one controller), ``user``
    and ``host``. With ``over``, the lock is taken over even if the other run's controller is still connected. With
    ``is_urgent``, that applies only to a run that has marked itself as interruptible. Every run waits
    for a self-repair.
    """

    def try_acquire() -> LockResult:
        with _flock(path, clock):
            holder = _read_holder(path, proc)
            if _is_same_run(holder, requester):
                return LockResult(True, {})
            may_take_over = over or (is_urgent and holder.get("interruptible"))
            if holder.get("is_repair") or (holder and not may_take_over and _is_holder_active(holder, proc)):
                return LockResult(False, holder)
            _write(path, {**requester, "since": _now(), "connection": connection_of(os.getpid(), proc)})
            return LockResult(True, holder)

    waited = wait_until(
        try_acquire, lambda result: not result.holder.get("is_repair"), timeout=MAX_REPAIR_S, interval=0.5, clock=clock
    )
    return t.cast("LockResult", waited.last)


@contextlib.contextmanager
def hold_for_repair(path: TrustedPath, proc: TrustedPath = PROC) -> Iterator[None]:
    """Hold the lock for this process, which repairs the member. Raises LockError during a run or a backup.

    It never takes over from a run: one without an SSH connection may still be busy on another host.
    """
    pid, host = os.getpid(), socket.gethostname()
    controller = f"{host} {boot_id(proc)} {pid} {stat_fields(f'{proc}/{pid}/stat')[19]}"
    requester = {"run": "self-repair", "controller": controller, "user": "root", "host": host}
    with _flock(path):
        if holder := _read_holder(path, proc):
            raise LockError(
                f"run {holder.get('run')} has held the run lock since {holder.get('since')}. If its controller has "
                "died, run that playbook again"
            )
        backup = read(join(parent(path), _BACKUP))
        if backup and SYSTEM_CLOCK.monotonic() < backup["until"]:
            raise LockError(f"run {backup['run']} is writing a backup")
        _write(path, {**requester, "since": _now(), "is_repair": True})
    try:
        yield
    finally:
        release(path, requester)


def announce_backup(path: TrustedPath, run: str, timeout_s: float) -> None:
    """Keep self-repairs away until ``end_backup`` or the timeout. A backup takes the lock only at its end."""
    with _flock(path):
        _write(join(parent(path), _BACKUP), {"run": run, "until": SYSTEM_CLOCK.monotonic() + timeout_s})


def end_backup(path: TrustedPath, run: str) -> None:
    record = join(parent(path), _BACKUP)
    if read(record).get("run") == run:
        remove_files([record])


def find_stale_run(path: TrustedPath, proc: TrustedPath = PROC) -> str | None:
    """Return the run that holds the lock although its controller is no longer connected."""
    holder = read(path)
    return None if _is_holder_active(holder, proc) else str(holder.get("run"))


def _read_holder(path: TrustedPath, proc: TrustedPath) -> dict[str, t.Any]:
    """Return the lock's record, unless it is that of a self-repair whose process has died."""
    holder = read(path)
    return {} if holder.get("is_repair") and not is_local_controller(holder["controller"], proc) else holder


def _now() -> str:
    return datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")


def set_interruptible(path: TrustedPath, requester: Mapping[str, t.Any], *, is_interruptible: bool) -> bool:
    """Set whether an urgent run may take the lock over. Return False if the caller does not hold it."""
    with _flock(path):
        holder = read(path)
        if not _is_same_run(holder, requester):
            return False
        _write(path, {**holder, "interruptible": is_interruptible})
        return True


def _write(path: TrustedPath, record: Mapping[str, t.Any]) -> None:
    write_atomic(path, (json.dumps(record, sort_keys=True) + "\n").encode(), mode=0o600)


def release(path: TrustedPath, requester: Mapping[str, t.Any]) -> bool:
    """Release the lock. Return False if the caller does not hold it."""
    with _flock(path):
        if not _is_same_run(read(path), requester):
            return False
        remove_files([path])
        return True


def read(path: TrustedPath) -> dict[str, t.Any]:
    try:
        record = json.loads(read_bytes(path) or b"{}")
    except ValueError as exc:
        raise LockError(f"{path} is not JSON. If no run is in progress, remove it") from exc
    return record if isinstance(record, dict) else {}


def connection_of(pid: int, proc: TrustedPath = PROC) -> str:
    """Return a process's SSH_CONNECTION (client, port, server, port), or an empty string if it runs locally.

    sudo removes the variable, so the environments of the parent processes are searched as well.
    """
    visited: set[int] = set()
    while pid > 1 and pid not in visited:
        visited.add(pid)
        for item in (read_bytes(join(proc, str(pid), "environ")) or b"").split(b"\0"):
            if item.startswith(b"SSH_CONNECTION="):
                return item.partition(b"=")[2].decode("ascii", "replace")
        fields = stat_fields(f"{proc}/{pid}/stat")
        pid = int(fields[1]) if len(fields) > 1 else 0
    return ""


def is_local_controller(controller: str, proc: TrustedPath = PROC) -> bool:
    """Return whether the controller process with this identifier runs on this host, possibly in a container."""
    fields = controller.split()
    if len(fields) < 4 or fields[1] != boot_id(proc):
        return False
    for pid in filter(str.isdigit, os.listdir(proc)):
        has_start_time = stat_fields(f"{proc}/{pid}/stat")[19:20] == fields[3:4]
        # The last number is the PID in the innermost container.
        if has_start_time and status(pid, proc).get("NSpid", "").split()[-1:] == fields[2:3]:
            return True
    return False


def is_connected(connection: str, proc: TrustedPath = PROC) -> bool:
    """Return whether this SSH connection is still established."""
    fields = connection.split()
    if len(fields) != 4 or not fields[1].isdigit():
        return False
    # The client's port identifies the connection well enough. Its address can be written in three forms.
    port = int(fields[1])
    return any(connected.state == ESTABLISHED and connected.peer_port == port for connected in tcp_sockets(proc))


def _is_holder_active(holder: Mapping[str, t.Any], proc: TrustedPath) -> bool:
    connection = str(holder.get("connection") or "")
    # Without an SSH connection there is no way to detect that the run has ended, so it counts as active.
    return is_connected(connection, proc) if connection else True


def _is_same_run(holder: Mapping[str, t.Any], requester: Mapping[str, t.Any]) -> bool:
    return bool(holder) and all(holder.get(name) == requester[name] for name in ("run", "controller"))


@contextlib.contextmanager
def _flock(path: TrustedPath, clock: Clock = SYSTEM_CLOCK) -> Iterator[None]:
    """Hold an exclusive flock(2), so that no other process reads or writes the lock file meanwhile."""
    make_dirs(parent(path), mode=0o700)
    flock_path = f"{path}.guard"
    try:
        fd = os.open(flock_path, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)
    except OSError as exc:
        raise LockError(f"{flock_path} cannot be opened: {exc.strerror}") from exc

    try:
        if not wait_for_flock(fd, _FLOCK_TIMEOUT_S, clock):
            raise LockError(
                f"Another process still holds {flock_path} after {_FLOCK_TIMEOUT_S} s. Find it with "
                f"'fuser {flock_path}', stop it, and run the playbook again"
            )
        yield
    finally:
        os.close(fd)


def wait_for_flock(fd: int, timeout_s: float, clock: Clock = SYSTEM_CLOCK) -> bool:
    """Take an exclusive flock(2); return False on timeout."""

    def try_lock() -> bool:
        try:
            fcntl.flock(fd, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return False
        return True

    return wait_until(try_lock, bool, timeout=timeout_s, interval=0.05, clock=clock).ok
