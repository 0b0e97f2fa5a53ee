# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the outcome of the last handover in which this host took part."""

from __future__ import annotations

import json
import typing as t

from .._system.errors import HaError
from .._system.files import read_bytes
from .._system.paths import RECEIPT, STATE_DIR
from .._system.trusted_path import TrustedPath, join


class Rollback(t.NamedTuple):
    """The node ids of this host and of the single sequencer. Releases up to 1.3.0 recorded no coordinator."""

    member: str | None = None
    coordinator: str | None = None


def read_rollback(unit: str, state_dir: TrustedPath = STATE_DIR) -> Rollback:
    """Return the last handover if that was a committed rollback.

    Never raises: a damaged receipt must not make the host unreadable.
    """
    try:
        receipt = json.loads(read_bytes(join(state_dir, unit, RECEIPT)) or b"{}")
        if receipt["to"] == "single" and receipt["outcome"] == "committed":
            return Rollback(*(str(receipt[key]) if receipt.get(key) else None for key in Rollback._fields))
    except (HaError, LookupError, TypeError, ValueError):
        pass
    return Rollback()
