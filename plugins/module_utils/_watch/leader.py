# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out whether this member leads, and whether clients should send their transactions to it."""

from __future__ import annotations

import concurrent.futures
import contextlib
import logging
import os
import time
import typing as t

from .._election.leader_events import ELECTED
from .._member.guard_state import CLEARED_TERM, LOGGED_HEIGHT, PRODUCING_TERM, guard_directory, read_height
from .._node.raft_probe import RaftMember, RaftProbeError, RaftTimeoutError, check_running, has_no_leader, query_member
from .._node.rpc import NodeClient, RpcError
from .._proxy.client_proxy import read_proxy
from .._system.errors import HaError
from .._system.files import read_link
from .._types.mode import Mode
from .admission import Admission
from .config import WatchConfig

_TIMEOUT_S = 0.5
_RPC_TIMEOUT_S = 1.0  # the proxies wait 2 s for /leader
_STEP_DOWN_TIMEOUT_S = 0.25
_MAX_CLOCK_WAIT_S = 2.0
"""Synchronized clocks differ by much less."""
SLOW_RPC_GRACE_S = 30.0
TERM_POLL_INTERVAL_S = 1.0

logger = logging.getLogger(__name__)


def read_role(config: WatchConfig) -> Mode | None:
    """Return the mode in which this node produces blocks, None if it produces none or does not respond."""
    with contextlib.suppress(HaError):
        return _ask_role(config, _TIMEOUT_S)
    return None


def _ask_role(config: WatchConfig, timeout: float) -> Mode | None:
    mode, node = read_mode(config), NodeClient(config.rpc_address, timeout=timeout)
    # A node without Raft logs a panic for each request for its role.
    if is_member(config, mode):
        return Mode.RAFT if (node.raft_node() or {}).get("is_leader") else None
    if mode == Mode.SINGLE or (not mode and config.is_sequencer_host):
        node.state()
        return Mode.SINGLE
    return None


def read_mode(config: WatchConfig) -> str:
    return os.path.basename(read_link(config.switch) or "")


def is_member(config: WatchConfig, mode: str) -> bool:
    """Return whether the node runs with Raft. A member may have lost its mode link."""
    return mode == Mode.RAFT or (not mode and bool(config.raft_logs) and _serves_raft(config))


def _serves_raft(config: WatchConfig) -> bool:
    try:
        return bool(query_member(config.raft_address, timeout=_TIMEOUT_S))
    except RaftProbeError:
        return False


class _Confirmation(t.NamedTuple):
    """The node's last answer that it produces blocks. ``mode``: its mode link. ``term``: 0 if unknown."""

    role: Mode
    mode: str
    term: int
    at: float


class _RaftPort:
    """Queries the local Raft port in the background, because its response can take longer than a proxy waits."""

    def __init__(self, address: str, timeout_s: float) -> None:
        self._address, self._timeout_s = address, timeout_s
        self._thread = concurrent.futures.ThreadPoolExecutor(1)
        self._request: concurrent.futures.Future[RaftMember] | None = None
        self._member: RaftMember | None = None

    def query(self) -> RaftMember | None:
        """Return the newest response. Raise RaftProbeError if the node is down, or its disk hangs."""
        if self._request and self._request.done():
            self._collect(self._request)
        if not self._request:
            self._request = self._thread.submit(query_member, self._address, timeout=self._timeout_s)
        if concurrent.futures.wait([self._request], _TIMEOUT_S).done:
            self._collect(self._request)
        return self._member

    def forget(self) -> None:
        if self._request:
            self._request.cancel()
        self._request = None
        self._member = None

    def _collect(self, request: concurrent.futures.Future[RaftMember]) -> None:
        self.forget()
        self._member = request.result()


