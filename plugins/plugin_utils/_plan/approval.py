# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan this run, and refuse it if another plan was approved."""

from __future__ import annotations

import typing as t

from ...module_utils._node.flags import mask_settings
from ...module_utils._system.errors import HaError
from ...module_utils._types.host_facts import ClientData, HostFacts
from ...module_utils._types.mode import Mode
from .._clients.hosts import precedes_cutover
from .._clients.path import describe_routing
from .._clients.peers import will_be_peered
from .._clients.proxy import plan_proxy
from .._config.raft_log import default_trailing_logs, estimate_raft_log
from .._config.timings import max_rtt_ms, timings
from .._findings.typed_command import is_job, typed_command
from .._health.remedies import advise_on_rebuild
from .._preflight.client import clients
from .._preflight.evidence import inspected_hosts, rtt_measurements
from .._preflight.sequencer_problems import findings_of
from .._run.chain import Statistics
from .._run.client_unit import find_copied_unit
from .._run.installed import KEPT_SETTINGS
from .._run.maintenance import in_maintenance
from .._run.members import hosts_from, list_needing_rebuild
from .._run.prerequisites import maintenance_error
from .._run.registered import Result
from .._run.rules import RULES
from .._run.run import Run
from .._run.specs import specs
from .._run.vault import Verbatim
from .cluster_changes import find_changed_settings
from .copy_stop import plan_seed_stop
from .execution_clients import describe_execution_clients
from .fingerprints import CLUSTER_STATES, current_fingerprint, find_mismatch, read_choices
from .footprint import read_footprint
from .plan import Plan, PlanInputs, build_plan, shorten
from .text import format_next_command, format_plan, wrap_sentences


class DowntimeRange(t.TypedDict):
    low: float
    high: float


class PlanResult(t.TypedDict):
    """The plan of a run.

    ``text``: the whole plan as lines. ``shown``: the lines that this run prints. ``expected``: the expected downtime,
    as sentences. ``settings``: the settings that differ from their defaults.
    """

    text: t.Sequence[str]
    shown: t.Sequence[str]
    steps: t.Sequence[str]
    pauses: t.Mapping[str, DowntimeRange]
    failures: t.Sequence[str]
    fingerprint: Verbatim[str]
    idle_s: float
    expected: t.Sequence[str]
    settings: str
    approved: bool
    stats: Statistics


def plan_run(run: Run) -> PlanResult:
    """Return ``steps``, ``failures``, ``pauses`` and ``fingerprint``. Raises HaError if another was approved."""
    _refuse_without_node(run)
    chain, is_repair = run.chain, "repair" in run.tags.selected
    # A repair starts the stopped members first. A plan on a cluster replaces the fingerprint that AWX has passed on.
    if not is_repair and (chain["changes"] or chain["state"] == "single"):
        _require_approval(run)
    sequencer, members = run.sequencer_profile, chain["cluster"]["members"]
    round_trip_ms = max_rtt_ms(peer for peers in rtt_measurements(run).values() for peer in peers)
    facts = inspected_hosts(run)
    host, source = facts.get(run.sequencer), facts.get(chain["seed_from"])
    overrides = run.settings.get("evnode_config_overrides")
    client = host["client"] if host and find_copied_unit(run) else None
    copied: list[HostFacts | ClientData] = [source] if source else []
    if client and source and source["client"]:
        copied.append(source["client"])
    trailing_logs = default_trailing_logs(chain["state"], sequencer, run.profiles.values(), overrides)
    options: PlanInputs = {
        "state": chain["state"],
        "joining": chain["joining"],
        "taken_out": list(chain["removals"]["members"] if chain["removals"] else ()),
        "link_reasons": {name: why for name, each in facts.items() if (why := each.get("store_link_reason"))},
        "hosts_without_config": chain["hosts_without_config"],
        "waiting": [name for name, profile in run.profiles.items() if profile["mode"] not in (Mode.RAFT, Mode.LOST)],
        "membership_differences": chain["membership_differences"],
        "following": [
            name
            for name, profile in run.profiles.items()
            if profile["mode"] == Mode.FOLLOWER and profile["active_state"] == "active"
        ],
        "new_clients": clients(run).step,
        "routing": describe_routing(run, clients(run).hosts),
        "has_proxy": plan_proxy(run).spec is not None,
        "is_peered": will_be_peered(run),
        "execution_client": describe_execution_clients(run),
        "footprint": read_footprint(run),
        "wiped": run.settings.get("evnode_wiped"),
        "seed": chain["seed"],
        "raft_dir": chain["cluster"]["raft_dir"],
        "raft_port": chain["cluster"]["port"],
        "timings": timings(round_trip_ms, overrides),
        "rtt_max_ms": round_trip_ms,
        "raft_log": estimate_raft_log(sequencer, overrides, trailing_logs),
        "store_bytes": host["store_bytes"] if host else None,
        "client_bytes": client.get("bytes") if client else None,
        "copies_client": not chain["client_copy_problem"],
        "seed_from": chain["seed_from"],
        "checkpoint_bytes": sum(int(part.get("checkpoint_bytes") or 0) for part in copied),
        "changing_bytes": sum(int(part.get("changing_bytes") or 0) for part in copied),
        "stop": plan_seed_stop(run) if chain["seed"] == "copy" else None,
        "bandwidth": run.settings.get("evnode_copy_bandwidth"),
        "choices": read_choices(run, chain["seed"]),
    }
    migration_plan = build_plan(sequencer, members, options)._replace(fingerprint=current_fingerprint(run))
    full_nodes = run.results.parts(Result.FULL_NODES_INSPECTED, lambda each: each["lines"]).values()
    migration_plan = migration_plan.with_steps([line for lines in full_nodes for line in lines])
    approved = _approved_plan(run)
    pauses: dict[str, DowntimeRange] = {
        way: {"low": pause.low, "high": pause.high} for way, pause in migration_plan.pauses.items()
    }
    settings = _chosen_settings(run)
    text, shown = _plan_lines(run, migration_plan, settings)
    return {
        "text": text,
        "shown": shown,
        "steps": migration_plan.steps,
        "failures": migration_plan.failures,
        "fingerprint": migration_plan.fingerprint,
        "idle_s": migration_plan.idle_s,
        "expected": migration_plan.expected,
        "settings": f"Your settings: {settings}.",
        "pauses": pauses,
        "approved": bool(approved) and _is_approved(run, approved, migration_plan.fingerprint),
        "stats": {} if is_repair else {"evnode_approved_plan": migration_plan.fingerprint},
    }


