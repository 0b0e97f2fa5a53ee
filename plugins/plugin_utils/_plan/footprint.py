# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rows of a plan that list what the run leaves on the hosts, and which ports the operator has to open."""

from __future__ import annotations

import typing as t
from collections.abc import Mapping, Sequence
from urllib.parse import urlsplit

from ...module_utils._proxy.client_proxy import proxy_user
from ...module_utils._system.service_names import (
    DA_MONITOR,
    DRAIN,
    GONE_PEERS,
    GUARD,
    PROXY,
    PROXY_RULES,
    REPAIR,
    WATCH,
    watch_user,
)
from ...module_utils._types.profile import Profile
from .._clients.hosts import read_hosts
from .._clients.peers import plan_peers
from .._clients.proxy import plan_proxy
from .._clients.rpc_port import find_wanted
from .._preflight.tools import list_packages
from .._run.run import Run


class Footprint(t.TypedDict):
    """``proxy_ports``: the intercepted ports. ``relayed``: those of them that listen on loopback only.

    ``own_ports``: the ports of the proxies themselves. ``packages``: those that the run installs, by host.
    ``peer_ports``: the P2P ports of the execution clients, if they become peers.
    """

    raft_ports: Sequence[int]
    has_raft_firewall: bool
    has_self_repair: bool
    watch_port: int
    proxy_ports: Sequence[int]
    relayed: Sequence[int]
    own_ports: Sequence[int]
    packages: Mapping[str, Sequence[str]]
    peer_ports: Sequence[int]
    rpc_port: int


def read_footprint(run: Run) -> Footprint:
    cluster, proxy = run.chain["cluster"], plan_proxy(run)
    hosts = {name: host["proxy"] for name, host in read_hosts(run).items() if proxy.spec and "proxy" in host}
    packages = list_packages(run)
    for name, host in hosts.items():
        if not host["has_haproxy"]:
            packages[name] = sorted([*packages.get(name, ()), "haproxy"])
    return {
        "raft_ports": sorted((cluster["port"], cluster["handover_port"])),
        "has_raft_firewall": run.settings.get("evnode_close_raft_ports"),
        "has_self_repair": run.settings.get("evnode_self_repair"),
        "watch_port": run.settings.get("evnode_watch_port"),
        "proxy_ports": proxy.spec["ports"] if proxy.spec else [],
        "relayed": proxy.relayed,
        "rpc_port": rpc["port"] if (rpc := find_wanted(run)) else 0,
        "own_ports": sorted({host["relay"]["port"] for host in hosts.values()}),
        "packages": packages,
        "peer_ports": _list_peer_ports(run),
    }


def _list_peer_ports(run: Run) -> list[int]:
    """A client that the run installs gets the sequencer's port."""
    peers = plan_peers(run)
    enodes = peers["enodes"].values() if peers else ()
    return sorted({port for enode in enodes if (port := urlsplit(enode).port)})


def describe_footprint(profile: Profile, footprint: Footprint, raft_port: int) -> dict[str, str]:
    """Return the rows by label. One that does not apply is empty."""
    accounts = [watch_user(profile["unit"]), *([proxy_user(profile["unit"])] if footprint["proxy_ports"] else [])]
    return {
        "Services": _describe_services(profile["unit"], footprint),
        "Packages": describe_packages(footprint["packages"]),
        "Accounts": f"{' and '.join(accounts)} on every member",
        "Firewall": _describe_firewall(footprint, raft_port),
        "Ports to open": _describe_ports(profile, footprint),
    }


def describe_packages(packages: Mapping[str, Sequence[str]]) -> str:
    """Return the packages that each host gets, empty if there are none."""
    hosts: dict[str, list[str]] = {}
    for name, names in sorted(packages.items()):
        hosts.setdefault(_join(names), []).append(name)
    text = "; ".join(f"{listed} on {_join(names)}" for listed, names in hosts.items())
    if any("haproxy" in names for names in packages.values()):
        return f"{text}. HAProxy comes with its own account and haproxy.service"
    return text


def _describe_services(unit: str, footprint: Footprint) -> str:
    repair = "DA monitor, restarts the node for self-repair" if footprint["has_self_repair"] else "DA monitor"
    services = [
        f"{GUARD} (kills a leader that would double-sign)",
        f"{WATCH} and {GONE_PEERS} (failover)",
        f"{DRAIN} (drains a leader that is stopped by hand)",
        f"{DA_MONITOR} and {REPAIR} ({repair})",
    ]
    if footprint["has_raft_firewall"]:
        services.append("raft-port (firewall)")
    if footprint["proxy_ports"]:
        services.append(f"{PROXY} and {PROXY_RULES} (HAProxy)")
    return f"on every member, as evnode-NAME-{unit}: {', '.join(services)}. See docs/reference/files.md"


def _describe_firewall(footprint: Footprint, raft_port: int) -> str:
    sentences = []
    if footprint["has_raft_firewall"]:
        sentences.append(f"The nftables tables evnode_raft_* let only members reach port {raft_port}.")
    if footprint["proxy_ports"]:
        sentences.append(
            f"The table evnode_proxy_* redirects port {_join(footprint['proxy_ports'])} to the proxy on port "
            f"{_join(footprint['own_ports'])}. A drop-in for nftables.service keeps it loaded."
        )
    return " ".join(sentences)


def _describe_ports(profile: Profile, footprint: Footprint) -> str:
    watch_port = footprint["watch_port"]
    purposes = {
        "Raft": footprint["raft_ports"],
        "P2P": [profile["ports"].get("p2p")],
        "execution client P2P": footprint["peer_ports"],
        "clients": [port for port in footprint["proxy_ports"] if port not in footprint["relayed"]],
        "proxy": footprint["own_ports"] if footprint["relayed"] else [],
        "/leader and /metrics": [watch_port],
    }
    between = ", ".join(f"{_join(ports)} ({purpose})" for purpose, ports in purposes.items() if any(ports))
    monitoring = f"; from Prometheus and load balancers: {watch_port}" if watch_port else ""
    rpc = f"; from clients or load balancers: {footprint['rpc_port']} (RPC)" if footprint["rpc_port"] else ""
    return f"TCP, from the other members: {between}{monitoring}{rpc}"


def _join(ports: Sequence[object]) -> str:
    return ", ".join(map(str, ports))
