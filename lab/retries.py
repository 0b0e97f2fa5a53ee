# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Repeat a step of a test, and report each repetition: a silent retry can hide a fault."""

from __future__ import annotations

import re
import warnings
from collections.abc import Iterator


class RetryWarning(UserWarning):
    """pytest prints it even if the test passes."""


def count_attempts(what: str, limit: int) -> Iterator[int]:
    """Yield 1 to `limit`, with a warning before each number but the first. Leave the loop when the step has worked."""
    for attempt in range(1, limit + 1):
        if attempt > 1:
            warnings.warn(f"{what}: attempt {attempt} of {limit}", RetryWarning, stacklevel=2)
        yield attempt


def find_retries(output: str) -> list[str]:
    """Return the retries in the output of pytest, each with its file and line."""
    found = re.findall(rf"([\w.]+:\d+): {RetryWarning.__name__}: (.+)", output)
    return [f"{place}: {message}" for place, message in found]
