# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The unit of ``da_monitor``, which members have if they serve metrics."""

from __future__ import annotations

import os
import typing as t

from .._da_monitor.daemon import runtime_directory
from .._system import unit_writer
from .._system.packed import pack
from .._system.paths import MARK
from .._system.unit_writer import Command
from . import install
from .install import Service, Wanted

if t.TYPE_CHECKING:
    from .._member.member import Member


def wanted(member: Member) -> Wanted:
    files = service(member)
    return Wanted(files, pack("_da_monitor.daemon"), unit_text(member, files.program))


def service(member: Member) -> Service:
    return install.named(f"evnode-da-{member.unit}", member.unit_dir)


def unit_text(member: Member, program: str) -> str:
    return unit_writer.unit(
        {
            "Unit": [
                ("Description", f"DA access monitor for {member.unit}"),
                ("After", "network-online.target"),
                ("Wants", "network-online.target"),
                ("StartLimitIntervalSec", "0"),
            ],
            "Service": [
                ("ExecStart", Command([install.python(), "-I", program, member.unit])),
                ("User", str(member.profile["user"])),
                ("Group", str(member.profile["group"])),
                ("Restart", "always"),
                ("RestartSec", "10"),
                ("RuntimeDirectory", os.path.basename(runtime_directory(member.unit))),
                ("NoNewPrivileges", "yes"),
                ("CapabilityBoundingSet", ""),
                ("ProtectSystem", "strict"),
                ("ProtectHome", "read-only"),
                ("PrivateTmp", "yes"),
                ("MemoryMax", "256M"),
            ],
            "Install": [("WantedBy", "multi-user.target")],
        },
        comments=[MARK],
    )
