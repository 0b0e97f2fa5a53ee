# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detect a node that can never start again with its current data."""

from __future__ import annotations

import re
from collections.abc import Sequence

_DAMAGE = re.compile("create (log|stable) store: (invalid database|checksum error)|checksum mismatch|bad magic")
"""Errors of the databases with the Raft log and the blocks."""
_PRUNED_SNAPSHOT = re.compile("ahead of raft snapshot .* cannot verify hash: .*not found")
_APP_HASH_MISMATCH = "invalid last app hash"
"""ev-node logs this on every start if the application's state differs from what the next block expects."""


def reason_from_log(lines: Sequence[str]) -> str | None:
    """Return why a node can never start again, or None if its last errors show no such reason."""
    if damage := _DAMAGE.search(lines[-1] if lines else ""):
        return f"its data is damaged ({damage[0]!r} in its log)"
    if lines and _PRUNED_SNAPSHOT.search(lines[-1]):
        return "it has pruned the block of its last Raft snapshot ('cannot verify hash' in its log)"
    if not any(_APP_HASH_MISMATCH in line for line in lines):
        return None
    return (
        f"it has executed a block that differs from the other members' block at that height ({_APP_HASH_MISMATCH!r} in "
        "its log), and cannot continue from there"
    )
