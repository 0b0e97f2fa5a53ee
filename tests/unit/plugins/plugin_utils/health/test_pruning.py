# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The health of members that prune blocks."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts.unrecoverable import reason_from_log
from tests.unit.plugins.plugin_utils.health.test_health import closing, cluster, stopped


def pruning(kept, **more):
    settings = {"node.aggregator": True, "pruning.pruning_mode": "all", "pruning.pruning_keep_recent": kept, **more}
    return {"effective": {key: {"value": value} for key, value in settings.items()}}


@pytest.mark.parametrize(
    ("profile", "needed"),
    [
        (pruning(2866), 2867),
        (pruning("2867"), None),
        (pruning(None), None),
        (pruning(5, **{"pruning.pruning_mode": "metadata"}), None),
        (pruning(6000, **{"node.block_time": "250ms"}), 6467),
        (pruning(1299, **{"raft.snapshot_threshold": 300}), 1300),
        (pruning(3000, **{"raft.snapshot_threshold": 0}), 3931),
    ],
)
def test_a_short_retention_is_one_reason(profile, needed):
    reasons = closing(cluster(profile=profile))["health"]["reasons"]
    found = [(each["id"], each["severity"], f"at least {needed} " in each["remedy"]) for each in reasons]
    assert found == ([("pruning-too-short", "degraded", True)] if needed else [])


def test_a_member_without_the_block_of_its_snapshot_is_rebuilt_by_a_copy():
    error = "local state ahead of raft snapshot (local=9 raft=2), cannot verify hash: datastore: key not found"
    third = stopped("node-3", profile=pruning(100_000), reasons={"start": reason_from_log([error])})
    cause, remedy = closing({**cluster(), "node-3": third})["lines"][:2]
    assert "has pruned the block" in cause and "-e evnode_rebuild=node-3 -e evnode_seed=copy " in remedy