def _approved_plan(run: Run) -> str:
    return str(run.settings.get("evnode_approved_plan") or "")


def _is_approved(run: Run, approved: str, current: str) -> bool:
    if run.chain["state"] in ("committed", "cluster") and not find_changed_settings(run):
        return approved in (current, shorten(current))  # this plan needs no approval, so any text passes
    return find_mismatch(run, approved) is None


def _require_approval(run: Run) -> None:
    """Raise HaError if a fingerprint is given, and the run would make a change that it does not cover."""
    approved = _approved_plan(run)
    mismatch = find_mismatch(run, approved) if approved else None
    if mismatch is None:
        return
    chain, current = run.chain, current_fingerprint(run)
    changes = list(mismatch.settings)
    if chain["state"] == "regroup":
        changes.insert(0, "the members of the cluster")
    elif chain["state"] == "replace":
        changes.insert(0, f"the host of {', '.join(chain['joining'])}")
    summary = f" It changes {', '.join(changes)}." if changes else ""
    has_started = run.part(Result.RECOVERY_PLAN, lambda each: each["start"])
    outcome = "Only stopped members were started" if has_started else "Nothing was changed"
    remedy = (
        f"Review it with {typed_command('plan')} and without evnode_approved_plan, then approve the new fingerprint"
    )
    if is_job():
        remedy = f"To review and approve the new plan, run {typed_command()}"
    difference = f" in: {', '.join(mismatch.parts)}"
    if chain["state"] in CLUSTER_STATES and "chain" in mismatch.parts:
        difference = ", which was not made for this cluster"
    raise HaError(
        f"The plan differs from the approved one{difference}.{summary} {outcome}. {remedy}. "
        f"Approved: {approved}, current: {current}"
    )


