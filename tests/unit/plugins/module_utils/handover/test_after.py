# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a receipt records about the first blocks after a handover."""

from __future__ import annotations

import dataclasses
import os
import socket
import subprocess

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover import after, program
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover.protocol import Finish
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import files, journal
from tests.unit.plugins.module_utils.handover.fake_cluster import Chain, Node, machine, member
from tests.unit.plugins.module_utils.raft_log import entry, log_of


@pytest.fixture
def cluster(tmp_path):
    """Three members that have just started as a cluster, after block 20."""
    chain = Chain()
    for name in ("node-1", "node-2", "node-3"):
        settings = member(tmp_path / name, name, health=0.3)
        files.switch_link(settings.current, "raft")
        Node(chain, settings)
    return chain.nodes


def watch(node, outcome="committed"):
    return after.watch(machine(node.settings, node), outcome, 20, "h20")


def test_member_records_the_first_block_on_top_of_the_last_one(cluster):
    found = watch(cluster[1])
    assert found["healthy"] and found["height"] > 20
    assert found["parent"] == "h20"
    assert found["block_time_ns"] == {height: height * 10**9 for height in range(12, 22)}


@pytest.mark.parametrize(
    ("lazy", "is_leader", "is_opened"), [(True, True, True), (True, False, False), (False, True, False)]
)
def test_only_a_lazy_leader_gets_clients_before_its_first_block(cluster, monkeypatch, lazy, is_leader, is_opened):
    node = cluster[0]
    node.chain.advance = lambda: None
    for other in cluster:
        other.height = 20
    monkeypatch.setattr(node, "raft_node", lambda: {"is_leader": is_leader})
    node.settings = dataclasses.replace(node.settings, lazy=lazy, intake_ports=(9090,))
    assert not watch(node)["healthy"]
    assert (f"nft delete table inet {node.settings.table}" in node.commands) is is_opened


def test_member_records_the_hash_of_the_first_block_its_role_and_its_port(cluster):
    node = cluster[1]
    node.chain.advance = lambda: None
    for other in cluster:
        other.height = 20
    with socket.create_server(("127.0.0.1", 0)) as port:
        node.settings = dataclasses.replace(node.settings, raft_address=f"127.0.0.1:{port.getsockname()[1]}")
        node.height = 21
        found = watch(node)
    assert (found["hash_next"], found["leader"], found["raft_port_open"], found["restarts"]) == ("h21", True, True, 0)
    # Only the latest header has its own hash. That of an older one comes from its child.
    node.height, cluster[0].height = 22, 23
    found = watch(node)
    assert (found["hash_next"], found["leader"], found["raft_port_open"]) == ("h21", False, False)


def test_first_block_with_a_late_header_has_no_hash_but_is_still_checked(cluster):
    node = cluster[1]
    node.chain.advance, node.height, node.hashes = lambda: None, 21, {20: "other"}
    node.p2p_head = lambda: {"height": 20, "hash": "other"}
    found = watch(node)
    assert (found["hash_next"], found["healthy"]) == (None, False)


def test_a_young_chain_has_the_times_of_all_its_blocks(cluster):
    found = after.watch(machine(cluster[1].settings, cluster[1]), "committed", 3, "h3")
    assert sorted(found["block_time_ns"]) == [1, 2, 3, 4]


def test_follower_with_the_next_block_has_not_joined(cluster):
    node = cluster[1]
    node.chain.advance = lambda: None
    node.runs_as, node.height = "follower", 21
    found = watch(node)
    assert not found["healthy"] and "height 21, no Raft answer" in found["problem"]


def test_longest_block_gap_is_recorded_after_an_abort(tmp_path):
    node = Node(Chain(height=2), member(tmp_path, health=60))
    node.chain.advance = lambda: None
    heights = iter((2, 3))
    node.state = lambda: {"height": next(heights)}
    node.block = lambda height: {"time_ns": {1: 1.0, 2: 2.0, 3: 6.26}[height] * 1e9}
    assert watch(node, "aborted")["gap_s"] == 4.3


def test_longest_block_gap_includes_the_first_block_and_is_zero_without_a_second(tmp_path):
    node = Node(Chain(), member(tmp_path))
    node.block = lambda height: {"time_ns": {1: 1, 2: 8, 3: 9}[height] * 10**9}
    host = machine(node.settings, node)
    assert [after._longest_gap(host, height)["gap_s"] for height in (1, 3)] == [0, 7]


@pytest.mark.parametrize(("reported", "restarts"), [("2", 2), ("", 0)])
def test_member_records_its_restarts_and_when_it_saw_the_first_block(cluster, reported, restarts):
    host = machine(cluster[1].settings, cluster[1])
    host.unit.facts = lambda: {"NRestarts": reported}
    assert after.watch(host, "committed", 20, "h20")["restarts"] == restarts
    assert "first_block" in host.marks


def test_only_the_first_leader_is_restarted(cluster):
    for node in cluster:
        node.stop()
    host = machine(cluster[1].settings, cluster[1])
    host.first_leader.keep_leading = lambda: pytest.fail("a follower must not trigger an election")
    assert not after.watch(host, "committed", 20, "h20")["healthy"]


