# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""List the protections that members lack, for the closing summary, the report and ``status``."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from ...module_utils._types.status import ProtectionProblem, Status
from .._findings.finding import Finding, as_sentence
from .._findings.typed_command import resolve_commands, typed_command
from .._run.run import Run
from . import catalog

_DOUBLE_SIGNING = "After a failover, this member could sign a height twice."
# By id: the name for the operator, and what can happen without it.
_PROTECTIONS = {
    catalog.RAFT_FIREWALL.id: ("Raft firewall", "Any host can reach the Raft port, which has no authentication."),
    catalog.RAFT_ACCOUNTS.id: (
        "Raft firewall for local accounts",
        "Any account or container on this host can reach the Raft ports, which have no authentication.",
    ),
    catalog.STORE_LINK.id: ("store link", "An old configuration could open the block store and double-sign."),
    catalog.BACKUP_JOBS.id: (
        "block store at the original path",
        "A backup job that saves only that path succeeds without any block.",
    ),
    catalog.DEAD_CONNECTIONS.id: (
        "way to close connections to a dead leader",
        "A failover can take 8 s longer than usual, because the new leader waits for the dead one.",
    ),
    catalog.GUARD.id: ("running guard service", _DOUBLE_SIGNING),
    catalog.GUARD_RAFT_LOG.id: ("guard that can read its Raft log", _DOUBLE_SIGNING),
    catalog.GUARD_MARGIN.id: ("guard that can act in time", _DOUBLE_SIGNING),
    catalog.STORE_FLUSH.id: ("guard that can flush its block store", "A power loss of all members could lose blocks."),
    catalog.WATCH.id: (
        "running watch service",
        "A failover can take longer, and this member's orphaned blocks go unnoticed.",
    ),
    catalog.DRAIN.id: (
        "active drain service",
        "If this member is stopped or rebooted by hand while it leads, it loses accepted transactions.",
    ),
    catalog.RECORDS.id: (
        "record of its node's settings",
        "Its Raft peers and its access to the DA layer cannot be checked.",
    ),
    catalog.SERVICE_DUTIES.id: (
        "fully working services",
        "The service retries, but that duty may not protect this member.",
    ),
}
_OWN_FIREWALL = " or restrict the port in your own firewall and set evnode_close_raft_ports: false"


class MissingProtection(ProtectionProblem):
    """A protection that a member lacks. ``risk``: what can happen without it."""

    member: str
    risk: str


def missing_protections(run: Run, statuses: Mapping[str, Status]) -> list[MissingProtection]:
    wants_firewall = run.settings.get("evnode_close_raft_ports")
    return [
        {
            "member": name,
            "protection": entry["protection"],
            "risk": _PROTECTIONS[entry["protection"]][1],
            "reason": " ".join(run.settings.hide(entry["reason"]).split()),
            "remedy": resolve_commands(entry["remedy"])
            + (_OWN_FIREWALL if entry["protection"] == catalog.RAFT_FIREWALL.id else ""),
            "command": entry["command"],
        }
        for name, status in statuses.items()
        for entry in status["missing_protections"] or []
        if wants_firewall or entry["protection"] not in (catalog.RAFT_FIREWALL.id, catalog.RAFT_ACCOUNTS.id)
    ]


def protection_reasons(run: Run, statuses: Mapping[str, Status], _producer: str | None) -> Iterator[Finding]:
    for entry in missing_protections(run, statuses):
        member, label = entry["member"], _PROTECTIONS[entry["protection"]][0]
        message = f"{member} has no {label}: {entry['reason']}. {entry['risk']}"
        remedy = as_sentence(f"to fix it, {entry['remedy']}")
        yield catalog.BY_ID[entry["protection"]](member, message, remedy, command=entry["command"])
    for name, status in statuses.items():
        if why := status["reasons"].get("missing_protections"):
            message = f"Its Raft firewall and store link could not be checked: {why}."
            remedy = f"To check again, run {typed_command('status')}"
            yield catalog.PROTECTIONS_UNKNOWN(name, message, remedy, command="status")
