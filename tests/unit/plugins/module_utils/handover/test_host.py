# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The effects of a handover on one member: its files, its unit and its responses."""

from __future__ import annotations

import concurrent.futures
import contextlib
import dataclasses
import json
import os
import shutil
import socket
import threading
import time
import types
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover import host, intake, record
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
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import RpcError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import files
from tests.unit.plugins.module_utils.handover.fake_cluster import (
    HALTED,
    TIMEOUT_S,
    Chain,
    Node,
    free_port,
    machine,
    member,
    mode_of,
)
from tests.unit.plugins.module_utils.raft_log import entry, log_of
from tests.unit.plugins.module_utils.started_process import start_process

NOT_CANCELLED = threading.Event()


def reason(result):
    """Return the reason of a failure, or an empty string for any other result."""
    return result.reason if isinstance(result, Failed) else ""


class Scene:
    """The member under test, and the other members of its chain."""

    def __init__(self, directory, name="node-1", to="cluster", block_time=0.05, **changes):
        self.chain = Chain(block_time=block_time)
        self.others = [
            Node(self.chain, member(directory / other, other, to=to))
            for other in ("node-1", "node-2", "node-3")
            if other != name
        ]
        self.settings = member(directory / name, name, to=to, **changes)
        self.node = Node(self.chain, self.settings)
        self.host = machine(self.settings, self.node)
        for node in self.chain.nodes:
            os.makedirs(node.settings.folder)

    def freeze(self):
        """Stop and fence the single sequencer, so that the commit is the next step."""
        frozen = self.host.freezer.freeze(NOT_CANCELLED)
        assert isinstance(frozen, Frozen), frozen
        self.host.freezer.stopping.result(TIMEOUT_S)
        return frozen.n, f"h{frozen.n}"

    def leave(self):
        """Make all members leave their cluster after its latest block, and return that height."""
        n = max(node.state()["height"] for node in self.chain.nodes)
        for node in self.others:
            assert machine(node.settings, node).pause(n, NOT_CANCELLED) == Paused()
        assert self.host.pause(n, NOT_CANCELLED) == Paused()
        return max(node.state()["height"] for node in self.chain.nodes)


@pytest.fixture
def scene(tmp_path):
    return lambda *given, **changes: Scene(tmp_path, *given, **changes)


# ---- taking part ------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("to", ["cluster", "single"])
@pytest.mark.parametrize("name", ["node-1", "node-2"])
def test_ready_member_passes_the_check(scene, name, to):
    scene(name, to).host.check()


def missing_file(env):
    os.unlink(os.path.join(env.settings.config_dir, "ev-node", "raft", "evnode.yaml"))


def incomplete_copy(env):
    with open(os.path.join(env.settings.state, ".copying"), "w", encoding="utf-8") as marker:
        marker.write('["/srv/reth"]')


def other_raft_log(env):
    with open(os.path.join(env.settings.raft_dir, "raft-log.db"), "w", encoding="utf-8") as log:
        log.write("of another cluster")


@pytest.mark.parametrize(
    ("inject", "reason"),
    [
        (lambda env: files.switch_link(env.settings.current, "raft"), "points at raft instead of single"),
        (missing_file, "raft/evnode.yaml is missing"),
        (incomplete_copy, "the copy to /srv/reth was started but never verified"),
        (other_raft_log, "has changed since it was sealed"),
        (lambda env: setattr(env.node, "text", ""), "has no ConditionPathExists"),
        (lambda env: env.node.loaded.update(NeedDaemonReload="yes"), "run systemctl daemon-reload"),
        (lambda env: env.node.loaded.update(LoadState="not-found"), "systemd reports ev-node.service as not-found"),
    ],
)
def test_member_that_is_not_ready_reports_why(scene, inject, reason):
    env = scene()
    inject(env)
    with pytest.raises(host.HostError, match=f"node-1 cannot take part: .*{reason}"):
        env.host.check()


@pytest.mark.parametrize(("to", "error"), [("cluster", "its node does not respond"), ("single", "")])
def test_stopped_node_may_leave_a_cluster_but_not_join_one(scene, to, error):
    env = scene("node-2", to)
    env.node.stop()
    height, _follows, text = env.host.describe()
    assert height == 0
    assert text.startswith(error) and bool(text) is bool(error)


