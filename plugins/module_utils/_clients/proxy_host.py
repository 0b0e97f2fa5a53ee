# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Inspect a host for the client proxy: the ports of its service, and what keeps the proxy from running."""

from __future__ import annotations

import re
import typing as t
from urllib.parse import urlsplit

from .._facts.protections import nft_problem
from .._facts.wrapper import node_process
from .._member.member import Member
from .._node.client_flags import LISTENERS
from .._proxy import listeners, proxy_key
from .._proxy.client_proxy import Proxy, are_loopback, config_path, read_proxy, read_routes, socket_unit
from .._system import systemd, tools
from .._system.as_account import user_entry
from .._system.errors import printable
from .._system.files import read_bytes
from .._system.ip_stack import has_ipv6_stack
from .._system.process import run
from .._system.procfs import LISTEN, listening_sockets_of, tcp_sockets
from .._system.service_names import PROXY, WATCH, service_unit
from .._system.trust import user_name
from .._types.clients import ClientPort, LocalPrograms, ProxyHost, RecordedProxy, Relay
from . import nftables_service
from .execution_unit import ExecutionUnit
from .proxy_rules import are_ports_closed, insert_uid

_OLDEST_HAPROXY = (2, 2)
HAS_KEEPALIVE_OPTIONS = (2, 4, 12)


def inspect_host(
    member: Member, client: ExecutionUnit | None, reserved: t.Sequence[int], sample_rules: str
) -> ProxyHost:
    """``reserved``: the ports of ev-node itself, which get no test request."""
    installed = read_proxy(member.unit)
    intercepted = installed.ports if installed else []
    # A new port would refuse clients between the restart and the new rules.
    port = installed.port if installed else int(member.watch_port or 0) + 1
    version = read_haproxy_version() if tools.find("haproxy") else None
    host: ProxyHost = {
        "ports": _list_client_ports(member, client, reserved, intercepted),
        "intercepted": intercepted,
        "is_closed": are_ports_closed(member.unit),
        "relayed": installed.loopback_ports if installed else [],
        "websocket_port": client.port_of(LISTENERS[1]) if client else read_routes(member.unit).websocket_port,
        "relay": read_relay(member.unit, port),
        "local": _inspect_local_programs(member, client, installed),
        "problem": _find_host_problem(member, port, version, sample_rules),
        "recorded": select_recorded(installed),
        "has_ipv6": has_ipv6_stack(),
        "has_haproxy": version is not None,
        "has_old_haproxy": version is not None and version < HAS_KEEPALIVE_OPTIONS,
        "missing_nftables_line": nftables_service.find_missing_line(),
    }
    if installed and installed.rpc:
        host["rpc"] = installed.rpc
    return host


def select_recorded(installed: Proxy | None) -> RecordedProxy:
    if not installed:
        return {"listeners": [], "members": {}, "relays": {}}
    return {"listeners": installed.listeners, "members": installed.members, "relays": installed.relays}


def read_relay(unit: str, port: int) -> Relay:
    return {
        "port": port,
        "key_digest": proxy_key.read_digest(unit),
        "has_old_key": has_old_key(unit),
        "replacement_digests": [proxy_key.digest_key(key) for key in proxy_key.read_replacement(unit) or ()],
    }


def exposes_key(unit: str) -> bool:
    """Return whether the installed configuration loads the key and serves the CLI."""
    config = (read_bytes(config_path(unit)) or b"").decode()
    return "stats socket" in config and proxy_key.key_path(unit) in config


def has_old_key(unit: str) -> bool:
    if exposes_key(unit) or proxy_key.read_replacement(unit):
        return True
    key = proxy_key.read_key(unit)
    return key is not None and proxy_key.is_old(key)


def _list_client_ports(
    member: Member, client: ExecutionUnit | None, reserved: t.Sequence[int], intercepted: t.Sequence[int]
) -> list[ClientPort] | None:
    if member.profile["execution"]:
        pid = client.pid if client else 0
    else:
        pid = systemd.read_main_pid(member.service)
        pid = (node_process(pid) or pid) if pid else 0
    sockets, address = listening_sockets_of(pid) if pid else [], member.me["address"]
    if not sockets:
        return None
    filter_problem = _find_filter_problem(f"{client.unit}.service" if client else member.service)
    ports: list[ClientPort] = []
    for port in sorted({sock.port for sock in sockets} - set(reserved)):
        if client and port not in client.rpc_ports:
            continue
        addresses = listeners.list_addresses(port, sockets)
        is_loopback = are_loopback(addresses)
        problem = None if is_loopback else filter_problem or listeners.find_address_problem(addresses, address)
        # A node that is too busy to respond must not lose its proxy.
        if not problem and not client and port not in intercepted:
            problem = listeners.find_protocol_problem(addresses[0] if is_loopback else address, port)
        ports.append({"port": port, "addresses": addresses, "is_loopback": is_loopback, "problem": problem})
    return ports


