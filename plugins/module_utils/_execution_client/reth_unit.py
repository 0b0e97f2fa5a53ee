# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the flags that preflight checks from the unit of a host's reth, whoever has installed it."""

from __future__ import annotations

import mmap

from .._facts.client_unit import kind_of, read_unit
from .._facts.discovery import Host
from .._facts.unit_command import rights_of
from .._node.client_flags import PERSISTENCE_FLAGS, REBUILD_BLOCK_FLAG, UNWIND_FLAG, parse_flags
from .._system.as_account import with_rights_for
from .._system.errors import HaError
from .._system.files import open_regular
from .._system.trusted_path import TrustedPath
from .._types.host_facts import RethUnit
from .._types.readings import Raw
from .source import find_unit

_CHECKED_FLAGS = (REBUILD_BLOCK_FLAG, UNWIND_FLAG, *PERSISTENCE_FLAGS)
"""Other flags may contain secrets."""


def read_reth(named_unit: str, engine_url: str) -> RethUnit | None:
    """Return the named unit, or else the one at the Engine API. None unless a systemd unit runs reth."""
    try:
        unit = named_unit or find_unit(engine_url, Host())
        raw, _root = read_unit(unit)
    except (HaError, OSError):
        return None
    kind = kind_of(raw["binary"])
    if not kind or kind.word != "reth":
        return None
    flags = {flag.name: flag.value or "" for flag in parse_flags(raw["arguments"]) if flag.name in _CHECKED_FLAGS}
    return {"unit": unit, "flags": flags, "can_rebuild_block": REBUILD_BLOCK_FLAG in flags or _has_rebuild_flag(raw)}


def _has_rebuild_flag(raw: Raw) -> bool:
    """Search the binary instead of running it, because it may need the libraries of its root directory."""

    def search(path: TrustedPath) -> bool:
        with open_regular(path) as file, mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as content:
            return content.find(REBUILD_BLOCK_FLAG.encode()) >= 0

    try:
        return with_rights_for(raw["binary"], rights_of(raw["account"]), search)
    except (HaError, OSError, ValueError):
        return False  # a refusal would demand a flag with which this client may not start