@pytest.mark.parametrize("name", ["node-1", "node-2"])
def test_follower_may_leave_with_the_others(scene, name):
    """It missed the start of its cluster, or is catching up."""
    env = scene(name, "single")
    files.switch_link(env.settings.current, "follower")
    env.host.check()


@pytest.mark.parametrize(("to", "is_ready"), [("cluster", True), ("single", False)])
def test_only_a_rollback_needs_the_sequencer_hosts_full_node_configuration(scene, to, is_ready):
    env = scene(to=to)
    os.unlink(os.path.join(env.settings.config_dir, "ev-node", "follower", "evnode.yaml"))
    with contextlib.nullcontext() if is_ready else pytest.raises(host.HostError, match=r"follower/evnode\.yaml is"):
        env.host.check()


def test_sequencer_host_that_runs_as_a_full_node_cannot_start_a_cutover(scene):
    env = scene()
    files.switch_link(env.settings.current, "follower")
    with pytest.raises(host.HostError, match="points at follower instead of single"):
        env.host.check()


# ---- the intake -------------------------------------------------------------------------------------------------


def test_intake_stays_closed_until_accepted_transactions_are_in_blocks(scene):
    env = scene(intake_ports=(9090,), scrape_interval=0.1)
    env.host.intake.settings = dataclasses.replace(
        env.settings, block_time=TIMEOUT_S
    )  # the block time bounds the wait for a block
    before = env.node.state()["height"]
    assert env.host.intake.close(NOT_CANCELLED) == IntakeClosed()
    assert env.node.state()["height"] >= before + 4, "two blocks of the scrape, two after it"
    [rules] = [text for text in env.node.commands if text.startswith("nft -f")]
    assert "tcp dport { 9090 } reject with tcp reset" in rules
    assert env.host.back() == Returned()
    assert env.node.commands.count(f"nft delete table inet {env.settings.table}") == 1


@pytest.mark.parametrize(("name", "wait_s"), [("node-1", intake.NOTICE_S), ("node-2", 0)])
def test_filter_polls_are_held_although_the_ports_stay_open(scene, monkeypatch, name, wait_s):
    env, calls = scene(name, "single", holds_filter_polls=True), mock.Mock()
    monkeypatch.setattr(intake, "set_drained", calls.mark)
    assert env.settings.plan.intake
    assert env.host.intake.close(calls) == IntakeClosed()
    assert calls.mock_calls == [mock.call.mark(env.settings.unit, is_on=True), mock.call.wait(wait_s)]
    assert env.host.back() == Returned()
    assert calls.mark.call_args == mock.call(env.settings.unit, is_on=False)
    assert not [text for text in env.node.commands if text.startswith("nft")]


def test_short_stall_of_a_fast_chain_does_not_abort_the_cutover(scene, monkeypatch):
    env, heights = scene(scrape_interval=0), [5, 5, 5, 5, 7]
    monkeypatch.setattr(intake, "boot_clock", lambda: 100.0 - len(heights))  # a second for each poll
    monkeypatch.setattr(env.host.intake, "head", lambda: heights.pop(0))
    assert env.host.intake.close(NOT_CANCELLED) == IntakeClosed()


@pytest.mark.parametrize(("block_time", "blocks"), [(0.1, 30), (0.5, 6), (1, 3), (12, 3)])
def test_joiner_may_lag_by_three_blocks_or_three_seconds(tmp_path, block_time, blocks):
    assert member(tmp_path, block_time=block_time).plan.max_lag == blocks


def test_intake_waits_for_two_blocks_after_the_last_scrape(scene, monkeypatch):
    env = scene(scrape_interval=0, block_time=1000, limits=Limits(freeze=10))
    heights = iter([5, 6, 7])
    monkeypatch.setattr(env.host.intake, "head", lambda: next(heights, 7))
    assert env.host.intake.close(NOT_CANCELLED) == IntakeClosed()


