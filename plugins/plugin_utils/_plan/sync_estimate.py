# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Estimate how long new members need to get the chain. The figures are from docs/reference/measurements.md#sync."""

from __future__ import annotations

from ...module_utils._types.profile import Profile
from .._findings.typed_command import is_job, typed_command

_SHORT_CHAIN_BLOCKS_PER_S = 700.0
_LONG_CHAIN_BLOCKS_PER_S = 76.0
_LONG_CHAIN_BLOCKS = 200_000
_EVM_BLOCKS_PER_S = 76.0
_EMPTY_BLOCK_BYTES = 700
_NETWORK_BYTES_PER_S = 110e6  # 1 Gbit/s
_SLOW_SYNC_S = 120.0  # a shorter sync is not worth a stop of the source
_MIN_SPEEDUP = 2


def estimate_follow_s(profile: Profile) -> float:
    """Return how long a new member needs to fetch and execute all blocks.

    The time per block grows with the length of the chain, up to the longest one that was measured. No member executes
    a block faster than the sequencer does.
    """
    height = profile["node"]["height"] or 0
    block_s = max(
        1 / _SHORT_CHAIN_BLOCKS_PER_S,
        min(height / _LONG_CHAIN_BLOCKS, 1) / _LONG_CHAIN_BLOCKS_PER_S,
        1 / _EVM_BLOCKS_PER_S if profile["execution"] else 0,
        profile["node"]["work_s"] or 0,
    )
    return height * block_s


def estimate_transfer_s(
    profile: Profile, *, store_bytes: int | None, client_bytes: int | None, joiners: int, bandwidth: float | None
) -> float:
    """Return how long it takes to send a copy to all joiners, which share the source's network connection."""
    if store_bytes is None:  # only preflight measures it
        store_bytes = (profile["node"]["height"] or 0) * (_EMPTY_BLOCK_BYTES + (profile["node"]["block_bytes"] or 0))
    rate = min(_NETWORK_BYTES_PER_S / max(joiners, 1), float(bandwidth or _NETWORK_BYTES_PER_S))
    return (store_bytes + (client_bytes or 0)) / rate


def is_copy_much_faster(profile: Profile, transfer_s: float = 0, *, copies_client: bool) -> bool:
    """Return whether a copy saves enough time to stop its source. ``transfer_s`` is unknown before preflight."""
    if profile["execution"] and not copies_client:
        return False  # an execution client that is not copied executes all blocks either way
    return estimate_follow_s(profile) >= max(_SLOW_SYNC_S, _MIN_SPEEDUP * transfer_s)


def copy_plan_command() -> str:
    """Return the command that shows the plan with a copy. In AWX, only the workflow asks for the method."""
    tags = () if is_job() else ("preflight", "plan")
    return typed_command(*tags, evnode_seed="copy")
