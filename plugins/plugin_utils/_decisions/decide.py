# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decisions of a run over all members. Each function takes the inventory and returns plain data."""

from __future__ import annotations

import re
import typing as t

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.flags import mask_settings
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError

from .._checks.client import clients
from .._checks.da_health import check_da_health
from .._checks.preflight import Evidence, run_preflight
from .._checks.verify import Chain, check_stalled_leader, describe_production, verify
from .._model import members as _members
from .._model.check_results import format_table, is_blocked, sort_by_severity
from .._model.hosts import only_readable
from .._model.rtt import max_rtt_ms
from .._model.running_nodes import block_times
from .._node_config.raft_log import estimate_raft_log
from .._node_config.timings import timings
from .._settings import request as _request
from .._settings.inventory import cluster_suffix, host_facts_of, unreadable
from .._settings.rules import RULES
from .._settings.specs import specs
from . import chain as _chain
from . import config as _config
from . import da as _da
from . import outcome as _outcome
from . import plan as _plan
from . import plan_text as _plan_text
from . import raft_ports as _raft_ports
from . import rollback as _rollback
from . import rolling_restart as _rolling_restart
from . import running as _running
from . import status_table as _status_table
from .availability import without_members_down
from .backup import backup_member
from .dry_run import rollback_steps
from .rebuild import rebuild
from .revival import Report, revival
from .run_summary import summarize_run

if t.TYPE_CHECKING:
    from collections.abc import Callable, Mapping, Sequence

    from .._model.chain import StatusRow
    from .._model.host_facts import ClientData, HostFacts, PortProbe, RttMeasurement
    from .._model.results import (
        DowntimeRange,
        HandoverResult,
        OutageRecovery,
        PlanResult,
        Preflight,
        RollbackCheck,
        Statistics,
        VerifyResult,
    )
    from .._model.status import LastBlock, Receipt
    from .._settings.inventory import Inventory, Registered


class DecisionError(HaError):
    """The run was refused; the message says why."""


def preflight(inventory: Inventory) -> Preflight:
    """Return the ``verdicts`` of preflight, the same as a ``table``, and whether the run is ``blocked``."""
    chain = inventory.chain
    read = {name: result or inventory.readings[name] for name, result in inventory.results("host_facts").items()}
    hosts, new_clients = {name: host_facts_of(result) for name, result in read.items()}, clients(inventory)
    check_results = run_preflight(
        Evidence(
            sequencer=inventory.find_sequencer_profile(),
            hosts=hosts,
            members=chain["cluster"]["members"],
            sequencers=inventory.sequencers,
            joiners=inventory.joiners,
            rtt=_rtt_measurements(inventory),
            unmeasured=unreadable(inventory.results("connections"), "rtt"),
            ports=_port_probes(inventory),
            da=_da.readings(inventory),
            outside=[
                port
                for result in inventory.results("connections").values()
                for port in (result or {}).get("outside") or []
            ],
            options={
                "unknown": inventory.unknown,
                "unread": chain["unread"].get(inventory.sequencer),
                "seed": chain["seed"],
                "seed_from": chain["seed_from"],
                "raft_port": chain["cluster"]["port"],
                "handover_port": chain["cluster"]["handover_port"],
                "raft_dir": chain["cluster"]["raft_dir"],
                "state": chain["state"],
                "outdated": chain["outdated"],
                "joining": chain["joining"],
                "profiles": inventory.profiles,
                "overrides": inventory.setting("evnode_config_overrides"),
                "member_overrides": _config.by_member(inventory, "evnode_config_overrides"),
                "environments": _config.by_member(inventory, "evnode_environment"),
                "starts_members": bool(chain["starting"]),
                "settings": (inventory.registered("host", inventory.sequencer) or {}).get("settings"),
                "numbers": {name: inventory.setting(name) for name, rules in RULES.items() if rules.limits},
                "intake_ports": inventory.setting("evnode_intake_ports"),
                "close_raft_ports": inventory.setting("evnode_close_raft_ports"),
                "forks": int(inventory.variable("ansible_forks") or 0),
                "execution_service": client_unit(inventory),
                "clients": new_clients,
                "application_flags": inventory_flags(inventory),
            },
        )
    )
    return {
        "verdicts": [check_result.as_dict() for check_result in check_results],
        "blocked": is_blocked(check_results),
        "table": "\n".join(filter(None, [new_clients.step, format_table(check_results)])),
        "round_trips": _rtt_measurements(inventory),
    }


