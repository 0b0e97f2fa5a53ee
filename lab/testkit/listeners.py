# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the addresses of the sequencer's listeners and of the members, and check what each member binds to."""

from __future__ import annotations

from collections.abc import Collection
from typing import Literal

import yaml

from lab import chain, fleet, machine
from lab.settings import Host, Settings
from lab.testkit import history

Binding = Literal["private", "loopback"]


def bind(lab: Settings, binding: Binding) -> None:
    """Bind the sequencer to its host's private address, or to loopback for everything except P2P."""
    first, unit, ports = lab.hosts[0], lab.layout.unit, lab.layout.ports
    address, p2p = (first.address, first.address) if binding == "private" else ("127.0.0.1", "0.0.0.0")
    settings = {"rpc.address": f"{address}:{ports['rpc']}", "p2p.listen_address": f"/ip4/{p2p}/tcp/{ports['p2p']}"}
    application = rf"s/--kv-endpoint [^ ]*:{ports['app']}/--kv-endpoint {address}:{ports['app']}/"
    machine.execute(first, ["sed", "-i", application, f"/etc/systemd/system/{unit}.service", *lab.layout.files])
    machine.execute(first, ["systemctl", "daemon-reload"])
    restart_with(lab, settings)


def restart_with(lab: Settings, settings: dict[str, str]) -> None:
    """Change the single sequencer's evnode.yaml, and restart it."""
    first, path = lab.hosts[0], f"{lab.layout.home}/config/evnode.yaml"
    text = chain.edit_yaml(machine.execute(first, ["cat", path]).stdout, settings)
    machine.execute(first, ["sh", "-c", 'cat > "$1"', "sh", path], stdin=text)
    machine.execute(first, ["systemctl", "restart", lab.layout.unit])
    chain.wait_for_blocks(lab, first, above=history.height(lab, first) or 0)


def use_ipv6(lab: Settings, hosts: Collection[Host]) -> None:
    """Make these hosts IPv6 members, and the others IPv4 members. If all use IPv6, no IPv4 route is left among them."""
    inventory = fleet.inventory(lab)
    for group in inventory["all"]["children"]["evnode_members"]["children"].values():
        for name, variables in group["hosts"].items():
            host = lab.host(name)
            variables["evnode_address"] = host.address6 if host in hosts else host.address
    lab.inventory.write_text(yaml.safe_dump(inventory, sort_keys=False), encoding="utf-8")
    for host in lab.hosts:
        machine.execute(host, ["ip", "route", "flush", "type", "unreachable"])
        for other in hosts if len(hosts) == len(lab.hosts) else ():
            if other != host:
                machine.execute(host, ["ip", "route", "add", "unreachable", other.address])


def find_problems(lab: Settings, binding: Binding) -> list[str]:
    """Describe each RPC or application port that does not listen on the expected address."""
    problems = []
    for host in lab.hosts:
        sockets = machine.execute(host, ["ss", "--tcp", "--listening", "--numeric", "--no-header"]).stdout
        address = host.address if binding == "private" else "127.0.0.1"
        for port in (lab.layout.ports["rpc"], lab.layout.ports["app"]):
            if f"{address}:{port} " not in sockets:
                problems.append(f"{host.name} does not listen on {address}:{port}: {sockets}")
    return problems
