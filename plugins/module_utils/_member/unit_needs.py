# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a unit needs at each start, besides its node: commands and paths."""

from __future__ import annotations

import os
import re
import typing as t
from collections.abc import Iterator, Sequence

from .._system import systemd
from .._system.as_account import NOBODY, Account, with_rights_for
from .._system.files import FileError, open_regular
from .._system.process import Runner
from .._system.trusted_path import TrustedPath

_COMMANDS = ("ExecCondition", "ExecStartPre", "ExecStartPost")
_MAX_SCRIPT_BYTES = 1 << 16
_CHANGES_TREE = re.compile(rb"\b(chown|chgrp|chmod|setfacl|chcon|restorecon)\b[^\n;]*\s(-[a-zA-Z]*R|--recursive)")


class UnitNeeds(t.NamedTuple):
    """``commands`` have to succeed, and ``required`` paths to exist. ``writable`` paths get a mount of their own."""

    commands: Sequence[Sequence[str]] = ()
    required: Sequence[str] = ()
    writable: Sequence[str] = ()


def read_unit_needs(service: str, run: Runner) -> UnitNeeds:
    """Return what systemd has loaded for this unit."""
    properties = systemd.all_properties(service, run=run)

    def read(*names: str) -> list[t.Any]:
        return [entry for name in names for entry in properties.get(name) or []]

    lists = read("ReadWritePaths", "ReadOnlyPaths", "InaccessiblePaths")
    required = [path for path in lists if not path.startswith("-")]
    required += [source for source, _target, may_lack, _flags in read("BindPaths", "BindReadOnlyPaths") if not may_lack]
    required += [
        path for _test, is_one_of, is_not, path, _state in read("Conditions", "Asserts") if not (is_one_of or is_not)
    ]
    writable = [*read("ReadWritePaths"), *(target for _source, target, *_options in read("BindPaths"))]
    writable += [f"/var/lib/{name}" for name in read("StateDirectory")]
    return UnitNeeds(
        [argv for _program, argv, may_fail, *_times in read(*_COMMANDS) if not may_fail],
        *([os.path.normpath(path.lstrip("-+")) for path in paths] for paths in (required, writable)),
    )


def uses_path(argv: Sequence[str], path: str, account: Account = NOBODY) -> bool:
    """Return whether a command mentions ``path`` in its arguments, or in a script among them."""
    end = r"(?![\w.-])"
    if any(re.search(re.escape(path) + end, word) for word in argv):
        return True
    in_script = re.compile(f"/{re.escape(os.path.basename(path))}{end}".encode())
    return any(map(in_script.search, _read_scripts(argv, account)))


def changes_permissions(argv: Sequence[str], account: Account = NOBODY) -> bool:
    """Return whether a command changes the owners or modes of a whole tree. That fails at an immutable file."""
    return any(map(_CHANGES_TREE.search, (os.fsencode(" ".join(argv)), *_read_scripts(argv, account))))


def _read_scripts(argv: Sequence[str], account: Account) -> Iterator[bytes]:
    return (with_rights_for(word, account, _read_script) for word in argv if os.path.isabs(word))


def _read_script(path: TrustedPath) -> bytes:
    """Return the beginning of a script; empty for other files."""
    try:
        with open_regular(path) as file:
            return file.read(_MAX_SCRIPT_BYTES) if file.read(2) == b"#!" else b""
    except (OSError, FileError):
        return b""
