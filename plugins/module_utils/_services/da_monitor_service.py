# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The unit of the DA monitor, which runs as the node's account."""

from __future__ import annotations

import json
import os
import typing as t

from .._drain.drain import drain_profile
from .._member.readiness import list_start_files
from .._node.pending_limit import limit_of
from .._self_repair.config import MonitorConfig, RepairConfig
from .._system.packed import pack
from .._system.service_names import DA_MONITOR, service_name
from . import install, watch_service

if t.TYPE_CHECKING:
    from .._member.member import Member
    from .._self_repair import service as _service  # noqa: F401 - Ansible sends only the files that it sees imported

_MEMBER_KEYS = ("name", "node_id", "address", "raft_address")


def locate(member: Member) -> install.Service:
    return install.locate_service(DA_MONITOR, member)


def repairs_itself(member: Member) -> bool:
    return member.self_repair and bool(member.watch_port) and not watch_service.has_forced_inclusion(member)


def describe_settings(member: Member) -> dict[str, t.Any]:
    """Return this service's fields of the record ``Services``."""
    repairs = repairs_itself(member)
    return {
        "self_repair": repairs,
        "repair_intake_ports": list(member.intake_ports) if repairs else [],
        "repair_client_unit": member.client.unit if repairs and member.client else "",
    }


def build_argument(member: Member) -> str:
    repair = _describe_repair(member)._asdict() if repairs_itself(member) else None
    limit = limit_of(member.profile)
    config = MonitorConfig(member.unit, member.profile["rpc_address"], bool(member.watch_port), repair, limit)
    return json.dumps(config._asdict())


def _describe_repair(member: Member) -> RepairConfig:
    """Every account can read the unit. The profile has its secrets masked."""
    profile = drain_profile(member.profile)
    if "da_block_time_s" in member.profile:
        profile["da_block_time_s"] = member.profile["da_block_time_s"]
    if limit := limit_of(member.profile):
        profile["pending_limit"] = limit
    return RepairConfig(
        name=member.name,
        profile=profile,
        members=[{key: each[key] for key in _MEMBER_KEYS} for each in member.cluster["members"]],
        watch_port=member.watch_port or 0,
        intake_ports=member.intake_ports,
        # The monitor's sandbox makes everything read-only.
        start_files=[(path, mode) for path, mode in list_start_files(member).values() if not mode & os.W_OK],
        client_unit=member.client.unit if member.client else None,
    )


def build_spec(member: Member) -> install.ServiceSpec:
    service = locate(member)
    settings = [
        ("User", member.profile["user"]),
        ("Group", str(member.profile["group"])),
        ("RestartSec", "10"),
        ("RuntimeDirectory", service_name(DA_MONITOR, member.unit)),
        ("NoNewPrivileges", "yes"),
        ("CapabilityBoundingSet", ""),
        ("ProtectSystem", "strict"),
        ("ProtectHome", "read-only"),
        ("PrivateTmp", "yes"),
        ("MemoryMax", "256M"),
    ]
    unit = install.render_daemon_unit(f"DA monitor for {member.unit}", service, build_argument(member), settings)
    return install.ServiceSpec(service, pack("_self_repair.service"), unit)
