# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The last lines of a run, its statistics and its exit status, derived from the health of the chain."""

from __future__ import annotations

import json
import os
import typing as t
from collections.abc import Mapping
from pathlib import Path

from ...module_utils._system.errors import HaError
from ...module_utils._types.mode import Mode
from .._clients.balancer_plan import describe_failure
from .._findings.finding import DEGRADED, DOWN, NOTICE
from .._findings.typed_command import is_job
from .._run.chain import Statistics, StatusRow
from .._run.registered import Result
from .._run.run import Run
from .._run.vault import Verbatim
from . import catalog
from . import table as status_table
from .clients import describe_client_path
from .health import Health, format_reasons, health, read_hosts
from .installed import describe_kept_settings
from .leader_history import describe_leader_changes
from .monitoring import monitoring_files
from .next_steps import LISTED_NOTICES, format_next_steps, list_next_steps
from .production import Hosts
from .protections import MissingProtection, missing_protections


class _ClosingRequired(t.TypedDict):
    lines: t.Sequence[str]
    failure: str


class RunSummary(_ClosingRequired, total=False):
    """The health of the chain at the end of a run. ``lines`` are printed last, and ``failure`` is empty for success.

    ``faulty``: the members that make the chain degraded or down. ``resumed``: whether this run has ended an outage.
    Only ``status`` has ``status_table`` and ``status_file``.
    """

    health: Health
    faulty: t.Sequence[str]
    resumed: bool
    producing: str
    members: t.Sequence[StatusRow]
    missing_protections: t.Sequence[MissingProtection]
    next_steps: t.Sequence[str]
    status_table: t.Sequence[str]
    status_file: Verbatim[str]
    monitoring: Verbatim[Mapping[str, str]]
    stats: Statistics


def summarize_run(run: Run) -> RunSummary:
    """Return the ``health``, its ``lines``, the ``status_table``, and the ``failure`` with which the run has to end."""
    run = run.with_own_names()
    hosts = read_hosts(run)
    is_status = "status" in run.tags.selected
    if run.variable("ansible_limit"):
        return _summarize_with_limit(run, hosts)
    if run.values.get("others_continue") and not all(run.results.by_member(Result.VERIFICATION_HEALTH).values()):
        return {"lines": [], "failure": ""}  # they show the health at the end of the run
    resumed = _began_in_outage(run)
    state = health(run, hosts, was_down=resumed)
    if (
        state["state"] == DOWN
        and not _has_split_brain(state)
        and not all(run.results.by_member(Result.VERIFICATION_HEALTH).values())
    ):
        # After a failure, Ansible leaves some hosts out, and the producer may be among them.
        skipped = ", ".join(
            name for name, result in run.results.by_member(Result.VERIFICATION_HEALTH).items() if not result
        )
        unknown = f"No host was seen producing blocks, but {skipped} could not be queried after the failure."
        return {"lines": [unknown], "producing": unknown, "failure": ""}
    summary = " ".join(filter(None, [state["summary"], _handover_note(run)]))
    peers = "" if _has_split_brain(state) else status_table.full_node_peers(hosts.statuses, run.addresses)
    missing = missing_protections(run, hosts.statuses)
    files = {} if _is_read_only(run) or run.mix_up else monitoring_files(run, hosts.statuses)
    steps = list_next_steps(run, state, hosts.statuses, list(files))
    reasons = [entry for entry in state["reasons"] if not steps or entry["id"] not in LISTED_NOTICES]
    if "adopt" in run.tags.selected:  # the remedy of this notice is the playbook that has just run
        reasons = [entry for entry in reasons if entry["id"] != catalog.NO_UNIT.id]
    result: RunSummary = {
        "health": state,
        "faulty": sorted({entry["member"] for entry in reasons if entry["member"] and entry["severity"] != NOTICE}),
        "resumed": resumed and state["state"] != DOWN,
        "lines": [
            *format_reasons(reasons),
            *describe_kept_settings(run),
            *_new_peers_note(run, peers),
            *format_next_steps(steps),
            summary,
        ],
        "next_steps": steps,
        "producing": state["summary"],
        "members": state["members"],
        "missing_protections": missing,
        "failure": _failure(run, state),
        "stats": {**_statistics(run, state, summary), "evnode_missing_protections": missing},
    }
    if files:
        result["monitoring"] = files
    if is_status:
        result["status_table"] = [
            *status_table.table(state["members"]),
            *describe_leader_changes(hosts.statuses, state["producer"]),
            *_peers_line(peers),
            *describe_client_path(hosts.statuses),
        ]
        result["status_file"] = str(run.settings.get("evnode_status_file") or "")
    return result


