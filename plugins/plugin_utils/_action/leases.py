# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Renew a run's locks while it lives, and know whether it still holds them.

Ansible runs each task in a process of its own, and no plugin runs on a host that waits for another one. So the task
that acquires a lock forks a process, which keeps its connection plugin and credentials in memory, and exits with the
playbook. It reports to later tasks through a file in the playbook's temporary directory.
"""

from __future__ import annotations

import contextlib
import json
import os
import signal
import threading
import time
import typing as t
from collections.abc import Callable, Iterator
from pathlib import Path

from ansible import constants as C
from ansible.utils.display import Display

from ...module_utils._records.lock import EXPIRY_S, RENEWAL_INTERVAL_S, wait_for_flock
from ...module_utils._system.wait import SYSTEM_CLOCK, Clock, wait_until
from .._run.controller import gone

MAX_AGE_S = EXPIRY_S / 2
"""A run starts no change if a lock is older. The other half is for that step, before self-repair may take the lock."""
_FIRST_RENEWAL_S = 3.0
"""Soon, so that the member learns whether the SSH connection persists."""
_RENEWAL_TIMEOUT_S = 2 * RENEWAL_INTERVAL_S
_POLL_INTERVAL_S = 0.5
_HELD, _LOST = ".held", ".lost"


class Lease(t.NamedTuple):
    """What a run holds on a host: the lock, or the announcement of a backup. ``arguments``: those of ``run_lock``.

    The modification time of the file at ``path`` is the start of the last renewal that succeeded. It is on the wall
    clock, which also advances while the controller is suspended.
    """

    path: Path
    host: str
    is_lock: bool
    arguments: dict[str, t.Any]

    @property
    def run(self) -> str:
        return str(self.arguments["run"])

    @property
    def is_lost(self) -> bool:
        return self.path.with_suffix(_LOST).exists()

    @property
    def is_overdue(self) -> bool:
        try:
            return time.time() - self.path.stat().st_mtime > MAX_AGE_S
        except FileNotFoundError:
            return False

    def renew(self, call: Callable[[Lease], dict[str, t.Any]]) -> dict[str, t.Any]:
        """Return the module's answer, and record it. An empty one means that the lease has ended."""
        with self._exclusive() as exists:
            if not exists:
                return {}
            began = time.time()
            answer = call(self)
            with contextlib.suppress(FileNotFoundError):
                if answer.get("is_lock_lost"):
                    self.path.rename(self.path.with_suffix(_LOST))
                elif not answer.get("failed"):
                    os.utime(self.path, (began, began))
            return answer

    def end(self) -> None:
        """Stop the renewals. One that is in progress must not reach the host after the release."""
        with self._exclusive():
            self.path.unlink(missing_ok=True)

    @contextlib.contextmanager
    def _exclusive(self) -> Iterator[bool]:
        try:
            file = self.path.open("rb")
        except FileNotFoundError:
            yield False
            return
        with file:
            wait_for_flock(file.fileno(), _RENEWAL_TIMEOUT_S)  # a renewal that hangs does not stop the run
            yield self.path.exists()


def _directory() -> Path:
    """Ansible creates the parent for this playbook process alone, and removes it at its exit."""
    return Path(C.DEFAULT_LOCAL_TMP) / "evnode-leases"


def create(host: str, arguments: dict[str, t.Any], *, is_lock: bool, renewed_at: float) -> Lease:
    _directory().mkdir(exist_ok=True)
    draft = _directory() / f"{time.monotonic_ns():020d}-{os.getpid()}"
    draft.write_text(json.dumps({"host": host, "is_lock": is_lock, "arguments": arguments}), encoding="utf-8")
    os.utime(draft, (renewed_at, renewed_at))
    return Lease(draft.rename(draft.with_suffix(_HELD)), host, is_lock, arguments)


def read_all() -> list[Lease]:
    """Return the leases that this playbook holds or has lost."""
    found = {}
    for suffix in (_HELD, _LOST):  # in this order, so that a rename in between hides none
        for path in _directory().glob(f"*{suffix}"):
            with contextlib.suppress(FileNotFoundError):
                found[path.stem] = Lease(path.with_suffix(_HELD), **json.loads(path.read_text(encoding="utf-8")))
    return list(found.values())


def find_lock(host: str) -> Lease | None:
    """Return the lock that the playbook has acquired last on a host, unless it has released it. It may be lost."""
    locks = [lease for lease in read_all() if lease.is_lock and lease.host == host]
    return max(locks, key=lambda lease: lease.path.name, default=None)


def release(host: str, run: str) -> None:
    """End the leases on a host. A loss stays on record, because it stops the run on the other hosts too."""
    for lease in read_all():
        if (lease.host, lease.run) == (host, run):
            lease.end()


def find_loss(run: str) -> str | None:
    hosts = {lease.host for lease in read_all() if lease.run == run and lease.is_lost}
    if not hosts:
        return None
    return (
        f"This run has lost the run lock on {', '.join(sorted(hosts))} to another run or to self-repair, so it makes "
        "no further change. When no other run is active, run the same command again."
    )


def find_problem(run: str, clock: Clock = SYSTEM_CLOCK) -> str | None:
    """Return why a run may not start a change: one of its locks is lost, or could expire during that change."""

    def list_overdue() -> list[str]:
        return sorted(lease.host for lease in read_all() if lease.is_lock and lease.run == run and lease.is_overdue)

    # The controller may just have woken up.
    waited = wait_until(list_overdue, lambda hosts: not hosts, timeout=_RENEWAL_TIMEOUT_S, interval=1, clock=clock)
    if loss := find_loss(run):
        return loss
    if waited.ok:
        return None
    return (
        f"This run could not renew the run lock on {', '.join(waited.last)} for {MAX_AGE_S / 60:g} minutes, so it "
        "makes no further change. Check the SSH connection, and run the same command again."
    )


def start_renewals(lease: Lease, call: Callable[[Lease], dict[str, t.Any]]) -> None:
    """Fork a process that renews the lease until it ends or the playbook exits. Call this in a task's process."""
    playbook_pid = os.getppid()
    if os.fork():
        return
    try:
        _detach()
        threading.Thread(target=_exit_with_playbook, args=(lease, playbook_pid), daemon=True).start()
        time.sleep(_FIRST_RENEWAL_S)
        while True:
            with contextlib.suppress(Exception):  # the host may be rebooting; ``find_problem`` notices if this lasts
                lease.renew(call)
            time.sleep(RENEWAL_INTERVAL_S)
    finally:
        os._exit(0)


def _detach() -> None:
    """Let go of the terminal, and of the pipes for whose end Ansible or its caller waits."""
    os.setsid()
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.SIG_DFL)
    # Replaced and not closed, because inherited objects still own these numbers.
    null = os.open(os.devnull, os.O_RDWR)
    for name in os.listdir("/dev/fd"):
        if int(name) != null:
            os.dup2(null, int(name), inheritable=int(name) <= 2)
    Display()._final_q = None  # the task's queue to the playbook
    Display().verbosity = 0


def _exit_with_playbook(lease: Lease, playbook_pid: int) -> None:
    """Kill this process, and its ssh, also in the middle of a renewal."""
    with contextlib.suppress(OSError):
        while lease.path.exists() and not gone(lease.arguments["controller"]["id"]):
            os.kill(playbook_pid, 0)  # for a controller without /proc
            time.sleep(_POLL_INTERVAL_S)
    os.killpg(0, signal.SIGKILL)
