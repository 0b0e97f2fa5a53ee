# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A node that can never start again with the data that it has."""

from __future__ import annotations

import typing as t

from .._system import systemd
from .._system.process import run as _run

if t.TYPE_CHECKING:
    from collections.abc import Sequence

    from .._system.process import Runner

_APP_HASH_MISMATCH = "invalid last app hash"
"""What ev-node logs at each start if its application has another state than the next block expects."""


def reason_from_unit(unit: str, *, run: Runner = _run) -> str:
    """Return why the node of a unit that does not answer can never start again; empty if its log does not say so."""
    return reason_from_log(systemd.unit_log(unit, lines=100, run=run))


def reason_from_log(lines: Sequence[str]) -> str:
    """Return the same from the last lines of the log."""
    if not any(_APP_HASH_MISMATCH in line for line in lines):
        return ""
    return (
        f"it has executed a block that differs from the other members' block at that height ({_APP_HASH_MISMATCH!r} in "
        "its log), and cannot continue from there"
    )
