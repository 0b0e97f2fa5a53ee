# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A migration and a rollback on hardened servers. The tests run in order, on the same hosts."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from lab import machine
from lab.settings import Settings
from lab.testkit import history, power, upkeep
from lab.testkit.playbook import Controller

HOSTS = 3
DEBIAN = "13"
PACKAGES = "ufw firewalld sudo-rs rust-coreutils needrestart haproxy python3-apt"
SETTINGS = {"evnode_seed": "copy"}
COPY_PORT = 5010
WITH_COPY_PORT = ("-e", f"evnode_copy_port={COPY_PORT}")

ALL_HOSTS = """
for path in /tmp /var/tmp /dev/shm; do mount -t tmpfs -o noexec,nosuid,nodev,mode=1777 tmpfs $path; done
systemctl disable --now ssh.service
systemctl enable --now ssh.socket
for tool in cat date dd env id readlink sleep sync timeout; do ln -s /usr/bin/coreutils /usr/local/bin/$tool; done
timeout --version | grep -v GNU
"""
# HAProxy is not installed, and only a local source has it. A second source is gone, and dpkg is locked for 100 s.
BROKEN_APT = """
mkdir -p /srv/package/DEBIAN /srv/package/usr/sbin /srv/source && cp /usr/sbin/haproxy /srv/package/usr/sbin/
dpkg --purge haproxy
printf 'Package: haproxy\\nVersion: 3\\nArchitecture: all\\nMaintainer: lab\\nDescription: HAProxy\\n' \\
    | tee /srv/package/DEBIAN/control >/srv/source/Packages
cd /srv/source && dpkg-deb -Znone --build /srv/package haproxy.deb
echo "Filename: ./haproxy.deb" >>Packages && stat -c 'Size: %s' haproxy.deb >>Packages
printf 'SHA256: %.64s\\n' "$(sha256sum haproxy.deb)" >>Packages
rm -f /etc/apt/sources.list.d/*
printf 'deb [trusted=yes] file:/srv/%s ./\\n' source gone >/etc/apt/sources.list
systemd-run python3 -c 'import fcntl, time
fcntl.lockf(lock := open("/var/lib/dpkg/lock-frontend", "w"), fcntl.LOCK_EX); time.sleep(100)'
"""
WITH_PROXY = ("-e", "evnode_client_proxy=true")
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


def test_the_proxy_is_installed_in_spite_of_apt_and_needs_no_limit_on_members(
    lab: Settings, controller: Controller
) -> None:
    ufw, firewalld, other = lab.hosts
    machine.execute(other, ["mv", "/root/nft", "/usr/sbin/nft"])
    machine.execute(other, ["sh", "-ec", BROKEN_APT], timeout=180)
    machine.execute(ufw, ["sh", "-ec", "ufw allow 9310/tcp; ufw limit 9090/tcp"])
    ports = ["firewall-cmd", "--add-port=9090/tcp", "--add-port=9310/tcp"]
    machine.execute(firewalld, ["sh", "-ec", f"{' '.join(ports)}; firewall-cmd --runtime-to-permanent"])
    limited = controller.run("limited", "--tags", "clients", *WITH_PROXY)
    assert limited.code != 0 and "cannot reach TCP port 9090 of node-1" in limited.text, limited.errors()
    assert "without a limit on connections per source" in limited.text
    machine.execute(ufw, ["ufw", "allow", "9090/tcp"])


def test_a_run_without_tags_adds_the_proxy_and_the_missing_firewall(lab: Settings, controller: Controller) -> None:
    outcome = controller.run("proxy", *WITH_PROXY)
    assert outcome.code == 0 and "client proxy of" not in outcome.text, outcome.errors()
    assert controller.report()["missing_protections"] == []
    assert "evnode_raft_" in machine.execute(lab.host("node-3"), ["nft", "list", "tables"]).stdout


@pytest.mark.parametrize(
    ("name", "commands"),
    [
        ("node-2", ["firewall-cmd --reload"] * 5),
        ("node-3", ["cd /usr/lib/*-linux-gnu; cp libssl.so.3 new; mv new libssl.so.3; needrestart -r a"]),
        ("node-1", ["ufw reload"] * 5),  # the leader comes last, so that one transfer is enough
    ],
)
def test_upkeep_of_a_follower_loses_no_transaction(
    lab: Settings, controller: Controller, note: Callable[[str], None], name: str, commands: list[str]
) -> None:
    host = lab.host(name)
    if power.wait_for_leader(lab) == host:
        successor = next(other.name for other in reversed(lab.hosts) if other != host)
        outcome = controller.run(f"lead-{name}", "--tags", "lead", "-e", f"evnode_leader={successor}", *WITH_PROXY)
        assert outcome.code == 0, outcome.errors()
    count = upkeep.count_during(lab, host, commands)
    note(f"{commands[0]}: {count}")
    assert count.sent > len(count.errors) and (count.lost, count.twice) == ([], [])


def test_the_rollback_keeps_every_block(lab: Settings, controller: Controller) -> None:
    tip = max(history.height(lab, host) or 0 for host in lab.hosts)
    outcome = controller.run("rollback", "--tags", "rollback")
    assert outcome.code == 0, outcome.errors()
    history.wait_for_height(lab, tip + 2)
    assert history.leaders(lab) == []
    assert history.disagreements(lab, 1, tip) == []
