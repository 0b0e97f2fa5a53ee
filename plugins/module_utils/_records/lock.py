# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The run lock of a member: only the run that holds it may change the member.

The lock file records the run, its last renewal and its SSH connection. It is in /run, because a reboot also stops
whatever the run was doing on the member. Every account can read it, because the watch service reports its age.
A lock without the time of a renewal never expires.
"""

from __future__ import annotations

import contextlib
import datetime
import fcntl
import json
import os
import signal
import socket
import typing as t
from collections.abc import Iterator, Mapping

from .._system.errors import HaError
from .._system.files import closing_fd, make_dirs, read_bytes, remove_files, write_atomic
from .._system.procfs import (
    ESTABLISHED,
    PROC,
    boot_id,
    list_ancestors,
    list_pids,
    read_environment,
    read_stat,
    status,
    tcp_sockets,
)
from .._system.trusted_path import TrustedPath, join, parent
from .._system.wait import SYSTEM_CLOCK, Clock, wait_until
from . import unfinished

if t.TYPE_CHECKING:
    from .._types.status import LockHolder

RENEWAL_INTERVAL_S = 20
"""Well below Ansible's default ControlPersist of 60 s, so that the renewals keep the SSH connection open."""
EXPIRY_S = 600
"""How long a lock without a renewal suspends self-repair. The last step of a dead run may still be running."""
_OVERDUE_S = 3 * RENEWAL_INTERVAL_S
_ABORT_SIGNAL = signal.SIGUSR1
_ABORT_TIMEOUT_S = 180
"""An aborted step may have to start an execution client."""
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
    """Acquire the lock for a run, unless another run holds it, renews it, and is still connected to this host.

    ``requester`` has ``run``, ``controller`` (an identifier that is unique to one process on one controller), ``user``
    and ``host``. With ``over``, the lock is taken over even if the other run's controller is still connected. With
    ``is_urgent``, that applies only to a run that has marked itself as interruptible. Every run waits
    for a self-repair.
    """

    def try_acquire() -> LockResult:
        with _flock(path, clock) as guard:
            holder = _read_holder(path, proc)
            if _is_same_run(holder, requester):
                _write_renewed(path, holder, proc, clock)
                return LockResult(True, {})
            may_take_over = over or (is_urgent and holder.get("interruptible"))
            if holder.get("is_repair") or (holder and not may_take_over and _is_holder_active(holder, proc, clock)):
                return LockResult(False, holder)
            _mark_used(guard)
            _write_renewed(path, {**requester, "since": _now()}, proc, clock)
            return LockResult(True, holder)

    waited = wait_until(
        try_acquire, lambda result: not result.holder.get("is_repair"), timeout=MAX_REPAIR_S, interval=0.5, clock=clock
    )
    return t.cast("LockResult", waited.last)


def renew(
    path: TrustedPath, requester: Mapping[str, t.Any], proc: TrustedPath = PROC, clock: Clock = SYSTEM_CLOCK
) -> bool:
    """Renew the caller's lock, or restore it if only a reboot has cleared it. Return False if the caller lost it."""
    with _flock(path, clock) as guard:
        holder = read(path)
        if not holder and not _was_used(guard):
            _mark_used(guard)
            holder = {**requester, "since": _now()}
        if not _is_same_run(holder, requester):
            return False
        _write_renewed(path, holder, proc, clock)
        return True


def _write_renewed(path: TrustedPath, holder: Mapping[str, t.Any], proc: TrustedPath, clock: Clock) -> None:
    connection = connection_of(os.getpid(), proc)
    record = {**holder, "renewed": clock.monotonic(), "connection": connection}
    if holder.get("connection", connection) != connection:
        record["reconnects"] = True
    _write(path, record)


def _mark_used(guard: int) -> None:
    """Record in the guard file that the lock has had a holder since the host booted."""
    os.ftruncate(guard, 1)


def _was_used(guard: int) -> bool:
    return os.fstat(guard).st_size > 0


@contextlib.contextmanager
def hold_for_repair(path: TrustedPath, proc: TrustedPath = PROC, clock: Clock = SYSTEM_CLOCK) -> Iterator[None]:
    """Hold the lock for this process, which repairs the member. Raises LockError while self-repair is suspended."""
    pid, host = os.getpid(), socket.gethostname()
    requester = {"run": "self-repair", "controller": _identify(pid, proc), "user": "root", "host": host}
    with _flock(path) as guard:
        if _read_holder(path, proc).get("is_repair"):
            raise LockError("another repair is running")
        if reason := find_suspension(path, clock):
            raise LockError(reason)
        _mark_used(guard)
        _write(path, {**requester, "since": _now(), "is_repair": True})
    try:
        yield
    finally:
        release(path, requester)


