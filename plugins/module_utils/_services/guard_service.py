# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The service that guards a member, see ``guard``; it has the rights of the node's account."""

from __future__ import annotations

import json
import os
import typing as t

from .._node.raft_store import LOG
from .._system import unit_writer
from .._system.packed import pack
from .._system.paths import MARK, guard_directory
from .._system.unit_writer import Command
from . import install
from .install import Service, Wanted

if t.TYPE_CHECKING:
    from collections.abc import Mapping

    from .._guard import daemon as guard  # noqa: F401 - Ansible sends along what it sees imported
    from .._member.member import Member


def wanted(member: Member) -> Wanted:
    """Return the service as it is to be."""
    files, node = service(member), member.profile
    settings = {
        "node_id": member.me["node_id"],
        "raft_log": os.path.join(member.raft_dir, LOG),
        "rpc_address": node["rpc_address"],
        "raft_address": member.me["raft_address"],
        "others": [other["raft_address"] for other in member.others],
        "block_time_s": node["block_time_s"],
        "directory": guard_directory(member.unit),
        "service": member.service,
    }
    return Wanted(files, pack("_guard.daemon"), unit_text(member, files.program, settings))


def service(member: Member) -> Service:
    return install.named(f"evnode-guard-{member.unit}", member.unit_dir)


def unit_text(member: Member, program: str, settings: Mapping[str, t.Any]) -> str:
    return unit_writer.unit(
        {
            "Unit": [
                ("Description", f"Double-signing guard for {member.unit}"),
                ("After", "network-online.target"),
                ("Wants", "network-online.target"),
                ("StartLimitIntervalSec", "0"),
            ],
            "Service": [
                ("ExecStart", Command([install.python(), "-I", program, json.dumps(settings)])),
                # It reads the Raft log, and may have to end the node's process.
                ("User", str(member.profile["user"])),
                ("Group", str(member.profile["group"])),
                # It has less than a block time, also on a busy host.
                ("Nice", "-10"),
                ("Restart", "always"),
                ("RestartSec", "1"),
                # Which leadership it has ended is remembered until the service is stopped.
                ("RuntimeDirectory", os.path.basename(guard_directory(member.unit))),
                ("RuntimeDirectoryPreserve", "restart"),
                ("NoNewPrivileges", "yes"),
                # A node that runs as root may have its Raft log below another user's home directory.
                ("CapabilityBoundingSet", "CAP_DAC_READ_SEARCH" if member.profile["user"] == "root" else ""),
                ("ProtectSystem", "strict"),
                ("ProtectHome", "read-only"),
                ("PrivateTmp", "yes"),
                ("MemoryMax", "512M"),
            ],
            "Install": [("WantedBy", "multi-user.target")],
        },
        comments=[MARK],
    )
