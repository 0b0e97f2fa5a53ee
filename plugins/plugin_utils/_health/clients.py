# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Report whether transactions reach the leader: through the proxies, and between the execution clients."""

from __future__ import annotations

import typing as t
from collections.abc import Iterator, Mapping
from urllib.parse import urlsplit

from ...module_utils._system.service_names import PROXY, PROXY_RULES, service_unit
from ...module_utils._types.clients import PeerStatus, ProxyStatus
from ...module_utils._types.mode import Mode
from ...module_utils._types.status import Status
from .._clients.hosts import MANUAL
from .._clients.path import FOLLOW_THE_LEADER
from .._clients.proxy import format_port_setting, plan_proxy
from .._clients.rpc_port import find_wanted
from .._findings.finding import ALL, DEGRADED, NOTICE, Finding
from .._findings.typed_command import typed_command
from .._run.addresses import host_and_port
from .._run.run import Run
from .._run.running_nodes import instrumentation_ports, list_moved
from . import catalog
from .installed import lacks_proxy


def proxies_of(statuses: Mapping[str, Status]) -> dict[str, ProxyStatus]:
    return {name: proxy for name, each in statuses.items() if "clients" in each and (proxy := each["clients"]["proxy"])}


def peers_of(statuses: Mapping[str, Status]) -> dict[str, PeerStatus]:
    return {name: peers for name, each in statuses.items() if "clients" in each and (peers := each["clients"]["peers"])}


def list_running(statuses: Mapping[str, Status]) -> list[str]:
    """A member that is down or has lost its address has a finding of its own, so the path to it is not reported."""
    moved = list_moved(statuses)
    return [
        name
        for name, each in statuses.items()
        if each["height"] is not None and "execution" not in each["reasons"] and name not in moved
    ]


def client_reasons(run: Run, statuses: Mapping[str, Status], producer: str | None) -> Iterator[Finding]:
    running = list_running(statuses)
    members = [name for name in running if statuses[name]["mode"] == Mode.RAFT and "clients" in statuses[name]]
    proxies, peers = proxies_of(statuses), peers_of(statuses)
    if producer and statuses[producer]["mode"] == Mode.ABSENT:
        proxies = {}  # an adoption is undone, so clients reach the container, and only the uninstall is left
    for name, status in statuses.items():
        if why := status["reasons"].get("clients") or status["reasons"].get("reach"):
            message = f"Its client proxy and its connections to other members could not be checked: {why}."
            yield catalog.CLIENT_PATH_UNKNOWN(name, message)
    yield from _check_proxies(run, proxies, members, running, producer)
    yield from _check_rpc_port(run, proxies, members)
    # A new host refuses connections until it has its proxy.
    routed = [name for name in running if name in proxies or statuses[name]["mode"] != Mode.FOLLOWER]
    yield from _check_routes(proxies, routed, producer)
    yield from _check_peers(run, {name: peers[name] for name in members if name in peers})
    if not all(name in peers for name in members):
        yield from _check_unpeered_route(run, statuses, members)


def _check_rpc_port(run: Run, proxies: Mapping[str, ProxyStatus], members: t.Sequence[str]) -> Iterator[Finding]:
    for name, proxy in proxies.items():
        if ports := proxy.get("admin_ports"):
            message = (
                f"Its execution client serves the admin API on TCP port {', '.join(map(str, ports))}, so everyone who "
                f"reaches the RPC port {proxy.get('rpc_port')} can change its peers."
            )
            yield catalog.RPC_PORT_EXPOSES_ADMIN(name, message, f"Run {typed_command()}", command="migrate")
    port = run.settings.get("evnode_rpc_port")
    if port and (closed := [name for name in members if name not in proxies or proxies[name].get("rpc_port") != port]):
        message = f"The RPC port {port} is not open on {', '.join(closed)}."
        yield catalog.RPC_PORT_CLOSED(ALL, message, f"Run {typed_command()}", command="migrate")


def _check_unpeered_route(run: Run, statuses: Mapping[str, Status], members: t.Sequence[str]) -> Iterator[Finding]:
    """Without peered execution clients, only the proxy or a load balancer takes a transaction to the leader."""
    chain, wants_proxy = run.find_chain(), run.settings.wanted("evnode_client_proxy")
    unnamed = list(_check_loopback_ports(run, statuses, members)) if wants_proxy else []
    yield from unnamed
    if proxies_of(statuses) or unnamed or lacks_proxy(run, statuses):
        return
    if wants_proxy:
        remedy = (
            "No port was found that the client proxy may intercept. If your load balancer sends clients to the leader "
            f"({MANUAL}#external-load-balancer), add 'evnode_client_proxy: false' to the inventory. "
            f"For the reason, run {typed_command('preflight')}"
        )
        yield catalog.CLIENTS_NOT_ROUTED(ALL, FOLLOW_THE_LEADER, remedy, command="preflight")
    elif chain and chain["state"] == "single":
        remedy = f"Send them there with a load balancer. See {MANUAL}#external-load-balancer"
        yield catalog.CLIENTS_NOT_ROUTED(ALL, FOLLOW_THE_LEADER, remedy, severity=NOTICE)


