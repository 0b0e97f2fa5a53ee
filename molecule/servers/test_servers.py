# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A migration and a rollback on hardened servers. The tests run in order, on the same hosts."""

from __future__ import annotations

import pytest

from lab import machine
from lab.settings import Settings
from lab.testkit import history
from lab.testkit.playbook import Controller

HOSTS = 3
DEBIAN = "13"
PACKAGES = "ufw firewalld sudo-rs"
SETTINGS = {"evnode_seed": "copy"}
COPY_PORT = 5010
WITH_COPY_PORT = ("-e", f"evnode_copy_port={COPY_PORT}")

ALL_HOSTS = """
for path in /tmp /var/tmp /dev/shm; do mount -t tmpfs -o noexec,nosuid,nodev,mode=1777 tmpfs $path; done
systemctl disable --now ssh.service
systemctl enable --now ssh.socket
"""
EACH_HOST = {
    "node-1": """
        ufw allow 22/tcp && ufw --force enable
        hosts=$(grep -vw "$(hostname)" /etc/hosts); echo "$hosts" >/etc/hosts
        sudo true 2>&1 | grep 'unable to resolve host'
    """,
    "node-2": "systemctl enable --now firewalld.service && firewall-cmd --state",
    "node-3": """
        ln -sf /usr/lib/cargo/bin/sudo /usr/bin/sudo
        sudo --version 2>&1 | grep sudo-rs
        mv /usr/sbin/nft /root/nft
    """,
}


@pytest.fixture(scope="module", autouse=True)
def _hardened_hosts(lab: Settings) -> None:
    for host in lab.hosts:
        machine.execute(host, ["sh", "-ec", ALL_HOSTS + EACH_HOST[host.name]], timeout=180)


def test_preflight_names_the_closed_ports_and_the_missing_package(lab: Settings, controller: Controller) -> None:
    assert controller.run("closed-ports").code != 0
    remedies = {(verdict["id"], verdict["member"]): verdict["remedy"] for verdict in controller.report()["verdicts"]}
    raft, p2p = lab.layout.ports["raft"], lab.layout.ports["p2p"]
    for pair in ("node-2, node-3 -> node-1", "node-1, node-3 -> node-2"):
        assert f"open TCP ports {raft}, {raft + 1}, {p2p} from" in remedies["port-filtered", pair]
    assert "set evnode_copy_port" in remedies["copy-port-filtered", "node-2, node-3 -> node-1"]
    assert "apt install nftables" in remedies["tool-missing", "node-3"]
    assert not any(stage["changed"] for stage in controller.report()["stages"])


def test_the_migration_succeeds_and_reports_the_missing_raft_firewall(lab: Settings, controller: Controller) -> None:
    raft, p2p = lab.layout.ports["raft"], lab.layout.ports["p2p"]
    machine.execute(lab.host("node-1"), ["ufw", "allow", f"{raft},{raft + 1},{p2p},{COPY_PORT}/tcp"])
    machine.execute(lab.host("node-2"), ["firewall-cmd", *(f"--add-port={port}/tcp" for port in (raft, raft + 1, p2p))])
    outcome = controller.run("migrate", *WITH_COPY_PORT)
    assert outcome.code == 0, outcome.errors()
    assert "WARNING: node-3 has no Raft firewall: nft is not installed" in outcome.text
    (missing,) = controller.report()["missing_protections"]
    assert (missing["member"], missing["protection"]) == ("node-3", "raft-firewall")
    assert "apt install nftables" in missing["remedy"]
    for host in lab.hosts[:2]:
        assert "evnode_raft_" in machine.execute(host, ["nft", "list", "tables"]).stdout


def test_status_reports_it_and_a_second_run_changes_nothing(controller: Controller) -> None:
    for name, arguments in (("status", ("--tags", "status")), ("again", ())):
        outcome = controller.run(name, *arguments)
        assert outcome.code == 0 and outcome.count("changed") == 0, outcome.tail()
        assert outcome.text.count("WARNING: node-") == outcome.text.count("WARNING: node-3 has no Raft firewall") > 0


def test_a_run_without_tags_adds_the_firewall_once_nft_is_installed(lab: Settings, controller: Controller) -> None:
    host = lab.host("node-3")
    machine.execute(host, ["mv", "/root/nft", "/usr/sbin/nft"])
    outcome = controller.run("with-nft")
    assert outcome.code == 0, outcome.errors()
    assert controller.report()["missing_protections"] == []
    assert "evnode_raft_" in machine.execute(host, ["nft", "list", "tables"]).stdout


def test_the_rollback_keeps_every_block(lab: Settings, controller: Controller) -> None:
    tip = max(history.height(lab, host) or 0 for host in lab.hosts)
    outcome = controller.run("rollback", "--tags", "rollback")
    assert outcome.code == 0, outcome.errors()
    history.wait_for_height(lab, tip + 2)
    assert history.leaders(lab) == []
    assert history.disagreements(lab, 1, tip) == []
