# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read a chain's blobs from a DA node, and tell which block each belongs to. Signatures are not verified."""

from __future__ import annotations

import base64

from . import da_client
from .varint import read_varint

_NO_BLOBS = "blob: not found"
# Protobuf field numbers: of the header or data in its envelope, of the metadata in the data, and within those.
_CONTENT, _METADATA = 1, 1
_HEIGHT, _TIME, _HEADER_CHAIN_ID, _DATA_CHAIN_ID = 2, 3, 12, 1
_VARINT, _BYTES = 0, 2
_MAX_FIELDS = 32


def read_blobs(settings: da_client.DaSettings, namespace: str, da_height: int, *, timeout: float) -> list[bytes]:
    """Return the blobs of a namespace (hex) at a DA height. Raises DaError."""
    encoded = base64.b64encode(bytes.fromhex(namespace)).decode()
    try:
        blobs = da_client.call(settings, "blob.GetAll", da_height, [encoded], timeout=timeout)
    except da_client.DaError as exc:
        if _NO_BLOBS in exc.message:
            return []
        raise
    return [base64.b64decode(blob["data"]) for blob in blobs or []]


def read_head(settings: da_client.DaSettings) -> int:
    """Return the latest height of the DA layer. Raises DaError."""
    # Not the local head: a DA node that is still syncing lacks the newest blobs.
    reply = da_client.call(settings, "header.NetworkHead")
    try:
        # ev-node's local-da has the height at the top level only.
        return int(reply["header"]["height"]) or int(reply["height"])
    except (KeyError, TypeError, ValueError):
        raise da_client.DaError("the DA node's response is not in Celestia's format") from None


def header_height(blob: bytes, chain_id: str) -> int:
    """Return the height of the header in a blob, 0 if the blob is not a header of this chain."""
    return _height(blob, (_CONTENT,), _HEADER_CHAIN_ID, chain_id)


def header_time_ns(blob: bytes) -> int:
    """Return the timestamp of the header in a blob, 0 if it has none."""
    time_ns = _fields_at(blob, (_CONTENT,)).get(_TIME)
    return time_ns if isinstance(time_ns, int) else 0


def data_height(blob: bytes, chain_id: str) -> int:
    """Return the height of the block whose transactions are in a blob, 0 if it has none of this chain."""
    return _height(blob, (_CONTENT, _METADATA), _DATA_CHAIN_ID, chain_id)


def is_readable(blob: bytes) -> bool:
    """Return whether a blob is a header or the data of a block, of any chain."""
    return bool(_parse(blob, (_CONTENT,), _HEADER_CHAIN_ID) or _parse(blob, (_CONTENT, _METADATA), _DATA_CHAIN_ID))


def _height(blob: bytes, path: tuple[int, ...], chain_id_field: int, chain_id: str) -> int:
    found_id, height = _parse(blob, path, chain_id_field) or (b"", 0)
    return height if found_id == chain_id.encode() else 0


def _parse(blob: bytes, path: tuple[int, ...], chain_id_field: int) -> tuple[bytes, int] | None:
    """Return the chain ID and the height in the message at ``path``, None if the blob has another format."""
    fields = _fields_at(blob, path)
    chain_id, height = fields.get(chain_id_field), fields.get(_HEIGHT)
    return (chain_id, height) if isinstance(chain_id, bytes) and isinstance(height, int) else None


def _fields_at(blob: bytes, path: tuple[int, ...]) -> dict[int, int | bytes]:
    try:
        fields = _fields(blob)
        for number in path:
            encoded = fields.get(number)
            fields = _fields(encoded) if isinstance(encoded, bytes) else {}
    except (IndexError, ValueError):
        return {}
    return fields


def _fields(message: bytes) -> dict[int, int | bytes]:
    fields: dict[int, int | bytes] = {}
    offset = 0
    for _field in range(_MAX_FIELDS):
        if offset >= len(message):
            break
        tag, offset = read_varint(message, offset)
        value, offset = read_varint(message, offset)
        if tag & 7 == _BYTES:
            fields[tag >> 3], offset = message[offset : offset + value], offset + value
        elif tag & 7 == _VARINT:
            fields[tag >> 3] = value
        else:
            raise ValueError("a header has no field of this wire type")
    return fields
