# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Mark a drain for the watch service, which cannot read nftables rules. Held requests are then no outage.

With local filters, the mark also makes the proxy hold filter polls. So a planned stop sets it even with open ports.
"""

from __future__ import annotations

import contextlib
import os
import shlex
import time

from .._system import files
from .._system.errors import HaError
from .._system.nftables import delete_table_command, intake_table, open_intake
from .._system.process import Runner
from .._system.trusted_path import TrustedPath, join
from . import client_proxy

NOTICE_S = 1.0
"""The proxy acts on the mark within this time."""
_MAX_AGE_S = 120.0
"""Longer than any drain. The mark remains if the operator reopens the ports."""


def _mark_path(unit: str) -> TrustedPath:
    return join(client_proxy.RUN_DIR, f"evnode-intake-{unit}.drained")


def set_drained(unit: str, *, is_on: bool) -> None:
    """A failure must not stop a drain or a handover."""
    with contextlib.suppress(HaError):
        files.remove_files([_mark_path(unit)])
        if is_on:
            files.write_atomic(_mark_path(unit), b"", mode=0o644)


def is_drained(unit: str) -> bool:
    try:
        return abs(time.time() - os.stat(_mark_path(unit)).st_mtime) < _MAX_AGE_S
    except OSError:
        return False


def reopen_ports(unit: str, *, run: Runner) -> None:
    open_intake(intake_table(unit), run=run)
    set_drained(unit, is_on=False)


def reopen_script(unit: str) -> str:
    """Return ``reopen_ports`` as a shell command, for systemd to run if the draining process has died."""
    return f"rm -f -- {shlex.quote(_mark_path(unit))}; {shlex.join(delete_table_command(intake_table(unit)))}"
