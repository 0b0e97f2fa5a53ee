# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The marker of a rebuild that has moved the data aside. A new Raft log or a rollback removes it."""

from __future__ import annotations

import os
import typing as t

from .._system.paths import STATE_DIR
from .._system.trusted_path import TrustedPath, join
from .store import Record


class Rebuild(t.NamedTuple):
    run: str


REBUILD = Record("rebuild.json", Rebuild)


def is_rebuilding(unit: str, state_dir: TrustedPath = STATE_DIR) -> bool:
    """A damaged marker counts too."""
    state = join(state_dir, unit)
    return os.path.exists(REBUILD.path(state)) or REBUILD.find(state) is not None
