# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Report each host that is unreachable, not in sync, or not a member of the cluster."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from ...module_utils._node.lag import max_lag
from ...module_utils._types.mode import Mode
from .._findings.finding import DEGRADED, NOTICE, Finding
from .._findings.typed_command import typed_command
from .._run.connection_errors import is_disk_full, is_sudo_error
from .._run.members import hosts_from
from .._run.mismatch import advise_on_missing
from .._run.results import UnreadableHost
from .._run.run import Run
from .._run.running_nodes import block_time_of, profiles_of
from . import catalog
from .abandoned_block import find_abandoned_block
from .in_sync import (
    ADDRESS_HINT,
    REPLACE_HINT,
    client_problem,
    maintenance_finding,
    not_joined,
    rebuild_command,
    tip_before,
    why_not_in_sync,
)
from .production import Hosts


def member_problem(run: Run, hosts: Hosts, name: str) -> Finding | None:
    """Return the main reason why a Raft member does not count towards the fault tolerance; None if it is in sync."""
    if name in hosts.unread and name in hosts.in_maintenance:
        return maintenance_finding(name)
    if name in hosts.unread:
        return _unread(name, hosts.unread[name], DEGRADED, f" {ADDRESS_HINT} {REPLACE_HINT}")
    if name in run.lost:
        message = f"{name} was not contacted, because evnode_rollback_lost names it."
        remedy = "It counts towards the quorum until the rollback is complete."
        return catalog.UNREACHABLE(name, message, remedy, severity=DEGRADED)
    if name not in hosts.statuses:
        message = (
            f"{name} is a member of the Raft cluster, but is not in the inventory. It still counts towards the quorum."
        )
        return catalog.NOT_IN_INVENTORY(name, message, f"{advise_on_missing(run.roster)} {REPLACE_HINT}")
    status = hosts.statuses[name]
    if status["mode"] != Mode.ABSENT and _is_in_older_cluster(hosts, name):
        return not_joined(name)
    profile = status.get("profile")
    if profile and (address := profile.get("lost_address")):
        return _address_changed(name, address, run.addresses[name])
    if profile and hosts_from({name: profile})[name].needs_rebuild and not (hosts.end or status.get("is_rebuilding")):
        message = f"{name} has left the cluster in a rollback that was not completed, and has no Raft log."
        remedy = f"To make it a member again, run {rebuild_command(name, status)}"
        return catalog.NOT_JOINED(name, message, remedy, command="rebuild")
    return why_not_in_sync(name, status, tip_before(status, hosts.statuses, block_time_of(status.get("profile"))))


def other_hosts(hosts: Hosts, members: Sequence[str], producer: str | None, migrate: str) -> Iterator[Finding]:
    """Report the hosts that are not Raft members. Only the single sequencer among them affects the health."""
    for name, host in hosts.unread.items():
        if name not in members:
            severity = DEGRADED if name == hosts.sequencer and not members else NOTICE
            yield _unread(name, host, severity)
    for name, status in hosts.statuses.items():
        if name in members:
            continue
        if status["mode"] == Mode.RAFT:
            message = f"{name} is still configured as a member of a cluster that no longer runs."
            remedy = f"Run {typed_command('rollback')} again" if not members else f"Run {migrate}"
            command = "migrate" if members else "rollback"
            yield catalog.OLD_MEMBER(name, message, f"{remedy} to clean it up.", command=command)
        elif status["mode"] == Mode.FOLLOWER and (abandoned := find_abandoned_block(name, status, NOTICE)):
            yield abandoned
        elif status["mode"] == Mode.FOLLOWER and status["height"] is None:
            yield catalog.FULL_NODE_SILENT(name, f"{name} is a full node, and does not respond.")
        elif problem := client_problem(name, status, max_lag(block_time_of(status.get("profile")))):
            yield problem if name == producer else problem._replace(severity=NOTICE)


def _address_changed(name: str, address: str, listed: str) -> Finding:
    message = f"{name} no longer has its address in the cluster, {address}, so its node cannot take part in Raft."
    if listed == address:
        remedy = "Give the host that address again, or correct the inventory. The next status then prints a command."
        return catalog.ADDRESS_CHANGED(name, message, remedy)
    remedy = f"To create a cluster with that address, which takes two short downtimes, run {typed_command()}"
    return catalog.ADDRESS_CHANGED(name, f"{message} The inventory has {listed}.", remedy, command="migrate")


def _unread(name: str, host: UnreadableHost, severity: str, hints: str = "") -> Finding:
    """``hints``: for a host that does not answer SSH. Any other one is not lost."""
    why = host.error.rstrip(". ")
    if is_sudo_error(why):
        return catalog.NO_SUDO(name, f"Ansible cannot become root, so its state is unknown: {why}.", severity=severity)
    message = f"{name} could not be queried: {why}."
    if host.is_unreachable:
        return catalog.UNREACHABLE(name, message, f"Check the host and the network.{hints}", severity=severity)
    if is_disk_full(why):
        return catalog.DISK_FULL(name, message, "Free space or enlarge that disk.", severity=severity)
    return catalog.UNREACHABLE(name, message, "Fix this error on the host.", severity=severity)


def _is_in_older_cluster(hosts: Hosts, name: str) -> bool:
    numbers = {host: profile["cluster"] for host, profile in profiles_of(hosts.statuses).items()}
    return name in numbers and 0 < numbers[name] < max(numbers.values())
