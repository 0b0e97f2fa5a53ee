# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out which of several blocks for one height the DA layer got first.

A node cannot tell: it records by height what was submitted and included, so after a fork both sides claim the height.
"""

from __future__ import annotations

import contextlib
import typing as t
from collections.abc import Callable

from .._system.errors import HaError
from .._system.wait import SYSTEM_CLOCK, Clock
from .._types.forks import DaAnswer, DaHeader, DaSearch
from . import da_client
from .da_blobs import header_height, header_time_ns, is_readable, read_blobs, read_head
from .da_progress import included_height
from .rpc import NodeClient

_MARGIN = 30
"""In DA heights. A new leader submits its last blocks again, so the node may know only their second copies."""
_REQUEST_TIMEOUT_S = 10.0
_NO_NODE = "no running node could search it"


class _GoneError(HaError):
    """The DA node no longer has the heights in question."""


class OwnChain(t.NamedTuple):
    """What a host knows of its chain. ``namespace`` is that of the headers, in hex.

    ``anchor``: a DA height with a header of this chain that precedes every copy of the blocks in question.
    ``origin``: where a search begins without it, None if the host cannot tell. ``is_own``: whether the host has the
    block with this height and timestamp, None if that is unknown.
    """

    chain_id: str
    namespace: str
    anchor: int | None
    origin: int | None
    is_own: Callable[[int, int], bool | None]
    is_complete: bool = True
    """Whether a search that finds nothing proves anything."""


def read_own_chain(node: NodeClient, search: DaSearch) -> OwnChain:
    """Raises RpcError."""

    def is_own(height: int, time_ns: int) -> bool:
        return bool(height <= node.state()["height"] and time_ns == node.block(height)["time_ns"])

    anchor, origin = _find_anchor(node, search["first"] - 1), node.metadata("gdh") or 1
    return OwnChain(node.state()["chain_id"], node.namespaces()["header"], anchor, origin, is_own)


def search_da(
    read_chain: Callable[[], OwnChain],
    settings: da_client.DaSettings,
    search: DaSearch,
    deadline: float,
    clock: Clock = SYSTEM_CLOCK,
) -> DaAnswer:
    """Run a search until ``deadline``, a monotonic time. An error is part of the answer."""
    answer: DaAnswer = {"search": search, "header": None, "error": None, "is_gone": False}
    try:
        chain = read_chain()
        answer["header"] = _find_header(chain, settings, search, deadline, clock)
        if not answer["header"] and not chain.is_complete:
            answer["error"] = _NO_NODE
    except HaError as exc:
        answer["error"] = exc.message
        answer["is_gone"] = isinstance(exc, _GoneError)
    except (KeyError, TypeError, ValueError):
        answer["error"] = "the DA node's response is not in Celestia's format"
    return answer


def _find_header(
    chain: OwnChain, settings: da_client.DaSettings, search: DaSearch, deadline: float, clock: Clock
) -> DaHeader | None:
    chain_id, namespace, anchor = chain.chain_id, chain.namespace, chain.anchor
    start = min(filter(None, [anchor or chain.origin, search["start"]]), default=None)
    if start is None:
        raise HaError(_NO_NODE)
    head = read_head(settings)
    if start < _read_tail(settings) or (anchor or 0) > head:
        raise _GoneError(f"the DA node does not have DA height {start}")
    own_height = 0
    for da_height in range(start, head + 1):
        if clock.monotonic() > deadline:
            raise HaError(f"the search of the DA layer timed out at DA height {da_height}")
        blobs = read_blobs(settings, namespace, da_height, timeout=_REQUEST_TIMEOUT_S)
        # A node that has pruned its blobs, but not its headers, reports no error.
        if da_height == anchor and not any(header_height(blob, chain_id) for blob in blobs):
            if all(map(is_readable, blobs)):
                raise _GoneError(f"the DA node no longer has the chain's blocks at DA height {anchor}")
            raise HaError(f"the blobs at DA height {anchor} are in an unknown format")
        for height, time_ns in sorted((header_height(blob, chain_id), header_time_ns(blob)) for blob in blobs):
            if not search["first"] <= height <= search["last"]:
                continue
            header: DaHeader = {"height": height, "time_ns": time_ns, "da_height": da_height}
            if search["times"]:
                if time_ns in search["times"]:
                    return header
                continue
            is_own = chain.is_own(height, time_ns)
            if is_own is False:
                # Blocks are submitted in order, so an own block at this height or above shows who was first.
                return header if height > own_height else None
            own_height = max(own_height, height if is_own else 0)
            if own_height == search["last"]:
                return None
    return None


def _find_anchor(node: NodeClient, block: int) -> int | None:
    """Return the anchor for the blocks after ``block``. None if the node knows no such height, as on a new chain."""
    newest = min(block, included_height(node))
    position = node.metadata(f"rhb/{newest}/h") if newest else None
    if not position:
        return None
    oldest = (node.pruned_height() or 0) + 1
    distance, height = 1, newest
    while height > oldest:
        height = max(newest - distance, oldest)
        earlier = node.metadata(f"rhb/{height}/h")
        if earlier and earlier <= position - _MARGIN:
            return earlier
        distance += max(distance // 2, 1)
    return None


def _read_tail(settings: da_client.DaSettings) -> int:
    with contextlib.suppress(HaError, KeyError, TypeError, ValueError):  # older nodes lack this call
        return int(da_client.call(settings, "header.Tail", timeout=_REQUEST_TIMEOUT_S)["header"]["height"])
    return 0
