# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A member's files during a halt of the chain. They are not those of maintenance, so neither ends the other."""

from __future__ import annotations

import os
import typing as t

from .._records.store import Record
from .._system.paths import STATE_DIR, UNITS
from .._system.trusted_path import TrustedPath, join, parent
from .._types.status import Halt, StoredBlock

_HALT = Record("halt.json", Halt)


def drop_in_path(unit: str) -> TrustedPath:
    return join(UNITS, f"{unit}.service.d", "evnode-halt.conf")


def record_path(unit: str) -> TrustedPath:
    return _HALT.path(join(STATE_DIR, unit))


def is_halted(unit: str) -> bool:
    return os.path.exists(drop_in_path(unit))


def read_halt(unit: str) -> Halt | None:
    return read_record(unit) if is_halted(unit) else None


def read_record(unit: str) -> Halt:
    """The record outlasts the halt until the chain has a new block, for a second halt after a failed resume."""
    unknown = Halt(checksums={}, stopped=[], height=None, stored_heights=None, store=None)
    return _HALT.find(join(STATE_DIR, unit)) or unknown


def write_halt(unit: str, halt: Halt) -> None:
    _HALT.write(join(STATE_DIR, unit), halt)


def find_write_problem(unit: str) -> str | None:
    """Return why this host could not record a halt, or its end."""
    for directory in filter(os.path.isdir, (parent(record_path(unit)), parent(drop_in_path(unit)))):
        if not os.access(directory, os.W_OK):
            return f"{directory} is read-only"
        space = os.statvfs(directory)
        if space.f_blocks and not space.f_bfree:
            return f"the disk with {directory} is full"
    return None


def begin_record(earlier: Halt, store: StoredBlock, checksums: t.Mapping[str, str | None]) -> Halt:
    """Return the record of a new halt, which continues the earlier one if the chain has had no block since.

    Otherwise, a member that the earlier one lists as stopped may have been replaced.
    """
    height = store["height"] or store["logged"]
    if height and height <= (earlier["height"] or 0):
        return {**earlier, "checksums": checksums}
    return Halt(checksums=checksums, stopped=[], height=None, stored_heights={}, store=earlier["store"])


def extend_record(
    record: Halt, stopped: t.Collection[str], height: int | None, stored_heights: t.Mapping[str, int]
) -> Halt:
    """Return the record after a halt. It only adds, because a repeated halt may reach fewer members than the first."""
    return {
        **record,
        "stopped": sorted({*record["stopped"], *stopped}),
        "height": max(filter(None, (record["height"], height)), default=None),
        "stored_heights": {**(record["stored_heights"] or {}), **stored_heights},
    }


def release_record(record: Halt, untouched: t.Collection[str]) -> Halt:
    """Return the record for a resume, after which only the ``untouched`` members can still be stopped."""
    return {**record, "stopped": [name for name in record["stopped"] if name in untouched]}


def merge_stores(recorded: StoredBlock | None, found: StoredBlock) -> StoredBlock:
    """Return what is known of a store. The record knows more than a stopped node, unless that has run since."""
    if not recorded:
        return found
    if found["height"] and found["height"] == recorded["height"]:
        return {**recorded, "logged": found["logged"]}
    if (found["logged"] or 0) > (recorded["logged"] or 0):
        return found
    if (found["height"] or 0) > (recorded["height"] or recorded["logged"] or 0):
        return found
    return {**recorded, "height": recorded["height"] or found["height"]}
