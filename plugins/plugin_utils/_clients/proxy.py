# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose the ports that the client proxy intercepts. It must neither expose nor cut off anything."""

from __future__ import annotations

import typing as t
from collections.abc import Collection, Iterator, Mapping

from ...module_utils._system.host_port import host_of
from ...module_utils._types.clients import ClientPort, ProxyHost, ProxySpec
from .._findings.finding import ALL, BLOCK, WARN, Finding, declare_rule, is_blocked
from .._findings.typed_command import typed_command
from .._run.addresses import host_and_port
from .._run.run import Run
from .._run.running_nodes import instrumentation_ports
from .hosts import MANUAL, has_adopted_client, precedes_cutover, read_hosts
from .peers import are_all_peered, will_be_peered
from .proxy_hosts import check_hosts
from .rpc_port import find_wanted, plan_rpc, refuse_port

PORT_REFUSED = declare_rule(
    "proxy-port-refused",
    BLOCK,
    WARN,
    why="The client proxy would expose this port, or cut off its clients. It is an error if the port is in "
    "`evnode_proxy_ports` or already intercepted, and before a cutover without peered execution clients. Otherwise "
    "the port is left out.",
    evidence="the listening sockets of the node or its execution client on every member, the `IPAddressDeny=` of "
    "its unit, and the reply of the node's application to an `OPTIONS` request.",
    remedy="make the port listen on every member's evnode_address, or list only the other client ports in "
    "evnode_proxy_ports",
)
NO_PORT = declare_rule(
    "proxy-no-port",
    BLOCK,
    WARN,
    why="Without a port to intercept there is no client proxy, so a follower would accept transactions and not include "
    "them. It is a warning on an existing cluster, and if the execution clients are peers.",
    evidence="as for `proxy-port-refused`.",
    message="The client proxy has no port that it may intercept, so clients have no route to the leader: {found}",
    remedy="fix that, or send clients through a load balancer that checks /leader and set evnode_client_proxy: false; "
    f"see {MANUAL}#external-load-balancer",
)
PORT_NOT_NAMED = declare_rule(
    "proxy-port-not-named",
    BLOCK,
    WARN,
    why="A port that listens on loopback only usually has a front end, such as nginx, whose clients reach a follower "
    "unless the proxy intercepts it. That opens the port to the other members' proxies, so the inventory has to ask "
    "for it, unless the execution client was adopted or the RPC port is in use. "
    "On an existing cluster, it is a warning unless the port is already intercepted.",
    evidence="as for `proxy-port-refused`.",
    message="Clients of TCP port {found}, which listens on loopback only, would reach a follower, and lose their "
    "transactions",
    remedy=f"name the port in evnode_proxy_ports; see {MANUAL}#tls-in-front-of-every-member",
)
_UNUSED = "neither the node's application nor the execution client's JSON-RPC uses it"


class ProxyPlan(t.NamedTuple):
    """``spec`` is None if there must be no proxy. ``running``: the members whose client ports are open.

    ``relayed``: the intercepted ports that listen on loopback only. ``left_out``: further ports that it could take, but
    does not, because evnode_proxy_ports is unset and the installed proxy lacks them. ``bypassed``: the loopback ports
    of peered execution clients that it leaves alone. ``admin_restarts``: see ``RpcPlan``.
    """

    spec: ProxySpec | None = None
    running: t.Sequence[str] = ()
    findings: t.Sequence[Finding] = ()
    relayed: t.Sequence[int] = ()
    left_out: t.Sequence[int] = ()
    bypassed: t.Sequence[int] = ()
    admin_restarts: t.Sequence[str] = ()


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


def format_port_setting(ports: Collection[int]) -> str:
    return f"evnode_proxy_ports: [{', '.join(map(str, sorted(ports)))}]"


def implies_loopback_ports(run: Run) -> bool:
    """Return whether the ports on loopback count as named if evnode_proxy_ports lists none."""
    return find_wanted(run) is not None or has_adopted_client(run)


def plan_proxy(run: Run) -> ProxyPlan:
    hosts = {name: host["proxy"] for name, host in read_hosts(run).items() if "proxy" in host}
    if not hosts or not run.settings.get("evnode_client_proxy"):
        return ProxyPlan()
    is_peered = will_be_peered(run)
    # An action keeps the installed ports, so that it cannot fail because of a default.
    takes_loopback = implies_loopback_ports(run) and not run.settings.postpones_defaults
    chosen = set(run.settings.get("evnode_proxy_ports"))
    ports = _Ports(hosts, chosen, reserved_ports(run), is_peered=is_peered, takes_loopback=takes_loopback)
    left_out = ports.keep_installed() if run.settings.is_unset("evnode_proxy_ports") else []
    findings = list(ports.check(BLOCK if precedes_cutover(run) and not is_peered else WARN))
    # A port that is intercepted or named keeps its place in the plan, so that no error removes a working proxy.
    if not ports.usable and not is_blocked(list(ports.check(WARN))):
        if find_wanted(run):
            remedy = f"name a client port in evnode_proxy_ports, and run {typed_command()}"
            findings.append(refuse_port(run, ALL, "it has no client port to forward to", remedy))
        return ProxyPlan(findings=findings, bypassed=sorted(ports.bypassed))
    # Until the old cluster is rolled back, a member that is being removed may be its leader.
    members = {node_id: host_of(address) for node_id, address in run.chain["taken_out"].items()}
    members = {name: address for name, address in members.items() if address not in run.addresses.values()}
    relayed = sorted(ports.usable & ports.loopback)
    spec: ProxySpec = {
        "ports": sorted(ports.usable),
        "watch_port": run.settings.get("evnode_watch_port"),
        "members": {**members, **run.addresses},
        "is_peered": are_all_peered(run),
        "has_local_filters": are_all_peered(run) and run.settings.get("evnode_proxy_local_filters"),
        "relays": {name: host["relay"] for name, host in hosts.items()} if relayed else {},
    }
    rpc = plan_rpc(run, ports.usable, reserved_ports(run))
    if rpc.port:
        spec["rpc"] = rpc.port
    findings += [*check_hosts(hosts, is_peered=is_peered), *rpc.findings]
    return ProxyPlan(spec, list(ports.listening), findings, relayed, left_out, sorted(ports.bypassed), rpc.restarts)


