# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that the guard could kill the node, so that the operator learns of a problem before a failover needs it."""

from __future__ import annotations

import contextlib
import logging
import os
from collections.abc import Callable

from .._member.guard_state import CANNOT_KILL
from .._system.errors import HaError
from .._system.files import write_atomic
from .._system.procfs import listening_sockets
from .._system.trusted_path import TrustedPath, join

_MAX_FAILURES = 2  # a single failure may be a node that has just exited

logger = logging.getLogger(__name__)


class KillCheck:
    """Checks each new listener on the Raft port. Call ``poll`` every few seconds."""

    def __init__(self, raft_port: int, find_killable: Callable[[], int | None], directory: TrustedPath) -> None:
        self._raft_port, self._find_killable = raft_port, find_killable
        self._marker = join(directory, CANNOT_KILL)
        self._checked_sockets: set[str] | None = None
        self._failures = 0

    def poll(self) -> None:
        """Check the listener, and log a change of the result."""
        sockets = listening_sockets().get(self._raft_port)
        if not sockets or sockets == self._checked_sockets:
            self._failures = 0
            return
        pid = self._find_killable()
        if pid:
            self._checked_sockets, self._failures = sockets, 0
            with contextlib.suppress(OSError):
                os.unlink(self._marker)
            logger.info("Guarding the node's process %d.", pid)
            return
        self._failures += 1
        if self._failures != _MAX_FAILURES:
            return
        with contextlib.suppress(HaError):
            write_atomic(self._marker, b"", mode=0o644)
        logger.error(
            "ALERT: Cannot find or signal the process that listens on Raft port %d, so the guard "
            "cannot kill the node to prevent double-signing or after a hung shutdown. Check that the node runs in its "
            "systemd unit as the same user as this service, and that neither hidepid= on /proc nor a security module "
            "denies access to it.",
            self._raft_port,
        )
