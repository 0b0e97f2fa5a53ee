# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the configuration of a member as it is on disk. The result contains secrets, and is parsed on the controller."""

from __future__ import annotations

import base64
import re
import typing as t
from collections.abc import Mapping, Sequence

from .._member import mode as _mode
from .._node import flags
from .._system import unit_file
from .._system.as_account import Account, read_file, with_rights_for
from .._system.errors import HaError
from .._system.files import read_bytes, read_link
from .._system.paths import (
    APPLIED_CONFIG,
    CONFIG_DIR,
    DA_START,
    FIRST_DROP_IN,
    MARK,
    ORIGINAL_CONFIG,
    STATE_DIR,
    variables_path,
)
from .._system.procfs import is_replaced
from .._system.systemd import all_properties
from .._system.trusted_path import TrustedPath, join
from .._types.config import ForeignYaml, ModeTexts, OnDisk
from .._types.mode import Mode
from .._types.readings import Raw
from . import discovery, node_files, unit_command, wrapper

_MAX_FILE_BYTES = 1 << 20


def read(
    unit: str,
    *,
    setting_types: bool = False,
    config_dir: TrustedPath = CONFIG_DIR,
    state_dir: TrustedPath = STATE_DIR,
    host: discovery.Host | None = None,
) -> OnDisk:
    """Return the files, the unit's own command line and variables, and why the node needs a restart.

    ``setting_types``: also run the binary's ``--help``, as the service account, to list its settings.
    """
    host = host or discovery.Host()
    properties = all_properties(f"{unit}.service", run=host.run)
    mode = _mode.detect(config_dir, unit, exists=properties["LoadState"] != "not-found", state_dir=state_dir)
    account = unit_command.read_account(properties)
    rights = unit_command.rights_of(account)
    mode_variables = [join(config_dir, unit, "current", name) for name in ("args.env", DA_START)]
    variable_files = [file for file in properties["EnvironmentFiles"] if file[0] not in mode_variables]
    command = unit_command.read_command({**properties, "EnvironmentFiles": variable_files}, account)
    binary = command["argv"][0] if command["argv"] else ""
    unit_paths = [path for path in (properties["FragmentPath"], *properties["DropInPaths"]) if path]
    texts = [_read_unit_text(path, rights) for path in unit_paths]
    operator_line = _exec_start("\n".join(text for text in texts if not text.startswith(MARK)))
    raft = _read_mode_files(join(config_dir, unit, "raft"))
    single_dir = join(state_dir, unit, "original") if mode == Mode.LOST else join(config_dir, unit, "single")
    restart = _mode.PendingRestart("")
    if mode == Mode.RAFT and not _mode.missing_files(config_dir, unit, "raft"):
        # Check this first: the first leader's changed files, whose restart can wait, would otherwise mask it.
        is_outdated = properties["MainPID"] and is_replaced(properties["MainPID"])
        restart = (
            _mode.PendingRestart("its binary was replaced")
            if is_outdated
            else _mode.pending_restart(config_dir, unit, "raft", run=host.run)
        )
    wrapper_variables = unit_file.parse_environment_file(_read_text(variables_path(unit, config_dir)) or "")
    # A start script may ignore --help, and start a second sequencer.
    runs_help = setting_types and bool(binary) and not wrapper.is_script(binary, rights)
    return {
        "unit": unit,
        "mode": mode,
        "cluster": _mode.cluster_number(unit, state_dir=state_dir) or int(mode == Mode.RAFT),
        "provisioned": any(path.endswith(f"/{FIRST_DROP_IN}") for path in unit_paths)
        or bool(texts and texts[0].startswith(MARK)),
        "process": f"{properties['MainPID']}@{properties.get('ExecMainStartTimestampMonotonic')}",
        "restart": restart.reason,
        "has_newer_files": restart.has_newer_files,
        "original": _read_text(join(state_dir, unit, ORIGINAL_CONFIG)),
        "applied": _read_text(join(state_dir, unit, APPLIED_CONFIG)),
        "raft": raft,
        "single": _read_mode_files(single_dir),
        "foreign_yaml": _read_foreign_yaml(raft["arguments"], join(config_dir, unit, "current", "evnode.yaml"), rights)
        if raft and mode == Mode.RAFT
        else None,
        "unit_arguments": _parse_arguments(operator_line, binary, command["environment"]),
        "added_arguments": [
            word
            for text in texts
            if text.startswith(MARK)
            for word in _parse_arguments(_exec_start(text), binary, command["environment"]) or []
        ],
        "argument_variables": re.findall(r"\$\{?(\w+)", operator_line),
        "environment": [*properties["Environment"], *(f"{name}={value}" for name, value in wrapper_variables.items())],
        "variables": {name: value for name, value in command["environment"].items() if name not in ("HOME", "USER")},
        "setting_types": node_files.read_setting_types({**account, "binary": binary}, host.run_as)
        if runs_help
        else None,
    }


def _read_text(path: TrustedPath) -> str | None:
    content = read_bytes(path)
    return None if content is None else content.decode("utf-8", "replace")


def _read_unit_text(path: str, account: Account) -> str:
    return with_rights_for(path, account, _read_text) or ""


def _read_mode_files(directory: TrustedPath) -> ModeTexts | None:
    arguments = _read_text(join(directory, "args.env"))
    if arguments is None:
        return None
    return {
        "arguments": arguments,
        "yaml": base64.b64encode(read_bytes(join(directory, "evnode.yaml")) or b"").decode(),
    }


def _read_foreign_yaml(arguments_file: str, link_target: str, account: Account) -> ForeignYaml | None:
    """Return the file that has replaced the link to the mode's evnode.yaml, as ``sed -i`` or a template task does."""
    try:
        path = f"{flags.parse(unit_file.read_arguments_file(arguments_file)).home}/config/evnode.yaml"
        if with_rights_for(path, account, read_link) == link_target:
            return None
        content = read_file(account, path, max_bytes=_MAX_FILE_BYTES)
    except HaError:
        return None
    return None if content is None else {"path": path, "yaml": base64.b64encode(content).decode()}


def _exec_start(text: str) -> str:
    # Parse the unit's text, because the collection's drop-in overrides this command in systemd's properties.
    return next(iter(unit_file.list_values(unit_file.service_settings(text), "ExecStart")), "")


def _parse_arguments(line: str, binary: str, variables: Mapping[str, str]) -> Sequence[str] | None:
    """Return the arguments in an ``ExecStart=``; None if it starts a script, or has specifiers or escapes."""
    words = unit_file.split_variable(line)
    if not words or words[0].lstrip("-+!") != binary or "%" in line or "\\" in line:
        return None
    return unit_file.expand(words[1:], variables)


def try_read(unit: str, *, setting_types: bool) -> dict[str, t.Any]:
    """Return ``config``, or ``config_error``: status and rollback must continue without it."""
    try:
        return {"config": read(unit, setting_types=setting_types)}
    except (HaError, OSError, ValueError) as exc:
        return {"config_error": str(exc)}


def may_run_binary(raw: Raw) -> bool:
    """Return whether the binary is known to be a node. If it runs as another account, that may have replaced it."""
    process = raw["process"]
    return raw["managed"] or bool(process and raw["runs_node"] and process["uid"] == raw["account"]["uid"])
