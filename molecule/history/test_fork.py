# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A real fork: status names the submitted history, rebuild spares it, and the manual's steps continue it.

The DA stand-in stores no blobs, so this needs a real node and `DA_COMMAND`.
"""

from __future__ import annotations

import os

import pytest
import yaml

from lab import chain, machine
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import fork, history, operator, power
from lab.testkit.manual import Procedure
from lab.testkit.playbook import Controller

HOSTS = 3
PAGE = "docs/troubleshoot/fork.md"

pytestmark = [
    pytest.mark.extended,
    pytest.mark.skipif(not os.environ.get("DA_COMMAND"), reason="not applicable: the DA stand-in stores no blobs"),
]


@pytest.fixture(scope="module", autouse=True)
def _cluster(controller: Controller) -> None:
    outcome = controller.run("migrate", "--skip-tags", "preflight,plan,verify")
    assert outcome.code == 0, outcome.errors()


def make_sequencer(controller: Controller, host: Host) -> None:
    inventory = yaml.safe_load(controller.inventory.read_text(encoding="utf-8"))
    groups = inventory["all"]["children"]["evnode_members"]["children"]
    hosts = {name: variables for group in groups.values() for name, variables in group["hosts"].items()}
    groups["evnode_sequencer"]["hosts"] = {host.name: hosts.pop(host.name)}
    groups["evnode_joiners"]["hosts"] = hosts
    controller.inventory.write_text(yaml.safe_dump(inventory), encoding="utf-8")


def wait_for_conflict(lab: Settings, forked: fork.Fork) -> None:
    """Wait until the new leader has submitted its own blocks too, and has passed the end of the original history."""
    last, node = forked.original[-1].height + 10, chain.node(lab, forked.new_leader)
    command = ["journalctl", "--quiet", f"--unit={lab.layout.unit}", "--grep=invalid last|diverged|hash mismatch"]

    def pending() -> str | None:
        has_rejected = machine.execute(forked.holder, command, check=False).stdout
        submitted = node.metadata("last-submitted-header-height")
        return None if has_rejected or submitted >= last else f"submitted: {submitted}"

    wait_for("the new history", pending, timeout=180, interval=1)
    node.close()


@pytest.mark.parametrize("changes_state", [False, True], ids=["holder-follows", "holder-crashes"])
def test_the_submitted_history_survives_a_fork(lab: Settings, controller: Controller, changes_state: bool) -> None:
    forked = fork.create(lab, changes_state=changes_state)
    wait_for_conflict(lab, forked)
    first, last = forked.original[0].height, forked.original[-1].height

    status = controller.run_status()
    assert status.outcome.code != 0 and ("fork", None) in status.reasons(), status.outcome.tail()
    verdicts = [f"The history of {forked.holder.name} was submitted to the DA layer first"]
    if changes_state:  # the leader exits with each crash of the holder, so there may be no node that can search
        verdicts.append("It is unknown which history")
    assert any(verdict in status.reasons()["fork", None] for verdict in verdicts), status.outcome.tail()
    assert f"Bring back {forked.old_leader.name}" in status.outcome.text
    assert "evnode_rebuild" not in status.outcome.text, status.outcome.tail()

    fork.bring_back(lab, forked)
    refused = controller.run("rebuild", "--tags", "rebuild", "-e", f"evnode_rebuild={forked.holder.name}")
    assert refused.code != 0 and "during an unresolved fork" in refused.text, refused.tail()

    with Procedure(controller, f"{PAGE}#fork") as steps:
        printed = steps.run("status", fails=True)
        ((_option, assignment),) = {tuple(each) for each in operator.list_commands(printed, "discard the other, run ")}
        target = lab.host(assignment.removeprefix("evnode_rollback_trust="))
        assert target != forked.new_leader
        steps.values["node-2"] = target.name
        steps.run("rollback")
    make_sequencer(controller, target)
    for host in lab.hosts:
        if host != target:
            machine.execute(host, ["systemctl", "stop", lab.layout.unit])
    with Procedure(controller, f"{PAGE}#return-to-a-cluster") as steps:
        steps.run("migrate")

    power.wait_for_leader(lab)
    for host in lab.hosts:
        assert history.blocks(lab, host, first, last) == forked.original
    assert history.disagreements(lab, first, min(history.height(lab, host) or 0 for host in lab.hosts)) == []
    status = controller.run_status()
    assert status.outcome.code == 0 and ("fork", None) not in status.reasons(), status.outcome.tail()