def _summarize_with_limit(run: Run, hosts: Hosts) -> RunSummary:
    """Return the rows of the hosts that --limit selects. They are not enough to compute the chain's health."""
    if run.settings.get("evnode_fail_on_degraded") or run.settings.get("evnode_status_file"):
        raise HaError(
            "evnode_fail_on_degraded and evnode_status_file need the health of all members. Run again without --limit."
        )
    asked = [name for name, result in run.results.by_member(Result.VERIFICATION_HEALTH).items() if result]
    state = health(run, hosts)
    reasons = [entry for entry in state["reasons"] if entry["member"] in asked or entry["id"] == catalog.SPLIT_BRAIN.id]
    failure = state["summary"] if _has_split_brain(state) else ""
    rows = [row for row in state["members"] if row["member"] in asked]
    peers = "" if failure else status_table.full_node_peers(hosts.statuses, run.addresses)
    return {
        "members": rows,
        "status_table": status_table.table(rows) + _peers_line(peers),
        "lines": [*format_reasons(reasons), failure or "The health of the chain is not computed with --limit."],
        "failure": failure,
    }


def _peers_line(peers: str) -> list[str]:
    return [f"p2p.peers for other full nodes of the chain: {peers}"] if peers else []


def _has_split_brain(state: Health) -> bool:
    return any(entry["id"] == catalog.SPLIT_BRAIN.id for entry in state["reasons"])


def _is_read_only(run: Run) -> bool:
    return bool(run.variable("ansible_check_mode")) or run.tags.selected <= {"plan", "preflight"}


def _failure(run: Run, state: Health) -> str:
    is_status = "status" in run.tags.selected
    is_halted = [entry["id"] for entry in state["reasons"] if entry["severity"] == DOWN] == [catalog.HALTED.id]
    if "backup" in run.tags.selected and is_halted:
        return ""
    if "halt" in run.tags.selected and not _is_read_only(run):
        return "" if is_halted and not state["producer"] else f"The chain is not halted. {state['summary']}"
    # A plan or a dry run may precede the run that ends an outage, and must not block it in a workflow.
    if state["state"] == DOWN and (is_status or _has_split_brain(state) or not _is_read_only(run)):
        return state["summary"]
    if state["state"] == DEGRADED and is_status and run.settings.get("evnode_fail_on_degraded"):
        return "The chain is degraded, and evnode_fail_on_degraded is set."
    return describe_failure(run)


def _began_in_outage(run: Run) -> bool:
    """Return whether the cluster had no quorum when this run began, and the run has acted on that."""
    chain, values, sequencer = run.find_chain(), run.values, run.find_sequencer_profile()
    is_leader = sequencer and sequencer["node"]["leads"]
    had_cluster = any(profile["mode"] in (Mode.RAFT, Mode.LOST) for profile in run.profiles.values())
    # Hosts that are only unreachable for Ansible do not stop the chain.
    if not chain or not chain["lacks_quorum"] or not had_cluster or chain["state"] == "single" or is_leader:
        return False
    has_started = (values.get("recovery") or {}).get("start") or (chain["changes"] and chain["starting"])
    has_rolled_back = (values.get("rollback") or {}).get("verdict") == "healthy"
    return bool(has_started or has_rolled_back) and not _is_read_only(run)


def _handover_note(run: Run) -> str:
    """Return the downtime of this run's last handover, and what a rollback leaves behind."""
    cutover, rollback = (run.values.get(name) or {} for name in ("cutover", "rollback"))
    if cutover.get("verdict") == "healthy":
        return str(cutover["short"])
    return str(rollback.get("note") or "")


def _new_peers_note(run: Run, peers: str) -> list[str]:
    chain = run.find_chain()
    if not chain or chain["state"] not in ("replace", "regroup") or not peers or _is_read_only(run):
        return []
    if "rebuild" in run.tags.selected:  # the member keeps its node key
        return []
    return ["NOTE: A new host has a new peer ID. Update p2p.peers on your other full nodes:", f"  {peers}"]


def _statistics(run: Run, state: Health, summary: str) -> Statistics:
    statistics: dict[str, object] = {
        "evnode_health": state["state"],
        "evnode_health_summary": state["summary"],
        "evnode_health_reasons": state["reasons"],
        "evnode_fault_tolerance": state["fault_tolerance"],
    }
    # A later job of a workflow would take evnode_leader for its own setting, so other runs do not export it.
    if run.values.get("verified") or "finalize" in run.tags.selected or _handover_note(run):
        leader = state["producer"] if state["raft_members"] else None
        statistics |= {"evnode_leader": leader, "evnode_summary": summary}
    return statistics


def write_status_file(path: str, health: Health) -> None:
    write_file(path, json.dumps(health, indent=1) + "\n", "evnode_status_file")


def write_file(path: str, text: str, setting: str) -> None:
    """Replace a file in one step, so that a reader never sees a part of it. Raises HaError."""
    target = Path(os.path.expanduser(path)).resolve()
    if target.exists() and not target.is_file():
        raise HaError(f"{setting} leads to {path}, which is not a regular file. Set it to another path.")
    temporary = target.with_name(f".{target.name}.{os.getpid()}")
    try:
        with temporary.open("x", encoding="utf-8") as file:
            try:
                file.write(text)
                file.flush()
                temporary.replace(target)
            finally:
                temporary.unlink(missing_ok=True)
    except OSError as exc:
        place = "that is mounted into the job (see awx/README.md#files-of-a-job)" if is_job() else "on the controller"
        raise HaError(
            f"{target} could not be written: {exc.strerror}. Set {setting} to a path in a writable directory {place}."
        ) from exc