def shows_migration(run: Run) -> bool:
    """Return whether this run plans or performs the migration of a single sequencer."""
    chain = run.find_chain()
    is_selected = run.tags.selects_all or run.tags.selected & {"plan", "cutover"}
    return bool(chain and chain["state"] == "single" and is_selected)


def address_reasons(run: Run, statuses: Mapping[str, Status], _producer: str | None) -> Iterator[Finding]:
    """Report a chain whose members will have no port for clients."""
    profile, status = run.find_sequencer_profile(), statuses.get(run.sequencer)
    if not shows_migration(run) or not profile or not profile["execution"] or not status or not status.get("clients"):
        return
    if find_wanted(run):
        return
    ports, proxy = status["clients"]["loopback_ports"], plan_proxy(run)
    url = host_and_port(profile["execution"]["eth_url"] or "")
    if not url or url[1] not in ports or proxy.findings:
        return  # those findings have the same remedy
    message = (
        "No member serves clients on other hosts, because the execution client listens on loopback only "
        f"(TCP port {', '.join(map(str, ports))})."
    )
    settings = "a host to the group evnode_load_balancers, or 'evnode_rpc_port: 8080'"
    if not run.settings.wanted("evnode_client_proxy"):
        settings += ", and 'evnode_client_proxy: true'"
    remedy = f"Serve them from full nodes on two hosts (docs/migrate/full-nodes.md). Or add {settings} ({MANUAL})."
    command = None
    if status["mode"] == Mode.RAFT:
        command = "migrate"
        remedy += f" Then run {typed_command()}"
    yield catalog.NO_CLIENT_ADDRESS(ALL, message, remedy, command=command)


def _check_proxies(
    run: Run,
    proxies: Mapping[str, ProxyStatus],
    members: t.Sequence[str],
    running: t.Sequence[str],
    producer: str | None,
) -> Iterator[Finding]:
    for name, proxy in proxies.items():
        if proxy["is_outdated"]:
            continue
        if proxy["error"]:
            message = f"Its client proxy is not working: {proxy['error']}."
            if name == producer:
                message += " It produces the blocks, so the clients of the other members can fail too."
            remedy = f"Run {typed_command('repair')}{_describe_start(run, name)}"
            yield catalog.CLIENT_PROXY(name, message, remedy, command="repair")
        elif unknown := [member for member in members if member not in proxy["unreached"]]:
            yield catalog.CLIENT_PROXY(name, f"Its client proxy does not know {', '.join(unknown)}.")
        elif proxy["moved"] and name in running:
            message = (
                f"Its TCP port {', '.join(map(str, proxy['moved']))} no longer listens on the addresses that the "
                "client proxy intercepts. The proxy may expose the port, or let clients reach a follower."
            )
            yield catalog.CLIENT_PROXY(name, message)
    if outdated := [name for name, proxy in proxies.items() if proxy["is_outdated"]]:
        message = (
            f"The client proxy of {', '.join(outdated)} is outdated. Programs and containers on a member, "
            "such as nginx, bypass it."
        )
        yield catalog.CLIENT_PROXY_OUTDATED(ALL, message)
    if exposed := [name for name, proxy in proxies.items() if proxy["has_open_cli"]]:
        message = (
            f"The client proxy of {', '.join(exposed)} is outdated. Every local account can change its "
            "access lists, and read its key for loopback ports if it has one."
        )
        yield catalog.CLIENT_PROXY_EXPOSED(ALL, message)
    elif admitting := [name for name, proxy in proxies.items() if proxy["admits_old_key"]]:
        message = (
            f"The client proxy of {', '.join(admitting)} still admits old keys, which every local account could read."
        )
        yield catalog.CLIENT_PROXY_EXPOSED(ALL, message)
    for name in members if proxies else ():
        if name not in proxies:
            message = f"{name} has no client proxy, unlike other members. Its clients do not reach the leader."
            yield catalog.CLIENT_PROXY(name, message)


def _describe_start(run: Run, name: str) -> str:
    unit = str(run.settings.get("evnode_service")).removesuffix(".service")
    units = f"{service_unit(PROXY, unit)} {service_unit(PROXY_RULES, unit)}"
    return f", or 'systemctl start {units}' on {name} if they were only stopped"


