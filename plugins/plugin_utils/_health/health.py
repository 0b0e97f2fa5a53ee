# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compute the health of the chain. ``status``, the end of every run, the report and the statistics all show this."""

from __future__ import annotations

import typing as t
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from datetime import datetime, timezone

from ...module_utils._member.disks import is_low
from ...module_utils._types.mode import Mode
from ...module_utils._types.profile import Profile
from ...module_utils._types.status import Status
from .._config.pruning import check_retention
from .._findings.finding import ALL, DEGRADED, DOWN, HEALTHY, NOTICE, Finding, Reason, as_sentence
from .._findings.typed_command import typed_command
from .._run.chain import StatusRow
from .._run.cluster_end import find_cluster_end
from .._run.connection_errors import is_disk_full
from .._run.former_names import rename_in_status
from .._run.members import hosts_from
from .._run.registered import Result
from .._run.results import UnreadableHost, failure_of
from .._run.run import Run
from .._run.running_nodes import block_age_s, height_of, profiles_of, settings_of
from .._run.sequencer_host import describe_inventory_edit, find_recorded_sequencer
from . import catalog
from . import table as status_table
from .chain_rules import chain_rules_reasons
from .client_software import client_software_reasons
from .clients import address_reasons, client_reasons
from .clocks import clock_reasons
from .config import config_reasons
from .da import health_reasons
from .forks import history_reasons, withhold_rebuilds
from .full_nodes import full_node_reasons, missing_peer_reasons
from .halt import find_halt
from .installed import installed_reasons, unfinished_migration_reasons
from .inventory import explain_inventory
from .links import link_reasons, list_dropping_paths
from .member import member_problem, other_hosts
from .memory import memory_reasons
from .next_start import start_reasons
from .pending_limit import explain_pause
from .production import SKIPPED, Hosts, Production, find_other_units, production
from .protections import protection_reasons
from .reach import answer_reasons, port_reasons
from .remedies import adapt_remedy, read_situation
from .run_lock import lock_reasons, unfinished_reasons
from .slow_disk import slow_disk_reasons
from .tolerance import count_tolerated_failures

Source = Callable[[Run, Mapping[str, Status], str | None], Iterable[Finding]]

_LABELS = {DOWN: "ERROR", DEGRADED: "WARNING", NOTICE: "NOTE"}


class Health(t.TypedDict):
    """The health as scripts read it. The keys are described in docs/reference/status.md."""

    state: str
    summary: str
    checked_at: str
    producer: str | None
    height: int | None
    block_age_s: float | None
    raft_members: t.Sequence[str]
    in_sync: t.Sequence[str]
    fault_tolerance: int
    reasons: t.Sequence[Reason]
    members: t.Sequence[StatusRow]


def backup_jobs(run: Run, statuses: Mapping[str, Status], producer: str | None) -> Iterator[Finding]:
    """Remind the operator of the backup jobs, in the run that has rolled the chain back."""
    chain, is_cluster = run.find_chain(), any(status["mode"] == Mode.RAFT for status in statuses.values())
    if chain and chain["state"] == "cluster" and producer and not is_cluster:
        message = "The backup playbook needs a cluster, and a rollback can change the path of the block store."
        remedy = f"Update the backup jobs of {producer}. See docs/migrate/rollback.md#after-the-rollback."
        yield catalog.BACKUP_JOBS(ALL, message, remedy)


def outdated_inventory(run: Run, hosts: Hosts) -> Iterator[Finding]:
    """The run that has rolled back has the edit in its summary."""
    recorded = None if run.find_result(Result.ROLLBACK_OUTCOME) else hosts.recorded_sequencer
    if recorded:
        message = f"A rollback has made {recorded} the single sequencer, but the inventory names another host."
        edit = describe_inventory_edit(run.inventory_sequencer, recorded)
        yield catalog.INVENTORY_OUTDATED(ALL, message, f"Update the inventory: {edit} or remove it.")


def unknown_settings(run: Run, _statuses: Mapping[str, Status], _producer: str | None) -> Iterator[Finding]:
    for name in run.settings.unknown:
        message = f"{name} is in the inventory, but is not a setting of this collection, so it is ignored."
        yield catalog.UNKNOWN_SETTING(ALL, message)


def low_disks(_run: Run, statuses: Mapping[str, Status], _producer: str | None) -> Iterator[Finding]:
    """Members grow at the same rate, so equal disks fill up together. A node that has failed has its own finding."""
    for name, status in statuses.items():
        disk = status.get("disk")
        if disk and status["height"] and not status["crashes"] and is_low(disk):
            message = f"The disk with {disk['path']} has only {disk['free'] >> 20} MiB free."
            yield catalog.DISK_FULL(name, message, "Free space or enlarge that disk, before the node fails.")


