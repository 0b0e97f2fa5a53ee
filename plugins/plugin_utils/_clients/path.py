# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The client path as a whole: what each host is asked to do, its checks, and its description in the plan."""

from __future__ import annotations

import typing as t
from collections.abc import Collection, Iterator, Mapping
from urllib.parse import urlsplit

from ...module_utils._proxy.client_proxy import is_key_replacement_due
from ...module_utils._system.errors import HaError
from ...module_utils._types.host_facts import PortProbe
from .._findings.finding import BLOCK, WARN, Finding, declare_rule, format_table, is_blocked, merge_equal
from .._run.chain import Endpoint
from .._run.client_unit import find_client_unit
from .._run.registered import Result
from .._run.run import Run
from .balancers import check_balancers, describe_balancers
from .hosts import MANUAL, list_parts, read_hosts
from .peers import check_peers, plan_peers, will_be_peered
from .proxy import ProxyPlan, format_port_setting, plan_proxy, reserved_ports
from .rpc_port import find_wanted

FOLLOW_THE_LEADER = (
    "Clients must follow the leader: a follower accepts transactions, but does not include them until it leads."
)
_EXECUTION_CLIENT = "The execution client"
PORT_FILTERED = declare_rule(
    "client-port-filtered",
    BLOCK,
    WARN,
    why="Each member's proxy connects to the client ports and the watch port of all members, and for a port on "
    "loopback to their proxies. Self-repair needs the watch port too. Execution clients connect to each other's "
    "P2P port; that one is only a warning.",
    evidence="a TCP connection from each member to every other one.",
    remedy="open that port between the members in all firewalls",
)
WATCH_PORT_IN_USE = declare_rule(
    "watch-port-in-use",
    BLOCK,
    why="The watch service listens on `evnode_watch_port`, and two chains on one host cannot share that port.",
    evidence="the host's listening sockets.",
    message="Another process listens on TCP port {found}, which the watch service needs",
    remedy="set evnode_watch_port so that it and the next port are free on all members",
)


class ClientPathCheck(t.TypedDict):
    has_proxy: bool
    needs_keys: bool
    replaces_keys: bool
    lines: t.Sequence[str]


def build_request(run: Run) -> dict[str, t.Any]:
    """Return the option ``request`` of the module client_path for the task's host."""
    proxy, peers = plan_proxy(run), plan_peers(run)
    is_unpeerable = peers is not None and "peer" not in read_hosts(run).get(run.host, {})
    return {
        "parts": [part for part in list_parts(run) if not (part == "peers" and is_unpeerable)],
        "client_unit": find_client_unit(run, run.host) or "",
        "reserved_ports": list(reserved_ports(run)),
        "endpoints": [endpoint for endpoint in _endpoints(run, proxy) if endpoint["name"] != run.host],
        "has_cluster": run.chain["state"] != "single",
        "running": proxy.running,
        "proxy": proxy.spec,
        "host": read_hosts(run).get(run.host, {}).get("proxy"),
        "peers": peers,
        "can_route_local": _can_route_local(run),
        "rpc": find_wanted(run),
        "has_admin_to_remove": run.host in proxy.admin_restarts,
    }


def _can_route_local(run: Run) -> bool:
    """As the proxy will. A host on which nothing serves clients yet will be set up like the sequencer's."""
    if will_be_peered(run):
        return False
    hosts = {name: host["proxy"] for name, host in read_hosts(run).items() if "proxy" in host}
    own = hosts.get(run.host)
    model = own if own and own["ports"] is not None else hosts.get(run.sequencer)
    return bool(model and model["local"]["can_route"])


def _list_closed(run: Run) -> list[str]:
    return [name for name, host in read_hosts(run).items() if "proxy" in host and host["proxy"]["is_closed"]]


def _peer_ports(run: Run) -> dict[str, int]:
    peers = plan_peers(run)
    return {name: urlsplit(enode).port or 0 for name, enode in peers["enodes"].items()} if peers else {}


