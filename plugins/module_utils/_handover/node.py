# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The node's systemd unit on this host: its state, its log, and the proof that it has stopped."""

from __future__ import annotations

import contextlib
import errno
import ipaddress
import os
import signal
import socket
import sys
import time
import typing as t
from collections.abc import Sequence

from .._facts.origin import read_cgroup
from .._node.block_log import HALTED
from .._system import files, open_files, systemd
from .._system.as_account import account
from .._system.errors import HaError
from .._system.masking import COLOUR
from .._system.process import run as _run
from .._system.procfs import LISTEN, find_socket_holders, read_entry, tcp_sockets
from .._system.trusted_path import parent
from .._system.wait import boot_clock, wait_until
from .protocol import CLUSTER

if t.TYPE_CHECKING:
    from .._system.process import Runner
    from .._system.procfs import TcpSocket
    from .settings import Settings

POLL_INTERVAL_S = 0.005


class NodeError(HaError):
    """systemd failed to start or restart the unit."""


class NodeUnit:
    """The node's unit. ``marks`` has the boot clock times at which the steps of its stop finished."""

    def __init__(self, settings: Settings, run: Runner = _run) -> None:
        self.settings = settings
        self.run = run
        self.marks: dict[str, float] = {}
        self._invocation = ""

    def facts(self) -> dict[str, str]:
        properties = ["ActiveState", "SubState", "Result", "ExecMainStatus", "MainPID", "InvocationID", "NRestarts"]
        return systemd.show(self.settings.service, properties, run=self.run)

    def started_at(self) -> float | None:
        """Return when the unit's process started, as Unix time with microsecond precision."""
        stamp = systemd.show(self.settings.service, ["ExecMainStartTimestampMonotonic"], run=self.run)
        micros = int(stamp.get("ExecMainStartTimestampMonotonic") or 0)
        if not micros:
            return None
        return time.time() - (time.clock_gettime(time.CLOCK_MONOTONIC) - micros / 1e6)

    def fence_problem(self) -> str:
        """Return why the node could not be kept stopped, or started in its new mode; empty if nothing prevents it."""
        return self._unit_problem() or self._port_problem()

    def _port_problem(self) -> str:
        """Return which process occupies a port that must be free before the handover, or an empty string."""
        settings = self.settings
        addresses = [settings.raft_address] if settings.to == CLUSTER else []
        addresses += ["{}:{}".format(*settings.address)] if settings.leads else []
        for address in addresses:
            if _is_free(address):
                continue
            if listeners := _find_listeners(address):
                return (
                    f"{address} is in use by {listeners[0]}; stop that process, or move it to another port. For a new "
                    "cluster, you can instead set evnode_raft_port to another port. That port and the next one must "
                    "be free on all members"
                )
        return ""

    def _unit_problem(self) -> str:
        """Return why the loaded unit does not use the mode link and the fence, or an empty string if it does."""
        settings = self.settings
        properties = systemd.show(settings.service, ["EnvironmentFiles", "NeedDaemonReload", "LoadState"], run=self.run)
        if properties.get("LoadState") != "loaded":
            return f"systemd reports {settings.service} as {properties.get('LoadState', 'unknown')}"
        if properties.get("NeedDaemonReload") == "yes":
            return f"{settings.service} changed on disk and systemd has not reloaded it; run systemctl daemon-reload"
        if os.path.join(settings.current, "args.env") not in properties.get("EnvironmentFiles", ""):
            return f"{settings.service} does not read {settings.current}/args.env; install the member's unit first"
        text = self.run(["systemctl", "cat", "--", settings.service]).stdout
        if f"ConditionPathExists=!{settings.fence}" not in text:
            return (
                f"{settings.service} has no ConditionPathExists=!{settings.fence}, so the fence would not prevent a "
                "manual start"
            )
        return ""

    def raise_fence(self) -> None:
        files.make_dirs(parent(self.settings.fence), mode=0o700)
        files.write_atomic(self.settings.fence, f"{self.settings.run}\n".encode(), mode=0o600)

    def start(self) -> None:
        done = self.run(["systemctl", "start", "--no-block", "--", self.settings.service], timeout=30)
        if done.rc != 0:
            raise NodeError(f"systemctl start {self.settings.service} failed: {done.stderr.strip() or done.rc}")

    def restart(self) -> None:
        """Restart the unit without waiting for it, and reset systemd's count of automatic restarts."""
        systemd.reset_failed(self.settings.service, run=self.run)
        done = self.run(["systemctl", "restart", "--no-block", "--", self.settings.service], timeout=30)
        if done.rc != 0:
            raise NodeError(f"systemctl restart {self.settings.service} failed: {done.stderr.strip() or done.rc}")

    # -- the log

    def remember_start(self) -> None:
        """Store the unit's invocation ID, by which ``log`` finds its lines after the stop."""
        self._invocation = self.facts().get("InvocationID", "")

    def log(self, lines: int = 40) -> list[str]:
        """Return the newest log lines of the invocation that ``remember_start`` stored.

        Each call rereads the journal, because ``journalctl --follow`` delivers new lines up to 250 ms late.
        """
        done = systemd.query_journal(f"--lines={lines}", f"_SYSTEMD_INVOCATION_ID={self._invocation}", run=self.run)
        return [COLOUR.sub("", line) for line in done.stdout.splitlines()] if done.rc == 0 and self._invocation else []

    def await_halted(self, limit: float = 1.0) -> list[str]:
        """Return the newest log lines once they include the final line of a clean shutdown; empty on timeout."""
        waited = wait_until(
            self.log, lambda lines: any(HALTED in line for line in lines), timeout=limit, interval=POLL_INTERVAL_S
        )
        return waited.last if waited.ok else []

    # -- stopping

    def stop_proven(self) -> str:
        """Stop the unit and verify that it stopped cleanly. Return the problem, or an empty string."""
        systemd.stop(self.settings.service, timeout=self.settings.stop_limit, run=self.run)
        self.marks["stopped"] = boot_clock()
        facts = self.facts()
        clean = facts.get("Result") == "success" and facts.get("ExecMainStatus") == "0"
        # After an unclean exit, the log must show a clean shutdown. Its last line may arrive after the process exits.
        if not clean and not self.await_halted():
            return (
                f"{self.settings.service} stopped with result {facts.get('Result')} and exit code "
                f"{facts.get('ExecMainStatus')}, and did not log '{HALTED}': its last writes may be missing from the "
                "block store"
            )
        problem = self.stop_problem(facts)
        self.marks["proven"] = boot_clock()
        return problem

    def stop_problem(self, facts: dict[str, str] | None = None) -> str:
        """Return what is still running, the unit or a process that has the store open, or an empty string."""
        facts = facts or self.facts()
        if facts.get("ActiveState") not in systemd.STOPPED_STATES or facts.get("MainPID", "0") != "0":
            return (
                f"{self.settings.service} should be stopped, but is {facts.get('ActiveState')} "
                f"({facts.get('SubState')})"
            )
        processes = holders(self.settings.store_paths)
        if processes:
            return (
                f"the block store in {', '.join(self.settings.store_paths)} is still held open by "
                f"{', '.join(processes)}"
            )
        return ""