class _Ports:
    """Sorts the ports that the members serve into those that the proxy takes, and those that it leaves out."""

    def __init__(
        self,
        hosts: Mapping[str, ProxyHost],
        chosen: set[int],
        reserved: Mapping[int, str],
        *,
        is_peered: bool,
        takes_loopback: bool,
    ) -> None:
        self._hosts, self._reserved = hosts, reserved
        self.listening = {
            name: {port["port"]: port for port in host["ports"]}
            for name, host in hosts.items()
            if host["ports"] is not None
        }
        intercepted = {port for host in hosts.values() for port in host["intercepted"]}
        served = {port for ports in self.listening.values() for port in ports}
        self.loopback = {
            port for port in served if all(each["is_loopback"] for each in self._port_by_member(port).values())
        }
        if not self.listening:
            self.loopback = {port for host in hosts.values() for port in host["relayed"]}
        candidates = chosen or (served if self.listening else intercepted)
        # Every execution client passes transactions on, so a front end can keep using its own unless its port is named.
        implied = self.loopback if takes_loopback else set()
        named = chosen or implied or {port for host in hosts.values() for port in host["relayed"]}
        self.bypassed = candidates & self.loopback - named if is_peered else set()
        self._is_needless = bool(candidates) and candidates <= self.bypassed
        self._is_peered, candidates = is_peered, candidates - self.bypassed
        self._required = chosen | intercepted
        self._problems = {port: problem for port in sorted(candidates) if (problem := self._find_problem(port))}
        self._unnamed = (candidates & self.loopback) - chosen - implied - self._problems.keys()
        self.usable = candidates - self._problems.keys() - self._unnamed if self.listening or intercepted else set()

    def keep_installed(self) -> list[int]:
        """Take the ports of the installed proxy instead of the default ones. Return those that this leaves out."""
        installed = {port for host in self._hosts.values() for port in host["intercepted"]}
        # A port that has moved to loopback since was never named.
        named = self._unnamed & {port for host in self._hosts.values() for port in host["relayed"]}
        self.usable |= named
        self._unnamed -= named
        closed = {port for port in installed if self.listening and not self._port_by_member(port)}
        if closed and not self.usable and not self._is_needless:
            self._problems |= dict.fromkeys(sorted(closed), _UNUSED)  # refuse, rather than remove the proxy
        if closed or not installed & self.usable:
            return []  # clients may have moved to another port
        left_out = self.usable - installed
        self.usable -= left_out
        return sorted(left_out)

    def _port_by_member(self, port: int) -> dict[str, ClientPort]:
        return {name: ports[port] for name, ports in self.listening.items() if port in ports}

    def _find_problem(self, port: int) -> str | None:
        if port in self._reserved:
            return f"it is the {self._reserved[port]} port"
        for name, ports in self.listening.items():
            if problem := ports[port]["problem"] if port in ports else _UNUSED:
                return f"on {name}, {problem}"
            if ports[port]["is_loopback"] and port not in self.loopback:
                return f"on {name}, it listens on loopback only, unlike on other members"
            if port in self.loopback and not self._is_peered and not self._hosts[name]["local"]["can_route"]:
                return f"on {name}, it listens on loopback only, where the proxy cannot tell the node from its clients"
        return None

    def check(self, if_unrouted: str) -> Iterator[Finding]:
        """``if_unrouted``: the severity for a port that is left without a proxy, and was not asked for."""
        problems = {port: f"port {port}: {problem}" for port, problem in self._problems.items()}
        if self._unnamed:
            yield PORT_NOT_NAMED(
                ALL,
                "that it is named in evnode_proxy_ports",
                ", ".join(map(str, sorted(self._unnamed))),
                f"add '{format_port_setting(self.usable | self._unnamed)}' to the inventory, without a port that takes "
                f"no transactions; see {MANUAL}#tls-in-front-of-every-member",
                severity=BLOCK if self._unnamed & self._required else if_unrouted,
            )
        elif not self.usable and not self._required & problems.keys():
            silent = "no node or execution client in a systemd unit serves clients"
            if not self._is_needless:
                yield NO_PORT(ALL, "a client port", "; ".join(problems.values()) or silent, severity=if_unrouted)
            return
        for port, problem in problems.items():
            yield PORT_REFUSED(
                ALL,
                "a port for clients",
                f"The client proxy cannot intercept {problem}",
                "remove it from evnode_proxy_ports" if port in self._reserved else "",
                severity=BLOCK if port in self._required else if_unrouted,
            )
