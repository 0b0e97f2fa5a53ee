# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Track whether this member's execution client can serve requests. A client that is behind hands out used nonces."""

from __future__ import annotations

import contextlib
import logging
import math

from .._drain.drain_mark import is_drained
from .._node.execution import DownError, ExecutionClient, ExecutionError, RefusedError
from .._node.http_client import request
from .._node.lag import max_lag
from .._node.rpc import NodeClient
from .._proxy.client_proxy import HEAD_ROUTE, read_proxy
from .._system.errors import HaError
from .._system.host_port import join_address
from .._system.wait import SYSTEM_CLOCK, Clock
from .config import WatchConfig

POLL_INTERVAL_S, LEADER_POLL_INTERVAL_S = 0.25, 2.0
UNUSABLE_S = 15.0
"""After this time without a usable answer from the client, the proxies may end their connections to it."""
RESTART_GRACE_S = 30.0
"""For how long the client's head counts as current, so that its node can restart."""
_FIRST_BLOCK_TIMEOUT_S = 10.0
"""For how long a restarted client waits for its running node's next block, which an idle lazy chain does not have."""
_SLOW_S = 2.0
_RPC_TIMEOUT_S = 0.5

logger = logging.getLogger(__name__)


class ClientHead:
    """Call ``poll`` and ``poll_leader`` at their intervals. Any thread may use the other members of this class."""

    def __init__(self, config: WatchConfig, clock: Clock = SYSTEM_CLOCK) -> None:
        self._config, self._clock = config, clock
        self._node = NodeClient(config.rpc_address, timeout=_RPC_TIMEOUT_S)
        self._stored = self._leader_height = 0
        self._usable_at = self._started_at = clock.monotonic()
        self._current_at = -math.inf
        self._down_at_height: int | None = None
        """The node's height when the client was last down, until the node has the next block."""
        self._incomplete_at = -math.inf
        self._is_stored = False
        self.height: int | None = None
        """The last height that the client has reported."""
        self.is_behind = False
        """Whether the client may lack a block or a transaction that its node has. That includes one that is down."""

    def poll(self) -> None:
        # The node first: it stores a block only after its client has executed it.
        stored = self._read_stored_height()
        if stored is not None:
            self._stored = stored
        try:
            height = self._read_client_height()
        except (DownError, RefusedError) as exc:
            # A client that has never answered this service may still answer its node.
            if self.height is not None:
                self._down_at_height, self._incomplete_at = self._stored, self._clock.monotonic()
                self._set_behind(exc.message)
            return
        except ExecutionError:
            return  # slow, or at its connection limit
        previous, self.height = self.height, height
        # A head that the node has not stored by the next poll, or by its exit, may be an abandoned block.
        self._is_stored = self._stored >= (height if previous is None or stored is None else min(previous, height))
        if height < self._stored or stored is None:
            self._incomplete_at = self._clock.monotonic()
        if height < self._stored:
            self._set_behind(f"it is at height {height}, and its node at {self._stored}")
            return
        self._usable_at = self._clock.monotonic()
        self._set_behind("it has restarted" if self._awaits_block() else None)
        is_in_sync = self._leader_height - height <= max_lag((self._config.cluster or {}).get("block_time_s"))
        if stored is not None and self._is_stored and is_in_sync:
            self._current_at = self._usable_at

    def _awaits_block(self) -> bool:
        """After a restart, the client's pool lacks the transactions that its node has queued for the next block."""
        waited_s = self._clock.monotonic() - self._incomplete_at
        if self._stored != self._down_at_height or waited_s >= _FIRST_BLOCK_TIMEOUT_S:
            self._down_at_height = None
        return self._down_at_height is not None

    def _read_stored_height(self) -> int | None:
        try:
            return self._node.poll_height()
        except HaError:
            return None

    def _read_client_height(self) -> int:
        """The service gets no URL that has credentials. It then judges the client by its node."""
        if not self._config.execution_rpc:
            return self._stored
        return ExecutionClient(self._config.execution_rpc, timeout=UNUSABLE_S).height()

    def _set_behind(self, reason: str | None) -> None:
        if reason and not self.is_behind:
            logger.warning("The execution client gets no requests: %s.", reason.rstrip("."))
        elif self.is_behind and not reason:
            logger.info("The execution client has caught up with its node.")
        self.is_behind = bool(reason)

    def poll_leader(self) -> None:
        """Read the leader's height, because a node that gets no blocks does not know that it lacks any."""
        proxy, height = read_proxy(self._config.unit), 0
        for address in set(proxy.members.values()) - {proxy.address} if proxy and proxy.is_peered else ():
            url = f"http://{join_address(address, self._config.port)}{HEAD_ROUTE}"
            with contextlib.suppress(HaError, ValueError):
                reply = request(url, timeout=_RPC_TIMEOUT_S, max_bytes=1 << 16)
                if reply.status == 200:
                    height = int(reply.body)
        self._leader_height = height

    def is_recovering(self) -> bool:
        """Return whether the client is behind or slow, and has not been so for UNUSABLE_S yet."""
        is_slow = self.height is not None and self._clock.monotonic() - self._usable_at >= _SLOW_S
        return (self.is_behind or is_slow) and not self.is_unusable()

    def is_unusable(self) -> bool:
        """Return whether the client has been frozen, down or behind for UNUSABLE_S."""
        return self.height is not None and self._clock.monotonic() - self._usable_at >= UNUSABLE_S

    def is_current(self) -> bool:
        return not self.is_behind and self._clock.monotonic() - self._current_at < _SLOW_S

    def may_be_replaced(self) -> bool:
        """Return whether the head may be an abandoned block, or may become one in a planned stop."""
        return not self._is_stored or is_drained(self._config.unit)

    def was_current(self) -> bool:
        """Return whether the head was current within RESTART_GRACE_S. A service that has just started assumes so."""
        return self._clock.monotonic() - max(self._current_at, self._started_at) < RESTART_GRACE_S