def holders(paths: Sequence[str]) -> list[str]:
    """Return the processes that have a file in one of the directories open, as ``pid (command)``."""
    return [_describe_process(str(pid)) for pid in open_files.find_holders(paths)]


def end_holders(paths: Sequence[str], *, spared: str = "") -> list[str]:
    """Kill the processes that have a file in one of the directories open, and return them once none is left.

    Processes of the unit ``spared`` are left running. There is no timeout: the caller must not continue while such a
    process exists.
    """
    killed: dict[str, None] = {}
    while processes := [pid for pid in open_files.find_holders(paths) if read_cgroup(pid).name != spared]:
        for pid in processes:
            with contextlib.suppress(OSError, HaError):  # the process has already exited
                killed[_describe_process(str(pid))] = None
                os.kill(pid, signal.SIGKILL)
        time.sleep(POLL_INTERVAL_S)
    return list(killed)


class _Listener(t.NamedTuple):
    """A process that has a listening socket open: its account, and the unit or container that it runs in.

    ``opened_by``: the account that opened the socket, which may have passed it to this process. ``same_version``:
    whether the socket has the requested IP version.
    """

    pid: int
    uid: int
    unit: str
    is_container: bool
    opened_by: int
    same_version: bool

    def __str__(self) -> str:
        return f"{_describe_process(str(self.pid))} of {self.unit}"


