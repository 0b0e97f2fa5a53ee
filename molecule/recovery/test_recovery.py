# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One chain goes through a member swap, maintenance, an upgrade, a halt, a rebuild, a backup and a restore.

The collection is installed from its tarball. The tests build on each other. node-4 is a full node outside the cluster.
"""

from __future__ import annotations

import dataclasses
import re
import tarfile
import time
from collections.abc import Callable
from pathlib import Path

import pytest
import yaml

from lab import fleet, machine
from lab.rpc import Block
from lab.settings import Host, Settings
from lab.testkit import halt, history, leaks, power
from lab.testkit.playbook import Controller, Outcome
from lab.testkit.recovery import destroy_members, download_backup, prepare_recovery, save_secrets, upload_backup
from lab.testkit.tarball import build_tarball, install_tarball

BYTECODE = True


@pytest.fixture(scope="module")
def tarball(directory: Path) -> Path:
    return build_tarball(directory)


@pytest.fixture(scope="module")
def controller(lab: Settings, directory: Path, tarball: Path) -> Controller:
    return install_tarball(dataclasses.replace(lab, size=3), directory, tarball)


def run_playbook(controller: Controller, name: str, *arguments: str, error: str = "") -> Outcome:
    """Run an operation by its own playbook. All other runs of this controller select theirs by tag."""
    default, controller.playbook = controller.playbook, f"evnode.sequencer_ha.{name}"
    try:
        outcome = controller.run(name, *arguments)
    finally:
        controller.playbook = default
    assert bool(outcome.code) == bool(error) and error in outcome.text, outcome.errors()
    return outcome


def write_inventory(lab: Settings, members: list[Host]) -> None:
    inventory = fleet.inventory(lab, members)
    lab.inventory.write_text(yaml.safe_dump(inventory, sort_keys=False), encoding="utf-8")


@pytest.fixture(scope="module")
def first_blocks(lab: Settings, controller: Controller, directory: Path) -> list[Block]:
    """The blocks of a first cluster, which has node-5 in place of node-3."""
    members = [*lab.hosts[:2], lab.hosts[4]]
    write_inventory(lab, members)
    run_playbook(controller, "migrate", "--skip-tags", "preflight,plan,verify")
    leader = power.wait_for_leader(lab, members)
    return history.blocks(lab, leader, 1, history.height(lab, leader) or 1)


@pytest.fixture(scope="module")
def cluster(lab: Settings, controller: Controller, first_blocks: list[Block]) -> Settings:
    """The second cluster, of node-1 to node-3."""
    write_inventory(lab, controller.lab.hosts)
    run_playbook(controller, "migrate")
    return controller.lab


def find_problems(cluster: Settings) -> list[str]:
    """Return why the members are not one cluster that is producing blocks, with the same ones from height 1 on."""
    power.wait_for_leader(cluster)
    receipt = history.receipt(cluster, cluster.hosts[0])
    return history.cluster_problems(cluster, receipt["n"], receipt["hash"])


def test_tarball_contains_only_the_collection(tarball: Path) -> None:
    with tarfile.open(tarball) as archive:
        tops = {name.split("/")[0] for name in archive.getnames()}
    assert {"MANIFEST.json", "README.md", "meta", "playbooks", "plugins", "roles"} <= tops
    assert tops <= {
        *("CHANGELOG.md", "FILES.json", "LICENSE", "MANIFEST.json", "README.md", "SECURITY.md"),
        *("awx", "changelogs", "docs", "inventory.example", "meta", "monitoring", "playbooks", "plugins", "roles"),
    }


def test_a_member_is_swapped_for_another_host(lab: Settings, first_blocks: list[Block], cluster: Settings) -> None:
    added, removed = lab.hosts[2], lab.hosts[4]
    assert find_problems(cluster) == []
    assert history.receipt(lab, added)["n"] > first_blocks[-1].height
    assert history.blocks(lab, added, 1, len(first_blocks)) == first_blocks
    assert history.mode(lab, removed) != "raft"
    assert history.find_double_signing(lab) == []
    machine.power_cut(removed)


def test_the_leader_stays_in_maintenance_until_it_is_resumed(cluster: Settings, controller: Controller) -> None:
    member = power.wait_for_leader(cluster)
    run_playbook(controller, "maintenance", "-e", f"evnode_maintenance={member.name}")
    machine.shutdown(member)
    fleet.power_on(cluster, [member])
    power.wait_for_leader(cluster, [host for host in cluster.hosts if host != member])
    assert not machine.pids(member, f"{cluster.layout.unit}.service")
    run_playbook(controller, "resume", "-e", f"evnode_maintenance={member.name}")
    assert find_problems(cluster) == []


def test_restart_upgrades_the_named_member(cluster: Settings, controller: Controller, directory: Path) -> None:
    member, binary = power.wait_for_following_joiner(cluster), halt.write_new_binary(cluster, directory)
    run_playbook(controller, "restart", "-e", f"evnode_restart={member.name}", "-e", f"evnode_program={binary}")
    assert find_problems(cluster) == []
    assert halt.list_running(cluster, binary) == [member.name]


def test_a_halt_stops_all_members_until_they_resume_with_one_binary(
    cluster: Settings, controller: Controller, directory: Path
) -> None:
    leader, binary = power.wait_for_leader(cluster), halt.write_new_binary(cluster, directory)
    produced = history.blocks(cluster, leader, 1, history.height(cluster, leader) or 1)
    run_playbook(controller, "halt", *halt.confirmation(cluster))
    machine.execute(leader, ["systemctl", "start", cluster.layout.unit], check=False)
    assert halt.list_running(cluster) == []

    run_playbook(controller, "resume", *halt.confirmation(cluster), "-e", f"evnode_program={binary}")
    assert find_problems(cluster) == []
    assert halt.list_running(cluster, binary) == [host.name for host in cluster.hosts]
    assert history.blocks(cluster, leader, 1, len(produced)) == produced


@pytest.mark.extended
def test_a_halt_without_the_sequencer_host_ends_with_a_new_binary_on_all_members(
    cluster: Settings, controller: Controller, directory: Path
) -> None:
    (absent, rebooted, _other), confirmed = cluster.hosts, halt.confirmation(cluster)
    binary = halt.write_new_binary(cluster, directory, "later-release")
    upgrade = (*confirmed, "-e", f"evnode_program={binary}")
    machine.shutdown(absent)
    power.wait_for_leader(cluster, cluster.hosts[1:])
    (last,) = set(map(int, re.findall(r"halted after block (\d+)", run_playbook(controller, "halt", *confirmed).text)))
    halted_at_ns = time.time_ns()
    run_playbook(controller, "resume", *upgrade, error=f"{absent.name} missed the halt, and could lead")

    machine.shutdown(rebooted)
    fleet.power_on(cluster, [absent, rebooted])
    run_playbook(controller, "migrate", error="The chain is halted")
    assert set(halt.list_running(cluster)) <= {absent.name}
    run_playbook(controller, "halt", *confirmed)
    run_playbook(controller, "resume", *upgrade)
    assert find_problems(cluster) == []
    assert halt.list_running(cluster, binary) == [host.name for host in cluster.hosts]
    before, _may_be_uncommitted, _may_be_pending, after = history.blocks(cluster, absent, last - 1, last + 2)
    assert before.time_ns < halted_at_ns < after.time_ns


@pytest.mark.extended
def test_only_a_complete_resume_ends_a_halt(cluster: Settings, controller: Controller) -> None:
    confirmed, late = halt.confirmation(cluster), cluster.hosts[2]
    run_playbook(controller, "halt", *confirmed, "--check")
    assert controller.run_status().health["state"] == "healthy"
    run_playbook(controller, "halt", *confirmed)
    assert run_playbook(controller, "halt", *confirmed).count("changed") == 0
    run_playbook(controller, "resume", *confirmed, "--check")
    run_playbook(controller, "resume", *confirmed, "-e", "evnode_program=/usr/bin/true", error="not an ev-node binary")
    run_playbook(controller, "resume", "-e", f"evnode_maintenance={late.name}", error="Reason: halted")
    assert halt.list_running(cluster) == []

    machine.shutdown(late)
    run_playbook(controller, "resume", *confirmed)
    fleet.power_on(cluster, [late])
    assert ("partly-halted", None) in controller.run_status().reasons()
    run_playbook(controller, "resume", *confirmed)
    assert run_playbook(controller, "resume", *confirmed).count("changed") == 0
    assert find_problems(cluster) == []


def test_a_member_is_rebuilt_and_keeps_its_old_data(cluster: Settings, controller: Controller) -> None:
    member = power.wait_for_following_joiner(cluster)
    run_playbook(controller, "rebuild", "-e", f"evnode_rebuild={member.name}")
    home = machine.root(member) / cluster.layout.home.lstrip("/")
    assert len([path for path in home.glob("*.before-rebuild-*") if any(path.iterdir())]) == 2
    assert find_problems(cluster) == []


@pytest.mark.extended
def test_a_lost_host_is_replaced_in_the_same_cluster(cluster: Settings, controller: Controller) -> None:
    lost, cutover = power.wait_for_following_joiner(cluster), history.receipt(cluster, cluster.hosts[0])
    fleet.replace(cluster, lost)
    run_playbook(controller, "migrate", "-e", f"evnode_wiped={lost.name}")
    assert history.receipt(cluster, cluster.hosts[0])["n"] == cutover["n"]
    assert find_problems(cluster) == []


def test_a_backup_is_restored_after_the_loss_of_all_members(
    lab: Settings, cluster: Settings, controller: Controller, directory: Path, note: Callable[[str], None]
) -> None:
    backup = run_playbook(controller, "backup")
    height = download_backup(cluster, backup, directory / "backup.tar")
    checksum = re.findall(r"evnode_restore_sha256=(\w+)", backup.text)[0]
    assert find_problems(cluster) == []

    save_secrets(cluster, directory / "secrets")
    recovery = prepare_recovery(controller, lab.hosts[3], directory / "secrets", evnode_restore_sha256=checksum)
    # The full node has blocks that the backup lacks.
    history.wait_for_height(cluster, history.height(cluster, cluster.hosts[0]) or height, [recovery.witness])
    destroy_members(cluster)
    upload_backup(cluster.hosts[0], directory / "backup.tar")
    recovery.restore(note)

    scanner = leaks.SecretScanner(leaks.secrets_of(cluster))
    assert not [log.name for log in directory.glob("*.log") if scanner.in_file(log)]