def plan(inventory: Inventory) -> PlanResult:
    """Return ``steps``, ``failures``, ``pauses`` and ``fingerprint``. Raises DecisionError if another was approved."""
    _refuse_without_node(inventory)
    chain = inventory.chain
    sequencer, members = inventory.sequencer_profile, chain["cluster"]["members"]
    round_trip_ms = max_rtt_ms(peer for peers in _rtt_measurements(inventory).values() for peer in peers)
    facts = _host_facts(inventory)
    host, source = facts.get(inventory.sequencer), facts.get(chain["seed_from"])
    overrides = inventory.setting("evnode_config_overrides")
    client = host["client"] if host and client_unit(inventory) else None
    copied: list[HostFacts | ClientData] = [source] if source else []
    if client and source and source["client"]:
        copied.append(source["client"])
    free_disk, free_memory = _min_free_resources(inventory) or (None, None)
    options: _plan.Options = {
        "state": chain["state"],
        "joining": chain["joining"],
        "hosts_without_config": chain["hosts_without_config"],
        "waiting": [name for name, profile in inventory.profiles.items() if profile["mode"] not in ("raft", "lost")],
        "membership_differences": chain["membership_differences"],
        "following": [
            name
            for name, profile in inventory.profiles.items()
            if profile["mode"] == "follower" and profile["active_state"] == "active"
        ],
        "new_clients": clients(inventory).step,
        "wiped": inventory.setting("evnode_wiped"),
        "seed": chain["seed"],
        "raft_dir": chain["cluster"]["raft_dir"],
        "raft_port": chain["cluster"]["port"],
        "timings": timings(round_trip_ms, overrides),
        "rtt_max_ms": round_trip_ms,
        "raft_log": estimate_raft_log(sequencer, overrides),
        "store_bytes": host["store_bytes"] if host else None,
        "client_bytes": client.get("bytes") if client else None,
        "seed_from": chain["seed_from"],
        "checkpoint_bytes": sum(int(part.get("checkpoint_bytes") or 0) for part in copied),
        "changing_bytes": sum(int(part.get("changing_bytes") or 0) for part in copied),
        "bandwidth": inventory.setting("evnode_copy_bandwidth"),
        "free_disk": free_disk,
        "free_memory": free_memory,
        "node_memory": host["memory"]["node"] if host else None,
        # Mask secrets: the fingerprint is printed, and a weak secret could be recovered from it by guessing.
        "choices": inventory.hide(
            {
                **{rules.planned: inventory.setting(name) for name, rules in RULES.items() if rules.planned},
                **_config.planned_choices(inventory),
                "application_flags": inventory_flags(inventory),
                "seed": " from ".join(filter(None, (chain["seed"], inventory.setting("evnode_seed_from")))),
            }
        ),
    }
    migration_plan = _plan.plan(sequencer, members, options)
    approved = _plan.expand(str(inventory.setting("evnode_approved_plan") or ""), migration_plan.fingerprint)
    changed_parts = (
        _plan.changed_parts(approved, migration_plan.fingerprint) if approved and chain["state"] == "single" else []
    )
    if changed_parts:
        raise DecisionError(
            f"The plan differs from the approved one in: {', '.join(changed_parts)}. Nothing was changed. Review it "
            "with --tags plan and without evnode_approved_plan, then approve the new fingerprint. "
            f"Approved: {approved}, current: {migration_plan.fingerprint}"
        )
    pauses: dict[str, DowntimeRange] = {
        way: {"low": pause.low, "high": pause.high} for way, pause in migration_plan.pauses.items()
    }
    settings = _chosen_settings(inventory)
    text, shown = _format_plan(inventory, migration_plan, settings)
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
        "approved": approved == migration_plan.fingerprint,
        "stats": {"evnode_approved_plan": migration_plan.fingerprint} if pauses else {},
    }


