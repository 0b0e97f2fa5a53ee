# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Report the members whose nodes wait for slow flushes."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from ...module_utils._types.profile import Profile
from ...module_utils._types.status import Status
from .._config.timings import ELECTION, max_flush_s
from .._findings.finding import DEGRADED, NOTICE, Finding
from .._run.run import Run
from .._run.running_nodes import block_time_of, profiles_of
from . import catalog


def find_slow_voters(statuses: Mapping[str, Status], profiles: Mapping[str, Profile]) -> dict[str, float]:
    """Return the members whose votes can arrive too late, with the duration of their flushes."""
    return {
        name: status["flush_s"]
        for name, status in statuses.items()
        if name in profiles and status.get("flush_s", 0) > max_flush_s(profiles[name]["raft_timings"].get(ELECTION))
    }


def slow_disk_reasons(_run: Run, statuses: Mapping[str, Status], _producer: str | None) -> Iterator[Finding]:
    slow_voters = find_slow_voters(statuses, profiles_of(statuses))
    for name, status in statuses.items():
        if flush_s := status.get("flush_s"):
            block_time_s = block_time_of(status.get("profile"))
            if name in slow_voters:
                effect, severity = "delays blocks, and is too long for a vote after a leader's failure", DEGRADED
            elif flush_s > block_time_s:
                effect, severity = f"is longer than the block time of {block_time_s:g} s", DEGRADED
            else:
                effect, severity = "delays blocks and failovers", NOTICE
            message = f"Its disk is slow: a flush takes at least {flush_s:g} s, which {effect}."
            yield catalog.SLOW_DISK(name, message, severity=severity)
