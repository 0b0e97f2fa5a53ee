# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the highest block that a chain has published, by reading the headers on the DA layer.

ev-node does not report whether it has reached the DA head. A header without its data would not show in the node's
height either, although that height has been signed. Signatures are not verified: anyone can write to a namespace, but a
forged header can only make a restore refuse.
"""

from __future__ import annotations

import base64
import functools
import typing as t
from concurrent.futures import ThreadPoolExecutor

from .._node import da_client
from .._system.wait import SYSTEM_CLOCK, Clock

BLOB_TIMEOUT_S = 60.0  # as in ev-node: a light node fetches the blobs from its peers
_PARALLEL_REQUESTS = 8
_NO_BLOBS = "blob: not found"
# Protobuf field numbers: the header in its envelope, and height and chain ID in the header.
_HEADER, _HEIGHT, _CHAIN_ID = 1, 2, 12
_VARINT, _BYTES = 0, 2
_MAX_FIELDS = 32


class Scan(t.NamedTuple):
    """The next DA height to read, the highest block found below it, and the DA head. ``error`` has ended the scan."""

    next_height: int
    highest_block: int = 0
    head: int | None = None
    error: str | None = None


def scan(
    settings: da_client.DaSettings,
    namespace: str,
    chain_id: str,
    start: Scan,
    *,
    seconds: float,
    clock: Clock = SYSTEM_CLOCK,
) -> Scan:
    """Continue a scan of the header namespace (hex) up to the DA head, or for about ``seconds``."""
    next_height, highest, head = start.next_height, start.highest_block, None
    deadline = clock.monotonic() + seconds
    read = functools.partial(_highest_block_at, settings, base64.b64encode(bytes.fromhex(namespace)).decode(), chain_id)
    try:
        # Not the local head: a DA node that is still syncing lacks the newest blobs.
        reply = da_client.call(settings, "header.NetworkHead")
        # ev-node's local-da has the height at the top level only.
        head = int(reply["header"]["height"]) or int(reply["height"])
        if head < next_height - 1:
            return Scan(
                next_height, highest, head, f"the DA node's head is {head}: it is behind, or on another network"
            )
        with ThreadPoolExecutor(_PARALLEL_REQUESTS) as pool:
            while next_height <= head and clock.monotonic() < deadline:
                for block in pool.map(read, range(next_height, min(next_height + _PARALLEL_REQUESTS, head + 1))):
                    next_height, highest = next_height + 1, max(highest, block)
    except da_client.DaError as exc:
        return Scan(next_height, highest, head, exc.message)
    except (KeyError, TypeError, ValueError):
        return Scan(next_height, highest, head, "the DA node's response is not in Celestia's format")
    return Scan(next_height, highest, head)


def _highest_block_at(settings: da_client.DaSettings, namespace: str, chain_id: str, da_height: int) -> int:
    try:
        blobs = da_client.call(settings, "blob.GetAll", da_height, [namespace], timeout=BLOB_TIMEOUT_S)
    except da_client.DaError as exc:
        if _NO_BLOBS in exc.message:
            return 0
        raise
    return max((block_height(base64.b64decode(blob["data"]), chain_id) for blob in blobs or []), default=0)


def block_height(blob: bytes, chain_id: str) -> int:
    """Return the height of the header in a blob, 0 if the blob is not a header of this chain."""
    try:
        encoded = _fields(blob).get(_HEADER)
        header = _fields(encoded) if isinstance(encoded, bytes) else {}
    except (IndexError, ValueError):
        return 0
    height = header.get(_HEIGHT)
    return height if isinstance(height, int) and header.get(_CHAIN_ID) == chain_id.encode() else 0


def _fields(message: bytes) -> dict[int, int | bytes]:
    fields: dict[int, int | bytes] = {}
    offset = 0
    for _field in range(_MAX_FIELDS):
        if offset >= len(message):
            break
        tag, offset = _varint(message, offset)
        value, offset = _varint(message, offset)
        if tag & 7 == _BYTES:
            fields[tag >> 3], offset = message[offset : offset + value], offset + value
        elif tag & 7 == _VARINT:
            fields[tag >> 3] = value
        else:
            raise ValueError("a header has no field of this wire type")
    return fields


def _varint(message: bytes, offset: int) -> tuple[int, int]:
    value = 0
    for index in range(10):
        value |= (message[offset + index] & 0x7F) << 7 * index
        if message[offset + index] < 0x80:
            return value, offset + index + 1
    raise ValueError("the number has more than 64 bits")
