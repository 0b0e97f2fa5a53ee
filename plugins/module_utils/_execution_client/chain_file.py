# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the chain file of a member's execution client, and replace it like a binary."""

from __future__ import annotations

import contextlib
import os
import time
import typing as t

from .._member import binary_upgrade
from .._member.member import Client, Member
from .._member.rules_record import LoadedRules, read_record
from .._node.client_flags import find_chain_flag
from .._node.execution import ExecutionClient, ExecutionError
from .._system import procfs, systemd
from .._system.errors import HaError
from .._system.files import sha256_file
from .._system.paths import CONFIG_DIR
from .._system.process import Runner
from .._system.process import run as _run
from .._system.trusted_path import TrustedPath, join
from .._types.chain_file import ChainFile, ChainRules, ClientRules
from .chain_rules import compare_rules, describe_activation
from .loaded_rules import ClientProcess, Properties, find_chain_path, find_process, read_chain_file, read_loaded
from .upgrade import ClientCommand, UnknownBinaryError, read_command

_LEAD_S = 30
"""A fork that is closer may activate while the client is asked about it."""


class ChainChange(t.NamedTuple):
    """A client has to restart. ``loaded``: its rules until then. ``upgrade``: set if its file is replaced first."""

    reason: str
    loaded: ChainRules | None
    upgrade: binary_upgrade.Upgrade | None


def staged_path(member: Member) -> TrustedPath:
    return join(member.state, "chain-file")


def read_rules(unit: str, client: Client, config_dir: TrustedPath = CONFIG_DIR, run: Runner = _run) -> ClientRules:
    """Return the rules that the client of the node ``unit`` has loaded, and those that it would load next."""
    properties, record = systemd.all_properties(client.service, run=run), read_record(unit, config_dir)
    process = find_process(properties)
    loaded = read_loaded(properties, process, record)
    rules: ClientRules = {
        "file": _read_next_file(client, properties, process, loaded if loaded.rules else record, run),
        "is_running": process is not None,
        "loaded": loaded.rules,
        "height": None,
        "timestamp": None,
        "read_at": time.time(),
    }
    with contextlib.suppress(ExecutionError):
        rules["height"], rules["timestamp"] = ExecutionClient(client.url, timeout=10).read_head()
    return rules


def _read_next_file(
    client: Client, properties: Properties, process: ClientProcess | None, known: LoadedRules, run: Runner
) -> ChainFile | None:
    fixed_reason: str | None
    try:
        command = read_command(client, run)
    except UnknownBinaryError:
        if not process:
            return None
        arguments, account = process.arguments, process.account
        fixed_reason = f"{client.service} does not start reth or geth itself"
    else:
        arguments, account = list(command.arguments), command.rights
        fixed_reason = _find_fixed_reason(command, properties)
    path = find_chain_path(properties, arguments)
    file = read_chain_file(path, account, known) if path else None
    if file:
        file["fixed_reason"] = fixed_reason or (None if file["sha256"] else file["error"])
    return file


def _find_fixed_reason(command: ClientCommand, properties: Properties) -> str | None:
    flag, service = find_chain_flag(command.arguments), command.client.service
    if flag != find_chain_flag(command.arguments_by_root):
        return f"{service} takes its path from a file that accounts other than root can write"
    if flag and flag.is_light_chain:
        return f"{service} uses it as a light file"
    mounts = [*properties.get("BindPaths", ()), *properties.get("BindReadOnlyPaths", ())]
    if find_chain_path(properties, command.arguments) in [source for source, *_rest in mounts]:
        return f"{service} mounts the file instead of its directory"
    return None


def hash_running_binary(client_unit: str, run: Runner = _run) -> str | None:
    process = find_process(systemd.all_properties(f"{client_unit}.service", run=run))
    return sha256_file(join(procfs.PROC, str(process.pid), "exe")) if process else None


def plan_replacement(member: Member, file: ChainFile, sha256: str, run: Runner = _run) -> binary_upgrade.Upgrade | None:
    """Return the replacement of the file that is due or unfinished. Raises HaError if it must not be replaced."""
    if file["fixed_reason"] or not member.client:
        raise HaError(f"The chain file {file['path']} on {member.name} cannot be replaced: {file['fixed_reason']}")
    rights = read_command(member.client, run).rights
    upgrade = binary_upgrade.plan_replacement(file["path"], rights, staged_path(member), sha256)
    return upgrade and upgrade._replace(is_binary=False)


def require_file(member: Member, run: Runner = _run) -> tuple[ChainFile, ClientRules]:
    rules = read_rules(member.unit, member.client, member.config_dir, run) if member.client else None
    if not rules or not rules["file"]:
        raise HaError(f"The execution client of {member.name} no longer has a chain file. Run the playbook again")
    return rules["file"], rules


def plan_change(member: Member, sha256: str, run: Runner = _run) -> ChainChange | None:
    """Return what the client needs to run with the chain file that has ``sha256``, None if it does."""
    if not sha256:
        return None
    file, rules = require_file(member, run)
    if file["sha256"] != sha256:
        upgrade = plan_replacement(member, file, sha256, run)
        return ChainChange("its execution client gets another chain file", rules["loaded"], upgrade)
    if rules["loaded"] and file["rules"] and compare_rules(rules["loaded"], file["rules"]).is_empty:
        return None
    return ChainChange(f"{file['path']} has changed since its execution client started", rules["loaded"], None)


def find_load_problem(member: Member, sha256: str, before: ChainRules | None, run: Runner = _run) -> str | None:
    """Return why a restarted client does not follow its chain file, as a clause. ``before``: its previous rules.

    A client ignores the forks that it does not know, such as a mistyped one.
    """
    file, rules = require_file(member, run)
    if file["sha256"] != sha256 or not rules["loaded"]:
        return f"{file['path']} was changed during the restart"
    try:
        times = ExecutionClient(member.client.url, timeout=10).list_scheduled_forks() if member.client else None
    except ExecutionError as exc:
        return exc.message
    soon = max(rules["read_at"], rules["timestamp"] or 0) + _LEAD_S
    for change in compare_rules(before, rules["loaded"]).changes if before and times is not None else ():
        is_scheduled = change.new and change.new["unit"] == "time" and change.new["at"] > soon
        if change.new and is_scheduled and not (times and min(times) <= change.new["at"] <= max(times)):
            return (
                f"it ignores {change.name}: eth_config shows no fork at {describe_activation(change.new)}. Check that "
                "name, and that this release of the client knows the fork"
            )
    return None


def find_leftovers(member: Member, file: ChainFile, run: Runner = _run) -> binary_upgrade.Upgrade | None:
    """Return the finished replacement of which the upload or the previous file is left."""
    with contextlib.suppress(HaError):  # no run has replaced such a file
        if kept := plan_replacement(member, file, str(file["sha256"]), run):
            return kept
        if os.path.exists(staged_path(member)):
            return plan_replacement(member, file, "", run)
    return None
