# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect what the operator has to change before a move, so that one refusal can print all of it."""

from __future__ import annotations

from collections.abc import Sequence

from ...module_utils._node.client_flags import LISTENERS, PEERS_PORT
from ...module_utils._system.errors import HaError
from ...module_utils._types.adoption import NetworkFacts
from ...module_utils._types.compose import Connection
from ...module_utils._types.strays import Container
from .compose import ComposeChanges

FIRST_PORT = 1024
"""Lower ports are privileged."""
# An execution client may open these later, for example once WebSockets are turned on.
_CLIENT_PORTS = frozenset(listener.default for listener in (*LISTENERS, PEERS_PORT))


class RequiredChanges:
    """``networks``: those of the containers that may move."""

    def __init__(self, networks: Sequence[NetworkFacts]) -> None:
        self._used = {port for network in networks for port in network["host_ports"]}
        self._listening = {each["port"] for network in networks for each in network["listeners"]}
        self._chosen: dict[tuple[str, int], int] = {}
        self._bindings: set[tuple[str, str]] = set()
        self._ports_for_containers: set[int] = set()
        self._reasons: list[str] = []
        self._notes: list[str] = []
        self.manual_steps: list[str] = []
        """What only the operator can do."""
        self.connections: list[Connection] = []
        """Those that the neighbours need after the changes."""
        self.edits = ComposeChanges()

    def __bool__(self) -> bool:
        return bool(self._reasons)

    def choose_port(self, container: Container, port: int) -> int:
        """Return a free port of the host for a container's port, and the same one at every call."""
        key = (container["name"], port)
        if key not in self._chosen:
            taken = {*self._used, *self._chosen.values(), *(_CLIENT_PORTS - {port})}
            taken |= self._listening - {port}
            taken |= {each["host_port"] for each in container["published_ports"]}
            self._chosen[key] = next(each for each in range(max(port, FIRST_PORT), 1 << 16) if each not in taken)
        return self._chosen[key]

    def publish(self, container: Container, binding: str) -> None:
        if (container["name"], binding) not in self._bindings:
            self._bindings.add((container["name"], binding))
            self.edits.add_items(container, "ports", [binding])

    def admit_containers(self, host_port: int) -> None:
        """Docker's rules bypass the firewall for other hosts, but not for a container on the same bridge."""
        self._ports_for_containers.add(host_port)

    def add_reason(self, reason: str) -> None:
        if reason not in self._reasons:
            self._reasons.append(reason)

    def add_manual_step(self, step: str) -> None:
        if step not in self.manual_steps:
            self.manual_steps.append(step)

    def add_note(self, note: str) -> None:
        """Add a step that is only needed if the operator makes the changes."""
        self._notes.append(note)

    def expect_connection(self, container: Container, address: str, port: int, *, is_peer: bool) -> None:
        connection: Connection = {"container": container["name"], "address": address, "port": port, "is_peer": is_peer}
        if connection not in self.connections:
            self.connections.append(connection)

    def format(self, problem: str = "") -> str:
        """``problem``: why the run does not make the changes itself."""
        lines = ["The move would break connections, so nothing was changed."]
        lines += [f"  * {reason}" for reason in self._reasons]
        if problem:
            lines.append(f"The run cannot make the changes itself, because {problem}.")
        lines.append("Make the following changes in this order, and run the playbook again.")
        if self._ports_for_containers:
            ports = ",".join(map(str, sorted(self._ports_for_containers)))
            lines.append(
                f"If this host has a firewall, first let the containers connect to TCP {ports} on the host, or these "
                f"changes cut them off. With ufw, run as root: ufw allow in on br-+ to any proto tcp port {ports}"
            )
        if self.edits:
            lines.append(
                "Keep the existing entries of ports and extra_hosts, and replace the other keys. Each changed "
                "container is recreated, so recreating the sequencer causes a short downtime."
            )
        if any(binding.count(":") == 1 for _name, binding in self._bindings):
            lines.append("A P2P port is published on all addresses, as the unit will listen. ufw does not filter it.")
        return "\n".join([*lines, *self.edits.format("Merge this into {}:"), *self._notes, *self.manual_steps])


class ChangesRequiredError(HaError):
    def __init__(self, required: RequiredChanges, problem: str = "") -> None:
        super().__init__(required.format(problem))
        self.required = required
