# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parse untrusted JSON with limits on its size and depth."""

from __future__ import annotations

import json
import math
import typing as t

MAX_DEPTH = 32
"""Maximum nesting of objects and lists. A block has five levels."""
_MAX_VALUES = 1_000_000
"""Bounds memory use: an empty object takes 2 bytes of JSON but 70 bytes of memory."""
_MAX_DIGITS = 40


def parse_json(body: bytes) -> t.Any:
    """Parse a JSON document. Raise ValueError if it is malformed or exceeds the limits."""
    # Every value but the first follows one of these characters. Occurrences inside strings count too.
    if sum(map(body.count, (b",", b"[", b"{"))) > _MAX_VALUES:
        raise ValueError(f"it has more than {_MAX_VALUES} values")
    try:
        value = json.loads(
            body.decode("utf-8"), parse_int=_parse_int, parse_float=_parse_float, parse_constant=_parse_float
        )
    except RecursionError:
        raise ValueError(f"it is nested more than {MAX_DEPTH} levels deep") from None
    level: list[t.Any] = [value]
    for _depth in range(MAX_DEPTH + 1):
        inner: list[t.Any] = []
        for item in level:
            if isinstance(item, str):
                if not item.isascii():
                    item.encode("utf-8")  # a lone surrogate, as in "\ud800", cannot be printed
            elif isinstance(item, dict):
                inner += item
                inner += item.values()
            elif isinstance(item, list):
                inner += item
        if not inner:
            return value
        level = inner
    raise ValueError(f"it is nested more than {MAX_DEPTH} levels deep")


def _parse_int(digits: str) -> int:
    if len(digits) > _MAX_DIGITS:
        raise ValueError(f"it has a number of {len(digits)} digits")
    return int(digits)


def _parse_float(digits: str) -> float:
    value = float(digits)
    if not math.isfinite(value):
        raise ValueError(f"{digits[:_MAX_DIGITS]} is not a valid number")
    return value
