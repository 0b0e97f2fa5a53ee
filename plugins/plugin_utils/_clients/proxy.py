# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose the ports that the client proxy intercepts. It must neither expose nor cut off anything."""

from __future__ import annotations

import typing as t
from collections.abc import Iterator, Mapping

from ...module_utils._system.host_port import host_of
from ...module_utils._types.clients import ProxyHost, ProxySpec
from .._findings.finding import ALL, BLOCK, WARN, Finding, declare_rule
from .._run.addresses import host_and_port
from .._run.run import Run
from .._run.running_nodes import instrumentation_ports
from .hosts import MANUAL, read_hosts
from .peers import are_all_peered

PORT_REFUSED = declare_rule(
    "proxy-port-refused",
    BLOCK,
    WARN,
    why="The client proxy would expose this port, or cut off its clients. It is a warning, and the port is left out, "
    "unless it is in `evnode_proxy_ports` or already intercepted.",
    evidence="the listening sockets of the node or its execution client on every member, and the reply of the node's "
    "application to an `OPTIONS` request.",
    remedy="make the port listen on every member's evnode_address, or list only the other client ports in "
    "evnode_proxy_ports",
)
NO_PORT = declare_rule(
    "proxy-no-port",
    WARN,
    why="Without a port to intercept there is no client proxy, so clients must follow the leader themselves.",
    evidence="as for `proxy-port-refused`.",
    message="The client proxy is not set up, because it found no port that it may intercept: {found}",
    remedy=f"send clients through a load balancer that checks /leader; see {MANUAL}#external-load-balancer",
)
HOST_UNFIT = declare_rule(
    "proxy-host-unfit",
    BLOCK,
    why="The client proxy needs TPROXY in nftables, HAProxy 2.2, the watch service, and two free ports.",
    evidence="`nft --check`, `haproxy -v`, the watch service's unit, and the host's listening sockets.",
    message="The client proxy cannot run on this host: {found}",
    remedy="fix this, or set evnode_client_proxy: false",
)


class ProxyPlan(t.NamedTuple):
    """``spec`` is None if there must be no proxy. ``running``: the members whose client ports are open."""

    spec: ProxySpec | None = None
    running: t.Sequence[str] = ()
    findings: t.Sequence[Finding] = ()


def reserved_ports(run: Run) -> dict[int, str]:
    """Return the ports that are never intercepted, with their purposes."""
    cluster, profile = run.chain["cluster"], run.sequencer_profile
    engine = host_and_port(str((profile["execution"] or {}).get("engine_url") or ""))
    ports = {
        "Raft": cluster["port"],
        "handover": cluster["handover_port"],
        "watch service's": run.settings.get("evnode_watch_port"),
        "Engine API": engine[1] if engine else None,
    }
    reserved = {int(port): purpose for purpose, port in ports.items() if port}
    for each in (profile, *run.profiles.values()):
        reserved |= dict.fromkeys(instrumentation_ports(each["effective"]), "node's metrics or profiler")
        reserved |= {port: f"node's {name.upper()}" for name, port in each["ports"].items() if port}
    return reserved


def plan_proxy(run: Run) -> ProxyPlan:
    hosts = {name: host["proxy"] for name, host in read_hosts(run).items() if "proxy" in host}
    if not hosts or not run.settings.get("evnode_client_proxy"):
        return ProxyPlan()
    listening = {
        name: {port["port"]: port["problem"] for port in host["ports"]}
        for name, host in hosts.items()
        if host["ports"] is not None
    }
    chosen, reserved = set(run.settings.get("evnode_proxy_ports")), reserved_ports(run)
    intercepted = {port for host in hosts.values() for port in host["intercepted"]}
    served = {port for ports in listening.values() for port in ports}
    candidates = chosen or (served if listening else intercepted)
    problems = {
        port: f"port {port}: {problem}"
        for port in sorted(candidates)
        if (problem := f"it is the {reserved[port]} port" if port in reserved else _find_problem(port, listening))
    }
    ports, required = sorted(candidates - problems.keys()), chosen | intercepted
    if not listening and not intercepted:
        ports = []
    if not ports and not required & problems.keys():
        silent = "no node or execution client in a systemd unit serves clients"
        return ProxyPlan(findings=[NO_PORT(ALL, "a client port", "; ".join(problems.values()) or silent)])
    findings = [
        PORT_REFUSED(
            ALL,
            "a port for clients",
            f"The client proxy cannot intercept {problem}",
            "remove it from evnode_proxy_ports" if port in reserved else "",
            severity=BLOCK if port in required else WARN,
        )
        for port, problem in problems.items()
    ]
    # Until the old cluster is rolled back, a member that is being removed may be its leader.
    members = {node_id: host_of(address) for node_id, address in run.chain["taken_out"].items()}
    members = {name: address for name, address in members.items() if address not in run.addresses.values()}
    spec: ProxySpec = {
        "ports": ports,
        "watch_port": run.settings.get("evnode_watch_port"),
        "members": {**members, **run.addresses},
        "is_peered": are_all_peered(run),
    }
    return ProxyPlan(spec, list(listening), [*findings, *_check_hosts(hosts)])


def _find_problem(port: int, listening: Mapping[str, Mapping[int, str | None]]) -> str | None:
    for name, ports in listening.items():
        if problem := ports.get(port, "neither the node's application nor the execution client's JSON-RPC uses it"):
            return f"on {name}, {problem}"
    return None


def _check_hosts(hosts: Mapping[str, ProxyHost]) -> Iterator[Finding]:
    for name, host in hosts.items():
        if host["problem"]:
            yield HOST_UNFIT(name, "a host that can run the proxy", host["problem"])
