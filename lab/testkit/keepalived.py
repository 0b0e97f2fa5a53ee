# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A floating address on the members, with the keepalived.conf that the collection ships."""

from __future__ import annotations

import re

from lab import machine
from lab.settings import Host, Settings
from lab.shell import run, wait_for

_CONFIG = "/etc/keepalived/keepalived.conf"
_TIMEOUT_S = 180.0
_ARP_CACHE_MS = 3_600_000


def address(lab: Settings) -> str:
    return f"10.87.{lab.index}.100"


def install(lab: Settings) -> None:
    """Follow the manual's steps on every member. The lab's interface has the name of the example's."""
    example = (lab.checkout / "monitoring" / "keepalived.conf").read_text(encoding="utf-8")
    script = f"cat >{_CONFIG}; systemctl enable keepalived; systemctl restart keepalived"
    for host in lab.hosts:
        machine.execute(host, ["sh", "-ec", script], stdin=example.replace("10.0.0.100", address(lab)))
    # Like a router, the lab machine keeps an ARP entry until a host announces another one.
    run(["ip", "ntable", "change", "name", "arp_cache", "dev", lab.uplink, "base_reachable", str(_ARP_CACHE_MS)])


def list_holders(lab: Settings) -> list[Host]:
    def is_holder(host: Host) -> bool:
        return bool(run(["ip", "-n", host.netns, "address", "show", "to", address(lab)]).stdout)

    return [host for host in lab.hosts if is_holder(host)]


def wait_for_holder(lab: Settings, candidates: list[Host]) -> float:
    """Wait until the address has a single holder, which is one of `candidates`. Return the elapsed seconds."""

    def describe_holders() -> str | None:
        holders = list_holders(lab)
        if len(holders) == 1 and holders[0] in candidates:
            return None
        return f"held by {[host.name for host in holders]}"

    return wait_for("a holder of the floating address", describe_holders, timeout=_TIMEOUT_S, interval=0.25)


def move_to(lab: Settings, holder: Host) -> None:
    others = [host for host in lab.hosts if host != holder]
    for host in others:
        machine.execute(host, ["systemctl", "stop", "keepalived"])
    wait_for_holder(lab, [holder])
    for host in others:
        machine.execute(host, ["systemctl", "start", "keepalived"])


def list_states(host: Host) -> list[str]:
    """Return the VRRP states that a host has entered, such as MASTER, BACKUP and FAULT. The oldest is first."""
    log = machine.execute(host, ["journalctl", "--output=cat", "--unit=keepalived"]).stdout
    return re.findall(r"Entering (\w+) STATE", log)


def keep_without_proxy(lab: Settings, sequencer: Host) -> None:
    """Follow the manual's steps for a chain whose proxy is about to be removed."""
    for host in lab.hosts:
        if host != sequencer:
            machine.execute(host, ["systemctl", "disable", "--now", "keepalived"])
    script = f"sed -i '/track_script {{/,/}}/d' {_CONFIG}; systemctl reload keepalived"
    machine.execute(sequencer, ["sh", "-ec", script])
