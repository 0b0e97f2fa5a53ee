# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Render what systemd reads: units, drop-ins, properties of transient units, and environment files.

No other code may write such text, and a test enforces that. Callers pass names and values. Many values come from a
running process, so its account controls them: with a line break, it could inject settings into a unit that runs as
root. Control characters are therefore refused, except in the values of environment files, where a key may span several
lines. Templates use this code through the filter ``systemd_quote``.
"""

from __future__ import annotations

import re
import typing as t
from collections.abc import Iterable, Mapping, Sequence

from .unit_file import ARGUMENTS_VARIABLE, VARIABLE_NAME, UnitFileError

_SETTING_NAME = re.compile(r"[A-Z][A-Za-z0-9]*\Z")
_CONTROL_CHARACTER = re.compile(r"[\x00-\x1f\x7f]")
_UNIT_NAME = re.compile(r"[A-Za-z0-9:_.@\\-]+\Z")
_PLAIN_ARGUMENT = re.compile(r"[A-Za-z0-9_@%+=:,./~#^*\[\]{}()<>|&;!?-]+\Z")


class Variable(t.NamedTuple):
    """An argument that ends with the value of an environment variable."""

    text: str
    name: str


class Command(t.NamedTuple):
    """An ``Exec*=`` command that systemd runs exactly as given. The binary must be an absolute path.

    ``prefix``: systemd's special executable prefixes. ``arguments_from``: variables, separated by spaces, whose
    values systemd splits into further arguments.
    """

    arguments: Sequence[str | Variable]
    prefix: str = ""
    arguments_from: str = ""

    def render(self) -> str:
        binary, *arguments = self.arguments
        if not str(binary).startswith("/"):
            # systemd would search its path for it, or parse its first character as a prefix such as +.
            raise UnitFileError(f"{str(binary)[:200]!r} is not the absolute path of a binary")
        words = [self.prefix + _quote_word(_escape_specifiers(str(binary)))]
        for word in arguments:
            text, name = word if isinstance(word, Variable) else (word, "")
            words.append(_quote_word(_escape_specifiers(text).replace("$", "$$") + (f"${{{name}}}" if name else "")))
        return " ".join([*words, *(f"${name}" for name in self.arguments_from.split())])


class Words(t.NamedTuple):
    """A list of words, quoted as needed."""

    words: Iterable[str]

    def render(self) -> str:
        return " ".join(_quote_word(_escape_specifiers(word)) for word in self.words)


class Units(t.NamedTuple):
    """A list of unit names. A backslash in them is literal."""

    names: Iterable[str]

    def render(self) -> str:
        names = list(self.names)
        for name in names:
            if not _UNIT_NAME.match(name):
                raise UnitFileError(f"{name!r} is not a valid unit name. Correct the unit that refers to it")
        return " ".join(names)


class Verbatim(t.NamedTuple):
    """A value in systemd's own syntax, read from a unit that only root can write."""

    text: str

    def render(self) -> str:
        return self.text


Value = t.Union[str, Command, Words, Units, Verbatim]
"""A ``str`` is a literal text or path: systemd expands nothing in it."""


def unit(sections: Mapping[str, Sequence[tuple[str, Value]]], *, comments: Sequence[str] = ()) -> str:
    """Return the text of a unit or drop-in. A setting with an empty value resets that of other files.

    ``comments`` are whole lines. Raises UnitFileError for a value that systemd would not read back unchanged.
    """
    for comment in comments:
        _refuse_control_characters(comment, "the comment")
    text = "".join(f"{comment}\n" for comment in comments)
    blocks = [
        "".join([f"[{section}]\n", *(f"{_format_line(name, value)}\n" for name, value in settings)])
        for section, settings in sections.items()
    ]
    return text + "\n".join(blocks)


def append_arguments_from(text: str, variable: str) -> str:
    """Return a unit whose ``ExecStart=``, which may span several lines, ends with the arguments in a variable."""
    if f"${variable}" in text:
        return text
    return re.sub(r"^ExecStart=(?:.*\\\n)*.+", rf"\g<0> ${variable}", text, flags=re.MULTILINE)


def replace_arguments(text: str, old: Sequence[str], new: Sequence[str]) -> str:
    """Return a unit with other words in place of consecutive arguments, which ``Command`` has rendered."""
    pattern = r"(?:\s|\\\n)+".join(re.escape(_quote_argument(word)) for word in old)
    return re.sub(rf"(?<=\s){pattern}(?!\S)", lambda _match: " ".join(map(_quote_argument, new)), text)