def free_the_ports(settings: Settings, *, run: Runner = _run) -> list[dict[str, t.Any]]:
    """Kill the processes that have taken the stopped node's addresses in the meantime (see ``end_listeners``)."""
    taken_addresses = [address for address in (*settings.listen, settings.raft_address) if not _is_free(address)]
    if not taken_addresses or systemd.active_state(settings.service, run=run) not in systemd.STOPPED_STATES:
        return []
    return [process for address in taken_addresses for process in end_listeners(address, settings, run=run)]


def end_listeners(address: str, settings: Settings | None = None, *, run: Runner = _run) -> list[dict[str, t.Any]]:
    """Kill the other processes of the node's account or unit that occupy ``host:port``, and return them.

    Without ``settings``, the account that opened the socket counts as the node's. Processes of another service, a
    container or another account are left running, as is a service on the same port at another address of this host.
    """
    account_uid = _account_uid(settings, run) if settings else None
    killed: list[dict[str, t.Any]] = []
    # A listener on all IPv6 addresses may leave IPv4 free, so start with those of the address's own IP version.
    for same_version in (True, False):
        for listener in [] if _is_free(address) else _find_listeners(address):
            if listener.same_version is not same_version:
                continue
            is_of_account = listener.uid == (listener.opened_by if account_uid is None else account_uid)
            is_of_unit = settings is not None and listener.unit == settings.service and not listener.is_container
            if not is_of_unit and (not is_of_account or _is_of_a_service(listener, run)):
                sys.stderr.write(f"{address} is in use by {listener}, which was left running; stop it\n")
                continue
            with contextlib.suppress(OSError, HaError):  # the process has already exited
                killed.append({"process": _describe_process(str(listener.pid)), "user": listener.uid})
                os.kill(listener.pid, signal.SIGKILL)
        deadline = boot_clock() + 1
        while killed and not _is_free(address) and boot_clock() < deadline:
            time.sleep(POLL_INTERVAL_S)
    return killed


def _account_uid(settings: Settings, run: Runner) -> int:
    """Return the UID of the node's unit. A unit without ``User=`` runs as root, like this process."""
    user = systemd.show(settings.service, ["User"], run=run).get("User", "")
    return int(user) if user.isdigit() else account(user, None, may_be_missing=True).uid


def _is_of_a_service(listener: _Listener, run: Runner) -> bool:
    """Return whether a container or another unit runs this process. A cron job has a different account than cron."""
    if listener.pid == 1:
        return True  # a socket unit; systemd has the node's account if the node runs as root
    if listener.is_container or not listener.unit.endswith(".service"):
        return listener.is_container
    main_pid = systemd.read_main_pid(listener.unit, run=run)
    try:
        return os.stat(f"/proc/{main_pid}").st_uid == listener.uid
    except OSError:
        return True


def _find_listeners(address: str) -> list[_Listener]:
    """Return the processes, except this one, with a socket that occupies ``host:port``."""
    host, port = _split_address(address)
    listeners = []
    for sock in tcp_sockets():
        if sock.state != LISTEN or sock.port != port:
            continue
        if sock.ip == host or sock.ip.is_unspecified or host.is_unspecified:
            for pid, _inode in find_socket_holders([sock.inode]):
                if pid == os.getpid():
                    continue
                with contextlib.suppress(OSError):  # the process has exited
                    listeners.append(_read_listener(pid, sock, same_version=sock.ip.version == host.version))
    return listeners


def _read_listener(pid: int, sock: TcpSocket, *, same_version: bool) -> _Listener:
    cgroup = read_cgroup(pid)
    # Only a container has its own PID namespace.
    is_container = bool(cgroup.container_id) or os.readlink(f"/proc/{pid}/ns/pid") != os.readlink("/proc/self/ns/pid")
    return _Listener(pid, os.stat(f"/proc/{pid}").st_uid, cgroup.name, is_container, sock.uid, same_version)


def _is_free(address: str) -> bool:
    """Return whether a process could listen on ``host:port`` now."""
    host, port = _split_address(address)
    with socket.socket(socket.AF_INET6 if host.version == 6 else socket.AF_INET) as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind((str(host), port))
        except OSError as exc:
            return exc.errno != errno.EADDRINUSE
    return True


def _split_address(address: str) -> tuple[ipaddress.IPv4Address | ipaddress.IPv6Address, int]:
    host, _colon, port = address.rpartition(":")
    return ipaddress.ip_address(host.strip("[]")), int(port)


def _describe_process(pid: str) -> str:
    name = read_entry(pid, "comm") or "?"
    return f"{pid} ({name.strip()})"