class LeaderRoute:
    """Decides whether this member gets the clients.

    A new leader that is deposed loses what it has accepted, so it gets none until it has produced a block. If clients
    cannot wait for that, the guard's clearance has to do. A leader whose RPC is too busy to respond keeps them for
    SLOW_RPC_GRACE_S, while Raft shows that it still leads. One with a slow disk keeps them while its writes complete.
    """

    def __init__(
        self, config: WatchConfig, admission: Admission | None = None, is_paused: t.Callable[[], bool] = lambda: False
    ) -> None:
        """``is_paused``: whether this leader waits for the DA layer at its pending limit, and will stay."""
        self._config, self._admission, self._is_paused = config, admission or Admission(), is_paused
        self._raft = _RaftPort(config.raft_address, config.max_write_s)
        self._term: int | None = None
        self._inherited_height: int | None = None
        """The highest block that can be an earlier leader's."""
        self._is_ready = False
        self._confirmed: _Confirmation | None = None

    def accepts_clients(self) -> bool:
        confirmed, self._confirmed = self._confirmed, None
        try:
            self._confirmed = self._confirm(confirmed)
        except HaError:
            self._raft.forget()
        return self._confirmed is not None

    def _confirm(self, previous: _Confirmation | None) -> _Confirmation | None:
        mode = read_mode(self._config)
        if previous and previous.mode != mode:
            previous = None
        # First, so that a frozen leader loses its clients after the shorter timeout.
        if previous and previous.term:
            check_running(self._config.raft_address, timeout=_TIMEOUT_S)
        try:
            role = _ask_role(self._config, _RPC_TIMEOUT_S)
        except RpcError as exc:
            if exc.kind == "timeout" and previous and self._still_leads(previous):
                return previous
            raise
        if role is not Mode.RAFT:
            self._term = None
            self._raft.forget()
            return _Confirmation(role, mode, 0, time.monotonic()) if role else None
        term = self._read_raft_term()
        if term is None:
            return None
        if term != self._term:
            self._term, self._inherited_height, self._is_ready = term, None, False
        if not self._is_ready and (self._is_ready_without_block(term) or self._has_produced(term)):
            self._is_ready = self._admission.try_admit()
        return _Confirmation(role, mode, term, time.monotonic()) if self._is_ready else None

    def _read_raft_term(self) -> int | None:
        """Without a response, return None. A new cluster has no guard yet and another Raft port, so return 0 there."""
        try:
            member = self._raft.query()
        except RaftProbeError:
            member = None
        if member:
            return member.term
        return None if self._is_guarded() else 0

    def _still_leads(self, previous: _Confirmation) -> bool:
        if time.monotonic() - previous.at > SLOW_RPC_GRACE_S:
            return False
        if previous.role is Mode.SINGLE:
            return True
        member = self._raft.query()
        if not member or member.term != previous.term:
            return False
        # A leader that is cut off steps down without a new term. Within its term, it can know no other leader.
        try:
            return not has_no_leader(self._config.raft_address, member.node_id, timeout=_STEP_DOWN_TIMEOUT_S)
        except RaftTimeoutError:
            return True  # a member that has stepped down has nothing to write

    def _is_guarded(self) -> bool:
        return bool(self._config.raft_logs) and os.path.isdir(guard_directory(self._config.unit))

    def _is_ready_without_block(self, term: int) -> bool:
        if self._is_guarded() and _read_term(self._config, CLEARED_TERM) != term:
            return False
        # Peered execution clients lose no transaction, and keep serving reads while no leader can produce.
        proxy = read_proxy(self._config.unit)
        if proxy and proxy.is_peered:
            return True
        if self._config.waits_for_block and not self._is_paused():
            return False
        return not self._waits_for_clock()

    def _waits_for_clock(self) -> bool:
        """Return whether the node has to wait, as ev-node does, until its clock has reached the newest block's time."""
        with contextlib.suppress(RpcError):
            time_ns = NodeClient(self._config.rpc_address, timeout=_TIMEOUT_S).block(0)["time_ns"]
            return bool(time_ns / 1e9 > time.time() + _MAX_CLOCK_WAIT_S)
        return False

    def _has_produced(self, term: int) -> bool:
        """Ask the guard. It may be down or unable to read the Raft log, so a higher block counts too."""
        logged = 0
        if self._is_guarded():
            if _read_term(self._config, PRODUCING_TERM) == term:
                return True
            logged = read_height(guard_directory(self._config.unit), LOGGED_HEIGHT)
        height = NodeClient(self._config.rpc_address, timeout=_TIMEOUT_S).poll_height()
        if self._inherited_height is None:
            # After its election, a node may still store the last block of its predecessor.
            self._inherited_height = max(height + 1, logged)
        return height > self._inherited_height


def _read_term(config: WatchConfig, name: str) -> int:
    return read_height(guard_directory(config.unit), name)


def has_early_clients(config: WatchConfig) -> bool:
    """Return whether this leader has got clients before its first block. Their transactions are only in its memory."""
    if config.waits_for_block:
        return False
    with contextlib.suppress(HaError):
        term = query_member(config.raft_address, timeout=_TIMEOUT_S).term
        return _read_term(config, CLEARED_TERM) == term != _read_term(config, PRODUCING_TERM)
    return False


class TermLog:
    """Logs each term that this member leads, for the history in ``status``."""

    def __init__(self, config: WatchConfig, cluster: int) -> None:
        self._config, self._cluster, self._term = config, cluster, 0

    def poll(self) -> None:
        with contextlib.suppress(HaError):
            # The term first: a role that was read before it could be that of an earlier term.
            term = query_member(self._config.raft_address).term
            if term != self._term and read_role(self._config) is Mode.RAFT:
                self._term = term
                logger.info("%s This member is the leader.", ELECTED % (self._cluster, term))