def find_suspension(path: TrustedPath, clock: Clock = SYSTEM_CLOCK) -> str | None:
    """Return why self-repair has to wait: for an unfinished change, a run or a backup."""
    unit = os.path.basename(parent(path))
    for change, run in unfinished.read_changes(unit).items():
        return f"the {unfinished.CHANGES.get(change, change)} that run {run} began is unfinished"
    holder = _read_run(path)
    if holder:
        held = f"run {holder.get('run')} has held the run lock since {holder.get('since')}"
        age_s = _age_s(holder, clock)
        if age_s is None:
            return f"{held}. If its controller has died, run that playbook again"
        if age_s < EXPIRY_S:
            return f"{held}. Unless it is renewed, it expires in {EXPIRY_S - age_s:.0f} s"
    if backup := _read_backup(path, clock):
        return f"run {backup['run']} is writing a backup"
    return None


def read_age_s(path: TrustedPath, clock: Clock = SYSTEM_CLOCK) -> float | None:
    """Return the time since a run last renewed its lock or the announcement of its backup."""
    return _age_s(_read_run(path) or _read_backup(path, clock), clock)


def describe_holder(path: TrustedPath, proc: TrustedPath = PROC, clock: Clock = SYSTEM_CLOCK) -> LockHolder | None:
    """Return the run that holds the lock, or else the one that has announced a backup."""
    holder, backup = _read_run(path), _read_backup(path, clock)
    age_s = _age_s(holder, clock)
    expires_in_s = None if age_s is None else max(EXPIRY_S - age_s, 0)
    if backup and (not holder or expires_in_s == 0):
        holder, age_s, expires_in_s = backup, _age_s(backup, clock), backup["until"] - clock.monotonic()
    if not holder:
        return None
    return {
        "run": str(holder.get("run")),
        "user": str(holder.get("user") or "somebody"),
        "host": str(holder.get("host") or "somewhere"),
        "controller": str(holder.get("controller") or ""),
        # Another run on the same controller can keep the connection of a dead one open.
        "is_active": _is_holder_active(holder, proc, clock) and (age_s or 0) < _OVERDUE_S,
        "age_s": age_s,
        "expires_in_s": expires_in_s,
    }


def announce_backup(
    path: TrustedPath, requester: Mapping[str, t.Any], timeout_s: float, clock: Clock = SYSTEM_CLOCK
) -> None:
    """Suspend self-repair until ``end_backup`` or the timeout. A backup takes the lock only at its end.

    Like the lock, this expires unless it is repeated.
    """
    with _flock(path):
        now = clock.monotonic()
        _write(join(parent(path), _BACKUP), {**requester, "renewed": now, "until": now + min(timeout_s, EXPIRY_S)})


def end_backup(path: TrustedPath, run: str) -> None:
    record = join(parent(path), _BACKUP)
    if read(record).get("run") == run:
        remove_files([record])


def _read_backup(path: TrustedPath, clock: Clock) -> dict[str, t.Any]:
    backup = read(join(parent(path), _BACKUP))
    return backup if backup and clock.monotonic() < backup["until"] else {}


def _read_run(path: TrustedPath) -> dict[str, t.Any]:
    """Return the lock's record, unless it is that of a self-repair."""
    holder = read(path)
    return {} if holder.get("is_repair") else holder


def _age_s(holder: Mapping[str, t.Any], clock: Clock) -> float | None:
    return clock.monotonic() - holder["renewed"] if "renewed" in holder else None


def _identify(pid: int, proc: TrustedPath) -> str:
    stat = read_stat(pid, proc)
    return f"{socket.gethostname()} {boot_id(proc)} {pid} {stat.started if stat else 0}"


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


