# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the highest block that a chain has published, by reading the headers on the DA layer.

ev-node does not report whether it has reached the DA head. A header without its data would not show in the node's
height either, although that height has been signed. Signatures are not verified: anyone can write to a namespace, but a
forged header can only make a restore refuse, until the operator has it ignored.

An unreadable blob may be a stranger's, or a header in a newer format. It is counted, and is an error only in the place
of a header that the node has seen included, which no stranger can remove.
"""

from __future__ import annotations

import functools
import time
import typing as t
from collections.abc import Collection
from concurrent.futures import ThreadPoolExecutor

from .._node import da_client
from .._node.da_blobs import header_height, is_readable, read_blobs, read_head

BLOB_TIMEOUT_S = 60.0  # as in ev-node: a light node fetches the blobs from its peers
_PARALLEL_REQUESTS = 8


class Scan(t.NamedTuple):
    """The next DA height to read, the highest block found below it, and the DA head. ``error`` has ended the scan.

    ``found_at``: the first DA height with a header of the highest block.
    """

    next_height: int
    highest_block: int = 0
    head: int | None = None
    error: str | None = None
    unreadable_blobs: int = 0
    found_at: int = 0


class Included(t.NamedTuple):
    """The newest block that the node has seen on the DA layer, and the DA height of its header."""

    block: int
    da_height: int


def scan(
    settings: da_client.DaSettings,
    namespace: str,
    chain_id: str,
    start: Scan,
    *,
    seconds: float,
    included: Included | None = None,
    ignored: Collection[tuple[int, int]] = (),
) -> Scan:
    """Continue a scan of the header namespace (hex) up to the DA head, or for about ``seconds``.

    ``ignored``: the block and the DA height of each forged header. A real one may have either of them.
    """
    next_height, highest, unreadable = start.next_height, start.highest_block, start.unreadable_blobs
    found_at = start.found_at
    head = error = None
    deadline = time.monotonic() + seconds
    read = functools.partial(_read_da_height, settings, namespace, chain_id, ignored)
    try:
        head = read_head(settings)
        if head < next_height - 1:
            raise da_client.DaError(f"the DA node's head is {head}: it is behind, or on another network")
        if included and highest < included.block:
            block, count = read(included.da_height)
            if block < included.block and count:
                raise da_client.DaError(
                    f"the header of block {included.block} at DA height {included.da_height} has a format that this "
                    "release of the collection cannot read, so upgrade the collection"
                )
            deadline = time.monotonic() + seconds  # a slow DA node must not keep the scan from starting
        with ThreadPoolExecutor(_PARALLEL_REQUESTS) as pool:
            while next_height <= head and time.monotonic() < deadline:
                for block, count in pool.map(read, range(next_height, min(next_height + _PARALLEL_REQUESTS, head + 1))):
                    if block > highest:
                        highest, found_at = block, next_height
                    next_height, unreadable = next_height + 1, unreadable + count
    except da_client.DaError as exc:
        error = exc.message
    except (KeyError, TypeError, ValueError):
        error = "the DA node's response is not in Celestia's format"
    return Scan(next_height, highest, head, error, unreadable, found_at)


def _read_da_height(
    settings: da_client.DaSettings, namespace: str, chain_id: str, ignored: Collection[tuple[int, int]], da_height: int
) -> tuple[int, int]:
    """Return the chain's highest block at a DA height, and the number of unreadable blobs."""
    blobs = read_blobs(settings, namespace, da_height, timeout=BLOB_TIMEOUT_S)
    blocks = (header_height(blob, chain_id) for blob in blobs)
    highest = max((block for block in blocks if (block, da_height) not in ignored), default=0)
    return highest, sum(not is_readable(blob) for blob in blobs)
