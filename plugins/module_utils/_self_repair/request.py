# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The file in which the DA monitor asks its repair unit for what the node's account may not do."""

from __future__ import annotations

import json
import typing as t

from .._system.errors import HaError
from .._system.files import read_bytes, write_atomic
from .._system.json_text import parse_json
from .._system.service_names import DA_MONITOR, runtime_directory
from .._system.trusted_path import TrustedPath, join
from .._system.wait import SYSTEM_CLOCK
from .turns import SLOT_S

FROZEN = "its DA-included height is frozen"
NOT_PUBLISHING = "it cannot publish to the DA layer"
CLIENT_AHEAD = "its node does not sync, and its execution client may have an abandoned block"
UNSERVED = "clients get no answer while it leads"
LOW_MEMORY = "its node is running out of memory"
CAUSES = (FROZEN, NOT_PUBLISHING, CLIENT_AHEAD, UNSERVED, LOW_MEMORY)
_MAX_AGE_S = SLOT_S
_MAX_BYTES = 1024


class Request(t.NamedTuple):
    """The account can write anything into these fields.

    ``at``: the time on the monotonic clock. ``cause``: one of ``CAUSES`` to ask for a repair. ``successor``: the member
    that takes over if this one leads.
    """

    at: float
    start_height: int | None
    cause: str | None = None
    successor: str | None = None

    def asks_for_repair(self, now: float) -> bool:
        """An old request does not, because the cluster may have changed since."""
        return self.cause in CAUSES and 0 <= now - self.at <= _MAX_AGE_S


def request_path(unit: str) -> TrustedPath:
    return join(runtime_directory(DA_MONITOR, unit), "request.json")


def send_request(unit: str, start_height: int | None, cause: str | None = None, successor: str | None = None) -> None:
    request = Request(SYSTEM_CLOCK.monotonic(), start_height, cause, successor)
    write_atomic(request_path(unit), json.dumps(request._asdict()).encode(), mode=0o644)


def has_recent_repair_request(unit: str) -> bool:
    """Return whether the repair unit may still have to read the file, so that another request would cancel a repair."""
    request = read_request(unit)
    return request is not None and request.asks_for_repair(SYSTEM_CLOCK.monotonic())


def read_request(unit: str) -> Request | None:
    """Return None if there is no valid one."""
    try:
        request = Request(**parse_json(read_bytes(request_path(unit), max_bytes=_MAX_BYTES, follow_link=False) or b""))
        return request._replace(at=float(request.at))
    except (HaError, OverflowError, TypeError, ValueError):
        return None
