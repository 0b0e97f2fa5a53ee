# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Report the configuration of a cluster: what a run will change, drift, pending restarts and invalid overrides."""

from __future__ import annotations

import contextlib
import typing as t
from collections.abc import Mapping, Sequence

from ...module_utils._system.errors import HaError
from ...module_utils._types.mode import Mode
from .._findings.finding import BLOCK, as_sentence, merge_equal
from .._findings.typed_command import typed_command
from .._run.decision_results import ConfigCheck, ConfigState
from .._run.registered import Result
from .._run.run import Run
from . import sources
from .compare import config_state, rollback_changes
from .da_polling import find_size_test, is_size_limited, wants_polling
from .dependencies import find_refused_changes
from .desired import Applied, carried_overrides
from .file_set import has_outdated_timings
from .original import Original
from .overrides import check_inputs, without_applied_variables
from .snapshot import Snapshot


class RestartLines(t.TypedDict):
    lines: t.Sequence[str]


def by_member(run: Run, setting: str) -> dict[str, dict[str, object]]:
    return {name: run.settings.get(setting, name) for name in run.names}


def planned_choices(run: Run) -> dict[str, object]:
    """Return the per-host values for the fingerprint of a plan. Variables count by name: any may be a secret."""
    choices: dict[str, object] = {
        "environment": {name: sorted(values) for name, values in by_member(run, "evnode_environment").items()}
    }
    shared = run.settings.get("evnode_config_overrides")
    overrides = by_member(run, "evnode_config_overrides")
    if differing := {name: values for name, values in overrides.items() if values != shared}:
        choices["member_config"] = differing
    return choices


def new_environments(run: Run) -> dict[str, dict[str, object]]:
    records = filter(None, map(Applied.of, sources.cluster_configs(run).values()))
    applied = {name: value for record in records for name, value in record.inputs.environment.items()}
    environments = by_member(run, "evnode_environment")
    return {name: without_applied_variables(values, applied) for name, values in environments.items()}


def _tolerated_values(run: Run) -> list[str]:
    """Warn of values that would be refused, if the cluster did not have them already."""
    checked, original = new_environments(run), _find_original(run)
    lines = {
        f"WARNING: The variable {variable} in evnode_environment hides a section of evnode.yaml. Rename it."
        for name, values in by_member(run, "evnode_environment").items()
        for variable in values.keys() - checked[name].keys()
    }
    key, overrides = "da.data_namespace", run.settings.get("evnode_config_overrides")
    if original and key in overrides:
        first = Snapshot(original.yaml, original.arguments, {}).values()
        if str(overrides[key]) != (first.get(key) or first.get("da.namespace")):
            lines.add(f"WARNING: {key} differs from the first sequencer's. Check that all full nodes have it too.")
    return sorted(lines)


def override_errors(run: Run) -> list[str]:
    """Return a message with its remedy for each invalid override or variable in the inventory."""
    if run.settings.are_held:
        return [f"Unknown setting: {name}. Correct the name." for name in run.settings.unknown]
    original, settings = _find_original(run), None
    if original:
        with contextlib.suppress(HaError):
            settings = Snapshot(original.yaml, original.arguments, {}).settings()
    # A new binary may have settings that the installed one lacks.
    configs = [] if run.settings.get("evnode_program") else sources.configs_of(run).values()
    types = {key: kind for on_disk in configs for key, kind in (on_disk["setting_types"] or {}).items()}
    profile = run.find_sequencer_profile()
    results = check_inputs(
        by_member(run, "evnode_config_overrides"),
        new_environments(run),
        types,
        settings,
        profile["namespaces"]["header"] if profile else None,
        profile["round_trip_ms"] if profile else None,
    )
    messages = [
        f"{'' if result.member == 'all' else f'{result.member}: '}{result.message} {as_sentence(result.remedy)}"
        for result in merge_equal(results)
        if result.severity == BLOCK
    ]
    return list(run.settings.hide(messages or list(dict.fromkeys(find_refused_changes(run)))))


