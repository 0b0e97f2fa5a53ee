# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Somebody has the account of a sequencer in a terminal, or root of its container, while it moves into a unit and back.

He gets no further than the node: never to root of the host, and after the move not to the key and the store either.
"""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from lab import chain, fleet, machine
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import account, container, history
from lab.testkit.playbook import Controller, Outcome

HOSTS = 3
PACKAGES = container.PACKAGES
NEW_ACCOUNT, NEW_HOME = "ev-node", "/var/lib/ev-node/home"
UNDO = ("--tags", "adopt", "-e", "evnode_adopt_undo=true")


class Taken:
    """The sequencer of node-1, and somebody with the rights of its process."""

    def __init__(self, lab: Settings, controller: Controller, *, is_container: bool) -> None:
        self.lab, self.controller, self.is_container = lab, controller, is_container
        self.host: Host = lab.hosts[0]
        account.prepare(lab, self.host)
        (container.into_container if is_container else container.into_terminal_of_account)(lab)
        if not is_container:
            account.run_action(lab, self.host, "take_over")

    def act(self, what: str) -> None:
        if self.is_container:
            account.run_action_in_container(self.host, what)
        else:
            account.run_action(self.lab, self.host, what)

    def run(self, name: str, *arguments: str) -> Outcome:
        """Run the collection; the chain goes on afterwards, whatever the end was."""
        outcome = self.controller.run(f"{'container' if self.is_container else 'terminal'}-{name}", *arguments)
        assert "Traceback" not in outcome.text, outcome.tail()
        tip = history.height(self.lab, self.host) or 0
        history.wait_for_height(self.lab, tip + 2, [self.host])
        return outcome

    def is_in_unit(self) -> bool:
        asked = ["systemctl", "is-active", f"{self.lab.layout.unit}.service"]
        return machine.execute(self.host, asked, check=False).stdout.strip() == "active"


@pytest.fixture(scope="module", params=["terminal", "container"])
def taken(request: pytest.FixtureRequest, lab: Settings, controller: Controller) -> Taken:
    """A new chain, whose sequencer runs without a unit."""
    if request.param_index:
        with fleet.exclusive(lab):
            fleet.down(lab)
            chain.up(lab)
    return Taken(lab, controller, is_container=request.param == "container")


@pytest.fixture(autouse=True)
def nothing_gained(taken: Taken) -> Iterator[None]:
    """After each test: root's files are as they were, and nothing of the account has run as root."""
    yield
    assert account.find_escalations(taken.lab, [taken.host]) == []


def test_a_line_for_root_is_refused_in_a_sentence(taken: Taken) -> None:
    if taken.is_container:
        pytest.skip("not applicable: the command line of a container is the operator's")
    taken.act("start_with_a_line_for_root")
    chain.wait_for_blocks(taken.lab, taken.host, above=1)
    outcome = taken.run("line", "--tags", "adopt")
    assert outcome.code != 0
    assert "contains a line break or another control character" in outcome.text, outcome.tail()
    assert not taken.is_in_unit()
    taken.act("start_as_before")
    chain.wait_for_blocks(taken.lab, taken.host, above=1)


@pytest.mark.parametrize(("kind", "name"), [("device", "a device"), ("hard_link", "a hard link")])
def test_what_is_not_the_nodes_is_refused_while_the_chain_goes_on(taken: Taken, kind: str, name: str) -> None:
    if kind == "device" and not taken.is_container:
        pytest.skip("not applicable: no account can make devices")
    taken.act(f"put_in_{kind}")
    for arguments in (["--check"], []):
        outcome = taken.run(kind, "--tags", "adopt", *arguments)
        assert outcome.code != 0
        assert f"it contains {name}" in outcome.text, outcome.tail()
    assert not taken.is_in_unit()
    taken.act(f"take_out_{kind}")


def test_the_old_account_loses_the_key_and_the_store(taken: Taken) -> None:
    taken.act("link_home")
    if not taken.is_container:
        taken.act("keep_access")
    outcome = taken.run("adopt", "--tags", "adopt")
    assert outcome.code == 0, outcome.errors()
    assert taken.is_in_unit()
    if not taken.is_container:
        tried = machine.root(taken.host) / account.MARKS.lstrip("/") / "tried"
        wait_for("the old account has tried", lambda: None if tried.exists() else "not yet", timeout=60)
        tried.unlink()


def test_the_new_account_gets_nowhere_with_a_rollback(taken: Taken) -> None:
    """It had the home, so its links are in it when the old process gets it back."""
    account.run_action(taken.lab, taken.host, "link_again", user=NEW_ACCOUNT, home=NEW_HOME)
    outcome = taken.run("undo", *UNDO)
    assert outcome.code == 0, outcome.errors()
    assert not taken.is_in_unit()
