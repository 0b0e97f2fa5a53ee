# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Point the collection's readers at a sandboxed node. This code runs inside the sandbox.

A check returns what is wrong, or None. Only a wrong response or file is a failure: a timeout or an exit is not.
"""

from __future__ import annotations

import os
import socket
import typing as t
from collections.abc import Callable

from .._node import block_log, raft_probe, raft_store
from .._node.assumptions import RAFT_SETTINGS
from .._node.da_polling import can_poll
from .._node.header_hash import header_hash
from .._node.rpc import NodeClient, RpcError
from .._system.errors import HaError, printable
from .._system.paths import SANDBOX_BINARY
from .._system.trusted_path import join
from .._system.wait import wait_until
from . import block_timer, sandboxed_node
from .sandboxed_node import NODE_ID, RAFT_ADDRESS, RAFT_DIR, RPC_ADDRESS, TIMEOUT_S, UntestableError

if t.TYPE_CHECKING:
    from .._types.host_facts import BinaryReport
    from .sandboxed_node import Application, SandboxedNode

_LOG = join(RAFT_DIR, raft_store.LOG)
_BLOCKS = 2
"""The second block has the first one's hash."""
_POLL_INTERVAL_S = 0.05


def run_checks(application: Application) -> BinaryReport:
    report: BinaryReport = {"missing_settings": [], "passed": [], "failed": {}, "untested": []}
    try:
        if settings := sandboxed_node.list_settings():
            report["missing_settings"] = sorted(RAFT_SETTINGS - settings)
        if report["missing_settings"]:
            return report
        if application.has_execution_client:
            _check_without_blocks(report, application)
        else:
            _check_leader(report, application)
    except HaError as exc:
        report["untested"].append(exc.message)
    return report


def _check_without_blocks(report: BinaryReport, application: Application) -> None:
    """No EVM node can produce blocks here. That says nothing about this binary, so only the manual states it."""
    with sandboxed_node.run_node(application) as node:
        _wait_for(node, "write its Raft membership", lambda: raft_probe.query_member(RAFT_ADDRESS).last_index > 0)
    _check_files(report, height=0)


def _check_leader(report: BinaryReport, application: Application) -> None:
    rpc = NodeClient(RPC_ADDRESS, timeout=TIMEOUT_S)

    def measure_again() -> block_timer.Delay:
        with sandboxed_node.run_node(application) as another:
            return _measure_delay(another, rpc)

    with sandboxed_node.run_node(application) as node:
        try:
            delay = _measure_delay(node, rpc)
        except UntestableError:
            if block_log.last_produced_height(node.read_log()) > _BLOCKS:
                record_check(report, "height", lambda: _check_height(rpc), node)
            raise
        report["passed"].append("height")
        _wait_for(node, "produce a second block", lambda: rpc.poll_height() >= _BLOCKS)
        record_check(report, "role", lambda: _check_role(rpc), node)
        record_check(report, "raft-port", _check_raft_port, node)
        record_check(report, "header-hash", lambda: _check_header_hash(rpc), node)
        record_check(report, "header-store", lambda: None if rpc.p2p_head()["hash"] else "no header store", node)
        record_check(report, "da-polling", lambda: _check_polling(node))
        is_clean_stop = node.stop()
        record_check(report, "log-lines", lambda: _check_log_lines(node.read_log(), is_clean_stop))
    _check_files(report, height=_BLOCKS)
    record_check(report, "raft-vote", _check_vote)
    if "raft-log" in report["passed"]:
        record_check(report, "barrier", _check_barrier)
    early_block = block_timer.find_early_block(delay, measure_again)
    record_check(report, "block-timer", lambda: early_block)


def record_check(
    report: BinaryReport, name: str, check: Callable[[], str | None], node: SandboxedNode | None = None
) -> None:
    """Add the result of a check to the report. Pass the ``node`` if the check queries it."""
    try:
        problem = check()
    except HaError as exc:
        if node and _is_unanswered(exc):
            report["untested"].append(f"the check '{name}' got no response")
            return
        problem = exc.message
    if problem is None:
        report["passed"].append(name)
        return
    if node:
        # A node that is being killed closes its connections before it has exited.
        wait_until(node.require_running, bool, timeout=1, interval=_POLL_INTERVAL_S)
    report["failed"][name] = printable(problem.replace(f"{RAFT_DIR}/", ""))


