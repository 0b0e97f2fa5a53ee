# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Three members that produce a block every second of a fake clock. The code under test runs on node-2."""

from __future__ import annotations

import typing as t

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._election.successor_rule import ClosedPort
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._self_repair.config import RepairConfig
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._self_repair.members import ClusterView
from tests.unit.plugins.conftest import FakeClock

NAMES = ("node-1", "node-2", "node-3")
CONFIG = RepairConfig(
    name="node-2",
    profile={"unit": "chain", "rpc_address": "127.0.0.1:1", "block_time_s": 1.0},
    members=[{"name": name, "node_id": name, "address": "127.0.0.1", "raft_address": "127.0.0.1:1"} for name in NAMES],
    watch_port=1,
)
TURN_AT_S, CYCLE_S = 30, 90


class FakeCluster:
    """It is also the node of node-2. ``changes`` replace a member's metrics, and None removes one."""

    def __init__(self, clock: FakeClock) -> None:
        self.clock, self.leader, self.node_id = clock, "node-1", "node-2"
        self.changes: dict[str, dict[str, int | None]] = {name: {} for name in NAMES}
        self.closed: list[tuple[str, str, int, str]] = []

    def metrics(self, name: str) -> dict[str, int]:
        height = int(self.clock.now)
        values = {
            "height": height, "raft_index": 3 * height, "raft_term": 4, "leader": int(name == self.leader),
            "da_submitted_height": height - 2, "da_included_height": height - 4, "da_node_usable": 1,
            "repair_slot_blocks": 10, "clients_unanswered_seconds": 0, **self.changes[name],
        }  # fmt: skip
        return {key: value for key, value in values.items() if value is not None}

    def read(self, _config: RepairConfig) -> ClusterView:
        return ClusterView({name: self.metrics(name) for name in NAMES}, [ClosedPort(*each) for each in self.closed])

    def raft_node(self) -> dict[str, t.Any]:
        return {"is_leader": self.leader == "node-2", "node_id": self.node_id}

    def state(self) -> dict[str, int]:
        return {"height": self.poll_height()}

    def poll_height(self) -> int:
        return self.metrics("node-2")["height"]

    def metadata(self, key: str) -> int:
        return self.metrics("node-2")["da_included_height" if key == "d" else "da_submitted_height"]

    def namespaces(self) -> dict[str, str]:
        return {"header": "00"}