def config_states(
    run: Run, *, is_invalid: bool | None = None, addresses: Mapping[str, str] | None = None
) -> dict[str, ConfigState]:
    """Return the state of each member that was read. An invalid inventory counts as no change."""
    is_invalid = bool(override_errors(run)) if is_invalid is None else is_invalid
    original, states = _find_original(run), {}
    for name, on_disk in sources.cluster_configs(run).items():
        if on_disk["mode"] != Mode.RAFT:
            continue
        inputs = sources.inventory_inputs(run, name)
        address = (addresses or {}).get(name) or run.addresses[name]
        try:
            if original:
                inputs = sources.inputs_of(run, name, original, is_invalid=is_invalid)
            states[name] = config_state(original, inputs, address, on_disk)
        except HaError:
            # The message may quote a flag with its secret.
            states[name] = config_state(None, inputs, address, on_disk)
            states[name]["drift"] = [f"A flag in {on_disk['unit']}.service or args.env has an invalid value."]
    return dict(run.settings.hide(states))


def check_config(run: Run) -> ConfigCheck:
    """Return what applying the inventory changes. Raises HaError if it is invalid and ``strict`` is set."""
    sources.refuse_untrusted_config(run)
    errors = override_errors(run)
    if errors and run.values["strict"]:
        raise HaError("\n".join([*errors, "The configuration was not changed."]))
    states = config_states(run, is_invalid=bool(errors))
    lines = _format_warnings(errors) or _tolerated_values(run)
    try:
        lines += _derivation_note(run, sources.original_of(run))
    except HaError as exc:
        if run.values["strict"]:
            raise
        lines.append(f"WARNING: {exc.message}")
    for name, error in sources.read_errors(run).items():
        lines.append(f"WARNING: The configuration of {name} could not be read: {error}")
    lines += _section("Configuration changes:", {name: state["changes"] for name, state in states.items()})
    lines += _section("Drift (manual edits):", {name: state["drift"] for name, state in states.items()})
    # A stopped node needs no restart if this run has just started it, or if it is in maintenance.
    started = run.part(Result.RECOVERY_PLAN, lambda each: each["start"]) or ()
    stopped = {*started, *run.chain["down"]}
    current = {name: state for name, state in states.items() if name not in stopped or state["changes"]}
    if run.chain["state"] == "regroup":
        current = {}  # the new cluster starts every node, and restart would be refused until then
    lines += _section("Restart pending:", _pending_restarts(current))
    restarts = [
        name for name, state in current.items() if state["needs_restart"] and (state["changes"] or not _is_minor(state))
    ]
    if restarts and "restart" in run.tags.selected:
        lines.append(f"This takes a restart of {', '.join(restarts)}.")
    elif restarts and run.chain["down"]:
        lines.append(f"This takes a restart of {', '.join(restarts)}. For that, run: {typed_command('restart')}")
    elif restarts:
        lines.append(
            f"This takes a restart of {', '.join(restarts)}. repair and migrate restart only followers, without "
            f"downtime. To restart the leader too, run: {typed_command('restart')}"
        )
    if states and not lines:
        lines = [f"The configuration of {', '.join(states)} matches the inventory."]
    lines += _timeout_note(run, states, restarts) if not errors else []
    lines += _polling_note(run, states) if not errors else []
    lines += _missing_record_note(run)
    return {"invalid": bool(errors), "lines": lines, "states": states}


def report_restarts(run: Run) -> RestartLines:
    """Return ``lines`` on the members that this run has restarted, and on the restarts that are still pending."""
    before = run.result(Result.NODE_CONFIG_CHECKED).get("states") or {}
    after = config_states(run)
    rolled_out = run.results.parts(Result.RESTART_JOINED, lambda each: each["restart_reason"])
    reasons = {
        name: str((result or {}).get("restart_reason") or rolled_out.get(name) or "")
        for name, result in run.results.by_member(Result.NODE_CONFIG_WRITTEN).items()
    }
    restarted = {
        name: [reasons[name]]
        for name, state in after.items()
        if reasons[name] and name in before and before[name]["process"] != state["process"]
    }
    pending = {
        **_pending_restarts(after),
        **{name: [*each["changes"]] for name, each in after.items() if each["changes"]},
    }
    lines = _section("Restarted:", restarted) + _section("Restart pending:", pending)
    if pending:
        lines.append(f"To complete the change with a rolling restart, run: {typed_command('restart')}")
    return {"lines": lines}