def _proxy_ports(proxy: ProxyPlan, name: str) -> list[int]:
    """Return the ports of a member to which the other members' proxies connect."""
    if not proxy.spec:
        return []
    direct = [port for port in proxy.spec["ports"] if port not in proxy.relayed]
    relay = [proxy.spec["relays"][name]["port"]] if name in proxy.spec["relays"] else []
    return [*direct, *relay, proxy.spec["watch_port"]]


def _list_users(run: Run, proxy: ProxyPlan, peer_ports: Mapping[str, int], name: str) -> dict[int, str]:
    """Return the ports of a member that the others need, each with the program that connects to it."""
    peer_port = peer_ports.get(name) or peer_ports.get(run.sequencer)
    users = {peer_port: _EXECUTION_CLIENT} if peer_port else {}
    if run.settings.get("evnode_self_repair"):
        users[run.settings.get("evnode_watch_port")] = "Self-repair"
    return users | dict.fromkeys(_proxy_ports(proxy, name), "The client proxy")


def _endpoints(run: Run, proxy: ProxyPlan) -> Iterator[Endpoint]:
    peer_ports = _peer_ports(run)
    for name in read_hosts(run):
        for port in _list_users(run, proxy, peer_ports, name):
            yield {"name": name, "address": run.addresses[name], "port": port}


def list_blocked_probes(run: Run, targets: Collection[str]) -> Iterator[tuple[str, PortProbe]]:
    """Yield each probe of one of ``targets`` that has not arrived, with its source.

    A port without a listener refuses a probe that has arrived.
    """
    proxy = plan_proxy(run)
    client_ports = proxy.spec["ports"] if proxy.spec else []
    listening = set(proxy.running) - set(_list_closed(run))
    for name, probes in run.results.parts(Result.CLIENTS_PROBED, lambda each: each["ports"]).items():
        for probe in probes:
            is_listening = probe["peer"] in listening and probe["port"] in client_ports
            has_arrived = probe["state"] == "open" or (probe["state"] == "refused" and not is_listening)
            if probe["peer"] in targets and not has_arrived:
                yield name, probe


def check_client_path(run: Run, future_clients: Collection[str], targets: Collection[str]) -> Iterator[Finding]:
    """Yield the results of preflight. ``targets``: the members for which a failed probe means a firewall."""
    proxy = plan_proxy(run)
    yield from proxy.findings
    yield from _check_watch_port(run)
    yield from check_peers(run, future_clients)
    yield from check_balancers(run)
    peer_ports = _peer_ports(run)
    for name, probe in list_blocked_probes(run, targets):
        target, port = probe["peer"], probe["port"]
        user = _list_users(run, proxy, peer_ports, target).get(port, _EXECUTION_CLIENT)
        severity = WARN if user == _EXECUTION_CLIENT else BLOCK
        found = f"{user} cannot reach TCP port {port} on {target} ({probe['reason']})"
        yield PORT_FILTERED(name, f"a connection to port {port}", found, severity=severity)


def _check_watch_port(run: Run) -> Iterator[Finding]:
    for name, host in read_hosts(run).items():
        if host.get("is_watch_port_taken"):
            port = run.settings.get("evnode_watch_port")
            # Another chain's proxy has the port after its watch port.
            remedy = f"{WATCH_PORT_IN_USE.remedy}, for example to {port + 2}"
            yield WATCH_PORT_IN_USE(name, "a free port", str(port), remedy)


def lacks_haproxy(run: Run) -> bool:
    """Return whether the task's host needs the package."""
    host = read_hosts(run).get(run.host, {}).get("proxy")
    return bool(host and not host["has_haproxy"] and plan_proxy(run).spec)


def require_client_path(run: Run) -> ClientPathCheck:
    """Raise HaError if the proxy must not be set up. Return the warnings that no preflight has shown."""
    proxy = plan_proxy(run)
    findings = merge_equal([*proxy.findings, *_check_watch_port(run), *check_peers(run, run.chain["joining"])])
    if is_blocked(findings):
        raise HaError(f"The client proxy was not changed.\n{format_table(findings)}")
    is_news = bool(findings) and not run.find_result(Result.PREFLIGHT_RESULT)
    return {
        "has_proxy": proxy.spec is not None,
        "needs_keys": bool(proxy.spec and not all(relay["key_digest"] for relay in proxy.spec["relays"].values())),
        "replaces_keys": bool(proxy.spec and is_key_replacement_due(proxy.spec)),
        "lines": format_table(findings).splitlines()[:-1] if is_news else [],
    }


