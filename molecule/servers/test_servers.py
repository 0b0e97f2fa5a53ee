# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A migration and a rollback on hardened servers. The tests run in order, on the same hosts."""

from __future__ import annotations

import re
from collections.abc import Callable

import pytest

from lab import machine
from lab.settings import Settings
from lab.testkit import history, power, upkeep
from lab.testkit.playbook import Controller

HOSTS = 3
DEBIAN = "13"
PACKAGES = "ufw firewalld sudo-rs rust-coreutils needrestart python3-apt"
SETTINGS = {"evnode_seed": "copy"}
COPY_PORT, CLIENT_PORT = 5100, 9090

ALL_HOSTS = """
for path in /tmp /var/tmp /dev/shm; do mount -t tmpfs -o noexec,nosuid,nodev,mode=1777 tmpfs $path; done
systemctl disable --now ssh.service
systemctl enable --now ssh.socket
for tool in cat date dd env id readlink sleep sync timeout; do ln -s /usr/bin/coreutils /usr/local/bin/$tool; done
timeout --version | grep -v GNU
"""
# Only a local source has the packages that the host lacks. A second source is gone.
LOCAL_APT = """
mkdir -p /srv/source && cd /srv/source
for file in haproxy:/usr/sbin/haproxy nftables:/usr/sbin/nft iputils-ping:/usr/bin/ping; do
    name=${file%:*} && mkdir -p /srv/$name/DEBIAN && cp --parents ${file#*:} /srv/$name
    dpkg --purge --force-depends $name
    printf 'Package: %s\\nVersion: 9:9\\nArchitecture: all\\nMaintainer: lab\\nDescription: lab\\n' $name \\
        | tee /srv/$name/DEBIAN/control >>Packages
    dpkg-deb -Znone --build /srv/$name $name.deb
    echo "Filename: ./$name.deb" >>Packages && stat -c 'Size: %s' $name.deb >>Packages
    printf 'SHA256: %.64s\\n\\n' "$(sha256sum $name.deb)" >>Packages
done
rm -f /etc/apt/sources.list.d/*
printf 'deb [trusted=yes] file:/srv/%s ./\\n' source gone >/etc/apt/sources.list
"""
LOCK_DPKG = """
systemd-run python3 -c 'import fcntl, time
fcntl.lockf(lock := open("/var/lib/dpkg/lock-frontend", "w"), fcntl.LOCK_EX); time.sleep(100)'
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
    """
    + LOCAL_APT,
}


@pytest.fixture(scope="module", autouse=True)
def _hardened_hosts(lab: Settings) -> None:
    for host in lab.hosts:
        machine.execute(host, ["sh", "-ec", ALL_HOSTS + EACH_HOST[host.name]], timeout=180)


def read_firewall_commands(text: str) -> dict[str, list[str]]:
    """The commands that a run has printed, by host."""
    blocks = re.findall(r"run as root on (.+):\n((?: *(?:ufw|firewall-cmd) .*\n)+)", text)
    return {name: block.splitlines() for names, block in blocks for name in names.split(", ")}


def test_preflight_prints_the_commands_that_open_the_closed_ports(lab: Settings, controller: Controller) -> None:
    refused = controller.run_script(
        "closed-ports", f"ansible-playbook {controller.cwd / controller.playbook} -i {controller.inventory}"
    )
    assert refused.code != 0
    errors = [verdict for verdict in controller.report()["verdicts"] if verdict["severity"] == "block"]
    assert {verdict["id"] for verdict in errors} == {"port-filtered", "client-port-filtered"}
    raft = lab.layout.ports["raft"]
    closed = " ".join(verdict["remedy"] for verdict in errors)
    assert all(str(port) in closed for port in (raft, raft + 1, lab.layout.ports["p2p"], COPY_PORT))
    assert not any(stage["changed"] for stage in controller.report()["stages"])
    commands = read_firewall_commands(refused.log.read_text())
    assert set(commands) == {"node-1", "node-2"}, refused.tail()
    for name, lines in commands.items():
        machine.execute(lab.host(name), ["sh", "-ec", "\n".join(lines)], timeout=180)


@pytest.mark.extended
def test_the_plan_then_passes_and_lists_the_missing_packages(controller: Controller) -> None:
    outcome = controller.run("plan", "--tags", "plan")
    assert outcome.code == 0, outcome.errors()
    assert "haproxy, iputils-ping, nftables on node-3" in outcome.text
    assert not re.search("tool-missing|port-filtered|proxy-host-unfit|run as root", outcome.text)


def test_the_packages_are_installed_in_spite_of_apt_and_the_proxy_needs_no_limit_on_members(
    lab: Settings, controller: Controller
) -> None:
    ufw, _firewalld, other = lab.hosts
    machine.execute(ufw, ["ufw", "prepend", "limit", f"{CLIENT_PORT}/tcp"])
    machine.execute(other, ["sh", "-ec", LOCK_DPKG])
    limited = controller.run("limited")
    assert "Installed iputils-ping, nftables on node-3." in limited.text, limited.errors()
    assert limited.code != 0 and f"cannot reach TCP port {CLIENT_PORT} of node-1" in limited.text, limited.errors()
    assert "without a limit on connections per source" in limited.text
    assert history.leaders(lab) == []
    machine.execute(ufw, ["ufw", "delete", "limit", f"{CLIENT_PORT}/tcp"])


def test_the_migration_installs_every_protection(lab: Settings, controller: Controller) -> None:
    outcome = controller.run("migrate")
    assert outcome.code == 0, outcome.errors()
    assert controller.report()["missing_protections"] == []
    for host in lab.hosts:
        assert "evnode_raft_" in machine.execute(host, ["nft", "list", "tables"]).stdout


def test_a_second_run_changes_nothing(controller: Controller) -> None:
    outcome = controller.run("again")
    assert outcome.code == 0 and outcome.count("changed") == 0, outcome.tail()


@pytest.mark.extended
def test_a_cluster_gets_a_missing_package_back_but_not_from_a_repair(lab: Settings, controller: Controller) -> None:
    host = lab.host("node-3")
    machine.execute(host, ["dpkg", "--purge", "iputils-ping"])
    repaired = controller.run("repair", "--tags", "repair")
    assert repaired.code == 0 and repaired.count("changed") == 0, repaired.tail()
    outcome = controller.run("reinstall")
    assert outcome.code == 0, outcome.errors()
    machine.execute(host, ["ping", "-V"])


@pytest.fixture(scope="module")
def _open_client_port(lab: Settings) -> None:
    """The commands that preflight prints admit only the members."""
    port = f"{CLIENT_PORT}/tcp"
    machine.execute(lab.host("node-1"), ["ufw", "allow", port], timeout=180)
    for scope in ([], ["--permanent"]):
        machine.execute(lab.host("node-2"), ["firewall-cmd", *scope, f"--add-port={port}"], timeout=180)


@pytest.mark.usefixtures("_open_client_port")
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
        outcome = controller.run(f"lead-{name}", "--tags", "lead", "-e", f"evnode_leader={successor}")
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
