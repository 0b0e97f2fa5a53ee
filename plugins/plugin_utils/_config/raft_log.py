# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How much of the Raft log the members keep, and how much disk space that takes."""

from __future__ import annotations

import typing as t
from collections.abc import Iterable, Mapping

from ...module_utils._types.profile import Profile
from .._run.chain import ChainState
from .._run.running_nodes import block_time_of
from .timings import block_time_in

TRAILING_LOGS = 18000
"""100 minutes of 1 s blocks. A member that was away for longer is sent a snapshot."""
SNAPSHOT_THRESHOLD = 5000
# One entry is the whole block. The other two are barriers.
ENTRIES_PER_BLOCK = 3
# Header, signature and barriers, in half-filled database pages.
_OVERHEAD_BYTES_PER_BLOCK = 2048
# Limits of a fast chain's longer log. Blocks may grow later, and the file never shrinks.
_DISK_BUDGET_BYTES = 1 << 30
_MAX_FACTOR = 10


class RaftLogEstimate(t.NamedTuple):
    blocks: int
    size_bytes: int


def default_trailing_logs(
    state: ChainState, sequencer: Profile | None, members: Iterable[Profile], overrides: Mapping[str, object] | None
) -> int:
    """Return ``raft.trailing_logs`` for an inventory that does not set it.

    A new cluster with faster blocks gets a multiple of ``TRAILING_LOGS``, to cover the same time. An existing cluster
    keeps its value: the block size varies between runs, and a change restarts every member.
    """
    if state not in ("single", "regroup"):
        return max((member["default_trailing_logs"] for member in members), default=0) or TRAILING_LOGS
    wanted = min(round(1 / block_time_in(overrides, block_time_of(sequencer))), _MAX_FACTOR)
    for factor in range(wanted, 1, -1):
        if estimate_raft_log(sequencer, None, factor * TRAILING_LOGS).size_bytes <= _DISK_BUDGET_BYTES:
            return factor * TRAILING_LOGS
    return TRAILING_LOGS


def retention(trailing_logs: int) -> dict[str, int]:
    """Return the defaults, which evnode_config_overrides may change."""
    return {"raft.snap_count": 3, "raft.snapshot_threshold": SNAPSHOT_THRESHOLD, "raft.trailing_logs": trailing_logs}


def read_count(settings: Mapping[str, object], key: str, default: int) -> int:
    """Return the default also for a value that is not a number, which the check of the overrides reports."""
    text = str(settings.get(key))
    return int(text) if text.isdecimal() else default


def estimate_raft_log(
    profile: Profile | None, overrides: Mapping[str, object] | None, trailing_logs: int
) -> RaftLogEstimate:
    """Return the largest Raft log for blocks of the sequencer's recent size. The file never shrinks."""
    entries = 0
    for key in ("raft.trailing_logs", "raft.snapshot_threshold"):
        entries += read_count(overrides or {}, key, retention(trailing_logs)[key])
    blocks = entries // ENTRIES_PER_BLOCK
    block_bytes = (profile["node"]["block_bytes"] if profile else None) or 0
    return RaftLogEstimate(blocks, blocks * (block_bytes + _OVERHEAD_BYTES_PER_BLOCK))
