# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build the command that the operator can run next, with this run's playbook and options."""

from __future__ import annotations

import os
import re
import shlex
import textwrap
from collections.abc import Iterator
from pathlib import Path

from ansible import context

from ...module_utils._system.playbook import playbook_command
from .awx_templates import describe_answers, describe_job, describe_launch

_PLAYBOOK = "migrate.yml"
_NO_BREAK = "\N{NO-BREAK SPACE}"
_MANUAL = re.compile(r"(?<![\w/])docs/[\w/-]+\.md")
# Ansible evaluates templates in -e, also after a "#jinja2:" header with other delimiters. Before that, it decodes
# escapes such as \x7b, and it does not read quotes as a shell does. So only known characters are allowed.
_NOT_LITERAL = re.compile(r"[^\w @%+=:,./~-]")
# An option in a sentence. Its value may be a placeholder such as <chain ID>, and does not end with punctuation.
_OPTION = re.compile(r" -e (evnode_\w+)=(<[^<>]+>|\S*[^\s.,;)])")
_OPTIONS = rf"(?:{_OPTION.pattern})"
_TEMPLATE_NAME = re.compile(r'"evnode: [^"]+"')
_INSTALLED = "evnode.sequencer_ha."
_PLAYBOOKS = Path(__file__).resolve().parents[3] / "playbooks"
_FILE_OPTIONS = {
    "private_key_file": "--private-key",
    "connection_password_file": "--connection-password-file",
    "become_password_file": "--become-password-file",
}


def typed_command(*tags: str, **variables: str) -> str:
    """Return the command of this run with other tags, or without any, and with these extra variables.

    The run's own are left out: they may contain a secret, and those meant for a single run must not be repeated.
    In an AWX job, return the template to launch and its survey answers.
    """
    if is_job():
        # A survey takes an answer as it is, without quotes.
        answers = {name: value if is_literal(value) else "VALUE" for name, value in variables.items()}
        return describe_launch(tags, answers)
    if len(tags) == 1 and _names_playbooks() and _has_playbook(tags[0]):
        before, _migrate, after = _playbook().rpartition("migrate")
        words = [before + tags[0] + after, *_options()]
    else:
        words = [_playbook(), *_options(), *(["--tags", ",".join(tags)] if tags else [])]
    for name, value in variables.items():
        words += ["-e", format_assignment(name, value)]
    return shlex.join(["ansible-playbook", *words])


def format_assignment(name: str, value: str) -> str:
    """Return the argument of -e. A host may have chosen the value, so one that is not literal becomes a placeholder."""
    if not is_literal(value):
        return f"{name}=VALUE"
    return f"{name}={shlex.quote(value)}"  # Ansible splits the argument into words once more


def is_literal(value: str) -> bool:
    """Return whether Ansible takes a value as it is, if the operator pastes it into a command or the inventory."""
    return not _NOT_LITERAL.search(value)


def make_literal(value: str) -> str:
    return _NOT_LITERAL.sub("_", value)


def own_command() -> str:
    """Return the command that has started this run, without its extra variables."""
    tags, playbooks = _own_tags(), context.CLIARGS.get("args") or [_PLAYBOOK]
    if is_job():
        return describe_job(tags) if tags else f"a job with the playbook {playbooks[-1]}"
    return shlex.join(["ansible-playbook", *playbooks, *_options(), *(["--tags", ",".join(tags)] if tags else [])])


def resolve_commands(message: str) -> str:
    """Return a host's message with each ``playbook_command`` in the form of this run."""
    if is_job():
        return _resolve_for_job(message)
    if _INSTALLED not in message:
        return message
    for path in _PLAYBOOKS.glob("*.yml"):
        typed = typed_command() if path.name == _PLAYBOOK else typed_command(path.stem)
        message = message.replace(playbook_command(path.stem), typed)
    return message


def _resolve_for_job(message: str) -> str:
    """Replace commands with templates, and options such as "add -e NAME=VALUE" with survey answers."""

    def replace_command(found: re.Match[str]) -> str:
        tags = [] if found["playbook"] == "migrate" else [found["playbook"]]
        return describe_launch(tags, dict(_OPTION.findall(found[0])))

    def replace_options(found: re.Match[str]) -> str:
        return f" {describe_answers(_own_tags() or _own_action(), dict(_OPTION.findall(found[0])))}"

    command = re.escape(playbook_command("NAME")).replace("NAME", r"(?P<playbook>\w+)")
    message = re.sub(f"{command}{_OPTIONS}*", replace_command, message)
    return re.sub(f"{_OPTIONS}+", replace_options, message)