def describe_routing(run: Run, future_clients: Collection[str]) -> str:
    """Return how transactions will reach the leader, for the plan."""
    if run.settings.get("evnode_client_proxy") and not read_hosts(run):
        return "Unknown, because preflight has not read the client ports. The stage clients sets up the proxy."
    proxy, sentences = plan_proxy(run), []
    if spec := proxy.spec:
        sentences.append(
            f"A proxy on every member sends clients of TCP port {', '.join(map(str, spec['ports']))} to the leader, "
            "and holds their requests while no member can take them. Open connections are reset once, and the "
            "application then sees a member as the source of each request."
        )
        if run.chain["joining"]:
            sentences.append("A new host refuses clients until it has its proxy.")
        if proxy.relayed:
            relays = ", ".join(map(str, sorted({relay["port"] for relay in spec["relays"].values()})))
            sentences.append(
                f"Requests for the loopback port {', '.join(map(str, proxy.relayed))} travel between the members' "
                f"proxies on TCP port {relays}, with a key but unencrypted."
            )
    if plan_peers(run) and not any(check_peers(run, future_clients)):
        sentences.append("The execution clients become peers, so each of them passes transactions on to the leader.")
    sentences = sentences or [f"{FOLLOW_THE_LEADER} See {MANUAL}"]
    if run.sequencer_profile["execution"]:
        sentences += _describe_execution_routes(run, proxy)
    return " ".join([*sentences, *describe_rpc_address(run)])


def describe_rpc_address(run: Run) -> Iterator[str]:
    """Yield what the run changes about the RPC port, the execution clients' APIs and the load balancers."""
    wanted, proxy = find_wanted(run), plan_proxy(run)
    if restarts := [name for name in proxy.admin_restarts if name not in run.chain["joining"]]:
        yield (
            f"The admin API is removed from the execution client of {', '.join(restarts)}, with a rolling restart at "
            "the end of the run. The leader transfers leadership first."
        )
    installed = [host["proxy"].get("rpc") for host in read_hosts(run).values() if "proxy" in host]
    if wanted and any(each != wanted for each in installed):
        where = "its evnode_address" if wanted["is_private"] else "all addresses"
        yield f"Each proxy will serve HTTP and WebSockets on TCP port {wanted['port']} of {where}."
    yield from describe_balancers(run)


def _describe_execution_routes(run: Run, proxy: ProxyPlan) -> Iterator[str]:
    is_peered = will_be_peered(run)
    if proxy.spec and is_peered and run.settings.get("evnode_proxy_local_filters"):
        yield "Filters and WebSockets stay with the member that a client calls, so a load balancer must be sticky."
    elif proxy.spec and is_peered:
        yield "Filters and WebSockets end at each leader change. To keep them, set evnode_proxy_local_filters: true."
    elif not is_peered:
        yield "Filters and WebSockets end at each leader change, because the execution clients are not peers."
    ports = ", ".join(map(str, proxy.bypassed))
    setting = format_port_setting({*proxy.bypassed, *(proxy.spec["ports"] if proxy.spec else ())})
    if proxy.bypassed and proxy.spec:
        yield (
            f"TCP port {ports} listens on loopback only, so no proxy protects its clients from a member that is cut "
            f"off or behind. For that, set {setting}."
        )
    elif proxy.bypassed:
        yield (
            f"No proxy is installed, and no member serves clients on other hosts: TCP port {ports} listens on "
            f"loopback only. For a proxy behind your own front end, such as nginx, set {setting}."
        )
    if is_peered and proxy.spec:
        port = read_hosts(run)[run.sequencer]["proxy"]["relay"]["port"]
        yield f"Point nginx and other programs on a member at 127.0.0.1:{port}, or they bypass the proxy."
