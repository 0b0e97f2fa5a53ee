# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the error with which a node has failed in its log, and make it safe to print."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterable, Sequence

from .._member.da_config import read_da_settings
from .._node import flags
from .._node.block_log import COLOUR
from .._system import unit_file
from .._system.errors import HaError, printable
from .._system.files import read_bytes
from .._system.paths import CONFIG_DIR, variables_path
from .._system.process import Runner
from .._system.process import run as _run
from .._system.trusted_path import join

_FATAL = r"^(Error:|Fatal:|fatal error:|panic:|SIG[A-Z]+:)|Failed at step|killed by the OOM killer"
"""ev-node's and the Go runtime's last words, which thousands of lines of a stack trace can follow, and systemd's."""
_LOGGED = r'(\b|m)(ERR|FTL)\b|"level":"(error|fatal)"'
_ROUTINE = re.compile("leader lock lost|leadership lost|context canceled|raft-hashicorp")
_LONG_TOKEN = re.compile(r"[A-Za-z0-9_+=-]{40,}")
_MIN_SECRET_LENGTH = 6


def read_error_lines(unit: str, seconds: float = 900, *, run: Runner = _run) -> list[str]:
    """Return the unit's last fatal errors of these seconds, or else its last logged ones, oldest first."""
    for pattern in (_FATAL, _LOGGED):
        query = ["--output=cat", f"--since=-{seconds:.0f}s", f"--grep={pattern}", "--reverse", "--lines=10"]
        output = run(["journalctl", "--no-pager", "--quiet", *query, "--unit", unit]).stdout
        if lines := [line for line in reversed(output.splitlines()) if not _ROUTINE.search(line[-200:])]:
            return lines
    return []


def quote_error(lines: Sequence[str], secrets: Iterable[str]) -> str | None:
    """Return the last line without secrets, colours and control characters."""
    if not lines:
        return None
    text = COLOUR.sub("", lines[-1])
    for secret in sorted(secrets, key=len, reverse=True):
        text = text.replace(secret, flags.HIDDEN) if len(secret) >= _MIN_SECRET_LENGTH else text
    words = (flags.mask_setting("", word) for word in _LONG_TOKEN.sub(flags.HIDDEN, text)[:2000].split())
    return printable(" ".join(words), 400)


def read_secrets(unit: str) -> list[str]:
    """Return what a node may repeat in an error: the values of its variables and secret flags, and its DA token."""
    secrets: list[str] = []
    for path in (variables_path(unit), join(CONFIG_DIR, unit, "current", "args.env")):
        with contextlib.suppress(HaError):
            variables = unit_file.parse_environment_file((read_bytes(path) or b"").decode("utf-8", "replace"))
            words = unit_file.split_variable(variables.pop(unit_file.ARGUMENTS_VARIABLE, ""))
            masked = [word for word, shown in zip(words, flags.mask_arguments(words)) if word != shown]
            secrets += [*variables.values(), *(word.partition("=")[2] if word[:2] == "--" else word for word in masked)]
    with contextlib.suppress(HaError):
        secrets.append(read_da_settings(unit).token)
    return secrets