def _is_unanswered(error: HaError) -> bool:
    if isinstance(error, RpcError):
        return error.kind not in ("bad_answer", "http", "not_found")
    return isinstance(error.__cause__, (socket.timeout, ConnectionRefusedError))


def _measure_delay(node: SandboxedNode, rpc: NodeClient) -> block_timer.Delay:
    def read_height() -> int:
        node.require_running()
        return rpc.poll_height()

    return block_timer.measure_delay(read_height, node.started_at)


def _wait_for(node: SandboxedNode, action: str, is_done: Callable[[], bool]) -> None:
    def poll() -> bool:
        node.require_running()
        try:
            return is_done()
        except HaError:
            return False

    if not wait_until(poll, bool, timeout=TIMEOUT_S, interval=_POLL_INTERVAL_S).ok:
        raise UntestableError(f"it did not {action} within {TIMEOUT_S:g} s in the sandbox")


def _check_height(rpc: NodeClient) -> str | None:
    return None if rpc.poll_height() else "GetState has none, although the node produces blocks"


def _check_role(rpc: NodeClient) -> str | None:
    role = rpc.raft_node()
    return None if role == {"is_leader": True, "node_id": NODE_ID} else f"/raft/node reads as {role}"


def _check_raft_port() -> str | None:
    member = raft_probe.query_member(RAFT_ADDRESS, timeout=TIMEOUT_S)
    if member.node_id != NODE_ID or not member.last_index:
        return f"it reports the ID {member.node_id} and the index {member.last_index}"
    follows_itself = raft_probe.has_leader(RAFT_ADDRESS, NODE_ID, RAFT_ADDRESS, timeout=TIMEOUT_S)
    if not follows_itself or raft_probe.has_no_leader(RAFT_ADDRESS, NODE_ID, timeout=TIMEOUT_S):
        return "a pre-vote does not show the leader"
    return None


def _check_header_hash(rpc: NodeClient) -> str | None:
    try:
        computed = header_hash(rpc.block(1)["header"]["header"])
    except (AttributeError, KeyError, TypeError, ValueError):
        return "the header has another format"
    return None if computed == rpc.block(2)["parent"] else "the next block has another parent hash"


def _check_polling(node: SandboxedNode) -> str | None:
    if node.websocket_request.is_set():
        return "it opens a WebSocket despite a user name in the address"
    return None if can_poll(SANDBOX_BINARY) else "the poll loop of ev-node 1.1.4 and later was not found"


def _check_log_lines(log: list[str], is_clean_stop: bool) -> str | None:
    if not block_log.last_produced_height(log):
        return "no line reports a produced block"
    if is_clean_stop and not any(block_log.HALTED in line for line in log):
        return f"'{block_log.HALTED}' is missing"
    return None


def _check_files(report: BinaryReport, height: int) -> None:
    """The node has stopped, so no read can overlap with a write."""
    names = os.listdir(RAFT_DIR) if os.path.isdir(RAFT_DIR) else []
    record_check(report, "raft-log", lambda: _check_raft_log(height))
    record_check(report, "raft-directory", lambda: ", ".join(sorted(set(names) - raft_store.FILE_NAMES)) or None)


def _check_raft_log(height: int) -> str | None:
    entries, error = raft_store.scan(_LOG)
    if error or not entries:
        return error or f"{raft_store.LOG} is missing or empty"
    heights = sorted({logged for logged, _time in raft_store.blocks(_LOG)})[:height]
    return None if heights == list(range(1, height + 1)) else f"blocks 1 to {height} read as {heights}"


def _check_vote() -> str | None:
    _term, candidate = raft_store.read_vote(join(RAFT_DIR, raft_store.STABLE))
    return None if candidate == RAFT_ADDRESS else "the leader's vote for itself is missing"


def _check_barrier() -> str | None:
    indexes = {entry.log_index for entry in raft_store.scan(_LOG).entries if entry.height}
    return "two blocks are adjacent in the Raft log" if any(index + 1 in indexes for index in indexes) else None