@pytest.mark.parametrize(
    ("to", "lazy", "closed"), [("cluster", False, False), ("cluster", True, False), ("single", True, True)]
)
def test_only_a_rollback_needs_no_block_to_close_its_intake(scene, to, lazy, closed):
    env = scene(to=to, lazy=lazy, scrape_interval=0, block_time=1000, limits=Limits(freeze=0.1))
    assert (env.host.intake.close(NOT_CANCELLED) == IntakeClosed()) is closed


def test_lazy_sequencer_is_stopped_without_a_block_after_its_ports_were_closed(scene):
    env = scene(lazy=True, intake_ports=(9090,), scrape_interval=0, limits=Limits(freeze=2))
    advance = env.chain.advance
    env.chain.advance = lambda: any(text.startswith("nft -f") for text in env.node.commands) or advance()
    assert env.host.intake.close(NOT_CANCELLED) == IntakeClosed()
    height = env.node.height
    assert env.freeze()[0] == height


@pytest.mark.parametrize("required", [True, False], ids=["named by the operator", "found by itself"])
def test_failure_to_close_the_intake_is_an_error_only_for_configured_ports(scene, required):
    env = scene(intake_ports=(9090,), intake_required=required)
    env.node.fails.update({"nft -f": "no nft"})
    closed = env.host.intake.close(NOT_CANCELLED)
    assert "no nft" in reason(closed) if required else closed == IntakeClosed()


# ---- the single sequencer's last block --------------------------------------------------------------------------


def test_sequencer_stops_right_after_a_block_and_is_fenced(scene):
    env = scene()
    before = env.node.height
    n, _hash = env.freeze()
    assert n == env.node.height > before
    env.node.start()
    assert not env.node.runs_as
    assert os.stat(os.path.dirname(env.settings.fence)).st_mode & 0o777 == 0o700


def test_block_reported_during_the_stop_has_its_hash(scene):
    env, asked = scene(block_time=0.2), []

    def p2p_head():
        head = Node.p2p_head(env.node)
        asked.append(head["height"])
        return head

    def stop():
        seen, deadline = max(asked), time.monotonic() + TIMEOUT_S
        while max(asked) == seen and time.monotonic() < deadline:
            time.sleep(0.005)
        env.chain.block_time = 1000
        Node.stop(env.node)

    env.node.p2p_head, env.node.stop = p2p_head, stop
    assert env.host.freezer.freeze(NOT_CANCELLED) == Frozen(env.node.height, f"h{env.node.height}")


def test_header_without_a_hash_is_not_recorded_and_a_stopped_node_has_no_head(scene):
    env, seen = scene(), {}
    env.node.p2p_head = lambda: {"height": 20, "hash": None}
    assert env.host.freezer._p2p_head(seen) == 20
    del env.node.p2p_head
    env.node.stop()
    assert (env.host.freezer._p2p_head(seen), seen) == (0, {})


def test_log_is_read_until_it_is_complete_while_the_node_is_still_stopping(scene):
    env = scene()
    env.host.freezer.stopping = concurrent.futures.Future()
    env.host.unit.await_halted = mock.Mock(side_effect=[[], [], ["produced block height=21", HALTED]])
    assert env.host.freezer._last_block({21: "h21"}) == Frozen(21, "h21")


def test_stored_block_is_read_once_its_header_and_hash_have_caught_up(scene):
    env = scene(block_time=1000)
    env.node.stop()
    heads = [{"height": 19, "hash": "h19"}, {"height": 20, "hash": None}, {"height": 20, "hash": "h20"}]
    env.node.p2p_head = mock.Mock(side_effect=heads)
    assert env.host.freezer._stored_block() == (20, "h20")


def test_block_known_only_from_the_log_has_no_hash_yet(scene):
    env = scene()
    env.node.shutdown_log = [json.dumps({"height": 500, "message": "produced block"}), HALTED]
    assert env.host.freezer.freeze(NOT_CANCELLED) == Frozen(500, "")


def without_a_log(node, *lines):
    node.log = type("Full", (list,), {"append": lambda *_: None})(lines)


def without_the_last_block(node):
    """As if journald had dropped lines."""
    without_a_log(node, "produced block height=7")