def _check_routes(
    proxies: Mapping[str, ProxyStatus], running: t.Sequence[str], producer: str | None
) -> Iterator[Finding]:
    # The other proxies cannot reach a member whose own proxy is broken, which has its finding.
    broken = [name for name, proxy in proxies.items() if proxy["error"] or proxy["moved"]]
    proxies = {name: proxy for name, proxy in proxies.items() if not proxy["error"]}
    for target in (name for name in running if name not in broken):
        unreached = {name: ports for name, proxy in proxies.items() if (ports := proxy["unreached"].get(target))}
        if unreached:
            numbers = sorted({port for ports in unreached.values() for port in ports})
            effect = (
                "It produces the blocks, so their clients fail" if target == producer else "Clients fail if it leads"
            )
            message = (
                f"The client proxy of {', '.join(unreached)} cannot reach its TCP port "
                f"{', '.join(map(str, numbers))}. {effect}."
            )
            needs_watch = any(proxy["watch_port"] in numbers for proxy in proxies.values())
            service = "watch service (evnode-watch-*.service)" if needs_watch else "node or execution client"
            remedy = (
                f"Check that its {service} listens there, and that the firewalls admit the members without a limit on "
                f"connections per source. If you have replaced a member, run {typed_command('repair')}"
            )
            yield catalog.CLIENT_PROXY(target, message, remedy, command="repair")
    for name, proxy in proxies.items():
        if producer and proxy["unreached"].get(producer) == [] and list(proxy["leaders"]) != [producer]:
            targets = " and ".join(proxy["leaders"]) or "no member"
            message = f"Its client proxy sends requests to {targets}, but {producer} produces the blocks."
            remedy = f"Unless the leader has just changed, check /leader on port {proxy['watch_port']} of each member."
            yield catalog.CLIENT_PROXY(name, message, remedy)


def _check_loopback_ports(run: Run, statuses: Mapping[str, Status], members: t.Sequence[str]) -> Iterator[Finding]:
    """An inventory that lists other ports has left this one out on purpose, presumably."""
    intercepted = {port for proxy in proxies_of(statuses).values() for port in proxy["ports"]}
    unrouted = {port for name in members for port in _list_loopback_ports(statuses[name])} - intercepted
    chosen = set(run.settings.get("evnode_proxy_ports"))
    if not unrouted:
        return
    message = (
        f"TCP port {', '.join(map(str, sorted(unrouted)))} listens on loopback only, and the client proxy does not "
        "intercept it. Transactions that a front end such as nginx sends there on a follower are in no block."
    )
    # A repair installs no proxy that the inventory does not name.
    command = "repair" if intercepted else "migrate"
    remedy = f"Run {typed_command('repair') if intercepted else typed_command()}"
    if not unrouted <= chosen:
        setting = format_port_setting(intercepted | unrouted)
        remedy = f"Add '{setting}' to the inventory, without a port that takes no transactions. {remedy}"
    severity = NOTICE if chosen and not chosen & unrouted else DEGRADED
    yield catalog.CLIENT_PORT_NOT_ROUTED(ALL, message, remedy, severity=severity, command=command)


def _list_loopback_ports(status: Status) -> set[int]:
    """Leave out the ports of ev-node itself. A profile that could not be read has a finding of its own."""
    if not (profile := status.get("profile")):
        return set()
    return set(status["clients"]["loopback_ports"]) - {
        *profile["ports"].values(),
        *instrumentation_ports(profile["effective"]),
    }


def _check_peers(run: Run, peers: Mapping[str, PeerStatus]) -> Iterator[Finding]:
    """Report each missing connection once, at the client that lacks the most."""
    missing = {
        name: [other for other in peers if other != name and not are_connected(peers, name, other)] for name in peers
    }
    reported: set[str] = set()
    for name in sorted(missing, key=lambda name: (-len(missing[name]), not peers[name]["advice"])):
        others = [other for other in missing[name] if other not in reported]
        if not others:
            continue
        reported.add(name)
        ports = {urlsplit(enode).port for each, enode in peers[name]["enodes"].items() if each in (name, *others)}
        numbers = ", ".join(sorted(map(str, ports)))
        remedy = f"It redials within a minute. Otherwise open the P2P port (TCP {numbers}) between these members"
        command = None
        if any(peers[each]["needs_restart"] for each in (name, *others)):
            command = "restart"
            remedy = f"Run {typed_command(command)}"
        elif advice := peers[name]["advice"]:
            command = "restart"
            remedy = (
                f"After a restart, its peers redial within a minute. Otherwise, on {name}, {advice}, and restart that "
                f"client. Then run {typed_command(command)}"
            )
        message = (
            f"Its execution client is not a peer of {', '.join(others)}, so transactions may not reach the leader."
        )
        yield catalog.EXECUTION_PEERS(name, message, remedy, command=command)


def are_connected(peers: Mapping[str, PeerStatus], one: str, other: str) -> bool:
    return other in peers[one]["connected"] or one in peers[other]["connected"]


def describe_client_path(statuses: Mapping[str, Status]) -> list[str]:
    """Return the lines below the status table."""
    working = {name: proxy for name, proxy in proxies_of(statuses).items() if proxy["leaders"] and not proxy["error"]}
    ports = ", ".join(map(str, sorted({port for proxy in working.values() for port in proxy["ports"]})))
    enodes = {name: enode for peers in peers_of(statuses).values() for name, enode in peers["enodes"].items()}
    rpc_ports = {name: port for name, proxy in working.items() if (port := proxy.get("rpc_port"))}
    numbers = ", ".join(map(str, sorted(set(rpc_ports.values()))))
    return [
        *([f"Client proxy: TCP port {ports} on {', '.join(working)}"] if working else []),
        *([f"RPC port: {numbers} on {', '.join(rpc_ports)}"] if rpc_ports else []),
        *([f"Peers for the execution clients of other full nodes: {','.join(enodes.values())}"] if enodes else []),
    ]
