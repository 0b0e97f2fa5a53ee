# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Neither the order nor the names of the inventory's hosts restart a node."""

from __future__ import annotations

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.effective import raft_members
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health.inventory import _renamed_hosts
from tests.unit.plugins.action.simulated_cluster import Cluster


class ClusterWithProfiles(Cluster):
    def read(self, state: str = "cluster") -> None:
        super().read(state)
        for name, host in self.hosts.items():
            if host.mode == "raft":
                settings = host.snapshot("raft").settings()
                identity = {"node_id": settings["raft.node_id"], "membership": raft_members(settings)}
                self.registered[name]["discovery_self"]["sequencer"] = {"mode": "raft", "cluster": 1, **identity}

    def reorder(self, *names: str) -> None:
        self.hosts = {name: self.hosts[name] for name in names}


def test_each_member_keeps_the_order_of_its_peers() -> None:
    cluster = ClusterWithProfiles()
    cluster.reorder("m3", "m1", "m2")
    cluster.migrate().apply(restarts_leader=True)
    cluster.reorder("m1", "m2", "m3")
    assert cluster.apply() == "The configuration of m1, m2, m3 matches the inventory."
    assert not any(variables["node_config_written"]["changed"] for variables in cluster.registered.values())
    assert cluster.running("raft.peers")[0] == "m3@10.0.0.3:5001,m2@10.0.0.2:5001"


def test_the_written_files_tell_the_former_name() -> None:
    cluster = ClusterWithProfiles().migrate()
    cluster.read()
    assert list(_renamed_hosts(cluster.inventory())) == []
    cluster.hosts["third"], cluster.settings["third"] = cluster.hosts.pop("m3"), {}
    cluster.read()
    (notice,) = _renamed_hosts(cluster.inventory())
    assert "third was m3." in notice.message
