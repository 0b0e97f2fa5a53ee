# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A leader at its pending limit keeps its clients during a DA outage, unless another member can publish."""

from __future__ import annotations

from lab import machine
from lab.celestia.cluster import Cluster
from lab.celestia.devnet import BRIDGE
from lab.settings import Host
from lab.shell import wait_for
from lab.testkit import history, power, raft_access
from lab.testkit.stream import Stream

SETTINGS = {"evnode_seed": "copy"}
PENDING_LIMIT = 40
TIMEOUT_S = 300.0


def wait_for_log(cluster: Cluster, leader: Host, text: str, since: str) -> None:
    """Wait until the leader's watch service has logged this text."""
    command = ["journalctl", "--output=cat", f"--unit=evnode-watch-{cluster.lab.layout.unit}", f"--since={since}"]

    def missing() -> str | None:
        log = machine.execute(leader, command).stdout
        return None if text in log else log[-500:] or "an empty log"

    wait_for(f"{text!r} on {leader.name}", missing, timeout=TIMEOUT_S, interval=1)


def read_time(host: Host) -> str:
    return machine.execute(host, ["date", "+@%s"]).stdout.strip()


def test_a_chain_with_a_pending_limit_is_migrated(cluster: Cluster) -> None:
    cluster.add_light_nodes()
    cluster.start_sequencer("node-1", {"node.max_pending_headers_and_data": PENDING_LIMIT})
    cluster.run("migrate")
    cluster.wait_until_published("node-1")
    cluster.traffic.close()


def test_the_leader_keeps_its_clients_while_no_member_can_publish(cluster: Cluster) -> None:
    leader = power.wait_for_leader(cluster.lab)
    term, since = raft_access.read_term(cluster.lab), read_time(leader)
    with Stream(cluster.lab) as stream:
        with cluster.devnet.halt():
            wait_for_log(cluster, leader, "It stays the leader", since)
            reasons = cluster.status()["reasons"]
            paused_at = history.height(cluster.lab, leader) or 0
        history.wait_for_height(cluster.lab, paused_at + PENDING_LIMIT, timeout=TIMEOUT_S)
    findings = [(each["id"], each["member"]) for each in reasons if each["severity"] != "notice"]
    assert findings == [("production-paused", leader.name)], reasons
    assert (raft_access.read_term(cluster.lab), stream.errors()) == (term, [])


def test_the_chain_does_not_pause_while_the_bridge_node_is_down(cluster: Cluster) -> None:
    """A light node reads from the bridge node, but submits to the validator."""
    leader = power.wait_for_leader(cluster.lab)
    term = raft_access.read_term(cluster.lab)
    with Stream(cluster.lab) as stream, cluster.devnet.halt(BRIDGE):
        stopped_at = history.height(cluster.lab, leader) or 0
        history.wait_for_height(cluster.lab, stopped_at + 2 * PENDING_LIMIT, timeout=TIMEOUT_S)
    assert (raft_access.read_term(cluster.lab), stream.errors()) == (term, [])


def test_the_leader_hands_over_if_only_its_light_node_is_down(cluster: Cluster) -> None:
    leader = power.wait_for_leader(cluster.lab)
    since = read_time(leader)
    with cluster.devnet.halt(leader.name):
        wait_for_log(cluster, leader, "its DA node fails the access test", since)
        successor = power.wait_for_leader(cluster.lab, [host for host in cluster.lab.hosts if host != leader])
        cluster.wait_until_published(successor.name)
    assert history.find_double_signing(cluster.lab) == []


def test_every_block_is_on_celestia_after_the_outages(cluster: Cluster) -> None:
    cluster.run("rollback")
    cluster.send_transactions("node-1")
    cluster.assert_every_block_is_published()
