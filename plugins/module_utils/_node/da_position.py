# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the DA height from which a node has to read after a restart, so that its DA-included height advances.

Left to itself, ev-node resumes after heights that it has not read yet, or at the chain's start, which may be pruned.
"""

from __future__ import annotations

import contextlib

from .._system.errors import HaError
from .._system.wait import SYSTEM_CLOCK, Clock
from . import da_client
from .da_blobs import data_height, header_height, read_blobs
from .da_progress import read_progress
from .rpc import NodeClient

MARGIN = 20
"""In DA heights. Headers and data are submitted separately, so a part of the next block may precede the last one."""
_NORMAL_LAG_S = 20.0
_NEAR_HEIGHTS, _MAX_SCANNED_HEIGHTS = 40, 1000
_SCAN_TIMEOUT_S, _FAR_SCAN_TIMEOUT_S = 10.0, 4.0
"""Only an outage puts a block beyond the near heights. Looking there must not make a self-repair miss its turn."""
_REQUEST_TIMEOUT_S = 3.0
_READ_ERRORS = (HaError, KeyError, TypeError, ValueError)


def find_start_height(node: NodeClient, settings: da_client.DaSettings, clock: Clock = SYSTEM_CLOCK) -> int | None:
    """Return None if the node has seen no block included. Raises RpcError. It also works without the DA node."""
    progress = read_progress(node)
    position, lag_s = progress["included_da_height"], progress["include_lag_s"]
    if not position:
        return None
    if lag_s is None or lag_s > _NORMAL_LAG_S:
        with contextlib.suppress(*_READ_ERRORS):
            if last_copy := _find_last_header(node, settings, progress["included"] + 1, position, clock):
                return last_copy
    # The node retries a height that its DA node does not serve forever.
    oldest = min(progress["first_da_height"] or position, position)
    with contextlib.suppress(*_READ_ERRORS):  # older nodes lack this call
        oldest = int(da_client.call(settings, "header.Tail", timeout=_REQUEST_TIMEOUT_S)["header"]["height"])
    return int(min(max(position - MARGIN, oldest, 1), position))


def _find_last_header(
    node: NodeClient, settings: da_client.DaSettings, block: int, position: int, clock: Clock
) -> int | None:
    """Return the DA height of the last copy of a block's header before its data.

    A new leader submits the batch that was in flight again. A node that reads both copies never includes the block.
    One copy here may be the second one: ``position`` is that of the repeated batch if the previous block is in it too.
    """
    if not node.block(block)["txs"]:
        return None
    chain_id, namespaces = node.state()["chain_id"], node.namespaces()
    started_at, last_copy = clock.monotonic(), None
    for da_height in range(position, position + _MAX_SCANNED_HEIGHTS):
        headers = read_blobs(settings, namespaces["header"], da_height, timeout=_REQUEST_TIMEOUT_S)
        if any(header_height(blob, chain_id) == block for blob in headers):
            last_copy = da_height
        data = read_blobs(settings, namespaces["data"] or namespaces["header"], da_height, timeout=_REQUEST_TIMEOUT_S)
        if any(data_height(blob, chain_id) == block for blob in data):
            return last_copy
        timeout_s = _SCAN_TIMEOUT_S if da_height < position + _NEAR_HEIGHTS else _FAR_SCAN_TIMEOUT_S
        if clock.monotonic() - started_at > timeout_s:
            break
    return None