def _format_plan(inventory: Inventory, migration_plan: _plan.Plan, settings: str) -> tuple[list[str], list[str]]:
    """Return the whole plan and the lines to print: only the headline in a run that continues to apply the plan."""
    steps = [step for step in migration_plan.steps if step not in migration_plan.headline]
    rows = [*migration_plan.rows, ["Your settings", settings]]
    # Mask secrets first: one that is wrapped over two lines would not be recognized.
    headline, rows, steps, failures = inventory.hide([migration_plan.headline, rows, steps, migration_plan.failures])
    text = _plan_text.format_plan(headline, rows, steps, failures)
    if inventory.everything and not inventory.variable("ansible_check_mode"):
        return text, _plan_text.wrap_sentences(headline)
    return text, text + _plan_text.format_next_command(
        inventory.values["commands"]["migrate"],
        _plan.shorten(migration_plan.fingerprint) if migration_plan.pauses else None,
        has_extra_vars=inventory.values["has_extra_vars"],
    )


def _chosen_settings(inventory: Inventory) -> str:
    """Return a list of the settings that are not at their defaults.

    A settings file under a name that Ansible does not read would go unnoticed otherwise.
    """
    chosen = []
    for name in (name for name, rules in RULES.items() if rules.listed):
        value = inventory.setting(name)
        if value == specs()[name].get("default"):
            continue
        if isinstance(value, dict):
            chosen.append(f"{name} ({', '.join(map(str, value))})")
        elif isinstance(value, list):
            chosen.append(f"{name} ({len(value)})")
        else:
            chosen.append(f"{name} {mask_settings({name: value})[name]}")
    return str(inventory.hide(", ".join(chosen) or "none, all have their defaults"))


def check_start(inventory: Inventory) -> None:
    """Raise DecisionError if the run must not change anything: unknown producer, or another plan was approved."""
    _refuse_without_node(inventory)
    chain, name = inventory.chain, inventory.sequencer
    if outdated := chain["outdated"]:
        raise DecisionError(f"{outdated['finding']} {outdated['remedy']} Nothing was changed.")
    if chain["state"] == "unknown":
        raise DecisionError(
            f"{name} is not known to run as the sequencer or as a cluster member "
            f"({chain['unread'].get(name, 'it only follows the chain')}). The host in evnode_sequencer is the "
            "reference for all other members and the target of a rollback. Make it reachable, or put the host that "
            "produces blocks into evnode_sequencer, and run again. --tags status shows the other members. Nothing was "
            "changed."
        )
    if inventory.setting("evnode_approved_plan"):
        plan(inventory)


def _refuse_without_node(inventory: Inventory) -> None:
    """Raise if the sequencer's unit runs another binary, whose command line members would get."""
    profile = inventory.find_sequencer_profile()
    for problem in profile["problems"] if profile else []:
        # Without the unit, what the host runs is unknown.
        if problem["id"] in ("unit_missing", "not_evnode") and inventory.chain["state"] in ("single", "unknown"):
            raise DecisionError(
                f"evnode_service is not the sequencer's systemd unit: {problem['found'].rstrip('.')}. Run --tags "
                "preflight to find the right unit. Nothing was changed."
            )


def cutover_outcome(inventory: Inventory) -> HandoverResult:
    """Return the outcome of the handover to the cluster: ``verdict``, ``stragglers``, ``reason`` and ``sentence``."""
    results = inventory.results("handover")
    quorum = inventory.chain["cluster"]["quorum"]
    outcome = _with_names(inventory, _outcome.handover_outcome(results, inventory.sequencer, quorum))
    handover = _handover_result(inventory, outcome, _outcome.cutover_sentence)
    # A change of members creates a new cluster, so this run has rolled back the old one first.
    way_back = inventory.values.get("way_back") or {}
    if way_back.get("pause_s") is not None:
        handover["short"] = f"{way_back['short']} {handover['short']}"
        handover["stats"] = {**handover["stats"], "evnode_summary": handover["short"]}
    return handover


