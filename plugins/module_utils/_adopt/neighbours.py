# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out which containers and host processes use the address or the name of a container that is about to move."""

from __future__ import annotations

import contextlib
import typing as t
from collections.abc import Collection, Mapping

from .._system.files import FileError
from .._system.procfs import (
    LISTEN,
    TcpSocket,
    children_of,
    find_socket_holders,
    read_argv,
    status,
    tcp_sockets,
    walk_process_tree,
)
from .._system.trusted_path import TrustedPath, join
from .programs import list_programs

if t.TYPE_CHECKING:
    from .._types.adoption import HostConnection

_PORT_PROXY = "docker-proxy"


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
        commands = [read_argv(each, self._proc) for each in walk_process_tree(pid, self._children)] if pid else []
        variables = dict(item.partition("=")[::2] for item in described["Config"].get("Env") or ())
        extra_hosts = described["HostConfig"].get("ExtraHosts") or ()
        return {
            "connected_ports": sorted(ports & self._ports),
            "variables": {name: value for name, value in variables.items() if self._has_name(value)},
            "arguments": sorted({word for words in commands for word in words if self._has_name(word)}),
            "extra_hosts": sorted(entry.replace("=", ":").partition(":")[0] for entry in extra_hosts),
            "programs": list_programs(described, self._children, self._proc),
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

    def _has_name(self, text: str) -> bool:
        return any(name in text for name in self._names)

    def _list_sockets(self, pid: int) -> list[TcpSocket]:
        with contextlib.suppress(FileError):  # the container has exited
            return list(tcp_sockets(join(self._proc, str(pid))))
        return []
