# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read how a host stands with its last cluster: whether it has left for good, may return, or has lost its address."""

from __future__ import annotations

import contextlib
import ipaddress
import os

from .._member.receipt import read_rollback
from .._records.node import find_settings
from .._records.rebuild import is_rebuilding
from .._system.errors import HaError
from .._system.host_port import host_of
from .._system.ip_stack import list_local_addresses
from .._system.paths import CONFIG_DIR, HANDOVER_FOLDER, SEAL, STATE_DIR
from .._system.trusted_path import TrustedPath, join
from .._types.mode import Mode
from .._types.profile import Absence, LastCluster


def read_last_cluster(
    unit: str, mode: str, config_dir: TrustedPath = CONFIG_DIR, state_dir: TrustedPath = STATE_DIR
) -> LastCluster:
    """Never raises: a damaged record must not make the host unreadable."""
    rollback = read_rollback(unit, state_dir)
    facts: LastCluster = {
        "rolled_back_to": rollback.coordinator,
        "rolled_back_as": rollback.member,
        "rejoins_after": None,
        "lost_address": None,
    }
    with contextlib.suppress(HaError, OSError, ValueError):
        if mode == Mode.FOLLOWER:
            facts["rejoins_after"] = _find_absence(unit, state_dir)
        if mode == Mode.RAFT or facts["rejoins_after"]:
            facts["lost_address"] = _find_lost_address(unit, config_dir)
    return facts


def _find_absence(unit: str, state_dir: TrustedPath) -> Absence | None:
    """The cleanup after a rollback removes the seal. Until a handover has ended, its promise may bind this host."""
    if is_rebuilding(unit, state_dir):
        return "rebuild"
    has_log = os.path.exists(join(state_dir, unit, SEAL))
    return "catch-up" if has_log and not os.path.exists(join(state_dir, unit, HANDOVER_FOLDER)) else None


def _find_lost_address(unit: str, config_dir: TrustedPath) -> str | None:
    """Return the address of this member in its cluster, if no interface of this host has it."""
    raft_address = find_settings(unit, config_dir).raft_address
    if not raft_address:
        return None
    address = host_of(raft_address)
    # Not by binding it: with ip_nonlocal_bind, which is common beside HAProxy, that always succeeds.
    addresses = list_local_addresses()
    return address if addresses and ipaddress.ip_address(address) not in addresses else None
