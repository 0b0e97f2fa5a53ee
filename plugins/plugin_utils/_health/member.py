# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out why a Raft member could not take over from the leader, and report hosts that are not members."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from ...module_utils._types.mode import Mode
from ...module_utils._types.status import Status
from .._findings.finding import DEGRADED, NOTICE, Reason, reason
from .._run.results import UnreadableHost
from .._run.running_nodes import MAX_LAG, block_age_s, height_of, profiles_of
from .production import Hosts

_REPLACE = "If the host is lost for good, see docs/operate/members.md#replace-a-lost-host"
_JOURNAL = "Check the node's journal on that host."
NOT_RESPONDING, STOPPED = "member-silent", "member-stopped"


def member_problem(hosts: Hosts, name: str, commands: Mapping[str, str]) -> Reason | None:
    """Return the main reason why a Raft member does not count towards the fault tolerance; None if it is in sync."""
    migrate, rebuild = commands["migrate"], f"{commands['rebuild']} -e evnode_rebuild={name}"

    def degraded(identity: str, message: str, remedy: str) -> Reason:
        return reason(identity, DEGRADED, name, f"{name} {message}", remedy)

    if name in hosts.unread:
        return _unread(name, hosts.unread[name], DEGRADED, f"Check the host and the network. {_REPLACE}")
    if name not in hosts.statuses:
        message = "is a member of the Raft cluster, but is not in the inventory. It still counts towards the quorum."
        return degraded("not-in-inventory", message, f"Add it to the inventory again. {_REPLACE}")
    status = hosts.statuses[name]
    errors = status["reasons"]
    if status["mode"] == Mode.ABSENT:
        return degraded("not-joined", "is a member of the Raft cluster, but its host has no node.", _REPLACE)
    if status["mode"] not in (Mode.RAFT, None) or _is_in_older_cluster(hosts, name):
        message = "is a member of the Raft cluster, but is not configured to run in it."
        return degraded("not-joined", message, f"Run {migrate}")
    if "start" in errors:
        remedy = f"Run {rebuild} (see docs/operate/members.md#rebuild-a-member)"
        return degraded("cannot-start", f"cannot start: {errors['start'].rstrip('.')}.", remedy)
    if status["crashes"]:
        remedy = f"{_JOURNAL} If its data is damaged, run {rebuild} (see docs/troubleshoot/outage.md#crash-loop)"
        return degraded(
            "crash-loop", f"is in a crash loop: its node has crashed {status['crashes']} times in a row.", remedy
        )
    if status["unit_active"] is False:
        return degraded(STOPPED, "is stopped.", f"{_JOURNAL} To start it, run {migrate}")
    if status["height"] is None and status["raft_index"] is not None:
        remedy = f"Check that the other members reach its Raft port. {_JOURNAL}"
        return degraded(NOT_RESPONDING, "is running, but has not found a leader yet.", remedy)
    if status["height"] is None:
        return degraded(NOT_RESPONDING, f"does not respond: {errors.get('height', 'no answer')}.", _JOURNAL)
    if status["raft_index"] is None:
        cause = f": {errors['raft_index']}" if "raft_index" in errors else ""
        message = f"does not respond on its Raft port, so it does not count towards the quorum{cause}."
        return degraded("raft-silent", message, _JOURNAL)
    if lag := _lag(hosts, status):
        return degraded("follower-lags", f"is {lag} blocks behind.", f"If it does not catch up: {_JOURNAL.lower()}")
    return client_problem(name, status, DEGRADED)


def client_problem(name: str, status: Status, severity: str) -> Reason | None:
    """Return why the execution client of a responding node could not build the next block; None if it can."""
    client, errors = status["execution"], status["reasons"]
    if status["height"] is None:
        return None
    if "execution" in errors:
        identity, finding = "execution-silent", f"does not respond: {errors['execution']}"
    elif client and client["syncing"]:
        identity, finding = "execution-behind", "is syncing from peers instead of from its node"
    elif client and status["height"] - client["height"] > MAX_LAG:
        identity, finding = "execution-behind", f"is {status['height'] - client['height']} blocks behind its node"
    else:
        return None
    return reason(identity, severity, name, f"Its execution client {finding}.", "Check the client's unit and journal.")


def other_hosts(hosts: Hosts, members: Sequence[str], producer: str | None, migrate: str) -> Iterator[Reason]:
    """Report the hosts that are not Raft members. Only the single sequencer among them affects the health."""
    for name, host in hosts.unread.items():
        if name not in members:
            severity = DEGRADED if name == hosts.sequencer and not members else NOTICE
            yield _unread(name, host, severity, "Check the host and the network.")
    for name, status in hosts.statuses.items():
        if name in members:
            continue
        if status["mode"] == Mode.RAFT:
            message = f"{name} is still configured as a member of a cluster that no longer runs."
            remedy = "Run --tags rollback again" if not members else f"Run {migrate}"
            yield reason("old-member", NOTICE, name, message, f"{remedy} to clean it up.")
        elif status["mode"] == Mode.FOLLOWER and status["height"] is None:
            yield reason("full-node-silent", NOTICE, name, f"{name} is a full node, and does not respond.", _JOURNAL)
        elif problem := client_problem(name, status, DEGRADED if name == producer else NOTICE):
            yield problem


def _unread(name: str, host: UnreadableHost, severity: str, remedy: str) -> Reason:
    why = host.error.rstrip(". ")
    return reason("unreachable", severity, name, f"{name} could not be queried: {why}.", remedy)


def _is_in_older_cluster(hosts: Hosts, name: str) -> bool:
    numbers = {host: profile["cluster"] for host, profile in profiles_of(hosts.statuses).items()}
    return name in numbers and 0 < numbers[name] < max(numbers.values())


def _lag(hosts: Hosts, status: Status) -> int | None:
    """Return how many blocks a member is behind, if that is more than ``MAX_LAG``.

    Members are not read at the same moment. One that was merely read first has a recent block.
    """
    lag = max(map(height_of, hosts.statuses.values())) - height_of(status)
    profile = status.get("profile")
    age_s, block_time_s = block_age_s(status), (profile["block_time_s"] if profile else None) or 1.0
    return lag if lag > MAX_LAG and (age_s is None or age_s > MAX_LAG * block_time_s + 1) else None
