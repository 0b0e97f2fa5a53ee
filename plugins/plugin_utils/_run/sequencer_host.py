# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the member that has the role of the sequencer host, if the inventory's cannot have it or is out of date."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ...module_utils._types.mode import Mode
from .cluster_end import ALONE, find_cluster_end
from .members import Host


def find_recorded_sequencer(hosts: Mapping[str, Host], ids: Mapping[str, str], expected: str) -> str | None:
    """Return the host to which the newest cluster was rolled back, unless that is ``expected`` or has been wiped since.

    ``ids``: the node id of each host, without the suffix of the cluster.
    """
    end = find_cluster_end(hosts, ids)
    if not end or not end.sequencer or end.sequencer == expected or end.sequencer not in hosts:
        return None
    own, recorded = hosts.get(expected, Host()), hosts[end.sequencer]
    targets = {hosts[name].rolled_back_to for name in end.witnesses} - {None}
    if len(targets) > 1 or recorded.mode not in (None, *ALONE):
        return None
    # The operator may have restored or moved the single sequencer since. A snapshot of the old one knows less.
    if own.mode in ALONE and not (recorded.is_running and recorded.cluster > own.cluster):
        return None
    return end.sequencer


def needs_stand_in(host: Host, *, is_wiped: bool) -> bool:
    """Return whether the sequencer host is unreadable, blank, or a replacement that has not joined yet.

    A host with any other state keeps that role, so that a restored snapshot is detected.
    """
    return host.mode in (None, Mode.ABSENT) or (host.mode == Mode.FOLLOWER and (is_wiped or not host.cluster))


def list_stand_ins(
    hosts: Mapping[str, Host], ids: Mapping[str, str], records: Mapping[str, str], absent: str
) -> list[str]:
    """Return the members that can supply settings and keys in place of ``absent``, those with a running node first.

    There are none if the hosts disagree about the cluster. ``records``: each host's original configuration.
    """
    others = {name: host for name, host in hosts.items() if name != absent}
    newest = max((host.cluster for host in others.values()), default=0)
    current = {name: host for name, host in others.items() if host.cluster == newest}
    members = {name: host for name, host in current.items() if host.mode == Mode.RAFT and host.membership}
    if not members or find_cluster_end(hosts, ids) or any(host.mode in ALONE for host in current.values()):
        return []
    first = next(iter(members.values()))
    if any(dict(host.membership) != dict(first.membership) for host in members.values()):
        return []
    names = [name for name in members if name in records]
    if len({records[name] for name in names}) != 1:
        return []
    return sorted(names, key=lambda name: not members[name].is_running)


def describe_inventory_edit(listed: str, sequencer: str, lost: Sequence[str] = ()) -> str | None:
    """Return what the inventory lacks after a rollback, as a clause. ``listed``: the host in evnode_sequencer."""
    edits = []
    if sequencer != listed:
        edits.append(f"move {sequencer} to evnode_sequencer")
        if listed not in lost:
            edits.append(f"move {listed} to evnode_joiners")
    if lost:
        edits.append(f"remove {', '.join(lost)}")
    return ", and ".join(edits) or None
