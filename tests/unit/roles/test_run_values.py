# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The lookup run_value, through the variables of the role evnode."""

from __future__ import annotations

from pathlib import Path

import pytest

from .runs import CHECKOUT, play

UNKNOWN = {"node-1": "A", "node-2": "", "node-3": ""}
MEASURED = {
    "node-1": {"discovery_self": {"material": {}}, "preflight_rtt": {"rtt": [{"max_ms": 3.5}, {"max_ms": None}]}},
    "node-2": {"provision_unit": {"peer_id": "B"}, "node_config_rtt": {"rtt": [{"max_ms": 9}]}},
    "node-3": {"provision_unit": {"peer_id": None}, "node_config_peer": {"peer_id": "C"}, "preflight_rtt": {}},
}


@pytest.mark.parametrize(
    ("results", "peer_ids", "rtt_ms", "is_known"),
    [
        (MEASURED, {"node-1": "A", "node-2": "B", "node-3": "C"}, 9, True),
        ({"node-1": {"discovery_self": {"material": {}}}}, UNKNOWN, 60, False),
    ],
    ids=["read in this run", "recorded"],
)
def test_values_combine_the_results_of_all_members(
    tmp_path: Path, results: dict, peer_ids: dict, rtt_ms: float, is_known: bool
) -> None:
    chain = {"state": "single", "peer_ids": UNKNOWN, "sequencer": {"round_trip_ms": 60}}
    hosts = {name: {"discovery_chain": chain, **results.get(name, {})} for name in UNKNOWN}
    conditions = [
        f"evnode_peer_ids == {peer_ids}",
        f"evnode_max_rtt_ms | float == {rtt_ms}",
        f"evnode_sources_known is sameas {is_known}",
    ]
    tasks = [
        {"ansible.builtin.include_vars": str(CHECKOUT / "roles/evnode/vars/main.yml")},
        {"ansible.builtin.assert": {"that": conditions, "success_msg": "as expected"}},
    ]
    assert "as expected" in play(tmp_path, tasks, hosts, "-v")


def test_a_rolling_restart_considers_only_the_selected_members(tmp_path: Path) -> None:
    results = {
        "node-1": {
            "lock_taken": {"runs_controller": True},
            "restart_before": {"status": {"height": 9, "leader": True}},
        },
        "node-2": {
            "lock_taken": {"runs_controller": True},
            "restart_before": {"status": {"height": 7, "leader": False}},
        },
        "node-3": {"lock_taken": {"runs_controller": False}, "restart_before": {"status": {"height": None}}},
    }
    common = {"restart_scope": {"selected": ["node-2", "node-3"]}}
    hosts = {name: {**common, **own, "restart_asked": own["restart_before"]} for name, own in results.items()}
    conditions = [
        "restart_controllers == ['node-2']",
        "restart_first_height | int == 7",
        "restart_is_leader is sameas (inventory_hostname == 'node-1')",
    ]
    tasks = [
        {"ansible.builtin.include_vars": str(CHECKOUT / "roles/restart/vars/main.yml")},
        {"ansible.builtin.assert": {"that": conditions, "success_msg": "as expected"}},
    ]
    assert play(tmp_path, tasks, hosts, "-v").count("as expected") == len(hosts)