def rollback_outcome(inventory: Inventory) -> HandoverResult:
    """Return the outcome of the handover to the single sequencer, with the same keys."""
    results = inventory.results("handover", inventory.chain["raft_members"])
    outcome = _with_names(inventory, _outcome.handover_outcome(results, inventory.sequencer, 1))
    handover = _handover_result(inventory, outcome, _outcome.rollback_sentence)
    if outcome.verdict == "healthy":
        handover["producing"] = f"{inventory.sequencer} produces blocks as the single sequencer. {handover['short']}"
        # A change of members rolls back too, but then builds a new cluster.
        if inventory.chain["state"] != "regroup":
            handover["note"] = f"{handover['short']} {_leftover_keys_note(inventory)}".rstrip()
            summary = f"{inventory.sequencer} produces blocks as the single sequencer. {handover['note']}"
            handover["stats"] = {**handover["stats"], "evnode_summary": summary}
        receipts = inventory.receipts("handover")
        handover["members"] = _status_table.rows_from_modes(
            {name: "single" if name == inventory.sequencer else "follower" for name in results},
            {name: receipts[name].get("height") for name in results},
        )
    return handover


def _leftover_keys_note(inventory: Inventory) -> str:
    if not inventory.joiners:
        return ""
    return (
        f"The signing key is still on {', '.join(inventory.joiners)}. To remove it and the nodes from there, run "
        f"{inventory.values['commands']['remove']}"
    )


def _with_names(inventory: Inventory, outcome: _outcome.Outcome) -> _outcome.Outcome:
    """Return the outcome with the names of the inventory in place of the node ids that the hosts know."""
    reason = outcome.reason
    for cluster in filter(None, (inventory.chain["cluster"], inventory.chain["old"])):
        for member in cluster["members"]:
            reason = re.sub(rf"(?<![\w.-]){re.escape(str(member['node_id']))}(?![\w-])", str(member["name"]), reason)
    return outcome._replace(reason=reason)


def _handover_result(
    inventory: Inventory, outcome: _outcome.Outcome, describe: Callable[[_outcome.Outcome, Receipt], str]
) -> HandoverResult:
    """Return the outcome of a handover together with the receipt of the sequencer's host."""
    receipt = inventory.receipts("handover").get(inventory.sequencer) or {}
    summary, pause = _outcome.handover_summary(receipt), _outcome.pause_s(receipt)
    short = _outcome.describe_downtime(receipt) or summary
    statistics = {"evnode_summary": short, "evnode_last_block": outcome.height, "evnode_pause_s": pause}
    return {
        "verdict": outcome.verdict,
        "height": outcome.height,
        "hash": outcome.hash,
        "healthy": outcome.healthy,
        "stragglers": outcome.stragglers,
        "reason": outcome.reason,
        "sentence": describe(outcome, receipt),
        "summary": summary,
        "short": short,
        "pause_s": pause,
        "receipt": receipt,
        "stats": statistics,
    }


def verify_cluster(inventory: Inventory) -> VerifyResult:
    """Return the ``verdicts`` on the cluster, their ``table``, whether it ``passed``, and who is ``producing``."""
    results = inventory.status_results("status")
    statuses, earlier = only_readable(results), inventory.earlier_statuses("status")
    last_block = _last_block(inventory, "status")
    chain = Chain(
        statuses=results,
        last_height=last_block.get("n"),
        last_hash=last_block.get("hash"),
        window=_outcome.heights_to_compare(statuses, last_block),
        quorum=_members.quorum(len(inventory.names)),
    )
    check_results = sort_by_severity(
        [*verify(chain), *check_stalled_leader(chain, earlier, _longest_interval_s(inventory))]
    )
    da_settings = _da.node_settings(inventory, inventory.find_sequencer_profile())
    check_results = sort_by_severity(
        [*without_members_down(inventory, check_results), *check_da_health(statuses, da_settings)]
    )
    members = _status_table.members(results)
    producer_sentence = describe_production(chain, earlier)
    return {
        "verdicts": [check_result.as_dict() for check_result in check_results],
        "passed": not is_blocked(check_results),
        "table": format_table(check_results),
        "producing": producer_sentence,
        "members": members,
        "peers": _status_table.full_node_peers(statuses, inventory.addresses),
        "blocks": block_times(statuses),
        "stats": _cluster_stats(inventory, members, producer_sentence),
    }


