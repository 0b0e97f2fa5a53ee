# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the module adopt returns of a sequencer that runs in a container or a terminal."""

from __future__ import annotations

import typing as t

from .strays import Origin, PublishedPort, Stray


class Adoption(t.TypedDict):
    """An earlier move. ``old`` names the container or process, ``before`` and ``after`` are the paths of the home."""

    phase: str
    run: str
    reason: str
    pause_s: float | None
    old: str
    before: str
    after: str


class Adopted(Adoption, total=False):
    """Also says why ``docker compose up`` would fail, if it would, and what to add to a Compose file."""

    compose_problem: str
    compose: t.Sequence[str]


class Listener(t.TypedDict):
    port: int
    is_loopback: bool


class OtherContainer(t.TypedDict):
    """A container in a network of the node's. ``names`` are those at which it is reached there."""

    name: str
    service: str | None
    names: t.Sequence[str]
    published_ports: t.Sequence[PublishedPort]


class NetworkFacts(t.TypedDict):
    """The network of the node's container, see ``module_utils/_adopt/network.py``."""

    listeners: t.Sequence[Listener]
    neighbour_ports: t.Sequence[int]
    host_ports: t.Sequence[int]
    gateways: t.Sequence[str]
    names: t.Sequence[str]
    subnets: t.Sequence[str]
    host_gateway: str
    swarm_service: str | None
    containers: t.Sequence[OtherContainer]


class HelperFacts(t.TypedDict):
    """A container that shares the client's network, with the ports at which it listens there."""

    name: str
    origin: Origin
    variables: t.Sequence[str]
    dependents: t.Sequence[str]
    ports: t.Sequence[int]


class ClientFacts(t.TypedDict, total=False):
    """The container with the node's execution client. ``stays`` says why it cannot move; else the rest is there.

    ``data`` is its data directory, ``data_on_host`` the same one as the host sees it.
    """

    name: str
    stays: str
    origin: Origin
    variables: t.Sequence[str]
    dependents: t.Sequence[str]
    data: str
    data_on_host: str
    needs_libraries: bool  # of its image
    has_own_disk: bool
    network: NetworkFacts | None
    helpers: t.Sequence[HelperFacts]


class AdoptFacts(t.TypedDict, total=False):
    """``nodes``: those that may make blocks beside the unit. The rest is known where there is one, its ``origin``."""

    adoption: Adopted | None
    service: t.Mapping[str, str]
    nodes: t.Sequence[Stray]
    origin: Origin
    yaml: str
    variables: t.Sequence[str]
    neighbours: t.Sequence[str]
    dependents: t.Sequence[str]
    generated: bool  # whether the unit that runs its container was made at boot
    network: NetworkFacts | None
    client: ClientFacts | None


class MoveEnd(t.TypedDict):
    """How a move has ended. ``pause_s`` is None if the node makes no block."""

    phase: str
    old: str
    reason: str
    pause_s: float | None
