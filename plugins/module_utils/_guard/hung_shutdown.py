# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Kill a node that hangs during shutdown, so that systemd restarts it.

ev-node exits when it has lost its quorum, and can hang while doing so: its RPC port is closed, its process keeps
running, and systemd reports it as active. The cluster would tolerate one failure less until an operator notices.
"""

from __future__ import annotations

import logging
import typing as t

from .._system.procfs import listening_sockets
from .._system.wait import SYSTEM_CLOCK, Clock

POLL_INTERVAL_S = 10.0  # listing all sockets costs 10 ms or more
SHUTDOWN_TIMEOUT_S = 45.0  # ev-node's own timeout is 13 s, and a shutdown after a lost quorum takes up to 20 s

logger = logging.getLogger(__name__)


class Process(t.Protocol):
    """The node's process, see ``node_process.NodeProcess``."""

    def find(self) -> int:
        """Return its PID, or 0 if there is none."""

    def kill(self) -> bool:
        """Kill it, and return whether that succeeded."""


class HungShutdownMonitor:
    """Checks that the node still listens on its RPC port. Call ``poll`` every ``POLL_INTERVAL_S`` seconds."""

    def __init__(self, rpc_port: int, process: Process, clock: Clock = SYSTEM_CLOCK) -> None:
        self._rpc_port, self._process, self._clock = rpc_port, process, clock
        self._listener_pid = 0
        """The process that last listened on the RPC port. Any other one is still starting."""
        self._listened_at = clock.monotonic()

    def poll(self) -> None:
        """Kill the node if its RPC port has been closed for ``SHUTDOWN_TIMEOUT_S``."""
        now = self._clock.monotonic()
        elapsed_s = now - self._listened_at
        if self._rpc_port in listening_sockets():
            # Finding the process takes longer than checking the port.
            if not self._listener_pid or elapsed_s > SHUTDOWN_TIMEOUT_S / 4:
                self._listener_pid, self._listened_at = self._process.find(), now
            return
        if not self._listener_pid or elapsed_s < SHUTDOWN_TIMEOUT_S or self._process.find() != self._listener_pid:
            return
        self._listener_pid = 0
        kill_hung_node(self._process, "closed its RPC port")


def kill_hung_node(process: Process, symptom: str) -> None:
    if process.kill():
        logger.warning("Killed the node: it %s %.0f s ago and hung.", symptom, SHUTDOWN_TIMEOUT_S)
    else:
        logger.error(
            "ALERT: The node %s %.0f s ago and hangs, but could not be killed. Kill its process manually, so that "
            "systemd restarts it.",
            symptom,
            SHUTDOWN_TIMEOUT_S,
        )
