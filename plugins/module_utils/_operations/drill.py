# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Inject a fault into a member for a failover drill. A timer on its host reverts it, even if the run is killed."""

from __future__ import annotations

import shlex
import typing as t

from .._system import systemd
from .._system.nftables import table_name
from .._system.process import run as _run
from .._system.service_names import DRAIN, service_unit
from .._system.systemd import UnitError, run_after

if t.TYPE_CHECKING:
    from .._member.member import Member
    from .._system.process import Runner

_FAULT_DURATION_S = 10


def _table(unit: str) -> str:
    return table_name("evnode_drill_", unit)


def recovery_script(unit: str) -> str:
    """Return the shell commands that revert a fault of any kind. They are harmless without a fault."""
    service = shlex.quote(f"{unit}.service")
    return (
        f"nft delete table inet {_table(unit)} 2>/dev/null; systemctl kill --signal=CONT {service} 2>/dev/null; "
        f"systemctl start {service}"
    )


def inject(member: Member, kind: str, *, run: Runner = _run) -> None:
    """Inject the fault. The timer that reverts it is started first, so the fault is always limited in time."""
    service = member.service
    run_after(
        f"evnode-drill-{member.unit}", _FAULT_DURATION_S, ["/bin/sh", "-c", recovery_script(member.unit)], run=run
    )
    if kind == "stopped":
        systemd.stop(service_unit(DRAIN, member.unit), run=run)  # a fault has no drain
        systemd.stop(service, run=run)
    elif kind == "cut off":
        done = run(["nft", "-f", "-"], stdin=_isolation_rules(member))
        if done.rc != 0:
            raise UnitError(f"nft could not isolate the member from its peers: {done.stderr.strip()}")
    else:
        signal = {"killed": "KILL", "frozen": "STOP"}[kind]
        done = run(["systemctl", "kill", f"--signal={signal}", "--", service])
        if done.rc != 0:
            raise UnitError(f"systemctl kill failed for {service}: {done.stderr.strip()}")


def _isolation_rules(member: Member) -> str:
    table = _table(member.unit)
    lines = [f"add table inet {table}"]
    for chain, direction in (("input", "saddr"), ("output", "daddr")):
        lines.append(f"add chain inet {table} {chain} {{ type filter hook {chain} priority -160; policy accept; }}")
        for peer in (other["address"] for other in member.others):
            family = "ip6" if ":" in peer else "ip"
            lines.append(f"add rule inet {table} {chain} {family} {direction} {peer} drop")
    return "\n".join([*lines, ""])
