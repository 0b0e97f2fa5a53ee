# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out which containers and host processes use the address or the name of a container that is about to move."""

from __future__ import annotations

import contextlib
import mmap
import os
import typing as t

from .._facts.client_unit import kind_of
from .._node import flags
from .._node.client_flags import IDLE_FLAG
from .._system.files import FileError, read_bytes, read_link
from .._system.procfs import (
    LISTEN,
    TcpSocket,
    children_of,
    credentials,
    executable,
    find_socket_holders,
    listening_sockets_of,
    status,
    tcp_sockets,
    walk_process_tree,
)
from .._system.trusted_path import TrustedPath, join

if t.TYPE_CHECKING:
    from collections.abc import Collection, Mapping

    from .._types.adoption import HostConnection, Program

_PORT_PROXY = "docker-proxy"
_PATH = ("/usr/local/bin", "/usr/bin", "/bin")


class Neighbourhood:
    """``pid`` is the process that moves, and ``names`` are the names and addresses of its container."""

    def __init__(self, pid: int, names: Collection[str], proc: TrustedPath) -> None:
        self._names, self._proc = names, proc
        self._children = children_of(proc)
        self._sockets = list(tcp_sockets(join(proc, str(pid))))
        self._ports = {sock.port for sock in self._sockets if sock.state == LISTEN}

    def read_container(self, described: Mapping[str, t.Any], names: Collection[str]) -> dict[str, t.Any]:
        """Return how a container uses the one that moves. ``described`` is its ``inspect`` output."""
        pid = int(described["State"]["Pid"])
        # The side that has closed a connection remembers it for a minute, so both are read.
        sockets = self._list_sockets(pid)
        # Without a userland proxy, a connection to a published port arrives with the neighbour's own address.
        translated = {sock.port for sock in sockets if sock.state != LISTEN and str(sock.peer_ip) not in self._names}
        ports = {sock.port for sock in self._sockets if str(sock.peer_ip) in names and sock.peer_port not in translated}
        ports |= {sock.peer_port for sock in sockets if str(sock.peer_ip) in self._names}
        commands = {each: self._read_arguments(each) for each in walk_process_tree(pid, self._children)} if pid else {}
        peers = [each for each, words in commands.items() if self._is_peer(each, words)]
        children = {child for each in peers for child in walk_process_tree(each, self._children) if child != each}
        variables = dict(item.partition("=")[::2] for item in described["Config"].get("Env") or ())
        extra_hosts = described["HostConfig"].get("ExtraHosts") or ()
        return {
            "connected_ports": sorted(ports & self._ports),
            "variables": {name: value for name, value in variables.items() if self._has_name(value)},
            "arguments": sorted({word for words in commands.values() for word in words if self._has_name(word)}),
            "extra_hosts": sorted(entry.replace("=", ":").partition(":")[0] for entry in extra_hosts),
            "programs": [self.read_program(each, described) for each in peers if each not in children],
        }

    def read_program(self, pid: int, described: Mapping[str, t.Any]) -> Program:
        """Return what a container needs in order to start a process without its entrypoint."""
        owner = credentials(pid, self._proc)
        is_switched = owner and owner.uid and not described["Config"].get("User")
        directory = read_link(f"{self._proc}/{pid}/cwd") or ""
        path = executable(pid, self._proc).reported_path
        return {
            "path": path,
            "arguments": self._read_arguments(pid)[1:],
            "user": f"{owner.uid}:{owner.gid}" if owner and is_switched else "",
            "directory": "" if directory == (described["Config"].get("WorkingDir") or "/") else directory,
            "has_idle_flag": kind_of(path) is not None and self._binary_contains(pid, IDLE_FLAG),
            "has_curl": all(self._has_command(pid, name) for name in ("sh", "curl")),
        }

    def list_host_connections(self, published: Collection[int]) -> list[HostConnection]:
        """Return the connections that bypass the container's ``published`` ports."""
        sockets = [
            sock
            for sock in tcp_sockets(self._proc)
            if str(sock.peer_ip) in self._names and sock.peer_port in self._ports
        ]
        holders = {inode: pid for pid, inode in find_socket_holders([sock.inode for sock in sockets], self._proc)}
        found = set()
        for sock in sockets:
            name = status(holders[sock.inode], self._proc).get("Name", "") if sock.inode in holders else ""
            # A closed connection has no process, and may have been the engine's own.
            if name != _PORT_PROXY and (name or sock.peer_port not in published):
                found.add((name, sock.peer_port))
        return [{"process": name, "port": port} for name, port in sorted(found)]

    def _has_command(self, pid: int, name: str) -> bool:
        return any(os.path.lexists(f"{self._proc}/{pid}/root{directory}/{name}") for directory in _PATH)

    def _has_name(self, text: str) -> bool:
        return any(name in text for name in self._names)

    def _list_sockets(self, pid: int) -> list[TcpSocket]:
        with contextlib.suppress(FileError):  # the container has exited
            return list(tcp_sockets(join(self._proc, str(pid))))
        return []

    def _read_arguments(self, pid: int) -> list[str]:
        with contextlib.suppress(FileError):
            content = read_bytes(join(self._proc, str(pid), "cmdline")) or b""
            return content.decode("utf-8", "replace").removesuffix("\0").split("\0")
        return []

    def _is_peer(self, pid: int, words: Collection[str]) -> bool:
        """Return whether a process is a node or an execution client. A script that starts one listens nowhere."""
        is_node = any(word.startswith("--") and flags.node_flag_key(word[2:].partition("=")[0]) for word in words)
        is_client = kind_of(executable(pid, self._proc).reported_path) is not None
        return (is_node or is_client) and bool(listening_sockets_of(pid, self._proc))

    def _binary_contains(self, pid: int, text: str) -> bool:
        """The binary is not run: it belongs to the container."""
        with contextlib.suppress(OSError, ValueError), open(f"{self._proc}/{pid}/exe", "rb") as file:
            content = mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ)
            with content:
                return content.find(text.encode()) >= 0
        return False