def _quote_argument(word: str) -> str:
    _refuse_control_characters(word, "ExecStart=")
    return _quote_word(_escape_specifiers(word).replace("$", "$$"))


def transient_properties(settings: Mapping[str, str]) -> list[str]:
    """Return the arguments with which ``systemd-run`` sets properties of a transient unit."""
    return [f"--property={_format_line(name, value, literal=False)}" for name, value in settings.items()]


def transient_command(arguments: Sequence[str]) -> list[str]:
    """Escape a command for ``systemd-run``, so that systemd expands no variables in it."""
    return [argument.replace("$", "$$") for argument in arguments]


def environment_file(variables: Mapping[str, str]) -> str:
    """Return the text of an ``EnvironmentFile=`` that systemd reads back as exactly these variables."""
    lines = []
    for name, value in variables.items():
        if not VARIABLE_NAME.match(name):
            raise UnitFileError(
                f"{name[:40]!r} is not a valid variable name: systemd accepts letters, digits and underscores"
            )
        escaped = re.sub(r'([\\"`$])', r"\\\1", value)
        lines.append(f'{name}="{escaped}"\n')
    return "".join(lines)


def variables_from(assignments: Iterable[str]) -> dict[str, str]:
    """Parse a list of ``NAME=value`` assignments. The last value of a name wins."""
    return {name: value for name, _equals, value in (item.partition("=") for item in assignments)}


def arguments_file(arguments: Sequence[str]) -> str:
    """Return the text of an ``args.env``: the node's arguments, quoted for systemd, and one libp2p setting.

    By default libp2p dials from its listening port. After a power or network loss, the peers still have such a
    connection open. Both ends then dial at the same time, and a new leader waits 10 s for this member.

    Raises UnitFileError for an argument with a control character.
    """
    return environment_file({ARGUMENTS_VARIABLE: join_arguments(arguments), "LIBP2P_TCP_REUSEPORT": "false"})


def join_arguments(arguments: Sequence[str]) -> str:
    """Return the value of a variable that systemd splits into these arguments."""
    return " ".join(map(_quote_in_variable, arguments))


def _format_line(name: str, value: Value, *, literal: bool = True) -> str:
    if not _SETTING_NAME.match(name):
        raise UnitFileError(f"{name[:40]!r} is not a valid name for a systemd setting, so the unit cannot be written")
    text = (_escape_specifiers(value) if literal else value) if isinstance(value, str) else value.render()
    _refuse_control_characters(text, f"{name}=")
    # systemd strips whitespace, and treats a trailing backslash as a line continuation.
    if text != text.strip() or text.endswith("\\"):
        raise UnitFileError(
            f"The value of {name}= must not start or end with whitespace, or end with a backslash: {text[-80:]!r}. "
            "Rename what it refers to"
        )
    return f"{name}={text}"


def _refuse_control_characters(text: str, name: str) -> None:
    found = _CONTROL_CHARACTER.search(text)
    if found:
        # A command may hold a secret.
        shown = found[0] if name.startswith("Exec") else text
        raise UnitFileError(
            f"{name} of a unit contains a line break or another control character: {shown[:200]!r}. Rename that path "
            "or change that argument, and find out who set it"
        )


def _escape_specifiers(text: str) -> str:
    """Escape text so that systemd expands no specifiers in it."""
    return text.replace("%", "%%")


def _quote_word(word: str) -> str:
    """Quote one word, whose specifiers are already escaped, for use in a list of words."""
    escaped = word.replace("\\", "\\\\")
    if escaped and not any(char in escaped for char in " \t'\"\\;"):
        return escaped
    if "'" not in escaped:
        return f"'{escaped}'"
    return '"' + escaped.replace('"', '\\"') + '"'


def _quote_in_variable(argument: str) -> str:
    """Quote one argument so that ``split_variable`` returns it unchanged."""
    if _CONTROL_CHARACTER.search(argument):
        name = argument.partition("=")[0]
        raise UnitFileError(f"the argument {name[:40]!r} contains a control character; correct the unit's command line")
    if _PLAIN_ARGUMENT.match(argument):
        return argument
    escaped = argument.replace("\\", "\\\\")
    if "'" not in escaped:
        return f"'{escaped}'"
    return '"' + escaped.replace('"', '\\"') + '"'