def localize(message: str) -> str:
    """Return a text with commands in the form of this run, and with manual paths that exist from here."""
    message = resolve_commands(message)
    # The paths of an execution environment mean nothing to the reader of a job.
    if is_job() or not context.CLIARGS.get("args"):
        return message
    return _MANUAL.sub(lambda found: _short(str(_PLAYBOOKS.parent / found[0])), message)


def ends_with_command(text: str) -> bool:
    """Return whether a period after this text would be copied as part of a command."""
    return any(found.end() == len(text) for found in _command_syntax().finditer(text))


def wrap(text: str, width: int, first_indent: str = "", indent: str = "") -> list[str]:
    """Wrap at spaces only, and never within a command, so that commands, host names and paths can be copied."""
    if is_job():
        text = _resolve_for_job(text)  # a line break would separate options that belong together
    for unbreakable in (_command_syntax(), _TEMPLATE_NAME):
        text = unbreakable.sub(lambda found: found[0].replace(" ", _NO_BREAK), text)
    lines = textwrap.wrap(
        text.replace(" -e ", f" -e{_NO_BREAK}"),
        width,
        initial_indent=first_indent,
        subsequent_indent=indent,
        break_long_words=False,
        break_on_hyphens=False,
    )
    return [line.replace(_NO_BREAK, " ") for line in lines]


def _command_syntax() -> re.Pattern[str]:
    """Return a pattern for what ``typed_command`` returns in this run."""
    word = r"""(?:[^\s'"]|'[^']*'|"'")+"""
    options = "".join(f" {shlex.quote(option)}" for option in _options())
    return re.compile(rf"ansible-playbook {word}{re.escape(options)}(?: (?:--tags|-e) {word})*")


def is_job() -> bool:
    """Return whether ansible-runner has started this run, as in AWX, which has no command line."""
    return "ORIGINAL_STDOUT_CALLBACK" in os.environ


def describe_verbosity() -> str:
    """Return how to see every task of a run, as a sentence."""
    return f"{'Launch it with verbosity 1' if is_job() else 'Add -v'} to see every task."


def _own_tags() -> list[str]:
    return sorted({*context.CLIARGS.get("tags", ())} - {"all"})


def _own_action() -> list[str]:
    """Return the tag for which this run's playbook stands."""
    name = Path(str((context.CLIARGS.get("args") or [_PLAYBOOK])[-1])).stem
    return [name] if name != "migrate" and _has_playbook(name) else []


def _names_playbooks() -> bool:
    """Return whether the operator chooses actions by the collection's playbooks, and not by tags."""
    named = str((context.CLIARGS.get("args") or [""])[-1])
    is_own = named.startswith(_INSTALLED) or Path(named).resolve().parent == _PLAYBOOKS
    return is_own and not any(map(_has_playbook, context.CLIARGS.get("tags") or ()))


def _has_playbook(tag: str) -> bool:
    return (_PLAYBOOKS / f"{tag}.yml").is_file()


def _playbook() -> str:
    """Return the playbook with all stages: the one of this run, or migrate.yml in the same directory."""
    named = str((context.CLIARGS.get("args") or [_PLAYBOOK])[-1])
    if named.startswith(_INSTALLED):
        return f"{_INSTALLED}migrate"
    path = Path(named).resolve()
    if path.parent == _PLAYBOOKS:
        return _short(str(path.with_name(_PLAYBOOK)))
    return named


def _options() -> Iterator[str]:
    given = context.CLIARGS
    for inventory in given.get("inventory") or []:
        yield from ("-i", inventory if "," in inventory else _short(inventory))
    if given.get("remote_user"):
        yield from ("-u", given["remote_user"])
    for key, option in _FILE_OPTIONS.items():
        if given.get(key):
            yield from (option, _short(given[key]))
    if given.get("ask_pass"):
        yield "--ask-pass"
    if given.get("become_ask_pass"):
        yield "--ask-become-pass"
    if given.get("ask_vault_pass"):
        yield "--ask-vault-pass"
    for identity in given.get("vault_ids") or []:
        yield from ("--vault-id", identity)
    for path in given.get("vault_password_files") or []:
        yield from ("--vault-password-file", _short(path))


def _short(path: str) -> str:
    """Return a path relative to the working directory if that is below it."""
    relative = os.path.relpath(path)
    return path if relative.startswith("..") else relative
