# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The units that close the node's connections to dead members.

A new leader queries all connected peers for its last block, and waits up to 8 s for a frozen or partitioned one. A
leader that is shutting down waits up to 10 s for such a member too, on the Raft port. Raft connections are closed only
during a shutdown: a running node would reconnect sooner, and then back off for longer each time. The unprivileged watch
service lists the dead members in a file. A unit that runs as root then closes the connections to their addresses on
these two ports, and can do nothing else.
"""

from __future__ import annotations

import typing as t

from .._member.raft_record import state_directory
from .._system import unit_writer
from .._system.host_port import bracket_host, port_number
from .._system.paths import MARK
from .._system.service_names import GONE_PEERS, service_name
from .._system.trusted_path import join
from .._system.unit_writer import Command
from .._watch.gone_peers import FILE
from .install import Service, ServiceSpec

if t.TYPE_CHECKING:
    from .._member.member import Member

_SCRIPT = (
    # The watch service may have put a link or a pipe there.
    'dd if="$0" iflag=nofollow,nonblock bs=4096 count=1 2>/dev/null | { read -r gone; read -r ends; '
    'raft=$2; ports="sport = :$1 or dport = :$1"; '
    '[ -z "$ends" ] || ports="$ports or sport = :$raft or dport = :$raft"; shift 2; while [ $# -gt 1 ]; do '
    'case " $gone " in *" $1 "*) ss --kill --no-header dst "$2" "( $ports )";; esac; shift 2; done; }'
)
"""Its arguments: the file, the ports for P2P and Raft, and name and address of each other member."""


def build_spec(member: Member) -> ServiceSpec:
    """Return the path unit that watches the file, and the service that it starts."""
    return ServiceSpec(locate(member), _render_service_unit(member).encode(), _render_path_unit(member))


def locate(member: Member) -> Service:
    name = service_name(GONE_PEERS, member.unit)
    return Service(join(member.unit_dir, f"{name}.service"), join(member.unit_dir, f"{name}.path"))


def _render_path_unit(member: Member) -> str:
    return unit_writer.unit(
        {
            "Unit": [("Description", f"Watch the list of dead members of {member.unit}")],
            "Path": [("PathChanged", _list_path(member))],
            "Install": [("WantedBy", "multi-user.target")],
        },
        comments=[MARK],
    )


def _render_service_unit(member: Member) -> str:
    p2p = str((member.profile.get("ports") or {}).get("p2p") or 0)
    raft = str(port_number(member.me["raft_address"]))
    others = [word for other in member.others for word in (other["node_id"], bracket_host(other["address"]))]
    return unit_writer.unit(
        {
            "Unit": [
                ("Description", f"Close the connections of {member.unit} to dead members"),
                ("StartLimitIntervalSec", "0"),
            ],
            "Service": [
                ("Type", "oneshot"),
                ("ExecStart", Command(["/bin/sh", "-c", _SCRIPT, _list_path(member), p2p, raft, *others])),
                ("CapabilityBoundingSet", "CAP_NET_ADMIN CAP_DAC_READ_SEARCH"),
                ("ProtectSystem", "strict"),
                ("ProtectHome", "yes"),
                ("PrivateTmp", "yes"),
                ("TimeoutStartSec", "10"),
                ("LogLevelMax", "notice"),  # without a quorum it is started every other second
            ],
        },
        comments=[MARK],
    )


def _list_path(member: Member) -> str:
    return f"/var/lib/private/{state_directory(member.unit)}/{FILE}"
