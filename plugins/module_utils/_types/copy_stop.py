# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The terms on which the source of a copy or a backup is stopped. The controller sets them for that host."""

from __future__ import annotations

import math
import typing as t

SLOW_DISK_BYTES_PER_S = 100e6
"""The speed of a local copy, if it was not measured."""
MAX_STOP_S = 86400


def default_limit_s(*, has_client: bool) -> int:
    return 180 if has_client else 60  # an execution client is slow to close its database


class StopPolicy(t.NamedTuple):
    limit: int
    """After this many seconds, a timer on the host starts the node again."""
    causes_downtime: bool = True
    """Whether no block can be produced without this node."""
    block_interval_s: float = 1.0
    run: str | None = None
    """For a cluster member, the run that has to hold the run lock when the stop begins."""
    begin_by: float | None = None
    """The latest time for the stop on this host's monotonic clock, if it relies on the drain of another member."""

    def allows(self, copy_s: float) -> bool:
        """Half of the limit is kept for the shutdown of node and client, and for a disk that has become slower."""
        return copy_s <= self.limit / 2

    def describe_remedy(self, copy_s: float) -> str:
        limit = min(60 * math.ceil(3 * copy_s / 60), MAX_STOP_S)
        if self.causes_downtime:
            return (
                "No block is produced while this node is stopped. To accept that downtime, pass "
                f"-e evnode_copy_accept_downtime={limit}."
            )
        return f"Block production continues without this node. To allow the stop, set evnode_copy_max_stop: {limit}."
