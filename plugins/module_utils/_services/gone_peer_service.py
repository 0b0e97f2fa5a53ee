# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Close the node's connections to members that are gone.

A new leader asks all connected peers for its last block, and waits up to 8 s for one whose host stands still or is cut
off. A leader that ends waits up to 10 s for such a member too, at the Raft port. Until it ends it keeps those: it would
try again sooner, and then wait longer each time. The watch service, which has no rights, names the members in a file.
A unit of root then closes the connections to their addresses at these two ports, and can do nothing else.
"""

from __future__ import annotations

import typing as t

from .._member.raft_record import state_directory
from .._system import unit_writer
from .._system.host_port import bracket_host, port_number
from .._system.paths import MARK
from .._system.trusted_path import join, parent
from .._system.unit_writer import Command
from .._watch.gone_peers import FILE
from . import install
from .install import Service, Wanted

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


def wanted(member: Member) -> Wanted:
    """Return the unit that waits for a name, and the one that it starts then."""
    return Wanted(service(member), _service_text(member).encode(), _path_text(member))


def service(member: Member) -> Service:
    unit = install.named(f"evnode-gone-{member.unit}", member.unit_dir).unit
    return Service(unit, join(parent(unit), f"evnode-gone-{member.unit}.path"))


def _path_text(member: Member) -> str:
    return unit_writer.unit(
        {
            "Unit": [("Description", f"Watch the list of dead members of {member.unit}")],
            "Path": [("PathChanged", _file(member))],
            "Install": [("WantedBy", "multi-user.target")],
        },
        comments=[MARK],
    )


def _service_text(member: Member) -> str:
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
                ("ExecStart", Command(["/bin/sh", "-c", _SCRIPT, _file(member), p2p, raft, *others])),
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


def _file(member: Member) -> str:
    return f"/var/lib/private/{state_directory(member.unit)}/{FILE}"