def short_retention(_run: Run, statuses: Mapping[str, Status], _producer: str | None) -> Iterator[Finding]:
    for status in statuses.values():
        if status["mode"] == Mode.RAFT and (found := check_retention(settings_of(status.get("profile")))):
            yield catalog.PRUNING_TOO_SHORT(found.member, found.message, as_sentence(found.remedy))
            return


def differing_binaries(_run: Run, statuses: Mapping[str, Status], _producer: str | None) -> Iterator[Finding]:
    """Only a note, because an operator may upgrade one member first."""
    checksums = {
        name: checksum
        for name, profile in profiles_of(statuses).items()
        if statuses[name]["mode"] == Mode.RAFT and (checksum := profile["binary_sha256"])
    }
    if len(set(checksums.values())) > 1:
        listed = ", ".join(f"{name} has {checksum[:12]}" for name, checksum in checksums.items())
        message = f"The node binary differs between the members (SHA-256: {listed}), and any of them can lead."
        remedy = f"To install the same one on all, run {typed_command('restart', evnode_program='FILE')}"
        yield catalog.BINARY_DIFFERS(ALL, message, remedy, command="restart")


SOURCES: tuple[Source, ...] = (
    history_reasons,
    unknown_settings,
    link_reasons,
    slow_disk_reasons,
    start_reasons,
    clock_reasons,
    low_disks,
    memory_reasons,
    short_retention,
    differing_binaries,
    client_software_reasons,
    chain_rules_reasons,
    lock_reasons,
    unfinished_reasons,
    protection_reasons,
    health_reasons,
    config_reasons,
    client_reasons,
    address_reasons,
    full_node_reasons,
    missing_peer_reasons,
    answer_reasons,
    port_reasons,
    installed_reasons,
    unfinished_migration_reasons,
)
"""Further reasons. Each function gets the inventory, the hosts that were read, and the producer if it is known."""


def read_hosts(run: Run) -> Hosts:
    """Return the results of the task that has read the health of each host."""
    statuses: dict[str, Status] = {}
    unread = {}
    for name, result in run.results.by_member(Result.VERIFICATION_HEALTH).items():
        if result and result.get("status"):
            statuses[name] = rename_in_status(result["status"], run.roster.current_names)
        elif not result and not (run.results.discovered[name] or {}).get("unreachable"):
            unread[name] = SKIPPED
        else:
            # A host that discovery could not reach is skipped, to save another timeout.
            failure = failure_of(result if result and not result.get("skipped") else run.results.discovered[name])
            unread[name] = failure if failure and failure.reason else UnreadableHost("no answer")
    profiles = profiles_of(statuses)
    members = raft_members(run, profiles)
    if not members and any(status["mode"] in (Mode.RAFT, Mode.LOST) for status in statuses.values()):
        members = run.names  # no host has its Raft configuration any more
    # The playbook status runs no discovery, and another run may have rolled back since its own.
    hosts = hosts_from({name: profiles.get(name) for name in run.names})
    recorded = find_recorded_sequencer(hosts, run.ids, run.inventory_sequencer)
    earlier = run.results.earlier_statuses(Result.VERIFICATION_HEALTH)
    return Hosts(
        statuses, earlier, unread, recorded or run.sequencer, members, recorded, find_cluster_end(hosts, run.ids)
    )


