# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""End the first leader's restart delay as soon as another member leads.

After a crash or a reboot, the first leader's unit waits until the others have elected a new leader, see ``unit_text``.
Without a response from the guard, it waits for as long as an election can take. The sooner the member is back, the
sooner the cluster can lose another one: Raft backs off from a member that was down, to one attempt in 10 s.
"""

from __future__ import annotations

import contextlib
import logging
import os
import typing as t

from .._member.guard_state import START_ALLOWED, START_REQUESTED
from .._node.raft_probe import has_leader, has_no_leader, query_member
from .._node.raft_store import read_tail
from .._system.errors import HaError
from .._system.files import read_bytes, write_atomic
from .._system.trusted_path import TrustedPath, join

if t.TYPE_CHECKING:
    from .config import GuardConfig

POLL_INTERVAL_S = 0.5
_PROBE_TIMEOUT_S = 3.0  # enough for an RTT of more than a second
# Units that were written by 0b49b61 exchange these two lines in one file.
_LEGACY_FILE, _LEGACY_REQUEST, _LEGACY_RESPONSE = "start", b"may it start", b"another member leads\n"

logger = logging.getLogger(__name__)


def poll(config: GuardConfig) -> None:
    """Allow the start if the unit requests it and another member leads. Call this every ``POLL_INTERVAL_S`` seconds."""
    with contextlib.suppress(HaError):
        response = _find_pending_response(config.directory)
        if not response:
            return
        term = read_tail(config.raft_log).term
        leader = next((address for address in config.others if _is_leader(address, term)), None)
        if leader:
            write_atomic(*response, mode=0o644)
            logger.info("%s is the leader, so the local node starts without further delay.", leader)


def _find_pending_response(directory: TrustedPath) -> tuple[TrustedPath, bytes] | None:
    """Return path and content of the file that the unit is waiting for, if it is waiting."""
    allowed, legacy = join(directory, START_ALLOWED), join(directory, _LEGACY_FILE)
    if os.path.exists(join(directory, START_REQUESTED)) and not os.path.exists(allowed):
        return allowed, b""
    return (legacy, _LEGACY_RESPONSE) if (read_bytes(legacy) or b"").strip() == _LEGACY_REQUEST else None


def _is_leader(address: str, term: int) -> bool:
    """Return whether this member leads in ``term`` or later. A leader of an earlier term may not know it was replaced.

    Each term has one leader. So if the local node led in ``term``, only a later one counts.
    """
    try:
        member = query_member(address, timeout=_PROBE_TIMEOUT_S)
        return (
            member.term >= term
            and has_leader(address, member.node_id, member.address, timeout=_PROBE_TIMEOUT_S)
            and not has_no_leader(address, member.node_id, timeout=_PROBE_TIMEOUT_S)
        )
    except HaError:
        return False
