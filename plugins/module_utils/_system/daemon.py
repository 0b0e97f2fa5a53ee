# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What all long-running services share: their version, logging to the journal, readiness and systemd's watchdog."""

from __future__ import annotations

import contextlib
import logging
import os
import socket
import sys
import threading
from collections.abc import Callable

from .duties import DutyErrors
from .procfs import stat_fields
from .wait import SYSTEM_CLOCK, Clock

VERSION: str = getattr(sys.modules[__name__.partition(".")[0]], "__version__", "unpacked")
"""Set by ``packed.pack``."""
VERSION_STATUS = "version="
"""The prefix of the version in the unit's ``StatusText``."""
WATCHDOG_S = 60
_PING_INTERVAL_S = 5.0
_SYSLOG_PRIORITIES = {logging.CRITICAL: 2, logging.ERROR: 3, logging.WARNING: 4, logging.INFO: 6}
_DISK_WAIT = "D"

logger = logging.getLogger(__name__)


class JournalFormatter(logging.Formatter):
    """Prefixes each line with its priority, see sd-daemon(3)."""

    def format(self, record: logging.LogRecord) -> str:
        priority = _SYSLOG_PRIORITIES.get(record.levelno, 7)
        return "\n".join(f"<{priority}>{line}" for line in super().format(record).splitlines())


def start_logging(service: str) -> None:
    """Log to standard error, uncaught exceptions included, and begin with the version."""
    handler = logging.StreamHandler()
    handler.setFormatter(JournalFormatter() if os.environ.get("JOURNAL_STREAM") else logging.Formatter())
    logging.basicConfig(level=logging.INFO, handlers=[handler])
    sys.excepthook = lambda *error: logger.critical("The service has crashed.", exc_info=error)
    threading.excepthook = lambda failure: logger.critical("A thread has crashed.", exc_info=failure.exc_value)
    logger.info("Starting the %s, version %s.", service, VERSION)


class Watchdog:
    """Pings systemd's watchdog while every loop of the service makes progress.

    A loop that waits for the disk counts as making progress. A restart would not end the stall, and the new process
    could not even be loaded until then.
    """

    def __init__(self, timeout_s: float, clock: Clock = SYSTEM_CLOCK) -> None:
        """``timeout_s``: the time without a ``heartbeat`` after which a loop counts as hung."""
        self._timeout_s, self._clock = timeout_s, clock
        self._loops: dict[str, tuple[int, float]] = {}
        """By name of the loop, its thread ID and the time of its last heartbeat."""
        self._disk_wait_at: dict[str, float] = {}
        self.errors = DutyErrors(clock)
        # Removed from the environment, because child processes must not report for this one.
        self._address = os.environ.pop("NOTIFY_SOCKET", None)

    def heartbeat(self, loop: str) -> None:
        """Record that a loop begins an iteration, in the thread that runs this iteration."""
        self._loops[loop] = threading.get_native_id(), self._clock.monotonic()

    def run_once(self, loop: str, poll: Callable[[], object]) -> None:
        """Run one iteration of a loop, which continues even if this one fails."""
        self.heartbeat(loop)
        with self.errors.catch(loop):
            poll()

    def start(self) -> None:
        """Report readiness and the version to systemd, and ping its watchdog from now on."""
        self._notify(f"READY=1\nSTATUS={VERSION_STATUS}{VERSION}")
        threading.Thread(target=self._run, daemon=True).start()

    def poll(self) -> None:
        """Ping the watchdog, unless a loop hangs."""
        now, is_healthy = self._clock.monotonic(), True
        for loop, (thread_id, beat_at) in self._loops.copy().items():
            if stat_fields(f"/proc/self/task/{thread_id}/stat")[:1] == [_DISK_WAIT]:
                self._disk_wait_at[loop] = now
            silent_s = now - max(beat_at, self._disk_wait_at.get(loop, beat_at))
            if silent_s > self._timeout_s:
                logger.error("The %s has hung for %.0f s. systemd will restart this service.", loop, silent_s)
                is_healthy = False
        if is_healthy:
            self._notify("WATCHDOG=1")

    def _run(self) -> None:
        while True:
            with self.errors.catch("watchdog"):
                self.poll()
            self.errors.publish()
            self._clock.sleep(_PING_INTERVAL_S)

    def _notify(self, message: str) -> None:
        if self._address:
            address = "\0" + self._address[1:] if self._address.startswith("@") else self._address
            with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as connection:
                connection.sendto(message.encode(), address)