@pytest.mark.parametrize("inject", [without_a_log, without_the_last_block])
def test_last_block_is_read_from_the_store_if_the_log_lacks_it(scene, inject):
    env = scene()
    inject(env.node)
    n, digest = env.freeze()
    assert (n, digest) == (env.node.height, f"h{env.node.height}")
    assert [mode for mode, _height in env.node.starts] == ["single", "follower"], "a plain full node produces no blocks"
    assert (env.node.runs_as, mode_of(env.settings), os.path.exists(env.settings.fence)) == ("", "single", True)
    assert env.host.commit(n, digest) == Committed()
    assert env.chain.violations == []


def test_a_node_that_is_killed_at_the_stop_may_lack_blocks(scene):
    env = scene()
    env.node.shutdown_log, env.node.result, env.node.status = [], "timeout", "9"
    assert "result timeout and exit code 9, and did not log" in reason(env.host.freezer.freeze(NOT_CANCELLED))


def test_nothing_is_stopped_if_neither_log_nor_store_can_provide_the_last_block(scene):
    env = scene()
    without_a_log(env.node)
    shutil.rmtree(os.path.join(env.settings.config_dir, "ev-node", "follower"))
    assert "run the config stage" in reason(env.host.freezer.freeze(NOT_CANCELLED))
    assert env.node.runs_as == "single"


def test_store_below_the_reported_height_is_an_error(scene):
    env = scene()
    without_a_log(env.node)
    for node in env.others:
        node.stop()
        node.height = 19

    def stop():
        Node.stop(env.node)
        env.node.height = 19

    env.node.stop = stop
    assert "ends at block 19, but its RPC had reported block " in reason(env.host.freezer.freeze(NOT_CANCELLED))


def test_without_a_new_block_nothing_is_stopped(scene):
    env, cancelled = scene(block_time=1000, limits=Limits(freeze=0.1)), threading.Event()
    assert env.host.freezer.freeze(NOT_CANCELLED) == Failed("no new block within 0.1 s; last seen height 20")
    cancelled.set()
    assert env.host.freezer.freeze(cancelled) == Failed("aborted before the sequencer was stopped")
    assert env.node.runs_as == "single" and not os.path.exists(env.settings.fence)


# ---- leaving a cluster ------------------------------------------------------------------------------------------


def test_member_leaves_its_cluster_after_the_requested_block(scene):
    env = scene("node-2", "single")
    env.node.follows = False
    env.node.height = 18
    threading.Timer(0.02, lambda: setattr(env.node, "follows", True)).start()
    assert env.host.pause(20, NOT_CANCELLED) == Paused()
    assert (env.node.runs_as, mode_of(env.settings)) == ("follower", "follower")
    assert env.node.height >= 20
    assert record.begin(env.settings) == Begin("open", 20)


@pytest.mark.parametrize(
    ("is_leader", "block_time", "polls"), [(True, 2 * TIMEOUT_S, 3), (True, 2 * TIMEOUT_S - 1, 0), (False, 1000, 0)]
)
def test_the_leader_leaves_after_the_followers_unless_blocks_are_fast(scene, monkeypatch, is_leader, block_time, polls):
    env = scene("node-2", "single")
    env.host.settings = dataclasses.replace(env.settings, block_time=block_time)
    env.node.raft_node = lambda: {"is_leader": is_leader}
    running_at_polls = []

    def listening(others):
        running_at_polls.append((len(others), env.node.runs_as))
        return 3 - len(running_at_polls)

    monkeypatch.setattr(host, "FOLLOWERS_TIMEOUT_S", TIMEOUT_S)
    monkeypatch.setattr(host.election, "listening", listening)
    assert env.host.pause(1, NOT_CANCELLED) == Paused()
    assert running_at_polls == [(2, "raft")] * polls


def test_member_that_has_the_requested_block_does_not_wait_for_another(scene):
    env = scene("node-2", "single", block_time=1000)
    env.node.state = mock.Mock(side_effect=[{"height": 20}])
    env.host.settings = dataclasses.replace(env.settings, block_time=TIMEOUT_S)
    assert env.host.pause(20, NOT_CANCELLED) == Paused()


