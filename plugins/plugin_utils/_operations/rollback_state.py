# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a rollback knows about the members of the cluster that it ends, and about signers that take no part in it."""

from __future__ import annotations

import typing as t
from collections.abc import Collection, Mapping

from ...module_utils._node.lag import max_lag
from ...module_utils._node.quorum import quorum
from ...module_utils._types.mode import Mode
from ...module_utils._types.status import Status
from .._health.in_sync import tip_before
from .._run.cluster_end import ALONE
from .._run.registered import Result
from .._run.run import Run, cluster_suffix
from .._run.running_nodes import block_time_of, find_leaders, height_of, is_aggregator, list_receiving_new_blocks


class RollbackState(t.NamedTuple):
    """``members``: those that were read. ``size``: all members. ``moved``: those that have lost their Raft address.

    ``absent_voters``: the members that take no part, but respond on their Raft port.
    """

    members: Mapping[str, Status]
    size: int
    block_time_s: float
    moved: Collection[str]
    absent_voters: Collection[str]

    @property
    def voters(self) -> list[str]:
        running = [name for name, status in self.members.items() if status["raft"] or status["raft_index"] is not None]
        return [name for name in running if name not in self.moved]

    @property
    def has_quorum(self) -> bool:
        """Whether enough members run to produce blocks, with or without a part in the rollback."""
        return len(self.voters) + len(self.absent_voters) >= quorum(self.size)

    @property
    def is_quorum_absent(self) -> bool:
        """Whether the members that take no part are a quorum, so that they may have blocks of their own."""
        return self.size - len(self.members) >= quorum(self.size)

    def without(self, names: Collection[str]) -> RollbackState:
        return self._replace(members={name: status for name, status in self.members.items() if name not in names})

    def is_needed(self, name: str) -> bool:
        """Return whether the leader could lose its quorum if this member left."""
        return name in self.voters and len(self.voters) <= quorum(self.size)

    def count_missing_blocks(self, name: str) -> int:
        """Return by how many blocks a member lags behind another one that leads, 0 if that is a normal lag."""
        if set(find_leaders(self.members)) <= {name}:
            return 0
        tip = tip_before(self.members[name], self.members, self.block_time_s)
        lag = tip.height - height_of(self.members[name])
        return lag if lag > max_lag(self.block_time_s) else 0

    def list_behind(self, target: str) -> list[str]:
        """Return the members that fetch their missing blocks as full nodes, before the handover and its downtime."""
        candidates = [name for name in self.members if name == target or name in self.moved]
        return [name for name in candidates if self.count_missing_blocks(name) and not self.is_needed(name)]


def read_rollback_state(run: Run) -> RollbackState:
    chain, profiles = run.chain, run.profiles
    statuses = run.results.statuses(Result.ROLLBACK_STATUS)
    names = [*chain["raft_members"], *chain["waiting"]]
    size = len(names) + chain["away"]
    newest = max((profile["cluster"] for profile in profiles.values()), default=0)
    if not names:  # discovery groups the members by the target's records, and the target is down
        current = {name: profile for name, profile in profiles.items() if profile["cluster"] == newest}
        names = [name for name, profile in current.items() if profile["mode"] in (Mode.RAFT, Mode.FOLLOWER)]
        size = max((len(profile["membership"]) for profile in current.values()), default=0)
    members = {name: statuses[name] for name in names if name in statuses}
    suffix = cluster_suffix(newest)
    voters = {node_id for status in members.values() for node_id in status.get("voters") or ()}
    voters -= {f"{run.ids[name]}{suffix}" for name in members}
    return RollbackState(
        members,
        size,
        block_time_of(run.find_sequencer_profile() or next(iter(profiles.values()), None)),
        moved=[name for name in members if name in profiles and profiles[name].get("lost_address")],
        absent_voters=sorted(node_id.removesuffix(suffix) for node_id in voters),
    )


def describe_single_sequencer(run: Run) -> str | None:
    """Return why a rollback to the target would fork the chain, if another host is set up to sign alone."""
    for name, profile in run.profiles.items():
        if name != run.sequencer and profile["mode"] in ALONE and is_aggregator(profile) is not False:
            return (
                f"{name} is set up as a single sequencer, so a rollback to {run.sequencer} could fork the chain. If "
                f"{name} has the chain's newest blocks, move it to evnode_sequencer. Otherwise stop its unit, disable "
                "it, and name the host in evnode_rollback_lost."
            )
    return None


def describe_absent_signer(run: Run, cluster: RollbackState) -> str | None:
    """Return the evidence that a signer would keep running after the rollback, with the remedy."""
    if len(cluster.absent_voters) >= quorum(cluster.size):
        names = ", ".join(cluster.absent_voters)
        return (
            f"{names} still respond on their Raft port. They are a quorum, and would keep signing blocks beside the "
            f"single sequencer. Make {names} reachable, so that they can take part, or turn their hosts off."
        )
    may_have_leader = find_leaders(cluster.members) or (cluster.absent_voters and cluster.has_quorum)
    if may_have_leader or len(cluster.members) == cluster.size:
        return None
    statuses = run.results.statuses(Result.ROLLBACK_STATUS)
    if receivers := list_receiving_new_blocks(statuses, run.results.earlier_statuses(Result.ROLLBACK_STATUS)):
        return (
            f"New blocks arrive on {', '.join(receivers)}, although the cluster has no leader. So another host is "
            "signing them as a single sequencer. Make that host reachable, or turn it off. If these nodes are only "
            "catching up from the DA layer, wait until they have finished."
        )
    return None
