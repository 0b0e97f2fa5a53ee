# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A rollback can write its configuration despite an unreachable or blank host, or invalid inputs."""

from __future__ import annotations

import pytest
from ansible.errors import AnsibleActionFail

from tests.unit.plugins.action.simulated_cluster import RECORD, Cluster
from tests.unit.plugins.plugin_utils.operations.test_restart import chain, cluster, decide


def test_a_rollback_knows_the_peer_id_of_an_unreachable_member() -> None:
    result = chain(cluster(3, "node-3"), "rollback")
    assert (result["peer_ids"]["node-3"], result["down"]) == ("id-of-node-3", [])


def test_an_automatic_rollback_knows_the_peer_id_of_an_unreachable_member() -> None:
    result = decide(
        "describe_chain", cluster(3, "node-3"), ansible_run_tags=["cutover"], discovery_chain={"run": "a-run"}
    )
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


@pytest.mark.parametrize("sequencer", ["m1", "m2"])
def test_a_rollback_keeps_the_settings_if_every_record_is_damaged(sequencer: str) -> None:
    migrated = Cluster()
    migrated.set(evnode_config_overrides={"da.auth_token": "token-new"})
    migrated.migrate().sequencer = sequencer
    for host in migrated.hosts.values():
        host.files[RECORD] = b"{"
    migrated.read()
    migrated.shared["ansible_run_tags"] = ["rollback"]
    migrated.decide("check_rollback_config")
    migrated.write(sequencer, "final", ["single", "follower"])
    values = migrated.hosts[sequencer].snapshot("single").values()
    assert (values["da.auth_token"], values["node.aggregator"]) == ("token-new", "true")
    assert values.get("raft.enable") != "true" and values.get("db_path") != "/srv/n/data.member"
    assert migrated.hosts[sequencer].files[RECORD] == b"{", "the rollback may still be aborted"


def test_a_former_joiner_ignores_an_invalid_override_in_a_rollback() -> None:
    migrated = Cluster().migrate()
    migrated.sequencer = "m2"
    migrated.set(evnode_config_overrides={"db_path": "elsewhere", "p2p.listen_address": "7676"})
    assert "WARNING: The inventory's settings are invalid" in migrated.rollback()
    assert migrated.running("db_path")[1] == "/srv/n/data"


def test_a_blank_host_is_left_out_of_the_peers_after_a_rollback() -> None:
    migrated = Cluster().migrate()
    migrated.sequencer = "m2"
    migrated.lose("m3")
    migrated.hosts["m3"].peer_id = ""
    migrated.read()
    migrated.write("m2", "final", ["single", "follower"])
    peers = migrated.hosts["m2"].snapshot("single").values()["p2p.peers"]
    assert "10.0.0.1" in peers and "10.0.0.3" not in peers
    with pytest.raises(AnsibleActionFail, match="m3 has no peer_id"):
        migrated.write("m2", "final", ["raft"])
