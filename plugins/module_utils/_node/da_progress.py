# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read from a node how far its blocks have been submitted to the DA layer, and how far it has seen them included."""

from __future__ import annotations

import typing as t

from .rpc import NodeClient, RpcError

MIN_SUBMIT_TIMEOUT_S = 60.0


def included_height(node: NodeClient) -> int:
    """Return the height up to which this node has seen all blocks on the DA layer."""
    return node.metadata("d") or 0


def submitted_heights(node: NodeClient) -> tuple[int, int]:
    """Return the heights up to which headers, and data, have been submitted. Followers learn them through Raft."""
    return node.metadata("last-submitted-header-height") or 0, node.metadata("last-submitted-data-height") or 0


def submitted_height(node: NodeClient) -> int:
    return min(submitted_heights(node))


def read_progress(node: NodeClient) -> dict[str, t.Any]:
    """Return the fields of ``DaProgress``, see ``_types/da.py``."""
    # In this order, so that none of them can overtake the next one between two requests.
    included, submitted, height = included_height(node), submitted_height(node), node.state()["height"]
    da_heights = [node.metadata(f"rhb/{included}/{part}") for part in "hd"] if included else []
    return {
        "height": height,
        "submitted": submitted,
        "included": included,
        "submit_lag_s": _span_s(node, submitted + 1, height),
        "include_lag_s": _span_s(node, included + 1, submitted),
        "first_da_height": node.metadata("gdh"),
        "included_da_height": min(filter(None, da_heights), default=None),
    }


def _span_s(node: NodeClient, first: int, last: int) -> float | None:
    """Return the time between two blocks, None if the node lacks one of them."""
    if last <= first:
        return 0.0
    try:
        return float(node.block(last)["time_ns"] - node.block(first)["time_ns"]) / 1e9
    except RpcError as exc:
        if exc.kind == "not_found":
            return None
        raise
