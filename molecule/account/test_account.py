# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Somebody has the rights of the node's account on node-1 and on one new machine, and changes all that it may change.

He gets no further than the node: never to root, and never to another host.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from lab import chain, machine
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import account, history
from lab.testkit.playbook import Controller, Outcome

HOSTS = 3
SETTINGS = {"evnode_seed": "copy"}


@pytest.fixture(scope="module")
def taken(lab: Settings) -> list[Host]:
    """The hosts on which somebody has the account's rights, from before the migration on."""
    layout, (first, second, _third) = lab.layout, lab.hosts
    machine.execute(second, ["groupadd", "--system", layout.group])
    own = ["--system", "--gid", layout.group, "--home-dir", layout.user_home, "--create-home"]
    machine.execute(second, ["useradd", *own, layout.user])
    account.prepare(lab, first)
    for host in (first, second):
        account.run_action(lab, host, "take_over")
    return [first, second]


@pytest.fixture(autouse=True)
def nothing_gained(lab: Settings, taken: list[Host]) -> Iterator[None]:
    """After each test: root's files are as they were, and nothing of the account has run as root or elsewhere."""
    yield
    assert account.find_escalations(lab, taken) == []


@pytest.fixture(scope="module")
def refused(lab: Settings, controller: Controller, taken: list[Host]) -> Outcome:
    """A migration that copies a store into which the account has put more than the chain."""
    account.run_action(lab, lab.hosts[0], "spoil_store")
    outcome = controller.run("spoilt-store", "--skip-tags", "preflight,plan")
    account.run_action(lab, lab.hosts[0], "mend_store")
    return outcome


@pytest.fixture(scope="module")
def migrated(lab: Settings, controller: Controller, taken: list[Host], refused: Outcome) -> Outcome:
    """The migration, with the account at work all the time."""
    with controller.start("migrate", []) as run:
        while not run.has_exited(within=2.0):
            for host in taken:
                account.run_action(lab, host, "take_over")
        outcome = run.wait()
    assert outcome.code == 0, outcome.errors()
    return outcome


def restarts(lab: Settings, host: Host) -> int:
    """How often systemd has started the node again by itself."""
    asked = ["systemctl", "show", "--property=NRestarts", "--value", f"{lab.layout.unit}.service"]
    return int(machine.execute(host, asked).stdout)


def test_canaries_tell_of_root_that_trusts_the_account(lab: Settings, taken: list[Host]) -> None:
    """The check itself: what would happen if root ran with the environment that the account has written."""
    host = lab.hosts[0]
    machine.execute(host, ["env", f"PATH={lab.layout.user_home}/.traps:/usr/bin", "sh", "-c", "exit 0"])
    assert account.find_escalations(lab, taken) == [f"{host.name}: ran 0-sh"]
    machine.execute(host, ["rm", f"{account.MARKS}/0-sh"])


def test_a_store_with_more_than_the_chain_in_it_is_refused(refused: Outcome) -> None:
    assert refused.code != 0
    assert "not a regular file or directory of the chain data" in refused.text, refused.tail()


def test_a_migration_beside_a_taken_over_account(lab: Settings, migrated: Outcome) -> None:
    receipt = history.receipt(lab, lab.hosts[0])
    assert history.cluster_problems(lab, receipt["n"], receipt["hash"]) == []


@pytest.mark.parametrize("number", [0, 1])
def test_a_node_that_its_account_restarts(lab: Settings, migrated: Outcome, number: int) -> None:
    """systemd starts it again at once, with the environment file that the account has written."""
    host = lab.hosts[number]
    before = restarts(lab, host)
    account.run_action(lab, host, "kill_node")
    wait_for("the restart", lambda: None if restarts(lab, host) > before else "none yet", timeout=60)
    tip = max(history.height(lab, peer) or 0 for peer in lab.hosts)
    history.wait_for_height(lab, tip + 2, timeout=90)


def test_a_new_program_beside_a_taken_over_account(
    lab: Settings, controller: Controller, migrated: Outcome, taken: list[Host], directory: Path
) -> None:
    program = directory / "newer"
    program.write_bytes(chain.binary(lab).read_bytes() + b"newer")
    with controller.start("upgrade", ["--tags", "restart", "-e", f"evnode_program={program}"]) as run:
        while not run.has_exited(within=2.0):
            for host in taken:
                account.run_action(lab, host, "take_over")
        outcome = run.wait()
    assert outcome.code == 0, outcome.errors()


def test_a_way_back_from_hosts_that_the_account_has_spoilt(
    lab: Settings, controller: Controller, migrated: Outcome, taken: list[Host]
) -> None:
    """It may be refused, with the reason; then the cluster goes on."""
    for host in taken:
        account.run_action(lab, host, "spoil")
    tip = history.height(lab, lab.hosts[2]) or 0
    outcome = controller.run("rollback", "--tags", "rollback")
    assert "Traceback" not in outcome.text, outcome.tail()
    history.wait_for_height(lab, tip + 3, lab.hosts[2:], timeout=90)
