# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Measure for how long this member's clients have got no answer, with a background request through its proxy."""

from __future__ import annotations

import concurrent.futures
import contextlib
import dataclasses
import logging
import math

from .._drain.drain_mark import is_drained
from .._member.maintenance import is_kept_stopped
from .._node.http_client import request
from .._proxy.client_proxy import Proxy, read_current_proxy
from .._proxy.proxy_probe import read_leader_checks
from .._proxy.service_probe import OUTAGE_S, is_answered
from .._system.errors import HaError
from .._system.host_port import join_address
from .._system.socket_priority import LIKE_A_CLIENT
from .._system.wait import SYSTEM_CLOCK, Clock

POLL_INTERVAL_S = 1.0
DRAINED_ROUTE = "/drained"
_REQUEST_INTERVAL_S, _OVERLAP_INTERVAL_S = 5.0, 10.0
"""A request that hangs must not hide a recovery, so another one follows after the second interval."""
_MAX_POLL_S = 10.0
"""An older result counts as missing. A suspended host also adds no more than this."""
_MAX_REQUESTS = 64

logger = logging.getLogger(__name__)


@dataclasses.dataclass
class _Port:
    requests: list[concurrent.futures.Future[bool]] = dataclasses.field(default_factory=list)
    active_at: float = -math.inf
    """The time of the last request or answer."""
    is_waiting: bool = False
    unanswered_s: float = 0.0


class ClientProbe:
    """Call ``poll`` every ``POLL_INTERVAL_S`` seconds, and ``read_unanswered_s`` from any thread."""

    def __init__(self, unit: str, clock: Clock = SYSTEM_CLOCK, pool: concurrent.futures.Executor | None = None) -> None:
        self._unit, self._clock = unit, clock
        self._pool = pool or concurrent.futures.ThreadPoolExecutor(_MAX_REQUESTS)
        self._ports: dict[int, _Port] = {}
        self._polled_at = -math.inf

    def read_unanswered_s(self) -> dict[int, float]:
        """Return the time without an answer for each port that has a result."""
        if self._clock.monotonic() - self._polled_at > _MAX_POLL_S:
            return {}
        return {number: port.unanswered_s for number, port in self._ports.items()}

    def poll(self) -> None:
        proxy, now = read_current_proxy(self._unit), self._clock.monotonic()
        if not proxy:
            self._ports = {}
            return
        self._ports = {number: self._ports.get(number) or _Port() for number in proxy.ports}
        for number, port in self._ports.items():
            _collect_answers(number, port, now)
        waiting = {number: port for number, port in self._ports.items() if port.is_waiting}
        if waiting and not self._is_hold_planned(proxy):
            for number, port in waiting.items():
                _add_wait(number, port, min(now - self._polled_at, _MAX_POLL_S))
        for number, port in self._ports.items():
            if now - port.active_at >= (_OVERLAP_INTERVAL_S if port.requests else _REQUEST_INTERVAL_S):
                port.requests.append(self._pool.submit(is_answered, proxy, number, LIKE_A_CLIENT, OUTAGE_S))
                port.active_at, port.is_waiting = now, True
        self._polled_at = now

    def _is_hold_planned(self, proxy: Proxy) -> bool:
        if is_drained(self._unit):
            return True
        with contextlib.suppress(HaError):
            leaders = read_leader_checks(self._unit, proxy).leaders
            if not leaders:
                return is_kept_stopped(self._unit)
            url = f"http://{join_address(proxy.members[leaders[0]], proxy.watch_port)}{DRAINED_ROUTE}"
            return request(url, timeout=1.0, max_bytes=1 << 16).status == 200
        return False


def _collect_answers(number: int, port: _Port, now: float) -> None:
    done = [each for each in port.requests if each.done()]
    port.requests = [each for each in port.requests if each not in done]
    if not any(each.result() for each in done):
        return
    if port.unanswered_s >= OUTAGE_S:
        logger.info("Clients of TCP port %d get answers again.", number)
    port.requests, port.active_at, port.is_waiting, port.unanswered_s = [], now, False, 0.0


def _add_wait(number: int, port: _Port, seconds: float) -> None:
    if port.unanswered_s < OUTAGE_S <= port.unanswered_s + seconds:
        logger.error(
            "ALERT: Clients of TCP port %d have got no answer for %g s. Run the status playbook to find the cause.",
            number,
            OUTAGE_S,
        )
    port.unanswered_s += seconds
