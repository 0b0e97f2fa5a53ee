# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A sequencer in a Compose project or in tmux moves into a unit and back, and keeps every block.

An attacker has its account, or root in its container. The attacker never gains root on the host, and loses the key and
the block store with the move.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator

import pytest

from lab import execution, machine
from lab.settings import Settings
from lab.shell import wait_for
from lab.testkit import account, adoption, container
from lab.testkit.adoption import Sequencer
from lab.testkit.playbook import Controller

HOSTS = 3
PACKAGES = container.PACKAGES
EXECUTION = adoption.EXECUTION
BYTECODE = False  # root must load only the code that it would load on a real host
NEW_ACCOUNT, NEW_HOME = "ev-node", "/var/lib/ev-node/home"

pytestmark = pytest.mark.extended


@pytest.fixture(scope="module", params=["compose", "tmux"])
def sequencer(request: pytest.FixtureRequest, lab: Settings, controller: Controller) -> Sequencer:
    """A new chain that is started in one of the ways."""
    if request.param_index:
        adoption.new_chain(lab, request.param)
    account.prepare(lab, lab.hosts[0])
    started = Sequencer(lab, controller, request.param)
    if started.setup == "tmux":
        act(started, "take_over")
    return started


@pytest.fixture(autouse=True)
def no_escalation(sequencer: Sequencer) -> Iterator[None]:
    """After each test, root's files are unchanged, and no code of the account has run as root."""
    yield
    assert account.find_escalations(sequencer.lab, [sequencer.host]) == []


def act(sequencer: Sequencer, action: str) -> None:
    """Run an action of `account.sh` with the rights of the old process."""
    if sequencer.setup == "tmux":
        account.run_action(sequencer.lab, sequencer.host, action)
    else:
        account.run_action_in_container(sequencer.host, action)


def assert_refused(sequencer: Sequencer, reason: str, *arguments: str) -> None:
    outcome = sequencer.controller.run("refused", "--tags", "adopt", *arguments)
    assert outcome.code != 0 and reason in outcome.text and "Traceback" not in outcome.text, outcome.tail()
    assert not sequencer.is_in_unit()
    sequencer.wait_for_progress()


def test_a_line_break_in_the_command_is_refused(sequencer: Sequencer) -> None:
    if sequencer.setup != "tmux":
        pytest.skip("not applicable: the command line of a container is the operator's")
    act(sequencer, "start_with_a_line_for_root")
    sequencer.wait_for_progress()
    assert_refused(sequencer, "contains a line break or another control character")
    act(sequencer, "start_in_a_loop")
    sequencer.wait_for_progress()


def test_a_foreign_file_in_the_home_is_refused(sequencer: Sequencer) -> None:
    if sequencer.setup == "tmux":
        act(sequencer, "put_in_hard_link")
        assert_refused(sequencer, "it contains a hard link", "--check")
        act(sequencer, "take_out_hard_link")
    else:
        act(sequencer, "put_in_device")
        assert_refused(sequencer, "it contains a device")
        act(sequencer, "take_out_device")


def test_check_mode_shows_the_unit_and_changes_nothing(sequencer: Sequencer) -> None:
    outcome = sequencer.run("check", "--tags", "adopt", "--check")
    assert "ExecStart=/usr/local/lib/ev-node/evnode start" in outcome.text
    assert machine.execute(sequencer.host, ["systemctl", "cat", sequencer.unit], check=False).returncode != 0
    assert "s3cr3t" not in outcome.text


def test_the_sequencer_moves_into_a_unit(sequencer: Sequencer, note: Callable[[str], None]) -> None:
    act(sequencer, "link_home")
    if sequencer.setup == "tmux":
        act(sequencer, "keep_access")
    assert "s3cr3t" not in sequencer.move_into_unit(note).text
    if sequencer.setup == "tmux":
        tried = machine.root(sequencer.host) / account.MARKS.lstrip("/") / "tried"
        wait_for("the old account's attempt on key and store", lambda: None if tried.exists() else "none", timeout=60)
        tried.unlink()


def test_the_client_has_moved_too_and_containers_that_stay_find_it(sequencer: Sequencer) -> None:
    if not sequencer.has_client:
        pytest.skip("not applicable: this chain has no execution client")
    assert sequencer.client(sequencer.host)[0] >= len(sequencer.blocks)
    network = "$(docker network ls --quiet --filter label=com.docker.compose.project)"
    ask = (
        f"docker run --rm --network {network} --add-host execution:host-gateway --entrypoint /usr/bin/geth "
        "sequencer:1 attach --exec"
    )
    said = container.sh(sequencer.lab, sequencer.host, f"{ask} eth.blockNumber http://execution:{execution.ETH_PORT}")
    assert int(said.strip()) >= len(sequencer.blocks)


def test_nobody_starts_the_old_process_by_accident(sequencer: Sequencer) -> None:
    sequencer.try_comebacks()
    sequencer.reboot()


def test_the_move_can_be_undone(sequencer: Sequencer) -> None:
    """The new account had the home, so its links are in it when the old process gets it back."""
    account.run_action(sequencer.lab, sequencer.host, "link_again", user=NEW_ACCOUNT, home=NEW_HOME)
    sequencer.undo()
