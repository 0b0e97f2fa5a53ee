# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out which member of the newest cluster each host of the inventory is.

A host that has its member's files says so itself. Any other host is recognized by its address, or else by its name.
"""

from __future__ import annotations

import base64
import contextlib
import ipaddress
import json
import re
import typing as t
from collections.abc import Mapping, Sequence
from types import MappingProxyType

from ...module_utils._node import flags
from ...module_utils._system import unit_file
from ...module_utils._system.errors import HaError
from ...module_utils._system.host_port import host_of
from ...module_utils._system.paths import MARK
from ...module_utils._types.config import ModeTexts, OnDisk
from ...module_utils._types.mode import Mode
from ...module_utils._types.profile import Profile

_HEADER = re.compile(rf"{re.escape(MARK)} for (.+), mode raft,")
"""The first line of a member's evnode.yaml. It is the only record of its inventory name that every release has."""


class Claim(t.NamedTuple):
    """What a host says about itself. Node IDs have the suffix of their cluster.

    ``name``: the inventory name with which it was configured last. ``membership``: the Raft addresses by node ID, in
    the order of its own file.
    """

    node_id: str | None = None
    name: str | None = None
    membership: Mapping[str, str] = MappingProxyType({})


class Entry(t.NamedTuple):
    """A host of the inventory. ``node_id`` and ``address``: its evnode_node_id and evnode_address, if these are set.

    ``profile`` is None if the host was not read. ``interfaces``: the addresses that it has, if they were read.
    ``is_wiped``: evnode_wiped names it.
    """

    name: str
    ansible_host: str
    node_id: str | None = None
    address: str | None = None
    profile: Profile | None = None
    interfaces: Sequence[str] = ()
    claim: Claim = Claim()
    is_wiped: bool = False

    @property
    def cluster(self) -> int:
        """The number of the last cluster that the host has been a member of, 0 if there is none or it is unknown."""
        return int(self.profile.get("cluster") or 0) if self.profile else 0

    @property
    def has_moved(self) -> bool:
        """Whether the host no longer has its address in the cluster."""
        return bool(self.profile and self.profile.get("lost_address"))

    @property
    def listed_id(self) -> str:
        """The node ID that the host gets in a new cluster."""
        return self.node_id or self.name

    @property
    def listed_address(self) -> str:
        return self.address or self.ansible_host


class Identity(t.NamedTuple):
    """The member that a host is. ``node_id`` lacks the suffix of the cluster, and ``address`` the port.

    ``former_name``: the inventory name with which the host was configured last, if it has a record of that.
    ``is_confirmed``: the host has said so itself. ``is_copy``: another host of the inventory says the same.
    """

    node_id: str
    address: str
    former_name: str | None = None
    is_confirmed: bool = False
    is_copy: bool = False


class Roster(t.NamedTuple):
    """``members``: the address of each member of the newest cluster, by node ID without the suffix.

    ``identities`` lacks the hosts that are no members. After a rollback, both are empty, and ``last_ids`` has the node
    ID that each host had in the cluster.
    """

    entries: Mapping[str, Entry]
    members: Mapping[str, str]
    identities: Mapping[str, Identity]
    last_ids: Mapping[str, str] = MappingProxyType({})

    @property
    def names(self) -> dict[str, str]:
        """The inventory name of each member that the inventory has, by node ID."""
        return {identity.node_id: name for name, identity in self.identities.items() if not identity.is_copy}

    @property
    def ids(self) -> dict[str, str]:
        """The node ID of each host. A host that is no member never has that of a member."""
        ids = {**self.last_ids, **{name: node_id for node_id, name in self.names.items()}}
        taken = {*self.members, *self.last_ids.values()}
        for name, entry in self.entries.items():
            is_taken = entry.listed_id in taken
            ids.setdefault(name, f"{entry.listed_id}.not-a-member" if is_taken else entry.listed_id)
        return ids

    @property
    def missing(self) -> dict[str, str]:
        """The address of each member that the inventory lacks."""
        names = self.names
        return {node_id: address for node_id, address in sorted(self.members.items()) if node_id not in names}

    def name_members(self, number: int) -> dict[str, str]:
        """Return the inventory name of each member of this cluster, by its node ID with the suffix.

        A member that the inventory lacks is left out, unless another host has its node ID as its name.
        """
        suffix = cluster_suffix(number)
        names = {f"{node_id}{suffix}": name for name, node_id in self.ids.items()}
        for node_id, address in self.missing.items():
            if f"{node_id}{suffix}" in self.entries:
                names[f"{node_id}{suffix}"] = f"{node_id}{suffix} at {address}"
        return names

    @property
    def current_names(self) -> dict[str, str]:
        """The name of each renamed host, by the names that the members' records may still have for it."""
        names = self.names
        former = {old: name for name in names.values() if (old := self.identities[name].former_name)}
        return {old: name for old, name in {**names, **former}.items() if old not in self.entries}


def cluster_suffix(number: int) -> str:
    """Return the suffix of node ids and Raft directory in the cluster with this number."""
    return "" if number == 1 else f"-{number}"


