# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How much of the Raft log the members keep, and how much disk space that takes."""

from __future__ import annotations

import typing as t
from collections.abc import Mapping

from ...module_utils._types.profile import Profile

RETENTION = {"raft.snap_count": 3, "raft.snapshot_threshold": 5000, "raft.trailing_logs": 18000}
"""Defaults, which evnode_config_overrides may change."""
# One entry is the whole block. The other two are barriers.
_ENTRIES_PER_BLOCK = 3
# Header, signature and barriers, in half-filled database pages.
_OVERHEAD_BYTES_PER_BLOCK = 2048


class RaftLogEstimate(t.NamedTuple):
    blocks: int
    size_bytes: int


def estimate_raft_log(profile: Profile | None, overrides: Mapping[str, object] | None) -> RaftLogEstimate:
    """Return the largest Raft log for blocks of the sequencer's recent size. The file never shrinks."""
    entries = 0
    for key in ("raft.trailing_logs", "raft.snapshot_threshold"):
        # The check of the overrides reports a value that is not a number.
        override = str((overrides or {}).get(key, ""))
        entries += int(override) if override.isdecimal() else RETENTION[key]
    blocks = entries // _ENTRIES_PER_BLOCK
    block_bytes = (profile["node"]["block_bytes"] if profile else None) or 0
    return RaftLogEstimate(blocks, blocks * (block_bytes + _OVERHEAD_BYTES_PER_BLOCK))
