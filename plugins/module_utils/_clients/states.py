# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The states of the module ``client_path``. Each function returns the results of the module."""

from __future__ import annotations

import typing as t

from .._facts.port import connect, endpoint_targets
from .._member.member import Member
from .._proxy.client_peers import read_peers
from .._proxy.client_proxy import Routes, is_key_replacement_due, read_proxy
from .._system.errors import HaError
from .._types.clients import ClientHost, PeerSpec, ProxyFiles, ProxyHost, ProxySpec, RpcPort
from . import admin_api, closed_ports, key_replacement, peering, proxy, proxy_host, proxy_rules, rpc_port
from .execution_unit import read_execution_unit


class Request(t.NamedTuple):
    """The options of the module. A spec is None if that part has to be absent. ``host``: this host's reading.

    ``can_route_local``: whether the rules can tell the node from other programs, also before its client is installed.
    ``rpc``: the port that is wanted, also while ``proxy`` must not open it.
    ``files`` and ``rules`` are rendered for the states that write them, unless the host has no address to intercept.
    """

    member: Member
    check: bool
    parts: t.Sequence[str]
    client_unit: str
    reserved_ports: t.Sequence[int]
    endpoints: t.Sequence[t.Mapping[str, t.Any]]
    has_cluster: bool
    running: t.Sequence[str]
    proxy: ProxySpec | None
    host: ProxyHost | None
    peers: PeerSpec | None
    can_route_local: bool = False
    rpc: RpcPort | None = None
    has_admin_to_remove: bool = False
    files: ProxyFiles | None = None
    rules: str | None = None
    sample_rules: str = ""


def read_host(request: Request) -> dict[str, t.Any]:
    member, client = request.member, None
    recorded = read_peers(member.unit)
    host: ClientHost = {"enodes": recorded.enodes if recorded else {}}
    host["is_watch_port_taken"] = proxy_host.is_watch_port_taken(member)
    if member.profile["execution"]:
        try:
            client = read_execution_unit(member, request.client_unit)
            host["peer"] = peering.inspect_client(member, client)
        except HaError as exc:
            host["peer_error"] = exc.message
    if "proxy" in request.parts:
        host["proxy"] = proxy_host.inspect_host(member, client, request.reserved_ports, request.sample_rules)
    if request.rpc:
        host["rpc"] = rpc_port.inspect_host(member, client, request.rpc)
    return {"host": host}


def remove_admin(request: Request) -> dict[str, t.Any]:
    client = read_execution_unit(request.member, request.client_unit)
    return {"changes": admin_api.remove_admin(request.member, client, check=request.check)}


def set_peers(request: Request) -> dict[str, t.Any]:
    member, check = request.member, request.check
    if "peers" not in request.parts:
        return {"changes": []}
    if not request.peers:
        return {"changes": peering.remove(member, check=check)}
    client = read_execution_unit(member, request.client_unit)
    return {"changes": peering.configure(member, client, request.peers, check=check)}


def serve_leader(request: Request) -> dict[str, t.Any]:
    from .._services import member_services  # no other state needs it, and it takes a sixth of the imports

    member, check = request.member, request.check
    if member.watch_port or request.has_cluster or read_proxy(member.unit):
        return {"changes": member_services.install_watch(member, check=check)}
    return {"changes": member_services.remove(member, check=check)}


def create_proxy_key(request: Request) -> dict[str, t.Any]:
    member, check, spec = request.member, request.check, request.proxy
    if not spec or not spec["relays"]:
        return {"changes": []}
    changes = proxy.create_key(member, check=check)
    if is_key_replacement_due(spec):
        changes += key_replacement.prepare(member.unit, check=check)
    return {"changes": changes}


def replace_proxy_key(request: Request) -> dict[str, t.Any]:
    member, spec, host = request.member, request.proxy, request.host
    if not spec or not host or not is_key_replacement_due(spec):
        return {"changes": []}
    described = proxy.describe(member, spec, host)
    return {"changes": key_replacement.activate(member, described, request.running, check=request.check)}


def close_ports(request: Request) -> dict[str, t.Any]:
    member, check, spec = request.member, request.check, request.proxy
    if not spec:
        return {"changes": closed_ports.open_ports(member, check=check)}
    changes = closed_ports.close_ports(member, spec["ports"], closes_local=request.can_route_local, check=check)
    return {"changes": changes}


def open_proxy(request: Request) -> dict[str, t.Any]:
    """No client can be cut off here, and the other members' proxies have to reach this host for their test."""
    if not proxy_rules.are_ports_closed(request.member.unit):
        return {"changes": []}
    started = start_proxy(request._replace(running=[]))
    return {"changes": [*started["changes"], *switch_proxy(request)["changes"]]}


def start_proxy(request: Request) -> dict[str, t.Any]:
    spec, host = request.proxy, request.host
    if not spec or not host or not request.files:
        return {"changes": []}
    described = proxy.describe(request.member, spec, host)
    routes = Routes(spec["has_local_filters"], host["websocket_port"])
    changes = proxy.start(request.member, described, routes, request.files, request.running, check=request.check)
    return {"changes": changes}


def test_proxy(request: Request) -> dict[str, t.Any]:
    member, spec, host = request.member, request.proxy, request.host
    if spec and host and not request.check:
        proxy.test(member, proxy.describe(member, spec, host), request.running)
    return {}


def switch_proxy(request: Request) -> dict[str, t.Any]:
    member, check, spec = request.member, request.check, request.proxy
    if not spec:
        return {"changes": proxy.remove(member, check=check)}
    if not request.host:
        raise HaError(f"The client ports of {member.name} have not been read. Run the same command again.")
    if not request.rules:
        return {"changes": []}
    return {"changes": proxy.enable(member, proxy.describe(member, spec, request.host), request.rules, check=check)}


def list_pending(request: Request) -> dict[str, t.Any]:
    steps = (set_peers, create_proxy_key, start_proxy, switch_proxy, replace_proxy_key)
    pending = [change for step in steps for change in step(request._replace(check=True))["changes"]]
    if request.has_admin_to_remove:
        pending.append("restart the execution client without admin")
    return {"pending": pending}


STATES: dict[str, t.Callable[[Request], dict[str, t.Any]]] = {
    "read": read_host,
    "probed": lambda request: {"ports": connect(endpoint_targets(request.endpoints), timeout=2)},
    "inspected": list_pending,
    "peered": set_peers,
    "admin_removed": remove_admin,
    "leader_served": serve_leader,
    "ports_closed": close_ports,
    "proxy_keyed": create_proxy_key,
    "proxy_opened": open_proxy,
    "proxy_started": start_proxy,
    "proxy_tested": test_proxy,
    "proxy_switched": switch_proxy,
    "proxy_rekeyed": replace_proxy_key,
}
