# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The guard service's main loop.

It runs as the node's account, and listens on no port. The node does not depend on it.
"""

from __future__ import annotations

import concurrent.futures
import json
import os
import threading
import typing as t

from .._election import successor
from .._member.guard_state import PROGRESS
from .._system.daemon import Watchdog, start_logging
from .._system.trusted_path import from_unit, join
from .._system.wait import SYSTEM_CLOCK
from . import (
    deposed_leader,
    early_start,
    follower_role,
    hung_shutdown,
    node_queries,
    progress_record,
    raft_log_check,
    silent_raft,
)
from .config import GuardConfig
from .kill_check import KillCheck
from .leader_check import LeaderCheck
from .log_reader import LogReader
from .node_process import NodeProcess
from .store_flush import StoreFlush

_HANG_TIMEOUT_S = 60.0  # the slowest poll makes three requests of up to 3 s to each other member


def main(arguments: t.Sequence[str]) -> int:
    """Guard the node until this process is stopped."""
    start_logging("guard service")
    # This process has the privileges of the node, which owns these paths.
    config = GuardConfig(**json.loads(arguments[0]))  # type: ignore[unchecked-path]
    watchdog, process = Watchdog(_HANG_TIMEOUT_S), NodeProcess(config.raft_port, config.service)
    log, successors = LogReader(config), successor.Successors(config.others, config.watch_port)
    role = follower_role.FollowerRole(config.rpc_address, lambda: log.tail)
    pool = concurrent.futures.ThreadPoolExecutor(4 * node_queries.MAX_PENDING)  # two ports, in two terms
    catch = watchdog.errors.catch("query of the node")
    leader_check = LeaderCheck(config, log, role, successors, process, submit=lambda query: pool.submit(catch(query)))
    kill_check = KillCheck(config.raft_port, process.find_killable, config.directory)
    shutdown_monitor = hung_shutdown.HungShutdownMonitor(config.rpc_port, process)
    raft_monitor = silent_raft.SilentRaftMonitor(config, process, lambda: log.tail.last_index)
    flush = StoreFlush(config, lambda: log.tail.height)
    deposed = deposed_leader.DeposedLeaderMonitor(
        config, process, lambda: leader_check.led_term, lambda: not flush.error
    )
    log_check = raft_log_check.RaftLogCheck(config, flush_error=lambda: flush.error, read_error=lambda: log.error)

    def poll_forever(name: str, poll: t.Callable[[], None], interval_s: float) -> t.NoReturn:
        while True:
            watchdog.run_once(name, poll)
            SYSTEM_CLOCK.sleep(interval_s)

    def once_in_use(poll: t.Callable[[], None]) -> t.Callable[[], None]:
        """The guard starts before the cutover, which kills any process that has the block store open at its commit."""
        return lambda: None if log.is_unused else poll()

    def check_process() -> None:
        os.utime(config.directory)
        with watchdog.errors.catch("shutdown check"):
            shutdown_monitor.poll()
        if not log.is_unused:  # until then, a listener on the Raft port is a port test, which runs as root
            kill_check.poll()

    watchdog.run_once("leader check", leader_check.poll)
    # These wait for the network or the disk, which must not delay the leader check.
    loops: list[tuple[str, t.Callable[[], None], float]] = [
        ("early start", lambda: early_start.poll(config), early_start.POLL_INTERVAL_S),
        ("Raft log check", log_check.poll, raft_log_check.POLL_INTERVAL_S),
        ("role check", once_in_use(role.poll), follower_role.POLL_INTERVAL_S),
        ("successor check", successors.poll, successor.POLL_INTERVAL_S),
        ("process check", check_process, hung_shutdown.POLL_INTERVAL_S),
        ("Raft port check", raft_monitor.poll, silent_raft.POLL_INTERVAL_S),
        ("former leader check", deposed.poll, deposed_leader.POLL_INTERVAL_S),
        ("store flush", once_in_use(flush.poll), flush.interval_s),
    ]
    if state_directory := os.environ.get("STATE_DIRECTORY"):  # set by systemd for StateDirectory=
        path = join(from_unit(state_directory), PROGRESS)
        record = progress_record.ProgressRecord(config, path, lambda: log.highest_block, process.find)
        loops.append(("Raft progress record", record.poll, progress_record.POLL_INTERVAL_S))
    for loop in loops:
        threading.Thread(target=poll_forever, args=loop, daemon=True).start()
    watchdog.start()
    while True:
        watchdog.run_once("leader check", leader_check.poll)
        SYSTEM_CLOCK.sleep(leader_check.interval_s)
