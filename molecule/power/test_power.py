# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""After crashes, freezes and power losses, the cluster continues with its one history, or stops and says what to do."""

from __future__ import annotations

import os
import re
from collections.abc import Callable

import pytest

from lab import fleet, machine
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import crash_loop, history, lost_state, power
from lab.testkit.ledger import Ledger
from lab.testkit.manual import Procedure
from lab.testkit.playbook import Controller
from lab.testkit.self_repair import freeze, repair_log

HOSTS = 3
SETTINGS = {"evnode_service": "ev-node"}  # for an inventory directory, as in the manual's commands
DISK = "loop"


@pytest.fixture(scope="module")
def ledger(lab: Settings, controller: Controller) -> Ledger:
    outcome = controller.run("migrate", "--skip-tags", "preflight,plan,verify")
    assert outcome.code == 0, outcome.errors()
    return Ledger(lab)


def wait_for_log(host: Host, unit: str, text: str) -> None:
    def missing() -> str | None:
        log = machine.execute(host, ["journalctl", "--boot", "--output=cat", f"--unit={unit}"]).stdout
        return None if text in log else log[-500:]

    wait_for(f"{text!r} on {host.name}", missing, timeout=240, interval=1)


def test_the_chain_continues_after_a_power_loss_of_all_members(
    lab: Settings, ledger: Ledger, note: Callable[[str], None]
) -> None:
    loss = power.lose_power(lab, ledger)
    assert loss.problems == []
    note(str(loss))


def test_a_member_that_boots_with_an_empty_raft_directory_does_not_vote(
    lab: Settings, controller: Controller, ledger: Ledger
) -> None:
    """With the lagging member, it would elect a leader that signs the old leader's last heights again."""
    outage = lost_state.boot_without(lab, ledger, lost_state.Loss(lost_state.RAFT, is_older_copy=False))
    assert ledger.find_second_blocks() == []
    assert history.leaders(lab) == []

    refused = controller.run("no-quorum", "--tags", "repair")
    assert refused.code != 0, refused.tail()
    assert f"{outage.victim.name} has an empty or missing Raft directory" in refused.text, refused.tail()
    assert history.leaders(lab) == []

    fleet.power_on(lab, [outage.leader])
    power.wait_for_leader(lab, [outage.leader, outage.lagging])
    with Procedure(
        controller, "docs/troubleshoot/outage.md#raft-state-lost", values={"node-3": outage.victim.name}
    ) as page:
        page.run("status")
        page.run("repair")
    power.wait_for_leader(lab)
    assert ledger.find_second_blocks() == []


@pytest.mark.skipif(bool(os.environ.get("EVNODE_BINARY")), reason="not applicable: only the stand-in can be frozen")
@pytest.mark.usefixtures("ledger")
def test_a_frozen_follower_repairs_itself(lab: Settings) -> None:
    """Both followers freeze, so that the test need not wait for the turn of one."""
    leader = power.wait_for_leader(lab)
    pids = machine.pids(leader, f"{lab.layout.unit}.service")
    markers = {host.name: freeze(lab, host) for host in lab.hosts if host != leader}

    def frozen() -> str | None:
        logs = [repair_log(lab, lab.host(name))[-300:] for name in markers]
        return f"frozen: {logs}" if all(marker.exists() for marker in markers.values()) else None

    wait_for("a repair", frozen, timeout=600, interval=2)
    (repaired,) = (lab.host(name) for name, marker in markers.items() if not marker.exists())
    for marker in markers.values():
        marker.unlink(missing_ok=True)
    assert "Restarting the node, because its DA-included height is frozen (repair 1)" in repair_log(lab, repaired)
    assert machine.pids(power.wait_for_leader(lab), f"{lab.layout.unit}.service") == pids


@pytest.mark.extended
def test_a_crash_looping_member_signs_nothing_and_is_rebuilt(
    lab: Settings, controller: Controller, ledger: Ledger
) -> None:
    unit, broken = f"{lab.layout.unit}.service", crash_loop.break_leader(lab)
    healthy = [host for host in lab.hosts if host != broken]
    wait_for_log(broken, unit, "The node has crashed 3 times in a row, and starts in 2 s.")
    rebuild = f"--tags rebuild -e evnode_rebuild={broken.name}"
    status = controller.run("crash-loop", "--tags", "status")
    assert rebuild in status.text, status.tail()

    refused = controller.run("refused", "--tags", "rollback")
    assert refused.code != 0 and f"The node on {broken.name} keeps crashing" in refused.text, refused.tail()
    assert rebuild in refused.text and refused.count("changed") == 0, refused.tail()

    fleet.run_on_each(healthy, lambda host: machine.execute(host, ["systemctl", "restart", "--no-block", unit]))
    power.wait_for_leader(lab, healthy, timeout=240)
    assert ledger.find_second_blocks() == []

    rebuilt = controller.run("rebuild", *rebuild.split())
    assert rebuilt.code == 0, rebuilt.errors()
    power.wait_for_leader(lab)
    assert ledger.find_second_blocks() == []


def lose_blocks(lab: Settings, controller: Controller, ledger: Ledger) -> tuple[int, range]:
    """Cut the power without the guards' flush. Return the newest served block, and those that `status` reports as lost.

    The kernel, or any process of this machine, may flush a store just in time. The chain must then continue without a
    second block, and the power is cut again.
    """
    for _cut in range(3):
        for host in lab.hosts:
            machine.execute(host, ["systemctl", "stop", f"evnode-guard-{lab.layout.unit}.service"])
        served = power.cut_all(lab, ledger)
        fleet.power_on(lab, lab.hosts)
        # A store's height is known once its node has had a role.
        for _poll in range(6):
            status = controller.run("stranded", "--tags", "status")
            if found := re.search(r"The Raft logs have blocks (\d+) to (\d+), which no member", status.text):
                return served, range(int(found[1]), int(found[2]) + 1)
            if any((history.height(lab, host) or 0) > served for host in lab.hosts):
                break
        else:
            pytest.fail(status.tail())
        power.wait_for_leader(lab)
        assert ledger.find_second_blocks() == []
    pytest.fail("no power loss has lost a block")


@pytest.mark.extended
def test_blocks_that_no_store_has_halt_the_chain_until_a_rollback_is_forced(
    lab: Settings, controller: Controller, ledger: Ledger
) -> None:
    """This must be the last test: it forks the chain."""
    served, lost = lose_blocks(lab, controller, ledger)
    assert served in lost

    refused = controller.run("stranded-rollback", "--tags", "rollback")
    assert refused.code != 0 and "would sign these heights again" in refused.text, refused.tail()
    assert refused.count("changed") == 0
    assert ledger.find_second_blocks() == []

    sequencer = lab.hosts[0]
    forced = controller.run("forced", "--tags", "rollback", "-e", f"evnode_rollback_trust={sequencer.name}")
    assert re.search(rf"It lacks blocks \d+ to {lost[-1]}\.", forced.text), forced.tail()
    assert "The single sequencer is producing" in forced.text, forced.tail()
    history.wait_for_height(lab, served + 1, [sequencer])
