# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan how the containers and processes that use a moving container's name or address keep their connections.

Name and address disappear with the container. The host's address in the container network stays, so every neighbour
has to use that one before the move. It then works before the move, after it, and after an undo.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Sequence

from ...module_utils._node import flags
from ...module_utils._types.adoption import OtherContainer, Program
from ...module_utils._types.strays import Container
from .compose import escape
from .fixed_command import can_fix_command, fix_command, lacks_idle_flag
from .network import Network
from .required_changes import RequiredChanges

_IP_ADDRESS = re.compile(r"[0-9.]+|.*:.*")
# It changes with each recreation.
_CONTAINER_ID = re.compile(r"[0-9a-f]{12}")


class _Source:
    """A container that moves. ``ports``: those at which others may reach it, including its sidecars'."""

    def __init__(self, network: Network, ports: Collection[int], required: RequiredChanges) -> None:
        self.network, self.ports, self._required = network, ports, required
        self.name = network.container["name"]

    def build_pattern(self, neighbour: OtherContainer) -> re.Pattern[str]:
        """Return what matches the addresses that will stop working for a neighbour."""
        names = "|".join(re.escape(name) for name in self.network.names if name not in neighbour["extra_hosts"])
        return re.compile(
            rf"(?:(?P<multi>/(?:ip4|ip6|dns|dns4|dns6)/)|(?<![\w.-]))(?P<name>{names or '(?!)'})"
            r"(?(multi)/tcp/|:)(?P<port>\d{1,5})(?!\d)"
        )

    def find_mentions(self, neighbour: OtherContainer, texts: Iterable[str]) -> set[tuple[str, int]]:
        matches = (match for text in texts for match in self.build_pattern(neighbour).finditer(text))
        return {(match["name"], int(match["port"])) for match in matches if int(match["port"]) in self.ports}

    def expose(self, neighbour: OtherContainer, port: int) -> int:
        """Have a port published for a neighbour, and return its number at the gateway."""
        host_port = self.network.expose_to_containers(port)
        is_peer = port in self.network.p2p_ports
        self._required.expect_connection(neighbour["container"], self.network.gateway, host_port, is_peer=is_peer)
        return host_port

    def rewrite(self, neighbour: OtherContainer, text: str) -> str:
        """Return a text with the gateway in place of the container, and have those ports published."""

        def replace(match: re.Match[str]) -> str:
            if int(match["port"]) not in self.ports:
                return match[0]
            port = self.expose(neighbour, int(match["port"]))
            return f"/ip4/{self.network.gateway}/tcp/{port}" if match["multi"] else f"{self.network.gateway}:{port}"

        return self.build_pattern(neighbour).sub(replace, text)


def list_stable_names(network: Network) -> list[str]:
    """Return the names by which other containers are configured to reach a container."""
    return [name for name in network.names if not _IP_ADDRESS.fullmatch(name) and not _CONTAINER_ID.fullmatch(name)]


def check_neighbours(
    networks: Sequence[tuple[Network, Collection[int]]], staying: Sequence[str], required: RequiredChanges
) -> None:
    """Add to ``required`` what the containers in ``staying`` and the host's processes need in order to stay connected.

    ``networks``: those of the containers that move, each with the ports of its sidecars.
    """
    sources = [
        _Source(network, {*network.own_ports(), *sidecar_ports}, required) for network, sidecar_ports in networks
    ]
    planner = _Planner(required)
    for name in staying:
        views = [
            (source, each)
            for source in sources
            for each in source.network.facts["containers"]
            if each["container"]["name"] == name
        ]
        planner.check_container(views)
    planner.edit_containers()
    for source in sources:
        for connection in source.network.facts["host_connections"]:
            subject = f"Process {connection['process']}" if connection["process"] else "A process"
            port = connection["port"]
            required.add_reason(f"{subject} on this host connects to the address of {source.name}, port {port}.")
            required.add_manual_step(f"Configure that process to connect to {source.network.expose_to_host(port)}.")


