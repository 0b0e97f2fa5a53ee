# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every listener of a chain at one address. Each member listens at its own, and the way back works."""

from __future__ import annotations

import pytest

from lab import chain, machine
from lab.settings import Settings
from lab.testkit import history
from lab.testkit.playbook import Controller

HOSTS = 3


def listen_at(lab: Settings, place: str) -> None:
    """Have the sequencer listen at the private address of its host, or at loopback except for P2P."""
    first, unit, ports = lab.hosts[0], lab.layout.unit, lab.layout.ports
    path = f"{lab.layout.home}/config/evnode.yaml"
    address, p2p = (first.address, first.address) if place == "private" else ("127.0.0.1", "0.0.0.0")
    settings = {"rpc.address": f"{address}:{ports['rpc']}", "p2p.listen_address": f"/ip4/{p2p}/tcp/{ports['p2p']}"}
    text = chain.edit_yaml(machine.execute(first, ["cat", path]).stdout, settings)
    machine.execute(first, ["sh", "-c", 'cat > "$1"', "sh", path], stdin=text)
    application = rf"s/--kv-endpoint [^ ]*:{ports['app']}/--kv-endpoint {address}:{ports['app']}/"
    machine.execute(first, ["sed", "-i", application, f"/etc/systemd/system/{unit}.service"])
    machine.execute(first, ["systemctl", "daemon-reload"])
    machine.execute(first, ["systemctl", "restart", unit])
    chain.wait_for_blocks(lab, first, above=history.height(lab, first) or 0)


@pytest.mark.parametrize("place", ["private", "loopback"])
def test_every_listener_at_one_address(lab: Settings, controller: Controller, place: str) -> None:
    first, ports = lab.hosts[0], lab.layout.ports
    listen_at(lab, place)
    outcome = controller.run(place)
    assert outcome.code == 0, outcome.errors()
    receipt = history.receipt(lab, first)
    assert history.cluster_problems(lab, receipt["n"], receipt["hash"]) == []
    for host in lab.hosts:
        listeners = machine.execute(host, ["ss", "--tcp", "--listening", "--numeric", "--no-header"]).stdout
        for port in (ports["rpc"], ports["app"]):
            assert f"{host.address if place == 'private' else '127.0.0.1'}:{port} " in listeners, (host.name, listeners)
    before = history.blocks(lab, first, 1, history.height(lab, first) or 0)
    outcome = controller.run(f"back-from-{place}", "--tags", "rollback")
    assert outcome.code == 0, outcome.errors()
    assert history.single_problems(lab, before, cluster=True) == []
