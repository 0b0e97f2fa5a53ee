# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The collection's lines in a Compose file or a .env file: one marked block, which leaves all other bytes alone.

In a Compose file, the block is a YAML document of its own, which Compose merges into the earlier ones like an override
file. So the operator's YAML is neither parsed nor rewritten.
"""

from __future__ import annotations

import re

from .._system.errors import HaError

_BEGIN, _END = "# BEGIN evnode.sequencer_ha", "# END evnode.sequencer_ha"
_NOTICE = "The undo of adopt removes this block. Add nothing after it."
_BLOCK = re.compile(
    rf"(?P<gap>\n)?^{re.escape(_BEGIN)}\b[^\n]*\n(?P<body>.*?)^{re.escape(_END)}[ \t]*(?:\r?\n|\Z)",
    re.MULTILINE | re.DOTALL,
)


def read_block(text: str | None) -> str:
    """Return the lines between the markers, an empty string if there are none."""
    found = _find(text or "")
    return found["body"].replace("\r\n", "\n") if found else ""


def replace_block(text: str | None, body: str) -> str | None:
    """Return a file with this block, or without one if ``body`` is empty. None stands for no file.

    A line break precedes the block in any file that existed. That is how its removal restores the same bytes, also for
    a file that is empty or lacks its last line break.
    """
    block = f"{_BEGIN}: {_NOTICE}\n{body}{_END}\n" if body else ""
    found = _find(text or "")
    if text is None:
        return block or None
    if found is None:
        return f"{text}\n{block}" if block else text
    before, gap, after = text[: found.start()], found["gap"] or "", text[found.end() :]
    if gap and found[0].endswith("\r\n"):  # an editor has converted the whole file
        before, gap = before.removesuffix("\r"), "\r\n"
    if block:
        return f"{before}{gap[-1:]}{block}{after}"
    if not gap and not after:
        return None
    return f"{before}{gap if after and not before.endswith(gap) else ''}{after}"


def set_variables(body: str, variables: dict[str, str]) -> str:
    """Return the block of a .env file with these variables, whose values must be printable."""
    kept = [line for line in body.splitlines() if line.partition("=")[0] not in variables]
    escaped = {name: re.sub(r'[\\"$]', r"\\\g<0>", value) for name, value in variables.items()}
    return "".join(f"{line}\n" for line in (*kept, *(f'{name}="{value}"' for name, value in escaped.items())))


def _find(text: str) -> re.Match[str] | None:
    found = _BLOCK.search(text)
    if (text.count(_BEGIN), text.count(_END)) != ((1, 1) if found else (0, 0)):
        raise HaError(f"it must have exactly one line '{_BEGIN}', and a later one '{_END}'. Restore them")
    return found
