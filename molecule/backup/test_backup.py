# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Back up a cluster, lose every member, restore and migrate again. A full node on node-4 follows throughout.

The tests build on each other. Those named `interrupted`, `refused` and `home` can be deselected.
"""

from __future__ import annotations

import contextlib
import dataclasses
import os
import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest

from lab import chain, execution, fleet, machine, traffic
from lab.execution.traffic import Sender
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import archive, history, leaks
from lab.testkit.playbook import Controller
from lab.testkit.recovery import (
    BACKUP,
    Recovery,
    destroy_members,
    download_backup,
    prepare_recovery,
    save_secrets,
    upload_backup,
)

EXECUTION = os.environ.get("LAB_EXECUTION", "")
VOLATILE = False  # or else the checkpoint copies every file
OVERRIDES = {"jwt_file": "/etc/ethereum/jwt.hex"} if EXECUTION else {}
# The full node keeps dialling the old members' port.
WITHOUT_PEERS = {"evnode_extra_peers": [], "evnode_config_overrides": {"p2p.listen_address": "/ip4/0.0.0.0/tcp/7677"}}


def shell(host: Host, script: str) -> str:
    return machine.execute(host, ["sh", "-ec", script], timeout=600).stdout


def kill_at(controller: Controller, task: str, *arguments: str, host: Host | None = None) -> None:
    """Kill the controller, and cut the power of `host`, when a task has started."""
    run = controller.start("killed", arguments)
    wait_for(task, lambda: None if task in run.tasks() or run.has_exited() else "not yet", timeout=600, interval=0.1)
    assert task in run.tasks(), run.wait().errors()
    run.has_exited(within=1.5)  # lets the task reach the host
    if host:
        machine.power_cut(host)
    run.kill()
    if host:
        fleet.power_on(controller.lab, [host])


@pytest.fixture(scope="module")
def controller(lab: Settings, directory: Path) -> Controller:
    members = dataclasses.replace(lab, size=3)
    machine.power_cut(lab.hosts[4])
    fleet.write_inventory(members)
    return Controller(members, directory, settings={"evnode_execution_service": execution.UNIT if EXECUTION else ""})


@pytest.fixture(scope="module")
def cluster(lab: Settings, controller: Controller, directory: Path) -> Settings:
    layout, first = lab.layout, lab.hosts[0]
    archive.pack(first, directory / "unit.tar", "-C", "/", f"etc/systemd/system/{layout.unit}.service")
    save_secrets(lab, directory / "secrets")
    outcome = controller.run("migrate", "--skip-tags", "preflight,plan,verify")
    assert outcome.code == 0, outcome.errors()
    assert "data is now a symlink, so a backup of it contains no blocks" in outcome.text
    return controller.lab


@pytest.fixture(scope="module")
def recovery(lab: Settings, cluster: Settings, controller: Controller, directory: Path) -> Recovery:
    return prepare_recovery(controller, lab.hosts[3], directory / "secrets", evnode_overrides=OVERRIDES)


def test_an_archive_of_each_home_has_the_blocks_and_the_configuration(cluster: Settings) -> None:
    for host in cluster.hosts:
        assert archive.missing_from_home(cluster, host) == []


@pytest.mark.skipif(
    not os.environ.get("EVNODE_BINARY"), reason="not applicable: the stand-in node has no command unsafe-clean"
)
def test_the_old_configuration_can_neither_delete_nor_open_the_store(cluster: Settings) -> None:
    layout = cluster.layout
    for host in cluster.hosts:
        # As root, and with the old db_path, whatever evnode.yaml says.
        old = ["--home", layout.home, "--evnode.db_path=data"]
        cleaned = machine.execute(host, [layout.binary, "unsafe-clean", "--home", "/root/old"], check=False)
        assert cleaned.returncode == 0, "the command has to work on another home for this test to mean anything"
        shell(host, f"mkdir -p /root/old/config; ln -s {layout.home}/data /root/old/data")
        cleaned = machine.execute(host, [layout.binary, "unsafe-clean", "--home", "/root/old"], check=False)
        assert cleaned.returncode != 0 and "not a directory" in cleaned.stderr
        assert shell(host, f"find {layout.home}/data.store -name MANIFEST")
        if not EXECUTION:
            start = [layout.binary, "start", *old, f"--evnode.signer.passphrase_file={layout.passphrase_file}"]
            started = machine.execute(host, ["timeout", "20", *start], check=False)
            assert started.returncode == 1 and f"{layout.home}/data" in started.stderr, started.stderr


def test_an_interrupted_backup_is_finished_by_the_same_command(cluster: Settings, controller: Controller) -> None:
    follower = next(host for host in reversed(cluster.hosts) if host.name not in history.leaders(cluster))
    arguments = ["--tags", "backup", "-e", f"evnode_backup_from={follower.name}"]
    kill_at(controller, "Stop the follower to copy the changed files", *arguments, host=follower)
    history.wait_for_height(cluster, (history.height(cluster, cluster.hosts[0]) or 0) + 3)
    kill_at(controller, "Stop the follower to copy the changed files", *arguments)
    history.wait_for_height(cluster, (history.height(cluster, cluster.hosts[0]) or 0) + 10)
    outcome = controller.run("backup", *arguments)
    assert outcome.code == 0, outcome.errors()
    assert len(shell(follower, "ls -A /var/backups/evnode").split()) == 1


def test_a_backup_under_traffic_changes_no_leader(
    recovery: Recovery, controller: Controller, directory: Path, note: Callable[[str], None]
) -> None:
    lab, first = recovery.lab, recovery.lab.hosts[0]
    before, begin = history.leaders(lab), history.height(lab, first) or 0
    if not EXECUTION:
        traffic.start(lab, first.name, 20)
    with Sender(first) if EXECUTION else contextlib.nullcontext():
        outcome = controller.run("backup", "--tags", "backup")
    assert outcome.code == 0, outcome.errors()
    assert "does NOT contain the signing key" in outcome.text
    assert history.leaders(lab) == before
    note(f"backup: {outcome.seconds:.0f} s, longest block interval {history.max_block_gap_s(lab, first, begin):.2f} s")
    wanted = download_backup(lab, outcome, directory / "backup.tar") + 100
    with Sender(first) if EXECUTION else contextlib.nullcontext():
        history.wait_for_height(lab, wanted, [recovery.witness], timeout=600)
    traffic.stop(lab)


def test_a_restore_is_refused_while_a_member_exists(recovery: Recovery) -> None:
    outcome = recovery.run("member")
    assert outcome.code != 0 and "node-1 still belongs to the cluster" in outcome.text


@pytest.fixture(scope="module")
def blank(recovery: Recovery, directory: Path) -> Host:
    """node-1 after the loss of all members, with the backup on it."""
    destroy_members(recovery.lab)
    upload_backup(recovery.lab.hosts[0], directory / "backup.tar")
    return recovery.lab.hosts[0]


def test_bad_input_is_refused_before_anything_changes(recovery: Recovery, blank: Host, directory: Path) -> None:
    layout = recovery.lab.layout

    def refused(reason: str, **settings: object) -> None:
        outcome = recovery.run("refused", **settings)
        assert outcome.code != 0 and reason in outcome.text, outcome.errors()

    refused("does not contain: ", evnode_restore_secrets="")
    other = directory / "other-secrets"
    subprocess.run(["cp", "-r", directory / "secrets", other], check=True)
    (other / "signer.json").write_text(shell(recovery.witness, f"cat {layout.home}/config/signer.json"), "utf-8")
    refused("The key or the backup is of another chain", evnode_restore_secrets=str(other))
    shell(blank, f"cp -a {BACKUP} /root/damaged; echo >> $(find /root/damaged/store -type f | head -1)")
    refused("has the wrong checksum", evnode_restore_from="/root/damaged")
    shell(blank, f"mkdir -p {layout.user_home}; mount -t tmpfs -o size=64m,mode=755 small {layout.user_home}")
    refused(f"add home: {layout.home} to evnode_overrides")
    refused("of free disk space", evnode_overrides={**OVERRIDES, "home": layout.home})
    shell(blank, f"umount {layout.user_home}; rmdir {layout.user_home}")
    checked = recovery.run("check", "--check")
    assert checked.code == 0, checked.errors()
    created = [layout.user_home, layout.binary, "/etc/evnode-ha", "/var/lib/evnode-ha"]
    assert not shell(blank, f"ls -d {' '.join(created)} 2>/dev/null || getent passwd {layout.user} || true")


def test_an_interrupted_restore_starts_no_sequencer(recovery: Recovery, blank: Host) -> None:
    arguments = recovery.arguments(**WITHOUT_PEERS)
    kill_at(recovery.controller, "Install the service account, the binary and the chain data", *arguments, host=blank)
    kill_at(recovery.controller, "Install the keys and the unit, and start a full node", *arguments)
    kill_at(recovery.controller, "Catch up with the DA layer and the full nodes", *arguments, host=blank)
    assert history.mode(recovery.lab, blank) == "follower"


@pytest.mark.skipif(
    bool(os.environ.get("EVNODE_BINARY")), reason="not applicable: the real node catches up from the DA layer"
)
def test_block_production_is_refused_behind_a_full_node_or_without_one(recovery: Recovery, blank: Host) -> None:
    alone = {**WITHOUT_PEERS, "evnode_health_timeout": 10, **recovery.confirmation()}
    behind = recovery.run("behind", **alone, evnode_restore_accept_fork=["da", "full_nodes"])
    assert behind.code != 0 and f"is at height {recovery.height()}. Add that node" in behind.text, behind.errors()
    unasked = recovery.run("unasked", **alone, evnode_restore_full_nodes=[])
    assert unasked.code != 0 and "-e evnode_restore_accept_fork=full_nodes" in unasked.text, unasked.errors()
    # No other playbook gets around the confirmation.
    for tags in ("all", "rollback"):
        outcome = recovery.controller.run("other", "--tags", tags)
        assert outcome.code != 0 and history.mode(recovery.lab, blank) == "follower", outcome.tail()


@pytest.mark.usefixtures("blank")
def test_the_backup_becomes_a_new_cluster_without_a_fork(
    recovery: Recovery, directory: Path, note: Callable[[str], None]
) -> None:
    recovery.restore_and_migrate(2, note)
    scanner = leaks.SecretScanner(leaks.secrets_of(recovery.lab))
    assert not [log.name for log in directory.glob("*.log") if scanner.in_file(log)]


@pytest.mark.skipif(bool(EXECUTION), reason="not applicable: a node home does not contain the execution client's data")
def test_the_home_of_a_member_becomes_a_new_cluster(
    recovery: Recovery, directory: Path, note: Callable[[str], None]
) -> None:
    lab, layout, first = recovery.lab, recovery.lab.layout, recovery.lab.hosts[0]
    follower = next(host for host in lab.hosts[1:] if host.name not in history.leaders(lab))
    shell(follower, f"systemctl stop {layout.unit}")
    archive.pack(follower, directory / "home.tar", "-C", "/", layout.home.lstrip("/"))
    history.wait_for_height(lab, recovery.height() + 5, [recovery.witness])
    destroy_members(lab)
    shell(first, f"useradd --system --user-group --create-home {layout.user}")
    archive.unpack(first, directory / "home.tar", "/")
    settings = {"evnode_restore_from": layout.home, "evnode_restore_secrets": ""}
    overrides = {"user": layout.user, "binary": layout.binary, "passphrase_file": layout.passphrase_file}
    checked = recovery.run("without-unit", "--check", **settings, evnode_overrides=overrides)
    assert checked.code == 0, checked.errors()

    archive.unpack(first, directory / "unit.tar", "/")
    machine.install_binary(first, chain.binary(lab), layout.binary)
    shell(first, f"systemctl daemon-reload; systemctl enable --now {layout.unit}")
    preflight = recovery.controller.run("preflight", "--tags", "preflight")
    assert preflight.code != 0 and "restored-home" in preflight.text and "unit-inactive" not in preflight.text
    recovery.restore_and_migrate(3, note, **settings)
