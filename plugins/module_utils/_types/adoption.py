# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The result of the module adopt for a sequencer that runs in a container or a terminal."""

from __future__ import annotations

import typing as t

from .compose import ComposeFacts, Services
from .strays import Container, Origin, Stray


class Adoption(t.TypedDict):
    """An earlier adoption. ``old``: the container or process. ``before`` and ``after``: the paths of the home."""

    phase: str
    run: str
    reason: str
    pause_s: float | None
    old: str
    before: str
    after: str


class AdoptedClient(t.TypedDict):
    """An execution client that moved too. ``before`` and ``after``: the paths of its data directory.

    ``units`` and ``old`` name the client and its sidecars, as units and as containers.
    """

    units: t.Sequence[str]
    old: t.Sequence[str]
    before: str
    after: str


class Adopted(Adoption, total=False):
    """``compose_problem``: what is wrong with ``docker compose up``.

    ``compose``, ``compose_undo``: the changes to the Compose files after the move, and after its undo.
    ``compose_edits``: the first of these as data, by project, if a run can make them.
    ``has_remains``: whether a migration has left something on this host that an uninstall removes.
    """

    compose_problem: str
    compose: t.Sequence[str]
    compose_undo: t.Sequence[str]
    compose_edits: t.Mapping[str, Services]
    has_remains: bool
    has_proxy: bool
    client: AdoptedClient


class Listener(t.TypedDict):
    port: int
    is_loopback: bool


class Program(t.TypedDict):
    """A node or execution client in a container.

    ``user`` and ``directory`` are empty unless they differ from those with which the container starts.
    ``has_idle_flag``: whether its binary knows ``IDLE_FLAG``. ``has_curl``: whether its container has sh and curl.
    """

    path: str
    arguments: t.Sequence[str]
    user: str
    directory: str
    has_idle_flag: bool
    has_curl: bool


class OtherContainer(t.TypedDict):
    """Another container in one of the node's networks. ``names``: its DNS names there.

    ``connected_ports``: the node's ports to which it has, or recently had, a direct connection. ``variables`` and
    ``arguments``: its environment variables and the words of its command lines that contain one of the node's names.
    ``extra_hosts``: the names that its hosts file overrides.
    """

    container: Container
    names: t.Sequence[str]
    connected_ports: t.Sequence[int]
    variables: t.Mapping[str, str]
    arguments: t.Sequence[str]
    extra_hosts: t.Sequence[str]
    programs: t.Sequence[Program]


class HostConnection(t.TypedDict):
    """A connection from the host's network to the address of the container."""

    process: str
    port: int


class NetworkFacts(t.TypedDict):
    """The network of the node's container, see ``module_utils/_adopt/network.py``.

    ``host_ports``: in use on the host, or published by another container. ``gateway_ports``: those of them that are
    also taken at the address by which containers reach the host. ``program``: the process that moves.
    """

    listeners: t.Sequence[Listener]
    neighbour_ports: t.Sequence[int]
    host_ports: t.Sequence[int]
    gateway_ports: t.Sequence[int]
    gateways: t.Sequence[str]
    names: t.Sequence[str]
    subnets: t.Sequence[str]
    host_gateway: str
    swarm_service: str | None
    containers: t.Sequence[OtherContainer]
    host_connections: t.Sequence[HostConnection]
    program: Program


class HelperFacts(t.TypedDict):
    """A sidecar container that shares the client's network, and the ports on which it listens."""

    name: str
    origin: Origin
    variables: t.Sequence[str]
    dependents: t.Sequence[str]
    ports: t.Sequence[int]


class ClientFacts(t.TypedDict, total=False):
    """The container of the node's execution client.

    ``stays``: why it cannot be adopted. Without it, all other keys are present. ``data``: its data directory.
    ``data_on_host``: the path of that directory on the host. ``known_flags``: those for a cluster that its binary has.
    """

    name: str
    stays: str
    origin: Origin
    variables: t.Sequence[str]
    dependents: t.Sequence[str]
    known_flags: t.Sequence[str]
    data: str
    data_on_host: str
    needs_libraries: bool  # of its image
    has_own_disk: bool
    network: NetworkFacts | None
    helpers: t.Sequence[HelperFacts]


class AdoptFacts(t.TypedDict, total=False):
    """``nodes``: possible producers outside the unit. The keys from ``origin`` on need exactly one such node."""

    adoption: Adopted | None
    service: t.Mapping[str, str]
    compose: ComposeFacts
    firewall: t.Literal["ufw", "firewalld"] | None
    unruled_ports: t.Sequence[int]  # published by the containers that move, and without a rule in that firewall
    has_nft: bool
    nodes: t.Sequence[Stray]
    origin: Origin
    yaml: str
    variables: t.Sequence[str]
    neighbours: t.Sequence[str]
    dependents: t.Sequence[str]
    generated: bool  # whether the unit that runs its container was generated at boot
    network: NetworkFacts | None
    client: ClientFacts | None


class MoveEnd(t.TypedDict):
    """The outcome of an adoption. ``pause_s``: the downtime, None if the node produces no blocks."""

    phase: str
    old: str
    reason: str
    pause_s: float | None


class Peer(t.TypedDict):
    """A P2P peer of the sequencer: a container's name, or an address. ``of``: ``node`` or ``execution client``."""

    name: str
    is_container: bool
    of: str


class FullNode(t.TypedDict):
    """A container of a Compose project in which a single node or execution client runs."""

    container: Container
    program: Program


class FullNodeFacts(t.TypedDict):
    """``enodes``: those of the members' execution clients, if they are peers."""

    containers: t.Sequence[FullNode]
    enodes: t.Mapping[str, str]
    compose: ComposeFacts
