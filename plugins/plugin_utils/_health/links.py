# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Report the paths between members that drop large packets, or that are too long for the Raft timeouts."""

from __future__ import annotations

import typing as t
from collections import Counter
from collections.abc import Iterator, Mapping

from ...module_utils._types.profile import Profile
from ...module_utils._types.reach import RAFT, Link
from ...module_utils._types.status import Status
from .._config.timings import is_lease_too_short
from .._findings.finding import ALL, Finding
from .._findings.typed_command import typed_command
from .._run.run import Run
from .._run.running_nodes import profiles_of
from . import catalog
from .reach import list_closed_ports


class BrokenLink(t.NamedTuple):
    """As the leader, ``source`` could not replicate its log to ``target``. ``cause`` is a clause that names both."""

    source: str
    target: str
    cause: str


def _list_links(statuses: Mapping[str, Status]) -> Iterator[tuple[str, str, Link]]:
    names = {status.get("member_address"): name for name, status in statuses.items()}
    for source, status in statuses.items():
        for link in status.get("links", ()):
            if target := names.get(link["address"]):
                yield source, target, link


def list_dropping_paths(statuses: Mapping[str, Status]) -> list[tuple[str, str]]:
    """Return the source and the target of each path that drops large packets."""
    return [(source, target) for source, target, link in _list_links(statuses) if link["drops_large_packets"]]


def list_broken_links(statuses: Mapping[str, Status], profiles: Mapping[str, Profile]) -> list[BrokenLink]:
    broken = [
        BrokenLink(closed.source, closed.target, str(closed))
        for closed in list_closed_ports(statuses)
        if closed.purpose == RAFT
    ]
    for source, target, link in _list_links(statuses):
        lease_ms, rtt_ms = profiles[source]["lease_ms"] if source in profiles else 0, link["rtt_ms"] or 0
        if link["drops_large_packets"]:
            broken.append(BrokenLink(source, target, f"the path from {source} to {target} drops large packets"))
        elif 0 < lease_ms <= rtt_ms:
            cause = f"the RTT from {source} to {target}, {rtt_ms:.0f} ms, is longer than the leader lease"
            broken.append(BrokenLink(source, target, cause))
    return broken


def link_reasons(_run: Run, statuses: Mapping[str, Status], _producer: str | None) -> Iterator[Finding]:
    if pairs := sorted({tuple(sorted(pair)) for pair in list_dropping_paths(statuses)}):
        ((name, count),) = Counter(name for pair in pairs for name in pair).most_common(1)
        paths = ", and ".join(f"between {one} and {other}" for one, other in pairs)
        message = (
            f"The network drops large packets {paths}. Connections open, but Raft log entries and large requests hang."
        )
        yield catalog.PATH_MTU(name if count == len(pairs) > 1 else ALL, message)
    profiles = profiles_of(statuses)
    too_long = [
        (link["rtt_ms"] or 0, source, target)
        for source, target, link in _list_links(statuses)
        if source in profiles and is_lease_too_short(profiles[source]["lease_ms"], link["rtt_ms"] or 0)
    ]
    if too_long:
        rtt_ms, source, target = max(too_long)
        message = (
            f"The RTT between {source} and {target} is {rtt_ms:.0f} ms, which is too long for the leader lease of "
            f"{profiles[source]['lease_ms']:g} ms. While a member is down, the leader can lose its lease and exit."
        )
        remedy = (
            "Fix the network. If this RTT stays, remove any raft.*_timeout from evnode_config_overrides, and adapt the "
            f"timeouts with {typed_command('restart')}"
        )
        yield catalog.RAFT_TIMINGS(ALL, message, remedy, command="restart")
