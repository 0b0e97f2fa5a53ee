# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a node's batching settings mean for the time until a block is submitted to the DA layer."""

from __future__ import annotations

import contextlib
from collections.abc import Mapping

from ...module_utils._node.da_progress import MIN_SUBMIT_TIMEOUT_S
from .effective import SettingError, seconds


def submit_timeout_s(settings: Mapping[str, object]) -> float | None:
    """Return how long a block may wait for its submission, None if ev-node's settings put no limit on that."""
    if settings.get("da.batching_strategy") == "size":
        return None
    timeout_s = MIN_SUBMIT_TIMEOUT_S
    for key, factor in (("da.block_time", 10), ("da.batch_max_delay", 3)):
        with contextlib.suppress(SettingError):
            timeout_s = max(timeout_s, factor * seconds(settings.get(key), key))
    return timeout_s
