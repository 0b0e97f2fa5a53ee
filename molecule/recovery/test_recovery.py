# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One chain goes through a member swap, maintenance, an upgrade, a halt, a rebuild, a backup and a restore.

The collection is installed from its tarball. The tests build on each other. node-4 is a full node outside the cluster.
"""

from __future__ import annotations

import dataclasses
import os
import re
import tarfile
import time
from collections.abc import Callable
from pathlib import Path

import pytest
import yaml

from lab import fleet, machine
from lab.execution.traffic import Sender
from lab.rpc import Block
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import archive, guard, halt, history, leaks, partial_faults, power
from lab.testkit.clients import Client
from lab.testkit.playbook import Controller, Outcome
from lab.testkit.recovery import (
    ENCRYPTED,
    Recovery,
    destroy_members,
    download_backup,
    prepare_recovery,
    upload_backup,
    use_vault_password,
)
from lab.testkit.stream import Stream
from lab.testkit.tarball import build_tarball, install_tarball

EXTENDED = bool(os.environ.get("LAB_EXTENDED"))
EXECUTION = os.environ.get("LAB_EXECUTION", "")
VOLATILE = not EXTENDED  # without a real fsync, the checkpoint copies every file
# The full node keeps dialling the old members' port.
WITHOUT_PEERS = {"evnode_extra_peers": [], "evnode_config_overrides": {"p2p.listen_address": "/ip4/0.0.0.0/tcp/7677"}}
WITHOUT_EVM = pytest.mark.skipif(bool(EXECUTION), reason="not applicable: it leaves out the execution client's data")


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
    lab.inventory.write_text(yaml.safe_dump(fleet.inventory(lab, members), sort_keys=False), encoding="utf-8")


@pytest.fixture(scope="module")
def first_blocks(lab: Settings, controller: Controller, directory: Path) -> list[Block]:
    """The blocks of a first cluster, which has node-5 in place of node-3."""
    members = [*lab.hosts[:2], lab.hosts[4]]
    write_inventory(lab, members)
    archive.pack(members[0], directory / "unit.tar", "-C", "/", f"etc/systemd/system/{lab.layout.unit}.service")
    run_playbook(controller, "migrate", "--skip-tags", "preflight,plan,verify")
    leader = power.wait_for_leader(lab, members)
    return history.blocks(lab, leader, 1, history.height(lab, leader) or 1)


@pytest.fixture(scope="module")
def cluster(request: pytest.FixtureRequest, lab: Settings, controller: Controller) -> Settings:
    """The cluster of node-1 to node-3. In an extended run, it replaces the first one, whose leader it removes."""
    if EXTENDED:
        request.getfixturevalue("first_blocks")
        removed = lab.hosts[4]
        if power.wait_for_leader(lab, [*lab.hosts[:2], removed]) != removed:
            run_playbook(controller, "lead", "-e", f"evnode_leader={removed.name}")
    write_inventory(lab, controller.lab.hosts)
    with Stream(lab):
        run_playbook(controller, "migrate", *(() if EXTENDED else ("--skip-tags", "preflight,plan,verify")))
    return controller.lab


def find_problems(cluster: Settings) -> list[str]:
    """Return why the members are not one cluster that is producing blocks, with the same ones from height 1 on."""
    power.wait_for_leader(cluster)
    receipt = history.receipt(cluster, cluster.hosts[1])  # a replaced host has none
    return history.cluster_problems(cluster, receipt["n"], receipt["hash"])


def shell(host: Host, script: str) -> str:
    return machine.execute(host, ["sh", "-ec", script], timeout=600).stdout


def kill_at(controller: Controller, arguments: list[str], task: str, host: Host, path: str, *, cut_power: bool) -> None:
    """Kill the controller once a task has started and a host has the file `path`."""
    with controller.start("killed", arguments) as run:

        def pending() -> str | None:
            if task in run.tasks() and os.path.lexists(machine.root(host) / path.lstrip("/")):
                return None
            assert not run.has_exited(), run.wait().errors()
            return f"the run is at {run.tasks()[-1:]}"

        wait_for(f"{path} during {task!r}", pending, timeout=600, interval=0.1)
        if cut_power:
            machine.power_cut(host)
    if cut_power:
        fleet.power_on(controller.lab, [host])


def test_tarball_contains_only_the_collection(tarball: Path) -> None:
    with tarfile.open(tarball) as archive:
        tops = {name.split("/")[0] for name in archive.getnames()}
    assert {"MANIFEST.json", "README.md", "meta", "playbooks", "plugins", "roles"} <= tops
    assert tops <= {
        *("CHANGELOG.md", "FILES.json", "LICENSE", "MANIFEST.json", "README.md", "SECURITY.md"),
        *("awx", "changelogs", "docs", "inventory.example", "meta", "monitoring", "playbooks", "plugins", "roles"),
    }


@pytest.mark.extended
def test_a_member_is_swapped_for_another_host(lab: Settings, first_blocks: list[Block], cluster: Settings) -> None:
    added, removed = lab.hosts[2], lab.hosts[4]
    assert find_problems(cluster) == []
    assert history.receipt(lab, added)["n"] > first_blocks[-1].height
    assert history.blocks(lab, added, 1, len(first_blocks)) == first_blocks
    assert history.mode(lab, removed) != "raft"
    assert "evnode_raft" not in shell(removed, "nft list tables")
    assert history.find_double_signing(lab) == []
    keys = f"find {lab.layout.home} -name 'signer.json*'; ls {lab.layout.passphrase_file}"
    assert len(shell(added, keys).split()) == 2 and shell(removed, f"{keys} || true") == ""
    shell(removed, f"systemctl restart {lab.layout.unit}")
    tip = history.height(lab, added)
    wait_for("a full node", lambda: None if (history.height(lab, removed) or 0) >= tip else "behind", timeout=120)
    machine.power_cut(removed)


def test_an_archive_of_each_home_has_the_blocks_and_the_configuration(cluster: Settings) -> None:
    for host in cluster.hosts:
        assert archive.missing_from_home(cluster, host) == []


@pytest.mark.skipif(
    not os.environ.get("EVNODE_BINARY"), reason="not applicable: the stand-in node has no command unsafe-clean"
)
@pytest.mark.extended
def test_the_old_configuration_can_neither_delete_nor_open_the_store(cluster: Settings) -> None:
    layout = cluster.layout
    for host in cluster.hosts:
        # As root, and with the old db_path, whatever evnode.yaml says.
        old = ["--home", layout.home, "--evnode.db_path=data"]
        cleaned = machine.execute(host, [layout.binary, "unsafe-clean", "--home", "/root/old"], check=False)
        assert cleaned.returncode == 0, "the command has to work on another home for this test to mean anything"
        shell(host, f"mkdir -p /run/old/config; ln -s {layout.home}/data /run/old/data")
        for user in ("root", layout.user):
            clean = ["runuser", "-u", user, "--", layout.binary, "unsafe-clean", "--home", "/run/old"]
            cleaned = machine.execute(host, clean, check=False)
            assert cleaned.returncode != 0 and "operation not permitted" in cleaned.stderr, cleaned.stderr
        assert shell(host, f"find {layout.home}/data/cluster -name MANIFEST")
        if not EXECUTION:
            start = [layout.binary, "start", *old, f"--evnode.signer.passphrase_file={layout.passphrase_file}"]
            started = machine.execute(host, ["timeout", "20", *start], check=False)
            assert started.returncode == 1 and f"{layout.home}/data" in started.stderr, started.stderr


@pytest.fixture(scope="module")
def in_maintenance(cluster: Settings, controller: Controller) -> Host:
    """The former leader, whose host is off."""
    member = power.wait_for_leader(cluster)
    with Stream(cluster):
        outcome = run_playbook(controller, "maintenance", "-e", f"evnode_maintenance={member.name}")
    assert "no further failure is tolerated" in outcome.text, outcome.tail()
    machine.shutdown(member)
    return member


@pytest.mark.extended
def test_status_knows_the_maintenance_of_a_host_that_is_off(controller: Controller, in_maintenance: Host) -> None:
    status = controller.run_status()
    assert ("maintenance", in_maintenance.name) in status.reasons()
    assert "has led for" in status.outcome.text


def test_a_maintenance_survives_a_reboot(cluster: Settings, in_maintenance: Host) -> None:
    fleet.power_on(cluster, [in_maintenance])
    power.wait_for_leader(cluster, [host for host in cluster.hosts if host != in_maintenance])
    assert not machine.pids(in_maintenance, f"{cluster.layout.unit}.service")


@pytest.mark.extended
def test_runs_that_need_the_member_are_refused(cluster: Settings, controller: Controller, in_maintenance: Host) -> None:
    other = next(host for host in reversed(cluster.hosts) if host != in_maintenance)
    errors = {"maintenance": "would leave no quorum", "rollback": f"-e evnode_maintenance={in_maintenance.name}"}
    for name, error in errors.items():
        options = ["-e", f"evnode_maintenance={other.name}"] if name == "maintenance" else []
        refused = run_playbook(controller, name, *options, error=error)
        assert refused.count("changed") == 0


def test_resume_ends_the_maintenance(cluster: Settings, controller: Controller, in_maintenance: Host) -> None:
    """In an extended run, the cluster has lost its quorum meanwhile."""
    other = next(host for host in reversed(cluster.hosts) if host != in_maintenance)
    if EXTENDED:
        machine.shutdown(other)
    outcome = run_playbook(controller, "resume", "-e", f"evnode_maintenance={in_maintenance.name}")
    if EXTENDED:
        assert "Block production has resumed" in outcome.text, outcome.tail()
        fleet.power_on(cluster, [other])
    assert find_problems(cluster) == []


@pytest.mark.usefixtures("stream")
def test_restart_upgrades_the_named_member(cluster: Settings, controller: Controller, directory: Path) -> None:
    member, binary = power.wait_for_following_joiner(cluster), halt.write_new_binary(cluster, directory)
    run_playbook(controller, "restart", "-e", f"evnode_restart={member.name}", "-e", f"evnode_program={binary}")
    assert find_problems(cluster) == []
    assert halt.list_running(cluster, binary) == [member.name]


@pytest.mark.usefixtures("stream")
def test_a_halt_stops_all_members_until_they_resume_with_one_binary(
    cluster: Settings, controller: Controller, directory: Path
) -> None:
    leader, binary = power.wait_for_leader(cluster), halt.write_new_binary(cluster, directory)
    produced = history.blocks(cluster, leader, 1, history.height(cluster, leader) or 1)
    run_playbook(controller, "halt", *halt.confirmation(cluster))
    machine.execute(leader, ["systemctl", "start", cluster.layout.unit], check=False)
    assert halt.list_running(cluster) == []

    run_playbook(controller, "resume", *halt.confirmation(cluster), *halt.ACCEPT_LAG, "-e", f"evnode_program={binary}")
    assert find_problems(cluster) == []
    assert halt.list_running(cluster, binary) == [host.name for host in cluster.hosts]
    assert history.blocks(cluster, leader, 1, len(produced)) == produced


@pytest.mark.extended
def test_a_halt_without_the_sequencer_host_ends_with_a_new_binary_on_all_members(
    cluster: Settings, controller: Controller, directory: Path
) -> None:
    (absent, rebooted, _other), confirmed = cluster.hosts, halt.confirmation(cluster)
    binary = halt.write_new_binary(cluster, directory, "later-release")
    upgrade = (*confirmed, *halt.ACCEPT_LAG, "-e", f"evnode_program={binary}")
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
    run_playbook(
        controller,
        "resume",
        *confirmed,
        *halt.ACCEPT_LAG,
        "-e",
        "evnode_program=/usr/bin/true",
        error="not an ev-node binary",
    )
    run_playbook(controller, "resume", "-e", f"evnode_maintenance={late.name}", error="Reason: halted")
    assert halt.list_running(cluster) == []

    machine.shutdown(late)
    run_playbook(controller, "resume", *confirmed)
    fleet.power_on(cluster, [late])
    assert ("partly-halted", None) in controller.run_status().reasons()
    run_playbook(controller, "resume", *confirmed)
    assert run_playbook(controller, "resume", *confirmed).count("changed") == 0
    assert find_problems(cluster) == []


@pytest.mark.extended
@WITHOUT_EVM
@pytest.mark.usefixtures("stream")
def test_a_member_is_rebuilt_and_keeps_its_old_data(cluster: Settings, controller: Controller) -> None:
    member = power.wait_for_following_joiner(cluster)
    run_playbook(controller, "rebuild", "-e", f"evnode_rebuild={member.name}")
    home = machine.root(member) / cluster.layout.home.lstrip("/")
    assert len([path for path in home.glob("*.before-rebuild-*") if any(path.iterdir())]) == 2
    assert find_problems(cluster) == []


@pytest.mark.extended
@WITHOUT_EVM
def test_a_rebuild_tests_the_copy_port_before_it_stops_the_member(cluster: Settings, controller: Controller) -> None:
    member = power.wait_for_following_joiner(cluster)
    source = next(host for host in cluster.hosts if host not in (member, power.wait_for_leader(cluster)))
    arguments = ("-e", f"evnode_rebuild={member.name} evnode_seed_from={source.name} evnode_copy_accept_downtime=60")
    pids = machine.pids(member, f"{cluster.layout.unit}.service")
    with partial_faults.close_port(source, 5100, [member]):
        run_playbook(controller, "rebuild", *arguments, error=f"cannot connect to TCP port 5100 on {source.name}")
    assert machine.pids(member, f"{cluster.layout.unit}.service") == pids
    run_playbook(controller, "rebuild", *arguments)
    assert find_problems(cluster) == []


@WITHOUT_EVM
def test_the_sequencer_host_is_replaced_in_the_same_cluster(
    cluster: Settings, controller: Controller, stream: Stream
) -> None:
    lost, cutover = cluster.hosts[0], history.receipt(cluster, cluster.hosts[1])
    with stream.fault():
        fleet.replace(cluster, lost)
        power.wait_for_leader(cluster, list(cluster.hosts[1:]))
    run_playbook(controller, "migrate", "-e", f"evnode_wiped={lost.name}")
    assert controller.report()["missing_protections"] == []
    assert history.receipt(cluster, cluster.hosts[1])["n"] == cutover["n"]
    assert find_problems(cluster) == []


@pytest.mark.extended
def test_an_interrupted_backup_is_finished_by_the_same_command(cluster: Settings, controller: Controller) -> None:
    follower, task = power.wait_for_following_joiner(cluster), "Stop the follower to copy the changed files"
    arguments = ["--tags", "backup", "-e", f"evnode_backup_from={follower.name}"]
    checkpoint = f"evnode-checkpoint-{cluster.layout.unit}.service"
    for cut_power in (True, False):
        with guard.hold_stop(cluster, follower, checkpoint):
            kill_at(controller, arguments, task, follower, guard.STOP_IS_HELD, cut_power=cut_power)
        leader = power.wait_for_leader(cluster)
    history.wait_for_height(cluster, (history.height(cluster, leader) or 0) + 10)
    outcome = controller.run("backup", *arguments)
    assert outcome.code and "The backup was written, but without the signing key" in outcome.text, outcome.errors()
    assert len(shell(follower, "ls -A /var/backups/evnode").split()) == 1


@pytest.fixture(scope="module")
def recovery(lab: Settings, cluster: Settings, controller: Controller, directory: Path) -> Recovery:
    """The backup has the binary and the secrets."""
    use_vault_password(controller)
    return prepare_recovery(controller, lab.hosts[3], None, evnode_program="")


@pytest.mark.extended
def test_check_mode_predicts_a_backup_without_the_signing_key(recovery: Recovery, controller: Controller) -> None:
    run_playbook(controller, "backup", "--check", error="A real run writes the backup, but without the signing key")


def test_a_backup_is_written_while_the_chain_continues(
    recovery: Recovery, controller: Controller, directory: Path, note: Callable[[str], None]
) -> None:
    lab, leader = recovery.lab, power.wait_for_leader(recovery.lab)
    begin = history.height(lab, leader) or 0
    with Sender(leader) if EXECUTION else Client(lab, leader, 5):
        outcome = run_playbook(controller, "backup", *ENCRYPTED)
    assert "A restore needs nothing else." in outcome.text
    if EXTENDED:  # CI's machine may stall the only running follower for longer than the leader's lease
        assert power.wait_for_leader(lab) == leader
    note(f"backup: {outcome.seconds:.0f} s, longest block interval {history.max_block_gap_s(lab, leader, begin):.2f} s")
    recovery.settings["evnode_restore_sha256"] = re.findall(r"evnode_restore_sha256=(\w+)", outcome.text)[0]
    # The full node gets blocks that the backup lacks.
    wanted = download_backup(lab, outcome, directory / "backup.tar") + (100 if EXTENDED else 10)
    with Sender(leader) if EXECUTION else Client(lab, leader, 5):
        history.wait_for_height(lab, wanted, [recovery.witness], timeout=600)
    assert find_problems(lab) == []


@pytest.mark.extended
def test_a_restore_is_refused_while_a_member_exists(recovery: Recovery) -> None:
    outcome = recovery.run("member")
    assert outcome.code != 0 and "node-1 still belongs to the cluster" in outcome.text


@pytest.fixture(scope="module")
def blank(recovery: Recovery, directory: Path) -> Host:
    """node-1 after the loss of all members, with the backup on it."""
    destroy_members(recovery.lab)
    upload_backup(recovery.lab.hosts[0], directory / "backup.tar")
    return recovery.lab.hosts[0]


@pytest.mark.extended
def test_bad_input_is_refused_before_anything_changes(recovery: Recovery, blank: Host) -> None:
    layout = recovery.lab.layout

    def refused(reason: str, **settings: object) -> None:
        outcome = recovery.run("refused", **settings)
        assert outcome.code != 0 and reason in outcome.text, outcome.errors()

    shell(blank, f"mkdir -p {layout.user_home}; mount -t tmpfs -o size=64m,mode=755 small {layout.user_home}")
    refused(f"add home: {layout.home} to evnode_overrides")
    refused("of free disk space", evnode_overrides={"home": layout.home})
    shell(blank, f"umount {layout.user_home}; rmdir {layout.user_home}")
    checked = recovery.run("check", "--check")
    assert checked.code == 0, checked.errors()
    created = [layout.user_home, layout.binary, "/etc/evnode-ha", "/var/lib/evnode-ha"]
    assert not shell(blank, f"ls -d {' '.join(created)} 2>/dev/null || getent passwd {layout.user} || true")


@pytest.mark.extended
def test_an_interrupted_restore_starts_no_sequencer(recovery: Recovery, blank: Host) -> None:
    arguments, layout = recovery.arguments(**WITHOUT_PEERS), recovery.lab.layout
    for task, path, cut_power in (
        ("Install the accounts, the binaries and the chain data", layout.binary, True),
        ("Install the keys and the unit, and start a full node", f"{layout.home}/config/signer.json", False),
        ("Catch up with the DA layer and the full nodes", f"/etc/evnode-ha/{layout.unit}/current", True),
    ):
        kill_at(recovery.controller, arguments, task, blank, path, cut_power=cut_power)
    assert history.mode(recovery.lab, blank) == "follower"


@pytest.mark.skipif(
    bool(os.environ.get("EVNODE_BINARY")), reason="not applicable: the real node catches up from the DA layer"
)
@pytest.mark.extended
def test_block_production_is_refused_behind_a_full_node(recovery: Recovery, blank: Host) -> None:
    alone = {**WITHOUT_PEERS, "evnode_health_timeout": 10, **recovery.confirmation()}
    behind = recovery.run("behind", **alone, evnode_restore_accept_fork=["da", "full_nodes"])
    assert behind.code != 0 and f"is at height {recovery.height()}. Add that node" in behind.text, behind.errors()
    # No other playbook gets around the confirmation.
    for tags in ("all", "rollback"):
        outcome = recovery.controller.run("other", "--tags", tags)
        assert outcome.code != 0 and history.mode(recovery.lab, blank) == "follower", outcome.tail()


@pytest.mark.usefixtures("blank")
def test_the_backup_is_restored_after_the_loss_of_all_members(recovery: Recovery, note: Callable[[str], None]) -> None:
    with Stream(recovery.lab):
        recovery.restore(note)


@pytest.mark.extended
def test_the_restored_sequencer_becomes_a_new_cluster(recovery: Recovery, note: Callable[[str], None]) -> None:
    recovery.migrate(3, note)


@WITHOUT_EVM
@pytest.mark.extended
def test_the_home_of_a_member_is_restored(recovery: Recovery, directory: Path, note: Callable[[str], None]) -> None:
    lab, layout, first = recovery.lab, recovery.lab.layout, recovery.lab.hosts[0]
    follower = power.wait_for_following_joiner(lab)
    shell(follower, f"systemctl stop {layout.unit}")
    saved = (f"{layout.home}/config", f"{layout.home}/data", layout.passphrase_file)
    archive.pack(follower, directory / "home.tar", "-C", "/", *(path.lstrip("/") for path in saved))
    history.wait_for_height(lab, recovery.height() + 5, [recovery.witness])
    destroy_members(lab)
    shell(first, f"useradd --system --user-group --create-home {layout.user}")
    shell(first, f"install -d -o {layout.user} -g {layout.group} -m 750 {layout.home}")
    archive.unpack(first, directory / "home.tar", "/")
    binary = directory / "node-binary"
    settings = {"evnode_restore_from": layout.home, "evnode_program": str(binary), "evnode_restore_sha256": ""}
    overrides = {"user": layout.user, "binary": layout.binary, "passphrase_file": layout.passphrase_file}
    checked = recovery.run("without-unit", "--check", **settings, evnode_overrides=overrides)
    assert checked.code == 0, checked.errors()

    archive.unpack(first, directory / "unit.tar", "/")
    machine.install_binary(first, binary, layout.binary)
    shell(first, f"systemctl daemon-reload; systemctl enable --now {layout.unit}")
    preflight = recovery.controller.run("preflight", "--tags", "preflight")
    assert preflight.code != 0 and "restored-home" in preflight.text and "unit-inactive" not in preflight.text
    recovery.restore(note, **settings)


def test_no_log_contains_a_secret(cluster: Settings, directory: Path) -> None:
    scanner = leaks.SecretScanner(leaks.secrets_of(cluster))
    assert not [log.name for log in directory.glob("*.log") if scanner.in_file(log)]
