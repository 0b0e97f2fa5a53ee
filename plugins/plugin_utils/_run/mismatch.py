# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describe how the inventory contradicts the hosts, with the edit that corrects it. Every run prints these texts."""

from __future__ import annotations

import typing as t
from collections.abc import Iterator, Mapping

from .addresses import is_address
from .identity import Entry, Identity, Roster, is_same_address


class Mismatch(t.NamedTuple):
    """Both are sentences."""

    cause: str
    remedy: str

    def __str__(self) -> str:
        return f"{self.cause} {self.remedy}"


def find_mix_up(roster: Roster) -> Mismatch | None:
    """Return how the inventory takes one member for another, None if it does not.

    Settings, options such as evnode_rebuild, and the members' records of each other would then apply to the wrong host.
    """
    sentences, involved, surplus = [], set(), []
    for name, identity in roster.identities.items():
        entry = roster.entries[name]
        named = _list_named_members(roster, entry) - {identity.node_id}
        addressed = _list_addressed_members(roster, entry, identity) - {identity.node_id}
        if not (named or addressed or identity.is_copy):
            continue
        sentences.append(_describe_host(roster, entry, identity, addressed))
        involved |= named | addressed
        if identity.is_copy and not named:
            surplus.append(name)
        else:
            involved.add(identity.node_id)
    if not sentences:
        return None
    remedies = []
    if involved:
        lines = "; ".join(_format_entry(roster, node_id) for node_id in sorted(involved))
        remedies.append(f"The hosts need no change. Correct these entries of the inventory: {lines}.")
    if surplus:
        remedies.append(f"Remove {', '.join(surplus)} from the inventory. If that is a clone of a member, wipe it.")
    return Mismatch(f"The inventory mixes up the members of the cluster. {' '.join(sentences)}", " ".join(remedies))


def _list_named_members(roster: Roster, entry: Entry) -> set[str]:
    """Return the members that the name and the evnode_node_id of an entry stand for."""
    named = {each.node_id for each in roster.identities.values() if each.former_name == entry.name}
    own = roster.identities[entry.name]
    if own.former_name == entry.name:
        named = {own.node_id}
    if entry.node_id or not named:
        named |= {entry.listed_id} & roster.members.keys()
    return named


def _list_addressed_members(roster: Roster, entry: Entry, identity: Identity) -> set[str]:
    """A host that has really moved to the former address of another member is not mistaken for it."""
    if not identity.is_confirmed or entry.has_moved:
        return set()
    return {node_id for node_id, address in roster.members.items() if is_same_address(address, entry.listed_address)}


def _describe_host(roster: Roster, entry: Entry, identity: Identity, addressed: set[str]) -> str:
    name, own = entry.name, find_own_name(roster, identity.node_id)
    if identity.is_copy:
        return f"{name} ({entry.ansible_host}) and {roster.names[identity.node_id]} both say that they are {own}."
    if not identity.is_confirmed:
        return f"{name} has the address of {own}, {identity.address}."
    if own != name:
        return f"The host that it calls {name} ({entry.ansible_host}) says that it is {own}."
    if addressed:
        return f"It gives {name} the address of {find_own_name(roster, min(addressed))}, {entry.listed_address}."
    return f"{name} says that its node ID is {identity.node_id}, but its evnode_node_id is {entry.node_id}."


def find_own_name(roster: Roster, node_id: str) -> str:
    """Return the name under which the operator knows a member, whichever entry leads to its host now."""
    identity = roster.identities.get(roster.names.get(node_id, ""))
    former = identity.former_name if identity else None
    if former and former in roster.entries:
        return former
    listed = [name for name, entry in roster.entries.items() if entry.listed_id == node_id]
    return next(iter(listed), former or node_id)


def list_own_names(roster: Roster) -> dict[str, str]:
    """Return, by its own name, the entry that leads to each member. Any other host keeps its name if that is free."""
    names = {find_own_name(roster, node_id): name for node_id, name in roster.names.items()}
    others = {name: name for name in roster.entries if name not in roster.identities}
    return {**others, **names}


def _format_entry(roster: Roster, node_id: str) -> str:
    """Return a host of a YAML inventory, with those of the identifying variables that this inventory uses."""
    host = roster.entries.get(roster.names.get(node_id, ""))
    variables = {"ansible_host": host.ansible_host if host else roster.members[node_id]}
    if any(entry.address for entry in roster.entries.values()):
        variables["evnode_address"] = roster.members[node_id]
    if any(entry.node_id for entry in roster.entries.values()):
        variables["evnode_node_id"] = node_id
    return f"{find_own_name(roster, node_id)}: {_format_variables(variables)}"


def _format_variables(variables: Mapping[str, str]) -> str:
    return "{" + ", ".join(f"{name}: '{value}'" for name, value in variables.items()) + "}"


def advise_on_missing(roster: Roster) -> str:
    """Return the remedy for the members that the inventory lacks, as sentences."""
    missing = roster.missing
    if not missing:
        return "Add it to the inventory again."
    remedy = f"Put {', '.join(missing)} back into the inventory, at {', '.join(missing.values())}, even if it is down."
    # A host that is down cannot say who it is, and the controller does not resolve DNS names.
    unknown = [name for name, entry in roster.entries.items() if not entry.profile and name not in roster.identities]
    if unknown:
        choices = " or ".join(f"'evnode_node_id: {node_id}'" for node_id in missing)
        remedy += f" If {' or '.join(unknown)} is that host under a new name, set {choices} for it instead."
    return remedy


def list_changed_ids(roster: Roster) -> Iterator[tuple[str, str]]:
    """Yield each member for which the inventory sets another node ID, with a sentence about it."""
    for name, identity in roster.identities.items():
        wanted = roster.entries[name].node_id
        if wanted and wanted != identity.node_id:
            yield name, f"{name} has the node ID {identity.node_id} in the cluster, and {wanted} in evnode_node_id."


def list_changed_addresses(roster: Roster) -> Iterator[tuple[str, str]]:
    """Like ``list_changed_ids``, for a member whose host still has the address with which it joined."""
    for name, identity in roster.identities.items():
        entry = roster.entries[name]
        if not identity.is_confirmed or entry.has_moved:
            continue
        if is_address(entry.listed_address) and not is_same_address(entry.listed_address, identity.address):
            places = f"at {identity.address} in the cluster, and at {entry.listed_address} in the inventory"
            yield name, f"{name} is {places}."
