# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the error with which a node has failed in its log, and make it safe to print."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterable, Sequence

from .._da.da_config import read_da_settings
from .._system.errors import HaError, printable
from .._system.masking import mask_log_line
from .._system.process import Runner
from .._system.process import run as _run
from .._system.systemd import query_journal
from .._system.unit_secrets import read_unit_secrets

_FATAL = r"^(Error:|Fatal:|fatal error:|panic:|SIG[A-Z]+:)|Failed at step|killed by the OOM killer"
"""ev-node's and the Go runtime's last words, which thousands of lines of a stack trace can follow, and systemd's."""
_LOGGED = r'(\b|m)(ERR|FTL)\b|"level":"(error|fatal)"'
_ROUTINE = re.compile("leader lock lost|leadership lost|context canceled|raft-hashicorp")


def read_error_lines(unit: str, seconds: float = 900, *, run: Runner = _run) -> list[str]:
    """Return the unit's last fatal errors of these seconds, or else its last logged ones, oldest first."""
    for pattern in (_FATAL, _LOGGED):
        query = [f"--since=-{seconds:.0f}s", f"--grep={pattern}", "--reverse", "--lines=10"]
        output = query_journal(*query, "--unit", unit, run=run).stdout
        if lines := [line for line in reversed(output.splitlines()) if not _ROUTINE.search(line[-200:])]:
            return lines
    return []


def quote_error(lines: Sequence[str], secrets: Iterable[str]) -> str | None:
    """Return the last line without secrets, colours and control characters."""
    if not lines:
        return None
    return printable(" ".join(mask_log_line(lines[-1], secrets).split()), 400)


def read_secrets(unit: str, *, run: Runner = _run) -> list[str]:
    """Return what a node may repeat in an error: the values of its variables and secret flags, and its DA token."""
    secrets = read_unit_secrets(f"{unit}.service", run)
    with contextlib.suppress(HaError):
        secrets.append(read_da_settings(unit).token)
    return secrets
