# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compare a member's desired configuration with the one on disk, and that with the one its node was started with."""

from __future__ import annotations

import shlex
from collections.abc import Collection, Iterator, Mapping, Sequence

from ...module_utils._node import flags
from ...module_utils._node.host_address import rewrite_for_host
from ...module_utils._system.paths import CONFIG_DIR
from ...module_utils._system.unit_file import split_variable
from ...module_utils._system.unit_writer import variables_from
from ...module_utils._types.config import OnDisk
from .._run.decision_results import ConfigState
from .._run.vault import Hider
from . import timings
from .desired import Applied, Inputs, carried_overrides, desired, in_effect, is_cluster_only
from .member_files import override_problems
from .original import Original, has_own_unit
from .snapshot import (
    APPLICATION_FLAGS,
    DA_POLLING,
    VARIABLE,
    Snapshot,
    as_texts,
    describe_change,
    differing_keys,
    is_generated,
    one_line,
)

# These change with the state of the cluster. A leader may keep its earlier values until its next start.
_CLUSTER_STATE = frozenset({"p2p.peers", *(f"raft.{name}" for name in timings.NAMES)})
_EXTRA_PEERS = "evnode_extra_peers"


def config_state(original: Original | None, inputs: Inputs, address: str, on_disk: OnDisk) -> ConfigState:
    """Return the state of a member. Without ``original`` only its pending restart is known."""
    applied, current = Applied.of(on_disk), in_effect(on_disk)
    pending = pending_keys(on_disk)
    state: ConfigState = {
        "changes": [],
        "drift": [],
        "restart_reason": restart_reason(on_disk, pending) or None,
        "restart_optional": bool(pending) and {*pending} <= _CLUSTER_STATE,
        "needs_restart": bool(on_disk["restart"]),
        "process": on_disk["process"],
    }
    if original is None or current is None:
        return state
    target = desired(original, inputs, address).values()
    written = Snapshot.from_texts(applied.files if applied else on_disk["raft"] or {"arguments": "", "yaml": ""})
    before, after = _operator_values(written.values()), _operator_values(target)
    is_outdated = _operator_values(current.values()) != after
    if applied:
        generated = _generated_inputs(applied.inputs), _generated_inputs(inputs)
        before, after = {**before, **generated[0]}, {**after, **generated[1]}
        is_outdated = is_outdated or generated[0] != generated[1]
    masked = _masked_keys(original, inputs, on_disk)
    state["changes"] = [
        describe_change(key, before.get(key), after.get(key), masked) for key in differing_keys(before, after)
    ]
    state["drift"] = [
        *_file_drift(written, current, target, on_disk, masked),
        *_flag_drift(original, inputs, target, on_disk, masked),
        *_variable_drift(original, inputs, address, on_disk),
    ]
    state["needs_restart"] = state["needs_restart"] or is_outdated
    return state


def pending_keys(on_disk: OnDisk) -> list[str]:
    """Return the keys that the collection has changed since the node started, if these are why it needs a restart."""
    applied = Applied.of(on_disk)
    is_unedited = applied is not None and applied.files == on_disk["raft"]
    if applied and is_unedited and applied.process == on_disk["process"] and on_disk["has_newer_files"]:
        return list(applied.pending)
    return []


def with_pending(on_disk: OnDisk, changed: Sequence[str]) -> list[str]:
    """Return the keys that wait for a restart once ``changed`` have been written too."""
    earlier = pending_keys(on_disk)
    if not earlier and on_disk["has_newer_files"]:
        earlier = ["the configuration files"]  # by hand, or without a record
    return sorted({*earlier, *changed})


def restart_reason(on_disk: OnDisk, keys: Sequence[str]) -> str:
    """Return why a member needs a restart, empty if it needs none. ``keys`` have changed since its node started."""
    if not keys:
        return on_disk["restart"]
    names = [key for key in keys if key not in _CLUSTER_STATE]
    if names:
        return f"{', '.join(names)} changed"
    return f"the collection has updated {', '.join(keys)}"


