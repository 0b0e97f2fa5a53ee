# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a handover has done to one member: by its files, its unit, and what it answers."""

from __future__ import annotations

import concurrent.futures
import dataclasses
import json
import os
import shutil
import socket
import subprocess
import threading
import time
import types

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover import host, record
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover.protocol import (
    Begin,
    Committed,
    Failed,
    Frozen,
    IntakeClosed,
    Limits,
    Paused,
    Reached,
    Returned,
    Started,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.execution import ExecutionError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import files
from tests.unit.plugins.module_utils.handover.fake_cluster import (
    HALTED,
    PATIENCE_S,
    Chain,
    Node,
    free_port,
    machine,
    member,
    mode_of,
)
from tests.unit.plugins.module_utils.raft_log import entry, log_of

GO_ON = threading.Event()


def reason(result):
    """Why something failed; empty where it did not."""
    return result.reason if isinstance(result, Failed) else ""


class Scene:
    """The member that a test is about, and the others of its chain."""

    def __init__(self, place, name="node-1", to="cluster", block_time=0.05, **changes):
        self.chain = Chain(block_time=block_time)
        self.others = [
            Node(self.chain, member(place / other, other, to=to))
            for other in ("node-1", "node-2", "node-3")
            if other != name
        ]
        self.settings = member(place / name, name, to=to, **changes)
        self.node = Node(self.chain, self.settings)
        self.host = machine(self.settings, self.node)
        for node in self.chain.nodes:
            os.makedirs(node.settings.folder)

    def freeze(self):
        """Stop the single sequencer for good, so that the commit is next."""
        frozen = self.host.freeze(GO_ON)
        assert isinstance(frozen, Frozen), frozen
        self.host._stopping.result(PATIENCE_S)
        return frozen.n, f"h{frozen.n}"

    def leave(self):
        """Have all members leave their cluster after its newest block; return that block."""
        n = max(node.state()["height"] for node in self.chain.nodes)
        for node in self.others:
            assert machine(node.settings, node).pause(n, GO_ON) == Paused()
        assert self.host.pause(n, GO_ON) == Paused()
        return max(node.state()["height"] for node in self.chain.nodes)


@pytest.fixture
def scene(tmp_path):
    return lambda *given, **changes: Scene(tmp_path, *given, **changes)


# ---- taking part ------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("to", ["cluster", "single"])
@pytest.mark.parametrize("name", ["node-1", "node-2"])
def test_a_member_that_is_ready_takes_part(scene, name, to):
    scene(name, to).host.check()


def missing_file(it):
    os.unlink(os.path.join(it.settings.config_dir, "ev-node", "raft", "evnode.yaml"))


def half_a_copy(it):
    with open(os.path.join(it.settings.state, ".copying"), "w", encoding="utf-8") as marker:
        marker.write('{"/srv/reth": {"phase": "warm", "from": "10.0.0.1"}}')


def other_raft_log(it):
    with open(os.path.join(it.settings.raft_dir, "raft-log.db"), "w", encoding="utf-8") as log:
        log.write("of another cluster")


@pytest.mark.parametrize(
    ("spoil", "reason"),
    [
        (lambda it: files.switch_link(it.settings.current, "raft"), "points at raft instead of single"),
        (missing_file, "raft/evnode.yaml is missing"),
        (half_a_copy, "the copy to /srv/reth was started but never verified"),
        (other_raft_log, "has changed since it was sealed"),
        (lambda it: setattr(it.node, "text", ""), "has no ConditionPathExists"),
        (lambda it: it.node.loaded.update(NeedDaemonReload="yes"), "run systemctl daemon-reload"),
        (lambda it: it.node.loaded.update(LoadState="not-found"), "systemd reports ev-node.service as not-found"),
    ],
)
def test_a_member_that_is_not_ready_says_why(scene, spoil, reason):
    it = scene()
    spoil(it)
    with pytest.raises(host.HostError, match=f"node-1 cannot take part: .*{reason}"):
        it.host.check()


@pytest.mark.parametrize(("to", "trouble"), [("cluster", "its node does not respond"), ("single", "")])
def test_a_node_that_is_down_may_leave_a_cluster_and_not_join_one(scene, to, trouble):
    it = scene("node-2", to)
    it.node.stop()
    height, _follows, said = it.host.describe()
    assert height == 0
    assert said.startswith(trouble) and bool(said) is bool(trouble)


@pytest.mark.parametrize("name", ["node-1", "node-2"])
def test_a_member_that_follows_may_leave_with_the_others(scene, name):
    """It missed the start of its cluster, or fetches the blocks that it lacked."""
    it = scene(name, "single")
    files.switch_link(it.settings.current, "follower")
    it.host.check()


# ---- the intake -------------------------------------------------------------------------------------------------


def test_the_intake_is_closed_until_what_was_accepted_is_in_blocks(scene):
    it = scene(intake_ports=(9090,), scrape_interval=0.1)
    it.host.settings = dataclasses.replace(it.settings, block_time=PATIENCE_S)  # which limits the wait for a block
    before = it.node.state()["height"]
    assert it.host.close_intake(GO_ON) == IntakeClosed()
    assert it.node.state()["height"] >= before + 4, "two blocks of the scrape, two after it"
    [rules] = [said for said in it.node.commands if said.startswith("nft -f")]
    assert "tcp dport { 9090 } reject with tcp reset" in rules
    assert it.host.back() == Returned()
    assert it.node.commands.count(f"nft delete table inet {it.settings.table}") == 1


def test_two_blocks_after_the_last_scrape_hold_what_was_accepted(scene, monkeypatch):
    it = scene(scrape_interval=0, block_time=1000, limits=Limits(freeze=10))
    heights = iter([5, 6, 7])
    monkeypatch.setattr(it.host, "head", lambda: next(heights, 7))
    assert it.host.close_intake(GO_ON) == IntakeClosed()


@pytest.mark.parametrize(
    ("to", "lazy", "closed"), [("cluster", False, False), ("cluster", True, True), ("single", False, True)]
)
def test_a_chain_that_may_stand_still_needs_no_block_to_close_its_intake(scene, to, lazy, closed):
    it = scene(to=to, lazy=lazy, scrape_interval=0, block_time=1000, limits=Limits(freeze=0.1))
    assert (it.host.close_intake(GO_ON) == IntakeClosed()) is closed


@pytest.mark.parametrize("required", [True, False], ids=["named by the operator", "found by itself"])
def test_an_intake_that_cannot_be_closed_matters_only_where_its_ports_are_named(scene, required):
    it = scene(intake_ports=(9090,), intake_required=required)
    it.node.fails.update({"nft -f": "no nft"})
    closed = it.host.close_intake(GO_ON)
    assert "no nft" in reason(closed) if required else closed == IntakeClosed()


# ---- the single sequencer's last block --------------------------------------------------------------------------


def test_it_stops_right_after_a_block_and_nothing_can_start_it(scene):
    it = scene()
    before = it.node.height
    n, _hash = it.freeze()
    assert n == it.node.height > before
    it.node.start()
    assert not it.node.runs_as
    assert os.stat(os.path.dirname(it.settings.fence)).st_mode & 0o777 == 0o700


def test_a_block_that_the_node_shows_while_it_stops_has_its_hash(scene):
    it, asked = scene(block_time=0.2), []

    def p2p_head():
        head = Node.p2p_head(it.node)
        asked.append(head["height"])
        return head

    def stop():
        seen, deadline = max(asked), time.monotonic() + PATIENCE_S
        while max(asked) == seen and time.monotonic() < deadline:
            time.sleep(0.005)
        it.chain.block_time = 1000
        Node.stop(it.node)

    it.node.p2p_head, it.node.stop = p2p_head, stop
    assert it.host.freeze(GO_ON) == Frozen(it.node.height, f"h{it.node.height}")


def test_a_block_that_only_the_log_tells_of_has_no_hash_yet(scene):
    it = scene()
    it.node.last_words = [json.dumps({"height": 500, "message": "produced block"}), HALTED]
    assert it.host.freeze(GO_ON) == Frozen(500, "")


def without_a_log(node, *lines):
    node.log = type("Full", (list,), {"append": lambda *_: None})(lines)


def without_the_last_block(node):
    """As where journald has dropped lines."""
    without_a_log(node, "produced block height=7")


@pytest.mark.parametrize("spoil", [without_a_log, without_the_last_block])
def test_where_the_log_does_not_tell_the_last_block_the_store_does(scene, spoil):
    it = scene()
    spoil(it.node)
    n, digest = it.freeze()
    assert (n, digest) == (it.node.height, f"h{it.node.height}")
    assert [mode for mode, _height in it.node.starts] == ["single", "follower"], "a plain full node makes no block"
    assert (it.node.runs_as, mode_of(it.settings), os.path.exists(it.settings.fence)) == ("", "single", True)
    assert it.host.commit(n, digest) == Committed()
    assert it.chain.wrong == []


def test_a_node_that_is_killed_at_the_stop_may_lack_blocks(scene):
    it = scene()
    it.node.last_words, it.node.result, it.node.status = [], "timeout", "9"
    assert "result timeout and exit code 9, and did not log" in reason(it.host.freeze(GO_ON))


def test_nothing_is_stopped_where_neither_log_nor_store_could_tell_the_last_block(scene):
    it = scene()
    without_a_log(it.node)
    shutil.rmtree(os.path.join(it.settings.config_dir, "ev-node", "follower"))
    assert "run the config stage" in reason(it.host.freeze(GO_ON))
    assert it.node.runs_as == "single"


def test_a_store_that_ends_below_what_was_shown_is_a_contradiction(scene):
    it = scene()
    without_a_log(it.node)
    for node in it.others:
        node.stop()
        node.height = 19

    def stop():
        Node.stop(it.node)
        it.node.height = 19

    it.node.stop = stop
    assert "ends at block 19, but its RPC had reported block " in reason(it.host.freeze(GO_ON))


def test_without_a_new_block_nothing_is_stopped(scene):
    it, called_off = scene(block_time=1000, limits=Limits(freeze=0.1)), threading.Event()
    assert it.host.freeze(GO_ON) == Failed("no new block within 0.1 s; last seen height 20")
    called_off.set()
    assert it.host.freeze(called_off) == Failed("aborted before the sequencer was stopped")
    assert it.node.runs_as == "single" and not os.path.exists(it.settings.fence)


# ---- leaving a cluster ------------------------------------------------------------------------------------------


def test_a_member_leaves_its_cluster_after_the_block_that_it_was_told(scene):
    it = scene("node-2", "single")
    it.node.follows = False
    it.node.height = 18
    threading.Timer(0.02, lambda: setattr(it.node, "follows", True)).start()
    assert it.host.pause(20, GO_ON) == Paused()
    assert (it.node.runs_as, mode_of(it.settings)) == ("follower", "follower")
    assert it.node.height >= 20
    assert record.begin(it.settings) == Begin("open", 20)


def test_with_members_away_a_block_counts_that_was_only_agreed_to(scene):
    it = scene("node-2", "single", away=2, block_time=1000)
    assert "is not a readable Raft log" in reason(it.host.pause(20, GO_ON))
    with open(os.path.join(it.settings.raft_dir, "raft-log.db"), "wb") as log:
        log.write(log_of([entry(0, b"\x08\x14"), entry(0, b"\x08\x15"), entry(4)]))
    assert it.host.pause(20, GO_ON) == Paused()
    assert (it.node.height, it.host.head()) == (20, 21)
    assert it.host.describe() == (21, True, "")


def test_a_member_that_cannot_be_stopped_does_not_leave(scene):
    it = scene("node-2", "single")
    it.node.fails["systemctl stop"] = "Job canceled"
    assert "Job canceled" in reason(it.host.pause(20, GO_ON))
    assert mode_of(it.settings) == "raft"


# ---- block N ----------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(("name", "runs_as"), [("node-2", ""), ("node-3", "follower")])
def test_joiners_stop_at_the_last_block_but_for_the_one_that_serves_it(scene, name, runs_as):
    it = scene(name)
    it.others[0].stop()
    n = it.others[0].height
    assert it.host.reach(n, f"h{n}", GO_ON) == Reached(n, f"h{n}")
    assert (it.node.runs_as, mode_of(it.settings)) == (runs_as, "follower")


def test_a_joiner_that_ended_with_an_error_has_to_have_halted_by_its_log(scene):
    it = scene("node-2", block_time=1000)
    it.node.result, it.node.status = "exit-code", "1"
    assert it.host.reach(20, "h20", GO_ON) == Reached(20, "h20")


@pytest.mark.parametrize(("name", "runs_as"), [("node-2", "follower"), ("node-1", "")])
def test_a_member_that_left_promises_on_disk_and_only_the_one_that_will_produce_stops(scene, name, runs_as):
    it = scene(name, "single")
    n = it.leave()
    assert it.host.reach(n, "", GO_ON) == Reached(n, f"h{n}")
    it.node.start()
    assert it.node.runs_as == runs_as
    assert name == "node-1" or record.begin(it.settings) == ("promised", n, f"h{n}")


def test_where_the_operators_word_counts_any_store_will_do(scene):
    it = scene("node-2", "single", trust=True)
    it.node.stop()
    assert it.host.reach(900, "", GO_ON) == Reached(900, "")
    assert record.begin(it.settings).before == "promised"


def test_a_joiner_waits_for_a_last_block_that_is_still_on_its_way(scene):
    it = scene("node-2", block_time=1000)
    it.node.follows, it.node.height = False, 19
    threading.Timer(0.1, lambda: setattr(it.node, "height", 20)).start()
    assert it.host.reach(20, "h20", GO_ON) == Reached(20, "h20")


@pytest.mark.parametrize(
    ("height", "header", "hashes", "reason"),
    [
        (20, 20, {20: "other"}, "its node has block 20 with hash other instead of h20"),
        (21, 21, {}, "its node is at height 21, header 21, which is beyond the last block, 20"),
        (20, 21, {}, "its node is at height 20, header 21, which is beyond the last block, 20"),
        (19, 19, {}, "its node did not reach block 20 within 0.1 s: height 19, header 19"),
        (19, 20, {}, "its node did not reach block 20 within 0.1 s: height 19, header 20"),
    ],
)
def test_another_last_block_is_refused_and_nothing_is_stopped(scene, height, header, hashes, reason):
    it = scene("node-2", block_time=1000, limits=Limits(agree=0.4))
    it.node.follows, it.node.height, it.node.hashes = False, height, hashes
    it.node.p2p_head = lambda: {"height": header, "hash": it.node.hash(header)}
    assert it.host.reach(20, "h20", GO_ON) == Failed(reason)
    assert it.node.runs_as == "follower"


@pytest.mark.parametrize(
    ("to", "height", "reason"),
    [
        ("cluster", 20, ""),
        ("cluster", 19, "its execution client is at block 19, but its node stopped at 20"),
        ("cluster", 21, "its execution client is at block 21, but its node stopped at 20"),
        ("cluster", None, "its execution client did not return block 20: gave no answer"),
        ("single", 21, ""),  # a leader may have run a block that was never agreed on
    ],
)
def test_an_execution_client_has_to_hold_the_last_block_too(scene, monkeypatch, to, height, reason):
    class Client:
        def __init__(self, url, *, timeout):
            assert url == "http://127.0.0.1:8545"

        def block(self, wanted):
            if height is None:
                raise ExecutionError("gave no answer")
            return {"height": wanted or height, "hash": f"e{wanted or height}"}

    monkeypatch.setattr(host, "ExecutionClient", Client)
    it = scene("node-2", to, block_time=1000, execution_rpc="http://127.0.0.1:8545")
    assert it.host.reach(20, "h20", GO_ON) == (Failed(reason) if reason else Reached(20, "h20", "e20"))


# ---- the commit -------------------------------------------------------------------------------------------------


def test_the_commit_of_a_cluster_turns_the_link_and_the_member_starts(scene):
    it = scene()
    last_block = it.freeze()
    assert it.host.commit(*last_block) == Committed()
    assert (mode_of(it.settings), it.node.runs_as) == ("raft", "")
    assert it.host.start(*last_block) == Started()
    assert it.node.runs_as == "raft"
    assert files.read_bytes(it.settings.number) == b"1\n"


def test_a_node_that_may_lead_already_is_not_asked_to_stand_for_election(scene, monkeypatch):
    """A leader that is asked steps down, and its process ends."""
    asked = []
    it = scene()
    n, digest = it.freeze()
    assert it.host.commit(n, digest) == Committed()
    monkeypatch.setattr(host.election, "lead", lambda own, others, again: asked.append(own))
    monkeypatch.setattr(threading, "Thread", lambda *, target, daemon: types.SimpleNamespace(start=target))
    it.host.start(n, digest)
    assert len(asked) == 1
    again = machine(it.settings, it.node)
    assert again.start(n, digest) == Started()
    assert len(asked) == 1, "its handover was interrupted, and the node was started meanwhile"


def test_the_commit_of_a_single_sequencer_turns_the_link_and_it_produces(scene):
    it = scene(to="single")
    n = it.leave()
    it.host.reach(n, "", GO_ON)
    assert it.host.commit(n, f"h{n}") == Committed()
    assert it.host.start(n, f"h{n}") == Started()
    assert (mode_of(it.settings), it.node.runs_as) == ("single", "single")


def test_no_commit_without_a_stop_of_this_handover(scene):
    it = scene()
    assert it.host.commit(20, "h20") == Failed("the node was not stopped by this handover")
    assert mode_of(it.settings) == "single"


@pytest.mark.parametrize(
    ("spoil", "expected"),
    [
        (lambda it: os.unlink(it.settings.fence), "was removed during the handover"),
        (lambda it: setattr(it.node, "runs_as", "single"), "should be stopped, but is active (running)"),
        (lambda it: files.switch_link(it.settings.current, "follower"), "points at follower instead of single"),
    ],
)
def test_no_commit_where_anything_changed_since_the_stop(scene, spoil, expected):
    it = scene()
    last_block = it.freeze()
    spoil(it)
    assert expected in reason(it.host.commit(*last_block))
    assert mode_of(it.settings) != "raft"


def test_no_commit_while_a_process_holds_the_store(scene):
    it = scene()
    last_block = it.freeze()
    with open(os.path.join(it.settings.store_paths[0], "000001.vlog"), "w", encoding="utf-8") as store:
        holder = subprocess.Popen(["sleep", "30"], stdout=store)
    try:
        assert f"is still held open by {holder.pid} (sleep)" in reason(it.host.commit(*last_block))
    finally:
        holder.kill()
        holder.wait()


def broken_disk(monkeypatch, *, times, stuck=False):
    """Refuse to force the mode's directory to disk so many times; ``stuck``: and no link can be put back."""
    real_fsync, real_switch, refused = files.fsync_dir, files.switch_link, []

    def fsync(path):
        if path.endswith("etc/ev-node") and len(refused) < times:
            refused.append(path)
            raise OSError(5, "Input/output error")
        real_fsync(path)

    def switch(link, target):
        if stuck and target == "single":
            raise files.FileError("no space left")
        return real_switch(link, target)

    monkeypatch.setattr(files, "fsync_dir", fsync)
    monkeypatch.setattr(files, "switch_link", switch)
    return refused


def test_a_rename_that_cannot_be_forced_to_disk_is_taken_back(scene, monkeypatch):
    it = scene()
    last_block = it.freeze()
    broken_disk(monkeypatch, times=1)
    assert "Input/output error" in reason(it.host.commit(*last_block))
    assert mode_of(it.settings) == "single"


@pytest.mark.parametrize(("stuck", "end", "mode"), [(False, Failed, "single"), (True, Committed, "raft")])
def test_nothing_is_said_of_a_commit_until_the_disk_says_the_one_or_the_other(scene, monkeypatch, stuck, end, mode):
    it = scene()
    n, digest = it.freeze()
    refused = broken_disk(monkeypatch, times=5, stuck=stuck)
    assert isinstance(it.host.commit(n, digest), end)
    assert mode_of(it.settings) == mode and len(refused) == 5


# ---- joining ----------------------------------------------------------------------------------------------------


def test_the_last_joiner_serves_the_last_block_until_the_cluster_has_made_one(scene):
    it = scene("node-3")
    it.others[0].stop()
    n = it.others[0].height
    it.host.reach(n, f"h{n}", GO_ON)
    for node in it.others:
        node.stop()
        files.switch_link(node.settings.current, "raft")
    threading.Timer(0.1, lambda: [node.start() for node in it.others]).start()
    assert it.host.start(n, f"h{n}") == Started()
    assert it.node.runs_as == "raft" and it.node.height > n


def test_the_last_joiner_joins_too_where_the_cluster_makes_no_block_without_it(scene, monkeypatch):
    monkeypatch.setattr(host, "CATCH_UP_TIMEOUT_S", 0.05)
    it = scene("node-3", block_time=1000)
    it.host.reach(20, "h20", GO_ON)
    assert it.host.start(20, "h20") == Started()
    assert (it.node.runs_as, it.node.height) == ("raft", 20)


@pytest.mark.parametrize(("digest", "mode"), [("h20", "raft"), ("other", "follower")])
def test_a_joiner_that_was_away_joins_only_with_the_last_block(scene, digest, mode):
    it = scene("node-2", block_time=1000, limits=Limits(agree=0.1))
    trouble = it.host.start(20, digest).trouble
    assert (it.node.runs_as, mode_of(it.settings)) == (mode, mode)
    assert bool(trouble) is (mode == "follower")


def test_a_joiner_whose_disk_is_full_joins_as_soon_as_there_is_room(scene, monkeypatch, capsys):
    it = scene("node-2")
    n, digest = it.others[0].height, f"h{it.others[0].height}"
    refused, write = [], files.write_atomic

    def full(path, *what, **more):
        if path == it.settings.number and len(refused) < 3:
            refused.append(path)
            raise files.FileError("no space left on device")
        write(path, *what, **more)

    monkeypatch.setattr(files, "write_atomic", full)
    assert it.host.start(n, digest) == Started()
    assert it.node.runs_as == "raft" and len(refused) == 3
    assert "no space left on device" in capsys.readouterr().err, "what it waits for"


# ---- coming back ------------------------------------------------------------------------------------------------


def test_an_abort_before_the_stop_leaves_the_node_alone_and_tells_what_goes_wrong(scene):
    it = scene()
    assert it.host.back() == Returned()
    assert not [said for said in it.node.commands if said.startswith("systemctl stop")]
    it.node.fails["systemctl start"] = "Unit is masked"
    assert "Unit is masked" in it.host.back().trouble


def test_no_start_cancels_a_stop_that_is_under_way(scene):
    it, stopping = scene(), concurrent.futures.Future()
    it.host._stopping = stopping
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        back = pool.submit(it.host.back)
        with pytest.raises(concurrent.futures.TimeoutError):
            back.result(0.3)
        stopping.set_result("")
        assert back.result(PATIENCE_S) == Returned()


def test_the_single_sequencer_goes_on_where_it_was_stopped(scene):
    it = scene()
    n, _digest = it.freeze()
    assert it.host.back() == Returned()
    assert it.node.runs_as == "single" and it.node.height >= n
    assert it.chain.wrong == []


@pytest.mark.parametrize("name", ["node-1", "node-2"])
def test_who_left_a_cluster_is_a_member_again_with_its_last_block(scene, name):
    it = scene(name, "single")
    n = it.leave()
    it.host.reach(n, "", GO_ON)
    assert it.host.back() == Returned()
    assert it.node.starts[-1] == ("raft", n)
    assert record.begin(it.settings).before == "open"


def test_after_a_reboot_it_is_a_member_again_once_it_has_the_block_after_which_it_left(scene):
    it = scene("node-2", "single", block_time=1000)
    n = it.leave()
    it.node.follows, it.node.height = False, n - 2
    threading.Timer(0.1, lambda: setattr(it.node, "follows", True)).start()
    assert machine(it.settings, it.node).back() == Returned()
    assert it.node.starts[-1] == ("raft", n)


@pytest.fixture
def raft_ports():
    """Open the Raft port of two other members."""
    port = free_port()
    with socket.create_server(("127.0.0.1", port)), socket.create_server(("127.0.0.3", port)):
        yield port


def test_a_member_that_lags_follows_until_it_is_level_while_the_others_are_a_quorum(scene, monkeypatch, raft_ports):
    monkeypatch.setattr(host, "CATCH_UP_TIMEOUT_S", 0.0)
    it = scene("node-2", "single", block_time=1000, raft_address=f"127.0.0.2:{raft_ports}")
    n = it.leave()
    it.node.follows, it.node.height = False, n - 2
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        back = pool.submit(it.host.back)
        with pytest.raises(concurrent.futures.TimeoutError):
            back.result(0.3)
        assert mode_of(it.settings) == "follower"
        it.node.follows = True
        assert back.result(PATIENCE_S) == Returned()
    assert it.node.starts[-1] == ("raft", n)


def test_a_member_that_lags_and_is_needed_says_that_it_went_back_so(scene, monkeypatch):
    monkeypatch.setattr(host, "CATCH_UP_TIMEOUT_S", 0.0)
    it = scene("node-2", "single", block_time=1000)
    n = it.leave()
    it.node.follows, it.node.height = False, n - 2
    assert f"its block store at block {n - 2}, although block {n} was produced" in it.host.back().trouble
    assert it.host.notes == [("behind", {"height": n - 2, "expected": n})]
    assert mode_of(it.settings) == "raft"


def test_who_was_no_member_does_not_become_one_by_an_abort(scene):
    it = scene("node-2", "single", was="follower")
    files.switch_link(it.settings.current, "follower")
    assert it.host.back() == Returned()
    assert mode_of(it.settings) == "follower"


def test_a_full_disk_does_not_keep_a_member_from_coming_back(scene, monkeypatch):
    it = scene("node-2", "single")
    it.leave()

    def full(*_what):
        raise files.FileError("no space left on device")

    monkeypatch.setattr(record, "write", full)
    assert "no space left" in it.host.back().trouble
    assert it.node.runs_as == "raft"
