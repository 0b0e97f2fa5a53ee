# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Pruned sequencers and the size of the Raft log, in the choice of the sync method, in preflight and in the plan."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.raft_log import estimate_raft_log
from tests.unit.plugins.action.test_decide import PROFILE, discovered_hosts, run_decision
from tests.unit.plugins.plugin_utils.plan.test_plan import plan, rows
from tests.unit.plugins.plugin_utils.preflight.test_preflight_causes import Chain

PRUNED = {"node": {"height": 100, "pruned_height": 80}}
GIB = 1 << 30


def pruned_hosts(**settings: str) -> dict[str, t.Any]:
    hosts = discovered_hosts(node_1={**PROFILE, **PRUNED}, node_2={}, node_3={})
    return {name: {**own, **settings} for name, own in hosts.items()}


@pytest.mark.parametrize(
    ("settings", "seed"), [({}, "copy"), ({"evnode_seed": "auto"}, "copy"), ({"evnode_seed": "follow"}, "follow")]
)
def test_a_pruned_sequencer_is_copied_unless_the_inventory_forbids_it(settings: dict[str, str], seed: str) -> None:
    assert run_decision("describe_chain", pruned_hosts(**settings))["seed"] == seed


def test_prepare_does_not_suggest_following_a_pruned_sequencer() -> None:
    message = run_decision("describe_chain", pruned_hosts(), ansible_run_tags=["prepare"])["msg"]
    assert "the copy is required" in message and "evnode_seed: follow" not in message


@pytest.mark.parametrize(
    ("seed", "has_blocks", "expected"), [("follow", False, True), ("follow", True, False), ("copy", False, False)]
)
def test_preflight_refuses_empty_followers_of_a_pruned_sequencer(seed: str, has_blocks: bool, expected: bool) -> None:
    chain = Chain()
    chain.probed["node"]["pruned_height"] = 5
    chain.options.update(seed=seed, joining=chain.joiners)
    for name in chain.joiners:
        chain.hosts[name].update(home_has_blocks=has_blocks, home_genesis_sha256="bb")
    assert ("sequencer-pruned" in chain.findings()) is expected


def test_the_plan_offers_no_alternative_to_copying_a_pruned_sequencer() -> None:
    assert rows(PRUNED, seed="copy")["Alternative"] == "none, because node-1 has pruned its blocks up to 80"


def test_the_plan_has_no_checkpoint_if_all_joiners_follow() -> None:
    assert list(plan(seed="copy", following=["node-2", "node-3"]).pauses) == ["to the cluster"]
    assert len(plan(seed="copy", following=["node-2"]).pauses) == 2


@pytest.mark.parametrize(
    ("overrides", "blocks"),
    [(None, 7666), ({"raft.trailing_logs": 1000}, 2000), ({"raft.trailing_logs": "many"}, 7666)],
)
def test_the_raft_log_keeps_a_block_for_three_entries(overrides: dict[str, t.Any] | None, blocks: int) -> None:
    estimate = estimate_raft_log({"node": {"block_bytes": 1 << 20}}, overrides, 18000)
    assert estimate.blocks == blocks
    assert estimate.size_bytes == pytest.approx(blocks << 20, rel=0.01)
    assert f"for {blocks} blocks" in rows(raft_log=estimate)["Raft log"]


@pytest.mark.parametrize(
    ("block_bytes", "free", "raft_free", "findings"),
    [
        (100, 10 * GIB, None, []),
        (1 << 20, 10 * GIB, None, ["disk-small"]),
        (1 << 20, 10 * GIB, 50 * GIB, []),
        (1 << 20, 50 * GIB, 5 * GIB, ["disk-small"]),
    ],
)
def test_the_disk_check_counts_the_raft_log_on_its_own_disk(
    block_bytes: int, free: int, raft_free: int | None, findings: list[str]
) -> None:
    chain = Chain()
    chain.probed["node"]["block_bytes"] = block_bytes
    chain.hosts["node-2"].update(free_bytes=free, raft_free_bytes=raft_free)
    assert chain.findings() == findings
