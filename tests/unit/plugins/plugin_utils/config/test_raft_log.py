# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A new cluster's Raft log follows the block time, and an existing cluster keeps its own."""

import json

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.raft_log import default_trailing_logs
from tests.unit.plugins.action.simulated_cluster import CONFIG, Cluster


@pytest.mark.parametrize(
    ("block_time_s", "block_bytes", "entries"),
    [
        (6, 0, 18000),
        (1, 0, 18000),
        (0.5, 0, 36000),
        (0.1, None, 180000),
        (0.01, 0, 180000),
        (0.1, 50_000, 54000),
        (0.1, 1 << 20, 18000),
    ],
)
def test_a_new_cluster_keeps_the_same_time_within_the_disk_budget(block_time_s, block_bytes, entries):
    profile = {"block_time_s": block_time_s, "node": {"block_bytes": block_bytes}}
    assert default_trailing_logs("single", profile, [], None) == entries


@pytest.mark.parametrize("state", ["committed", "cluster", "replace"])
@pytest.mark.parametrize("recorded", [18000, 36000])
def test_an_existing_cluster_keeps_its_value_even_if_a_member_lacks_the_record(state, recorded):
    members = [{"default_trailing_logs": entries} for entries in (18000, recorded)]
    assert default_trailing_logs(state, None, members, {"node.block_time": "100ms"}) == recorded


@pytest.mark.parametrize(("overrides", "written"), [({}, 180000), ({"raft.trailing_logs": 7}, 7)])
def test_the_default_is_recorded_apart_from_overrides_and_manual_edits(overrides, written):
    cluster = Cluster()
    cluster.set(evnode_config_overrides={"node.block_time": "100ms", **overrides})
    for host in cluster.migrate().hosts.values():
        assert host.snapshot("raft").settings()["raft.trailing_logs"] == written
        record = host.files[f"{CONFIG}/raft/raft-state.json"].decode()
        assert json.loads(record)["default_trailing_logs"] == 180000
