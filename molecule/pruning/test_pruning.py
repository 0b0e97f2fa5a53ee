# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster whose members have pruned the blocks of the cutover, as those of every pruning chain do in time."""

from __future__ import annotations

import contextlib
import json
import os

import pytest

from lab import chain
from lab.shell import wait_for
from lab.testkit import history, power
from lab.testkit.ledger import Ledger
from lab.testkit.recovery import WITHOUT_SECRETS

pytestmark = pytest.mark.skipif(not os.environ.get("EVNODE_BINARY"), reason="not applicable: the stand-in never prunes")

HOSTS = 3
NODE_SETTINGS = {"pruning.pruning_mode": "all", "pruning.pruning_keep_recent": 200, "pruning.pruning_interval": "5s"}
LONGER = ("-e", json.dumps({"evnode_config_overrides": {"pruning.pruning_keep_recent": 2867}}))


def pruned_height(lab, host):
    with contextlib.closing(chain.node(lab, host)) as node:
        return node.metadata("lst-prnd-b")


def test_preflight_refuses_a_short_retention(controller):
    outcome = controller.run("refused")
    assert outcome.code and not outcome.count("changed")
    assert "pruning_keep_recent to at least 2867" in outcome.text


def test_a_cluster_that_has_it_is_degraded(controller):
    migration = controller.run_tags("all", "--skip-tags", "preflight", "-e", "evnode_seed=copy")
    assert "pruning-too-short" in migration.text


def test_verify_passes_without_the_blocks_of_the_cutover(lab, controller):
    last = history.receipt(lab, lab.hosts[0])["n"]

    def find_unpruned():
        unpruned = (host for host in lab.hosts if not history.height(lab, host) or pruned_height(lab, host) <= last)
        return ", ".join(host.name for host in unpruned) or None

    wait_for("pruned block stores", find_unpruned, timeout=900, interval=5)
    controller.run_tags("verify")


def test_a_restart_applies_a_longer_retention(controller):
    controller.run_tags("restart", *LONGER)
    assert "pruning-too-short" not in controller.run_tags("status", *LONGER).text


def test_a_rebuild_needs_a_copy(lab, controller):
    leader = power.wait_for_leader(lab)
    member = next(host for host in lab.hosts[1:] if host != leader)
    arguments = ("-e", f"evnode_rebuild={member.name}", *LONGER)
    refused = controller.run("rebuild-by-sync", "--tags", "rebuild", *arguments)
    assert refused.code and f"evnode_rebuild={member.name} -e evnode_seed=copy" in refused.text
    assert "emptying" not in history.events(lab, member)
    controller.run_tags("rebuild", *arguments, "-e", "evnode_seed=copy")


def test_backup_and_rollback(lab, controller):
    first = history.height(lab, power.wait_for_leader(lab))
    controller.run_tags("backup", *LONGER, *WITHOUT_SECRETS)
    controller.run_tags("rollback", *LONGER)
    ledger = Ledger(lab)
    ledger.read_stores(lab.hosts, first)
    ledger.read_da()
    assert max(ledger.published) > first and ledger.describe_second_blocks() == []
