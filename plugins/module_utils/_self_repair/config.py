# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The configuration of the DA monitor and of its repair unit."""

from __future__ import annotations

import os
import typing as t

from .._member.member import Member
from .turns import Turns, slot_blocks

if t.TYPE_CHECKING:
    from .._types.profile import MemberProfile

AS_ROOT = "repair"
"""The second argument with which the repair unit starts the monitor's zipapp."""


class RepairConfig(t.NamedTuple):
    """What a member needs to repair itself. ``profile`` and ``members`` have only the keys that a repair uses."""

    name: str
    profile: t.Mapping[str, t.Any]
    members: t.Sequence[t.Mapping[str, str]]
    watch_port: int
    intake_ports: t.Sequence[int] = ()
    start_files: t.Sequence[tuple[str, int]] = ()
    """The paths without which the node cannot start, each with the ``os.access`` mode that it needs."""
    client_unit: str | None = None
    """The execution client's unit, None if it is unknown."""

    @property
    def member(self) -> Member:
        profile = t.cast("MemberProfile", self.profile)
        return Member(profile, {"members": self.members}, self.name, intake_ports=self.intake_ports)

    @property
    def turns(self) -> Turns:
        node_ids = sorted(member["node_id"] for member in self.members)
        position = node_ids.index(self.member.me["node_id"])
        return Turns(position, len(node_ids), slot_blocks(self.profile["block_time_s"]))

    def find_start_problem(self) -> str | None:
        """Call this as the node's account."""
        for path, mode in self.start_files:
            if not os.access(path, mode):
                return f"the node could not start again, because its account cannot use {path}"
        return None


class MonitorConfig(t.NamedTuple):
    """The JSON argument in both units. Installed units contain these field names."""

    unit: str
    rpc_address: str = ""
    has_metrics: bool = True
    self_repair: t.Mapping[str, t.Any] | None = None
    """Fields of ``RepairConfig``; None if the member must not repair itself."""
    pending_limit: int = 0

    @property
    def repair(self) -> RepairConfig | None:
        return RepairConfig(**self.self_repair) if self.self_repair else None
