# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A rollback can write its configuration with an unreachable member or an invalid inventory."""

from __future__ import annotations

from tests.unit.plugins.action.simulated_cluster import Cluster
from tests.unit.plugins.action.test_decide_restart import chain, cluster, decide


def test_a_rollback_knows_the_peer_id_of_an_unreachable_member() -> None:
    result = chain(cluster(3, "node-3"), "rollback")
    assert (result["peer_ids"]["node-3"], result["down"]) == ("id-of-node-3", [])


def test_an_automatic_rollback_knows_the_peer_id_of_an_unreachable_member() -> None:
    result = decide("chain", cluster(3, "node-3"), ansible_run_tags=["cutover"], discovery_chain={"run": "a-run"})
    assert result["peer_ids"]["node-3"] == "id-of-node-3"


def test_an_override_with_a_number_as_its_key_only_warns() -> None:
    migrated = Cluster().migrate()
    migrated.set(evnode_config_overrides={5: "debug"})
    assert "The key 5 in evnode_config_overrides" in migrated.rollback()


def test_overrides_are_not_applied_if_their_check_has_failed() -> None:
    migrated = Cluster().migrate()
    migrated.set(evnode_config_overrides={"log.level": "debug"})
    migrated.read()
    migrated.shared["node_config_checked"] = {"failed": True}
    migrated.write("m1", "final", ["single"])
    assert migrated.hosts["m1"].snapshot("single").values()["log.level"] == "info"
