# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""End a node that never finishes its own end.

ev-node ends when it has lost its quorum, and can hang on the way: its RPC is closed, its process goes on, and systemd
takes it for active. The cluster would have no margin until somebody looks.
"""

from __future__ import annotations

import typing as t

from .._system.procfs import listening_sockets
from .._system.wait import SYSTEM_CLOCK, Clock

LOOK_S = 10.0
"""The kernel needs 10 ms and more to list all sockets."""
HANGING_S = 45.0
"""ev-node gives up after 13 s by itself, and a leader that has lost its quorum needs up to 20 s."""


class Process(t.Protocol):
    """The node's process, see ``node_process.NodeProcess``."""

    def find(self) -> int:
        """Return its id, 0 if there is none."""

    def end(self) -> bool:
        """Have systemd start it again."""


class Halting:
    """Watches whether the node still serves its RPC; ``look`` has to be called every ``LOOK_S`` seconds."""

    def __init__(self, rpc_port: int, process: Process, clock: Clock = SYSTEM_CLOCK) -> None:
        self._rpc_port, self._process, self._clock = rpc_port, process, clock
        self._served_by = 0
        """The process that served the RPC last; one that has not done so yet is still starting."""
        self._served_at = clock.monotonic()

    def look(self) -> str:
        """End the process if it hangs; return a sentence about it, else an empty one."""
        now = self._clock.monotonic()
        if self._rpc_port in listening_sockets():
            # To find a process takes longer than to look at a port.
            if not self._served_by or now - self._served_at > HANGING_S / 4:
                self._served_by, self._served_at = self._process.find(), now
            return ""
        if not self._served_by or now - self._served_at < HANGING_S or self._process.find() != self._served_by:
            return ""
        self._served_by = 0
        if not self._process.end():
            return (
                f"ALERT: The node closed its RPC port {HANGING_S:.0f} s ago and hangs, but could not be killed. Kill "
                "its process manually, so that systemd restarts it."
            )
        return f"Killed the node: it closed its RPC port {HANGING_S:.0f} s ago and hung during shutdown."
