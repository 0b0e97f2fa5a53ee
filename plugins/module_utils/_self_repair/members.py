# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read all members from their metrics, and decide whether the cluster can spare one of them for a moment."""

from __future__ import annotations

import re
import typing as t
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor

from .._election.successor_rule import ClosedPort, SuccessorRule
from .._node.http_client import HttpError, request
from .._node.lag import max_lag
from .._node.quorum import quorum
from .._proxy.service_probe import OUTAGE_S
from .._system.host_port import join_address
from .config import RepairConfig
from .request import UNSERVED

Metrics = Mapping[str, int]
"""A member's metrics with whole numbers, by their names without the prefix. Empty if it has not responded."""

_TIMEOUT_S = 3.0
_MAX_BYTES = 1 << 16
_SAMPLE = re.compile(r"^evnode_ha_(\w+)(?:\{.*\})? (\d{1,20})$", re.MULTILINE)
_CLOSED_PORT = re.compile(
    r'^evnode_ha_port_reachable\{.*peer="(.*)",port="(\d{1,5})",purpose="(\w+)"\} 0$', re.MULTILINE
)
_UNANSWERED = "clients_unanswered_seconds"
_ENTRIES_PER_BLOCK = 3
_REQUIRED = ("height", "raft_index", "raft_term", "leader")


class ClusterView(t.NamedTuple):
    """The metrics of each member, by name."""

    members: Mapping[str, Metrics]
    closed: t.Sequence[ClosedPort] = ()

    @property
    def height(self) -> int:
        return self._highest("height")

    @property
    def term(self) -> int:
        return self._highest("raft_term")

    @property
    def unserved_s(self) -> int:
        """For how long the leader's clients, or those of all followers, have got no answer."""
        leaders = [metrics.get(_UNANSWERED, 0) for metrics in self.members.values() if metrics.get("leader")]
        followers = [metrics.get(_UNANSWERED, 0) for metrics in self.members.values() if not metrics.get("leader")]
        return max([*leaders, min(followers, default=0)])

    def may_stop(self, config: RepairConfig, cause: str | None) -> bool:
        """Return whether it is this member's turn.

        Clients cannot wait for one, and a lazy chain without clients has hardly any blocks. So all turns end halfway
        to the leader's transfer, which leaves the last stop as much time to become visible as a whole turn.
        """
        if cause != UNSERVED:
            return self.unserved_s < OUTAGE_S / 2 and config.turns.may_stop(self.height)
        # A member without this metric keeps taking its turns.
        return self.unserved_s >= OUTAGE_S and all(_UNANSWERED in metrics for metrics in self.members.values())

    def find_successor_problem(self, leader: str, name: str, cause: str | None) -> str | None:
        """Return why a member must not take over, provided that all are in sync."""
        unserving = [each for each, metrics in self.members.items() if metrics.get("can_serve_clients") == 0]
        reasons = dict.fromkeys(unserving, "its proxy or its application does not answer")
        rule = SuccessorRule(leader, list(self.members), quorum(len(self.members)), self.closed, reasons)
        if cause == UNSERVED and (closed := rule.list_closed_at(name)):
            return str(closed[0])
        return rule.find_problem(name)

    def find_reason_to_wait(self, config: RepairConfig, cause: str | None = None) -> str | None:
        """Return why no member may stop now, None if all are in sync with one leader."""
        lag = max_lag(config.profile["block_time_s"])
        for name, metrics in self.members.items():
            if not metrics:
                return f"the watch service of {name} does not respond on port {config.watch_port}"
            if metrics.get("maintenance"):
                return f"{name} is in maintenance, or the chain is being halted"
            # The leader's silent execution client can be the very problem.
            is_client_down = metrics.get("client_up") == 0 and (name, cause) != (config.name, UNSERVED)
            if not all(key in metrics for key in _REQUIRED) or is_client_down:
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
    def read(member: Mapping[str, str]) -> str:
        url = f"http://{join_address(member['address'], config.watch_port)}/metrics"
        try:
            return request(url, timeout=_TIMEOUT_S, max_bytes=_MAX_BYTES).body.decode("utf-8", "replace")
        except HttpError:
            return ""

    with ThreadPoolExecutor(len(config.members)) as pool:
        return parse_cluster(dict(zip((member["name"] for member in config.members), pool.map(read, config.members))))


def parse_cluster(texts: Mapping[str, str]) -> ClusterView:
    return ClusterView(
        {name: {key: int(value) for key, value in _SAMPLE.findall(text)} for name, text in texts.items()},
        [
            ClosedPort(name, peer, int(port), purpose)
            for name, text in texts.items()
            for peer, port, purpose in _CLOSED_PORT.findall(text)
        ],
    )
