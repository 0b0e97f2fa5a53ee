# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the ports that a client proxy could intercept, on a member that has none."""

from __future__ import annotations

import contextlib
import re
import typing as t
from urllib.parse import urlsplit

from .._node.client_flags import LISTENERS
from .._node.flags import execution_url
from .._proxy import listeners
from .._proxy.client_proxy import are_loopback
from .._system import systemd
from .._system.errors import HaError
from .._system.host_port import host_of, split_address
from .._system.procfs import executable, find_socket_holders, listening_sockets, listening_sockets_of
from . import origin
from .client_unit import kind_of
from .status import StatusQuery, find_addresses
from .unit_command import start_arguments
from .wrapper import node_process


def list_proxy_ports(unit: str, p2p_address: str | None) -> list[int]:
    """Return the plain HTTP ports that other members can reach; none if that is unknown.

    The ports of the node's metrics and profiler are among them, because only the controller parses its settings.
    """
    with contextlib.suppress(HaError, OSError, ValueError):
        node = find_addresses(StatusQuery(unit=unit))
        if not node.rpc_address or not node.raft_address:
            return []
        address = host_of(node.raft_address)
        if url := execution_url(start_arguments(unit)):
            return _list_execution_ports(url, address)
        own = [split_address(each)[1] for each in (node.rpc_address, node.raft_address)]
        own += re.findall(r"/tcp/(\d+)", p2p_address or "")
        pid = systemd.read_main_pid(f"{unit}.service")
        ports = _list_reachable_ports(node_process(pid) or pid, f"{unit}.service", address) if pid else ()
        return [port for port in ports if str(port) not in own and not listeners.find_protocol_problem(address, port)]
    return []


def _list_execution_ports(url: str, address: str) -> list[int]:
    """A run reads the ports only of a geth or reth that runs in a systemd unit."""
    http = urlsplit(url if "//" in url else f"//{url}").port or 0
    for pid, _inode in find_socket_holders(listening_sockets().get(http, ())):
        process = origin.read(pid) if kind_of(executable(pid).reported_path) else None
        if process and process.kind == origin.UNIT:
            ports = _list_reachable_ports(pid, str(process.unit), address)
            return [port for port in ports if port in (http, LISTENERS[1].default)]
    return []


def _list_reachable_ports(pid: int, service: str, address: str) -> t.Iterator[int]:
    """A run leaves out a service with IPAddressDeny=, because the proxy would bypass that filter."""
    state = systemd.show(service, ["IPAddressDeny", "Slice"])
    if not state.get("IPAddressDeny") and state.get("Slice"):
        state = systemd.show(state["Slice"], ["IPAddressDeny"])
    sockets = [] if state.get("IPAddressDeny") else listening_sockets_of(pid)
    for port in sorted({sock.port for sock in sockets}):
        addresses = listeners.list_addresses(port, sockets)
        if not are_loopback(addresses) and not listeners.find_address_problem(addresses, address):
            yield port
