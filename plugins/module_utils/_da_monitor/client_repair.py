# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Self-repair of an execution client with an abandoned block. It needs no turn: the member is already out of sync."""

from __future__ import annotations

import contextlib
import logging

from .._handover.settings import busy
from .._member.abandoned_block import find_rejected_height
from .._member.client_peers import is_managed_client, read_peers
from .._member.maintenance import is_kept_stopped
from .._member.member import Member
from .._member.unwind import unwind_head
from .._node.execution import ExecutionClient, ExecutionError
from .._node.rpc import NodeClient, RpcError
from .._system import systemd
from .._system.errors import HaError
from .._system.wait import SYSTEM_CLOCK, Clock
from .backoff import read_backoff, write_backoff
from .config import RepairConfig
from .members import ClusterView, read_cluster
from .position import is_member
from .request import CLIENT_AHEAD, send_request

POLL_INTERVAL_S = 10.0
_MAX_POLLS_BETWEEN_REQUESTS = 6

logger = logging.getLogger(__name__)


class ClientMonitor:
    """Asks the repair unit to look, because the node's account cannot read the journal."""

    def __init__(self, config: RepairConfig, node: NodeClient, client: ExecutionClient) -> None:
        self._config, self._node, self._client = config, node, client
        self._height: int | None = None
        self._polls = 0

    def poll(self) -> None:
        before, self._height = self._height, self._read_unstored_height()
        if self._height is None or self._height != before or read_cluster(self._config).height <= self._height:
            self._polls = 0
            return
        self._polls += 1
        if self._polls < _MAX_POLLS_BETWEEN_REQUESTS or self._polls % _MAX_POLLS_BETWEEN_REQUESTS == 0:
            send_request(self._config.member.unit, None, CLIENT_AHEAD)

    def _read_unstored_height(self) -> int | None:
        """Return the height of the client's head, unless the node is known to have it."""
        unit = self._config.member.unit
        if not is_member(unit) or is_kept_stopped(unit):
            return None
        try:
            height = int(self._client.block(None)["height"])
        except ExecutionError:
            return None
        with contextlib.suppress(RpcError):
            if self._node.poll_height() >= height:
                return None
        return height


def repair_client(config: RepairConfig, clock: Clock = SYSTEM_CLOCK) -> None:
    """Remove the abandoned block, if there is one. The caller is root, and holds the run lock. Raises HaError."""
    member = config.member._replace(run="self-repair")
    if is_kept_stopped(member.unit) or systemd.active_state(member.service) in systemd.STOPPED_STATES:
        return
    height = find_rejected_height(member) if member.profile.get("execution") else None
    if height is None:
        return
    client_unit, backoff = config.client_unit or _require_managed_client(member), read_backoff(member.unit)
    if clock.monotonic() < backoff.allowed_at:
        raise HaError("the last repair was too recent")
    others = ClusterView({name: each for name, each in read_cluster(config).members.items() if name != config.name})
    if reason := busy(member.state) or others.find_reason_to_wait(config):
        raise HaError(reason)
    if others.height <= height:
        raise HaError(f"the cluster has not passed block {height}")
    backoff = backoff.with_attempt(clock.monotonic())
    write_backoff(member.unit, backoff)
    logger.warning("Removing the abandoned block %d from the execution client (repair %d).", height, backoff.attempts)
    unwind_head(member, client_unit, height, clock=clock)


def _require_managed_client(member: Member) -> str:
    """Return the client's unit. The record also has units that were only discovered, which belong to the operator."""
    peers = read_peers(member.unit, member.state_dir)
    if not peers or not is_managed_client(peers.client_unit, member.unit_dir):
        raise HaError(
            "the inventory does not name this client's unit in evnode_execution_service. The status playbook prints "
            "the command that repairs it"
        )
    return peers.client_unit
