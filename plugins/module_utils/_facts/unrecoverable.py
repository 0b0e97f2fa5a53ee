# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detect a node that can never start again with its current data."""

from __future__ import annotations

from collections.abc import Sequence

from .._system import systemd
from .._system.process import Runner
from .._system.process import run as _run

_APP_HASH_MISMATCH = "invalid last app hash"
"""ev-node logs this on every start if the application's state differs from what the next block expects."""


def reason_from_unit(unit: str, *, run: Runner = _run) -> str | None:
    """Return why the unresponsive node of a unit can never start again, or None if its log shows no such reason."""
    return reason_from_log(systemd.unit_log(unit, lines=100, run=run))


def reason_from_log(lines: Sequence[str]) -> str | None:
    """Like ``reason_from_unit``, for the last lines of a log."""
    if not any(_APP_HASH_MISMATCH in line for line in lines):
        return None
    return (
        f"it has executed a block that differs from the other members' block at that height ({_APP_HASH_MISMATCH!r} in "
        "its log), and cannot continue from there"
    )
