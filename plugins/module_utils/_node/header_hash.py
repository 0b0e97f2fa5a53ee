# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compute the hash of a block from its header, because no RPC response includes it.

It is the SHA-256 of the header as a protobuf message (``evnode.v1.Header``), with the fields in numerical order and
empty fields omitted.
"""

from __future__ import annotations

import base64
import hashlib
import typing as t
from collections.abc import Mapping

from .varint import encode_varint

_VERSION, _HEIGHT, _TIME, _CHAIN_ID = 1, 2, 3, 12
_BLOCK_VERSION, _APP_VERSION = 1, 2
_HASHES = {4: "lastHeaderHash", 6: "dataHash", 8: "appHash", 10: "proposerAddress", 11: "validatorHash"}


def header_hash(header: Mapping[str, t.Any]) -> str:
    """Return the hash (hex) of a header as the RPC returns it; ValueError or TypeError if it has another shape."""
    version = header.get("version") or {}
    message = _bytes_field(
        _VERSION,
        _number_field(_BLOCK_VERSION, version.get("block")) + _number_field(_APP_VERSION, version.get("app")),
        keep_empty=True,
    )
    message += _number_field(_HEIGHT, header.get("height")) + _number_field(_TIME, header.get("time"))
    for number, name in _HASHES.items():
        message += _bytes_field(number, base64.b64decode(header.get(name) or ""))
    message += _bytes_field(_CHAIN_ID, str(header.get("chainId") or "").encode())
    return hashlib.sha256(message).hexdigest()


def has_unknown_fields(header: Mapping[str, t.Any]) -> bool:
    """Return whether the header has a field that ``header_hash`` leaves out."""
    return bool(set(header) - {"version", "height", "time", "chainId", *_HASHES.values()})


def _number_field(number: int, value: str | None) -> bytes:
    content = int(value or 0)
    return encode_varint(number << 3) + encode_varint(content) if content else b""


def _bytes_field(number: int, value: bytes, *, keep_empty: bool = False) -> bytes:
    return encode_varint(number << 3 | 2) + encode_varint(len(value)) + value if value or keep_empty else b""