def check_rollback_config(run: Run) -> ConfigCheck:
    """Return what a rollback does to the settings. Never raises, because a rollback is the emergency exit."""
    errors, name = override_errors(run), run.sequencer
    lines = _format_warnings(errors)
    try:
        original = sources.original_of(run)
        inputs = sources.inputs_of(run, name, original, is_invalid=bool(errors))
        on_disk = sources.configs_of(run).get(name)
        if not on_disk:
            raise HaError(f"the configuration of {name} could not be read")
        changes = rollback_changes(sources.after_rollback(run, is_invalid=bool(errors)), original, inputs, on_disk)
    except HaError as exc:
        lines.append(f"WARNING: The rollback may revert settings, because they could not be compared: {exc.message}")
        return {"invalid": bool(errors), "lines": lines, "states": {}}
    lines += _derivation_note(run, original)
    kept = [key for key in carried_overrides(inputs.overrides) if key not in changes]
    if kept:
        lines.append(f"The single sequencer on {name} keeps these overrides: {', '.join(kept)}.")
    if changes:
        until = ", until the new cluster starts" if run.chain["state"] == "regroup" else ""
        lines.append(f"WARNING: These settings change when {name} becomes the single sequencer{until}:")
        lines += [f"  {change}" for change in changes.values()]
    return {"invalid": bool(errors), "lines": lines, "states": {}}


def _find_original(run: Run) -> Original | None:
    try:
        return sources.original_of(run)
    except HaError:
        return None


def _format_warnings(errors: Sequence[str]) -> list[str]:
    if not errors:
        return []
    heading = "WARNING: The inventory's settings are invalid, so this run keeps the ones that were applied last."
    return [heading, *(f"  {error}" for error in errors)]


def _derivation_note(run: Run, original: Original) -> list[str]:
    if not original.derived or any(on_disk["original"] for on_disk in sources.cluster_configs(run).values()):
        return []
    keys = carried_overrides(run.settings.get("evnode_config_overrides", original.host))
    note = (
        "The first sequencer's configuration is not available, so the original configuration is derived from the "
        f"member {original.host}. It includes the overrides that were applied to that member."
    )
    return [
        note + (f" Removing {', '.join(keys)} from the inventory does not restore an earlier value." if keys else "")
    ]


def _missing_record_note(run: Run) -> list[str]:
    """Announce what the comparison does not show: changes to the generated settings."""
    configs = sources.cluster_configs(run)
    names = [name for name, on_disk in configs.items() if on_disk["mode"] == Mode.RAFT and not Applied.of(on_disk)]
    note = (
        f"There is no record of the last configuration of {', '.join(names)}. If the settings that the collection "
        "generates have changed since (such as the block store path), updating them takes a restart."
    )
    return [note] if names else []


def _polling_note(run: Run, states: Mapping[str, ConfigState]) -> list[str]:
    original = _find_original(run)
    if not original or "restart" in run.tags.selected:
        return []
    # The request size test has its own warning.
    names = [name for name in states if not is_size_limited(find_size_test(run, name) or {})]
    inputs = {name: sources.inputs_of(run, name, original) for name in names}
    waiting = [name for name, each in inputs.items() if not each.polls_da and wants_polling(run, name, original, each)]
    note = (
        f"DA polling, which keeps DA-included heights from freezing, is not on yet for {', '.join(waiting)}. To turn "
        f"it on with a rolling restart, if the DA address accepts large requests, run: {typed_command('restart')}"
    )
    return [note] if waiting else []


def _timeout_note(run: Run, states: Mapping[str, ConfigState], restarts: Sequence[str]) -> list[str]:
    """Announce the restarts that no change in the inventory causes."""
    if run.chain["state"] != "cluster":
        return []
    outdated = [name for name in states if name not in restarts and has_outdated_timings(run, name)]
    pending = [name for name, state in states.items() if name not in (*restarts, *outdated) and _is_minor(state)]
    lines = [f"The Raft timeouts of {', '.join(outdated)} are updated, which takes a restart."] if outdated else []
    if pending and "restart" in run.tags.selected:
        lines.append(
            f"{', '.join(pending)} still runs with the Raft timeouts and p2p.peers that it was started with. This run "
            "applies the current ones, and may then restart the followers with shorter timeouts."
        )
    return lines


def _is_minor(state: ConfigState) -> bool:
    return state["restart_optional"] and not state["drift"]


def _pending_restarts(states: Mapping[str, ConfigState]) -> dict[str, list[str]]:
    return {
        name: [state["restart_reason"]]
        for name, state in states.items()
        if state["restart_reason"] and not state["restart_optional"]
    }


def _section(heading: str, by_member: Mapping[str, Sequence[str]]) -> list[str]:
    """Return a heading and each distinct line with the members that it applies to; nothing if there is no line."""
    members: dict[str, list[str]] = {}
    for name, lines in by_member.items():
        for line in lines:
            members.setdefault(line, []).append(name)
    return [heading, *(f"  {', '.join(names)}: {line}" for line, names in members.items())] if members else []
