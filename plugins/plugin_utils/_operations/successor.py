# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Apply the rule for a successor to the members that a run has read."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ...module_utils._election.successor_rule import SuccessorRule
from ...module_utils._node.pending_limit import MANUAL
from ...module_utils._system.errors import HaError
from ...module_utils._types.status import Status
from .._health.clocks import find_late_clocks
from .._health.da import inclusion_lag_s
from .._health.next_start import find_restart_obstacles
from .._health.pending_limit import describe_pause, find_publishing_problem
from .._health.reach import build_successor_rule
from .._run.module_results import NodeStatusInfo
from .._run.registered import Result, Variable
from .._run.run import Run
from .._run.running_nodes import find_leaders
from .stop_gate import require_reliable_quorum


def read_rule(run: Run, leader: str, in_sync: Sequence[str], variable: Variable[NodeStatusInfo]) -> SuccessorRule:
    return build_successor_rule(run.results.statuses(variable), leader, in_sync, run.chain["cluster"]["quorum"])


def rank_successors(rule: SuccessorRule, names: Sequence[str], statuses: Mapping[str, Status]) -> list[str]:
    """Return the best one first. A leader does not read the DA layer, so it never makes up for an inclusion lag."""
    unfit = {*find_restart_obstacles(statuses), *find_late_clocks(statuses, rule.leader)}
    unfit |= {name for name, status in statuses.items() if status.get("flush_s")}

    def rank(name: str) -> tuple[object, ...]:
        return name in unfit, rule.rank(name), _cannot_publish(name, statuses), inclusion_lag_s(statuses.get(name))

    return sorted(names, key=rank)


def _cannot_publish(name: str, statuses: Mapping[str, Status]) -> bool:
    return name in statuses and find_publishing_problem(name, statuses[name]) is not None


def choose_successor(run: Run, member: str, in_sync: Sequence[str]) -> str:
    """Return who takes over if ``member`` leads at its stop. Raises HaError if the cluster cannot spare it."""
    rule = read_rule(run, member, in_sync, Result.VERIFICATION_REFERENCE)
    successor = rank_successors(rule, rule.followers, run.results.statuses(Result.VERIFICATION_REFERENCE))[0]
    if member in find_leaders(run.results.statuses(Result.VERIFICATION_CURRENT)):
        require_quorum(rule, successor)
        refuse_futile_transfer(run, member, successor)
    require_reliable_quorum(run, member, in_sync)
    return successor


def refuse_futile_transfer(run: Run, leader: str, successor: str) -> None:
    """A leader at its pending limit cannot be drained. Its queue is worth giving up only if that ends the pause."""
    statuses, later = (
        run.results.statuses(each) for each in (Result.VERIFICATION_REFERENCE, Result.VERIFICATION_CURRENT)
    )
    if leader not in statuses or statuses[leader]["height"] != later[leader]["height"]:
        return
    pause = describe_pause(run, statuses[leader], run.profiles.get(leader))
    if pause and (_cannot_publish(successor, statuses) or not _cannot_publish(leader, statuses)):
        raise HaError(
            f"Cannot transfer leadership: {leader} {pause}. The transactions in its queue would miss the chain, and "
            f"{successor} is not known to publish in its place. {leader} still leads. Restore the DA node first, see "
            f"{MANUAL}"
        )


def require_quorum(rule: SuccessorRule, successor: str) -> None:
    if problem := rule.find_quorum_problem(successor):
        raise HaError(
            f"Cannot transfer leadership: {problem}. {rule.leader} still leads. Open that port between all members, "
            "and run again."
        )
