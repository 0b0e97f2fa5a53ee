# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the duties that trigger elections only once another member can lead.

The service starts before the cutover, because clients wait while it restarts. Until the Raft log has a block, no member
but the first leader can lead. Until ``finalize``, the followers must also outwait the first leader's long lease, so
they trigger no failover. A stalled leader gives up its own leadership, which that lease does not forbid.
"""

from __future__ import annotations

import typing as t

from .._member.guard_state import LOGGED_HEIGHT, guard_directory, read_height
from .._records.node import RAFT_STATE
from .._system.trusted_path import from_unit, parent
from .config import WatchConfig
from .leader import is_member, read_mode


class Monitor(t.Protocol):
    def poll(self) -> None:
        """Check the cluster once."""


class ArmedDuty:
    """Creates its monitor anew each time it is armed, so that the time before does not count as a stall."""

    def __init__(
        self, config: WatchConfig, create_monitor: t.Callable[[], Monitor], *, from_first_block: bool = False
    ) -> None:
        self._config, self._create_monitor, self._from_first_block = config, create_monitor, from_first_block
        self._is_finalized = False
        self._monitor: Monitor | None = None

    def poll(self) -> None:
        if not self._is_armed():
            self._monitor = None
        elif self._monitor:
            self._monitor.poll()
        else:
            self._monitor = self._create_monitor()

    def _is_armed(self) -> bool:
        if not is_member(self._config, read_mode(self._config)):
            self._is_finalized = False
            return False
        self._is_finalized = self._is_finalized or _is_finalized(self._config)
        if self._is_finalized:
            return True
        # Read at each poll, because it may still be the height of the previous cluster.
        return self._from_first_block and read_height(guard_directory(self._config.unit), LOGGED_HEIGHT) > 0


def _is_finalized(config: WatchConfig) -> bool:
    """Every cutover has a record, so a member without one has lost its files."""
    state = RAFT_STATE.find(parent(from_unit(config.switch)))
    return not state or state.finalized
