# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide which members the cluster can rely on, for its fault tolerance and for the gate before a planned stop."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from itertools import combinations

from ...module_utils._node.quorum import quorum
from ...module_utils._types.profile import Profile
from ...module_utils._types.status import Status
from .._findings.finding import NOTICE, Finding
from .._run.running_nodes import profiles_of
from . import catalog
from .clocks import find_late_clocks
from .links import BrokenLink, list_broken_links
from .next_start import OF_HOST, find_restart_obstacles
from .slow_disk import find_slow_voters

_CANNOT_LEAD = (
    catalog.SLOW_DISK.id,
    catalog.CLIENT_PROXY.id,
    catalog.CLIENTS_UNANSWERED.id,
)
_CANNOT_PUBLISH = (
    catalog.DA_UNREACHABLE.id,
    catalog.DA_TOKEN_REJECTED.id,
    catalog.DA_READ_ONLY.id,
    catalog.DA_UNFUNDED.id,
    catalog.DA_CANNOT_SUBMIT.id,
)


def find_takeover_obstacles(
    statuses: Mapping[str, Status], profiles: Mapping[str, Profile], leader: str | None
) -> dict[str, str]:
    """Return a clause for each member that is in sync, but would not help to continue after this leader's stop."""
    late_votes = {
        name: f"{name} could not vote in time, because a flush takes at least {seconds:g} s there"
        for name, seconds in find_slow_voters(statuses, profiles).items()
        if leader not in (None, name)
    }
    return late_votes | {
        name: f"{name} could not take over, because its clock is at least {seconds:.0f} s behind that of {leader}"
        for name, seconds in find_late_clocks(statuses, leader).items()
    }


def reaches_quorum(leader: str, members: Collection[str], broken: Sequence[BrokenLink], needed: int) -> bool:
    """Return whether one of these members, as the leader, could replicate its log to enough of them."""
    unreached = {link.target for link in broken if link.source == leader}
    return len(set(members) - unreached) >= needed


def can_elect(members: Collection[str], broken: Sequence[BrokenLink], needed: int) -> bool:
    return any(reaches_quorum(name, members, broken, needed) for name in members)


def can_always_elect(members: Collection[str], remaining: int, broken: Sequence[BrokenLink], needed: int) -> bool:
    """Return whether any ``remaining`` of these members could elect a leader.

    In a group that cannot, each member has more broken links to the others than the group has spare members. So only
    such members are combined, and none are if the network works.
    """
    unreached = {name: {link.target for link in broken if link.source == name} for name in members}
    suspects = set(members)
    while cleared := {name for name in suspects if len(unreached[name] & suspects) <= remaining - needed}:
        suspects -= cleared
    return all(can_elect(group, broken, needed) for group in combinations(sorted(suspects), remaining))


def count_tolerated_failures(
    statuses: Mapping[str, Status], size: int, in_sync: Sequence[str], leader: str | None, findings: Sequence[Finding]
) -> int:
    """Return how many members of a cluster of this ``size`` may fail, whichever they are.

    Any member may become the leader, and a leader's node exits when it loses its role. So a member counts only if it
    could both take over and restart.
    """
    warnings = [each for each in findings if each.severity != NOTICE]
    unfit = {each.member for each in warnings if each.id in _CANNOT_LEAD}
    unpublishing = {each.member for each in warnings if each.id in _CANNOT_PUBLISH}
    if leader not in unpublishing:  # otherwise a failover makes nothing worse
        unfit |= unpublishing
    unfit |= {*find_restart_obstacles(statuses, OF_HOST), *find_late_clocks(statuses, leader)}
    counted = [name for name in in_sync if name not in unfit]
    broken, needed = list_broken_links(statuses, profiles_of(statuses)), quorum(size)
    for failures in range(len(counted) - needed, 0, -1):
        if can_always_elect(counted, len(counted) - failures, broken, needed):
            return failures
    return 0
