# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The sequencer host gets another address, which the proxies and the execution clients' peers have too."""

from __future__ import annotations

import pytest

from lab import execution
from lab.testkit import history, host_faults, operator, power

pytestmark = pytest.mark.skipif(not execution.IS_RETH, reason="not applicable: RETH_BINARY is not set")

HOSTS = 3
EXECUTION = "geth on node-1"


def test_the_printed_command_restores_the_fault_tolerance(lab, controller):
    controller.run_tags("all")
    moved, *others = lab.hosts
    host_faults.change_address(lab, moved, controller)
    history.wait_for_height(lab, history.height(lab, power.wait_for_leader(lab, others)) + 20, others)
    reasons = controller.run_status().health["reasons"]
    assert [each["id"] for each in reasons if each["severity"] != "notice"] == ["address-changed"]
    operator.follow(controller, operator.run(controller, "status", "--tags", "status"), "short downtimes, run ")
    # Without a reboot, reth keeps its sessions from the old address for some minutes, and refuses new ones.
    operator.wait_until_healthy(controller, timeout=600)
