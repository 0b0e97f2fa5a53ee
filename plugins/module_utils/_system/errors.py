# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The base class of the errors that modules report, and helpers for their messages."""

from __future__ import annotations

import sys

MIN_PYTHON = (3, 9)


class HaError(Exception):
    """An error for the operator. Its message states what was expected, what was found and what to do.

    Each package subclasses it. Only a module's ``main`` turns it into ``fail_json``.
    """

    @property
    def message(self) -> str:
        return str(self)


def python_problem(version: tuple[int, ...] = sys.version_info[:3]) -> str | None:
    """Return why this Python cannot run the collection's modules, or None if it can."""
    if version[:2] >= MIN_PYTHON:
        return None
    minimum, current = (".".join(map(str, numbers)) for numbers in (MIN_PYTHON, version))
    return f"Expected Python {minimum} or newer, found Python {current}"


def printable(text: str, max_length: int = 300) -> str:
    """Sanitize untrusted text for a message: one line, no control characters, truncated to ``max_length``."""
    line = "".join(char if char.isprintable() else " " for char in text.strip()[: max_length + 1])
    return line if len(line) <= max_length else f"{line[:max_length]}…"