def _find_filter_problem(service: str) -> str | None:
    """The proxy's sockets are not in the service's cgroup, nor in its slice."""
    state = systemd.show(service, ["IPAddressDeny", "Slice"])
    unit = service
    if not state.get("IPAddressDeny") and state.get("Slice", "system.slice") not in ("", "system.slice"):
        unit = state["Slice"]
        state = systemd.show(unit, ["IPAddressDeny"])
    if not state.get("IPAddressDeny"):
        return None
    return f"{unit} filters clients with IPAddressDeny=, which the proxy would bypass. Move that filter to the firewall"


def _inspect_local_programs(member: Member, client: ExecutionUnit | None, installed: Proxy | None) -> LocalPrograms:
    """A node must always reach its own execution client, and nftables can recognize it only by its account."""
    execution = member.profile["execution"]
    if not execution:
        return {"can_route": True, "node_uid": None, "exempt": None}
    if client:
        engine_port = client.port_of(LISTENERS[2])
        is_direct = (
            _port_of(execution["eth_url"]) in client.rpc_ports and _port_of(execution["engine_url"]) == engine_port
        )
    else:
        is_direct = bool(installed and installed.routes_local)
    uid = read_fixed_uid(member.service)
    if not is_direct or uid is None:
        reason = "its node has no fixed account" if is_direct else "its node calls that client through another program"
        return {"can_route": False, "node_uid": None, "exempt": f"All programs on it, because {reason},"}
    return {"can_route": True, "node_uid": uid, "exempt": f"Programs that run as {user_name(uid)}, like its node,"}


def _port_of(url: str | None) -> int | None:
    return urlsplit(url if "//" in str(url) else f"//{url}").port if url else None


def read_fixed_uid(service: str) -> int | None:
    state = systemd.show(service, ["User", "DynamicUser"])
    try:
        return None if state.get("DynamicUser") == "yes" else user_entry(state.get("User") or "0").pw_uid
    except KeyError:
        return None


def _find_host_problem(member: Member, port: int, version: tuple[int, ...] | None, sample_rules: str) -> str | None:
    if problem := nft_problem():
        return f"{problem.reason}. To fix it, {problem.remedy}"
    watch = service_unit(WATCH, member.unit)
    if systemd.show(watch, ["UnitFileState"]).get("UnitFileState") in ("disabled", "masked"):
        return f"it needs {watch}, which is turned off. Run 'systemctl enable --now {watch}'"
    units = [socket_unit(member.unit), service_unit(PROXY, member.unit)]
    if _is_taken(["127.0.0.1", member.me["address"]], port, units):
        return f"another process listens on port {port}. Set evnode_watch_port so that it and the next port are free"
    if (result := run(["nft", "--check", "-f", "-"], stdin=insert_uid(sample_rules, member.unit, 0))).rc != 0:
        error = printable(result.stderr.strip().partition("\n")[0])
        return f"nft rejects its rules ({error}). Boot a kernel with nft_tproxy, nft_socket and nft_fib_inet"
    if version is not None and version < _OLDEST_HAPROXY:
        return "its HAProxy is too old. Install version 2.2 or later"
    return None


def is_watch_port_taken(member: Member) -> bool:
    return _is_taken([member.me["address"]], int(member.watch_port or 0), [service_unit(WATCH, member.unit)])


def _is_taken(addresses: t.Collection[str], port: int, own_units: t.Sequence[str]) -> bool:
    sockets = (sock for sock in tcp_sockets() if sock.state == LISTEN and sock.port == port)
    is_listening = any(sock.ip.is_unspecified or str(sock.ip) in addresses for sock in sockets)
    return is_listening and "active" not in map(systemd.active_state, own_units)


def read_haproxy_version() -> tuple[int, ...]:
    found = re.search(r"version (\d+(?:\.\d+)+)", run(["haproxy", "-v"]).stdout)
    return tuple(map(int, found[1].split("."))) if found else ()
