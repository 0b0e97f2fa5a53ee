# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a leadership transfer has cost."""

from __future__ import annotations

import typing as t


class TransferTimes(t.TypedDict):
    """``client_wait_s``: 0 without a drain. ``is_held``: whether a proxy held the clients, or they were refused."""

    downtime_s: float
    client_wait_s: float
    is_held: bool
