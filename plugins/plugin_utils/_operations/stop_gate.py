# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The gate before every planned stop of a member. It refuses a stop of the chain that the readings show to be likely.

The callers have counted the members that are in sync. This gate checks that the cluster can rely on them.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence

from ...module_utils._node.quorum import quorum
from ...module_utils._system.errors import HaError
from ...module_utils._types.start import Subject
from .._findings.typed_command import typed_command
from .._health.links import list_broken_links
from .._health.next_start import OF_NODE, find_restart_obstacles
from .._health.tolerance import can_elect, find_takeover_obstacles, reaches_quorum
from .._run.registered import Result
from .._run.run import Run
from .._run.running_nodes import find_leaders, find_raft_nodes


def find_obstacles(run: Run, stopped: str) -> dict[str, str]:
    """Return a clause for each member that the cluster cannot rely on while another one is ``stopped``."""
    statuses = run.results.statuses(Result.VERIFICATION_REFERENCE)
    is_leader = stopped in find_leaders(run.results.statuses(Result.VERIFICATION_CURRENT))
    takeover = find_takeover_obstacles(statuses, run.profiles, stopped if is_leader else None)
    return {**takeover, **find_restart_obstacles(statuses)}


def find_quorum_risk(run: Run, member: str, in_sync: Sequence[str]) -> str | None:
    """Return why the members in sync might not keep producing blocks without ``member``; None if they would.

    Each of them must be able to restart, because without a spare member one late response makes the leader exit.
    """
    current = run.results.statuses(Result.VERIFICATION_CURRENT)
    if member not in find_raft_nodes(current):
        return None  # the cluster runs without it already
    # During a change of members, the inventory has another size than the running cluster.
    is_as_discovered = member in run.profiles and not run.values.get("has_joined")
    membership = run.profiles[member]["membership"] if is_as_discovered else None
    needed = quorum(len(membership)) if membership else run.chain["cluster"]["quorum"]
    others = [name for name in in_sync if name != member]
    obstacles = {name: why for name, why in find_obstacles(run, member).items() if name in others}
    reliable = [name for name in others if name not in obstacles]
    broken = list_broken_links(run.results.statuses(Result.VERIFICATION_REFERENCE), run.profiles)
    leaders = [name for name in find_leaders(current) if name in others]
    if can_elect(reliable, broken, needed) and all(reaches_quorum(name, others, broken, needed) for name in leaders):
        return None
    causes = [*obstacles.values(), *(link.cause for link in broken if {link.source, link.target} <= set(others))]
    return "; ".join(causes) or f"fewer than {needed} other members are in sync"


def require_reliable_quorum(run: Run, member: str, in_sync: Sequence[str]) -> None:
    """Raise HaError unless the cluster can spare ``member``."""
    if risk := find_quorum_risk(run, member, in_sync):
        raise HaError(f"Stopping {member} could stop block production: {risk}. {_describe_next_step(member)}")


def require_restartable(run: Run, names: Collection[str], subjects: tuple[Subject, ...] = OF_NODE) -> None:
    """Raise HaError unless these members, which the run stops or makes exit, would start again."""
    obstacles = find_restart_obstacles(run.results.statuses(Result.VERIFICATION_REFERENCE), subjects)
    if refused := [name for name in names if name in obstacles]:
        causes = "; ".join(obstacles[name] for name in refused)
        raise HaError(f"This run would stop a node that does not come back: {causes}. {_describe_next_step(*refused)}")


def require_safe_copy(run: Run, source: str, in_sync: Sequence[str], *, causes_downtime: bool) -> None:
    """Raise HaError unless the source of a copy or a backup may stop.

    If the operator has accepted a downtime, it has to end again. The leader exits when it loses its quorum.
    """
    if causes_downtime:
        require_restartable(run, [source, *(name for name in in_sync if name != source)])
    else:
        require_restartable(run, [source])
        require_reliable_quorum(run, source, in_sync)


def _describe_next_step(*names: str) -> str:
    return f"The node on {', '.join(names)} keeps running. For the remedy, run {typed_command('status')}"
