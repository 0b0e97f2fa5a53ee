# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep the record of the rules that the execution client has loaded up to date. Only root can read its chain file."""

from __future__ import annotations

import logging

from .._da.da_start import read_start_height
from .._execution_client.loaded_rules import record_loaded
from .._member.disks import read_directories
from .._member.rules_record import read_record
from .._system import systemd
from .._system.errors import HaError
from .position import is_member
from .request import has_recent_repair_request, send_request

POLL_INTERVAL_S = 15.0

logger = logging.getLogger(__name__)


def request_record(unit: str) -> None:
    """Start the repair unit if the client has started since the last record. Any request does that."""
    client_unit = read_directories(unit).client_unit
    if not client_unit or not is_member(unit) or has_recent_repair_request(unit):
        return
    state = systemd.show(f"{client_unit}.service", ["MainPID", "InvocationID"])
    if state.get("MainPID", "0") != "0" and state.get("InvocationID") != read_record(unit).invocation:
        send_request(unit, read_start_height(unit))


def update_record(unit: str) -> None:
    """The caller is root."""
    client_unit = read_directories(unit).client_unit
    if not client_unit or not is_member(unit):
        return
    try:
        record_loaded(unit, client_unit)
    except (HaError, OSError) as exc:
        logger.warning("Cannot record the chain rules of %s.service: %s", client_unit, exc)