def _plan_lines(run: Run, migration_plan: Plan, settings: str) -> tuple[list[str], list[str]]:
    """Return the whole plan and the lines to print: only the headline in a run that continues to apply the plan."""
    steps = [step for step in migration_plan.steps if step not in migration_plan.headline]
    changes = find_changed_settings(run) if run.chain["state"] in CLUSTER_STATES else []
    rows = [*migration_plan.rows, ["Your settings", settings]]
    if changes:
        rows.append(["New settings", ", ".join(changes)])
    # Mask secrets first: one that is wrapped over two lines would not be recognized.
    headline, rows, steps, failures = run.settings.hide([migration_plan.headline, rows, steps, migration_plan.failures])
    text = format_plan(headline, rows, steps, failures)
    if run.tags.selects_all and not run.variable("ansible_check_mode"):
        return text, wrap_sentences(headline)
    states = run.part(Result.NODE_CONFIG_CHECKED, lambda each: each["states"]) or {}
    has_work = changes or migration_plan.rows or any(state["changes"] or state["drift"] for state in states.values())
    if run.chain["state"] == "cluster" and not has_work:
        return text, text
    needs_approval = migration_plan.pauses or changes or run.chain["state"] == "replace"
    return text, text + format_next_command(
        typed_command(),
        shorten(migration_plan.fingerprint) if needs_approval else None,
        has_extra_vars=run.values["has_extra_vars"],
    )


def _chosen_settings(run: Run) -> str:
    """Return a list of the settings that are not at their defaults.

    A settings file under a name that Ansible does not read would go unnoticed otherwise.
    """
    chosen = []
    for name in (name for name, rules in RULES.items() if rules.listed):
        value = run.settings.get(name)
        # An unset value follows from other settings, or from what is installed.
        if value == specs()[name].get("default") or (name in KEPT_SETTINGS and run.settings.is_unset(name)):
            continue
        if isinstance(value, dict):
            chosen.append(f"{name} ({', '.join(map(str, value))})")
        elif isinstance(value, list):
            chosen.append(f"{name} ({len(value)})")
        else:
            chosen.append(f"{name} {mask_settings({name: value})[name]}")
    return str(run.settings.hide(", ".join(chosen) or "none, all have their defaults"))


def check_start(run: Run) -> None:
    """Raise HaError if the run must not change anything: unknown producer, or another plan was approved."""
    _refuse_without_node(run)
    chain, name = run.chain, run.sequencer
    if outdated := chain["outdated"]:
        raise HaError(f"{outdated['finding']} {outdated['remedy']} Nothing was changed.")
    if chain["state"] == "unknown":
        raise HaError(
            f"{name} is not known to run as the sequencer or as a cluster member "
            f"({chain['unread'].get(name, 'it only follows the chain')}). The host in evnode_sequencer is the "
            "reference for all other members and the target of a rollback. Make it reachable, or put the host that "
            f"produces blocks into evnode_sequencer, and run again. {typed_command('status')} shows the other members. "
            "Nothing was changed."
        )
    # Only here, because a run without tags has to start the other stopped members first.
    if chain["changes"] and chain["state"] != "single" and set(in_maintenance(run)) - set(chain["down"]):
        raise maintenance_error(run, "This run would change it, or the membership.")
    if chain["changes"] and chain["state"] == "committed":
        for member in list_needing_rebuild(hosts_from(run.profiles)):
            if member not in chain["down"]:
                raise HaError(f"{member} has no Raft log. Nothing was changed. {advise_on_rebuild(run, member)}")
    _refuse_skipped_proxy(run)
    if _is_bound_by_approval(run):
        _require_approval(run)


def _refuse_skipped_proxy(run: Run) -> None:
    tags = run.tags
    cuts_over = (tags.selects_all or "cutover" in tags.selected) and "cutover" not in tags.skipped
    if cuts_over and "clients" in tags.skipped and precedes_cutover(run) and run.settings.get("evnode_client_proxy"):
        raise HaError(
            "A cutover without the stage clients would leave clients without a route to the leader. Remove "
            "--skip-tags clients, or set evnode_client_proxy: false if your load balancer follows the leader. "
            "Nothing was changed."
        )


def _is_bound_by_approval(run: Run) -> bool:
    """Only the changing stages are, because AWX passes an old fingerprint to every later job of a workflow."""
    if not run.chain["changes"] or any(run.results.by_member(Result.ROLLBACK_STATUS).values()):
        return False  # an action, or the rollback within a migration
    return run.chain["state"] != "single" or "repair" not in run.tags.selected


def _refuse_without_node(run: Run) -> None:
    """Raise if the sequencer's unit runs another binary, whose command line members would get."""
    for problem in findings_of(run.find_sequencer_profile()):
        # Without the unit, what the host runs is unknown.
        if problem.id in ("unit-missing", "not-evnode") and run.chain["state"] in ("single", "unknown"):
            raise HaError(
                f"evnode_service is not the sequencer's systemd unit: {problem.found.rstrip('.')}. Run "
                f"{typed_command('preflight')} to find the right unit. Nothing was changed."
            )
