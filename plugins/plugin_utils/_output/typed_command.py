# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build the command that the operator can run next, with this run's playbook and options."""

from __future__ import annotations

import os
import re
import shlex
from collections.abc import Iterator
from pathlib import Path

from ansible import context

_PLAYBOOK = "migrate.yml"
_COMMAND = re.compile(
    r"\b([Rr]un|[Uu]se|with) "
    r"(?:(?:the playbook with )?--tags (\w+)\b(?!,\w)|the playbook (?:again )?without (?:tags|--tags adopt))"
)
_ACTION = re.compile(r"--tags (\w+)\b(?!,\w)")
_MANUAL = re.compile(r"(?<![\w/])docs/[\w/-]+\.md")
_INSTALLED = "evnode.sequencer_ha."
_PLAYBOOKS = Path(__file__).resolve().parents[3] / "playbooks"


def typed_command(*tags: str) -> str:
    """Return the command of this run with other tags, or without any.

    Extra variables are left out: they may contain a secret, and those meant for a single run must not be repeated.
    """
    if "ORIGINAL_STDOUT_CALLBACK" in os.environ:  # ansible-runner, as in AWX, which has no command line
        return f"this job with the job tags {','.join(tags)}" if tags else "this job without job tags"
    if len(tags) == 1 and _names_playbooks() and _has_playbook(tags[0]):
        before, _migrate, after = _playbook().rpartition("migrate")
        return shlex.join(["ansible-playbook", before + tags[0] + after, *_options()])
    words = ["ansible-playbook", _playbook(), *_options(), *(["--tags", ",".join(tags)] if tags else [])]
    return shlex.join(words)


def localize(message: str) -> str:
    """Return a text with commands in the form of this run, and with manual paths that exist from here."""
    if _names_playbooks():
        message = _COMMAND.sub(lambda found: f"{found[1]} {typed_command(*filter(None, [found[2]]))}", message)
        message = _ACTION.sub(lambda found: _INSTALLED + found[1] if _has_playbook(found[1]) else found[0], message)
    # The paths of an execution environment mean nothing to the reader of a job.
    if "ORIGINAL_STDOUT_CALLBACK" in os.environ or not context.CLIARGS.get("args"):
        return message
    return _MANUAL.sub(lambda found: _short(str(_PLAYBOOKS.parent / found[0])), message)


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
