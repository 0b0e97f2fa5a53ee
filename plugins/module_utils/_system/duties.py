# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep a service's duties running after an unexpected error, and report the error.

The service does not exit instead, because a minor duty would then keep interrupting the others.
"""

from __future__ import annotations

import contextlib
import json
import logging
import math
import os
import threading
import traceback
from collections.abc import Iterator

from .errors import HaError, printable
from .files import read_bytes, write_atomic
from .json_text import parse_json
from .service_names import runtime_directory
from .trusted_path import from_unit, join
from .wait import SYSTEM_CLOCK, Clock

LOG_INTERVAL_S = 60.0
REPORTED_FOR_S = 600.0
"""How long a failure stays visible. Most polls have nothing to do, so a later success proves little."""
_FILE = "failed_duties.json"
_REPORT = "error report"
_MAX_BYTES = 1 << 16

logger = logging.getLogger(__name__)


class DutyErrors:
    """The recent errors of one service. Any thread may use ``catch``."""

    def __init__(self, clock: Clock = SYSTEM_CLOCK) -> None:
        self._clock, self._lock = clock, threading.Lock()
        self._directory = from_unit(os.environ.get("RUNTIME_DIRECTORY", ""))  # set by systemd
        self._errors: dict[str, tuple[float, str]] = {}
        self._logged_at: dict[str, float] = {}
        self._published: dict[str, str] | None = None

    @contextlib.contextmanager
    def catch(self, duty: str) -> Iterator[None]:
        try:
            yield
        except Exception as exc:  # pylint: disable=broad-exception-caught
            self._record(duty, exc)

    def publish(self) -> None:
        """Write the recent errors for ``read_failed_duties``. Call this every few seconds."""
        oldest = self._clock.monotonic() - REPORTED_FOR_S
        with self._lock:
            recent = {duty: error for duty, (at, error) in self._errors.items() if at > oldest}
        if self._directory and recent != self._published:
            with self.catch(_REPORT):
                self._write(recent)

    def _write(self, recent: dict[str, str]) -> None:
        path, self._published = join(self._directory, _FILE), None
        try:
            write_atomic(path, json.dumps(recent).encode(), mode=0o644)
        except (HaError, OSError):
            # An empty file needs no space, and the previous report would show a healthy service.
            os.close(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_NOFOLLOW, 0o644))
            raise
        self._published = recent

    def _record(self, duty: str, exc: Exception) -> None:
        now, error = self._clock.monotonic(), type(exc).__name__
        # The text of another exception can quote its input, such as the DA token.
        if isinstance(exc, (HaError, OSError)):
            error = printable(f"{error}: {exc}")
        with self._lock:
            self._errors[duty] = now, error
            if now - self._logged_at.get(duty, -math.inf) < LOG_INTERVAL_S:
                return
            self._logged_at[duty] = now
        frames = "".join(traceback.format_tb(exc.__traceback__)).rstrip()
        logger.error("ALERT: The %s has failed with %s. It will be tried again.\n%s", duty, error, frames)


def read_failed_duties(kind: str, unit: str) -> dict[str, str] | None:
    """Return a service's recent errors by duty; None if it is stopped, or of a release that reports none."""
    path = join(runtime_directory(kind, unit), _FILE)
    content = read_bytes(path, max_bytes=_MAX_BYTES, follow_link=False)
    if content is None:
        return None
    if not content:
        return {_REPORT: f"a write to {path}, probably with No space left on device"}
    try:
        return {printable(duty): printable(str(error)) for duty, error in parse_json(content).items()}
    except (ValueError, AttributeError):
        raise HaError(f"{path} does not contain a valid report. Restart the service that writes it") from None
