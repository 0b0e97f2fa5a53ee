# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An execution client has several blocks that no node has stored. Only the newest can be an abandoned one."""

from __future__ import annotations

import json
import re

import pytest

from lab import execution, machine
from lab.shell import wait_for
from lab.testkit import abandoned_block, history, power

pytestmark = pytest.mark.skipif(not execution.IS_RETH, reason="not applicable: RETH_BINARY is not set")

HOSTS = 3
EXECUTION = "geth on node-1"


def test_a_forced_rollback_reports_the_range_and_saves_its_transactions(lab, controller):
    controller.run_tags("all")
    target, transaction = lab.hosts[0], abandoned_block.sign_spare_transfer(lab)
    with abandoned_block.at_handover(lab, target, transaction, empty_blocks=2) as blocks:
        outcome = controller.run_tags("rollback", "-e", "evnode_rollback_trust=node-1")
    assert f"Removed blocks {blocks[0][0]} to {blocks[2][0]} from the execution client of node-1" in outcome.text
    path = re.search(r"Saved 1 transaction from there to (\S+)", outcome.text)[1]
    saved = json.loads(machine.execute(target, ["cat", path]).stdout)
    assert (saved["height"], saved["raw"]) == (blocks[0][0], transaction)

    def find_missing():
        return None if execution.call_rpc(target, "eth_getTransactionReceipt", saved["hash"]) else "no receipt"

    if find_missing() and not execution.call_rpc(target, "eth_getTransactionByHash", saved["hash"]):
        execution.call_rpc(target, "eth_sendRawTransaction", saved["raw"])
    wait_for("the saved transaction", find_missing, timeout=120)


def test_any_other_rollback_aborts_and_keeps_the_blocks(lab, controller):
    """Last, because that member cannot sync afterwards."""
    controller.run_tags("all")
    host = lab.hosts[1]
    transaction = abandoned_block.sign_spare_transfer(lab)
    known = len(history.events(lab, host))
    with abandoned_block.at_handover(lab, host, transaction, empty_blocks=2):
        outcome = controller.run("rollback", "--tags", "rollback")
    assert outcome.code != 0 and "which no member's block store has" in outcome.text, outcome.tail()
    assert "unwinding" not in history.events(lab, host)[known:]
    power.wait_for_leader(lab, [each for each in lab.hosts if each != host])
