# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Translate addresses of a container's own network to those of its host.

On the host the node listens where the engine published its ports, and reaches other containers at the ports that they
publish.
"""

from __future__ import annotations

import re
import types
import typing as t
from collections.abc import Iterable, Iterator, Mapping, Sequence

from ...module_utils._system.host_firewall import Firewall, list_allow_commands
from ...module_utils._types.adoption import NetworkFacts
from ...module_utils._types.strays import Container, PublishedPort
from .required_changes import FIRST_PORT, RequiredChanges

# "http://user:pass@name:8551/path", "name:8551", ":8551", "[::]:8551"; settings may list several.
_ITEM = re.compile(r"[^,\s]+")
_ADDRESS = re.compile(
    r"(?P<before>(?P<scheme>[a-z][a-z0-9+.-]*)://(?:[^/@\s]*@)?)?(?P<host>\[[0-9a-fA-F:.]*\]|[A-Za-z0-9_.-]*)"
    r"(?::(?P<port>[0-9]{1,5}))?(?P<after>[/?]\S*)?"
)
_MULTIADDRESS = re.compile(r"/(?:ip4|ip6|dns|dns4|dns6)/(?P<host>[^/]+)/tcp/(?P<port>[0-9]{1,5})(?P<after>/\S*)?")
_DEFAULT_PORTS = {"http": 80, "ws": 80, "https": 443, "wss": 443}
_ANY = ("", "0.0.0.0", "::")
_LOOPBACK = ("localhost", "127.0.0.1", "::1")
# Names by which a container reaches its host.
_HOST_NAMES = ("host.docker.internal", "gateway.docker.internal")


class _Published(t.NamedTuple):
    """Where a port of a container is published on the host, and whether that changes with each start."""

    address: str
    port: int
    changes: bool = False


class Network:
    """``facts`` come from ``read_network``, and ``container`` is the container that moves.

    ``required`` gets the ports that have to be published first. ``moved`` has the ports of other containers that move
    too, by the name of the container, and their new addresses.
    """

    def __init__(
        self,
        facts: NetworkFacts,
        container: Container,
        required: RequiredChanges,
        moved: Mapping[str, Mapping[int, tuple[str, int]]] = types.MappingProxyType({}),
    ) -> None:
        self.facts, self.container = facts, container
        self._required, self._moved = required, moved
        self._is_loopback: dict[int, bool] = {entry["port"]: entry["is_loopback"] for entry in facts["listeners"]}
        self.gateway = facts["host_gateway"] or next(iter(facts["gateways"]), "")
        """The address by which containers reach the host."""
        self.listeners: dict[int, str] = {}
        """By its port in the container: the address on the host at which the node will listen."""
        self.p2p_ports: set[int] = set()
        self.port_problems: list[str] = []
        """The listeners that need another port on the host, each with the reason and the port to publish."""
        self.targets: dict[str, tuple[str, int]] = {}
        """By the node's setting: an address on the host that must accept connections before the node is stopped."""
        self.dialled: set[str] = set()
        """The names of the containers that its settings refer to."""

    def translated(self, value: str) -> str:
        """Return a setting with the addresses in it translated; anything else stays as it is."""
        return _ITEM.sub(lambda item: self._translate_item(item[0]), value)

    def _translate_item(self, text: str) -> str:
        match = _MULTIADDRESS.fullmatch(text)
        if match:
            address = self._host_address(match["host"], int(match["port"]), is_public=True)
            return f"/ip4/{address[0]}/tcp/{address[1]}{match['after'] or ''}" if address else text
        match = _ADDRESS.fullmatch(text)
        port = int(match["port"] or _DEFAULT_PORTS.get(match["scheme"], 0)) if match else 0
        if match is None or not port:
            return text
        host = match["host"].strip("[]")
        address = self._host_address(host, port)
        if address:
            return f"{match['before'] or ''}{address[0]}:{address[1]}{match['after'] or ''}"
        if match["scheme"] and host not in (*_ANY, *_LOOPBACK):
            self.targets[f"{host}:{port}"] = (host, port)
        return text

    def _host_address(self, host: str, port: int, *, is_public: bool = False) -> tuple[str, int] | None:
        """Return address and port on the host, None for an address that means the same there."""
        if host in (*_ANY, *_LOOPBACK, *self.facts["names"]):
            return self.listener(port, is_public=is_public) if port in self._is_loopback else None
        if host in (*_HOST_NAMES, *self.facts["gateways"]):
            return self._target(host, port, ("127.0.0.1", port))
        container = next((each["container"] for each in self.facts["containers"] if host in each["names"]), None)
        if container is None:
            return None
        self.dialled.add(container["name"])
        new_address = self._moved.get(container["name"], {}).get(port)
        if new_address:
            return ("127.0.0.1" if new_address[0] in _ANY else new_address[0], new_address[1])
        published = self._find_binding(container, port)
        if published is None or published.changes:
            reason = "published on a different port with each start" if published else "not published"
            self._required.add_reason(f"Container {self.container['name']} connects to {host}:{port} ({reason}).")
            self._required.publish(container, f"127.0.0.1:{self._required.choose_port(container, port)}:{port}")
            return None
        return self._target(
            host, port, ("127.0.0.1" if published.address in _ANY else published.address, published.port)
        )

    def _target(self, host: str, port: int, address: tuple[str, int]) -> tuple[str, int]:
        self.targets[f"{host}:{port}"] = address
        return address

    @property
    def open_ports(self) -> dict[str, str]:
        """The new listen addresses, by the gateway address and old port that containers connect to.

        Excludes P2P ports, ports that other containers could not reach, and those that are taken at the gateway.
        """
        taken = {*self.facts["gateway_ports"], *self.p2p_ports}
        taken |= {each["host_port"] for each in self._bindings() if each["host_port"] != each["container_port"]}
        return {
            f"{self.gateway}:{port}": address
            for port, address in self.listeners.items()
            if self.facts["host_gateway"] and not self._is_loopback[port] and port not in taken
        }

    @property
    def gateway_bindings(self) -> dict[str, str]:
        """The new listen addresses, by the gateway addresses at which the container has published its ports."""
        return {
            f"{each['host_address']}:{each['host_port']}": self.listeners[each["container_port"]]
            for each in self._bindings()
            if self._is_at_gateway(each)
            and each["container_port"] in self.listeners
            and not self._is_loopback[each["container_port"]]
        }

    def _bindings(self) -> list[PublishedPort]:
        return [each for each in self.container["published_ports"] if _is_tcp4(each)]

    def _is_at_gateway(self, binding: PublishedPort) -> bool:
        return binding["host_address"] in (self.facts["host_gateway"], *self.facts["gateways"])

    def _find_binding(self, container: Container, port: int) -> _Published | None:
        """Return where a TCP port is published for the host. A binding at the gateway is meant for containers."""
        is_own = container is self.container
        addresses = [
            _Published(str(each["host_address"]), int(each["host_port"]), bool(each["changes"]))
            for each in container["published_ports"]
            if each["container_port"] == port and _is_tcp4(each) and not (is_own and self._is_at_gateway(each))
        ]
        # Prefer a fixed, unprivileged port that everyone reaches.
        return max(
            addresses, key=lambda each: (not each.changes, each.port >= FIRST_PORT, each.address in _ANY), default=None
        )

    def expose_to_containers(self, port: int) -> int:
        """Return the gateway's port that leads to a container port before and after the move, and have it published."""
        fixed = [each for each in self._bindings() if not each["changes"] and each["host_port"] >= FIRST_PORT]
        own = [each for each in fixed if each["container_port"] == port]
        reachable = [each["host_port"] for each in own if each["host_address"] in (*_ANY, self.gateway)]
        if port in reachable:
            return port
        # Under its old number, it can keep its name too.
        taken = {*self.facts["gateway_ports"], *(each["host_port"] for each in fixed if each not in own)}
        if port not in taken and port >= FIRST_PORT and port not in self.p2p_ports:
            host_port = port
        elif reachable:
            return reachable[0]
        elif own:
            host_port = own[0]["host_port"]
        else:
            host_port = self._required.choose_port(self.container, port)
            is_loopback = self.listeners.get(port, "").startswith("127.0.0.1:")
            # Unpublished, the unit would listen under the old number.
            self._required.publish(self.container, f"{'127.0.0.1:' if is_loopback else ''}{host_port}:{port}")
            if not is_loopback:
                self._required.admit_containers(host_port)
                return host_port
        self._required.publish(self.container, f"{self.gateway}:{host_port}:{port}")
        self._required.admit_containers(host_port)
        return host_port

    def expose_to_host(self, port: int) -> str:
        """Return the host's address that leads to a container port before and after the move, and have it published."""
        binding = self._find_binding(self.container, port)
        if binding and not binding.changes and binding.port >= FIRST_PORT:
            return f"{'127.0.0.1' if binding.address in _ANY else binding.address}:{binding.port}"
        host_port = self._required.choose_port(self.container, port)
        self._required.publish(self.container, f"{'' if port in self.p2p_ports else '127.0.0.1:'}{host_port}:{port}")
        return f"127.0.0.1:{host_port}"

    @property
    def names(self) -> Sequence[str]:
        """Return the names and addresses of the container in its networks."""
        return self.facts["names"]

    @property
    def subnets(self) -> Sequence[str]:
        """Return the networks of other containers that reach it."""
        return self.facts["subnets"]

    def published_at(self, port: int) -> tuple[str, int]:
        """Return where a port of the container is published on the host; 127.0.0.1 for one that is not."""
        published = self._find_binding(self.container, port) or _Published("127.0.0.1", port)
        return published.address, published.port

    def own_ports(self) -> list[int]:
        """Return the ports that the process listens on in its container."""
        return list(self._is_loopback)

    def listener(self, port: int, *, is_public: bool) -> tuple[str, int]:
        # An unpublished port was only for other containers, but P2P peers have to reach the node.
        unpublished = _Published("0.0.0.0" if is_public else "127.0.0.1", port)
        address, host_port, changes = self._find_binding(self.container, port) or unpublished
        if self._is_loopback[port]:
            # Connections from outside of the container did not reach it, published or not.
            address = "127.0.0.1"
        reason = ""
        if changes:
            reason = "changes with each start"
        elif host_port < FIRST_PORT:
            reason = "privileged"
        elif host_port in self.facts["host_ports"]:
            reason = "already in use"
        if reason:
            binding = f"{'' if is_public else '127.0.0.1:'}{self._required.choose_port(self.container, port)}:{port}"
            self._required.add_reason(
                f"Container {self.container['name']} needs port {host_port} on the host ({reason})."
            )
            self._required.publish(self.container, binding)
            self.port_problems.append(f'port {host_port} ({reason}; publish it as "{binding}")')
        self.listeners[port] = f"{address}:{host_port}"
        if is_public:
            self.p2p_ports.add(port)
        return address, host_port

    def list_lost_bindings(self) -> list[str]:
        """Return the published addresses that the unit will not serve, because it has one address for each port."""
        lost = []
        for each in self._bindings():
            port, address = each["container_port"], f"{each['host_address']}:{each['host_port']}"
            if port not in self.listeners or self._is_loopback[port] or self._is_at_gateway(each):
                continue
            if self.listeners[port] not in (address, f"0.0.0.0:{each['host_port']}"):
                lost.append(address)
        return lost

    def steps(self) -> Iterator[str]:
        """Yield the plan's steps for the network changes."""
        reached = [
            f"{name} at {host}:{port}" for name, (host, port) in self.targets.items() if name != f"{host}:{port}"
        ]
        if reached:
            yield f"Configure the node to connect to {', '.join(reached)}."
        if self.listeners:
            # The plan's additions to the Compose file map the name to the host.
            is_found = self.facts["host_gateway"] and self.container["compose_service"]
            warning = "" if is_found else " Other containers can no longer reach it by name."
            yield f"Configure the node to listen on {', '.join(self.listeners.values())}.{warning}"

    def refusals(self) -> Iterator[str]:
        """Yield why the container's process cannot run on the host, with the remedy."""
        name = self.container["name"]
        if self.facts["swarm_service"]:
            yield (
                f"Docker Swarm would restart container {name} for its service {self.facts['swarm_service']}. Start "
                "the sequencer with Docker Compose or docker run instead."
            )
        if self.facts["neighbour_ports"]:
            ports = ", ".join(map(str, self.facts["neighbour_ports"]))
            yield (
                f"Another process in container {name} listens on port {ports} and would stop with the container. Run "
                "it in a separate container."
            )


