# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Report an inventory that differs from what the hosts say, and leave out the findings that only follow from that."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from .._findings.finding import ALL, DOWN, Finding
from .._findings.typed_command import typed_command
from .._run.mismatch import list_changed_addresses, list_changed_ids
from .._run.run import Run
from . import catalog
from .production import Hosts


def explain_inventory(
    run: Run, hosts: Hosts, findings: Sequence[Finding], problems: Mapping[str, Finding | None]
) -> list[Finding]:
    """Return the findings with those about the inventory. ``problems``: why each member is not in sync."""
    if run.mix_up:
        # The other checks compare a host with the settings of another, and their commands would be refused.
        follows = (catalog.NOT_IN_INVENTORY.id, catalog.ADDRESS_CHANGED.id)
        kept = [each for each in findings if each.severity == DOWN or each in problems.values()]
        cause = catalog.INVENTORY_MISMATCH(ALL, run.mix_up.cause, run.mix_up.remedy)
        return [cause, *(each for each in kept if each.id not in follows)]
    if not hosts.raft_members or (hosts.end and hosts.end.is_certain):
        return list(findings)
    if not hosts.unread and any(each.id == catalog.NOT_IN_INVENTORY.id for each in findings):
        findings = [each for each in findings if each.id != catalog.PRODUCER_UNKNOWN.id]
    return [*findings, *_changed_members(run), *_renamed_hosts(run)]


def _changed_members(run: Run) -> Iterator[Finding]:
    roster = run.roster
    change = f"To create a cluster with the inventory's value, which takes two short downtimes, run {typed_command()}"
    for name, message in list_changed_ids(roster):
        remedy = f"Set 'evnode_node_id: {roster.identities[name].node_id}' for {name}. {change}"
        yield catalog.INVENTORY_MISMATCH(name, message, remedy, command="migrate")
    for name, message in list_changed_addresses(roster):
        remedy = f"Set 'evnode_address: {roster.identities[name].address}' for {name}. {change}"
        yield catalog.INVENTORY_MISMATCH(name, message, remedy, command="migrate")


def _renamed_hosts(run: Run) -> Iterator[Finding]:
    renamed = [
        f"{name} was {identity.former_name}"
        for name, identity in run.roster.identities.items()
        if identity.former_name not in (None, name)
    ]
    if renamed:
        message = (
            f"The same hosts have new names in the inventory: {', '.join(renamed)}. They keep their Raft node IDs. "
            "Their services still use the former names in logs and metrics."
        )
        yield catalog.HOSTS_RENAMED(ALL, message)
