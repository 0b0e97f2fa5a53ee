# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The unit of the DA monitor, which members have if they serve metrics."""

from __future__ import annotations

import typing as t

from .._system.packed import pack
from .._system.service_names import DA_MONITOR, service_name
from . import install

if t.TYPE_CHECKING:
    from .._da_monitor import daemon  # noqa: F401 - Ansible sends only the files that it sees imported
    from .._member.member import Member


def locate(member: Member) -> install.Service:
    return install.locate_service(DA_MONITOR, member)


def build_spec(member: Member) -> install.ServiceSpec:
    service = locate(member)
    settings = [
        ("User", str(member.profile["user"])),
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
    unit = install.render_daemon_unit(f"DA access monitor for {member.unit}", service, member.unit, settings)
    return install.ServiceSpec(service, pack("_da_monitor.daemon"), unit)
