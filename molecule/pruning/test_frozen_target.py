# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A rollback with default settings repairs the frozen DA-included height of a target that prunes.

With a real node, the repair's own leadership transfer freezes that height again.
"""

from __future__ import annotations

import contextlib
import os
from concurrent.futures import ThreadPoolExecutor

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._drain.drain_mark import mark_path
from lab import chain, machine
from lab.shell import wait_for
from lab.testkit import history, operator, partial_faults, power, self_repair

pytestmark = pytest.mark.extended

HOSTS = 3
NODE_SETTINGS = {"pruning.pruning_mode": "all", "pruning.pruning_keep_recent": 2867}
SETTINGS = {"evnode_self_repair": False}  # it could repair the target before the rollback does


def included_height(lab, host):
    with contextlib.closing(chain.node(lab, host)) as node:
        return node.metadata("d")


def freeze(lab, controller, host):
    """Freeze the first leader. A real node freezes if it is elected before it has read the last submissions."""
    if not os.environ.get("EVNODE_BINARY"):
        self_repair.freeze(lab, host)
        history.wait_for_height(lab, history.height(lab, host) + 30)
        return
    other = lab.hosts[1]
    controller.run_tags("lead", "-e", f"evnode_leader={other.name}")
    with partial_faults.cut_off_da_node(lab, [host]):
        history.wait_for_height(lab, history.height(lab, other) + 20)
        controller.run("back", "--tags", "lead", "-e", f"evnode_leader={host.name}")
    assert power.wait_for_leader(lab) == host


def freeze_at_next_transfer(lab, host):
    """Hide the submissions that another leader makes during its drain."""

    def find_no_drain():
        leaders = [lab.host(name) for name in history.leaders(lab) if name != host.name]
        command = ["test", "-e", mark_path(lab.layout.unit)]
        return None if leaders and not machine.execute(leaders[0], command, check=False).returncode else "none"

    wait_for("another leader's drain", find_no_drain, timeout=600, interval=0.2)
    with partial_faults.cut_off_da_node(lab, [host]):
        wait_for("the transfer", lambda: None if host.name in history.leaders(lab) else "not yet", timeout=120)


def test_the_single_sequencer_keeps_pruning(lab, controller):
    host = lab.hosts[0]
    controller.run_tags("all", "--skip-tags", "preflight,plan")
    freeze(lab, controller, host)
    with ThreadPoolExecutor(1) as pool:
        refreeze = pool.submit(freeze_at_next_transfer, lab, host) if os.environ.get("EVNODE_BINARY") else None
        outcome = operator.run(controller, "rollback", "--tags", "rollback")
    assert outcome.code == 0, outcome.tail()
    if refreeze:
        refreeze.result()
        assert outcome.text.count("Restarting node-1, because its DA-included height lags") > 1, outcome.tail()
    height = history.height(lab, host)
    wait_for("the DA-included height", lambda: None if included_height(lab, host) > height else "behind", timeout=60)
    assert "DA-included height was frozen" in str(history.journal(lab, host))
    assert "The DA-included height of node-1 is up to date" in outcome.text, outcome.tail()
    assert history.find_double_signing(lab) == []
