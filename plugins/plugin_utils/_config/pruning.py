# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How many blocks a member that prunes has to keep.

A starting member compares the block of its last Raft snapshot with its block store, and exits if it has pruned it.
"""

from __future__ import annotations

import math
from collections.abc import Mapping

from .._findings.finding import ALL, BLOCK, WARN, Finding, declare_rule
from .raft_log import ENTRIES_PER_BLOCK, SNAPSHOT_THRESHOLD, read_count
from .timings import block_time_in

_KEEP_RECENT, _THRESHOLD = "pruning.pruning_keep_recent", "raft.snapshot_threshold"
_DEFAULT_KEEP_RECENT = 100_000
_LIBRARY_THRESHOLD = 8192  # hashicorp/raft's, which a threshold of 0 selects
_SNAPSHOT_DELAY_S = 1200
"""Raft checks its threshold at least every 240 s. A restart can double that wait, and the node meanwhile prunes up to
four times as fast as the chain grows."""

PRUNING_TOO_SHORT = declare_rule(
    "pruning-too-short",
    BLOCK,
    WARN,
    why="A member that has pruned the block of its last Raft snapshot can exit at every start. This is a warning if "
    "the cluster exists already.",
    evidence=f"`{_KEEP_RECENT}`, `{_THRESHOLD}` and the block time, with `pruning.pruning_mode: all`.",
    message="Members that keep only {found} blocks can fail to restart, because they prune the block of their last "
    "Raft snapshot",
    remedy=f"raise {_KEEP_RECENT} in evnode_config_overrides",
)


def prunes_blocks(settings: Mapping[str, object]) -> bool:
    return settings.get("pruning.pruning_mode") == "all"


def min_kept_blocks(block_time_s: float, snapshot_threshold: int = SNAPSHOT_THRESHOLD) -> int:
    return math.ceil((snapshot_threshold or _LIBRARY_THRESHOLD) / ENTRIES_PER_BLOCK + _SNAPSHOT_DELAY_S / block_time_s)


def check_planned_retention(original: Mapping[str, object], overrides: Mapping[str, object]) -> Finding | None:
    """Check the settings that members would get. They do not inherit the sequencer's Raft settings."""
    return check_retention({**original, _THRESHOLD: SNAPSHOT_THRESHOLD, **overrides})


def check_retention(settings: Mapping[str, object]) -> Finding | None:
    """Return a finding if a member with these settings keeps too few blocks."""
    kept = read_count(settings, _KEEP_RECENT, _DEFAULT_KEEP_RECENT)
    needed = min_kept_blocks(block_time_in(settings, 1.0), read_count(settings, _THRESHOLD, SNAPSHOT_THRESHOLD))
    if not prunes_blocks(settings) or kept >= needed:
        return None
    remedy = (
        f"set {_KEEP_RECENT} to at least {needed} in evnode_config_overrides. "
        "See docs/migrate/large-chains.md#blocks-to-keep"
    )
    return PRUNING_TOO_SHORT(ALL, f"at least {needed} blocks", str(kept), remedy)
