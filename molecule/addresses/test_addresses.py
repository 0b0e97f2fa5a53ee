# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""All listeners of the sequencer are bound to one address. Each member binds to its own, and rollback works."""

from __future__ import annotations

import pytest

from lab import chain, machine
from lab.settings import Settings
from lab.testkit import history
from lab.testkit.playbook import Controller

HOSTS = 3


def listen_at(lab: Settings, binding: str) -> None:
    """Bind the sequencer to its host's private address, or to loopback for everything except P2P."""
    first, unit, ports = lab.hosts[0], lab.layout.unit, lab.layout.ports
    path = f"{lab.layout.home}/config/evnode.yaml"
    address, p2p = (first.address, first.address) if binding == "private" else ("127.0.0.1", "0.0.0.0")
    settings = {"rpc.address": f"{address}:{ports['rpc']}", "p2p.listen_address": f"/ip4/{p2p}/tcp/{ports['p2p']}"}
    text = chain.edit_yaml(machine.execute(first, ["cat", path]).stdout, settings)
    machine.execute(first, ["sh", "-c", 'cat > "$1"', "sh", path], stdin=text)
    application = rf"s/--kv-endpoint [^ ]*:{ports['app']}/--kv-endpoint {address}:{ports['app']}/"
    machine.execute(first, ["sed", "-i", application, f"/etc/systemd/system/{unit}.service"])
    machine.execute(first, ["systemctl", "daemon-reload"])
    machine.execute(first, ["systemctl", "restart", unit])
    chain.wait_for_blocks(lab, first, above=history.height(lab, first) or 0)


@pytest.mark.parametrize("binding", ["private", "loopback"])
def test_migration_and_rollback_with_listeners_on_one_address(
    lab: Settings, controller: Controller, binding: str
) -> None:
    first, ports = lab.hosts[0], lab.layout.ports
    listen_at(lab, binding)
    outcome = controller.run(binding)
    assert outcome.code == 0, outcome.errors()
    receipt = history.receipt(lab, first)
    assert history.cluster_problems(lab, receipt["n"], receipt["hash"]) == []
    for host in lab.hosts:
        listeners = machine.execute(host, ["ss", "--tcp", "--listening", "--numeric", "--no-header"]).stdout
        for port in (ports["rpc"], ports["app"]):
            assert f"{host.address if binding == 'private' else '127.0.0.1'}:{port} " in listeners, (
                host.name,
                listeners,
            )
    before = history.blocks(lab, first, 1, history.height(lab, first) or 0)
    outcome = controller.run(f"back-from-{binding}", "--tags", "rollback")
    assert outcome.code == 0, outcome.errors()
    assert history.single_problems(lab, before, cluster=True) == []
