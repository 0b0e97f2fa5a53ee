# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Separate the secrets from the description of an execution client for a backup, and put them back for a restore."""

from __future__ import annotations

import re
import shlex
import typing as t
from collections.abc import Callable, Mapping, Sequence

from ...module_utils._backup.manifest import BackupError
from ...module_utils._execution_client.source import Helper, Source
from ...module_utils._node import flags
from ...module_utils._node.client_flags import Flag, parse_flags
from ...module_utils._system import unit_file, unit_writer
from .secret_arguments import replace_client_secrets, replace_secrets

_FLAGS = "client-flags"
_VARIABLE_REFERENCE = re.compile(r"\$\{\w+\}")

Hide = Callable[[str], str]


class Secret(t.NamedTuple):
    """A file that a backup has only on request. ``origin`` tells the operator what it is."""

    content: bytes
    origin: str


def describe_variables(subject: str, names: t.Iterable[str]) -> str:
    return f"the variables of {subject}: {', '.join(names)}"


def name_mounted(helper: str) -> str:
    return f"{helper}-files.tar"


def list_variables(client: Source) -> dict[str, str]:
    """Return the variables of the client and its sidecars."""
    units: list[Source | Helper] = [client, *client.helpers]
    return unit_writer.variables_from(assignment for unit in units for assignment in unit.environment)


def split_secrets(client: Source, hide: Hide) -> tuple[Source, dict[str, Secret]]:
    """Return the client with its secrets masked, and the files that have them. ``hide`` masks known secrets."""
    secrets = {}
    arguments, secret_flags = [], []
    for flag in parse_flags(client.arguments):
        masked = [hide(word) for word in _join(replace_client_secrets(flag.arguments, "SECRET")[0])]
        arguments += masked
        if masked != flag.arguments:
            secret_flags.append(flag)
    if secret_flags:
        text = "".join(f"{shlex.join(flag.arguments)}\n" for flag in secret_flags)
        names = ", ".join(f"--{flag.name}" if flag.name else "an argument" for flag in secret_flags)
        secrets[_FLAGS] = Secret(text.encode(), f"these flags of {client.unit}.service, one per line: {names}")
    units: list[Source | Helper] = [client, *client.helpers]
    for unit in units:
        if variables := unit_writer.variables_from(unit.environment):
            text = unit_writer.environment_file(variables)
            secrets[_name_variables(unit)] = Secret(
                text.encode(), describe_variables(f"{unit.unit}.service", variables)
            )
    helpers = []
    for helper in client.helpers:
        lines = helper.text.replace("\\\n", " ").split("\n")
        text = "\n".join(hide(_mask_line(line)) for line in lines)
        if flags.HIDDEN in text:
            secrets[_name_unit(helper)] = Secret(helper.text.encode(), "the unit of a sidecar, which contains secrets")
        helpers.append(helper._replace(text=text, environment=flags.mask_environment(helper.environment)))
    environment = flags.mask_environment(client.environment)
    return client._replace(arguments=arguments, environment=environment, helpers=helpers), secrets


def list_secrets(client: Source, mounted: t.Iterable[str]) -> list[str]:
    """Return the names of the files that a masked client needs. ``mounted``: the sidecars with secret files."""
    units: list[Source | Helper] = [client, *client.helpers]
    return [
        *([_FLAGS] if any(flags.HIDDEN in word for word in client.arguments) else []),
        *(_name_variables(unit) for unit in units if unit.environment),
        *(_name_unit(helper) for helper in client.helpers if flags.HIDDEN in helper.text),
        *map(name_mounted, mounted),
    ]


def join_secrets(client: Source, contents: Mapping[str, bytes]) -> Source:
    """Undo ``split_secrets`` with files that the operator may have written. Raises BackupError."""

    def read(name: str) -> str:
        return contents.get(name, b"").decode("utf-8-sig", "replace")

    def read_variables(unit: Source | Helper) -> list[str]:
        variables = unit_file.parse_environment_file(read(_name_variables(unit)))
        return [f"{name}={value}" for name, value in variables.items()]

    helpers = [
        helper._replace(
            text=read(_name_unit(helper)).replace("\r\n", "\n") or helper.text, environment=read_variables(helper)
        )
        for helper in client.helpers
    ]
    arguments = _unmask_flags(client.arguments, read(_FLAGS))
    return client._replace(arguments=arguments, environment=read_variables(client), helpers=helpers)


def _name_variables(unit: Source | Helper) -> str:
    return f"{unit.unit}.env"


def _name_unit(helper: Helper) -> str:
    return f"{helper.unit}.service"


def _join(words: Sequence[str | unit_writer.Variable]) -> list[str]:
    return [word if isinstance(word, str) else word.text + flags.HIDDEN for word in words]


def _mask_line(line: str) -> str:
    """``adopt`` writes no secret into a sidecar's unit, but the operator may have edited it."""
    name, _equals, value = line.partition("=")
    if name.strip() in ("Environment", "SetCredential") and value.strip():
        return f"{name}={flags.HIDDEN}"
    secrets = replace_secrets(line.split(), "SECRET")[1].values()
    if all(_VARIABLE_REFERENCE.fullmatch(secret.strip("'\"")) for secret in secrets):
        return line
    return f"{name}={flags.HIDDEN}" if name.isalpha() else flags.HIDDEN  # a secret can have several words


def _unmask_flags(masked: Sequence[str], text: str) -> list[str]:
    try:
        given = [flag for line in text.splitlines() for flag in parse_flags(shlex.split(line))]
    except ValueError:
        raise BackupError(f"{_FLAGS} has an unclosed quote. Write one flag per line, as in a shell") from None

    def unmask(flag: Flag) -> list[str]:
        if not any(flags.HIDDEN in word for word in flag.arguments):
            return flag.arguments
        found = next((each for each in given if each.name == flag.name), None)
        if found is None:
            raise BackupError(f"{_FLAGS} lacks {shlex.join(flag.arguments)}. Add that line, with its secret")
        given.remove(found)
        return found.arguments

    return [word for flag in parse_flags(masked) for word in unmask(flag)]
