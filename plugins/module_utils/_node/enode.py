# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Derive an execution client's devp2p ID from its node key, so that the key never leaves its host.

The client's ``admin`` API would report the ID, but is usually turned off. Python's standard library has no secp256k1.
"""

from __future__ import annotations

import re

from .._system.errors import HaError

_PRIME = 2**256 - 2**32 - 977
_ORDER = 0xFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFEBAAEDCE6AF48A03BBFD25E8CD0364141
_GENERATOR = (
    0x79BE667EF9DCBBAC55A06295CE870B07029BFCDB2DCE28D959F2815B16F81798,
    0x483ADA7726A3C4655DA4FBFC0E1108A8FD17B448A68554199C47D08FFB10D4B8,
)


def derive_id(key: str) -> str:
    """Return the public key, in hex, of a private key in hex."""
    scalar = int(key, 16) if re.fullmatch(r"\s*(0x)?[0-9a-fA-F]{64}\s*", key) else 0
    if not 0 < scalar < _ORDER:
        raise HaError("its node key is missing, or is not 32 bytes in hex")
    point = _GENERATOR
    for bit in f"{scalar:b}"[1:]:
        point = _add(point, point)
        if bit == "1":
            point = _add(point, _GENERATOR)
    return f"{point[0]:064x}{point[1]:064x}"


def _add(first: tuple[int, int], second: tuple[int, int]) -> tuple[int, int]:
    (x1, y1), (x2, y2) = first, second
    rise, span = (3 * x1 * x1, 2 * y1) if first == second else (y2 - y1, x2 - x1)
    slope = rise * pow(span, -1, _PRIME) % _PRIME
    x3 = (slope * slope - x1 - x2) % _PRIME
    return x3, (slope * (x1 - x3) - y1) % _PRIME