def test_with_members_away_a_block_only_in_the_raft_log_counts(scene):
    env = scene("node-2", "single", away=2, block_time=1000)
    assert "is not a readable Raft log" in reason(env.host.pause(20, NOT_CANCELLED))
    with open(os.path.join(env.settings.raft_dir, "raft-log.db"), "wb") as log:
        log.write(log_of([entry(0, b"\x08\x14"), entry(0, b"\x08\x15"), entry(4)]))
    assert env.host.pause(20, NOT_CANCELLED) == Paused()
    assert (env.node.height, env.host.head()) == (20, 21)
    assert env.host.describe() == (21, True, "")


def test_a_member_that_cannot_be_stopped_does_not_leave(scene):
    env = scene("node-2", "single")
    env.node.fails["systemctl stop"] = "Job canceled"
    assert "Job canceled" in reason(env.host.pause(20, NOT_CANCELLED))
    assert mode_of(env.settings) == "raft"


# ---- block N ----------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(("name", "runs_as"), [("node-2", ""), ("node-3", "follower")])
def test_joiners_stop_at_the_last_block_except_the_serving_one(scene, name, runs_as):
    env = scene(name)
    env.others[0].stop()
    n = env.others[0].height
    assert env.host.reach(n, f"h{n}", NOT_CANCELLED) == Reached(n, f"h{n}")
    assert (env.node.runs_as, mode_of(env.settings)) == (runs_as, "follower")


def test_joiner_that_exited_with_an_error_is_accepted_if_its_log_shows_a_clean_halt(scene):
    env = scene("node-2", block_time=1000)
    env.node.result, env.node.status = "exit-code", "1"
    assert env.host.reach(20, "h20", NOT_CANCELLED) == Reached(20, "h20")


@pytest.mark.parametrize(("name", "runs_as"), [("node-2", "follower"), ("node-1", "")])
def test_member_that_left_persists_its_promise_and_only_the_future_producer_stops(scene, name, runs_as):
    env = scene(name, "single")
    n = env.leave()
    assert env.host.reach(n, "", NOT_CANCELLED) == Reached(n, f"h{n}")
    env.node.start()
    assert env.node.runs_as == runs_as
    assert name == "node-1" or record.begin(env.settings) == ("promised", n, f"h{n}")


def test_with_trust_any_store_is_accepted(scene):
    env = scene("node-2", "single", trust=True)
    env.node.stop()
    assert env.host.reach(900, "", NOT_CANCELLED) == Reached(900, "")
    assert record.begin(env.settings).before == "promised"


def test_joiner_waits_for_a_last_block_that_has_not_arrived_yet(scene):
    env = scene("node-2", block_time=1000)
    env.node.follows, env.node.height = False, 19
    threading.Timer(0.1, lambda: setattr(env.node, "height", 20)).start()
    assert env.host.reach(20, "h20", NOT_CANCELLED) == Reached(20, "h20")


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
    env = scene("node-2", block_time=1000, limits=Limits(agree=0.4))
    env.node.follows, env.node.height, env.node.hashes = False, height, hashes
    env.node.p2p_head = lambda: {"height": header, "hash": env.node.hash(header)}
    assert env.host.reach(20, "h20", NOT_CANCELLED) == Failed(reason)
    assert env.node.runs_as == "follower"


