# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The unit that drains a leader before ``systemctl stop``, ``systemctl restart`` or a reboot stops its node.

A drain needs root, and the service account may control the environment of the node's unit. So this is a unit of its
own, which systemd starts after the node and stops before it.
"""

from __future__ import annotations

import json
import math
import typing as t

from .._drain.drain import MAX_BLOCKS_TIMEOUT_S, drain_profile
from .._drain.drain_mark import NOTICE_S, drain_table, mark_path, reopen_script
from .._drain.stop_by_hand import DrainConfig
from .._member.mode import link_path
from .._system import unit_writer
from .._system.packed import pack
from .._system.paths import MARK, fence_path
from .._system.service_names import DRAIN, GUARD, PROXY, WATCH, service_name, service_unit
from .._system.unit_writer import Command, Units
from . import install

if t.TYPE_CHECKING:
    from .._member.member import Member

_CLOSING_TIMEOUT_S = 10
# These checks take milliseconds. A handover and an automatic restart must not wait for Python.
_STOP_SCRIPT = (
    "node=$1 fence=$2 mode_link=$3 table=$4; shift 4; "
    'test -e "$fence" && exit 0; '
    'case $(readlink "$mode_link") in raft|*/raft) ;; *) exit 0 ;; esac; '
    # Without a job for the node, only this unit is being stopped.
    'test "$(systemctl show --property=Job --property=MainPID -- "$node" | grep -c "=[1-9]")" = 2 || exit 0; '
    'nft list table inet "$table" >/dev/null 2>&1 && exit 0; '
    'exec "$@"'
)
_START_SCRIPT = (
    "mark=$1 notice_s=$2 timer=$3 reopen=$4; "
    # The proxies may not have noticed yet that this member no longer leads.
    'test -e "$mark" && sleep "$notice_s"; '
    'sh -c "$reopen" 2>/dev/null; '
    'systemctl stop --no-block -- "$timer" 2>/dev/null; '
    "exit 0"
)


def locate(member: Member) -> install.Service:
    return install.locate_service(DRAIN, member)


def build_spec(member: Member) -> install.ServiceSpec:
    service, unit = locate(member), member.unit
    name = service_name(DRAIN, unit)
    client = member.client.service if member.client else None
    config = DrainConfig(drain_profile(member.profile), member.intake_ports, client, service_name("reopen", unit))
    start = [mark_path(unit, by_hand=True), f"{NOTICE_S:g}", f"{config.timer}.timer", reopen_script(unit, by_hand=True)]
    stop = [member.service, fence_path(unit, member.run_dir), link_path(member.config_dir, unit), drain_table(unit)]
    stop += [install.find_python(), "-I", service.binary, json.dumps(config._asdict())]
    timeout_s = _CLOSING_TIMEOUT_S + (member.profile.get("scrape_interval_s") or 0) + MAX_BLOCKS_TIMEOUT_S
    # A shutdown stops these only after the drain. Both firewalls remove all rules when they stop.
    needed = [
        member.service,
        *([client] if client else []),
        *(service_unit(kind, unit) for kind in (GUARD, WATCH, PROXY)),
        "network.target",
        "nftables.service",
        "firewalld.service",
    ]
    text = unit_writer.unit(
        {
            "Unit": [
                ("Description", f"Drain the clients of {unit} before it is stopped"),
                ("PartOf", Units([member.service])),
                ("After", Units(needed)),
                ("StartLimitIntervalSec", "0"),
            ],
            "Service": [
                ("Type", "oneshot"),
                ("RemainAfterExit", "yes"),
                ("ExecStart", Command(["/bin/sh", "-c", _START_SCRIPT, "sh", *start])),
                ("ExecStop", Command(["/bin/sh", "-c", _STOP_SCRIPT, "sh", *stop])),
                ("TimeoutStartSec", "30"),
                ("TimeoutStopSec", str(math.ceil(timeout_s))),
                ("SyslogIdentifier", name),
                ("RuntimeDirectory", name),
                ("RuntimeDirectoryPreserve", "yes"),  # the mark stays for as long as the ports are closed
                ("NoNewPrivileges", "yes"),
                ("CapabilityBoundingSet", "CAP_NET_ADMIN"),
                ("ProtectSystem", "strict"),
                ("ProtectHome", "yes"),
            ],
            "Install": [("WantedBy", Units([member.service]))],
        },
        comments=[MARK],
    )
    return install.ServiceSpec(service, pack("_drain.stop_by_hand"), text, part_of=member.service)
