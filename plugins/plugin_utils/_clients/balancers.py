# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check the hosts in evnode_load_balancers, before a run changes anything."""

from __future__ import annotations

import ipaddress
import typing as t
from collections.abc import Iterator

from ...module_utils._system.host_firewall import list_allow_commands
from ...module_utils._types.host_facts import PortProbe
from ...module_utils._types.load_balancer import BalancerHost
from .._findings.finding import BLOCK, WARN, Finding, declare_rule
from .._run.registered import Result
from .._run.results import reason_of
from .._run.run import Run
from .hosts import MANUAL, read_hosts
from .rpc_port import find_wanted

CONFIG = "/etc/haproxy/haproxy.cfg"
UNFIT = declare_rule(
    "load-balancer-unfit",
    BLOCK,
    WARN,
    why="The run replaces the host's HAProxy configuration, and must not take over one that serves something else. "
    "A host that cannot be read is a warning: the run does everything else, and then fails.",
    evidence="`haproxy.cfg` and its checksum in the package database, the listening sockets, and the host's addresses.",
    remedy=f"use another host; see {MANUAL}#sticky-load-balancer",
)
BLOCKED = declare_rule(
    "load-balancer-blocked",
    BLOCK,
    why="A load balancer connects to the RPC port of every member.",
    evidence="a TCP connection from each load balancer. A firewall that resets it is found only once the port is open.",
    remedy="open that port to the load balancers in all firewalls",
)
_EXPECTED = "a host for the load balancer"


class BalancerQuery(t.TypedDict):
    """The options of the module load_balancer_info."""

    chain_id: str | None
    sequencer: str
    port: int
    members: t.Mapping[str, str]
    rpc_port: int


def build_query(run: Run, name: str) -> BalancerQuery:
    wanted = find_wanted(run)
    return {
        "chain_id": run.sequencer_profile["chain_id"] or None,
        "sequencer": run.addresses[run.sequencer],
        "port": read_port(run, name),
        "members": run.addresses if wanted and not run.settings.postpones_defaults else {},
        "rpc_port": wanted["port"] if wanted else 0,
    }


def read_port(run: Run, name: str) -> int:
    """The setting may be in the variables of the load balancers, or with all others in those of the members."""
    setting = "evnode_load_balancer_port"
    return int(run.settings.get(setting, name if setting in run.host_variables(name) else ""))


def _read_checked(run: Run) -> dict[str, BalancerHost]:
    results = run.results.by_member(Result.LOAD_BALANCER_CHECKED, run.balancers)
    return {name: result["host"] for name, result in results.items() if result and "host" in result}


def check_balancers(run: Run) -> Iterator[Finding]:
    for name, result in run.results.by_member(Result.LOAD_BALANCER_CHECKED, run.balancers).items():
        if result and "host" not in result:
            found = f"This load balancer could not be read ({reason_of(result)}), so a migration run fails at its end"
            remedy = "bring it back, or remove it from evnode_load_balancers"
            yield UNFIT(name, _EXPECTED, found, remedy, severity=WARN)
    for name, host in _read_checked(run).items():
        if finding := check_host(run, name, host):
            yield finding
        for probe in _list_blocked(host):
            found = f"The load balancer {name} cannot reach its TCP port {probe['port']} ({probe['reason']})"
            yield BLOCKED(probe["peer"], f"a connection to port {probe['port']}", found)


def check_host(run: Run, name: str, host: BalancerHost) -> Finding | None:
    if members := [member for member, address in run.addresses.items() if address in host["addresses"]]:
        return UNFIT(name, _EXPECTED, f"This load balancer is the same host as the member {members[0]}")
    if host["owner"] == "other":
        found = f"Its {CONFIG} is neither the package's unchanged file, nor that of this chain's load balancer"
        return UNFIT(name, _EXPECTED, found, "use another host, or move that file away if nothing needs it")
    if host["is_port_taken"]:
        found = f"Another process listens on its TCP port {read_port(run, name)}"
        return UNFIT(name, _EXPECTED, found, "stop that process, or set evnode_load_balancer_port to a free port")
    return None


def _list_blocked(host: BalancerHost) -> list[PortProbe]:
    """A port that is not open yet refuses the connection."""
    return [probe for probe in host["probes"] if probe["state"] not in ("open", "refused")]


def format_balancer_commands(run: Run) -> str:
    """Return the commands that admit the load balancers, for the members whose firewall blocks one."""
    balancers = _read_checked(run).values()
    blocked = {probe["peer"]: probe["port"] for host in balancers for probe in _list_blocked(host)}
    blocks: dict[tuple[str, ...], list[str]] = {}
    for name, member in read_hosts(run).items():
        probes = [probe for host in balancers for probe in host["probes"] if probe["peer"] == name]
        sources = [str(probe["source"]) for probe in probes if _is_host_address(str(probe["source"]))]
        if name in blocked and sources and "rpc" in member and member["rpc"]["firewall"]:
            commands = list_allow_commands(member["rpc"]["firewall"], [int(blocked[name])], sources)
            blocks.setdefault(tuple(commands), []).append(name)
    lines = []
    for block, names in blocks.items():
        lines += ["", f"To admit the load balancers, run as root on {', '.join(names)}:", *block]
    return "".join(f"\n{line}" for line in lines)


def _is_host_address(text: str) -> bool:
    """A host must not be able to put a network, or anything else, into a command for root."""
    try:
        return not ipaddress.ip_address(text).is_unspecified and "%" not in text
    except ValueError:
        return False


def describe_balancers(run: Run) -> Iterator[str]:
    """Yield a sentence for each load balancer that is new."""
    for name, host in _read_checked(run).items():
        if host["owner"] != "this_chain":
            yield f"{name} gets HAProxy, as a sticky load balancer on TCP port {read_port(run, name)}."
