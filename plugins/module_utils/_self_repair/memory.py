# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide from the node's growth whether it needs a restart before it runs out of memory."""

from __future__ import annotations

import collections
import logging
import math
import typing as t

from .._da.da_gap import read_uptime_s
from .._member.node_memory import NodeMemory, read_node_memory
from .config import RepairConfig

_SAMPLE_INTERVAL_S = 10.0
_SETTLED_AFTER_S = 120.0
"""What a node uses this long after its start counts as the size to which a restart would bring it back."""
_MIN_FREED_SHARE = 0.2
_CAPACITY_WINDOW_S = 3600.0
"""The highest capacity in this time counts, so that another process does not make a small node look large."""
_BURST_S = 60.0
"""The lowest use in this time counts, because a restart does not help against a burst that ends by itself."""

logger = logging.getLogger(__name__)


class _Sample(t.NamedTuple):
    at: float
    used: int
    available: int


class MemoryTrend:
    """The memory of the node's current process."""

    def __init__(self, config: RepairConfig) -> None:
        self._unit = config.member.unit
        # One restart can cost the next member its turn, so each member may need a round of its own.
        self._lead_time_s = (len(config.members) + 1) * config.turns.round_blocks * config.member.block_time_s
        self._samples: collections.deque[_Sample] = collections.deque()
        self._sampled_at = -math.inf
        self._uptime_s = math.inf
        self._settled_size = math.inf
        self._needs_restart = False
        self._has_logged = False

    def needs_restart(self, now: float) -> bool:
        """Return whether the node will soon run out of memory, and a restart would prevent that."""
        if now - self._sampled_at >= _SAMPLE_INTERVAL_S:
            self._sampled_at = now
            self._needs_restart = self._assess(now)
        return self._needs_restart

    def _assess(self, now: float) -> bool:
        memory = read_node_memory(self._unit)
        if memory.anonymous is None or memory.available is None:
            return False
        sample = _Sample(now, memory.anonymous, memory.available)
        self._record(sample, read_uptime_s(self._unit))
        if not self._samples:
            return False
        used = min(each.used for each in self._samples if each.at >= now - _BURST_S)
        lasting = NodeMemory(used, sample.used + sample.available - used)
        rate = self._measure_rate(now, used)
        if not lasting.is_low(rate * self._lead_time_s):
            return False
        # The settled size already contains the growth of the first minutes.
        freed = int(used - max(self._settled_size - rate * _SETTLED_AFTER_S, 0))
        capacity = max(min(each.used, used) + each.available for each in self._samples)
        if freed >= _MIN_FREED_SHARE * capacity:
            return True
        if memory.is_low() and not self._has_logged and self._uptime_s > _SETTLED_AFTER_S + self._lead_time_s:
            self._has_logged = True
            logger.error(
                "ALERT: The node can get only %d MiB more memory. It is not restarted, because that would free only "
                "%d MiB. Add memory, or find the process that uses it.",
                sample.available >> 20,
                freed >> 20,
            )
        return False

    def _record(self, sample: _Sample, uptime_s: float) -> None:
        if uptime_s < self._uptime_s:
            self._samples.clear()
            self._has_logged = False
            # If the start of this process was missed, only a restart shows how much it frees.
            self._settled_size = 0 if uptime_s > 2 * _SETTLED_AFTER_S else math.inf
        self._uptime_s = uptime_s
        if uptime_s < _SETTLED_AFTER_S:
            return
        self._settled_size = min(self._settled_size, sample.used)
        self._samples.append(sample)
        while self._samples[0].at < sample.at - _CAPACITY_WINDOW_S:
            self._samples.popleft()

    def _measure_rate(self, now: float, used: int) -> float:
        """Return the recent growth in bytes per second."""
        earlier = next(each for each in self._samples if each.at >= now - self._lead_time_s)
        # Go's heap grows in steps, and is collected at least every two minutes.
        span_s = max(now - earlier.at - _BURST_S, _SETTLED_AFTER_S)
        return max(used - earlier.used, 0) / span_s