def expanded_values(original: Original, on_disk: OnDisk | None) -> list[tuple[str, str]]:
    """Return key and value of each flag in the unit that may have been expanded from a variable, now or originally.

    The command lines are recorded after expansion, so a flag counts if it contains a word of any variable's value.
    """
    variables = [*original.variables.values(), *variables_from(original.environment).values()]
    command_lines = [original.arguments]
    if on_disk:
        variables += on_disk["variables"].values()
        command_lines.append(_unit_arguments(on_disk))
    words = [word for value in variables for word in split_variable(value)]
    hide = Hider([*variables, *words, *(word.partition("=")[2] for word in words if word.startswith("-"))])
    values: list[tuple[str, str]] = []
    for arguments in command_lines:
        try:
            line = flags.parse(arguments)
        except flags.FlagError:
            continue  # reported as drift, without any value
        values += [(key, value) for key, value in line.flags.items() if key not in flags.BOOLEAN_FLAGS]
        values += [
            (APPLICATION_FLAGS, word.partition("=")[2] if word[:1] == "-" else word) for word in line.application
        ]
    return [(key, value) for key, value in values if hide(value) != value]


def _masked_keys(original: Original, inputs: Inputs, on_disk: OnDisk) -> set[str]:
    """Return the keys whose values are never shown, because they come from Ansible Vault or the unit's environment."""
    applied = Applied.of(on_disk)
    expanded = [key for key, _value in expanded_values(original, on_disk)]
    return {*inputs.vaulted, *(applied.inputs.vaulted if applied else ()), *expanded}


def _unit_arguments(on_disk: OnDisk) -> list[str]:
    return [*(on_disk["unit_arguments"] or ["start"]), *on_disk["added_arguments"]]


def _operator_values(values: Mapping[str, str]) -> dict[str, str]:
    return {key: value for key, value in values.items() if not is_generated(key)}


def _generated_inputs(inputs: Inputs) -> dict[str, str]:
    """Return the inputs that cannot be compared with a file, because the collection combines them with its own."""
    overrides = {key: value for key, value in as_texts(inputs.overrides).items() if is_generated(key)}
    return {**overrides, _EXTRA_PEERS: ",".join(inputs.extra_peers), DA_POLLING: "on" if inputs.polls_da else "off"}


def _setting_for(key: str) -> str:
    if key == APPLICATION_FLAGS:
        return "evnode_application_flags"
    if key.startswith(VARIABLE):
        return f"{key.removeprefix(VARIABLE)} in evnode_environment"
    return f"{key} in evnode_config_overrides"


def _file_drift(
    written: Snapshot, current: Snapshot, target: Mapping[str, str], on_disk: OnDisk, masked: Collection[str]
) -> Iterator[str]:
    directory, foreign = f"{CONFIG_DIR}/{on_disk['unit']}/raft", on_disk["foreign_yaml"]
    yaml_path = foreign["path"] if foreign else f"{directory}/evnode.yaml"
    if foreign:
        yield f"{yaml_path} is no longer a link to the generated file. Applying the configuration restores the link."
    if written.file_settings() and not current.file_settings():
        yield f"{yaml_path} is empty or not valid YAML. Applying the configuration rewrites it."
        return
    files = {
        yaml_path: [as_texts(files.file_settings()) for files in (written, current)],
        f"{directory}/args.env": [files._replace(yaml=b"").values() for files in (written, current)],
    }
    for path, (before, after) in files.items():
        for key in differing_keys(before, after):
            # A file from another tool lacks the settings that the command line has too.
            is_flag = key not in after and key in flags.parse(current.arguments).flags
            if foreign and path == yaml_path and (is_generated(key) or is_flag):
                continue
            if not is_generated(key) and after.get(key) == target.get(key):
                continue
            is_settable = key != "home" and not override_problems({key: ""})
            remedy = (
                f"To keep it, set {_setting_for(one_line(key))}."
                if is_settable
                else "The collection manages this setting."
            )
            change = describe_change(key, before.get(key), after.get(key), masked)
            yield f"{path} was edited ({change}). Applying the configuration overwrites the edit. {remedy}"


