# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a run reports about the members after the handover back to a single sequencer."""

from __future__ import annotations

import typing as t

import pytest

from tests.unit.plugins.action.test_decide import NAMES, RAFT, chain_of, discovered_hosts, run_decision, status

CHAIN = {"raft_members": NAMES[:2], "cluster": {"quorum": 2}}


def decide_after_rollback(**first: t.Any) -> dict[str, t.Any]:
    """Decide after a handover in which two of three members took part."""
    committed = {"outcome": "committed", "n": 40, "hash": "ab", "height": 42}
    receipts = {"node-1": {**committed, "healthy": True, **first}, "node-2": committed}
    hosts = {name: {"raft_bootstrap_handover": {"receipt": receipt}} for name, receipt in receipts.items()}
    return run_decision("back", hosts, discovery_chain=CHAIN)


def test_one_producer_suffices_and_the_others_become_full_nodes() -> None:
    decision = decide_after_rollback()
    assert (decision["verdict"], decision["height"]) == ("healthy", 40)
    assert {row["member"]: row["role"] for row in decision["members"]} == {
        "node-1": "single sequencer",
        "node-2": "full node",
    }
    assert {row["height"] for row in decision["members"]} == {42}


def test_without_a_block_the_members_have_no_roles() -> None:
    decision = decide_after_rollback(healthy=False, problem="no block above 40")
    assert decision["verdict"] == "unhealthy" and "no block above 40" in decision["reason"]
    assert "members" not in decision


def test_rollback_is_refused_while_the_da_node_hangs() -> None:
    """The single sequencer would produce no block for minutes. evnode_rollback_trust is the last resort."""
    hosts = discovered_hosts(node_1=RAFT, node_2=RAFT, node_3=RAFT)
    chain = chain_of(hosts)
    for name in NAMES:
        hosts[name]["rollback_status"] = {"status": status(20), "receipt": {}, "hanging": "the DA node hangs"}
    assert run_decision("rollback", hosts, **chain)["msg"] == "the DA node hangs"
    trusting = {name: {**host, "evnode_rollback_trust": "node-1"} for name, host in hosts.items()}
    assert run_decision("rollback", trusting, **chain)["floor"] == 20


@pytest.mark.parametrize(
    ("own", "leads", "is_behind"), [(14, True, True), (15, True, False), (14, False, False), (20, True, False)]
)
def test_lagging_host_catches_up_first_if_the_cluster_is_producing(own: int, leads: bool, is_behind: bool) -> None:
    """A stalled cluster cannot serve the blocks until its members have left it."""
    hosts = discovered_hosts(node_1=RAFT, node_2=RAFT, node_3=RAFT)
    chain = chain_of(hosts)
    for name, height, leader in zip(NAMES, (own, 20, 20), (False, leads, False), strict=True):
        hosts[name]["rollback_status"] = {"status": {**status(height), "leader": leader}, "receipt": {}}
    decision = run_decision("rollback", hosts, **chain)
    assert (decision.get("floor"), decision.get("behind")) == (20, is_behind), decision


def test_host_without_blocks_counts_as_lagging() -> None:
    hosts = discovered_hosts(node_1=RAFT, node_2=RAFT, node_3=RAFT)
    chain = chain_of(hosts)
    for name, height in zip(NAMES, (None, 6, 6), strict=True):
        hosts[name]["rollback_status"] = {
            "status": {**status(6), "height": height, "leader": height == 6},
            "receipt": {},
        }
    decision = run_decision("rollback", hosts, **chain)
    assert (decision.get("floor"), decision.get("behind")) == (6, True), decision


def test_cluster_created_by_this_run_is_rolled_back_immediately() -> None:
    """Its members were reachable a minute ago."""
    hosts = discovered_hosts(node_1=RAFT, node_2=RAFT, node_3=RAFT)
    chain = chain_of(hosts)
    for name in NAMES:
        hosts[name]["rollback_status"] = {"status": status(20), "receipt": {}, "hanging": "the DA node hangs"}
    decision = run_decision("rollback", hosts, raft_bootstrap_outcome={"height": 20}, **chain)
    assert (decision.get("floor"), decision.get("behind")) == (20, False), decision
