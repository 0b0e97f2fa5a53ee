# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check whether a rollback is possible without signing a height again. Nothing has been stopped at this point."""

from __future__ import annotations

import typing as t

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError

from .._model.running_nodes import MAX_LAG, height_of
from . import outcome
from .stranded_blocks import (
    MANUAL,
    committed_height,
    describe_heights,
    find_stranded,
    has_complete_leader,
    stored_height,
)

if t.TYPE_CHECKING:
    from collections.abc import Mapping

    from .._model.results import RollbackCheck
    from .._model.status import LastBlock, Status
    from .._settings.inventory import Inventory

NOTHING_TO_DO: RollbackCheck = {
    "floor": 0,
    "behind": False,
    "heights_at_risk": None,
    "crashing": [],
    "is_sequencer_complete": False,
}


class _Cluster(t.NamedTuple):
    """The members of the running cluster that were read, and how many members it has."""

    members: Mapping[str, Status]
    size: int


def _read_cluster(inventory: Inventory) -> _Cluster:
    chain, statuses = inventory.chain, inventory.statuses("status")
    names = [*chain["raft_members"], *chain["waiting"]]
    return _Cluster({name: statuses[name] for name in names if name in statuses}, len(names) + chain["away"])


def _find_crashing(members: Mapping[str, Status]) -> list[str]:
    return [name for name, status in members.items() if status["crashes"] or "start" in status["reasons"]]


def check_automatic(inventory: Inventory, last_block: LastBlock) -> RollbackCheck:
    """Prepare the rollback after a failed cutover. It is never refused, because block production has stopped.

    This run has created the cluster, so its members were reachable a minute ago. The handover counts them itself.
    """
    cluster, statuses = _read_cluster(inventory), inventory.statuses("status")
    joiners = {name: status for name, status in cluster.members.items() if name != inventory.sequencer}
    floor = outcome.max_height(statuses, last_block)
    own_height = max(
        height_of(statuses[inventory.sequencer]) if inventory.sequencer in statuses else 0, last_block.get("n") or 0
    )
    # Once the joiners have left the cluster, no further block can be committed, and their logs are final.
    are_logs_final = len(joiners) == cluster.size - 1 and all(
        status["mode"] == "follower" and status["logged_height"] is not None for status in joiners.values()
    )
    return {
        **NOTHING_TO_DO,
        "floor": floor,
        "crashing": _find_crashing(joiners),
        "is_sequencer_complete": are_logs_final and own_height >= max(floor, committed_height(*cluster)),
    }


def check_requested(inventory: Inventory, last_block: LastBlock) -> RollbackCheck:
    """Check a rollback that the operator has asked for, also as part of a membership change. Raise HaError."""
    cluster, statuses, results = _read_cluster(inventory), inventory.statuses("status"), inventory.results("status")
    sequencer, trust = inventory.sequencer, str(inventory.setting("evnode_rollback_trust") or "")
    error = outcome.rollback_error(results, last_block, sequencer, trust, inventory.chain["missing"])
    if not error and not trust:
        error = _describe_stranded(cluster, sequencer) or _describe_crash_loop(inventory, cluster)
    if error:
        raise HaError(f"Cannot roll back. {error} Nothing was changed.")
    hanging = next((result["hanging"] for result in results.values() if (result or {}).get("hanging")), "")
    if hanging and not trust:
        raise HaError(hanging)
    floor = outcome.max_height(statuses, last_block)
    has_other_leader = any(status["leader"] for name, status in statuses.items() if name != sequencer)
    lag = floor - (height_of(statuses[sequencer]) if sequencer in statuses else 0)
    return {
        **NOTHING_TO_DO,
        # If a store could not be read, the handover finds out whether any has the logged blocks, and aborts otherwise.
        "floor": floor if trust or has_complete_leader(cluster.members) else max(floor, committed_height(*cluster)),
        "behind": has_other_leader and lag > MAX_LAG,
        "heights_at_risk": _describe_risk(cluster, sequencer, floor) if trust else None,
    }


def _describe_stranded(cluster: _Cluster, sequencer: str) -> str:
    heights = find_stranded(*cluster)
    if not heights:
        return ""
    return (
        f"The Raft logs have {describe_heights(heights)}, which no member's block store has, so the single sequencer "
        f"would sign {'that height' if len(heights) == 1 else 'these heights'} again. If the cluster is electing a "
        f"leader, run the command again. Otherwise see {MANUAL} before you pass -e evnode_rollback_trust={sequencer}."
    )


def _describe_crash_loop(inventory: Inventory, cluster: _Cluster) -> str:
    crashing = _find_crashing(cluster.members)
    if not crashing:
        return ""
    return (
        f"The node on {' and '.join(crashing)} keeps crashing, so it could not confirm the last block. Its journal has "
        f"the cause. If its data is damaged, run {inventory.values['commands']['rebuild']} -e "
        f"evnode_rebuild={crashing[0]} first. Or pass -e evnode_rollback_trust={inventory.sequencer} to continue from "
        f"the block store of {inventory.sequencer}, at the risk of losing blocks that only other members have."
    )


def _describe_risk(cluster: _Cluster, sequencer: str, floor: int) -> str:
    """Return the heights that a rollback from the sequencer's own store may sign again."""
    own = stored_height(cluster.members[sequencer]) if sequencer in cluster.members else None
    stores = [stored_height(status) or 0 for status in cluster.members.values()]
    highest = max(floor, committed_height(*cluster), *stores)
    if own is None:
        risk = f"Its height is unknown. The chain has reached block {highest}, and any block that it lacks is lost"
    elif own < highest and not has_complete_leader(cluster.members):
        risk = f"It lacks {describe_heights(range(own + 1, highest + 1))}"
    else:
        risk = f"It has block {own}. Any later block that it has not stored when it leaves the cluster is lost"
    return (
        f"WARNING: evnode_rollback_trust continues the chain from the block store of {sequencer}. {risk}. The single "
        "sequencer signs the missing heights again, which is a fork for every node that has those blocks."
    )
