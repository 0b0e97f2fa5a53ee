# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Mark a drain for the watch service, which cannot read nftables rules. Held requests are then no outage.

With local filters, the mark also makes the proxy hold filter polls. So a planned stop sets it even with open ports.

The drain service (``by_hand``) has a mark and a table of its own, so it can lift its drain without ending a run's.
"""

from __future__ import annotations

import contextlib
import os
import shlex
import time

from .._proxy import client_proxy
from .._system import files
from .._system.errors import HaError
from .._system.nftables import delete_table_command, intake_table, open_intake
from .._system.process import Runner
from .._system.service_names import DRAIN, runtime_directory
from .._system.trusted_path import TrustedPath, join

NOTICE_S = 1.0
"""The proxy acts on the mark within this time."""
_MAX_AGE_S = 120.0
"""Longer than any drain. The mark remains if the operator reopens the ports."""


def mark_path(unit: str, *, by_hand: bool = False) -> TrustedPath:
    if by_hand:
        return join(runtime_directory(DRAIN, unit), "drained")
    return join(client_proxy.RUN_DIR, f"evnode-intake-{unit}.drained")


def drain_table(unit: str, *, by_hand: bool = False) -> str:
    return f"{intake_table(unit)}_stop" if by_hand else intake_table(unit)


def set_drained(unit: str, *, is_on: bool, by_hand: bool = False) -> None:
    """A failure must not stop a drain or a handover."""
    path = mark_path(unit, by_hand=by_hand)
    with contextlib.suppress(HaError):
        files.remove_files([path])
        if is_on:
            files.write_atomic(path, b"", mode=0o644)


def is_drained(unit: str) -> bool:
    return is_marked(unit, by_hand=False) or is_marked(unit, by_hand=True)


def is_marked(unit: str, *, by_hand: bool) -> bool:
    try:
        return abs(time.time() - os.stat(mark_path(unit, by_hand=by_hand)).st_mtime) < _MAX_AGE_S
    except OSError:
        return False


def reopen_ports(unit: str, *, run: Runner) -> None:
    open_intake(intake_table(unit), run=run)
    set_drained(unit, is_on=False)


def reopen_script(unit: str, *, by_hand: bool = False) -> str:
    """Return ``reopen_ports`` as a shell command, for systemd to run if the draining process has died."""
    delete_table = delete_table_command(drain_table(unit, by_hand=by_hand))
    return f"rm -f -- {shlex.quote(mark_path(unit, by_hand=by_hand))}; {shlex.join(delete_table)}"
