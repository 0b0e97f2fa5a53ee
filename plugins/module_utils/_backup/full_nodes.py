# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compare a backup, and the node that was restored from it, with the chain's full nodes."""

from __future__ import annotations

import contextlib

from .._node.rpc import NodeClient, RpcError
from .._system.errors import printable
from .._types.backup import FullNode
from .manifest import BackupError

_REQUEST_TIMEOUT_S, _TOTAL_TIMEOUT_S = 5.0, 30.0


def check_backup(address: str, chain_id: str, height: int, block_hash: str | None) -> None:
    """Raise BackupError if the full node contradicts the backup. One that does not respond is left for ``compare``."""
    with contextlib.suppress(RpcError):
        full_node = _client(address)
        _read_height(full_node, chain_id)
        if block_hash and full_node.hash_of(height) not in (None, block_hash):
            raise _forked(address, height)


def compare(address: str, restored: NodeClient) -> FullNode:
    """Return the height of a full node. Raises BackupError if its newest common block is not the restored node's."""
    state, peer_id = restored.state(), restored.net_info()["id"]
    try:
        full_node = _client(address)
        height = _read_height(full_node, state["chain_id"])
        if full_node.net_info()["id"] == peer_id:
            raise BackupError(f"{address} is the restored node itself. Remove it from evnode_restore_full_nodes")
        common = min(height, state["height"])
        if not common:
            return FullNode(address=address, height=None, error="it has no blocks in common with the restored node")
        # The hash of a node's newest block is not always available, but the header that it covers is.
        if _header(full_node, common) != _header(restored, common):
            raise _forked(address, common)
        # It may have a signed header that it has not applied yet.
        return FullNode(address=address, height=max(height, full_node.p2p_head()["height"]), error=None)
    except RpcError as exc:
        return FullNode(address=address, height=None, error=exc.message)


def _client(address: str) -> NodeClient:
    return NodeClient(address, timeout=_REQUEST_TIMEOUT_S, total=_TOTAL_TIMEOUT_S)


def _header(node: NodeClient, height: int) -> object:
    return node.block(height)["header"].get("header")


def _read_height(full_node: NodeClient, chain_id: str) -> int:
    state = full_node.state()
    if state["chain_id"] != chain_id:
        raise BackupError(
            f"The full node {full_node.address} follows the chain {printable(str(state['chain_id']))}, but the backup "
            f"is of {printable(chain_id)}. Correct evnode_restore_from or evnode_restore_full_nodes"
        )
    if full_node.raft_node() is not None:
        raise BackupError(
            f"{full_node.address} in evnode_restore_full_nodes is a running cluster member. Recover from that member "
            "instead, see docs/troubleshoot/outage.md#quorum-lost"
        )
    return int(state["height"])


def _forked(address: str, height: int) -> BackupError:
    return BackupError(
        f"The full node {address} has another block at height {height} than the restored data, so one of them is on "
        "a fork or on another chain. Use another backup, or see docs/troubleshoot/fork.md"
    )
