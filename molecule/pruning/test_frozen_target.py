# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A rollback with default settings repairs the frozen DA-included height of a target that prunes."""

from __future__ import annotations

import contextlib
import os

import pytest

from lab import chain, machine
from lab.shell import wait_for
from lab.testkit import history, operator, power, self_repair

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
    rule = f"tcp dport {chain.DA_PORT} reject with tcp reset"
    machine.execute(host, ["nft", f"table inet own {{ chain out {{ type filter hook output priority 0; {rule}; }}; }}"])
    history.wait_for_height(lab, history.height(lab, other) + 20)
    controller.run("back", "--tags", "lead", "-e", f"evnode_leader={host.name}")
    machine.execute(host, ["nft", "delete table inet own"])
    assert power.wait_for_leader(lab) == host


def test_the_single_sequencer_keeps_pruning(lab, controller):
    host = lab.hosts[0]
    controller.run_tags("all", "--skip-tags", "preflight,plan")
    freeze(lab, controller, host)
    outcome = operator.run(controller, "rollback", "--tags", "rollback")
    assert outcome.code == 0, outcome.tail()
    height = history.height(lab, host)
    wait_for("the DA-included height", lambda: None if included_height(lab, host) > height else "behind", timeout=60)
    assert "DA-included height was frozen" in str(history.journal(lab, host))
    assert "The DA-included height of node-1 is up to date" in outcome.text, outcome.tail()
    assert history.find_double_signing(lab) == []
