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
from collections.abc import Iterator, Mapping, Sequence

from ...module_utils._types.adoption import NetworkFacts
from ...module_utils._types.strays import Container, PublishedPort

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
# Lower ports are privileged.
_FIRST_PORT = 1024


class _Published(t.NamedTuple):
    """Where a port of a container is published on the host, and whether that changes with each start."""

    address: str
    port: int
    changes: bool = False


class Network:
    """``facts`` come from ``read_network``, and ``container`` is the container that moves.

    ``moved`` has the ports of other containers that move too, by the name of the container, and their new addresses.
    """

    def __init__(
        self,
        facts: NetworkFacts,
        container: Container,
        moved: Mapping[str, Mapping[int, tuple[str, int]]] = types.MappingProxyType({}),
    ) -> None:
        self._facts, self._container, self._moved = facts, container, moved
        self._is_loopback: dict[int, bool] = {entry["port"]: entry["is_loopback"] for entry in facts["listeners"]}
        self._used_ports: set[int] = {*facts["host_ports"]}
        self._publish: dict[tuple[str, int], tuple[str, str]] = {}
        """By container and port that have to be published: the reason and the line to add."""
        self.listeners: dict[int, str] = {}
        """By its port in the container: the address on the host at which the node will listen."""
        self._unforwarded_ports: set[int] = set()
        """Ports that need no forward: P2P ports, and those that other containers could not reach."""
        self.targets: dict[str, tuple[str, int]] = {}
        """By the node's setting: an address on the host that must accept connections before the node is stopped."""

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
        if host in (*_ANY, *_LOOPBACK, *self._facts["names"]):
            return self.listener(port, is_public=is_public) if port in self._is_loopback else None
        if host in (*_HOST_NAMES, *self._facts["gateways"]):
            return self._target(host, port, ("127.0.0.1", port))
        container = next((container for container in self._facts["containers"] if host in container["names"]), None)
        if container is None:
            return None
        new_address = self._moved.get(container["name"], {}).get(port)
        if new_address:
            return ("127.0.0.1" if new_address[0] in _ANY else new_address[0], new_address[1])
        published = _published(container["published_ports"], port)
        if published is None or published.changes:
            service = container["service"] or container["name"]
            reason = "published on a different port with each start" if published else "not published"
            self._require_published_port(service, port, f"{host}:{port} ({reason})", "127.0.0.1:")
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

        Excludes P2P ports, and ports that other containers could not reach.
        """
        gateway = self._facts["host_gateway"]
        return {
            f"{gateway}:{port}": address
            for port, address in self.listeners.items()
            if gateway and port not in self._unforwarded_ports
        }

    @property
    def names(self) -> Sequence[str]:
        """Return the names and addresses of the container in its networks."""
        return self._facts["names"]

    @property
    def subnets(self) -> Sequence[str]:
        """Return the networks of other containers that reach it."""
        return self._facts["subnets"]

    def published_at(self, port: int) -> tuple[str, int]:
        """Return where a port of the container is published on the host; 127.0.0.1 for one that is not."""
        published = _published(self._container["published_ports"], port) or _Published("127.0.0.1", port)
        return published.address, published.port

    def own_ports(self) -> list[int]:
        """Return the ports that the process listens on in its container."""
        return list(self._is_loopback)

    def listener(self, port: int, *, is_public: bool) -> tuple[str, int]:
        # An unpublished port was only for other containers, but P2P peers have to reach the node.
        unpublished = _Published("0.0.0.0" if is_public else "127.0.0.1", port)
        address, host_port, changes = _published(self._container["published_ports"], port) or unpublished
        if self._is_loopback[port]:
            # Connections from outside of the container did not reach it, published or not.
            address = "127.0.0.1"
        reason = ""
        if changes:
            reason = "changes with each start"
        elif host_port < _FIRST_PORT:
            reason = "privileged"
        elif host_port in self._facts["host_ports"]:
            reason = "already in use"
        if reason:
            service = self._container["compose_service"] or self._container["name"]
            self._require_published_port(
                service, port, f"port {host_port} ({reason})", "" if is_public else "127.0.0.1:"
            )
        self.listeners[port] = f"{address}:{host_port}"
        if is_public or self._is_loopback[port]:
            self._unforwarded_ports.add(port)
        return address, host_port

    def _require_published_port(self, service: str, port: int, reason: str, address: str) -> None:
        if (service, port) not in self._publish:
            host_port = next(
                number for number in range(max(port, _FIRST_PORT), 1 << 16) if number not in self._used_ports
            )
            self._used_ports.add(host_port)
            self._publish[service, port] = (reason, f"{address}{host_port}:{port}")

    def steps(self) -> Iterator[str]:
        """Yield the plan's steps for the network changes."""
        reached = [
            f"{name} at {host}:{port}" for name, (host, port) in self.targets.items() if name != f"{host}:{port}"
        ]
        if reached:
            yield f"Configure the node to connect to {', '.join(reached)}."
        if self.listeners:
            # The plan's additions to the Compose file map the name to the host.
            is_found = self._facts["host_gateway"] and self._container["compose_service"]
            warning = "" if is_found else " Other containers can no longer reach it by name."
            yield f"Configure the node to listen on {', '.join(self.listeners.values())}.{warning}"
        public_ports = [address for address in self.listeners.values() if not address.startswith("127.0.0.1:")]
        if public_ports:
            yield (
                f"Before you apply this plan, allow connections to {', '.join(public_ports)} in the host's firewall, "
                "if it has one: published container ports bypass ufw and firewalld, but the ports of a systemd unit "
                "do not."
            )

    def refusals(self) -> Iterator[str]:
        """Yield why the node cannot run on the host, with the remedy, once every setting is translated."""
        name, files = self._container["name"], ", ".join(self._container["compose_files"])
        if self._facts["swarm_service"]:
            yield (
                f"Docker Swarm would restart container {name} for its service {self._facts['swarm_service']}. Start "
                "the sequencer with Docker Compose or docker run instead."
            )
        if self._facts["neighbour_ports"]:
            ports = ", ".join(map(str, self._facts["neighbour_ports"]))
            yield (
                f"Another process in container {name} listens on port {ports} and would stop with the container. Run "
                "it in a separate container."
            )
        if self._publish:
            reasons = ", ".join(reason for reason, _line in self._publish.values())
            lines = ", ".join(f'"{line}" for {service}' for (service, _port), (_reason, line) in self._publish.items())
            yield (
                f"The node needs addresses that it cannot use on the host: {reasons}. Add to ports"
                f"{f' in {files}' if files else ''}: {lines}. Then recreate these containers, and run again."
            )


def _published(ports: Sequence[PublishedPort], port: int) -> _Published | None:
    """Return where a TCP port of a container is published at an IPv4 address of the host."""
    addresses = [
        _Published(str(entry["host_address"]), int(entry["host_port"]), bool(entry["changes"]))
        for entry in ports
        if entry["container_port"] == port and entry["protocol"] == "tcp" and ":" not in entry["host_address"]
    ]
    # Prefer a fixed, unprivileged port.
    return max(addresses, key=lambda published: (not published.changes, published.port >= _FIRST_PORT), default=None)
