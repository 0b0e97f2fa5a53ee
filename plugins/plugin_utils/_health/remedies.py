# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Adapt the remedies of the health check to the run and to the members that are down."""

from __future__ import annotations

from ...module_utils._node.quorum import quorum
from .._findings.finding import Finding
from .._run.actions import ACTIONS, Absence
from .._run.run import Run
from . import catalog
from .production import Hosts

_NEED_EVERY_HOST = (catalog.NOT_JOINED.id, catalog.RAFT_FIREWALL.id, catalog.RAFT_ACCOUNTS.id)
"""The findings that a repair leaves as they are while a host is down."""


def adapt_remedy(run: Run, hosts: Hosts, finding: Finding) -> Finding:
    """Return the finding with a remedy that does not send the operator into a refusal."""
    is_rebuilt = "rebuild" in run.tags.selected and finding.member == run.settings.get("evnode_rebuild")
    if is_rebuilt and finding.id == catalog.NOT_JOINED.id:  # with the options that this run had
        return finding._replace(remedy="Fix the error above and run the same command again.")
    unreachable = [name for name, host in hosts.unread.items() if host.is_unreachable and name in hosts.raft_members]
    if unreachable and _needs_every_host(hosts, finding, unreachable):
        remedy = f"{finding.remedy.rstrip('.')} (that has to wait until you bring back {', '.join(unreachable)})"
        return finding._replace(remedy=remedy)
    return finding


def _needs_every_host(hosts: Hosts, finding: Finding, unreachable: list[str]) -> bool:
    if finding.command is None:
        return False
    if finding.command == "repair":
        return finding.id in _NEED_EVERY_HOST
    absence = ACTIONS[finding.command].unreachable if finding.command in ACTIONS else Absence.REFUSED
    size = len(hosts.raft_members)
    has_spare = size - len({*unreachable, *hosts.in_maintenance}) > quorum(size)
    return absence is Absence.REFUSED or (absence is Absence.IF_SPARE and not has_spare)