def _cluster_stats(inventory: Inventory, members: Sequence[StatusRow], sentence: str) -> Statistics:
    downtime = (inventory.values.get("cutover") or {}).get("short")
    return {
        "evnode_leader": next((row["member"] for row in members if row["role"] == "leader"), None),
        "evnode_summary": f"{sentence} {downtime}" if downtime else sentence,
    }


def _longest_interval_s(inventory: Inventory) -> float:
    """Return the maximum time between two blocks of a healthy chain."""
    profile = inventory.find_sequencer_profile()
    return float((profile["longest_interval_s"] if profile else None) or 1.0)


def check_rollback(inventory: Inventory) -> RollbackCheck:
    """Return what the handover of a rollback has to know. Raises HaError if the rollback is refused."""
    check_start(inventory)
    chain, last_block = inventory.chain, _last_block(inventory, "status")
    if chain["state"] == "single":
        return _rollback.NOTHING_TO_DO
    if chain["hosts_without_config"]:
        lost = ", ".join(chain["hosts_without_config"])
        raise DecisionError(
            f"Cannot roll back: the member configuration is missing on {lost}. Nothing was changed. To restore it, "
            f"run {inventory.values['commands']['migrate']}, then run --tags rollback again."
        )
    check = _rollback.check_automatic if inventory.values.get("cutover") else _rollback.check_requested
    return check(inventory, last_block)


def recover_from_outage(inventory: Inventory) -> OutageRecovery:
    """Return the stopped members to ``start`` together, and a ``sentence`` about them."""
    profiles = inventory.profiles
    newest = max((int(profile["cluster"]) for profile in profiles.values()), default=0)
    membership: Mapping[str, str] = next(
        (
            profile["membership"]
            for profile in profiles.values()
            if profile["cluster"] == newest and profile["membership"]
        ),
        {},
    )
    names = {f"{node_id}{cluster_suffix(newest)}": name for name, node_id in inventory.ids.items()}
    recorded = inventory.parts("recorded", "report")
    reports = [
        Report(
            name=name,
            **{
                **report,
                "recorded": {
                    names.get(node_id, node_id): index for node_id, index in recorded[name]["recorded"].items()
                },
            },
        )
        for name, report in inventory.parts("outage", "report").items()
        if report and recorded[name]
    ]
    # Every member had lost its configuration, and has one again that was built from the inventory.
    members = [names.get(node_id, node_id) for node_id in membership] or inventory.names
    decision = revival(reports, members)
    reason = "another host is unreachable" if inventory.chain["unread"] else "too few members were running for a quorum"
    sentences = [f"Started {', '.join(decision.start)}, because {reason}."] if decision.start else []
    if decision.reason:
        awaited = f" Bring {decision.awaited} back first." if decision.awaited else ""
        sentences.append(f"Some members were left stopped: {decision.reason}.{awaited}")
    return {"start": list(decision.start), "sentence": " ".join(sentences)}


def client_unit(inventory: Inventory) -> str:
    """Return the unit of the execution clients if their data are copied, else an empty string."""
    profile = inventory.find_sequencer_profile()
    copied = inventory.chain["seed"] == "copy" and profile and profile["execution"]
    return str(inventory.setting("evnode_execution_service") or "") if copied else ""


def _host_facts(inventory: Inventory) -> dict[str, HostFacts]:
    """Return the facts of the hosts that preflight has read; none in a run without preflight."""
    return only_readable({name: host_facts_of(result) for name, result in inventory.results("host_facts").items()})