def health(run: Run, hosts: Hosts, *, was_down: bool = False) -> Health:
    """Return the state of the chain with its reasons, worst first. ``was_down``: this run began in an outage."""
    situation = read_situation(run, hosts)
    blocks = production(hosts, can_repair=situation.can_start_quorum_after_resume)
    problems = {name: member_problem(run, hosts, name) for name in blocks.members}
    in_sync = [name for name, problem in problems.items() if not problem]
    situation = situation._replace(not_in_sync=[name for name in blocks.members if name not in in_sync])
    findings = [adapt_remedy(run, situation, each) for each in _collect_findings(run, hosts, blocks, problems)]
    reasons = [finding.as_reason() for finding in findings]
    state = next((entry["severity"] for entry in reasons if entry["severity"] != NOTICE), HEALTHY)
    tolerance = 0
    if blocks.is_running:
        tolerance = count_tolerated_failures(hosts.statuses, len(blocks.members), in_sync, blocks.producer, findings)
    newest = hosts.statuses.get(blocks.producer or "") or max(hosts.statuses.values(), key=height_of, default=None)
    sentences = [f"Health: {state}.", _describe_production(blocks, newest, was_down=was_down)]
    if blocks.is_running and blocks.members:
        spare = f"{tolerance} more may fail" if tolerance else "no further failure is tolerated"
        is_unknown = any(finding.id == catalog.NO_SUDO.id for finding in findings)
        ending = "known to be in sync" if is_unknown else f"in sync, and {spare}"
        sentences.append(f"{len(in_sync)} of {len(blocks.members)} members are {ending}.")
    if state != HEALTHY:
        sentences.append(_list_reasons(reasons))
    return {
        "state": state,
        "summary": " ".join(sentences),
        "checked_at": datetime.now(timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ"),
        "producer": blocks.producer,
        "height": newest["height"] if newest else None,
        "block_age_s": status_table.rounded_age_s(newest) if newest else None,
        "raft_members": list(blocks.members),
        "in_sync": in_sync,
        "fault_tolerance": tolerance,
        "reasons": reasons,
        "members": _member_rows(run, hosts, reasons),
    }


def _list_reasons(reasons: Sequence[Reason]) -> str:
    """Return the IDs of the reasons with their members, because the last line is often all that gets read."""
    members: dict[str, list[str]] = {}
    for entry in reasons:
        if entry["severity"] != NOTICE:
            names = members.setdefault(entry["id"], [])
            if entry["member"] and entry["member"] not in names:
                names.append(entry["member"])
    parts = [f"{reason} ({', '.join(names)})" if names else reason for reason, names in members.items()]
    return f"Reason{'s' if len(parts) > 1 else ''}: {', '.join(parts)}."


def _collect_findings(
    run: Run, hosts: Hosts, blocks: Production, problems: Mapping[str, Finding | None]
) -> list[Finding]:
    """Return all findings, worst first, without those that only follow from another."""
    halt = find_halt(hosts.statuses, blocks.members)
    causes = {entry.id for entry in blocks.findings}
    has_producer = blocks.is_running or catalog.SPLIT_BRAIN.id in causes
    if halt and halt.id == catalog.HALTED.id and not has_producer:
        return [halt, *(problem for name, problem in problems.items() if problem and name in hosts.unread)]
    # A node opens its RPC port only once it knows a leader, so that is no further finding during an outage.
    is_leaderless = catalog.NO_QUORUM.id in causes or catalog.NO_LEADER.id in causes
    # While blocks are stranded, the guards kill one leader after another.
    consequences: Sequence[str] = ()
    if catalog.BLOCKS_STRANDED.id in causes:
        consequences = (catalog.MEMBER_SILENT.id, catalog.MEMBER_STOPPED.id)
    if catalog.SPLIT_BRAIN.id in causes:
        # Their remedies start a node, which has to wait until only one side signs.
        consequences = (catalog.NOT_JOINED.id, catalog.MEMBER_STOPPED.id, catalog.MAINTENANCE.id)
    findings = [
        *blocks.findings,
        *([halt] if halt else []),
        *(
            problem
            for name, problem in problems.items()
            if problem
            and problem.id not in consequences
            and not (problem.id == catalog.MEMBER_STOPPED.id and hosts.statuses[name].get("halt"))
            and not (is_leaderless and _waits_for_leader(problem, hosts.statuses.get(name)))
        ),
        *other_hosts(hosts, blocks.members, blocks.producer, typed_command()),
        *backup_jobs(run, hosts.statuses, blocks.producer),
        *outdated_inventory(run, hosts),
        *(entry for source in SOURCES for entry in source(run, hosts.statuses, blocks.producer)),
    ]
    findings = withhold_rebuilds(list(explain_pause(run, hosts.statuses, findings)))
    findings = [each for each in findings if not _follows_from_member_problem(each, problems)]
    findings = _without_write_errors_of_full_disks(findings)
    findings = _without_restarts_that_would_fail(findings)
    findings = _with_remedies_of_causes(findings, hosts.statuses)
    findings = explain_inventory(run, hosts, findings, problems)
    if find_other_units(hosts.statuses):
        findings = [each for each in findings if each.id in (catalog.WRONG_UNIT.id, catalog.UNKNOWN_SETTING.id)]
    return sorted(findings, key=lambda finding: list(_LABELS).index(finding.severity))


def _without_restarts_that_would_fail(findings: Sequence[Finding]) -> list[Finding]:
    unfit = {each.member for each in findings if each.id == catalog.CANNOT_RESTART.id}
    return [each for each in findings if not (each.id == catalog.RESTART_PENDING.id and each.member in unfit)]


def _with_remedies_of_causes(findings: Sequence[Finding], statuses: Mapping[str, Status]) -> list[Finding]:
    """Replace the general advice for a member that lags, if its disk or its network path explains that."""
    remedies = {each.member: each.remedy for each in findings if each.id == catalog.SLOW_DISK.id}
    remedies |= {name: catalog.PATH_MTU.remedy for path in list_dropping_paths(statuses) for name in path}
    symptoms = (catalog.RAFT_LOG_BEHIND.id, catalog.FOLLOWER_LAGS.id, catalog.RAFT_SILENT.id, catalog.MEMBER_SILENT.id)
    return [
        each._replace(remedy=remedies[each.member]) if each.id in symptoms and each.member in remedies else each
        for each in findings
    ]


def _without_write_errors_of_full_disks(findings: Sequence[Finding]) -> list[Finding]:
    full = {each.member for each in findings if each.id == catalog.DISK_FULL.id}
    return [
        each
        for each in findings
        if not (each.id == catalog.SERVICE_DUTIES.id and each.member in full and is_disk_full(each.message))
    ]


def _follows_from_member_problem(finding: Finding, problems: Mapping[str, Finding | None]) -> bool:
    problem = problems.get(finding.member)
    if not problem:
        return False
    if problem.id == catalog.ADDRESS_CHANGED.id:  # its proxy, its firewall and its files all have the old one
        return finding.severity != DOWN and finding.id not in (problem.id, catalog.DISK_FULL.id)
    if problem.id == catalog.DISK_FULL.id:
        return finding.id == problem.id and finding != problem
    # A node that keeps crashing can exit or start between two queries of one reading.
    is_crashing = problem.id in (catalog.CRASH_LOOP.id, catalog.ABANDONED_BLOCK.id)
    return is_crashing and finding.id in (catalog.DA_UNREAD.id, catalog.RESTART_PENDING.id)


def _member_rows(run: Run, hosts: Hosts, reasons: Sequence[Reason]) -> list[StatusRow]:
    rows = status_table.member_rows({name: hosts.statuses.get(name) or hosts.unread[name] for name in run.names})
    for row in rows:
        own = [entry for entry in reasons if entry["member"] == row["member"]]
        row["trouble"] = [entry["message"] for entry in own]
        row["restart_pending"] = any(entry["id"] == catalog.RESTART_PENDING.id for entry in own)
    return rows


def _waits_for_leader(problem: Finding, status: Status | None) -> bool:
    return problem.id == catalog.MEMBER_SILENT.id and status is not None and status["raft_index"] is not None


def _describe_production(blocks: Production, newest: Status | None, *, was_down: bool) -> str:
    causes = {entry.id for entry in blocks.findings}
    if catalog.SPLIT_BRAIN.id in causes:
        return "More than one node produces blocks (split brain)."
    if causes & {catalog.PRODUCTION_UNKNOWN.id, catalog.WRONG_UNIT.id}:
        return "It is unknown whether blocks are being produced."
    height, age_s = (newest["height"], block_age_s(newest)) if newest else (None, None)
    block = f"height {height}" + ("" if age_s is None else f", {max(age_s, 0):.0f} s old")
    if not blocks.is_running:
        return "Block production has stopped" + ("." if height is None else f" (newest block: {block}).")
    resumed = "Block production has resumed. " if was_down else ""
    if blocks.producer is None:
        return f"{resumed}Blocks are being produced ({block})."
    role = "the leader" if blocks.members else "the single sequencer"
    return f"{resumed}{blocks.producer} is producing blocks as {role} ({block})."


def format_reasons(reasons: Sequence[Reason]) -> list[str]:
    """Return a line for each reason, and below it one for its remedy. Consecutive reasons may share a remedy."""
    lines = []
    for position, entry in enumerate(reasons, 1):
        member, message = entry["member"], entry["message"]
        subject = f"{member}: " if member and not message.startswith(f"{member} ") else ""
        lines.append(f"{_LABELS[entry['severity']]}: {subject}{message}")
        if entry["remedy"] and (position == len(reasons) or reasons[position]["remedy"] != entry["remedy"]):
            lines.append(f"  {entry['remedy']}")
    return lines


def raft_members(run: Run, profiles: Mapping[str, Profile]) -> list[str]:
    """Return the members of the newest cluster that a host is configured for, or an empty list if there is none.

    Each is given by its inventory name, or by its node id if it is not in the inventory.
    """
    configured = {name: profile for name, profile in profiles.items() if profile["membership"]}
    if not configured:
        return []
    newest = max(configured.values(), key=lambda profile: profile["cluster"] or 1)
    names = run.roster.name_members(int(newest["cluster"] or 1))
    members = [names.get(node_id, node_id) for node_id in newest["membership"]]
    return [name for name in run.names if name in members] + sorted(set(members) - set(run.names))
