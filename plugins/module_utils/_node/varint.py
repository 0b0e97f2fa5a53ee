# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The variable-length integers of Protocol Buffers."""

from __future__ import annotations


def read_varint(message: bytes, offset: int = 0) -> tuple[int, int]:
    """Return a number, and the offset after it."""
    value = 0
    for index in range(10):
        value |= (message[offset + index] & 0x7F) << 7 * index
        if message[offset + index] < 0x80:
            return value, offset + index + 1
    raise ValueError("the number has more than 64 bits")


def encode_varint(value: int) -> bytes:
    if value < 0:
        raise ValueError(f"A block header contains the negative number {value}")
    encoded = b""
    while value > 0x7F:
        encoded += bytes([value & 0x7F | 0x80])
        value >>= 7
    return encoded + bytes([value])
