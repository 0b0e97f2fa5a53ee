# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""All members publish through one bridge node, with the sequencer's token."""

from __future__ import annotations

from lab.celestia.cluster import Cluster
from lab.celestia.devnet import BRIDGE


def test_the_migration_needs_no_da_settings(cluster: Cluster) -> None:
    cluster.start_sequencer(BRIDGE)
    cluster.run("migrate")
    assert [row["da_access"] for row in cluster.controller.report()["health"]["members"]] == ["ok"] * 3
    cluster.wait_until_published("node-1")


def test_every_member_publishes_as_the_leader(cluster: Cluster) -> None:
    cluster.lead("node-2")
    cluster.lead("node-3")


def test_every_block_is_on_celestia_after_a_rollback(cluster: Cluster) -> None:
    cluster.run("rollback", "-e", "evnode_repair_da=true")
    cluster.send_transactions("node-1")
    cluster.assert_every_block_is_published()
    cluster.wait_for_metadata("node-1", "d", cluster.wait_until_published("node-1"))
