# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read all members from their metrics, and decide whether the cluster can spare one of them for a moment."""

from __future__ import annotations

import re
import typing as t
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor

from .._node.http_client import HttpError, request
from .._node.lag import max_lag
from .._system.host_port import join_address
from .config import RepairConfig

Metrics = Mapping[str, int]
"""A member's metrics with whole numbers, by their names without the prefix. Empty if it has not responded."""

_TIMEOUT_S = 3.0
_MAX_BYTES = 1 << 16
_SAMPLE = re.compile(r"^evnode_ha_(\w+)(?:\{.*\})? (\d{1,20})$", re.MULTILINE)
_ENTRIES_PER_BLOCK = 3
_REQUIRED = ("height", "raft_index", "raft_term", "leader")


class ClusterView(t.NamedTuple):
    """The metrics of each member, by name."""

    members: Mapping[str, Metrics]

    @property
    def height(self) -> int:
        return self._highest("height")

    @property
    def term(self) -> int:
        return self._highest("raft_term")

    def find_reason_to_wait(self, config: RepairConfig) -> str | None:
        """Return why no member may stop now, None if all are in sync with one leader."""
        lag = max_lag(config.profile["block_time_s"])
        for name, metrics in self.members.items():
            if not metrics:
                return f"the watch service of {name} does not respond on port {config.watch_port}"
            if metrics.get("maintenance"):
                return f"{name} is in maintenance, or the chain is being halted"
            if not all(key in metrics for key in _REQUIRED) or metrics.get("client_up") == 0:
                return f"{name} is down"
            height = min(metrics["height"], metrics.get("client_height", metrics["height"]))
            missing_entries = self._highest("raft_index") - metrics["raft_index"]
            if height < self.height - lag or missing_entries > _ENTRIES_PER_BLOCK * lag:
                return f"{name} is not in sync"
            if metrics.get("repair_slot_blocks") not in (None, config.turns.slot_blocks):
                return f"{name} has another block time, so its turns would overlap with this member's"
        leaders = sum(metrics["leader"] for metrics in self.members.values())
        if leaders != 1 or any(metrics["raft_term"] != self.term for metrics in self.members.values()):
            return "an election is in progress"
        return None

    def _highest(self, key: str) -> int:
        return max(metrics.get(key, 0) for metrics in self.members.values())


def read_cluster(config: RepairConfig) -> ClusterView:
    def read(member: Mapping[str, str]) -> Metrics:
        url = f"http://{join_address(member['address'], config.watch_port)}/metrics"
        try:
            text = request(url, timeout=_TIMEOUT_S, max_bytes=_MAX_BYTES).body.decode("utf-8", "replace")
        except HttpError:
            return {}
        return {name: int(value) for name, value in _SAMPLE.findall(text)}

    with ThreadPoolExecutor(len(config.members)) as pool:
        return ClusterView(dict(zip((member["name"] for member in config.members), pool.map(read, config.members))))
