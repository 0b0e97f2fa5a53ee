# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The units that carry out the requests of the DA monitor as root, with only the access that these need."""

from __future__ import annotations

from .._da.da_start import start_path
from .._member.member import Member
from .._records.lock import MAX_REPAIR_S
from .._self_repair.config import AS_ROOT
from .._self_repair.request import request_path
from .._system import unit_writer
from .._system.paths import MARK
from .._system.service_names import REPAIR, service_name
from .._system.trusted_path import join, parent
from .._system.unit_writer import Command, Words
from . import da_monitor_service
from .install import Service, ServiceSpec, find_python


def locate(member: Member) -> Service:
    name = service_name(REPAIR, member.unit)
    return Service(join(member.unit_dir, f"{name}.service"), join(member.unit_dir, f"{name}.path"))


def build_spec(member: Member) -> ServiceSpec:
    """Return the path unit that watches the request, and the service that it starts."""
    path_unit = unit_writer.unit(
        {
            "Unit": [("Description", f"Watch the requests of the DA monitor for {member.unit}")],
            "Path": [("PathChanged", request_path(member.unit))],
            "Install": [("WantedBy", "multi-user.target")],
        },
        comments=[MARK],
    )
    return ServiceSpec(locate(member), _render_service_unit(member).encode(), path_unit)


def _render_service_unit(member: Member) -> str:
    zipapp, argument = da_monitor_service.locate(member).binary, da_monitor_service.build_argument(member)
    writable = [parent(start_path(member.unit, member.config_dir))]
    capabilities, timeout_s = "", 30
    if da_monitor_service.repairs_itself(member):
        # After a boot, the directory of the run lock does not exist.
        writable += [parent(member.run_dir), member.state]
        # For the drain, and to see whether the node's binary was replaced.
        capabilities, timeout_s = "CAP_NET_ADMIN CAP_SYS_PTRACE", MAX_REPAIR_S
        if member.client:
            # The files of an operator's unit may belong to another account, or be linked from its home.
            capabilities += " CAP_DAC_READ_SEARCH"
    memory = "256M"
    if member.profile.get("execution"):
        # It parses the client's chain file, in a child process that has the client's account.
        capabilities, memory = f"{capabilities} CAP_SETUID CAP_SETGID CAP_KILL".lstrip(), "1G"
    return unit_writer.unit(
        {
            "Unit": [("Description", f"DA repair for {member.unit}"), ("StartLimitIntervalSec", "0")],
            "Service": [
                ("Type", "oneshot"),
                ("ExecStart", Command([find_python(), "-I", zipapp, argument, AS_ROOT])),
                ("SyslogIdentifier", service_name(REPAIR, member.unit)),
                ("NoNewPrivileges", "yes"),
                ("CapabilityBoundingSet", capabilities),
                # No PrivateTmp=, which would create directories in /tmp and /var/tmp at every start.
                ("ProtectSystem", "strict"),
                ("ReadWritePaths", Words(f"-{path}" for path in writable)),
                ("ProtectHome", "read-only"),
                ("MemoryMax", memory),
                ("TimeoutStartSec", str(timeout_s)),
                ("LogLevelMax", "notice"),  # it is started every minute
            ],
        },
        comments=[MARK],
    )
