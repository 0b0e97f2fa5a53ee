# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""local-da restarts, and so loses every blob and begins again at DA height 0."""

from __future__ import annotations

import contextlib
import os
import time

import pytest

from lab import chain, machine
from lab.da_client import DaClient
from lab.shell import wait_for
from lab.testkit import power

pytestmark = [
    pytest.mark.extended,
    pytest.mark.skipif(not os.environ.get("EVNODE_BINARY"), reason="not applicable: the stand-in publishes no blobs"),
]

HOSTS = 3


def read_da_head(lab):
    head = DaClient(chain.da_address(lab)).call("header.LocalHead")
    return int(head.get("height") or head["header"]["height"])


def list_processes(lab):
    return [machine.pids(host, f"{lab.layout.unit}.service") for host in lab.hosts]


def read_findings(controller):
    status = controller.run_status()
    assert status.health["state"] == "degraded", status.outcome.tail()
    assert "evnode_repair_da" not in status.outcome.text
    return {member: message for (reason, member), message in status.reasons().items() if reason == "da-history-lost"}


def test_the_cluster_stays_degraded_and_restarts_no_member(lab, controller, note):
    controller.run_tags("all")

    def find_short_history():
        with contextlib.closing(chain.node(lab, power.wait_for_following_joiner(lab))) as node:
            return None if node.metadata(f"rhb/{node.metadata('d')}/h") > 100 else "the DA layer is too short"

    wait_for("a history", find_short_history, timeout=600, interval=5)
    assert controller.run_status().health["state"] == "healthy"
    leader, old_head, processes = power.wait_for_leader(lab), read_da_head(lab), list_processes(lab)
    followers = [host for host in lab.hosts if host != leader]
    chain.stop_da(lab)
    chain.start_da(lab)
    findings = read_findings(controller)
    assert all("has already read DA height" in findings[host.name] for host in followers), findings

    def find_unrefused():
        command = ["journalctl", "--output=cat", f"--unit=evnode-da-{lab.layout.unit}"]
        silent = [host.name for host in followers if "would not help" not in machine.execute(host, command).stdout]
        return ", ".join(silent) or None

    wait_for("a refused repair on each follower", find_unrefused, timeout=600, interval=5)
    wait_for("the old head", lambda: None if read_da_head(lab) > old_head + 20 else "below", timeout=900, interval=5)
    time.sleep(100)  # one more turn for each member
    findings = read_findings(controller)
    note(f"after a reset of the DA node at height {old_head}, with the leader {leader.name}: {findings}")
    assert all("no longer has block" in findings[host.name] for host in followers), findings
    controller.run_tags("restart", "-e", "evnode_repair_da=true")
    assert list_processes(lab) == processes
