# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out that clients get no answer while this member leads, and ask the repair unit for a leadership transfer."""

from __future__ import annotations

import logging

from .._node.rpc import NodeClient, is_leader
from .._proxy.client_proxy import read_proxy
from .._proxy.service_probe import OUTAGE_S, SLOW_S
from .._system.wait import SYSTEM_CLOCK, Clock
from .backoff import read_backoff
from .config import RepairConfig
from .members import ClusterView, read_cluster
from .position import is_member
from .repair_monitor import CALM_S
from .request import UNSERVED, send_request

POLL_INTERVAL_S = 10.0
_PROVEN_AFTER_S = 120.0
"""If a leader still serves its clients this long after a transfer, a later outage is a new fault."""
_REQUEST_INTERVAL_S = 30.0

logger = logging.getLogger(__name__)


class ServiceMonitor:
    """Call ``poll`` every ``POLL_INTERVAL_S`` seconds."""

    def __init__(self, config: RepairConfig, node: NodeClient, clock: Clock = SYSTEM_CLOCK) -> None:
        self._config, self._node, self._clock, self._unit = config, node, clock, config.member.unit
        self._term, self._is_proven = 0, False
        self._elected_at = self._calm_since = self._paused_until = 0.0
        self._logged: str | None = None

    def poll(self) -> None:
        if not (read_proxy(self._unit) and is_member(self._unit) and is_leader(self._node)):
            return
        view, now = read_cluster(self._config), self._clock.monotonic()
        if view.term and view.term != self._term:
            self._term, self._is_proven, self._elected_at, self._calm_since = view.term, False, now, now
        reason = view.find_reason_to_wait(self._config, UNSERVED)
        if reason:
            self._calm_since = now
        elif view.unserved_s < SLOW_S and now - self._elected_at >= _PROVEN_AFTER_S:
            self._is_proven = True
        # Until their next request, the members still count the outage of the previous leader.
        if now - self._elected_at < CALM_S or view.unserved_s < OUTAGE_S:
            self._logged = None
        elif reason:
            self._log(reason)
        elif view.may_stop(self._config, UNSERVED) and now >= max(self._calm_since + CALM_S, self._paused_until):
            self._request_transfer(view, now)

    def _request_transfer(self, view: ClusterView, now: float) -> None:
        own = self._config.name
        others = {name: metrics for name, metrics in view.members.items() if name != own}
        problems = {name: view.find_successor_problem(own, name, UNSERVED) for name in others}
        if not self._is_proven and any(each.get("client_transfer_term") == view.term for each in others.values()):
            self._log("the previous leader had the same problem")
        elif not read_backoff(self._unit).allows(now):
            self._log("its last repair was too recent")
        elif all(problems.values()):
            self._log("; ".join(map(str, problems.values())))
        elif problem := self._config.find_start_problem():
            self._log(problem)
        else:
            successor = max(
                (name for name in others if not problems[name]),
                key=lambda name: (others[name].get("da_node_usable", 0), others[name].get("da_included_height", 0)),
            )
            self._paused_until = now + _REQUEST_INTERVAL_S
            send_request(self._unit, None, UNSERVED, successor)

    def _log(self, reason: str) -> None:
        if reason != self._logged:
            logger.error(
                "ALERT: Clients have got no answer for %g s, but this member remains the leader: %s.", OUTAGE_S, reason
            )
        self._logged = reason
