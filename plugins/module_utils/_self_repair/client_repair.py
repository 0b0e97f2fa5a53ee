# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Self-repair of an execution client that has an abandoned block, or has not loaded the cluster's chain rules.

It needs no turn: the member is already out of sync.
"""

from __future__ import annotations

import contextlib
import logging

from .._execution_client.loaded_rules import read_fingerprints
from .._handover.settings import busy
from .._member import pause
from .._member.abandoned_block import find_rejected_height
from .._member.maintenance import is_kept_stopped
from .._member.member import Client
from .._member.unwind import unwind_head
from .._node.execution import ExecutionClient, ExecutionError
from .._node.lag import max_lag
from .._node.rpc import NodeClient, RpcError
from .._system import systemd
from .._system.errors import HaError
from .._system.playbook import playbook_command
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
    """Load the cluster's rules, or remove an abandoned block. Call it as root, with the run lock. Raises HaError."""
    member = config.member._replace(run="self-repair")
    if is_kept_stopped(member.unit) or systemd.active_state(member.service) in systemd.STOPPED_STATES:
        return
    height = find_rejected_height(member) if member.profile.get("execution") else None
    others = ClusterView({name: each for name, each in read_cluster(config).members.items() if name != config.name})
    lacks_rules = _check_rules(config, others, is_restart_due=height is not None)
    if height is None and not lacks_rules:
        return
    if not config.client_unit:
        raise HaError("the unit of this client is unknown. Set evnode_execution_service, and run the repair playbook")
    backoff = read_backoff(member.unit)
    if not backoff.allows(clock.monotonic()):
        raise HaError("the last repair was too recent")
    if reason := busy(member.state) or others.find_reason_to_wait(config):
        raise HaError(reason)
    client = Client(config.client_unit, member.execution_url("eth_url"))
    head = ExecutionClient(client.url).height() if height is None else height
    if others.height <= head + (max_lag(member.block_time_s) if height is None else 0):
        raise HaError(f"the cluster has not passed block {head}")
    backoff = backoff.with_attempt(clock.monotonic())
    write_backoff(member.unit, backoff)
    if lacks_rules or height is None:
        logger.warning("Restarting the execution client with the cluster's chain rules (repair %d).", backoff.attempts)
        systemd.reset_failed(member.service)
        pause.restart_with_client(member.unit, client, clock=clock)
        return
    logger.warning("Removing the abandoned block %d from the execution client (repair %d).", height, backoff.attempts)
    unwind_head(member, config.client_unit, height, clock=clock)


def _check_rules(config: RepairConfig, others: ClusterView, *, is_restart_due: bool) -> bool:
    """Return whether the client has yet to load a chain file with the rules of all other members.

    Raises HaError if its file has other rules, and the client has loaded them or would. Only a run transfers a file.
    """
    if not config.client_unit or not config.profile.get("execution"):
        return False
    loaded, on_disk = read_fingerprints(config.member.unit, config.client_unit)
    wanted = {metrics.get("client_rules") for metrics in others.members.values()}
    is_known = len(wanted) == 1 and None not in wanted
    if is_known and on_disk in wanted:
        return loaded != on_disk
    if (is_known and loaded is not None and loaded not in wanted) or (is_restart_due and loaded != on_disk):
        raise HaError(f"the client's chain file does not have the cluster's rules. Run {playbook_command('restart')}")
    return False
