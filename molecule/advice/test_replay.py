# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The simulated hosts of `lab.model.recovery` behave like real ones. Each trace ends with a healthy cluster."""

from __future__ import annotations

import pytest

from lab.settings import Settings
from lab.testkit import history
from lab.testkit.playbook import Controller
from lab.testkit.replay import replay

HOSTS = 3
TRACES = {
    "interrupted-catch-up": [
        "the node of node-1 stops",
        "rollback, interrupted after it has restarted node-1 to catch up",
        "node-2 is lost",
        "repair",
        "node-2 returns",
        "node-2 catches up",
    ],
    "missed-rollback": [
        "node-3 is lost",
        "rollback -e evnode_rollback_lost=node-3",
        "node-3 returns",
        "node-1 stops answering SSH",
        "rollback",
        "rollback -e evnode_rollback_lost=node-1 -e evnode_rollback_to=node-3",
        "rollback -e evnode_rollback_lost=node-1 -e evnode_rollback_trust=node-3",
        "node-1 answers SSH again",
        "rollback",
        "migrate",
    ],
    # Last, because the lab knows its hosts by their first addresses.
    "new-address-of-the-sequencer-host": [
        "node-1 is lost",
        "node-1 returns with another address",
        "repair",
        "migrate",
    ],
}


@pytest.fixture(scope="module")
def cluster(lab: Settings, controller: Controller) -> Settings:
    controller.run_tags("all")
    return lab


@pytest.mark.parametrize("name", TRACES)
def test_the_hosts_follow_the_model(cluster: Settings, controller: Controller, name: str) -> None:
    replay(cluster, controller, TRACES[name])
    assert controller.run_status().health["fault_tolerance"] == 1
    assert history.find_double_signing(cluster) == []
