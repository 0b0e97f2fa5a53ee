# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the state of the host's clock."""

from __future__ import annotations

import ctypes

_MAX_CLOCK_ERROR_US = 16_000_000


def is_clock_synchronized() -> bool | None:
    """Return whether the kernel's clock is synchronized by NTP or PTP; None if the kernel cannot be queried.

    timedatectl reports the same, but starts a service that leaves directories behind.
    """
    timex = (ctypes.c_long * 64)()  # struct timex; its fourth word is maxerror, in microseconds
    try:
        state = ctypes.CDLL(None, use_errno=True).adjtimex(timex)
    except (OSError, AttributeError):
        return None
    return None if state < 0 else timex[3] < _MAX_CLOCK_ERROR_US
