# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parse units, environment files and their command lines as systemd does. ``unit_writer`` writes them."""

from __future__ import annotations

import re
import typing as t
from collections.abc import Mapping, Sequence

from .errors import HaError

ARGUMENTS_VARIABLE = "EVNODE_HA_ARGS"
DA_ARGUMENTS_VARIABLE = "EVNODE_HA_DA_ARGS"

_BRACED = re.compile(r"\$\$|\$\{([^}]*)\}")
# The states of systemd's parser (src/basic/env-file.c): before a value, in a quoted value, in an unquoted value.
_ASSIGNED = re.compile(r"(?:[ \t\n\r]|[#;][^\n\r]*)*(?P<name>(?:.[^=\n\r]*)?)(?P<equals>=?)")
_QUOTED = re.compile(r"""[ \t]*(?:'([^']*)(?:'|\Z)|"((?:\\[\s\S]|[^"\\])*)(?:"|\\?\Z))""")
_UNQUOTED = re.compile(r"[ \t]*((?:[ \t]*(?:\\(?:[\s\S]|\Z)|[^\\\n\r \t]))*)[ \t]*")
# One token of a $VARIABLE's value: whitespace, a quoted part, an escaped character, or plain text. An unclosed quote
# extends to the end of the value.
_WORD_PART = re.compile(
    r"""([ \t\n\r]+)|'((?:\\[\s\S]|[^'\\])*)(?:'|\\?\Z)|"((?:\\[\s\S]|[^"\\])*)(?:"|\\?\Z)"""
    r"""|\\([\s\S]|\Z)|([^ \t\n\r'"\\]+)"""
)
_ESCAPED = re.compile(r"\\([\s\S]|\Z)")
VARIABLE_NAME = re.compile(r"[A-Za-z_][A-Za-z0-9_]*\Z")
"""The variable names that systemd accepts."""


class UnitFileError(HaError):
    """A unit file, a command line or an environment file could not be read or written."""


def split_variable(text: str) -> list[str]:
    """Split the value of an unbraced ``$VARIABLE`` as systemd does, honoring quotes and backslash escapes."""
    arguments: list[str] = []
    parts: list[str] | None = None
    for part in _WORD_PART.finditer(text):
        blank, single, double, escaped, plain = part.groups()
        if blank is None:
            quoted = double if single is None else single
            value = plain or escaped if quoted is None else _ESCAPED.sub(r"\1", quoted)
            parts = [] if parts is None else parts
            parts.append(value or "")
        elif parts is not None:
            arguments.append("".join(parts))
            parts = None
    return arguments if parts is None else [*arguments, "".join(parts)]


def expand(arguments: Sequence[str], environment: Mapping[str, str]) -> list[str]:
    """Expand variables as systemd does: ``${X}`` stays one word, and a word that starts with ``$X`` is split."""
    expanded: list[str] = []
    for word in arguments:
        if word[:1] == "$" and word[1:2] not in ("{", "$"):
            expanded.extend(split_variable(environment.get(word[1:], "")))
        else:
            expanded.append(
                _BRACED.sub(lambda match: "$" if match.group(0) == "$$" else environment.get(match.group(1), ""), word)
            )
    return expanded


def service_settings(text: str) -> list[tuple[str, str]]:
    """Return the name and value of each [Service] setting in unit files, with continuation lines joined."""
    settings: list[tuple[str, str]] = []
    section, continued = "", ""
    for line in text.replace("\r", "\n").split("\n"):
        # A comment does not end a line continuation (systemd.syntax(7)).
        if line.lstrip()[:1] in ("#", ";"):
            continue
        if line.endswith("\\"):
            continued += line[:-1] + " "
            continue
        complete, continued = (continued + line).strip(), ""
        if complete.startswith("["):
            section = complete
        elif section == "[Service]" and "=" in complete:
            name, _equals, value = complete.partition("=")
            settings.append((name.rstrip(), value.lstrip()))
    return settings


def list_values(settings: Sequence[tuple[str, str]], name: str) -> list[str]:
    """Return the values of a repeatable setting. An empty value resets the list."""
    values = [value for key, value in settings if key == name]
    resets = [index for index, value in enumerate(values, 1) if not value]
    return values[max(resets, default=0) :]


def separate_commands(value: str) -> list[str]:
    """Split the value of an ``Exec*=`` setting into commands, at each standalone ``;``."""
    commands, start = [], 0
    for part in _WORD_PART.finditer(value):
        neighbours = value[max(part.start() - 1, 0) : part.start()] + value[part.end() : part.end() + 1]
        if part[0] == ";" and not neighbours.strip():
            commands.append(value[start : part.start()].strip())
            start = part.end()
    return [command for command in [*commands, value[start:].strip()] if command]


def is_true(value: str) -> bool:
    """Return whether systemd parses this value as true."""
    return value.lower() in ("1", "yes", "y", "true", "t", "on")


def parse_environment_file(text: str) -> dict[str, str]:
    """Return the variables that systemd reads from an ``EnvironmentFile=``.

    Quotes are special only at the start of a value, or directly after another quoted part; elsewhere they are literal.
    A quoted value may span lines. Invalid assignments are ignored, as in systemd.
    """
    variables: dict[str, str] = {}
    position = 0
    while True:
        line = t.cast("re.Match[str]", _ASSIGNED.match(text, position))
        position = line.end()
        if not line["name"]:
            return variables
        if not line["equals"]:
            continue
        parts = []
        while quoted := _QUOTED.match(text, position):
            single, double = quoted.groups()
            parts.append(single if double is None else _ESCAPED.sub(_unescape_quoted, double))
            position = quoted.end()
        plain = t.cast("re.Match[str]", _UNQUOTED.match(text, position))
        parts.append(_ESCAPED.sub(lambda escaped: escaped[1].strip("\n\r"), plain[1]))
        position = plain.end()
        name = line["name"].rstrip(" \t")
        if VARIABLE_NAME.match(name):
            variables[name] = "".join(parts)


def _unescape_quoted(escaped: re.Match[str]) -> str:
    character = escaped[1]
    return character if character in '"\\`$' else "" if character == "\n" else escaped[0]


def read_arguments_file(text: str) -> list[str]:
    """Return the arguments in an ``args.env``. Raise UnitFileError if the variable is missing."""
    variables = parse_environment_file(text)
    if ARGUMENTS_VARIABLE not in variables:
        raise UnitFileError(f"the arguments file does not set {ARGUMENTS_VARIABLE}; run the config stage again")
    return split_variable(variables[ARGUMENTS_VARIABLE])
