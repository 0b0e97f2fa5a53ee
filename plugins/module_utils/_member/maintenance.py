# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep a member stopped for maintenance, and remember that on the others, because its host may be off."""

from __future__ import annotations

import json
import os

from .._system import files, systemd, unit_writer
from .._system.paths import MARK, STATE_DIR, UNITS
from .._system.trusted_path import TrustedPath, join, parent
from .._types.status import Maintenance


def drop_in_path(unit: str) -> TrustedPath:
    return join(UNITS, f"{unit}.service.d", "evnode-maintenance.conf")


def record_path(unit: str) -> TrustedPath:
    return join(STATE_DIR, unit, "maintenance.json")


def read_maintenance(unit: str) -> Maintenance:
    return {
        "is_on": os.path.exists(drop_in_path(unit)),
        "members": json.loads(files.read_bytes(record_path(unit)) or b"[]"),
    }


def set_maintenance(unit: str, wanted: Maintenance, *, check: bool) -> bool:
    """Stop this host's node and block its start, or allow the start again. Return whether anything changed."""
    service, path = f"{unit}.service", drop_in_path(unit)
    state = systemd.show(service, ["ActiveState", "DropInPaths"])
    must_stop = wanted["is_on"] and state.get("ActiveState") not in systemd.STOPPED_STATES
    is_loaded = os.path.basename(path) in state.get("DropInPaths", "")
    is_changed = must_stop or read_maintenance(unit) != wanted or is_loaded != wanted["is_on"]
    if check or not is_changed:
        return is_changed
    if wanted["is_on"]:
        # The file is its own condition, so deleting it by hand ends the maintenance.
        text = unit_writer.unit({"Unit": [("ConditionPathExists", f"!{path}")]}, comments=[MARK])
        files.make_dirs(parent(path), mode=0o755)
        files.write_atomic(path, text.encode(), mode=0o644)
    else:
        files.remove_files([path])
    if wanted["is_on"] or is_loaded:
        systemd.daemon_reload()
    if must_stop:
        systemd.stop(service)
    if wanted["members"]:
        files.make_dirs(parent(record_path(unit)), mode=0o700)
        files.write_atomic(record_path(unit), json.dumps(wanted["members"]).encode(), mode=0o600)
    else:
        files.remove_files([record_path(unit)])
    return True
