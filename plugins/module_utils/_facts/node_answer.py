# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ask a running node for its chain, its height and the pace of its blocks."""

from __future__ import annotations

import time
import typing as t
from collections.abc import Mapping, Sequence

from .._node import block_log
from .._node.rpc import NodeClient, RpcError
from .._system.wait import SYSTEM_CLOCK, Clock, wait_until
from .._types.profile import Namespaces
from .._types.readings import (
    NO_ANSWER,
    NodeAnswer,
)

# The median interval of these blocks is compared with the block time. One long gap from a restart does not affect it.
_RECENT_BLOCKS = 8


def query_node(request: Mapping[str, t.Any], clock: Clock = SYSTEM_CLOCK) -> NodeAnswer:
    """Return the running node's state from its RPC, or null values and a ``reason`` if it does not respond.

    ``timeout_s`` is how long to wait for a response, and for a block less than ``stale_s`` seconds old: a node that
    has just started needs some time for both.
    """
    facts = NO_ANSWER.copy()
    address = str(request.get("rpc_address") or "")
    if not address:
        facts["reason"] = "no RPC address is known"
        return facts
    client = NodeClient(address, timeout=3)
    stale = float(request.get("stale_s") or "inf")

    def state() -> dict[str, t.Any] | RpcError:
        try:
            reply = client.state()
            return {**reply, "newest": client.block(0)["time_ns"] / 1e9 if reply["height"] else None}
        except RpcError as exc:
            return exc

    def is_alive(reply: dict[str, t.Any] | RpcError) -> bool:
        return isinstance(reply, dict) and reply["newest"] is not None and time.time() - reply["newest"] < stale

    timeout = float(request.get("timeout_s") or 0)
    reply = wait_until(state, is_alive, timeout=timeout, interval=0.2, clock=clock).last
    if isinstance(reply, RpcError):
        facts["reason"] = reply.message
        return facts
    facts.update({"next_proposer": reply["next_proposer"], "chain_id": reply["chain_id"], "height": reply["height"]})
    if reply["newest"] is not None:
        facts["age_s"] = round(time.time() - reply["newest"], 3)
    try:
        facts["hash"] = client.hash_of(reply["height"]) if reply["height"] else None
        facts["namespaces"] = t.cast(Namespaces, client.namespaces())
        # A node without Raft logs a stack trace on this request.
        facts["leads"] = (client.raft_node() or {}).get("is_leader") if request.get("is_member") else None
        facts["pruned_height"] = client.pruned_height()
        # Members are read in every stage, without waiting, and their block interval is not used.
        oldest = max(reply["height"] - (_RECENT_BLOCKS if timeout else 0), (facts["pruned_height"] or 0) + 1)
        blocks = [client.block(height) for height in range(oldest, reply["height"] + 1)]
        facts["interval_s"] = _median_interval(blocks)
        facts["block_bytes"] = sum(len(tx) for block in blocks for tx in block["txs"]) // max(len(blocks), 1)
        facts["work_s"] = block_log.median_production_s(request["unit"], client) if request.get("unit") else None
    except RpcError as exc:
        facts["reason"] = exc.message
    return facts


def _median_interval(blocks: Sequence[Mapping[str, t.Any]]) -> float | None:
    """Return the median time between the newest blocks, in seconds; None if the chain has too few blocks."""
    if len(blocks) <= _RECENT_BLOCKS:
        return None
    times: list[int] = [block["time_ns"] for block in blocks]
    intervals = sorted(later - earlier for earlier, later in zip(times, times[1:]))
    return round(intervals[len(intervals) // 2] / 1e9, 3)
