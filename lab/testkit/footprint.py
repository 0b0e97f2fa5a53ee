# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The units, accounts, nftables tables, ports and packages of the hosts, to compare them with a plan."""

from __future__ import annotations

import fnmatch
import re
from typing import NamedTuple

from lab import machine
from lab.settings import Settings

_LISTINGS = {
    "unit": "systemctl list-unit-files --no-legend | grep -v transient | cut -d' ' -f1",
    "drop-in": "find /etc/systemd/system -path '*.d/*.conf' | cut -d/ -f5",
    "account": "getent passwd | cut -d: -f1",
    "table": "nft list tables | cut -d' ' -f3",
    "port": "ss -Hltn | awk '{print $4}' | sed 's/.*://'",
    "package": "dpkg-query --show --showformat='${Package}\\n'",
}


class Item(NamedTuple):
    host: str
    kind: str
    name: str


def read_footprint(lab: Settings) -> set[Item]:
    script = "; ".join(f"{listing} | sed 's/^/{kind} /'" for kind, listing in _LISTINGS.items())
    return {
        Item(host.name, *line.split())
        for host in lab.hosts
        for line in machine.execute(host, ["sh", "-c", script]).stdout.splitlines()
    }


def find_unplanned(lab: Settings, plan: str, before: set[Item]) -> list[Item]:
    """Return what the hosts have gained, and the plan does not name. New members get the sequencer's own ports."""
    words = set(re.findall(r"[\w*-]+(?:\.service)?", plan))
    services = set(re.findall(r"[\w-]+", plan.partition(f"evnode-NAME-{lab.layout.unit}:")[2].partition(". See")[0]))
    ports = {item.name for item in before if item.kind == "port"}

    def is_planned(item: Item) -> bool:
        if own := re.fullmatch(rf"evnode-(.+)-{re.escape(lab.layout.unit)}\.\w+(\.d)?", item.name):
            return own[1] in services
        if item.kind == "table":
            return any(fnmatch.fnmatch(item.name, word) for word in words if word.startswith("evnode_"))
        return item.name.removesuffix(".d") in words or (item.kind == "port" and item.name in ports)

    return sorted(item for item in read_footprint(lab) - before if not is_planned(item))