@pytest.mark.parametrize(
    ("to", "height", "reason"),
    [
        ("cluster", 20, ""),
        ("cluster", 19, "its execution client is at block 19, but its node stopped at 20"),
        ("cluster", 21, "its execution client is at block 21, but its node stopped at 20"),
        ("cluster", None, "its execution client did not return block 20: gave no answer"),
        ("single", 21, ""),  # a leader may have executed a block that was never committed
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
    env = scene("node-2", to, block_time=1000, execution_rpc="http://127.0.0.1:8545")
    assert env.host.reach(20, "h20", NOT_CANCELLED) == (Failed(reason) if reason else Reached(20, "h20", "e20"))


# ---- the commit -------------------------------------------------------------------------------------------------


def test_cutover_commit_switches_the_link_and_the_member_starts(scene):
    env = scene()
    last_block = env.freeze()
    assert env.host.commit(*last_block) == Committed()
    assert (mode_of(env.settings), env.node.runs_as) == ("raft", "")
    assert env.host.start(*last_block) == Started()
    assert env.node.runs_as == "raft"
    assert files.read_bytes(env.settings.number) == b"1\n"
    assert os.stat(env.settings.number).st_mode & 0o777 == 0o644


def test_a_node_that_may_lead_already_is_not_asked_to_stand_for_election(scene, monkeypatch):
    """A leader that receives the request steps down, and its process exits."""
    asked = []
    env = scene()
    n, digest = env.freeze()
    assert env.host.commit(n, digest) == Committed()
    monkeypatch.setattr(host.election, "lead", lambda own, others, again: asked.append(own))
    monkeypatch.setattr(threading, "Thread", lambda *, target, daemon: types.SimpleNamespace(start=target))
    env.host.start(n, digest)
    assert len(asked) == 1
    again = machine(env.settings, env.node)
    assert again.start(n, digest) == Started()
    assert len(asked) == 1, "its handover was interrupted, and the node was started meanwhile"


def test_rollback_commit_switches_the_link_and_the_sequencer_produces(scene):
    env = scene(to="single")
    n = env.leave()
    env.host.reach(n, "", NOT_CANCELLED)
    assert env.host.commit(n, f"h{n}") == Committed()
    assert env.host.start(n, f"h{n}") == Started()
    assert (mode_of(env.settings), env.node.runs_as) == ("single", "single")


def test_no_commit_without_a_stop_of_this_handover(scene):
    env = scene()
    assert env.host.commit(20, "h20") == Failed("the node was not stopped by this handover")
    assert mode_of(env.settings) == "single"


@pytest.mark.parametrize(
    ("inject", "expected"),
    [
        (lambda env: os.unlink(env.settings.fence), "was removed during the handover"),
        (lambda env: setattr(env.node, "runs_as", "single"), "should be stopped, but is active (running)"),
        (lambda env: files.switch_link(env.settings.current, "follower"), "points at follower instead of single"),
    ],
)
def test_no_commit_if_anything_changed_since_the_stop(scene, inject, expected):
    env = scene()
    last_block = env.freeze()
    inject(env)
    assert expected in reason(env.host.commit(*last_block))
    assert mode_of(env.settings) != "raft"


def test_no_commit_while_a_process_holds_the_store(scene):
    env = scene()
    last_block = env.freeze()
    with open(os.path.join(env.settings.store_paths[0], "000001.vlog"), "w", encoding="utf-8") as store:
        holder = start_process(["sleep", "30"], stdout=store)
    try:
        assert f"is still held open by {holder.pid} (sleep)" in reason(env.host.commit(*last_block))
    finally:
        holder.kill()
        holder.wait()


def broken_disk(monkeypatch, *, times, stuck=False):
    """Fail the fsync of the mode's directory ``times`` times. With ``stuck``, restoring the link fails too."""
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


def test_rename_is_undone_if_its_fsync_fails(scene, monkeypatch):
    env = scene()
    last_block = env.freeze()
    broken_disk(monkeypatch, times=1)
    assert "Input/output error" in reason(env.host.commit(*last_block))
    assert mode_of(env.settings) == "single"


@pytest.mark.parametrize(("stuck", "end", "mode"), [(False, Failed, "single"), (True, Committed, "raft")])
def test_commit_result_is_reported_only_once_either_state_is_durable(scene, monkeypatch, stuck, end, mode):
    env = scene()
    n, digest = env.freeze()
    refused = broken_disk(monkeypatch, times=5, stuck=stuck)
    assert isinstance(env.host.commit(n, digest), end)
    assert mode_of(env.settings) == mode and len(refused) == 5


# ---- joining ----------------------------------------------------------------------------------------------------


def test_last_joiner_serves_the_last_block_until_the_cluster_produces(scene):
    env = scene("node-3")
    env.others[0].stop()
    n = env.others[0].height
    env.host.reach(n, f"h{n}", NOT_CANCELLED)
    for node in env.others:
        node.stop()
        files.switch_link(node.settings.current, "raft")
    threading.Timer(0.1, lambda: [node.start() for node in env.others]).start()
    assert env.host.start(n, f"h{n}") == Started()
    assert env.node.runs_as == "raft" and env.node.height > n


def test_last_joiner_also_joins_if_the_cluster_cannot_produce_without_it(scene, monkeypatch):
    monkeypatch.setattr(host, "CATCH_UP_TIMEOUT_S", 0.05)
    env = scene("node-3", block_time=1000)
    env.host.reach(20, "h20", NOT_CANCELLED)
    assert env.host.start(20, "h20") == Started()
    assert (env.node.runs_as, env.node.height) == ("raft", 20)


@pytest.mark.parametrize(("digest", "mode"), [("h20", "raft"), ("other", "follower")])
def test_a_joiner_that_was_away_joins_only_with_the_last_block(scene, digest, mode):
    env = scene("node-2", block_time=1000, limits=Limits(agree=0.1))
    error = env.host.start(20, digest).trouble
    assert (env.node.runs_as, mode_of(env.settings)) == (mode, mode)
    assert error.endswith("node has block 20 with hash h20") if mode == "follower" else not error


def test_a_joiner_that_was_stopped_starts_its_node_to_fetch_the_last_block(scene):
    env = scene("node-2", block_time=1000, limits=Limits(agree=5))
    env.node.stop()
    assert env.host.start(20, "h20") == Started()
    assert [mode for mode, _height in env.node.starts] == ["follower", "follower", "raft"]


@pytest.mark.parametrize(("to", "mode"), [("cluster", "raft"), ("single", "follower")])
def test_a_node_that_already_runs_in_its_new_mode_is_not_restarted(scene, to, mode):
    env = scene("node-2", to, block_time=1000)
    env.node.stop()
    files.switch_link(env.settings.current, mode)
    env.node.start()
    assert env.host.start(20, "h20") == Started()
    assert not [text for text in env.node.commands if text.startswith("systemctl stop")]


def test_serving_joiner_joins_as_soon_as_it_has_the_clusters_first_block(scene):
    env = scene("node-3", block_time=1000)
    env.host.reach(20, "h20", NOT_CANCELLED)
    env.node.state = mock.Mock(side_effect=[{"height": 20}, RpcError("timeout", "busy"), {"height": 21}])
    with mock.patch.object(host, "CATCH_UP_TIMEOUT_S", TIMEOUT_S):
        assert env.host.start(20, "h20") == Started()
    assert env.node.state.call_count == 3


def test_joiner_with_a_full_disk_joins_once_there_is_space(scene, monkeypatch, capsys):
    env = scene("node-2")
    n, digest = env.others[0].height, f"h{env.others[0].height}"
    refused, write = [], files.write_atomic

    def full(path, *what, **more):
        if path == env.settings.number and len(refused) < 3:
            refused.append(path)
            raise files.FileError("no space left on device")
        write(path, *what, **more)

    monkeypatch.setattr(files, "write_atomic", full)
    assert env.host.start(n, digest) == Started()
    assert env.node.runs_as == "raft" and len(refused) == 3
    assert "no space left on device" in capsys.readouterr().err, "what it waits for"


# ---- returning to the previous mode ----------------------------------------------------------------------------


def test_abort_before_the_stop_leaves_the_node_running_and_reports_errors(scene):
    env = scene()
    assert env.host.back() == Returned()
    assert not [text for text in env.node.commands if text.startswith("systemctl stop")]
    env.node.fails["systemctl start"] = "Unit is masked"
    assert "Unit is masked" in env.host.back().trouble


def test_start_waits_for_a_stop_in_progress(scene):
    env, stopping = scene(), concurrent.futures.Future()
    env.host.freezer.stopping = stopping
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        back = pool.submit(env.host.back)
        with pytest.raises(concurrent.futures.TimeoutError):
            back.result(0.3)
        stopping.set_result("")
        assert back.result(TIMEOUT_S) == Returned()


def test_single_sequencer_resumes_where_it_was_stopped(scene):
    env = scene()
    n, _digest = env.freeze()
    assert env.host.back() == Returned()
    assert env.node.runs_as == "single" and env.node.height >= n
    assert env.chain.violations == []


@pytest.mark.parametrize("name", ["node-1", "node-2"])
def test_member_that_left_rejoins_with_its_last_block(scene, name):
    env = scene(name, "single")
    n = env.leave()
    env.host.reach(n, "", NOT_CANCELLED)
    assert env.host.back() == Returned()
    assert env.node.starts[-1] == ("raft", n)
    assert record.begin(env.settings).before == "open"


def test_rebooted_member_rejoins_once_it_has_the_block_after_which_it_left(scene):
    env = scene("node-2", "single", block_time=1000)
    n = env.leave()
    env.node.follows, env.node.height = False, n - 2
    threading.Timer(0.1, lambda: setattr(env.node, "follows", True)).start()
    assert machine(env.settings, env.node).back() == Returned()
    assert env.node.starts[-1] == ("raft", n)


@pytest.fixture
def raft_ports():
    """Open the Raft port of two other members."""
    port = free_port()
    with socket.create_server(("127.0.0.1", port)), socket.create_server(("127.0.0.3", port)):
        yield port


def test_lagging_member_follows_until_in_sync_while_the_others_are_a_quorum(scene, monkeypatch, raft_ports):
    monkeypatch.setattr(host, "CATCH_UP_TIMEOUT_S", 0.0)
    env = scene("node-2", "single", block_time=1000, raft_address=f"127.0.0.2:{raft_ports}")
    n = env.leave()
    env.node.follows, env.node.height = False, n - 2
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        back = pool.submit(env.host.back)
        with pytest.raises(concurrent.futures.TimeoutError):
            back.result(0.3)
        assert mode_of(env.settings) == "follower"
        env.node.follows = True
        assert back.result(TIMEOUT_S) == Returned()
    assert env.node.starts[-1] == ("raft", n)


def test_lagging_member_that_is_needed_rejoins_and_reports_its_lag(scene, monkeypatch):
    monkeypatch.setattr(host, "CATCH_UP_TIMEOUT_S", 0.0)
    env = scene("node-2", "single", block_time=1000)
    n = env.leave()
    env.node.follows, env.node.height = False, n - 2
    assert f"its block store at block {n - 2}, although block {n} was produced" in env.host.back().trouble
    assert env.host.notes == [("behind", {"height": n - 2, "expected": n})]
    assert mode_of(env.settings) == "raft"


@pytest.mark.parametrize(("others", "polls"), [(2, 1), (3, 3)])
def test_lagging_member_of_five_waits_only_if_three_others_are_running(scene, monkeypatch, others, polls):
    monkeypatch.setattr(host, "CATCH_UP_TIMEOUT_S", 0.0)
    monkeypatch.setattr(host.election, "listening", lambda _addresses: others)
    env = scene("node-2", "single", away=2)
    env.node.state = mock.Mock(side_effect=[RpcError("refused", "starting"), {"height": 19}, {"height": 20}])
    message = env.host._await_caught_up(20)
    assert (env.node.state.call_count, "store at block 0," in message) == (polls, others == 2)


def test_abort_does_not_turn_a_follower_into_a_member(scene):
    env = scene("node-2", "single", was="follower")
    files.switch_link(env.settings.current, "follower")
    assert env.host.back() == Returned()
    assert mode_of(env.settings) == "follower"


def test_a_full_disk_does_not_keep_a_member_from_coming_back(scene, monkeypatch):
    env = scene("node-2", "single")
    env.leave()

    def full(*_what):
        raise files.FileError("no space left on device")

    monkeypatch.setattr(record, "write", full)
    assert "no space left" in env.host.back().trouble
    assert env.node.runs_as == "raft"


def test_ports_that_cannot_be_reopened_are_reported_without_failing_the_handover(scene, monkeypatch, capsys):
    env = scene("node-2", intake_ports=(9090,))
    assert env.host.intake.close(NOT_CANCELLED) == IntakeClosed()
    monkeypatch.setattr(intake, "open_intake", mock.Mock(side_effect=files.FileError("no nft")))
    assert env.host.back() == Returned()
    assert "no nft" in capsys.readouterr().err
    assert list(env.host.marks) == ["intake_closed"]
