# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuse the clients of a host that has no proxy yet. Its node would accept their transactions, and lose them.

The rules use the file, the table and the units of the proxy's rules, which replace them in one step.
"""

from __future__ import annotations

import os
import typing as t

from .._member.member import Member
from .._proxy.client_proxy import proxy_table, record_path
from .._system import systemd
from .._system.process import run
from . import proxy, proxy_rules, proxy_units
from .proxy_host import read_fixed_uid


def close_ports(member: Member, ports: t.Sequence[int], *, closes_local: bool, check: bool) -> list[str]:
    """Close the ports until the proxy is enabled, also after a reboot. Return the changes.

    ``closes_local``: whether the node can be told from other programs on this host, which are then refused too.
    """
    unit = member.unit
    if os.path.exists(record_path(unit)):
        return []
    node_uid = None
    if member.profile["execution"]:
        node_uid = read_fixed_uid(member.service)
        closes_local = closes_local and node_uid is not None
    rules = proxy_rules.render_closed_rules(unit, ports, closes_local=closes_local, node_uid=node_uid)
    changed, timer = proxy.find_changed(proxy_units.render_rules_files(member, rules)), proxy_units.rules_timer(unit)
    if not changed and systemd.active_state(timer) == "active" and _is_loaded(unit):
        return []
    if not check:
        proxy.install_rules(unit, rules, changed)
    return [f"refuse clients on TCP port {', '.join(map(str, ports))} until this host has its proxy"]


def _is_loaded(unit: str) -> bool:
    return run(["nft", "list", "table", "inet", proxy_table(unit)]).rc == 0


def open_ports(member: Member, *, check: bool) -> list[str]:
    """Undo ``close_ports`` on a host that has to serve clients without a proxy."""
    return proxy.remove(member, check=check) if proxy_rules.are_ports_closed(member.unit) else []
