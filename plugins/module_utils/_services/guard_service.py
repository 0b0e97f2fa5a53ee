# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The unit of the guard service, which runs as the node's account."""

from __future__ import annotations

import json
import os
import typing as t

from .._member.guard_state import guard_directory
from .._member.mode import link_path
from .._member.store import member_path
from .._node.raft_store import LOG
from .._system.packed import pack
from .._system.service_names import GUARD, service_name
from . import install

if t.TYPE_CHECKING:
    from .._guard import daemon  # noqa: F401 - Ansible sends only the files that it sees imported
    from .._member.member import Member


def locate(member: Member) -> install.Service:
    return install.locate_service(GUARD, member)


def build_spec(member: Member) -> install.ServiceSpec:
    service, node = locate(member), member.profile
    config = {
        "node_id": member.me["node_id"],
        "raft_log": os.path.join(member.raft_dir, LOG),
        "rpc_address": node["rpc_address"],
        "raft_address": member.me["raft_address"],
        "others": [other["raft_address"] for other in member.others],
        "block_time_s": node["block_time_s"],
        "directory": guard_directory(member.unit),
        "service": member.service,
        "store": member_path(str(node["db_path"])),
        "mode_link": link_path(member.config_dir, member.unit),
        "watch_port": member.watch_port or 0,
    }
    settings = [
        # It reads the Raft log, flushes the block store, and may have to kill the node.
        ("User", str(node["user"])),
        ("Group", str(node["group"])),
        # It must act within a block time, also on a busy host.
        ("Nice", "-10"),
        ("RestartSec", "1"),
        # The record of its interventions survives a restart, and so an upgrade.
        ("RuntimeDirectory", service_name(GUARD, member.unit)),
        ("RuntimeDirectoryPreserve", "restart"),
        ("StateDirectory", service_name(GUARD, member.unit)),
        ("NoNewPrivileges", "yes"),
        # A node that runs as root may have its Raft log below another user's home directory.
        ("CapabilityBoundingSet", "CAP_DAC_READ_SEARCH" if node["user"] == "root" else ""),
        ("ProtectSystem", "strict"),
        ("ProtectHome", "read-only"),
        ("PrivateTmp", "yes"),
        ("MemoryMax", "512M"),
    ]
    # After a power loss, the first election is the one that most needs the guard.
    unit = install.render_daemon_unit(
        f"Double-signing guard for {member.unit}", service, json.dumps(config), settings, before=member.service
    )
    return install.ServiceSpec(service, pack("_guard.daemon"), unit)
