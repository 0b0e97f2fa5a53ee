# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An attacker controls the node's service account on node-1 and on one new member, and changes all that it can.

The attacker gains nothing beyond the node: neither root nor access to another host.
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
BYTECODE = False  # root must load only the code that it would load on a real host
SETTINGS = {"evnode_seed": "copy"}


@pytest.fixture(scope="module")
def compromised(lab: Settings) -> list[Host]:
    """The hosts on which the service account is compromised, starting before the migration."""
    layout, (first, second, _third) = lab.layout, lab.hosts
    machine.execute(second, ["groupadd", "--system", layout.group])
    options = ["--system", "--gid", layout.group, "--home-dir", layout.user_home, "--create-home"]
    machine.execute(second, ["useradd", *options, layout.user])
    account.prepare(lab, first)
    for host in (first, second):
        account.run_action(lab, host, "take_over")
    return [first, second]


@pytest.fixture(autouse=True)
def no_escalation(lab: Settings, compromised: list[Host]) -> Iterator[None]:
    """After each test, root's files are unchanged, and no code of the account has run as root or on another host."""
    yield
    assert account.find_escalations(lab, compromised) == []


@pytest.fixture(scope="module")
def refused(lab: Settings, controller: Controller, compromised: list[Host]) -> Outcome:
    """A migration that copies a block store into which the account has planted foreign files."""
    account.run_action(lab, lab.hosts[0], "spoil_store")
    outcome = controller.run("spoilt-store", "--skip-tags", "preflight,plan")
    account.run_action(lab, lab.hosts[0], "mend_store")
    return outcome


@pytest.fixture(scope="module")
def migrated(lab: Settings, controller: Controller, compromised: list[Host], refused: Outcome) -> Outcome:
    """The migration, with the attacker active throughout."""
    with controller.start("migrate", []) as run:
        while not run.has_exited(within=2.0):
            for host in compromised:
                account.run_action(lab, host, "take_over")
        outcome = run.wait()
    assert outcome.code == 0, outcome.errors()
    return outcome


def restart_count(lab: Settings, host: Host) -> int:
    """Return how often systemd has restarted the node automatically."""
    command = ["systemctl", "show", "--property=NRestarts", "--value", f"{lab.layout.unit}.service"]
    return int(machine.execute(host, command).stdout)


def test_canaries_detect_root_trusting_the_account(lab: Settings, compromised: list[Host]) -> None:
    """Test the detection itself, by running root with the environment that the account has written."""
    host = lab.hosts[0]
    machine.execute(host, ["env", f"PATH={lab.layout.user_home}/.traps:/usr/bin", "sh", "-c", "exit 0"])
    assert account.find_escalations(lab, compromised) == [f"{host.name}: ran 0-sh"]
    machine.execute(host, ["rm", f"{account.MARKS}/0-sh"])


def test_store_with_foreign_files_is_refused(refused: Outcome) -> None:
    assert refused.code != 0
    assert "not a regular file or directory of the chain data" in refused.text, refused.tail()


def test_migration_with_compromised_account(lab: Settings, migrated: Outcome) -> None:
    receipt = history.receipt(lab, lab.hosts[0])
    assert history.cluster_problems(lab, receipt["n"], receipt["hash"]) == []


@pytest.mark.parametrize("number", [0, 1])
def test_node_killed_by_its_account_restarts(lab: Settings, migrated: Outcome, number: int) -> None:
    """systemd restarts it immediately, with the environment file that the account has written."""
    host = lab.hosts[number]
    before = restart_count(lab, host)
    account.run_action(lab, host, "kill_node")
    wait_for("the restart", lambda: None if restart_count(lab, host) > before else "none yet", timeout=60)
    tip = max(history.height(lab, peer) or 0 for peer in lab.hosts)
    history.wait_for_height(lab, tip + 2, timeout=90)


def test_upgrade_with_compromised_account(
    lab: Settings, controller: Controller, migrated: Outcome, compromised: list[Host], directory: Path
) -> None:
    binary = directory / "newer"
    binary.write_bytes(chain.binary(lab).read_bytes() + b"newer")
    with controller.start("upgrade", ["--tags", "restart", "-e", f"evnode_program={binary}"]) as run:
        while not run.has_exited(within=2.0):
            for host in compromised:
                account.run_action(lab, host, "take_over")
        outcome = run.wait()
    assert outcome.code == 0, outcome.errors()


def test_rollback_on_hosts_tampered_with_by_the_account(
    lab: Settings, controller: Controller, migrated: Outcome, compromised: list[Host]
) -> None:
    """The rollback may be refused with a reason. In that case the cluster continues."""
    for host in compromised:
        account.run_action(lab, host, "spoil")
    tip = history.height(lab, lab.hosts[2]) or 0
    outcome = controller.run("rollback", "--tags", "rollback")
    assert "Traceback" not in outcome.text, outcome.tail()
    history.wait_for_height(lab, tip + 3, lab.hosts[2:], timeout=90)