@contextlib.contextmanager
def register_step(path: TrustedPath, run: str) -> Iterator[None]:
    """Make a run that takes the lock over wait for this process, and abort what it does inside ``abortable``."""

    def abort(*_arguments: object) -> None:
        raise LockError("Another run, such as a resume, has taken over the run lock and aborted this one.")

    signal.signal(_ABORT_SIGNAL, abort)
    signal.pthread_sigmask(signal.SIG_BLOCK, [_ABORT_SIGNAL])
    try:
        if os.path.exists(path):
            with _flock(path):
                holder = read(path)
                if holder.get("run") != run:
                    abort()
                _write(path, {**holder, "step": _identify(os.getpid(), PROC)})
        yield
    finally:
        signal.signal(_ABORT_SIGNAL, signal.SIG_IGN)
        signal.pthread_sigmask(signal.SIG_UNBLOCK, [_ABORT_SIGNAL])


@contextlib.contextmanager
def abortable() -> Iterator[None]:
    """Inside ``register_step``: raise LockError as soon as another run has taken the lock over."""
    try:
        signal.pthread_sigmask(signal.SIG_UNBLOCK, [_ABORT_SIGNAL])
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_BLOCK, [_ABORT_SIGNAL])


def abort_step(holder: Mapping[str, t.Any], clock: Clock = SYSTEM_CLOCK) -> None:
    """Abort the registered step of the lock's previous holder, and wait until it has cleaned up."""
    if "step" not in holder:
        return
    _host, _boot, pid, started = holder["step"].rsplit(" ", 3)

    def has_exited() -> bool:
        stat = read_stat(pid)
        return stat is None or str(stat.started) != started or stat.state == "Z"

    if not has_exited():
        with contextlib.suppress(ProcessLookupError):
            os.kill(int(pid), _ABORT_SIGNAL)
        # A process that hangs on a network share must not keep the chain halted.
        wait_until(has_exited, bool, timeout=_ABORT_TIMEOUT_S, interval=0.1, clock=clock)


def _write(path: TrustedPath, record: Mapping[str, t.Any]) -> None:
    write_atomic(path, (json.dumps(record, sort_keys=True) + "\n").encode(), mode=0o644)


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
    for process in (pid, *list_ancestors(pid, proc)):
        for name, value in read_environment(process, proc) if process > 1 else ():
            if name == "SSH_CONNECTION":
                return value
    return ""


def is_local_controller(controller: str, proc: TrustedPath = PROC) -> bool:
    """Return whether the controller process with this identifier runs on this host, possibly in a container."""
    fields = controller.split()
    if len(fields) < 4 or fields[1] != boot_id(proc):
        return False
    for pid in list_pids(proc):
        stat = read_stat(pid, proc)
        # The last number is the PID in the innermost container.
        if stat and str(stat.started) == fields[3] and status(pid, proc).get("NSpid", "").split()[-1:] == fields[2:3]:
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


def _is_holder_active(holder: Mapping[str, t.Any], proc: TrustedPath, clock: Clock) -> bool:
    age_s, connection = _age_s(holder, clock) or 0, str(holder.get("connection") or "")
    if age_s >= EXPIRY_S:
        return False
    # Without SSH multiplexing, the connection of a live run is closed between two renewals.
    if holder.get("reconnects") and age_s < _OVERDUE_S:
        return True
    return is_connected(connection, proc) if connection else True


def _is_same_run(holder: Mapping[str, t.Any], requester: Mapping[str, t.Any]) -> bool:
    return bool(holder) and all(holder.get(name) == requester[name] for name in ("run", "controller"))


@contextlib.contextmanager
def _flock(path: TrustedPath, clock: Clock = SYSTEM_CLOCK) -> Iterator[int]:
    """Hold an exclusive flock(2) on the guard file, so that no other process changes the lock. Yield its descriptor."""
    make_dirs(parent(path), mode=0o711)
    flock_path = f"{path}.guard"
    try:
        os.chmod(parent(path), 0o711)  # other steps create it with 0700
        fd = os.open(flock_path, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)
    except OSError as exc:
        raise LockError(f"{flock_path} cannot be opened: {exc.strerror}") from exc

    with closing_fd(fd):
        if not wait_for_flock(fd, _FLOCK_TIMEOUT_S, clock):
            raise LockError(
                f"Another process still holds {flock_path} after {_FLOCK_TIMEOUT_S} s. Find it with "
                f"'fuser {flock_path}', stop it, and run the playbook again"
            )
        yield fd


def wait_for_flock(fd: int, timeout_s: float, clock: Clock = SYSTEM_CLOCK) -> bool:
    """Take an exclusive flock(2); return False on timeout."""

    def try_lock() -> bool:
        try:
            fcntl.flock(fd, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return False
        return True

    return wait_until(try_lock, bool, timeout=timeout_s, interval=0.05, clock=clock).ok
