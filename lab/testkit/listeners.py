# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Bind all listeners of the sequencer to one address, and check that each member binds to its own."""

from __future__ import annotations

from typing import Literal

from lab import chain, machine
from lab.settings import Settings
from lab.testkit import history

Binding = Literal["private", "loopback"]


def bind(lab: Settings, binding: Binding) -> None:
    """Bind the sequencer to its host's private address, or to loopback for everything except P2P."""
    first, unit, ports = lab.hosts[0], lab.layout.unit, lab.layout.ports
    path = f"{lab.layout.home}/config/evnode.yaml"
    address, p2p = (first.address, first.address) if binding == "private" else ("127.0.0.1", "0.0.0.0")
    settings = {"rpc.address": f"{address}:{ports['rpc']}", "p2p.listen_address": f"/ip4/{p2p}/tcp/{ports['p2p']}"}
    text = chain.edit_yaml(machine.execute(first, ["cat", path]).stdout, settings)
    machine.execute(first, ["sh", "-c", 'cat > "$1"', "sh", path], stdin=text)
    application = rf"s/--kv-endpoint [^ ]*:{ports['app']}/--kv-endpoint {address}:{ports['app']}/"
    machine.execute(first, ["sed", "-i", application, f"/etc/systemd/system/{unit}.service", *lab.layout.files])
    machine.execute(first, ["systemctl", "daemon-reload"])
    machine.execute(first, ["systemctl", "restart", unit])
    chain.wait_for_blocks(lab, first, above=history.height(lab, first) or 0)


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
