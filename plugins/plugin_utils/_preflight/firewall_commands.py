# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The commands that open the members' ports in the operator's firewall, for the end of preflight's output."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable, Sequence

from ...module_utils._system.host_firewall import list_allow_commands
from .._clients import path
from .._findings.finding import Finding
from .._run.registered import Result
from .._run.run import Run
from . import network
from .evidence import Evidence

_MAX_PORT = 65535


def format_firewall_commands(run: Run, evidence: Evidence, results: Sequence[Finding]) -> str:
    """Return one block of commands for each host with a blocked port. Hosts with equal commands share a block.

    A block opens all ports of a member, so that no later run finds another one closed.
    """
    if not {result.id for result in results} & {network.PORT_FILTERED.id, path.PORT_FILTERED.id}:
        return ""
    blocked = {target for _source, target in network.find_closed_ports(evidence)}
    blocked |= {probe["peer"] for _source, probe in path.list_blocked_probes(run, evidence.probe_targets)}
    blocks: dict[tuple[str, ...], list[str]] = {}
    for name, host in evidence.answering.items():
        if name in blocked and host["firewall"]:
            commands = list_allow_commands(host["firewall"], _list_ports(run, name), _list_sources(evidence, name))
            blocks.setdefault(tuple(commands), []).append(name)
    lines = []
    for block, names in blocks.items():
        lines += ["", f"To open all ports that the members need, run as root on {', '.join(names)}:", *block]
    return "\n".join(lines)


def _list_ports(run: Run, name: str) -> list[int]:
    """Return the ports of a member that the others need, now or for a later copy or cluster."""
    cluster, profile = run.chain["cluster"], run.find_sequencer_profile()
    copy_port, watch_port = run.settings.get("evnode_copy_port", name), run.settings.get("evnode_watch_port")
    ports = [cluster["port"], cluster["handover_port"], copy_port, watch_port]
    if profile:
        ports.append(profile["ports"].get("p2p"))
    if profile and profile["execution"]:
        ports.append(copy_port + 1)
    # Not probed before the inventory names a loopback port, for which preflight may ask at the same time.
    if watch_port and run.settings.get("evnode_client_proxy"):
        ports.append(watch_port + 1)
    for probes in run.results.parts(Result.CLIENTS_PROBED, lambda each: each["ports"]).values():
        ports += [probe["port"] for probe in probes if probe["peer"] == name]
    return [port for port in ports if isinstance(port, int) and 0 < port <= _MAX_PORT]


def _list_sources(evidence: Evidence, name: str) -> list[str]:
    """Return the members' addresses, and those from which they connect to this one, if they have several."""
    addresses = [member["address"] for member in evidence.members]
    for probes in evidence.ports.values():
        addresses += [str(probe.get("source")) for probe in probes if probe["peer"] == name]
    return list(_keep_addresses(addresses))


def _keep_addresses(texts: Iterable[str]) -> Iterable[str]:
    """A host must not be able to put a network, or anything else, into a command for root."""
    for text in texts:
        try:
            address = ipaddress.ip_address(text)
        except ValueError:
            continue
        if not address.is_unspecified and "%" not in text:
            yield str(address)
