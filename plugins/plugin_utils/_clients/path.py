# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The client path as a whole: what each host is asked to do, its checks, and its description in the plan."""

from __future__ import annotations

import typing as t
from collections.abc import Collection, Iterator
from urllib.parse import urlsplit

from ...module_utils._member.client_proxy import is_key_replacement_due
from ...module_utils._system.errors import HaError
from .._findings.finding import BLOCK, WARN, Finding, declare_rule, format_table, is_blocked, merge_equal
from .._run.chain import Endpoint
from .._run.registered import Result
from .._run.run import Run
from .hosts import MANUAL, list_parts, read_hosts
from .peers import check_peers, plan_peers, will_be_peered
from .proxy import PORT_NOT_NAMED, ProxyPlan, format_port_setting, plan_proxy, reserved_ports

FOLLOW_THE_LEADER = (
    "Clients must follow the leader: a follower accepts transactions, but does not include them until it leads."
)
PORT_FILTERED = declare_rule(
    "client-port-filtered",
    BLOCK,
    WARN,
    why="Each member's proxy connects to the client ports and the watch port of all members, and for a port on "
    "loopback to their proxies. Execution clients connect to each other's P2P port; that one is only a warning.",
    evidence="a TCP connection from each member to every other one.",
    remedy="open that port between the members in all firewalls",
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
        "client_unit": run.settings.get("evnode_execution_service").removesuffix(".service"),
        "reserved_ports": list(reserved_ports(run)),
        "endpoints": [endpoint for endpoint in _endpoints(run) if endpoint["name"] != run.host],
        "has_cluster": run.chain["state"] != "single",
        "running": proxy.running,
        "proxy": proxy.spec,
        "host": read_hosts(run).get(run.host, {}).get("proxy"),
        "peers": peers,
        "can_route_local": _can_route_local(run),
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


def _endpoints(run: Run) -> Iterator[Endpoint]:
    proxy, peer_ports = plan_proxy(run), _peer_ports(run)
    for name in read_hosts(run):
        for port in filter(None, [*_proxy_ports(proxy, name), peer_ports.get(name) or peer_ports.get(run.sequencer)]):
            yield {"name": name, "address": run.addresses[name], "port": port}


def check_client_path(run: Run, future_clients: Collection[str]) -> Iterator[Finding]:
    """Yield the results of preflight."""
    proxy = plan_proxy(run)
    yield from proxy.findings
    yield from check_peers(run, future_clients)
    client_ports = proxy.spec["ports"] if proxy.spec else []
    listening = set(proxy.running) - set(_list_closed(run))
    for name, probes in run.results.parts(Result.CLIENTS_PROBED, "ports").items():
        for probe in probes:
            target, port = probe["peer"], probe["port"]
            is_listening = target in listening and port in client_ports
            if probe["state"] == "open" or (probe["state"] == "refused" and not is_listening):
                continue
            user, severity = (
                ("client proxy", BLOCK) if port in _proxy_ports(proxy, target) else ("execution client", WARN)
            )
            found = f"The {user} cannot reach TCP port {port} on {target} ({probe['reason']})"
            yield PORT_FILTERED(name, f"a connection to port {port}", found, severity=severity)


def require_client_path(run: Run) -> ClientPathCheck:
    """Raise HaError if the proxy must not be set up. Return the warnings that no preflight has shown."""
    proxy = plan_proxy(run)
    findings = merge_equal([*proxy.findings, *check_peers(run, run.chain["joining"])])
    if is_blocked(findings):
        raise HaError(f"The client proxy was not changed.\n{format_table(findings)}")
    is_news = bool(findings) and not run.result(Result.PREFLIGHT_RESULT)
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
            "and holds their requests while no member can take them. Open connections are reset once."
        )
        if run.chain["joining"]:
            sentences.append("A new host refuses clients until it has its proxy.")
        if proxy.relayed:
            relays = ", ".join(map(str, sorted({relay["port"] for relay in spec["relays"].values()})))
            sentences.append(
                f"Requests for the loopback port {', '.join(map(str, proxy.relayed))} travel between the members' "
                f"proxies on TCP port {relays}, with a key but unencrypted."
            )
    sentences += [
        f"{finding.message} To prevent that, {finding.remedy}."
        for finding in proxy.findings
        if finding.id == PORT_NOT_NAMED.id
    ]
    if plan_peers(run) and not any(check_peers(run, future_clients)):
        sentences.append("The execution clients become peers, so each of them passes transactions on to the leader.")
    sentences = sentences or [f"{FOLLOW_THE_LEADER} See {MANUAL}"]
    if run.sequencer_profile["execution"]:
        sentences += _describe_execution_routes(run, proxy)
    return " ".join(sentences)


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
