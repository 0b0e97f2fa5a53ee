# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What runs as root, once for each request of the DA monitor: record the start height, and repair the member.

The node's account writes the request, so everything that protects the cluster is checked here again.
"""

from __future__ import annotations

import contextlib
import logging
import os
import typing as t

from .._da.da_start import write_start_height
from .._drain.drain import plan_drain
from .._election.election import Transfer
from .._handover.settings import busy
from .._member import mode
from .._member.member import Member
from .._node.da_progress import included_height
from .._node.pending_limit import find_paused_height, limit_of
from .._node.rpc import NodeClient, is_leader
from .._records import lock
from .._system import systemd
from .._system.errors import HaError
from .._system.files import read_bytes
from .._system.json_text import parse_json
from .._system.paths import APPLIED_CONFIG, MODE_FILES, lock_path
from .._system.procfs import is_replaced
from .._system.trusted_path import join
from .._system.wait import SYSTEM_CLOCK, Clock, wait_until
from .backoff import read_backoff, write_backoff
from .client_repair import repair_client
from .config import MonitorConfig, RepairConfig
from .members import ClusterView, read_cluster
from .position import is_member
from .request import CLIENT_AHEAD, FROZEN, LOW_MEMORY, UNSERVED, Request, read_request
from .turns import SLOT_S

_MAX_CHECK_S = SLOT_S / 2
"""The other half of the gap after a turn is for the stop to become visible."""
_SYNC_TIMEOUT_S = 60.0

logger = logging.getLogger(__name__)


def handle_request(config: MonitorConfig, clock: Clock = SYSTEM_CLOCK) -> None:
    request = read_request(config.unit)
    if not request or not is_member(config.unit):
        return
    if request.cause not in (CLIENT_AHEAD, UNSERVED):
        with contextlib.suppress(HaError):  # a run may be writing the same file
            write_start_height(config.unit, request.start_height)
    if not config.repair or not request.asks_for_repair(clock.monotonic()):
        return
    try:
        with lock.hold_for_repair(lock_path(config.unit)):
            if request.cause == CLIENT_AHEAD:
                repair_client(config.repair, clock)
            else:
                repair(config.repair, request, clock)
    except HaError as exc:
        logger.warning("This member needs a repair, because %s. It was not completed: %s", request.cause, exc.message)


def repair(config: RepairConfig, request: Request, clock: Clock) -> None:
    """Restart the node, after a leadership transfer if it leads. The caller holds the run lock. Raises HaError."""
    member = config.member._replace(run=f"self-repair, because {request.cause}")
    node, backoff = NodeClient(member.profile["rpc_address"]), read_backoff(member.unit)
    frozen_at = included_height(node) if request.cause == FROZEN and not request.successor else None
    if not backoff.allows(clock.monotonic(), frozen_at):
        raise HaError("the last repair was too recent")
    if reason := busy(member.state) or find_untested_change(member):
        raise HaError(reason)
    if (node.raft_node() or {}).get("node_id") != member.me["node_id"]:
        raise HaError("the node is not a member of the cluster that this unit was installed for")
    if request.successor not in [None, *(other["name"] for other in member.others)]:
        raise HaError("the successor is not a member")
    is_unserved = request.cause == UNSERVED
    if is_unserved and not request.successor:
        raise HaError("the request has no successor")
    is_optional_transfer = request.cause == LOW_MEMORY and request.successor
    if is_optional_transfer and find_paused_height(node, limit_of(member.profile)) is not None:
        raise HaError("it has paused at its pending limit, and only its node has the transactions accepted since")
    view = _require_turn(config, request, node, clock)
    with contextlib.ExitStack() as stack:
        # Before the drain, so that one which fails backs off too.
        backoff = backoff.with_attempt(clock.monotonic(), is_routine=request.cause == LOW_MEMORY, frozen_at=frozen_at)
        backoff = backoff._replace(transfer_term=view.term + 1 if is_unserved else None)
        write_backoff(member.unit, backoff)
        step = f"Transferring leadership to {request.successor}" if request.successor else "Restarting the node"
        logger.warning("%s, because %s (repair %d).", step, request.cause, backoff.attempts)
        if request.successor:
            transfer = Transfer(member, node, clock, has_new_binary=False)
            drain = plan_drain(member.profile, member.intake_ports, stops_client=False)
            # Clients that get no answer gain nothing from open ports.
            stack.enter_context(transfer.drain(drain, max_wait_s=0 if is_unserved else _read_spare_s(config, node)))
            transfer.elect_successor(
                request.successor,
                max_wait_s=SLOT_S if is_unserved else _read_spare_s(config, node),
                last_check=lambda: _require_turn(config, request, node, clock),
                # Unlike a run, this unit cannot remove an abandoned block from every execution client.
                skips_slow_blocks=bool(member.profile.get("execution")),
            )
        # A former leader exits, and may hang. This also skips the restart delay.
        systemd.reset_failed(member.service)
        systemd.restart(member.service)
        synced = wait_until(
            lambda: read_cluster(config).find_reason_to_wait(config, request.cause),
            lambda reason: reason is None,
            timeout=_SYNC_TIMEOUT_S,
            interval=1,
            clock=clock,
        )
    if is_unserved:  # the transfer may have taken more than one election
        write_backoff(member.unit, backoff._replace(transfer_term=max(read_cluster(config).term, view.term + 1)))
    if not synced.ok:
        logger.error("ALERT: %g s after the restart of this member's node, %s.", _SYNC_TIMEOUT_S, synced.last)


def _read_spare_s(config: RepairConfig, node: NodeClient) -> float:
    return config.turns.spare_blocks(int(node.state()["height"])) * config.member.block_time_s


def _require_turn(config: RepairConfig, request: Request, node: NodeClient, clock: Clock) -> ClusterView:
    began_at = clock.monotonic()
    view = read_cluster(config)
    if reason := view.find_reason_to_wait(config, request.cause):
        raise HaError(reason)
    if is_leader(node) != bool(request.successor):
        raise HaError("the leader has changed")
    if request.successor and (reason := view.find_successor_problem(config.name, request.successor, request.cause)):
        raise HaError(reason)
    if not view.may_stop(config, request.cause) or clock.monotonic() - began_at > _MAX_CHECK_S:
        raise HaError("this member's turn is over")
    return view


def find_untested_change(member: Member) -> str | None:
    """Return what a restart would apply. Only a run tests a new binary or new settings, and reverts them."""
    if is_replaced(systemd.read_main_pid(member.service)):
        return "its binary was replaced, so it needs a rolling restart"
    pending = mode.pending_restart(member.config_dir, member.unit, "raft")
    if not pending.reason or (pending.has_newer_files and _has_only_new_timeouts(member)):
        return None
    return f"it needs a rolling restart: {pending.reason}"


def _has_only_new_timeouts(member: Member) -> bool:
    """Return whether a run has changed only Raft settings and peers, as it does on the first leader."""
    path = join(member.state, APPLIED_CONFIG)
    try:
        keys: t.Sequence[str] = parse_json(read_bytes(path) or b"")["pending"]
        written_at = max(os.stat(join(member.config_dir, member.unit, "raft", name)).st_mtime for name in MODE_FILES)
        is_unedited = written_at <= os.stat(path).st_mtime
    except (KeyError, OSError, TypeError, ValueError):
        return False
    return is_unedited and bool(keys) and all(key == "p2p.peers" or key.startswith("raft.") for key in keys)
