# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the account and the command line with which a unit starts, and which parts of them that account controls."""

from __future__ import annotations

import os
import secrets
import typing as t
from collections.abc import Mapping, Sequence

from .._system import trust, unit_file
from .._system.as_account import (
    NOBODY,
    Account,
    AccountError,
    read_file,
    user_entry,
    with_rights_for,
)
from .._system.errors import HaError
from .._system.files import read_bytes
from .._system.process import Runner
from .._system.process import run as _run
from .._system.service_account import with_groups
from .._system.systemd import all_properties
from .._types.readings import (
    AccountFacts,
    UnitUser,
)

# Size limit for an environment file of the service account that root parses. Real ones have a few variables.
_MAX_ENVIRONMENT_BYTES = 64 << 10
# The settings for commands that systemd runs besides the node.
_CONTROL_COMMANDS = ("ExecCondition", "ExecStartPre", "ExecStartPost", "ExecReload", "ExecStop", "ExecStopPost")


def read_account(properties: Mapping[str, t.Any], overrides: Mapping[str, str] | None = None) -> AccountFacts:
    """Return the account of a unit with all its groups. The IDs are null if the account does not exist."""
    named = overrides or {}
    user, group = named.get("user") or properties["User"] or "root", named.get("group") or properties["Group"]
    facts: AccountFacts = {
        "user": UnitUser(user),
        "group": group or None,
        "uid": None,
        "gid": None,
        "groups": [],
        "home": None,
    }
    try:
        entry = user_entry(user)
    except KeyError:
        return facts
    added = {"SupplementaryGroups": " ".join(properties.get("SupplementaryGroups") or [])}
    try:
        rights = with_groups(user, group, added)
    except AccountError:
        rights = with_groups(user, None, added)  # systemd does not start such a unit
    else:
        facts["group"] = trust.name_of_group(rights.gid)
    return {
        **facts,
        "user": UnitUser(entry.pw_name),
        "uid": rights.uid,
        "gid": rights.gid,
        "groups": list(rights.groups),
        "home": entry.pw_dir,
    }


def rights_of(account: Mapping[str, t.Any]) -> Account:
    """Return the Account for ``uid``, ``gid`` and ``groups``, or NOBODY if the account does not exist."""
    if account.get("uid") is None or account.get("gid") is None:
        return NOBODY
    return Account(account["uid"], account["gid"], tuple(account.get("groups") or ()))


def working_directory_of(properties: Mapping[str, t.Any], account: Mapping[str, t.Any]) -> str:
    configured = properties["WorkingDirectory"].lstrip("-!") or "/"
    return str(account["home"] or "/") if configured == "~" else str(configured)


def start_arguments(unit: str, *, run: Runner = _run) -> list[str]:
    """Return the arguments with which systemd starts the node in its current mode. They may contain secrets."""
    properties = all_properties(f"{unit}.service", run=run)
    return list(read_command(properties, read_account(properties))["argv"][1:])


def read_command(unit: Mapping[str, t.Any], account: Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Return the command line with which the unit starts the node, and the values that it is built from.

    In ``argv_by_root`` and ``environment_by_root``, a random string replaces each variable that the account can set. So
    a value that is the same in both versions is controlled by root.
    """
    environment = {"HOME": str(account.get("home") or ""), "USER": str(account["user"])}
    environment.update(assignment.partition("=")[::2] for assignment in unit["Environment"])
    by_root, unknown = dict(environment), secrets.token_hex()
    rights, exposed_files = rights_of(account), []
    for path, _optional in unit["EnvironmentFiles"]:
        exposure, content, unread = trust.exposure(path, rights), None, ""
        if exposure is None:
            content = with_rights_for(path, rights, read_bytes)
        else:
            try:
                content = read_file(rights, path, max_bytes=_MAX_ENVIRONMENT_BYTES)
            except HaError as exc:
                unread = exc.message
            exposed_files.append({"path": path, "unread": unread, **exposure._asdict()})
        variables = unit_file.parse_environment_file((content or b"").decode("utf-8", "replace"))
        environment.update(variables)
        by_root.update(variables if exposure is None else dict.fromkeys(variables, unknown))
    lines = _exec_lines(unit, "ExecStart")
    binary, argv, flags = lines[0][:3] if lines else ("", [], [])

    def expanded(variables: Mapping[str, str]) -> list[str]:
        arguments = argv[1:] if "no-env-expand" in flags else unit_file.expand(argv[1:], variables)
        return [binary, *arguments] if binary else []

    return {
        "argv": expanded(environment),
        "argv_by_root": expanded(by_root),
        "flags": flags,
        "commands": len(lines),
        "environment": environment,
        "environment_by_root": by_root,
        "exposed_files": exposed_files,
    }


def _exec_lines(unit: Mapping[str, t.Any], name: str) -> Sequence[Sequence[t.Any]]:
    """Return (binary, arguments, flags, ...) for each command of a setting such as ``ExecStart``."""
    # Before systemd 243 there are no flags: (path, argv, whether a failure is ignored, ...).
    return unit.get(f"{name}Ex") or [(path, argv, []) for path, argv, *_more in unit.get(name) or []]


def which(name: str) -> str:
    if os.path.isabs(name):
        return name
    for directory in ("/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"):
        path = os.path.join(directory, name)
        if os.access(path, os.X_OK):
            return path
    return name


def find_exposed_root_commands(
    unit: Mapping[str, t.Any],
    unit_text: str,
    account: Mapping[str, t.Any],
    exposed_files: Sequence[Mapping[str, t.Any]],
) -> list[t.Any]:
    """Return the files through which the account can control commands that run as root, with those ``commands``.

    Such a file is either the binary of a command or an environment file: all commands of a unit get its variables,
    including LD_PRELOAD.
    """
    binaries = list_root_commands(unit, unit_text)
    exposures = {command: trust.exposure(binary, rights_of(account)) for command, binary in binaries.items()}
    return [
        *({**file, "commands": list(binaries)} for file in exposed_files if binaries),
        *(
            {"path": binaries[command], **exposure._asdict(), "commands": [command]}
            for command, exposure in exposures.items()
            if exposure
        ),
    ]


def list_root_commands(unit: Mapping[str, t.Any], unit_text: str) -> dict[str, str]:
    """Return the binary of each command that the unit runs as root, regardless of ``User=``."""
    # systemd omits PermissionsStartOnly from the list of all properties.
    settings = dict(unit_file.service_settings(unit_text))
    all_by_root = unit_file.is_true(settings.get("PermissionsStartOnly", ""))
    return {
        f"{name}={binary}": binary
        for name in _CONTROL_COMMANDS
        for binary, _argv, flags, *_more in _exec_lines(unit, name)
        if all_by_root or {"privileged", "no-setuid"} & set(flags)
    }
