# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out that this member is cut off from the cluster, although small requests still reach the leader.

Neither check can fail on all members. The first needs a quorum that is ahead, and the leader skips the second.
"""

from __future__ import annotations

import contextlib
import logging
import math

from .._node.http_client import HttpError, request
from .._node.quorum import quorum
from .._node.raft_probe import RaftProbeError, RaftTimeoutError, check_running, query_member
from .._proxy.client_proxy import read_current_proxy
from .._proxy.proxy_probe import read_leader_checks
from .._proxy.service_probe import PADDING, SLOW_S
from .._system.errors import HaError
from .._system.host_port import host_of, join_address
from .._system.wait import SYSTEM_CLOCK, Clock
from .._types.mode import Mode
from .config import WatchConfig
from .leader import read_mode

POLL_INTERVAL_S = 2.0
INDEX_ROUTE, LARGE_ROUTE = "/raft-index", "/large-response"
LARGE_RESPONSE = "".join(PADDING.values()) + "\n"
_TIMEOUT_S = 2.0
_MAX_BYTES = 1 << 16
_MAX_AGE_S = 30.0
"""An older result counts as missing."""

logger = logging.getLogger(__name__)


class _Fault:
    """A condition that counts once it has lasted. One thread updates it, and any may read it."""

    def __init__(self, alert: str, recovery: str, clock: Clock) -> None:
        self._alert, self._recovery, self._clock = alert, recovery, clock
        self._since = math.inf
        self._updated_at = -math.inf
        self._has_lasted = False

    @property
    def is_active(self) -> bool:
        return self._has_lasted and self._clock.monotonic() - self._updated_at < _MAX_AGE_S

    def update(self, *, is_present: bool, timeout_s: float = SLOW_S) -> None:
        now = self._updated_at = self._clock.monotonic()
        self._since = min(self._since, now) if is_present else math.inf
        has_lasted = now - self._since >= timeout_s
        if has_lasted and not self._has_lasted:
            logger.error("ALERT: %s", self._alert)
        elif self._has_lasted and not has_lasted:
            logger.info("%s", self._recovery)
        self._has_lasted = has_lasted


class LinkProbe:
    """Call ``poll_log`` and ``poll_path`` every ``POLL_INTERVAL_S`` seconds. Any thread may use the rest."""

    def __init__(self, config: WatchConfig, clock: Clock = SYSTEM_CLOCK) -> None:
        self._config = config
        self._index: int | None = None
        self._log_fault = _Fault(
            "This member no longer receives the Raft log, so its health check fails. Run the status playbook to find "
            "the cause.",
            "This member's Raft log no longer fails its health check.",
            clock,
        )
        self._path_fault = _Fault(
            "Large packets between this member and the leader are lost, so this member's health check fails. Check the "
            "path MTU, and allow ICMP 'fragmentation needed'.",
            "The path to the leader no longer fails this member's health check.",
            clock,
        )

    @property
    def misses_log(self) -> bool:
        return self._log_fault.is_active

    @property
    def is_cut_off(self) -> bool:
        return self._log_fault.is_active or self._path_fault.is_active

    def render_index(self) -> tuple[int, str]:
        """Respond with this member's last Raft index, for members that cannot reach its Raft port."""
        index = self._index
        return (503, "not known\n") if index is None else (200, f"{index}\n")

    def poll_log(self) -> None:
        """Check whether this member's Raft log has stopped growing, while that of a quorum is longer."""
        previous, self._index = self._index, self._read_own_index()
        index = self._index
        is_behind = index is not None and index == previous and self._is_quorum_ahead(index)
        self._log_fault.update(is_present=is_behind, timeout_s=max(SLOW_S, self._config.max_write_s))

    def poll_path(self) -> None:
        """Exchange large packets with the leader, whose small responses the proxy has just seen."""
        address = self._find_other_leader()
        self._path_fault.update(is_present=address is not None and self._loses_large_packets(address))

    def _read_own_index(self) -> int | None:
        """Return None unless the node is running as a member. The proxy of a stopped node still serves its clients."""
        if read_mode(self._config) != Mode.RAFT:
            return None
        try:
            check_running(self._config.raft_address, timeout=_TIMEOUT_S)
        except RaftProbeError:
            return None
        try:
            return query_member(self._config.raft_address, timeout=SLOW_S).last_index
        except RaftTimeoutError:
            return self._index  # its disk hangs
        except RaftProbeError:
            return None

    def _is_quorum_ahead(self, index: int) -> bool:
        ahead = [address for address in self._config.others.values() if self._read_index(host_of(address)) > index]
        return len(ahead) >= quorum(len(self._config.others) + 1)

    def _read_index(self, host: str) -> int:
        with contextlib.suppress(HttpError, ValueError):
            reply = request(self._url(host, INDEX_ROUTE), timeout=_TIMEOUT_S, max_bytes=_MAX_BYTES)
            if reply.status == 200:
                return int(reply.body)
        return 0

    def _find_other_leader(self) -> str | None:
        proxy = read_current_proxy(self._config.unit)
        if not proxy:
            return None
        with contextlib.suppress(HaError):
            addresses = [proxy.members[name] for name in read_leader_checks(self._config.unit, proxy).leaders]
            if addresses and proxy.address not in addresses:
                return addresses[0]
        return None

    def _loses_large_packets(self, host: str) -> bool:
        try:
            request(self._url(host, LARGE_ROUTE), headers=PADDING, timeout=_TIMEOUT_S, max_bytes=_MAX_BYTES)
        except HttpError as exc:
            return exc.kind == "timeout"
        return False

    def _url(self, host: str, route: str) -> str:
        return f"http://{join_address(host, self._config.port)}{route}"
