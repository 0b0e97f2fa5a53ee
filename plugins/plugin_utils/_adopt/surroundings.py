# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan what the containers that stay need after a move: forwards, and changes to their Compose files."""

from __future__ import annotations

import typing as t
from collections.abc import Iterator, Sequence

from ...module_utils._types.adoption import AdoptFacts, OtherContainer
from ...module_utils._types.compose import Services
from .client import Client
from .compose import disable_moved
from .neighbours import list_stable_names
from .network import Network


class Surroundings(t.NamedTuple):
    """The fields are those of the adoption's record."""

    forwards: dict[str, str]
    published: list[str]
    subnets: list[str]
    compose: list[str]
    compose_undo: list[str]
    compose_edits: t.Mapping[str, Services]

    def describe_forwards(self) -> Iterator[str]:
        if not self.forwards:
            return
        step = f"Forward connections from the remaining containers to the new units, at {', '.join(self.forwards)}."
        allowed = f"Only {', '.join(['this host', *self.subnets])} may connect"
        if not self.published:
            step += f" {allowed}."
        elif len(self.published) < len(self.forwards):
            step += f" {allowed}, except to the ports that were published there."
        yield step


def list_staying(facts: AdoptFacts, client: Client | None, networks: Sequence[Network]) -> list[OtherContainer]:
    """Return the containers that remain in the networks of those that move."""
    container = facts["origin"]["container"]
    moved = {component.name for component in (client.components if client else ())}
    if container:
        moved.add(container["name"])
    found = {each["container"]["name"]: each for network in networks for each in network.facts["containers"]}
    return [each for name, each in found.items() if name not in moved]


def plan_surroundings(facts: AdoptFacts, client: Client | None, networks: Sequence[Network]) -> Surroundings:
    staying = list_staying(facts, client, networks)
    published = {address: target for network in networks for address, target in network.gateway_bindings.items()}
    by_name = {address: target for network in networks for address, target in network.open_ports.items() if staying}
    # Nothing can listen at the gateway beside a unit that listens on all addresses.
    everywhere = {address for network in networks for address in network.listeners.values()}
    forwards = {
        address: target.replace("0.0.0.0:", "127.0.0.1:")
        for address, target in {**by_name, **published}.items()
        if f"0.0.0.0:{address.rpartition(':')[2]}" not in everywhere
    }
    of_client = facts.get("client") if client else None
    components = [facts, *([of_client, *of_client["helpers"]] if of_client else [])]
    moved = [container for each in components if (container := each["origin"]["container"])]
    dependents = {
        container["name"]: each.get("dependents") or ()
        for each in components
        if (container := each["origin"]["container"])
    }
    changes = disable_moved(moved, dependents, [each["container"] for each in staying])
    for neighbour in staying:
        if changes and neighbour["container"].get("compose_service") and (names := _list_names(neighbour, networks)):
            changes.add_items(neighbour["container"], "extra_hosts", [f"{name}:host-gateway" for name in names])
    return Surroundings(
        forwards=forwards,
        published=[address for address in forwards if address in published],
        subnets=sorted({subnet for network in networks for subnet in network.subnets}),
        compose=changes.format("Before the next 'docker compose up', merge this into {}:"),
        compose_undo=changes.format("Remove these entries from {}, and keep its others:"),
        compose_edits={} if changes.list_outsiders() else changes.by_project(),
    )


def _list_names(neighbour: OtherContainer, networks: Sequence[Network]) -> list[str]:
    """Return the names to map to the host for a container that may use them later, although it does not now.

    Mapping recreates the container, so a DA node or a full node is left alone. A name is left out if one of its ports
    would lead to another service.
    """
    if neighbour["programs"] or any(neighbour["container"]["name"] in network.dialled for network in networks):
        return []
    return [
        name
        for network in networks
        if network.facts["host_gateway"] and not {*network.own_ports()} & {*network.facts["gateway_ports"]}
        for name in list_stable_names(network)
        if name not in neighbour["extra_hosts"]
    ]