def read_claim(profile: Profile | None, on_disk: OnDisk | None) -> Claim:
    """Return the member that a host is, or was until a rollback."""
    if not profile:
        return Claim()
    if profile.get("mode") not in (Mode.RAFT, Mode.LOST) and not profile.get("rejoins_after"):
        # Its files may be those for a cluster that has not been created yet.
        return Claim(profile.get("rolled_back_as"))
    if membership := profile.get("membership"):
        return Claim(profile.get("node_id"), _read_name(on_disk.get("raft") if on_disk else None), membership)
    # Its configuration is lost, and the record of it is in another directory.
    with contextlib.suppress(HaError, LookupError, TypeError, ValueError):
        return _parse_record(json.loads((on_disk and on_disk["applied"]) or "")["files"])
    return Claim()


def _read_name(files: ModeTexts | None) -> str | None:
    header = _HEADER.match(base64.b64decode(files["yaml"]).decode("utf-8", "replace")) if files else None
    return header[1] if header else None


def _parse_record(files: ModeTexts) -> Claim:
    settings = flags.parse(unit_file.read_arguments_file(files["arguments"])).flags
    peers = dict(peer.split("@") for peer in settings["raft.peers"].split(","))
    node_id = settings["raft.node_id"]
    return Claim(node_id, _read_name(files), {node_id: settings["raft.raft_addr"], **peers})


def is_same_address(one: str, other: str) -> bool:
    """An IPv6 address has several spellings."""
    try:
        return ipaddress.ip_address(one.strip("[]")) == ipaddress.ip_address(other.strip("[]"))
    except ValueError:
        return one == other


def identify_hosts(entries: Sequence[Entry]) -> Roster:
    """Return who each host is. The result does not depend on the order of the inventory."""
    entries = sorted(entries, key=lambda entry: entry.name)
    newest = max((entry.cluster for entry in entries), default=0)
    suffix = cluster_suffix(max(newest, 1))
    current = [entry for entry in entries if entry.cluster == newest]
    # The one that most hosts have, because the file of one may have been edited.
    memberships = [dict(entry.claim.membership) for entry in current if entry.claim.membership]
    if not memberships:
        last_ids = {entry.name: node_id for entry in current if (node_id := _find_last_id(entry))}
        return Roster({entry.name: entry for entry in entries}, {}, {}, last_ids)
    membership = max(memberships, key=memberships.count)
    members = {node_id.removesuffix(suffix): host_of(address) for node_id, address in membership.items()}
    identities: dict[str, Identity] = {}
    for entry in sorted(current, key=lambda entry: _rank_claim(entry, suffix)):
        if entry.claim.node_id in membership:
            node_id = entry.claim.node_id.removesuffix(suffix)
            is_copy = any(other.node_id == node_id for other in identities.values())
            identities[entry.name] = Identity(
                node_id, members[node_id], entry.claim.name, is_confirmed=True, is_copy=is_copy
            )
    # A blank host may have got the address of one lost member, and the name of another.
    blank = [entry for entry in entries if entry.profile and not entry.cluster]
    addressed = [entry for entry in entries if not _is_new_full_node(entry)]
    for candidates, matches in ((blank, _has_name), (addressed, _has_address), (entries, _has_name)):
        for entry in candidates:
            taken = {identity.node_id for identity in identities.values()}
            found = [node_id for node_id in members if node_id not in taken and matches(entry, node_id, members)]
            if entry.name not in identities and len(found) == 1:
                identities[entry.name] = Identity(found[0], members[found[0]])
    return Roster({entry.name: entry for entry in entries}, members, dict(sorted(identities.items())))


def _find_last_id(entry: Entry) -> str | None:
    """Return the node ID in a host's receipt of a rollback, if that has ended the host's last cluster.

    A host that has missed a cutover has the receipt of the cluster before, in which node-2 is no "node" of cluster 2.
    """
    node_id, suffix = entry.claim.node_id, cluster_suffix(entry.cluster)
    if not node_id or not entry.profile or node_id == f"{entry.listed_id}{cluster_suffix(entry.cluster - 1)}":
        return None
    is_current = node_id.endswith(suffix) and (entry.profile.get("rolled_back_to") or node_id).endswith(suffix)
    return node_id.removesuffix(suffix) if is_current else None


def _rank_claim(entry: Entry, suffix: str) -> tuple[bool, bool]:
    """Of two hosts that claim to be one member, that with its address and its name comes first."""
    has_name = entry.name == entry.claim.name or f"{entry.listed_id}{suffix}" == entry.claim.node_id
    return entry.has_moved, not has_name


def _is_new_full_node(entry: Entry) -> bool:
    """Return whether a host syncs for the next cluster. It is no member of this one, even at the address of one."""
    return bool(entry.profile and entry.profile.get("mode") == Mode.FOLLOWER) and not (entry.cluster or entry.is_wiped)


def _has_name(entry: Entry, node_id: str, _members: Mapping[str, str]) -> bool:
    return entry.listed_id == node_id


def _has_address(entry: Entry, node_id: str, members: Mapping[str, str]) -> bool:
    addresses = [entry.listed_address, *(interface.partition("/")[0] for interface in entry.interfaces)]
    return any(is_same_address(address, members[node_id]) for address in addresses)
