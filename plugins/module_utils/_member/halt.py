# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A member's files during a halt of the chain. They are not those of maintenance, so neither ends the other."""

from __future__ import annotations

import json
import os

from .._system import files
from .._system.paths import STATE_DIR, UNITS
from .._system.trusted_path import TrustedPath, join, parent
from .._types.status import Halt


def drop_in_path(unit: str) -> TrustedPath:
    return join(UNITS, f"{unit}.service.d", "evnode-halt.conf")


def record_path(unit: str) -> TrustedPath:
    return join(STATE_DIR, unit, "halt.json")


def is_halted(unit: str) -> bool:
    return os.path.exists(drop_in_path(unit))


def read_halt(unit: str) -> Halt | None:
    if not is_halted(unit):
        return None
    record = json.loads(files.read_bytes(record_path(unit)) or b"{}")
    return Halt(checksums=record.get("checksums", {}), stopped=record.get("stopped", []), height=record.get("height"))


def write_halt(unit: str, halt: Halt) -> None:
    files.make_dirs(parent(record_path(unit)), mode=0o700)
    files.write_atomic(record_path(unit), json.dumps(halt).encode(), mode=0o600)
