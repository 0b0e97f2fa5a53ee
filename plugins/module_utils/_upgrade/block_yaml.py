# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read an evnode.yaml of a host that has no record of its settings yet.

The collection has generated these files in block style. An editor may have added comments, or changed the line ends,
the indentation, the quotes or the order. The next run that writes the configuration replaces the result with what the
controller's parser reads.
"""

from __future__ import annotations

import contextlib
import json
import re

_SETTING = re.compile(r"( *)([\w.]+) *:(?: +(.*))?")
_ITEM = re.compile(r" *- +(.*)")
_SINGLE_QUOTED = re.compile(r"'((?:[^']|'')*)'")


def read_settings(content: bytes) -> dict[str, object]:
    """Return the strings and the lists of strings, by their dotted keys. A value in any other syntax is left out."""
    settings: dict[str, object] = {}
    sections: list[tuple[int, str]] = []
    items: list[str] = []
    for line in map(str.rstrip, content.decode("utf-8-sig", "replace").split("\n")):
        with contextlib.suppress(ValueError):
            if setting := _SETTING.fullmatch(line):
                indent, value, items = len(setting[1]), setting[3] or "#", []
                sections = [*(section for section in sections if section[0] < indent), (indent, setting[2].lower())]
                key = ".".join(name for _indent, name in sections)
                settings[key] = items if value.startswith("#") else _read_value(value)
            elif item := _ITEM.fullmatch(line):
                items.append(_read_scalar(item[1]))
    return settings


def _read_value(text: str) -> str | list[str]:
    if not text.startswith("["):
        return _read_scalar(text)
    return [_read_scalar(item) for item in map(str.strip, text[1:].partition("]")[0].split(",")) if item]


def _read_scalar(text: str) -> str:
    if text.startswith('"'):
        return str(json.JSONDecoder().raw_decode(text)[0])
    if quoted := _SINGLE_QUOTED.match(text):
        return quoted[1].replace("''", "'")
    if text[0] in "'[{|>&*!":
        raise ValueError("unsupported YAML syntax")
    text = text.partition(" #")[0].rstrip()
    return "" if text in ("null", "~") else text
