# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Store and process: restarts, the store lock, clean shutdown, reading a stopped store, and following."""

from __future__ import annotations

import shutil
import signal

import pytest

from .cluster import HALTED, offline_chain, offline_head, produce_until, stop_cleanly, stop_when_replicated
from .node import Bench, Node


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT])
def test_single_sequencer_exits_with_0_and_logs_the_halt_last(bench: Bench, number: signal.Signals) -> None:
    node = bench.sequencer()
    node.start()
    node.wait_height(2)
    node.signal(number)
    assert node.wait_exit(5.0) == 0, node.describe()
    assert HALTED in node.log().splitlines()[-1], node.describe()


@pytest.mark.parametrize("killed", [False, True], ids=["stopped", "killed"])
def test_restarted_sequencer_continues_at_the_next_height(bench: Bench, killed: bool) -> None:
    node = bench.sequencer()
    node.start()
    node.wait_height(4)
    if killed:
        node.kill()
    else:
        stop_cleanly(node)
    head = offline_head(node)
    assert head.height >= 4
    node.start()
    node.wait_height(head.height + 2)
    assert node.parent_hash(head.height + 1) == head.hash


def test_second_process_cannot_open_the_store(bench: Bench) -> None:
    node = bench.sequencer()
    node.start()
    node.wait_height(1)
    elsewhere = ["--evnode.rpc.address=127.0.0.1:0", "--evnode.p2p.listen_address=/ip4/127.0.0.1/tcp/0"]
    second = bench.run(*node.start_args(*elsewhere))
    assert second.rc == 1, second.describe()
    assert "Cannot acquire directory lock on " in second.stderr, second.describe()
    assert "Another process is using this" in second.stderr
    node.wait_height(node.height() + 1)


def test_copy_of_a_sparse_store_is_small_and_usable(bench: Bench) -> None:
    node = bench.sequencer()
    head = produce_until(node, 4)
    files = [path.stat() for path in node.data_dir.rglob("*") if path.is_file()]
    assert any(file.st_size >= 64 << 20 and file.st_blocks * 512 < file.st_size // 20 for file in files), files
    copy = bench.joiner("copy", node, data=True)
    assert offline_head(copy) == head
    written = sum(path.stat().st_blocks * 512 for path in copy.data_dir.rglob("*") if path.is_file())
    assert written < 64 << 20, written
    copy.as_single()
    copy.start()
    copy.wait_height(head.height + 1)
    assert copy.parent_hash(head.height + 1) == head.hash


def test_isolated_full_node_reads_the_stopped_store_of_a_member(bench: Bench) -> None:
    node = bench.sequencer()
    head = produce_until(node, 4)
    node.as_member([node], {"peers": "node-2@127.0.0.1:1,node-3@127.0.0.1:2"})
    assert offline_head(node) == head == offline_head(node)
    assert len(offline_chain(node)) == head.height
    node.as_single()
    node.start()
    node.wait_height(head.height + 1)
    assert node.parent_hash(head.height + 1) == head.hash


@pytest.mark.parametrize("copied", [False, True], ids=["from nothing", "on a copy"])
def test_a_full_node_catches_up_and_follows(bench: Bench, copied: bool) -> None:
    leader = bench.sequencer()
    head = produce_until(leader, 4)
    node = bench.joiner("node-2", leader, data=copied)
    leader.start()
    leader.wait_height(head.height + 6)
    node.start()
    node.wait_height(head.height + 6)
    tip = leader.height()
    node.wait_height(tip + 2)
    leader.wait_height(tip + 2)
    assert all(node.header(height) == leader.header(height) for height in (1, head.height + 1, tip, tip + 2))
    node.wait("it has a peer", lambda: node.request("GET", "/health/ready")[0] == 200, 10.0)


def test_followers_have_the_head_of_a_stopped_sequencer(bench: Bench) -> None:
    leader = bench.sequencer(block_time="500ms")
    leader.start()
    leader.wait_height(2)
    followers = [bench.joiner(f"node-{number}", leader) for number in (2, 3)]
    for follower in followers:
        follower.start()
    head = stop_when_replicated(leader, followers)
    for follower in followers:
        follower.wait_height(head.height)
        assert follower.header_store_head() == (head.height, head.hash)
        stop_cleanly(follower)
        assert offline_head(follower) == head


def test_header_store_is_ahead_of_the_block_store_during_a_sync(bench: Bench) -> None:
    """This is how the sync stage learns that the chain has grown since it started."""
    leader = bench.sequencer(block_time="10ms")
    leader.start()
    for height in range(50, 501, 50):
        leader.wait_height(height)

    def is_ahead_while_syncing(follower: Node) -> bool:
        follower.start()
        follower.wait_rpc()
        target = leader.height()

        def poll() -> str | None:
            head, height = follower.header_store_head()[0], follower.height_or_none() or 0
            if height and head > height + 10:
                return "ahead"
            return "synced" if height >= target else None

        outcome = follower.wait("its header store is ahead, or it is in sync", poll, 120.0)
        follower.stop()
        return outcome == "ahead"

    # On a busy machine, a whole sync can pass between two polls.
    assert any(is_ahead_while_syncing(bench.joiner(f"node-{number}", leader)) for number in range(2, 7))


def test_node_with_a_cloned_node_key_cannot_follow(bench: Bench) -> None:
    leader = bench.sequencer()
    leader.start()
    leader.wait_height(3)
    node = bench.joiner("node-2", leader)
    shutil.copy(leader.config_dir / "node_key.json", node.config_dir / "node_key.json")
    node.start()
    leader.wait_height(leader.height() + 5)
    assert not node.height_or_none(), node.describe()
