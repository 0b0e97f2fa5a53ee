# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Adapt the remedies of the health check to the run and to the members that are down."""

from __future__ import annotations

from .._findings.finding import Finding
from .._run.members import hosts_from
from .._run.prerequisites import Prerequisite, Situation, advise
from .._run.run import Run
from .._run.running_nodes import profiles_of
from . import catalog
from .in_sync import needs_copy
from .production import SKIPPED, Hosts

_NEED_EVERY_HOST = (catalog.RAFT_FIREWALL.id, catalog.RAFT_ACCOUNTS.id, catalog.MIGRATION_UNFINISHED.id)
"""The findings that a repair leaves as they are while a host is down."""


def read_situation(run: Run, hosts: Hosts) -> Situation:
    profiles = profiles_of(hosts.statuses)
    # A host that this run has left out, after a failure or with --limit, does not hold up the next one.
    down = [name for name, host in hosts.unread.items() if host != SKIPPED]
    by_name = hosts_from({name: profiles.get(name) for name in run.names if name in profiles or name in down})
    halted = [name for name, status in hosts.statuses.items() if status.get("halt")]
    return Situation(
        by_name, profiles, run.ids, run.inventory_sequencer, len(hosts.raft_members), halted, hosts.in_maintenance
    )


def adapt_remedy(run: Run, situation: Situation, finding: Finding) -> Finding:
    """Return the finding with a remedy that does not send the operator into a refusal."""
    is_rebuilt = "rebuild" in run.tags.selected and finding.member == run.settings.get("evnode_rebuild")
    if is_rebuilt and finding.id == catalog.NOT_JOINED.id:  # with the options that this run had
        return finding._replace(remedy="Fix the error above and run the same command again.")
    if finding.command is None:
        return finding
    member = finding.member if finding.member in situation.hosts else ""
    first = situation.find_prerequisite(finding.command, member)
    if first is None and finding.command == "repair" and situation.unread and _needs_every_host(situation, finding):
        first = Prerequisite(f"bring back {', '.join(situation.unread)}")
    if first is None:
        return finding
    if first.command:
        return finding._replace(remedy=f"First {first.step}: run {first.command}")
    return finding._replace(remedy=f"{finding.remedy.rstrip('.')} (that has to wait until you {first.step})")


def _needs_every_host(situation: Situation, finding: Finding) -> bool:
    if finding.id == catalog.NOT_JOINED.id:
        return finding.member not in situation.hosts or not situation.hosts[finding.member].is_member
    return finding.id in _NEED_EVERY_HOST


def advise_on_rebuild(run: Run, name: str) -> str:
    """Return the sentence with the command that rebuilds a member, or finishes its rebuild."""
    settings = {"evnode_seed": "copy"} if needs_copy(run.profiles[name]) else {}
    command = advise(run, "rebuild", name, evnode_rebuild=name, **settings)
    return f"Once the other members are in sync, rebuild {name} with {command}"
