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
from .._system.files import write_atomic
from .._system.trusted_path import join

if t.TYPE_CHECKING:
    from .config import GuardConfig

POLL_INTERVAL_S = 0.5
_PROBE_TIMEOUT_S = 3.0  # enough for an RTT of more than a second

logger = logging.getLogger(__name__)


def poll(config: GuardConfig) -> None:
    """Allow the start if the unit requests it and another member leads. Call this every ``POLL_INTERVAL_S`` seconds."""
    allowed = join(config.directory, START_ALLOWED)
    if not os.path.exists(join(config.directory, START_REQUESTED)) or os.path.exists(allowed):
        return
    with contextlib.suppress(HaError):
        term = read_tail(config.raft_log).term
        leader = next((address for address in config.others if _is_leader(address, term)), None)
        if leader:
            write_atomic(allowed, b"", mode=0o644)
            logger.info("%s is the leader, so the local node starts without further delay.", leader)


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