def _min_free_resources(inventory: Inventory) -> tuple[int, int] | None:
    """Return the minimum disk space and memory that a joiner has for its node, including what that already uses."""
    joining = inventory.chain["joining"]
    facts = _host_facts(inventory)
    hosts = [facts[name] for name in joining if name in facts]
    if not hosts or len(hosts) < len(joining):
        return None
    memory = [host["memory"] for host in hosts]
    return (
        min(int(host["free_bytes"] or 0) + int(host["store_bytes"] or 0) for host in hosts),
        min((ram["available"] or 0) + (ram["node"] or 0) for ram in memory),
    )


def inventory_flags(inventory: Inventory) -> dict[str, list[str]]:
    """Return the application flags that the inventory sets for each member."""
    return {name: inventory.setting("evnode_application_flags", name) or [] for name in inventory.names}


def _rtt_measurements(inventory: Inventory) -> dict[str, list[RttMeasurement]]:
    return {name: (result or {}).get("rtt") or [] for name, result in inventory.results("connections").items()}


def _port_probes(inventory: Inventory) -> dict[str, list[PortProbe]]:
    """Return the results of each member's port checks, and whether the probe had opened the port itself."""
    opened = {name: host["opened"] for name, host in _host_facts(inventory).items()}
    return {
        name: [
            {**answer, "opened": answer["port"] in opened.get(answer["peer"], [])}
            for answer in t.cast("list[PortProbe]", (result or {}).get("ports") or [])
        ]
        for name, result in inventory.results("connections").items()
    }


def _last_block(inventory: Inventory, status: str) -> LastBlock:
    """Return height and hash of the last block before the latest handover to a cluster, if a member recorded them."""
    return _outcome.last_block_of(inventory.receipts(status), inventory.sequencer)


DECISIONS: dict[str, Callable[[Inventory], Mapping[str, object] | None]] = {
    "back": rollback_outcome,
    "backup": backup_member,
    "chain": _chain.describe,
    "config": _config.check,
    "config_applied": _config.report_restarts,
    "cutover": cutover_outcome,
    "da_access": _da.require_access,
    "da_drill": _da.before_drill,
    "da_published": _da.after_fault,
    "da_rollback": _da.rollback_warnings,
    "drill": _running.measure_drill,
    "health": summarize_run,
    "lead": _running.check_leadership_transfer,
    "margin": _running.require_spare_member,
    "others": _running.require_peers_in_sync,
    "outage": recover_from_outage,
    "plan": plan,
    "preflight": preflight,
    "raft_ports": _raft_ports.raft_ports,
    "rebuild": rebuild,
    "replace": _running.check_replacement,
    "request": _request.request,
    "rollback": check_rollback,
    "rollback_config": _config.rollback_check,
    "restart_steps": _rolling_restart.restart_order,
    "restart_scope": _rolling_restart.restart_scope,
    "restarted": _rolling_restart.restart_report,
    "rollback_steps": lambda inventory: {"steps": rollback_steps(inventory)},
    "start": check_start,
    "verify": verify_cluster,
}


def decide(about: str, inventory: Inventory) -> dict[str, object]:
    """Return a decision. Raises DecisionError if a task that it needs has not run.

    A result that is missing on some members only is no error here: each decision handles that itself.
    """
    # A host that discovery could not reach runs no further tasks.
    reached = [name for name, result in inventory.readings.items() if not _is_unreachable(result)]
    missing = [
        variable
        for variable in inventory.needs.values()
        if inventory.variable(variable) is None
        and reached
        and all(inventory.registered(variable, name) is None for name in reached)
    ]
    if missing:
        raise DecisionError(
            f"This task ({about}) needs the results of earlier tasks, but no member has {', '.join(missing)}. Select "
            "stages with --tags instead of --start-at-task. This task changed nothing."
        )
    return dict(DECISIONS[about](inventory) or {})


def _is_unreachable(result: Registered | None) -> bool:
    return bool((result or {}).get("unreachable"))