def describe_firewall(networks: Sequence[Network], forwards: Iterable[str], firewall: Firewall | None) -> Iterator[str]:
    """Yield the plan's step for the ports that other hosts and containers connect to.

    With a known firewall, the run refuses instead.
    """
    if firewall:
        return
    listeners = [*(address for network in networks for address in network.listeners.values()), *forwards]
    if public := [address for address in listeners if not address.startswith("127.0.0.1:")]:
        yield (
            f"Before you apply this plan, allow connections to {', '.join(public)} in the host's firewall, if it has "
            "one: published container ports bypass ufw and firewalld, but the ports of a systemd unit do not."
        )


def find_firewall_refusal(networks: Sequence[Network], firewall: Firewall | None, unruled: Iterable[int]) -> str:
    """Return why clients on other hosts would be cut off, or an empty string. Peers are awaited after the move."""
    served = {
        int(address.rpartition(":")[2])
        for network in networks
        for port, address in network.listeners.items()
        if port not in network.p2p_ports and not address.startswith("127.0.0.1:")
    }
    ports = sorted(served & {*unruled})
    if not ports:
        return ""
    problem = (
        f"Other hosts reach TCP port {', '.join(map(str, ports))}, because Docker bypasses {firewall}. A unit does "
        "not, and there is no rule for that port. A rule for fewer sources, or one that denies, will do too."
    )
    commands = list_allow_commands(firewall, ports, ())
    return "\n".join([problem, "To keep it open, run as root on this host:", *commands, "Then run the playbook again."])


def _is_tcp4(binding: PublishedPort) -> bool:
    return binding["protocol"] == "tcp" and ":" not in binding["host_address"]
