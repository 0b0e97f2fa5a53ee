# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The watch service's main loop: failover, orphaned block detection, the record of Raft indexes, probes and HTTP."""

from __future__ import annotations

import asyncio
import concurrent.futures
import json
import logging
import os
import typing as t
from functools import partial

from .._election import successor
from .._member.guard_state import LOGGED_HEIGHT, guard_directory, read_height
from .._member.history import HistoryRecord
from .._member.raft_record import RaftLogs, RaftRecord
from .._node.execution import ExecutionClient
from .._node.rpc import NodeClient
from .._system.daemon import Watchdog, start_logging
from .._system.trusted_path import TrustedPath, from_unit
from . import client_head, client_probe, fast_failover, gone_peers, link_probe, reach_probe, stalled_leader
from .admission import Admission
from .arming import ArmedDuty
from .config import WatchConfig
from .http_server import HttpServer
from .leader import TERM_POLL_INTERVAL_S, TermLog, has_early_clients
from .paused_leader import PausedLeader

_RPC_TIMEOUT_S = 1.0
_RECORD_INTERVAL_S = 10.0
_HANG_TIMEOUT_S = 120.0

logger = logging.getLogger(__name__)


def _log_new_errors(update: t.Callable[[], str | None]) -> t.Callable[[], None]:
    """Return a function that calls ``update``, and logs the error that it returns unless that is repeated."""
    previous: str | None = None

    def poll() -> None:
        nonlocal previous
        error = update()
        if error and error != previous:
            logger.warning("%s", error)
        previous = error

    return poll


async def _serve(config: WatchConfig, state_directory: TrustedPath) -> None:
    watchdog = Watchdog(_HANG_TIMEOUT_S)

    async def poll_forever(name: str, poll: t.Callable[[], None], interval_s: float) -> None:
        thread = concurrent.futures.ThreadPoolExecutor(1)  # a duty that waits must not delay a failover
        while True:
            await asyncio.get_running_loop().run_in_executor(thread, watchdog.run_once, name, poll)
            await asyncio.sleep(interval_s)

    # Before the port is opened: the installer has a better error for a port that is in use than systemctl.
    watchdog.start()
    history = HistoryRecord(NodeClient(config.rpc_address, timeout=_RPC_TIMEOUT_S), state_directory)
    tasks: list[t.Awaitable[None]] = []
    clients, reach = client_probe.ClientProbe(config.unit), reach_probe.ReachProbe(config)
    link = link_probe.LinkProbe(config)
    admission, head = Admission(), None
    pause = PausedLeader(config, NodeClient(config.rpc_address, timeout=_RPC_TIMEOUT_S))
    if config.port and (config.execution_rpc or config.has_execution_client):
        head = client_head.ClientHead(config)
        tasks.append(poll_forever("execution client check", head.poll, client_head.POLL_INTERVAL_S))
        tasks.append(poll_forever("leader height check", head.poll_leader, client_head.LEADER_POLL_INTERVAL_S))
    if config.port:
        tasks.append(poll_forever("client probe", clients.poll, client_probe.POLL_INTERVAL_S))
        tasks.append(poll_forever("port probe", reach.poll, reach_probe.POLL_INTERVAL_S))
        tasks.append(poll_forever("replication check", link.poll_log, link_probe.POLL_INTERVAL_S))
        tasks.append(poll_forever("large packet check", link.poll_path, link_probe.POLL_INTERVAL_S))
    for port in filter(None, (config.port, config.previous_port)):
        server = await HttpServer(
            config._replace(port=port),
            history,
            watchdog.errors,
            clients=clients,
            reach=reach,
            link=link,
            admission=admission,
            head=head,
            is_paused=pause.is_settled,
        ).start()
        tasks.append(server.serve_forever())
    tasks.append(poll_forever("orphaned block check", _log_new_errors(history.update), _RECORD_INTERVAL_S))
    if config.cluster:
        cluster = stalled_leader.Cluster(**config.cluster)
        client = ExecutionClient(config.execution_rpc, timeout=_RPC_TIMEOUT_S) if config.execution_rpc else None
        node = NodeClient(config.rpc_address, timeout=_RPC_TIMEOUT_S)
        successors = successor.Successors(cluster.others, config.port)
        create_monitor = partial(
            stalled_leader.StalledLeaderMonitor,
            cluster,
            node,
            client,
            successors=successors,
            is_lazy=config.is_lazy,
            has_early_clients=partial(has_early_clients, config),
            admission=admission,
            check_pause=pause.check,
            raft_address=config.raft_address,
        )
        tasks.append(poll_forever("successor check", successors.poll, successor.POLL_INTERVAL_S))
        monitor = ArmedDuty(config, create_monitor, from_first_block=True)
        tasks.append(poll_forever("stalled leader check", monitor.poll, stalled_leader.POLL_INTERVAL_S))
        if config.raft_logs:
            create_failover = partial(
                fast_failover.FailoverMonitor,
                cluster.node_id,
                config.raft_logs["members"],
                cluster.block_time_s,
                node,
                disconnect=partial(gone_peers.report_gone, state_directory),
                logged_height=lambda: read_height(guard_directory(config.unit), LOGGED_HEIGHT),
                is_lazy=config.is_lazy,
            )
            failover = ArmedDuty(config, create_failover)
            tasks.append(poll_forever("failover check", failover.poll, fast_failover.POLL_INTERVAL_S))
    if config.raft_logs:
        tasks.append(poll_forever("term log", TermLog(config, config.raft_logs["cluster"]).poll, TERM_POLL_INTERVAL_S))
    if config.raft_logs and state_directory:
        record = RaftRecord(state_directory, RaftLogs(**config.raft_logs))
        tasks.append(poll_forever("Raft index record", record.update, _RECORD_INTERVAL_S))
    await asyncio.gather(*tasks)


def main(arguments: t.Sequence[str]) -> int:
    """Serve until the process is stopped."""
    start_logging("watch service")
    state_directory = from_unit(os.environ.get("STATE_DIRECTORY", ""))  # set by systemd for StateDirectory=
    asyncio.run(_serve(WatchConfig(**json.loads(arguments[0])), state_directory))
    return 0
