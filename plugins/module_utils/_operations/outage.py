# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the state that decides whether a member's stopped node may start while another host is down.

This needs only the name of the unit, because the host that is down may be the sequencer's.
"""

from __future__ import annotations

import contextlib
import os
import typing as t
from collections.abc import Iterator

from .._handover.settings import under_way
from .._member import disks
from .._member import mode as _mode
from .._member.halt import is_halted
from .._member.incomplete_copy import checkpoint_service, marker_path
from .._member.maintenance import drop_in_path
from .._member.raft_record import highest_indexes
from .._member.seal import SealError, find_start_refusal, locate_log
from .._node.raft_snapshots import last_index
from .._system import systemd
from .._system.as_account import with_account
from .._system.paths import CONFIG_DIR, RUNTIME_DIR, STATE_DIR, fence_path
from .._system.playbook import playbook_command
from .._system.trusted_path import TrustedPath, join
from .._system.unit_file import UnitFileError
from .._types.mode import Mode


def report(unit: str) -> dict[str, t.Any]:
    """Return this host's fields of the controller's outage ``Report``. ``recorded`` is keyed by node ID."""
    facts = systemd.show(f"{unit}.service", ["ActiveState", "LoadState"])
    mode = _mode.detect(CONFIG_DIR, unit, exists=facts.get("LoadState") != "not-found", state_dir=STATE_DIR)
    refusal = None
    if mode == Mode.RAFT and facts.get("ActiveState") != "active":
        with contextlib.suppress(SealError, UnitFileError):  # the unit still makes its own check
            refusal = find_start_refusal(STATE_DIR, unit)
    return {
        "mode": mode,
        # systemd keeps trying to start a node that its unit refuses.
        "runs": facts.get("ActiveState") not in systemd.STOPPED_STATES and not refusal,
        "refusal": refusal,
        "cluster": _mode.cluster_number(unit, state_dir=STATE_DIR),
        "log": 0 if refusal else _last_raft_index(unit),
        "recorded": highest_indexes(unit),
        "obstacles": [
            *_find_start_blockers(unit, join(STATE_DIR, unit)),
            *filter(None, [disks.find_start_problem(unit, CONFIG_DIR)]),
        ],
    }


def _last_raft_index(unit: str) -> int:
    """Return the last index of the Raft log or its snapshot, 0 if the log is missing or has only the membership."""
    try:
        owner, log = locate_log(STATE_DIR, unit)
    except SealError:
        return 0
    index = with_account(owner, log, last_index)
    return index if index > 1 else 0


def _find_start_blockers(unit: str, state: TrustedPath) -> Iterator[str]:
    if os.path.exists(fence_path(unit, RUNTIME_DIR)):
        yield "a handover fence"
    if os.path.exists(drop_in_path(unit)):
        yield f"a maintenance stop, which {playbook_command('resume')} -e evnode_maintenance=NAME ends"
    if is_halted(unit):
        yield "been halted with the chain"
    if under_way(state):
        yield "an unfinished handover"
    if os.path.exists(marker_path(state)):
        yield "an incomplete copy of its block store"
    if systemd.active_state(checkpoint_service(unit)) not in systemd.STOPPED_STATES:
        yield "a block store checkpoint in progress"
