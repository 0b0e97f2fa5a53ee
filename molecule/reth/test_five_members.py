# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The case of ev-node's guide: five members, with reth at first only on the sequencer, and a wallet throughout.

The cluster loses its leader and one more member, is repaired and rolled back, and the collection is uninstalled.
"""

from __future__ import annotations

import time

import pytest

from lab import execution, fleet, machine
from lab.testkit import evm, history, power
from lab.testkit.ledger import Ledger
from lab.testkit.wallet import FILTER, Wallet, list_unexplained_losses

pytestmark = pytest.mark.skipif(not execution.IS_RETH, reason="not applicable: RETH_BINARY is not set")

EXECUTION = "geth on node-1"
DISK = "loop"
NODE_SETTINGS = {"node.block_time": "2s"}  # five clients share one machine
RATE = 1
GOSSIP_S = 0.5
"""A transaction that a failing host has not passed on to its peers yet may be lost."""


@pytest.fixture(scope="module")
def ledger(lab):
    return Ledger(lab)


def test_migration(lab, controller, ledger, note):
    first = lab.hosts[0]
    with Wallet(lab, first, RATE) as wallet:
        wallet.wait_for_delivery()
        outcome = controller.run_tags("all")
        audit = wallet.finish(first)
    note(f"migration in {outcome.seconds:.0f} s: {audit}")
    assert "Health: healthy" in outcome.text, outcome.tail()
    assert list_unexplained_losses(audit) == []
    assert ledger.find_second_blocks() == []


def test_the_leader_and_another_member_are_lost_and_repaired(lab, controller, ledger, note):
    """Neither node starts with its host: one is disabled, and the other has lost its unit."""
    unit, leader = lab.layout.unit, power.wait_for_leader(lab)
    joiner = next(host for host in lab.hosts[1:] if host != leader)
    survivors = [host for host in lab.hosts if host not in (leader, joiner)]
    machine.execute(leader, ["sh", "-ec", f"systemctl disable --quiet {unit}; sync"])
    machine.execute(joiner, ["sh", "-ec", f"rm /etc/systemd/system/{unit}.service; sync"])
    with Wallet(lab, survivors[-1], RATE) as wallet:
        height = wallet.wait_for_delivery()
        failed_at = time.time()
        fleet.run_on_each([leader, joiner], machine.power_cut)
        cut_at = time.time()
        power.wait_for_leader(lab, survivors, timeout=300)
        assert "Health: degraded" in controller.run_tags("repair").text
        # The next repair restarts the followers for their final Raft timeouts. One that stays behind ends its streams.
        served_height, interruptions = wallet.wait_for_delivery(), list(wallet.interruptions)

        fleet.power_on(lab, [leader, joiner])
        repaired = controller.run_tags("repair")
        power.wait_for_leader(lab, timeout=600)
        audit = wallet.finish(survivors[-1], height)
    downtime_s = history.max_block_gap_s(lab, survivors[-1], height)
    note(f"{leader.name} and {joiner.name} lost: downtime {downtime_s:.1f} s, repair {repaired.seconds:.0f} s; {audit}")
    lost = list_unexplained_losses(audit)
    assert [each for each in lost if each.at + each.seconds < failed_at - GOSSIP_S or each.at > cut_at] == []
    degraded = wallet.audit(height, served_height)
    assert (interruptions, degraded.missed_logs, degraded.missed_heads) == ([], [], [])
    assert controller.run_status().health["state"] == "healthy"
    assert ledger.find_second_blocks() == []
    evm.common_block_hash(lab, history.height(lab, joiner) - 1)


def test_rollback(lab, controller, ledger, note):
    first = lab.hosts[0]
    with Wallet(lab, first, RATE) as wallet:
        height = wallet.wait_for_delivery()
        blocks = history.blocks(lab, first, 1, height)
        controller.run_tags("rollback")
        audit = wallet.finish(first, height)
    note(f"rollback: downtime {history.max_block_gap_s(lab, first, height):.1f} s; {audit}")
    assert history.single_problems(lab, blocks, cluster=True) == []
    assert list_unexplained_losses(audit) == []
    assert (audit.interruptions, audit.missed_logs, audit.missed_heads) == ([], [], [])
    assert ledger.find_second_blocks() == []


def test_uninstall(lab, controller, note):
    """Open connections are reset once, but the filter does not depend on one."""
    first, services = lab.hosts[0], [f"{lab.layout.unit}.service", f"{execution.UNIT}.service"]
    pids = [machine.pids(first, service) for service in services]
    with Wallet(lab, first, RATE) as wallet:
        height = wallet.wait_for_delivery()
        outcome = controller.run_tags("remove", "-e", "evnode_uninstall=true")
        audit = wallet.finish(first, height)
    note(f"uninstall: {audit}")
    assert "Health: healthy" in outcome.text, outcome.tail()
    assert (audit.lost, audit.missed_logs) == ([], [])
    assert FILTER not in {each.stream for each in audit.interruptions}
    assert [machine.pids(first, service) for service in services] == pids
    assert not any(machine.pids(host, service) for host in lab.hosts[1:] for service in services)
