# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the connections of containers from their own network namespaces, where the host's firewall applies to them."""

from __future__ import annotations

import typing as t
from collections.abc import Iterator, Mapping, Sequence

from .._facts.port import Target, connect
from .._system import systemd
from .._system.host_firewall import find_firewall, list_allow_commands
from .._system.host_port import join_address
from .._system.ip_stack import interface_addresses
from .._system.procfs import ESTABLISHED, PROC, tcp_sockets
from .._system.trusted_path import join
from .network import running_containers, subnets_of
from .record import AdoptError

if t.TYPE_CHECKING:
    from .._system.process import Runner
    from .._types.compose import Connection

_TIMEOUT_S = 3.0


class _Probe(t.NamedTuple):
    connection: Connection
    described: Mapping[str, t.Any]
    state: str


def _probe(connections: Sequence[Connection], run: Runner) -> Iterator[_Probe]:
    """A container that no longer runs is left out."""
    for described in running_containers(run) if connections else ():
        own = [each for each in connections if f"/{each['container']}" == described["Name"]]
        if own and (pid := int(described["State"]["Pid"])):
            with systemd.network_of(pid):
                replies = connect([Target("", each["address"], each["port"]) for each in own], timeout=_TIMEOUT_S)
            yield from (_Probe(each, described, reply["state"]) for each, reply in zip(own, replies))


def _describe(probes: Sequence[_Probe]) -> str:
    connections = (probe.connection for probe in probes)
    return ", ".join(f"{each['container']} to {join_address(each['address'], each['port'])}" for each in connections)


def require_admitted(connections: Sequence[Connection], *, is_listening: bool, run: Runner) -> None:
    """Raise AdoptError, with the commands for this host's firewall, if a container cannot connect.

    Unless a process ``is_listening`` there, a refusal shows that no firewall is in the way.
    """
    passed = ("open",) if is_listening else ("open", "refused")
    failed = [probe for probe in _probe(connections, run) if probe.state not in passed]
    if not failed:
        return
    own = {address.partition("/")[0] for address in interface_addresses(run=run)}
    local = [probe for probe in failed if probe.connection["address"] in own]
    subnets = {subnet for probe in local for subnet in subnets_of(probe.described)}
    commands = list_allow_commands(find_firewall(run=run), (probe.connection["port"] for probe in local), subnets)
    lines = [f"These connections of containers fail: {_describe(failed)}."]
    if local and commands:
        lines += ["To admit them, run as root on this host:", *commands, "Then run the playbook again."]
    else:
        lines.append(
            "Check that a process listens there, and that all firewalls admit them. Then run the playbook again."
        )
    raise AdoptError("\n".join(lines))


def find_lone_peer(connections: Sequence[Connection], *, run: Runner) -> str | None:
    """Return a container whose node or execution client has connected to none of its peers."""
    for described in running_containers(run):
        name = str(described["Name"]).lstrip("/")
        if ports := {each["port"] for each in connections if each["container"] == name and each["is_peer"]}:
            sockets = tcp_sockets(join(PROC, str(described["State"]["Pid"])))
            if not any(sock.state == ESTABLISHED and sock.peer_port in ports for sock in sockets):
                return name
    return None