def _flag_drift(
    original: Original, inputs: Inputs, target: Mapping[str, str], on_disk: OnDisk, masked: Collection[str]
) -> Iterator[str]:
    """Yield the edits to the command line in the unit, which a member does not use."""
    is_complete = on_disk["unit_arguments"] is not None and has_own_unit(on_disk)
    before, after = _flag_values(original.arguments), _flag_values(_unit_arguments(on_disk))
    for key in differing_keys(before, after):
        is_removed = not after.get(key)
        if (is_removed and (not is_complete or key in inputs.overrides)) or after.get(key) == target.get(key):
            continue
        change = describe_change(key, before.get(key), after.get(key), masked)
        remedy = "The collection manages this setting." if override_problems({key: ""}) else ""
        yield (
            f"The command line in {on_disk['unit']}.service was edited ({change}), but members get theirs from the "
            "inventory. "
            f"{remedy or f'To apply the edit, set {_setting_for(key)}.'}"
        )


def _flag_values(arguments: Sequence[str]) -> dict[str, str]:
    line = flags.parse(arguments)
    settings = Snapshot(b"", arguments, {}).settings()
    return {**as_texts(settings), APPLICATION_FLAGS: shlex.join(line.application)}


def _variable_drift(original: Original, inputs: Inputs, address: str, on_disk: OnDisk) -> Iterator[str]:
    adapted = variables_from(rewrite_for_host(original.environment, original.address, address))
    for name in differing_keys(original.variables, on_disk["variables"]):
        value = on_disk["variables"].get(name)
        # A variable that holds flags is reported as an edit to the command line.
        if name in inputs.environment or name in on_disk["argument_variables"]:
            continue
        if value is not None and value == adapted.get(name):
            continue
        if value is None and name not in adapted:
            continue  # from an environment file that a joiner may not read, or that the operator has removed
        edit = "removed from" if value is None else "set or changed in"
        yield (
            f"The variable {name} was {edit} {on_disk['unit']}.service or its environment files, which affects only "
            f"that host. To set it on every member, including future ones, set {_setting_for(f'{VARIABLE}{name}')}."
        )


def rollback_changes(start: Snapshot, original: Original, inputs: Inputs, on_disk: OnDisk) -> dict[str, str]:
    """Return, by key, a sentence for each setting that the single sequencer will not have when it starts."""
    current = in_effect(on_disk)
    if current is None:
        return {}
    service, own_unit = f"{on_disk['unit']}.service", has_own_unit(on_disk)
    carried = as_texts(carried_overrides(inputs.overrides))
    running, starting = current.values(), start.values()
    start_flags = flags.parse(start.arguments).flags
    when = (
        "and run systemctl daemon-reload, before the rollback"
        if on_disk["unit_arguments"] is not None
        else "and restart it, after the rollback"
    )
    masked = _masked_keys(original, inputs, on_disk)
    sentences = {}
    for key in sorted({*differing_keys(running, starting), *carried}):
        if is_cluster_only(key) or (is_generated(key) and key not in carried):
            continue
        before, after = running.get(key), starting.get(key)
        if key in carried and carried[key] != after and key in start_flags:
            before = carried[key]
            reason = f"The flag in {service} overrides evnode.yaml. Remove that flag {when}."
        elif is_generated(key) or before == after:
            continue
        elif own_unit and key == APPLICATION_FLAGS:
            reason = f"{service} has its own flags. Make them the same as evnode_application_flags {when}."
        elif own_unit and key.startswith(VARIABLE):
            if on_disk["variables"].get(key.removeprefix(VARIABLE)) == before:
                continue
            reason = f"Add it to {service} and run systemctl daemon-reload, before the rollback."
        elif own_unit and on_disk["foreign_yaml"]:
            reason = f"{on_disk['foreign_yaml']['path']} was replaced by another file. Set it there."
        elif key in carried or key == APPLICATION_FLAGS:
            reason = "This is the value from the inventory."
        else:
            reason = f"To keep it, set {_setting_for(key)}."
        sentences[key] = f"{describe_change(key, before, after, masked)}. {reason}"
    return sentences
