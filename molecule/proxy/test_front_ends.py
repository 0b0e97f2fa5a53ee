# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Clients of nginx in front of a loopback port of the old sequencer, through every planned change."""

from __future__ import annotations

import json

import pytest

from lab import chain, machine
from lab.testkit import front_ends
from lab.testkit.clients import Client

pytestmark = pytest.mark.extended

HOSTS = 3
PACKAGES = front_ends.PACKAGES
CHANGES = {
    "migrate": (),
    "lead": ("--tags", "lead", "-e", "evnode_leader=node-2"),
    "restart": ("--tags", "restart"),
    "rollback": ("--tags", "rollback"),
}


@pytest.fixture
def run_unnoticed(lab, controller, note):
    def run(name, *arguments):
        with Client(lab, lab.hosts[0], tls_port=front_ends.HOST_PORT) as client:
            outcome = controller.run(name, *arguments)
        assert outcome.code == 0, outcome.errors()
        count = client.count()
        note(f"{name}: {count}")
        # The one request that was on its way to the node when the rules were loaded.
        assert len(count.errors) <= (1 if name.endswith("migrate") else 0), count.errors
        assert (count.lost, count.twice) == ([], [])
        return outcome

    return run


def test_a_port_on_loopback(lab, controller, run_unnoticed):
    host, unit, port = lab.hosts[0], lab.layout.unit, lab.layout.ports["app"]
    script = f"sed -i s/0.0.0.0:{port}/127.0.0.1:{port}/ /etc/systemd/system/{unit}.service; systemctl daemon-reload"
    machine.execute(host, ["sh", "-ec", f"{script}; systemctl restart {unit}"])
    chain.wait_for_blocks(lab, host, above=3)
    front_ends.start_on_host(host)
    line = f"evnode_proxy_ports: [{port}]"
    assert line in controller.run("unnamed", "--tags", "plan").text
    named = ("-e", json.dumps({"evnode_proxy_ports": [port]}))

    def run(name):
        return run_unnoticed(f"loopback-{name}", *CHANGES[name], *named)

    assert "unencrypted" in controller.run("named", "--tags", "plan", *named).text
    run("migrate")
    again = controller.run("again", *named, "-vvv")
    assert (again.code, again.count("changed")) == (0, 0), again.tail()
    key = (machine.root(host) / "etc/evnode-proxy" / unit / "key.map").read_text(encoding="utf-8").split()[1]
    assert not [log for log in controller.directory.glob("*.log") if key in log.read_text(errors="replace")]
    assert key not in machine.execute(host, ["journalctl", "--no-pager"]).stdout
    for name in ("lead", "restart"):
        run(name)
    assert controller.run("off", "--tags", "clients", "-e", "evnode_client_proxy=false").code == 0
    reasons = {reason["id"]: reason for reason in controller.run_status().health["reasons"]}
    unrouted = reasons["client-port-not-routed"]
    assert unrouted["severity"] == "degraded" and line in unrouted["remedy"]
    assert controller.run("on", "--tags", "clients", *named).code == 0
    run("rollback")
