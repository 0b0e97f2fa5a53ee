# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Report a producer that has paused at its pending limit as one finding, together with the DA node that causes it."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ...module_utils._node import pending_limit
from ...module_utils._types.da import DaAccess
from ...module_utils._types.profile import Profile
from ...module_utils._types.status import Status
from .._findings.finding import WARN, Finding, as_sentence
from .._run.run import Run
from . import catalog
from .da import APPLY_SETTING, DA_NOT_PUBLISHING, node_settings
from .da_access import access_problem

_RESUMES = "The node keeps the transactions that it accepts, and continues by itself once it can publish"


def describe_pause(run: Run, status: Status, profile: Profile | None) -> str | None:
    """Return a sentence without its subject if this producer's pending limit forbids the next block."""
    limit = pending_limit.parse_limit(node_settings(run, profile).get(pending_limit.SETTING))
    da = status.get("da")
    if not da or not pending_limit.is_reached(da["height"] - da["submitted"], limit):
        return None
    return (
        f"has paused after block {da['height']}, because {da['height'] - da['submitted']} blocks wait for the DA "
        f"layer, and {pending_limit.SETTING} is {limit}"
    )


def explain_pause(run: Run, statuses: Mapping[str, Status], findings: Sequence[Finding]) -> Sequence[Finding]:
    """Replace the finding of a missing block, and those of the DA node that causes it, also on other members."""
    name = next((each.member for each in findings if each.id == catalog.NO_BLOCK.id and each.member in statuses), None)
    if name is None or not (pause := describe_pause(run, statuses[name], statuses[name].get("profile"))):
        return findings
    access = _access_of(statuses[name])
    covered = {(catalog.NO_BLOCK.id, name), (DA_NOT_PUBLISHING.id, name)}
    problem = access_problem(name, access, WARN, consequence=_RESUMES, where=APPLY_SETTING, command="restart")
    if access and problem:
        cause, remedy = problem.message, as_sentence(problem.remedy)
        sharing = (each for each, status in statuses.items() if _node_of(status) == access["node"])
        covered |= {(problem.id, each) for each in sharing}
    else:
        node = _node_of(statuses[name])
        cause = f"Its DA node{f' at {node}' if node else ''} has not taken them. {_RESUMES}."
        remedy = "Search the node's journal for 'failed to submit', and check that DA node, its token and its funds."
    remedy, command = f"{remedy} See {pending_limit.MANUAL}", problem.command if problem else None
    paused = catalog.PRODUCTION_PAUSED(name, f"{name} {pause}. {cause}", remedy, command=command)
    return [paused, *(each for each in findings if (each.id, each.member) not in covered)]


def find_publishing_problem(name: str, status: Status) -> Finding | None:
    return access_problem(name, _access_of(status), WARN)


def _access_of(status: Status) -> DaAccess | None:
    return status["da"].get("access") if status["da"] else None


def _node_of(status: Status) -> str | None:
    access = _access_of(status)
    return access["node"] if access else None
