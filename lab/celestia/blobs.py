# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a chain's blocks back from Celestia."""

from __future__ import annotations

import base64
import hashlib
from collections import defaultdict
from typing import Any, NamedTuple

from lab.da_client import DaClient, DaError


class Header(NamedTuple):
    da_height: int
    time_ns: int
    app_hash: bytes


class Data(NamedTuple):
    da_height: int
    transactions: tuple[bytes, ...]


class Published(NamedTuple):
    """All copies of the headers and of the data, by block height. A block without transactions has no data."""

    headers: dict[int, list[Header]]
    data: dict[int, list[Data]]


def read_published(da: DaClient, header_namespace: str, data_namespace: str) -> Published:
    published = Published(defaultdict(list), defaultdict(list))
    for da_height in range(1, da.height() + 1):
        for blob in _blobs(da, da_height, header_namespace):
            header = _fields(_fields(blob)[1][0])
            published.headers[header[2][0]].append(Header(da_height, header[3][0], b"".join(header[8])))
        for blob in _blobs(da, da_height, data_namespace):
            data = _fields(_fields(blob)[1][0])
            published.data[_fields(data[1][0])[2][0]].append(Data(da_height, tuple(data[2])))
    return published


def read_header_times(da: DaClient, header_namespace: str, da_heights: range) -> set[tuple[int, int]]:
    """Return height and time of the headers at these DA heights. ev-node's local-da fails for one without blobs."""
    found = set()
    for da_height in da_heights:
        try:
            blobs = _blobs(da, da_height, header_namespace)
        except DaError as error:
            if "not found" not in str(error):
                raise
            continue
        found |= {(header[2][0], header[3][0]) for header in (_fields(_fields(blob)[1][0]) for blob in blobs)}
    return found


def _blobs(da: DaClient, da_height: int, name: str) -> list[bytes]:
    namespace = base64.b64encode(bytes(19) + hashlib.sha256(name.encode()).digest()[:10]).decode()
    return [base64.b64decode(blob["data"]) for blob in da.call("blob.GetAll", da_height, [namespace]) or []]


def _fields(message: bytes) -> dict[int, list[Any]]:
    """Decode a protobuf message that has only varints and length-delimited fields, by field number."""
    fields: dict[int, list[Any]] = defaultdict(list)
    offset = 0
    while offset < len(message):
        tag, offset = _varint(message, offset)
        value, offset = _varint(message, offset)
        if tag & 7 == 2:
            fields[tag >> 3].append(message[offset : offset + value])
            offset += value
        else:
            fields[tag >> 3].append(value)
    return fields


def _varint(message: bytes, offset: int) -> tuple[int, int]:
    value = shift = 0
    while True:
        byte, offset = message[offset], offset + 1
        value |= (byte & 0x7F) << shift
        if byte < 0x80:
            return value, offset
        shift += 7
