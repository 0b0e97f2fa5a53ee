# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep a member stopped for maintenance, and remember that on the others, because its host may be off."""

from __future__ import annotations

import os

from .._records.store import Record, texts
from .._system import files, systemd, unit_writer
from .._system.paths import MARK, STATE_DIR, UNITS
from .._system.trusted_path import TrustedPath, join, parent
from .._types.status import Maintenance
from .halt import is_halted

_MEMBERS = Record("maintenance.json", texts)
"""The members in maintenance. Every member has the list, so a damaged one is written again."""


def drop_in_path(unit: str) -> TrustedPath:
    return join(UNITS, f"{unit}.service.d", "evnode-maintenance.conf")


def is_kept_stopped(unit: str) -> bool:
    return os.path.exists(drop_in_path(unit)) or is_halted(unit)


def read_maintenance(unit: str) -> Maintenance:
    return {
        "is_on": os.path.exists(drop_in_path(unit)),
        "members": _MEMBERS.find(join(STATE_DIR, unit)) or [],
    }


def block_start(unit: str, drop_in: TrustedPath, *, is_blocked: bool, check: bool) -> bool:
    """Write or remove a drop-in that keeps systemd from starting the unit. Return whether that is a change."""
    is_loaded = os.path.basename(drop_in) in systemd.show(f"{unit}.service", ["DropInPaths"]).get("DropInPaths", "")
    if os.path.exists(drop_in) == is_loaded == is_blocked:
        return False
    if check:
        return True
    if is_blocked:
        # The file is its own condition, so deleting it by hand is enough to allow the start.
        text = unit_writer.unit({"Unit": [("ConditionPathExists", f"!{drop_in}")]}, comments=[MARK])
        files.make_dirs(parent(drop_in), mode=0o755)
        files.write_atomic(drop_in, text.encode(), mode=0o644)
    else:
        files.remove_files([drop_in])
    systemd.daemon_reload()
    return True


def set_maintenance(unit: str, wanted: Maintenance, *, check: bool) -> bool:
    """Stop this host's node and block its start, or allow the start again. Return whether anything changed."""
    service = f"{unit}.service"
    must_stop = wanted["is_on"] and systemd.active_state(service) not in systemd.STOPPED_STATES
    is_changed = must_stop or read_maintenance(unit) != wanted
    is_changed |= block_start(unit, drop_in_path(unit), is_blocked=wanted["is_on"], check=check)
    if check or not is_changed:
        return is_changed
    if must_stop:
        systemd.stop(service)
    if wanted["members"]:
        _MEMBERS.write(join(STATE_DIR, unit), list(wanted["members"]))
    else:
        _MEMBERS.remove(join(STATE_DIR, unit))
    return True
