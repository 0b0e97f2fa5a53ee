# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Make the sequencer host the first leader of a new cluster, and replace it if it exits before its first block."""

from __future__ import annotations

import os
import threading
import typing as t
from collections.abc import Callable

from .._member.seal import newest_block
from .._system.wait import boot_clock
from . import election
from .node import NodeUnit
from .settings import Settings


class FirstLeader:
    def __init__(self, settings: Settings, unit: NodeUnit, journal: Callable[[str, dict[str, t.Any]], None]) -> None:
        self.settings = settings
        self.unit = unit
        self.journal = journal
        self._leader_pid = 0
        """The PID of the first leader's node, once it is running."""
        self._restarts_left = 3

    def elect(self, member: str, *, again: bool = False) -> None:
        """Trigger an election on ``member``; with ``again``, only if none has started since the leader exited."""
        addresses = self.settings.raft_addresses
        if election.lead(addresses.pop(member), list(addresses.values()), again=again):
            self.unit.marks["stood"] = boot_clock()

    def keep_leading(self) -> None:
        """Replace the first leader if its process exits before the cluster has produced a block.

        Its Raft log has every block that it sent to the other members. While that log is empty no other member can
        lead, so the node is restarted immediately. Otherwise its store may lack the newest block of the log, and the
        node would double-sign that height. It then stays stopped for its unit's restart delay, and an election is
        triggered on the member with the longest log.
        """
        if not self._leader_pid:
            self._leader_pid = int(self.unit.facts().get("MainPID") or 0)
            return
        if os.path.exists(f"/proc/{self._leader_pid}") or not self._restarts_left:
            return
        self._leader_pid, self._restarts_left = 0, self._restarts_left - 1
        proposed = newest_block(self.settings.state_dir, self.settings.unit)
        self.journal("leader_ended", {"proposed": proposed})
        if not proposed:
            self.unit.restart()
            successor = self.settings.member
        else:
            successor = election.most_advanced(self.settings.other_raft_addresses)
            self._restarts_left = 0
        if successor:
            threading.Thread(target=lambda: self.elect(successor, again=True), daemon=True).start()
