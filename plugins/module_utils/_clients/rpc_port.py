# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Inspect a host for the port at which its proxy serves other hosts."""

from __future__ import annotations

from .._member.member import Member
from .._proxy.client_proxy import socket_unit
from .._system import files, systemd
from .._system.host_firewall import find_firewall
from .._system.host_port import join_address
from .._system.procfs import LISTEN, tcp_sockets
from .._system.trusted_path import join
from .._types.clients import RpcHost, RpcPort
from .admin_api import inspect_admin
from .execution_unit import ExecutionUnit


def inspect_host(member: Member, client: ExecutionUnit | None, rpc: RpcPort) -> RpcHost:
    return {
        "is_taken": _is_taken(member, rpc),
        "firewall": find_firewall(),
        "admin": inspect_admin(member, client) if client else None,
    }


def _is_taken(member: Member, rpc: RpcPort) -> bool:
    """The proxy's own sockets are read from their unit, because an interrupted run has not recorded them."""
    listening = [
        join_address(str(sock.ip), sock.port)
        for sock in tcp_sockets()
        if sock.state == LISTEN and sock.port == rpc["port"]
        if not rpc["is_private"] or sock.ip.is_unspecified or str(sock.ip) == member.me["address"]
    ]
    sockets = socket_unit(member.unit)
    if not listening or systemd.active_state(sockets) != "active":
        return bool(listening)
    own = (files.read_bytes(join(member.unit_dir, sockets)) or b"").decode().splitlines()
    return any(f"ListenStream={address}" not in own for address in listening)
