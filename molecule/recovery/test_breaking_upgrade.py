# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Halt, backup and resume with a binary that computes another state root, while one member is unwell.

The tests build on each other, and alternate between the two binaries.
"""

from __future__ import annotations

import contextlib
import re
import shutil
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from lab import chain, fleet, machine
from lab.settings import Host, Settings
from lab.testkit import halt, history, power, recovery
from lab.testkit.clients import Client
from lab.testkit.ledger import Ledger
from lab.testkit.playbook import Controller, Outcome

pytestmark = pytest.mark.extended
HOSTS = 3
READ_ONLY = "/var/lib/evnode-ha /etc/systemd/system"


@pytest.fixture(scope="module", autouse=True)
def migrated(controller: Controller) -> None:
    outcome = controller.run("migrate", "--skip-tags", "preflight,plan,verify")
    assert outcome.code == 0, outcome.errors()


def run(controller: Controller, tag: str, *arguments: str, error: str = "") -> Outcome:
    confirmation = halt.confirmation(controller.lab) if tag in ("halt", "resume") else ()
    outcome = controller.run(tag, "--tags", tag, *confirmation, *arguments)
    assert bool(outcome.code) == bool(error) and error in outcome.text, outcome.errors()
    return outcome


def installed_binary(lab: Settings) -> Path:
    return machine.root(lab.hosts[0]) / lab.layout.binary.lstrip("/")


def other_binary(controller: Controller) -> Path:
    original = chain.binary(controller.lab)
    if installed_binary(controller.lab).read_bytes() != original.read_bytes():
        return original
    return halt.write_breaking_binary(controller.lab, controller.directory)


@contextlib.contextmanager
def recording(lab: Settings, ledger: Ledger) -> Iterator[None]:
    """Record the blocks that the members serve, up to their last one."""
    first, done = history.height(lab, power.wait_for_leader(lab, list_running(lab))) or 1, threading.Event()

    def record() -> None:
        while not done.wait(0.1):
            ledger.read_stores(lab.hosts, max(ledger.published, default=first))

    with ThreadPoolExecutor(1) as pool:
        recorder = pool.submit(record)
        try:
            yield
        finally:
            done.set()
        recorder.result()


def list_running(lab: Settings) -> list[Host]:
    return list(map(lab.host, halt.list_running(lab)))


def halt_and_back_up(controller: Controller, ledger: Ledger) -> tuple[Outcome, Outcome]:
    lab = controller.lab
    with recording(lab, ledger), Client(lab, lab.hosts[0], 2):
        halted = run(controller, "halt")
    backup = run(controller, "backup", *recovery.WITHOUT_SECRETS)
    assert f"Wrote the backup of height {max(ledger.published)} " in backup.text, backup.tail()
    assert halt.list_running(lab) == []
    return halted, backup


def resume_with(controller: Controller, binary: Path, ledger: Ledger) -> None:
    lab = controller.lab
    run(controller, "resume", "-e", f"evnode_program={binary}")
    history.wait_for_height(lab, (history.height(lab, power.wait_for_leader(lab)) or 0) + 3)
    assert len(halt.list_running(lab, binary)) == HOSTS
    assert ledger.find_second_blocks() == []


@pytest.mark.usefixtures("stream")
def test_all_members_are_well(lab: Settings, controller: Controller) -> None:
    ledger = Ledger(lab)
    halt_and_back_up(controller, ledger)
    resume_with(controller, other_binary(controller), ledger)
    for previous in ("*.before-*", "*.evnode-ha-last-good"):
        assert not list(installed_binary(lab).parent.glob(previous))


def test_a_member_that_is_behind_catches_up_with_the_old_binary(lab: Settings, controller: Controller) -> None:
    ledger, binary, behind = Ledger(lab), other_binary(controller), power.wait_for_following_joiner(lab)
    machine.execute(behind, ["systemctl", "stop", lab.layout.unit])
    halted, _backup = halt_and_back_up(controller, ledger)
    assert f"but {behind.name} is at block" in halted.text
    refused = run(controller, "resume", "-e", f"evnode_program={binary}", error="the block stores differ")
    assert refused.count("changed") == 0
    steps = refused.text.partition("catch up first:")[2].partition("Repeat the upgrade")[0]
    for tag in re.findall(r"--tags (\w+)", steps):
        run(controller, tag)
    resume_with(controller, binary, ledger)


def test_a_read_only_member_is_stopped_and_misses_the_halt(lab: Settings, controller: Controller) -> None:
    ledger, binary, broken = Ledger(lab), other_binary(controller), power.wait_for_following_joiner(lab)
    machine.execute(
        broken, ["sh", "-ec", f"for d in {READ_ONLY}; do mount --bind $d $d; mount -o remount,bind,ro $d; done"]
    )
    try:
        halted, _backup = halt_and_back_up(controller, ledger)
        assert f"{broken.name} missed the halt: /var/lib/evnode-ha" in halted.text
        run(controller, "resume", "-e", f"evnode_program={binary}", error="Otherwise repair it, and first run")
    finally:
        machine.execute(broken, ["umount", *READ_ONLY.split()])
    run(controller, "halt")
    resume_with(controller, binary, ledger)


def test_the_old_binary_returns_while_a_halted_member_is_off(lab: Settings, controller: Controller) -> None:
    good, bad = Path(shutil.copy(installed_binary(lab), controller.directory / "good")), controller.directory / "bad"
    bad.write_text(f'#!/bin/sh\ncase "$*" in *--help*) exec {lab.layout.binary}.good "$@";; esac\nexit 1\n')
    for host in lab.hosts:
        machine.install_binary(host, good, f"{lab.layout.binary}.good")
    run(controller, "halt")
    machine.shutdown(lab.hosts[2])
    run(controller, "resume", "-e", f"evnode_program={bad} evnode_health_timeout=3", error="has no new block")
    run(controller, "halt")
    run(controller, "resume", "-e", f"evnode_program={good}")
    fleet.power_on(lab, lab.hosts[2:])
    resume_with(controller, good, Ledger(lab))


def test_a_backup_with_a_member_down_loses_no_transaction(
    lab: Settings, controller: Controller, note: Callable[[str], None]
) -> None:
    first, down = lab.hosts[0], power.wait_for_following_joiner(lab)
    machine.shutdown(down)
    assert run(controller, "backup", error="-e evnode_copy_accept_downtime=60").count("changed") == 0
    begin = history.height(lab, first) or 0
    with Client(lab, first, 2) as client:
        backup = run(controller, "backup", "-e", "evnode_copy_accept_downtime=60", *recovery.WITHOUT_SECRETS)
    count = client.count()
    assert count.lost == []
    assert recovery.download_backup(lab, backup, controller.directory / "degraded.tar") > begin
    note(f"backup with a member down: {history.max_block_gap_s(lab, first, begin):.1f} s without blocks; {count}")
    fleet.power_on(lab, [down])
    power.wait_for_leader(lab)
    assert Ledger(lab).find_second_blocks() == []


def test_the_backup_of_a_halted_chain_restores_the_last_served_block(lab: Settings, controller: Controller) -> None:
    ledger, first, directory = Ledger(lab), lab.hosts[0], controller.directory
    _halted, backup = halt_and_back_up(controller, ledger)
    last = recovery.download_backup(lab, backup, directory / "backup.tar")
    recovery.save_secrets(lab, directory / "secrets")
    settings: dict[str, object] = {
        "evnode_restore_from": recovery.BACKUP,
        "evnode_restore_sha256": "none",
        "evnode_program": str(shutil.copy(installed_binary(lab), directory / "node-binary")),
        "evnode_restore_secrets": str(directory / "secrets"),
        "evnode_restore_accept_fork": ["full_nodes"],
        "evnode_restore_height": last,
        "evnode_restore_old_hosts_destroyed": True,
    }
    recovery.destroy_members(lab)
    recovery.upload_backup(first, directory / "backup.tar")
    restored = recovery.Recovery(lab, controller, first, settings).run("restore")
    assert restored.code == 0, restored.errors()
    assert history.produced(lab, first)[0] == last + 1
    ledger.read_stores([first], 1)
    ledger.read_da()
    assert ledger.describe_second_blocks() == []
