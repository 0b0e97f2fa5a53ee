# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The maximum round-trip time (RTT) between members. Preflight, the plan and the Raft timeouts all use this figure."""

from __future__ import annotations

import typing as t

if t.TYPE_CHECKING:
    from collections.abc import Iterable

    from .host_facts import RttMeasurement


def max_rtt_ms(measurements: Iterable[RttMeasurement], default: float = 0.0) -> float:
    """Return the largest RTT that ``rtt_info`` measured, or ``default`` if no peer answered."""
    samples = (measurement["max_ms"] for measurement in measurements)
    return max((float(sample) for sample in samples if sample is not None), default=default)
