# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Determine the state of the chain and the role of each host from what the hosts report.

An error here could start a second sequencer.
"""

from __future__ import annotations

import ipaddress
import json
import typing as t
from collections.abc import Mapping, Sequence
from types import MappingProxyType

from ...module_utils._node.quorum import quorum
from ...module_utils._system.errors import HaError
from ...module_utils._system.host_port import split_address
from ...module_utils._types.mode import Mode
from ...module_utils._types.profile import Absence, Profile
from .._findings.typed_command import typed_command
from .chain import ChainState, MemberFacts, OutdatedSequencer


class MembershipDiff(t.NamedTuple):
    """Differences between the inventory and the Raft membership.

    ``left_out``: the node ids of members that are not in the inventory. ``differences``: a sentence for each of these,
    and for each host that is not a member or has another Raft address. ``readdressed``: the latter.
    """

    left_out: list[str]
    differences: list[str]
    readdressed: list[str]


class MembersByMode(t.NamedTuple):
    """The members of the running cluster, grouped by mode.

    ``raft_members``: those with the Raft log. ``waiting``: members that run as full nodes without it. ``away``: the
    number of other members, whose state is unknown.
    """

    raft_members: list[str]
    waiting: list[str]
    away: int


class Host(t.NamedTuple):
    """``mode`` is None for a host that was not read.

    ``cluster``: number of the newest cluster that it has been a member of, 0 for none. ``membership``: Raft address of
    each member of that cluster by node id. ``is_running``: whether its unit is active. ``was_handed_over``: whether it
    took part in a handover. ``leads``: whether its node leads the cluster, None if it is in none or did not answer.
    For the other fields, see ``LastCluster``.
    """

    mode: str | None = None
    cluster: int = 0
    membership: Mapping[str, str] = MappingProxyType({})
    is_running: bool = False
    was_handed_over: bool = False
    leads: bool | None = None
    rolled_back_to: str | None = None
    rolled_back_as: str | None = None
    rejoins_after: Absence | None = None
    lost_address: str | None = None

    @property
    def is_member(self) -> bool:
        """Whether it has the Raft log of its cluster, and may vote with it now or after a restart in Raft mode."""
        return self.mode == Mode.RAFT or (self.rejoins_after == "catch-up" and self.cluster > 0)

    @property
    def needs_rebuild(self) -> bool:
        """Whether it has left its cluster and cannot return with its Raft log."""
        return self.mode == Mode.FOLLOWER and self.cluster > 0 and self.rejoins_after != "catch-up"


def describe_differing_settings(settings: Mapping[str, Mapping[str, object]], reference: str) -> list[str]:
    """Return a sentence for each setting in which a member differs from ``reference``.

    Mappings are not shown, because they may hold a token.
    """
    sentences = []
    for name, expected in settings[reference].items():
        for member, member_settings in settings.items():
            if member_settings[name] == expected:
                continue
            if isinstance(expected, t.Mapping):
                sentences.append(f"{name} differs between {member} and {reference}.")
            else:
                values = f"{json.dumps(member_settings[name])} on {member} and {json.dumps(expected)} on {reference}"
                sentences.append(f"{name} is {values}.")
    return sentences


def migration_state(modes: Mapping[str, str | None], sequencer: str | None) -> ChainState:
    """Return the state of the chain.

    ``single``: one sequencer produces blocks alone. ``committed``: the sequencer's host is in Raft mode and another
    member is not, or one has lost its configuration, so the cluster has to be completed. ``cluster``: every member is
    in Raft mode. ``unknown``: the mode of the sequencer's host could not be read, or it only follows. Another host may
    then produce blocks, or a handover is under way, so the run must not decide anything.
    """
    sequencer_mode = modes.get(sequencer) if sequencer else None
    if sequencer_mode == Mode.LOST:
        # This includes the case that all have lost it. After a rollback the others are full nodes.
        return "unknown" if set(modes.values()) & {Mode.FOLLOWER, Mode.SINGLE, Mode.UNMANAGED} else "committed"
    if sequencer_mode in (None, Mode.ABSENT, Mode.FOLLOWER):
        return "unknown"
    if sequencer_mode != Mode.RAFT:
        return "single"
    return "cluster" if all(mode == Mode.RAFT for mode in modes.values()) else "committed"


def find_outdated_sequencer(hosts: Mapping[str, Host], sequencer: str) -> OutdatedSequencer | None:
    """Return why the host in ``evnode_sequencer`` is out of step with a cluster that still exists, None if it is not.

    If another host has been a member of a newer cluster, that host runs old state from a snapshot or a backup. If it
    has left a cluster that still has a quorum, the controller cannot tell which side is right.
    """
    host = hosts.get(sequencer, Host())
    members = [name for name, other in hosts.items() if name != sequencer and other.mode in (Mode.RAFT, Mode.LOST)]
    if host.mode in (None, Mode.ABSENT, Mode.LOST) or not members:
        return None
    number, newest = host.cluster, max(hosts[name].cluster for name in members)
    wipe = f"To make {sequencer} a member again, wipe its host, and run with -e evnode_wiped={sequencer}."
    if newest > number:
        newer = [name for name in members if hosts[name].cluster == newest]
        known = f"only knows cluster {number}" if number else "knows no cluster"
        return {
            "finding": f"{sequencer} has outdated state, for example from a restored snapshot: "
            f"{_list_with_verb(newer)} in cluster {newest}, but {sequencer} {known}.",
            "remedy": f"Stop its unit immediately to prevent double-signing. {wipe}",
        }
    size = max(len(hosts[name].membership) for name in members)
    if host.mode in (Mode.RAFT, Mode.FOLLOWER) or not size or len(members) < quorum(size):
        return None
    if any(host.rolled_back_as in hosts[name].membership for name in members):
        return _describe_revived_cluster(hosts, sequencer, members, size)
    return {
        "finding": f"Possible split brain: {sequencer} is set up as the single sequencer, but "
        f"{_list_with_verb(members)} still in cluster {newest}, enough for a quorum.",
        "remedy": f"Run {typed_command('status')} to see which side produces the chain's blocks. If it is the "
        f"cluster, stop the unit on {sequencer} immediately. {wipe} If it is {sequencer}, stop the "
        "units on the other hosts and remove the node's home directory there.",
    }


def _describe_revived_cluster(
    hosts: Mapping[str, Host], sequencer: str, members: Sequence[str], size: int
) -> OutdatedSequencer | None:
    """The receipt of a forced rollback shows which side is right. Members that cannot sign only need a cleanup."""
    running = [name for name in members if hosts[name].is_running and not hosts[name].lost_address]
    if len(running) < quorum(size):
        return None
    return {
        "finding": f"Split brain: a rollback has made {sequencer} the single sequencer, but "
        f"{_list_with_verb(running)} still running as a quorum of the old cluster.",
        "remedy": advise_on_revived_cluster(running),
    }


def advise_on_revived_cluster(members: Sequence[str]) -> str:
    return f"Stop the unit on {', '.join(members)} immediately. Then see docs/troubleshoot/fork.md#fork."


def _list_with_verb(names: Sequence[str]) -> str:
    """Return names with the verb that follows them."""
    return f"{', '.join(names)} {'are' if len(names) > 1 else 'is'}"


def select_newest_cluster(hosts: Mapping[str, Host]) -> dict[str, Host]:
    """Return the hosts with the highest cluster number, whether or not they are still members."""
    newest = max((host.cluster for host in hosts.values()), default=0)
    return {name: host for name, host in hosts.items() if host.cluster == newest}


def list_catching_up(hosts: Mapping[str, Host]) -> list[str]:
    """Return the members of the newest cluster that an interrupted rollback has left as full nodes."""
    return [
        name for name, host in select_newest_cluster(hosts).items() if host.is_member and host.mode == Mode.FOLLOWER
    ]


def list_needing_rebuild(hosts: Mapping[str, Host]) -> list[str]:
    """Return the former members of the newest cluster. One that has missed its start only has to join."""
    return [name for name, host in select_newest_cluster(hosts).items() if host.needs_rebuild]


def compare_membership(
    hosts: Mapping[str, Host],
    sequencer: str,
    members: Sequence[MemberFacts],
    wiped: str = "",
) -> MembershipDiff:
    """Compare the inventory with the Raft membership on the sequencer's host. Without a cluster there is no difference.

    The membership is fixed when a cluster is created: it is in the Raft logs, whatever is configured later. ``wiped``:
    a host that has lost its data and may rejoin under its old node id.
    """
    membership = dict(membership_of(hosts, sequencer))
    if not membership:
        return MembershipDiff([], [], [])
    differences, readdressed = [], []
    for member in members:
        name, node_id, address = str(member["name"]), str(member["node_id"]), str(member["raft_address"])
        raft_address = membership.pop(node_id, None)
        if raft_address is None:
            differences.append(f"{name} is not a member of the cluster.")
        elif _normalize_address(raft_address) != _normalize_address(address):
            readdressed.append(name)
            differences.append(
                f"{name} ({node_id}) is at {raft_address} in the cluster and at {address} in the inventory."
            )
        elif _is_in_older_cluster(hosts, name, sequencer):
            differences.append(f"{name} ({node_id}) belongs to an older cluster, not to the running one.")
        elif hosts.get(name, Host()).mode == Mode.ABSENT and name != wiped:
            differences.append(
                f"{name} ({node_id}) is a member of the cluster, but its host no longer has any cluster state. If the "
                f"old host was wiped or permanently destroyed, run with -e evnode_wiped={name} to replace it with this "
                "one, without downtime."
            )
    differences += [
        f"{node_id} at {raft_address} is a member of the cluster but is not in the inventory."
        for node_id, raft_address in membership.items()
    ]
    return MembershipDiff(sorted(membership), differences, readdressed)


def _is_in_older_cluster(hosts: Mapping[str, Host], name: str, sequencer: str) -> bool:
    """Return whether a host still runs as a member of an earlier cluster, for example after a long downtime."""
    host, current = hosts.get(name, Host()), hosts.get(sequencer, Host())
    return host.mode == Mode.RAFT and host.cluster < current.cluster


def membership_of(hosts: Mapping[str, Host], sequencer: str) -> Mapping[str, str]:
    """Return the Raft address of each member of the running cluster by its node id.

    The sequencer's host has it, or another member if that host has lost its configuration.
    """
    host = hosts.get(sequencer, Host())
    if host.mode not in (Mode.LOST, Mode.FOLLOWER):
        return host.membership
    others = [other for other in hosts.values() if other.cluster == host.cluster]
    return next((other.membership for other in others if other.membership), {})


def group_by_mode(hosts: Mapping[str, Host], sequencer: str, members: Sequence[MemberFacts]) -> MembersByMode:
    """Group the members of the running cluster by the mode that each host reports."""
    membership = membership_of(hosts, sequencer)
    number = hosts.get(sequencer, Host()).cluster
    raft_members = [
        name
        for name, host in hosts.items()
        if (host.mode == Mode.RAFT and not _is_in_older_cluster(hosts, name, sequencer))
        or (host.is_member and host.cluster == number)
        or (name == sequencer and host.mode == Mode.FOLLOWER)  # it coordinates every rollback
    ]
    ids = {str(member["name"]): str(member["node_id"]) for member in members}
    waiting = [
        name
        for name, host in hosts.items()
        if name not in raft_members and host.mode == Mode.FOLLOWER and ids.get(name) in membership
    ]
    return MembersByMode(raft_members, waiting, max(0, len(membership) - len(raft_members) - len(waiting)))


def membership_change_error(hosts: Mapping[str, Host], sequencer: str, left_out: Sequence[str], total: int) -> str:
    """Return why the members of the cluster cannot be changed through a rollback to ``sequencer``, or nothing."""
    host = hosts.get(sequencer, Host())
    if not host.is_member:
        return (
            f"{sequencer}, the host in evnode_sequencer, is in mode {host.mode} and is not a member of the running "
            "cluster. Put a member that will remain in the cluster into that group."
        )
    if len(left_out) >= quorum(total):
        return (
            f"{', '.join(left_out)} are a quorum of the {total} members and may hold blocks that no other member has. "
            f"Remove at most {(total - 1) // 2} at a time."
        )
    return ""


def _normalize_address(address: str) -> str:
    """Return a ``host:port`` in a normal form, so that two spellings of an IP address compare equal."""
    host, port = split_address(address)
    try:
        return f"{ipaddress.ip_address(host)} {port}"
    except ValueError:
        return address


def hosts_from(profiles: Mapping[str, Profile | None]) -> dict[str, Host]:
    """Return each host by its name in the inventory. Raises HaError for a profile that lacks a value."""
    hosts = {}
    for name, profile in profiles.items():
        try:
            hosts[name] = _host(profile) if profile else Host()
        except KeyError as exc:
            raise HaError(
                f"The result from {name} has no {exc.args[0]}. Nothing was changed. Use the same version of the "
                "collection for the whole run"
            ) from exc
    return hosts


def _host(profile: Profile) -> Host:
    return Host(
        mode=profile["mode"],
        cluster=int(profile["cluster"]),
        membership=profile["membership"],
        is_running=profile["active_state"] == "active",
        was_handed_over=bool(profile["handed_over"]),
        leads=profile["node"]["leads"],
        rolled_back_to=profile.get("rolled_back_to"),
        rolled_back_as=profile.get("rolled_back_as"),
        rejoins_after=profile.get("rejoins_after"),
        lost_address=profile.get("lost_address"),
    )
