# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tell whether a follower may still be reading the DA heights that passed while it was stopped, as during a halt.

They have none of the chain's blocks, so its DA-included height does not advance meanwhile, and a restart makes it begin
again. ev-node does not report which DA height it is reading, so the time for that is estimated, with a wide margin.
"""

from __future__ import annotations

import typing as t

from .._node.da_blobs import data_height, header_height, read_blobs, read_head
from .._node.da_client import DaSettings
from .._node.da_position import MARGIN
from .._node.da_progress import read_progress
from .._node.rpc import NodeClient
from .._system import systemd
from .._system.wait import SYSTEM_CLOCK, Clock

_MIN_READ_S = 0.5
_REQUESTS_PER_HEIGHT = 8
"""The node needs about three."""
_MAX_SLOWDOWN = 10
"""The limit for the read, as a multiple of the time in which the gap arose."""
_REQUEST_TIMEOUT_S = 5.0
_SCAN_TIMEOUT_S = 2.0
"""The search for the next block must not make a self-repair miss its turn."""


class Gap(t.NamedTuple):
    """``heights``: from the node's last included block to the DA head. ``age_s``: from that block to the newest.

    ``request_s``: how long the DA node takes to answer for one of these heights.
    """

    heights: int
    age_s: float
    request_s: float

    def is_being_read(self, uptime_s: float) -> bool:
        """A height that has advanced to a block from after the node's start has no gap ahead of it."""
        stopped_s = self.age_s - uptime_s
        # Later heights are not part of the gap. With them, the estimate could grow faster than the uptime.
        heights = self.heights * stopped_s / self.age_s
        return uptime_s < min(_estimate_read_s(heights, self.request_s), _MAX_SLOWDOWN * stopped_s)


def _estimate_read_s(heights: float, request_s: float) -> float:
    return heights * max(_MIN_READ_S, _REQUESTS_PER_HEIGHT * request_s)


def read_uptime_s(unit: str) -> float:
    return systemd.seconds_since_start(systemd.show(f"{unit}.service", [systemd.STARTED]))


def is_reading_gap(node: NodeClient, settings: DaSettings, uptime_s: float, clock: Clock = SYSTEM_CLOCK) -> bool:
    """Return False for a leader, which never reads the DA layer. Raises HaError if node or DA node cannot be read."""
    progress = read_progress(node)
    position = progress["included_da_height"]
    if not position or (node.raft_node() or {}).get("is_leader"):
        return False
    age_s = (node.block(0)["time_ns"] - node.block(progress["included"])["time_ns"]) / 1e9
    if age_s <= uptime_s:
        return False
    head, namespace = read_head(settings), node.namespaces()["header"]
    slowest_s = 0.0
    # The first may be pruned, which no wait would fix. The second is unlikely to be in the DA node's cache.
    for da_height in (position, (position + head) // 2):
        began_at = clock.monotonic()
        read_blobs(settings, namespace, da_height, timeout=_REQUEST_TIMEOUT_S)
        slowest_s = max(slowest_s, clock.monotonic() - began_at)
    if not Gap(head - position, age_s, slowest_s).is_being_read(uptime_s):
        return False
    # There is no gap if the other members went on publishing. The node starts one margin before its position.
    if uptime_s < _estimate_read_s(2 * MARGIN, slowest_s):
        return True
    nearby = range(position, min(position + MARGIN, head) + 1)
    return not _is_published(node, settings, progress["included"] + 1, nearby, clock)


def _is_published(node: NodeClient, settings: DaSettings, block: int, da_heights: range, clock: Clock) -> bool:
    """Return whether these DA heights complete a block. A later block counts too, because submissions are in order."""
    chain_id, namespaces = node.state()["chain_id"], node.namespaces()
    missing = {header_height: namespaces["header"]}
    if node.block(block)["txs"]:
        missing[data_height] = namespaces["data"] or namespaces["header"]
    deadline = clock.monotonic() + _SCAN_TIMEOUT_S
    for da_height in da_heights:
        for height_of, namespace in list(missing.items()):
            blobs = read_blobs(settings, namespace, da_height, timeout=_REQUEST_TIMEOUT_S)
            if any(height_of(blob, chain_id) >= block for blob in blobs):
                del missing[height_of]
        if not missing or clock.monotonic() > deadline:
            break
    return not missing
