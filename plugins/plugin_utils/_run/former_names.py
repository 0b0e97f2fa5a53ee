# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Give renamed hosts their current names in what the members have recorded about each other.

Each function takes ``Roster.current_names``. The records keep the former names until a run writes them again.
"""

from __future__ import annotations

import typing as t
from collections.abc import Iterable, Mapping

from ...module_utils._types.status import Halt, Maintenance, Status

_T = t.TypeVar("_T")


def _rename(names: Iterable[str], current: Mapping[str, str]) -> list[str]:
    return [current.get(name, name) for name in names]


def rename_keys(values: Mapping[str, _T], current: Mapping[str, str]) -> dict[str, _T]:
    return {current.get(name, name): value for name, value in values.items()}


def rename_in_maintenance(record: Maintenance, current: Mapping[str, str]) -> Maintenance:
    return {**record, "members": _rename(record["members"], current)} if current else record


def rename_in_halt(record: Halt, current: Mapping[str, str]) -> Halt:
    if not current:
        return record
    heights = record["stored_heights"] and rename_keys(record["stored_heights"], current)
    return {**record, "stopped": _rename(record["stopped"], current), "stored_heights": heights}


def rename_in_status(status: Status, current: Mapping[str, str]) -> Status:
    if not current:
        return status
    renamed = status.copy()
    if maintenance := status.get("maintenance"):
        renamed["maintenance"] = rename_in_maintenance(maintenance, current)
    if halt := status.get("halt"):
        renamed["halt"] = rename_in_halt(halt, current)
    if clients := status.get("clients"):
        renamed["clients"] = clients = clients.copy()
        if proxy := clients["proxy"]:
            leaders = _rename(proxy["leaders"], current)
            clients["proxy"] = {**proxy, "leaders": leaders, "unreached": rename_keys(proxy["unreached"], current)}
        if peers := clients["peers"]:
            connected = _rename(peers["connected"], current)
            clients["peers"] = {**peers, "connected": connected, "enodes": rename_keys(peers["enodes"], current)}
    return renamed