def test_different_parent_hash_is_a_fork(cluster):
    cluster[1].hashes[20] = "other"
    found = watch(cluster[1])
    assert not found["healthy"]
    assert found["problem"] == "block 21 has the parent hash other, but the hash of block 20 was h20"


def test_member_without_a_block_reports_what_it_saw(cluster):
    cluster[0].stop()
    cluster[2].stop()
    cluster[1].height = 20
    cluster[1].log.append("\x1b[31mno quorum\x1b[0m")
    found = watch(cluster[1])
    assert not found["healthy"]
    assert "node-2 saw no block above height 20 within 0.3 s: height 20, unit active (running)" in found["problem"]
    assert "no quorum" in found["log"]


@pytest.mark.parametrize("produces", [True, False])
def test_producer_is_checked_for_a_new_block_after_an_abort(tmp_path, produces):
    node = Node(Chain(block_time=0.05 if produces else 1000), member(tmp_path, health=2 if produces else 0.1))
    found = watch(node, "aborted")
    assert found["healthy"] is produces
    assert found["gap_s"] == 1.0 if produces else "node-1 saw no block above height 20" in found["problem"]


def test_repeated_aborts_with_the_same_cause_are_counted():
    earlier = {"run": "r1", "outcome": "aborted", "reason": "node-3: at 17 of 20"}
    ended = Finish("aborted", "node-3: at 31 of 34")
    assert program._count_repeated_aborts(earlier, "r2", ended) == 1
    assert program._count_repeated_aborts({**earlier, "repeats": 1}, "r2", ended) == 2
    assert program._count_repeated_aborts({**earlier, "repeats": 1}, "r1", ended) == 1, "this process was started again"
    assert (
        program._count_repeated_aborts({**earlier, "repeats": 1}, "r2", Finish("aborted", "node-2: connection lost"))
        == 0
    )
    assert program._count_repeated_aborts({**earlier, "outcome": "committed"}, "r2", ended) == 0
    assert program._count_repeated_aborts({}, "r2", ended) == 0
    assert program._count_repeated_aborts(earlier, "r1", ended) == 0


def test_full_node_is_not_checked_for_new_blocks(tmp_path):
    settings = member(tmp_path, "node-2", to="single", health=60)
    node = Node(Chain(), settings)
    node.stop()
    assert watch(node) == {}
    assert watch(node, "aborted") == {}


@pytest.fixture
def first_leader(cluster):
    """The first leader, which has exited before the cluster's first block, and a function that writes its Raft log."""
    node = cluster[0]
    with subprocess.Popen(["true"]) as process:
        node.pid = process.pid
    for other in cluster:
        other.height, other.follows = 20, False
    node.chain.advance = lambda: None

    def propose(*entries):
        with open(os.path.join(node.settings.raft_dir, "raft-log.db"), "wb") as log:
            log.write(log_of([entry(5, b"conf"), *entries]))

    propose()
    return node, propose


def watched(node):
    """Watch the node briefly. Return its journal entries, and whether its unit was restarted."""
    host = machine(node.settings, node)
    after.watch(host, "committed", 20, "h20")
    return host.notes, "systemctl restart --no-block -- ev-node.service" in node.commands


def test_first_leader_that_exited_without_a_block_in_its_raft_log_is_restarted(first_leader):
    node, _propose = first_leader
    notes, restarted = watched(node)
    assert restarted and notes[0] == ("leader_ended", {"proposed": 0})
    assert len(notes) <= 3, "one that always ends is left to systemd"


def test_first_leader_that_has_replicated_a_block_is_not_restarted(first_leader):
    """Its store may lack that block, and it would sign it again."""
    node, propose = first_leader
    propose(entry(0, b"\x08\x15"))
    assert watched(node) == ([("leader_ended", {"proposed": 21})], False)


def fast_chain_with_gap(tmp_path, **settings):
    """Return a host whose chain has 100 ms blocks, and 2.1 s between blocks 54 and 55."""
    node = Node(Chain(), member(tmp_path, to="single", block_time=0.1, **settings))
    node.block = lambda height: {"time_ns": (height + 20 * (height >= 55)) * 10**8}
    return machine(node.settings, node)


def test_downtime_of_an_abort_is_found_seconds_later_on_a_fast_chain(tmp_path):
    assert after._longest_gap(fast_chain_with_gap(tmp_path), 100) == {"gap_s": 2.1}


@pytest.mark.parametrize(("lazy", "n", "downtime_s"), [(False, 200, 2.1), (False, 54, 0.1), (True, 200, None)])
def test_transfers_of_this_run_are_measured_up_to_the_last_block(tmp_path, lazy, n, downtime_s):
    host = fast_chain_with_gap(tmp_path, lazy=lazy)
    for run, event in (("earlier", "transferring"), ("run", "transferring"), ("run", "relieved")):
        journal.append(host.settings.journal, run, event, {"height": 50})
    assert after.measure_transfers(host, n) == [downtime_s]
