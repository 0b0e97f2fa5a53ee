# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Render the units that keep the proxy's rules loaded. ``restore`` installs them too, without the controller."""

from __future__ import annotations

from .._member.member import Member
from .._proxy.client_proxy import proxy_table
from .._system import unit_writer
from .._system.paths import MARK
from .._system.service_names import PROXY_RULES, service_name, service_unit
from .._system.trusted_path import TrustedPath, join
from .._system.unit_writer import Command, Units
from .proxy_rules import rules_path

RESTORE_INTERVAL_S = 5
# Loads the rules if they are missing, and once more after br_netfilter has registered its hook at the first bridge.
# Arguments: the table, the rules file, and a file that records the latter until the next boot.
_RESTORE_SCRIPT = (
    'set -- "$@" /sys/class/net/*/bridge; '
    'if [ -e /proc/sys/net/bridge -a -e "$4" -a ! -e "$3" ]; then nft -f "$2" && : >"$3"; exit; fi; '
    'nft list table inet "$1" 2>/dev/null | grep -q reject || exec nft -f "$2"'
)


def rules_timer(unit: str) -> str:
    return f"{service_name(PROXY_RULES, unit)}.timer"


def render_rules_files(member: Member, rules: str) -> dict[TrustedPath, str]:
    """Return the file with these rules, and the units that keep them loaded."""
    unit = member.unit
    return {
        rules_path(unit): rules,
        join(member.unit_dir, service_unit(PROXY_RULES, unit)): render_rules_unit(unit),
        join(member.unit_dir, rules_timer(unit)): render_rules_timer(unit),
    }


def render_rules_unit(unit: str) -> str:
    """The rules do not depend on the proxy's unit: without the proxy they refuse clients."""
    arguments = [proxy_table(unit), rules_path(unit), f"/run/{service_name(PROXY_RULES, unit)}.bridged"]
    return unit_writer.unit(
        {
            "Unit": [
                ("Description", f"Hands the clients of {unit} to the proxy"),
                # Both replace all rules when they start.
                ("After", Units(["nftables.service", "firewalld.service"])),
                ("Before", Units([f"{unit}.service"])),
                ("StartLimitIntervalSec", "0"),
            ],
            "Service": [
                ("Type", "oneshot"),
                ("ExecStart", Command(["/bin/sh", "-c", _RESTORE_SCRIPT, "sh", *arguments])),
                ("TimeoutStartSec", "10"),
                ("LogLevelMax", "notice"),
            ],
            "Install": [("WantedBy", Units(["multi-user.target", "nftables.service"]))],
        },
        comments=[MARK],
    )


def render_rules_timer(unit: str) -> str:
    return unit_writer.unit(
        {
            "Unit": [("Description", f"Restores the rules for the clients of {unit}")],
            "Timer": [("OnActiveSec", "1"), ("OnUnitInactiveSec", str(RESTORE_INTERVAL_S)), ("AccuracySec", "1")],
            "Install": [("WantedBy", "timers.target")],
        },
        comments=[MARK],
    )
