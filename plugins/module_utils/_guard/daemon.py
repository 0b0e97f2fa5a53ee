# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The guard service's main loop.

It runs as the node's account, and listens on no port. The node does not depend on it.
"""

from __future__ import annotations

import json
import math
import os
import threading
import typing as t

from .._system.daemon import Watchdog, start_logging
from .._system.wait import SYSTEM_CLOCK
from . import early_start, hung_shutdown, raft_log_check
from .config import GuardConfig
from .kill_check import KillCheck
from .leader_check import ROLE_POLL_INTERVAL_S, LeaderCheck
from .node_process import NodeProcess

_HANG_TIMEOUT_S = 60.0  # the slowest poll makes three requests of up to 3 s to each other member


def main(arguments: t.Sequence[str]) -> int:
    """Guard the node until this process is stopped."""
    start_logging("guard service")
    # This process has the privileges of the node, which owns both paths.
    config = GuardConfig(**json.loads(arguments[0]))  # type: ignore[unchecked-path]
    watchdog, process = Watchdog(_HANG_TIMEOUT_S), NodeProcess(config.raft_port, config.service)
    leader_check = LeaderCheck(config, process=process)
    kill_check = KillCheck(config.raft_port, process.find_killable, config.directory)
    shutdown_monitor = hung_shutdown.HungShutdownMonitor(config.rpc_port, process)
    log_check = raft_log_check.RaftLogCheck(config)

    def poll_in_background(name: str, poll: t.Callable[[], None], interval_s: float) -> None:
        def run() -> None:
            while True:
                watchdog.heartbeat(name)
                poll()
                SYSTEM_CLOCK.sleep(interval_s)

        threading.Thread(target=run, daemon=True).start()

    # These wait for the network, which must not delay the leader check.
    poll_in_background("early start", lambda: early_start.poll(config), early_start.POLL_INTERVAL_S)
    poll_in_background("Raft log check", log_check.poll, raft_log_check.POLL_INTERVAL_S)
    poll_in_background("role check", leader_check.poll_role, ROLE_POLL_INTERVAL_S)
    leader_check.poll()
    watchdog.start()
    heartbeat_at = -math.inf
    while True:
        if SYSTEM_CLOCK.monotonic() - heartbeat_at >= hung_shutdown.POLL_INTERVAL_S:
            heartbeat_at = SYSTEM_CLOCK.monotonic()
            watchdog.heartbeat("leader check")
            os.utime(config.directory)
            shutdown_monitor.poll()
            kill_check.poll()
        SYSTEM_CLOCK.sleep(leader_check.interval_s)
        leader_check.poll()
