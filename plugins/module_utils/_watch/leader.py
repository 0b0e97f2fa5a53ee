# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out whether this member leads, and whether clients should send their transactions to it."""

from __future__ import annotations

import contextlib
import logging
import os
import time
import typing as t

from .._member.client_proxy import read_proxy
from .._member.guard_state import CLEARED_TERM, PRODUCING_TERM, guard_directory, read_height
from .._member.leader_events import ELECTED
from .._node.raft_probe import RaftMember, RaftProbeError, has_no_leader, query_member
from .._node.rpc import NodeClient, RpcError
from .._system.errors import HaError
from .._system.files import read_link
from .._types.mode import Mode
from .admission import Admission
from .config import WatchConfig

_TIMEOUT_S = 0.5
_RPC_TIMEOUT_S = 1.0  # the proxies wait 2 s for /leader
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


class LeaderRoute:
    """Decides whether this member gets the clients.

    A new leader that is deposed loses what it has accepted, so it gets none until it has produced a block. If clients
    cannot wait for that, the guard's clearance has to do. A leader whose RPC is too busy to respond keeps them for
    SLOW_RPC_GRACE_S, while Raft shows that it still leads.
    """

    def __init__(
        self, config: WatchConfig, admission: Admission | None = None, is_paused: t.Callable[[], bool] = lambda: False
    ) -> None:
        """``is_paused``: whether this leader waits for the DA layer at its pending limit, and will stay."""
        self._config, self._admission, self._is_paused = config, admission or Admission(), is_paused
        self._term: int | None = None
        self._seen_at_ns, self._is_ready = 0, False
        self._confirmed: _Confirmation | None = None

    def accepts_clients(self) -> bool:
        confirmed, self._confirmed = self._confirmed, None
        with contextlib.suppress(HaError):
            self._confirmed = self._confirm(confirmed)
        return self._confirmed is not None

    def _confirm(self, previous: _Confirmation | None) -> _Confirmation | None:
        mode = read_mode(self._config)
        if previous and previous.mode != mode:
            previous = None
        # Raft first, so that a frozen leader loses its clients after the shorter timeout.
        member = self._query_raft() if previous and previous.term else None
        try:
            role = _ask_role(self._config, _RPC_TIMEOUT_S)
        except RpcError as exc:
            return previous if exc.kind == "timeout" and previous and self._still_leads(previous, member) else None
        if role is not Mode.RAFT:
            self._term = None
            return _Confirmation(role, mode, 0, time.monotonic()) if role else None
        try:
            term = (member or self._query_raft()).term
        except RaftProbeError:
            if self._is_guarded():
                raise
            term = 0
        if term != self._term:
            self._term, self._seen_at_ns, self._is_ready = term, time.time_ns(), False
        if not self._is_ready and (self._is_ready_without_block(term) or self._has_produced(term)):
            self._is_ready = self._admission.try_admit()
        return _Confirmation(role, mode, term, time.monotonic()) if self._is_ready else None

    def _query_raft(self) -> RaftMember:
        return query_member(self._config.raft_address, timeout=_TIMEOUT_S)

    def _still_leads(self, previous: _Confirmation, member: RaftMember | None) -> bool:
        if time.monotonic() - previous.at > SLOW_RPC_GRACE_S:
            return False
        if previous.role is Mode.SINGLE:
            return True
        if not member or member.term != previous.term:
            return False
        # A leader that is cut off steps down without a new term. Within its term, it can know no other leader.
        return not has_no_leader(self._config.raft_address, member.node_id, timeout=_TIMEOUT_S)

    def _is_guarded(self) -> bool:
        return bool(self._config.raft_logs) and os.path.isdir(guard_directory(self._config.unit))

    def _is_ready_without_block(self, term: int) -> bool:
        if self._config.waits_for_block and not self._is_paused():
            # Peered execution clients lose no transaction, and keep serving reads while no leader can produce.
            proxy = read_proxy(self._config.unit)
            if not proxy or not proxy.is_peered:
                return False
        return not self._is_guarded() or _read_term(self._config, CLEARED_TERM) == term

    def _has_produced(self, term: int) -> bool:
        if self._is_guarded() and _read_term(self._config, PRODUCING_TERM) == term:
            return True
        return bool(NodeClient(self._config.rpc_address, timeout=_TIMEOUT_S).block(0)["time_ns"] > self._seen_at_ns)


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
