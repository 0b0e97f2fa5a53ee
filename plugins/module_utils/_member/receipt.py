# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the outcome of the last handover in which this host took part."""

from __future__ import annotations

import typing as t

from .._records.store import Record
from .._system.paths import RECEIPT, STATE_DIR
from .._system.trusted_path import TrustedPath, join


class Rollback(t.NamedTuple):
    """The node ids of this host and of the single sequencer. Either may be unknown."""

    member: str | None = None
    coordinator: str | None = None


RECEIPT_RECORD: Record[dict[str, t.Any]] = Record(RECEIPT, dict)


def read_receipt(state: TrustedPath) -> dict[str, t.Any]:
    """Return the keys of a ``Receipt``. A damaged one has none, and must not make the host unreadable."""
    return RECEIPT_RECORD.find(state) or {}


def read_rollback(unit: str, state_dir: TrustedPath = STATE_DIR) -> Rollback:
    """Return the last handover if that was a committed rollback."""
    receipt = read_receipt(join(state_dir, unit))
    if (receipt.get("to"), receipt.get("outcome")) != ("single", "committed"):
        return Rollback()
    return Rollback(*(str(receipt[key]) if receipt.get(key) else None for key in Rollback._fields))
