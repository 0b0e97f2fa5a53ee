# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that the sequencer is producing blocks."""

from __future__ import annotations

from ...module_utils._types.readings import NodeAnswer
from .._config.profile import ProfileBuilder
from .._findings.finding import BLOCK, WARN, declare_rule

# Report a missed block time if the measured block interval exceeds this multiple of it.
_MAX_INTERVAL_FACTOR = 1.25


RPC_SILENT = declare_rule(
    "rpc-silent",
    BLOCK,
    why="The collection reads height, block hash and namespaces from the RPC before, during and after the cutover.",
    evidence="no response within 5 s.",
    remedy="check the node's journal to see what it is waiting for. The migration needs the RPC to verify the chain",
)
CHAIN_STALLED = declare_rule(
    "chain-stalled",
    BLOCK,
    why="A chain that produces no blocks now will not produce any as a cluster, and this could not be distinguished "
    "from a failed migration.",
    evidence="the latest block is older than both 10 s and five block times (five lazy intervals in lazy mode).",
    message="Block production has stopped: {found}",
    remedy="restore block production first. The node's journal shows what it is waiting for, such as the DA layer or "
    "the execution client",
)
BLOCK_TIME_MISSED = declare_rule(
    "block-time-missed",
    WARN,
    why="The sequencer produces blocks more slowly than configured, and a leader must also wait for a quorum.",
    evidence=f"the median interval between the latest nine blocks is more than {_MAX_INTERVAL_FACTOR} times the block "
    "time. Not checked in lazy mode.",
    remedy="find out what slows the sequencer down. A cluster leader does the same work, and also waits for a quorum",
)


def check_chain(builder: ProfileBuilder, node: NodeAnswer) -> None:
    if not builder.raw.get("process") or not builder.is_alone:
        return
    height, age, interval = node.get("height"), node.get("age_s"), node.get("interval_s")
    if height is None:
        if builder.overrides.get("rpc_address") or builder.port("rpc.address") is not None:
            builder.add_problem(RPC_SILENT, f"The node is running, but its RPC does not respond: {node.get('reason')}")
        return
    block_time = builder.seconds("node.block_time")
    if block_time is None or not builder.knows("node.block_time", "node.lazy_mode"):
        return
    if age is None or age > builder.stale_s():
        builder.add_problem(
            CHAIN_STALLED, f"the latest block, {height}, {'has no timestamp' if age is None else f'is {age:.0f} s old'}"
        )
    elif (
        interval and block_time and interval > block_time * _MAX_INTERVAL_FACTOR and not builder.is_on("node.lazy_mode")
    ):
        builder.add_problem(
            BLOCK_TIME_MISSED, f"Blocks are produced every {interval:g} s, but the block time is {block_time:g} s"
        )
