# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find and kill the node's process with no more than the privileges of its account.

The kernel shows the open files of a process only to callers that have all of its capabilities, or CAP_SYS_PTRACE. The
guard must have neither: CAP_SYS_PTRACE gives control over root's processes. So a node that runs as root or has
capabilities is found through its unit's cgroup instead. Sending a signal only takes the same user ID.
"""

from __future__ import annotations

import os
import signal

from .._facts import wrapper
from .._facts.origin import read_cgroup
from .._system.procfs import LISTEN, find_socket_holders, list_pids, read_stat, tcp_sockets

_ZOMBIE = "Z"


class NodeProcess:
    """The process of this account that listens on the Raft port. ``service`` is the name of the node's unit."""

    def __init__(self, port: int, service: str) -> None:
        self._port, self._service = port, service
        self._found: tuple[int, int | None] = (0, None)  # a PID and its start time, because PIDs are reused

    def kill(self, pid: int = 0) -> bool:
        """Kill the node so that systemd restarts it; return False if it was not found or could not be killed.

        ``pid`` is a recent result of ``find``. SIGKILL, because a node that shuts down can still produce a block.
        """
        return _send_signal(pid or self.find(), signal.SIGKILL)

    def find_killable(self) -> int | None:
        """Return the node's PID if this process has permission to signal it."""
        pid = self.find()
        return pid if _send_signal(pid, 0) else None

    def find(self) -> int:
        """Return the node's PID, 0 if it was not found. A known process counts even if it has closed the port."""
        pid = self.find_known()
        if not pid:
            pid = self._search()
            self._found = pid, _read_start_time(pid)
        return pid

    def find_known(self) -> int:
        """Return the last result of ``find`` if that process still runs, otherwise 0. This takes no search."""
        pid, started = self._found
        return pid if started is not None and _read_start_time(pid) == started else 0

    def _search(self) -> int:
        sockets = [sock for sock in tcp_sockets() if sock.state == LISTEN and sock.port == self._port]
        for pid, _inode in find_socket_holders([sock.inode for sock in sockets]):
            return pid
        if not any(sock.uid == os.geteuid() for sock in sockets):
            return 0
        pid_in_unit = _find_in_unit(self._service)
        # If its open files are visible, it was checked above and does not have the socket.
        return pid_in_unit if pid_in_unit and _hides_open_files(pid_in_unit) else 0


def _read_start_time(pid: int) -> int | None:
    stat = read_stat(pid)
    return stat.started if stat and stat.state != _ZOMBIE else None


def _find_in_unit(service: str) -> int | None:
    """Return the unit's main process, or the node below it if the main process is a wrapper."""
    processes = {}
    for pid in list_pids():
        cgroup = read_cgroup(pid)
        if cgroup.name == service and not cgroup.container_id and cgroup.user_id is None:
            stat = read_stat(pid)
            if stat:
                processes[pid] = stat
    # The main process is older than those of ExecStartPost=, ExecReload= and ExecStop=. Asking systemd for MainPID
    # could take longer than the guard has before the node's first block.
    roots = [(stat.started, pid) for pid, stat in processes.items() if stat.parent not in processes]
    if not roots:
        return None
    _started, main_pid = min(roots)
    return main_pid if len(processes) == 1 else wrapper.node_process(main_pid)


def _hides_open_files(pid: int) -> bool:
    try:
        os.readlink(f"/proc/{pid}/exe")  # subject to the same access check as the links in fd/
    except OSError as exc:
        return isinstance(exc, PermissionError)
    return False


def _send_signal(pid: int, number: int) -> bool:
    if not pid:
        return False
    try:
        os.kill(pid, number)
    except (ProcessLookupError, PermissionError):
        return False
    return True
