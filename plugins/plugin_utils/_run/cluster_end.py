# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out whether a rollback has ended the newest cluster, or may have.

A member that has missed the rollback cannot tell. Starting it or rolling back to it would create a second signer, so
every decision and the health check ask here.
"""

from __future__ import annotations

import typing as t
from collections.abc import Mapping, Sequence

from ...module_utils._node.quorum import quorum
from ...module_utils._types.mode import Mode
from .chain import OutdatedSequencer
from .identity import cluster_suffix
from .members import Host

ALONE = (Mode.SINGLE, Mode.UNMANAGED)
"""The modes of a single sequencer."""
_LOST_IN_HANDOVER = "docs/troubleshoot/failed-run.md#sequencer-host-lost-during-a-handover"


class ClusterEnd(t.NamedTuple):
    """``witnesses``: the hosts that show it. ``unseen``: the hosts that were not read.

    ``is_certain``: whether the rollback was committed. Otherwise only an unseen host knows. ``sequencer``: its target,
    None if that is unknown.
    """

    witnesses: Sequence[str]
    unseen: Sequence[str]
    is_certain: bool
    sequencer: str | None = None

    def describe(self) -> OutdatedSequencer:
        """Return why a run cannot continue without the single sequencer's host, and the remedy."""
        witnesses = ", ".join(self.witnesses)
        awaited = self.sequencer or ", ".join(self.unseen)
        if not self.is_certain:
            return {
                "finding": f"{witnesses} left the cluster in a rollback. Without {awaited}, it is unknown whether that "
                "rollback has started a single sequencer.",
                "remedy": f"Bring {awaited} back. See {_LOST_IN_HANDOVER}.",
            }
        if self.sequencer and self.sequencer not in self.unseen:
            return {
                "finding": f"The records of {witnesses} show more than one rollback of the same cluster.",
                "remedy": "Make sure that only one single sequencer can start. See docs/troubleshoot/fork.md#fork.",
            }
        target = f"has made {self.sequencer} the single sequencer" if self.sequencer else "has ended the cluster"
        return {
            "finding": f"According to {witnesses}, a rollback {target}. The single sequencer may still be signing, and "
            "may have blocks that no other host has.",
            "remedy": f"Bring {awaited or 'its host'} back. See docs/migrate/rollback.md#single-sequencer-lost.",
        }


def find_cluster_end(hosts: Mapping[str, Host], ids: Mapping[str, str]) -> ClusterEnd | None:
    """Return None if there has been no cluster, or the newest one still exists.

    ``ids``: the node id of each host, without the suffix of the cluster.
    """
    newest = max((host.cluster for host in hosts.values()), default=0)
    current = {name: host for name, host in hosts.items() if newest and host.cluster == newest}
    membership: Mapping[str, str] = next((host.membership for host in current.values() if host.membership), {})
    suffix = cluster_suffix(newest)
    names = {node_id: node_id.removesuffix(suffix) for node_id in membership}
    names.update({f"{ids[name]}{suffix}": name for name in hosts})
    unseen = [name for name in names.values() if hosts.get(name, Host()).mode in (None, Mode.ABSENT)]
    # A rollback that is not forced takes a quorum out of the cluster.
    members = [host for host in current.values() if host.is_member or host.mode == Mode.LOST]
    has_quorum = len(members) >= quorum(len(membership or hosts)) or any(host.leads for host in members)
    # A host that has missed a cutover still has the receipt of the rollback before it, with earlier node ids.
    witnesses = [
        name
        for name, host in current.items()
        if host.rolled_back_as in names or host.rolled_back_to in names or (host.mode in ALONE and not has_quorum)
    ]
    if witnesses:
        targets = [name for name in witnesses if hosts[name].mode in ALONE]
        # A host that is down cannot say which node ID it had, and may have another name by now.
        targets += [names[target] for name in witnesses if (target := hosts[name].rolled_back_to) in names]
        return ClusterEnd(witnesses, unseen, is_certain=True, sequencer=next(iter(targets), None))
    left = [name for name, host in current.items() if host.mode == Mode.FOLLOWER and not host.rejoins_after]
    if left and unseen and not has_quorum:
        return ClusterEnd(left, unseen, is_certain=False)
    return None


def is_full_node_of_own_cluster(hosts: Mapping[str, Host], name: str, *, is_forced: bool) -> bool:
    """Return whether a host runs as a full node, while others are still members of its last cluster.

    Another full node that cannot rejoin may have promised to stay out. Only a forced rollback disregards that.
    """
    host = hosts.get(name, Host())
    others = [other for each, other in hosts.items() if each != name and other.cluster == host.cluster]
    if not is_forced and any(other.mode == Mode.FOLLOWER and not other.rejoins_after for other in others):
        return False
    return host.mode == Mode.FOLLOWER and any(other.mode == Mode.RAFT for other in others)