class _Planner:
    """The neighbours' own changes are collected first and added last, because they need the published ports."""

    def __init__(self, required: RequiredChanges) -> None:
        self._required = required
        self._commands: dict[str, tuple[Container, Program, list[str]]] = {}
        self._hosts: list[tuple[Container, str]] = []
        self._variables: list[tuple[Container, str, str]] = []

    def check_container(self, views: Sequence[tuple[_Source, OtherContainer]]) -> None:
        """``views``: one neighbour, as each container that moves sees it."""
        is_fixed = self._fix_peers(views)
        for source, neighbour in views:
            arguments = [] if is_fixed else neighbour["arguments"]
            mentions = source.find_mentions(neighbour, [*neighbour["variables"].values(), *arguments])
            # The entrypoint that is being replaced may have made these connections.
            connected = set() if is_fixed else {*neighbour["connected_ports"]}
            connected -= {port for port in source.network.p2p_ports if _has_stable_peer(source, neighbour)}
            if ports := sorted(connected | {port for _name, port in mentions}):
                self._add_reason(source, neighbour, ports)
                self._redirect(source, neighbour, ports, mentions)

    def _add_reason(self, source: _Source, neighbour: OtherContainer, ports: Iterable[int]) -> None:
        self._required.add_reason(
            f"Container {neighbour['container']['name']} uses the name or address of container {source.name}, port "
            f"{', '.join(map(str, ports))}. Both disappear with the move."
        )

    def _fix_peers(self, views: Sequence[tuple[_Source, OtherContainer]]) -> bool:
        """Replace the entrypoint of a full node by its running command line, with an address that stays.

        An entrypoint may look up the peer by the container's name at each start, and take no setting for it.
        """
        neighbour = views[0][1]
        if len(neighbour["programs"]) != 1 or not can_fix_command(neighbour["container"], neighbour["programs"][0]):
            return False
        (program,) = neighbour["programs"]
        peers = {
            source: ports
            for source, view in views
            if (ports := {port for _name, port in source.find_mentions(view, program["arguments"])})
        }
        if not any(ports & source.network.p2p_ports for source, ports in peers.items()):
            return False
        arguments = list(program["arguments"])
        for source, view in views:
            if source in peers:
                self._add_reason(source, view, sorted(peers[source]))
                arguments = [source.rewrite(view, word) for word in arguments]
                self._add_idle_flag(source.network)
        self._commands[neighbour["container"]["name"]] = (neighbour["container"], program, arguments)
        return True

    def _add_idle_flag(self, network: Network) -> None:
        """The sequencer's reth needs it too, in its unit and after an undo, or it ignores a returning peer's pool."""
        program = network.facts["program"]
        if lacks_idle_flag(program) and can_fix_command(network.container, program):
            fix_command(self._required, network.container, program, program["arguments"], dials=False)

    def _redirect(
        self, source: _Source, neighbour: OtherContainer, ports: Sequence[int], mentions: Collection[tuple[str, int]]
    ) -> None:
        container, network = neighbour["container"], source.network
        exposed = {port: source.expose(neighbour, port) for port in ports}
        mentioned = {name for name, _port in mentions}
        names = [name for name in list_stable_names(network) if name not in neighbour["extra_hosts"]]
        is_by_name = mentioned <= {*names} and not {*list_stable_names(network)} & {*neighbour["extra_hosts"]}
        keeps_ports = all(port == host_port for port, host_port in exposed.items())
        if names and is_by_name and keeps_ports and not network.p2p_ports & {*ports}:
            gateway = "host-gateway" if network.facts["host_gateway"] else network.gateway
            self._hosts += [(container, f"{name}:{gateway}") for name in names]
            return
        remaining = {*ports}
        for name, value in neighbour["variables"].items():
            found = source.find_mentions(neighbour, [value])
            if found and container.get("compose_service") and _can_print(name, value):
                self._variables.append((container, name, source.rewrite(neighbour, value)))
                remaining -= {port for _name, port in found}
        for port in sorted(remaining):
            self._required.add_manual_step(
                f"Configure container {container['name']} to connect to {network.gateway}:{exposed[port]} instead of "
                f"port {port} of {source.name}, and restart it. A closed connection counts for one more minute."
            )

    def edit_containers(self) -> None:
        for container, program, arguments in self._commands.values():
            fix_command(self._required, container, program, arguments, dials=True)
        for container, entry in self._hosts:
            self._required.edits.add_items(container, "extra_hosts", [entry])
        for container, name, value in self._variables:
            self._required.edits.set_variable(container, name, escape(value))


def _has_stable_peer(source: _Source, neighbour: OtherContainer) -> bool:
    """Peers tell each other their container addresses, so a direct connection does not show how they first met."""
    if neighbour["container"]["name"] in source.network.dialled:
        return True
    gateway = re.escape(source.network.gateway)
    words = [word for program in neighbour["programs"] for word in program["arguments"]]
    return any(re.search(rf"@{gateway}:\d|/ip4/{gateway}/tcp/", word) for word in words)


def _can_print(name: str, value: str) -> bool:
    return value.isprintable() and bool(re.fullmatch(r"\w+", name)) and not flags.holds_secret(name.lower(), value)
