# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When /leader answers 200."""

from __future__ import annotations

import threading
import time
from types import SimpleNamespace

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.guard_state import (
    CLEARED_TERM,
    LOGGED_HEIGHT,
    PRODUCING_TERM,
    publish_height,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import (
    RaftProbeError,
    RaftTimeoutError,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import RpcError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch import leader
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch.config import WatchConfig

HOUR_NS = 3600 * 10**9


@pytest.fixture
def node(monkeypatch, tmp_path):
    node = SimpleNamespace(term=3, block_ns=0, state=dict, raft_node=lambda: {"is_leader": True})
    node.node_id, node.has_no_leader = "a", False
    monkeypatch.setattr(leader, "has_no_leader", lambda *_arguments, **_timeout: node.has_no_leader)
    node.height, node.poll_height = 100, lambda: node.height
    node.block = lambda _height: {"time_ns": node.block_ns}
    for name in ("NodeClient", "query_member", "check_running"):
        monkeypatch.setattr(leader, name, lambda *_address, **_timeout: node)
    monkeypatch.setattr(leader, "guard_directory", lambda _unit: str(tmp_path))
    monkeypatch.setattr(leader, "_TIMEOUT_S", 60)
    return node


def route(tmp_path, mode, admission=None, **fields):
    if mode:
        (tmp_path / "current").symlink_to(mode)
    return leader.LeaderRoute(WatchConfig("", 0, "", "", switch=str(tmp_path / "current"), **fields), admission)


def test_a_cleared_leader_gets_no_clients_before_its_first_block(node, tmp_path):
    accepts = route(tmp_path, "raft", raft_logs={"cluster": 1}, waits_for_block=True).accepts_clients
    publish_height(str(tmp_path), CLEARED_TERM, 3)
    assert not accepts()
    publish_height(str(tmp_path), PRODUCING_TERM, 3)
    assert accepts()
    node.term = 4
    assert not accepts()


def test_a_new_leader_that_stays_at_its_pending_limit_gets_clients_once_it_is_cleared(node, tmp_path):
    (tmp_path / "current").symlink_to("raft")
    config = WatchConfig("", 0, "", "", switch=str(tmp_path / "current"), raft_logs={"a": 1}, waits_for_block=True)
    accepts = leader.LeaderRoute(config, is_paused=lambda: True).accepts_clients
    assert not accepts()
    publish_height(str(tmp_path), CLEARED_TERM, 3)
    assert accepts()


def test_a_leader_without_a_guard_gets_no_clients_before_its_first_block(node, tmp_path):
    accepts = route(tmp_path, "raft", waits_for_block=True).accepts_clients
    assert not accepts()
    node.height += 1
    assert not accepts(), "this can be the last block of its predecessor"
    node.height += 1
    assert accepts()


@pytest.mark.parametrize("raft_logs", [None, {"cluster": 1}])
def test_a_block_from_the_future_is_not_that_of_the_new_leader(node, tmp_path, raft_logs):
    node.block_ns = time.time_ns() + HOUR_NS
    publish_height(str(tmp_path), CLEARED_TERM, 3)
    accepts = route(tmp_path, "raft", raft_logs=raft_logs, waits_for_block=True).accepts_clients
    assert not accepts() and not accepts()


def test_a_leader_that_catches_up_has_not_produced_those_blocks(node, tmp_path):
    publish_height(str(tmp_path), LOGGED_HEIGHT, 150)
    accepts = route(tmp_path, "raft", raft_logs={"cluster": 1}, waits_for_block=True).accepts_clients
    for node.height in (100, 150):
        assert not accepts()
    node.height = 151
    assert accepts()


def test_a_lazy_leader_gets_no_clients_while_it_waits_for_the_time_of_the_newest_block(node, tmp_path):
    node.block_ns = time.time_ns() + HOUR_NS
    publish_height(str(tmp_path), CLEARED_TERM, 3)
    accepts = route(tmp_path, "raft", raft_logs={"cluster": 1}).accepts_clients
    assert not accepts()
    node.block_ns -= HOUR_NS
    assert accepts()


def test_peered_execution_clients_serve_reads_without_a_block(node, tmp_path, monkeypatch):
    monkeypatch.setattr(leader, "read_proxy", lambda _unit: SimpleNamespace(is_peered=True))
    publish_height(str(tmp_path), CLEARED_TERM, 3)
    assert route(tmp_path, "raft", raft_logs={"cluster": 1}, waits_for_block=True).accepts_clients()


@pytest.mark.parametrize(
    ("waits", "cleared", "producing", "expected"),
    [(False, 3, 2, True), (True, 3, 2, False), (False, 2, 1, False), (False, 3, 3, False)],
)
def test_early_clients_are_those_before_the_first_block(node, tmp_path, waits, cleared, producing, expected):
    publish_height(str(tmp_path), CLEARED_TERM, cleared)
    publish_height(str(tmp_path), PRODUCING_TERM, producing)
    assert leader.has_early_clients(WatchConfig("", 0, "", "", waits_for_block=waits)) is expected


def test_a_lazy_leader_waits_for_its_guard_or_its_first_block(node, tmp_path):
    accepts = route(tmp_path, "raft", raft_logs={"cluster": 1}).accepts_clients
    assert not accepts()
    publish_height(str(tmp_path), CLEARED_TERM, 3)
    assert accepts(), "an idle lazy chain has no block"
    node.term = 5
    assert not accepts()
    node.height += 2
    assert accepts()


@pytest.mark.parametrize(
    ("mode", "is_sequencer_host", "expected"),
    [("", True, True), ("", False, False), ("single", False, True), ("follower", True, False)],
)
def test_a_node_without_raft_is_not_asked_for_its_role(node, tmp_path, mode, is_sequencer_host, expected):
    del node.raft_node
    assert route(tmp_path, mode, is_sequencer_host=is_sequencer_host).accepts_clients() is expected


def test_a_follower_that_has_lost_its_mode_link_is_no_single_sequencer(node, tmp_path):
    node.raft_node = lambda: {"is_leader": False}
    assert not route(tmp_path, "", raft_logs={"cluster": 1}).accepts_clients()


def fail(error):
    def call(*_arguments, **_options):
        raise error

    return call


@pytest.fixture
def slow_leader(node, tmp_path):
    publish_height(str(tmp_path), CLEARED_TERM, 3)
    accepts = route(tmp_path, "raft", raft_logs={"cluster": 1}).accepts_clients
    assert accepts()
    node.raft_node = fail(RpcError("timeout", "slow"))
    assert accepts() and accepts()
    return accepts


@pytest.mark.parametrize(
    "change", [{"term": 4}, {"has_no_leader": True}, {"raft_node": fail(RpcError("refused", "closed"))}]
)
def test_a_slow_leader_keeps_its_clients_only_while_it_leads(node, slow_leader, change):
    before = dict(vars(node))
    vars(node).update(change)
    assert not slow_leader()
    vars(node).update(before)
    assert not slow_leader(), "only an answer of the node brings them back"


def test_a_slow_leader_keeps_its_clients_for_a_bounded_time(slow_leader, monkeypatch):
    monkeypatch.setattr(leader, "SLOW_RPC_GRACE_S", 0)
    assert not slow_leader()


def test_a_frozen_leader_loses_its_clients(slow_leader, monkeypatch):
    monkeypatch.setattr(leader, "check_running", fail(RaftTimeoutError("silent")))
    assert not slow_leader()


@pytest.fixture
def disk(node, tmp_path, monkeypatch):
    """A leader with clients, whose Raft port then waits until ``finish`` is called."""
    publish_height(str(tmp_path), PRODUCING_TERM, 3)
    leader_route = route(tmp_path, "raft", raft_logs={"cluster": 1}, waits_for_block=True)
    assert leader_route.accepts_clients()
    flushed, errors = threading.Semaphore(0), []

    def query(*_address, **_timeout):
        assert flushed.acquire(timeout=60)
        if errors:
            raise errors.pop()
        return SimpleNamespace(**vars(node))

    def finish(*error):
        errors.extend(error)
        flushed.release()
        leader_route._raft._request.exception(60)

    monkeypatch.setattr(leader, "query_member", query)
    monkeypatch.setattr(leader, "has_no_leader", fail(RaftTimeoutError("no answer")))
    monkeypatch.setattr(leader, "_TIMEOUT_S", 0)
    yield SimpleNamespace(accepts=leader_route.accepts_clients, finish=finish)
    flushed.release(10)


def test_a_leader_keeps_its_clients_while_it_waits_for_its_disk(node, disk):
    assert disk.accepts() and disk.accepts()
    disk.finish()
    assert disk.accepts()
    node.raft_node = fail(RpcError("timeout", "slow"))
    assert disk.accepts(), "its RPC is slow too"


def test_a_leader_whose_disk_hangs_loses_its_clients_until_it_responds(disk):
    assert disk.accepts()
    disk.finish(RaftTimeoutError("no answer"))
    assert not disk.accepts() and not disk.accepts()
    disk.finish()
    assert disk.accepts()


def test_a_late_response_still_reveals_a_new_term(node, disk):
    assert disk.accepts()
    node.term = 4
    disk.finish()
    assert not disk.accepts()


def test_a_slow_single_sequencer_keeps_its_clients_until_the_cutover(node, tmp_path):
    accepts = route(tmp_path, "single").accepts_clients
    assert accepts()
    node.state = node.raft_node = fail(RpcError("timeout", "slow"))
    assert accepts()
    (tmp_path / "current").unlink()
    (tmp_path / "current").symlink_to("raft")
    assert not accepts()


def test_a_new_cluster_is_served_before_the_service_knows_its_raft_port(node, tmp_path, monkeypatch):
    monkeypatch.setattr(leader, "query_member", fail(RaftProbeError("closed")))
    monkeypatch.setattr(leader, "guard_directory", lambda _unit: str(tmp_path / "removed"))
    accepts = route(tmp_path, "raft", raft_logs={"cluster": 1}).accepts_clients
    assert accepts() and accepts()
    node.raft_node = fail(RpcError("timeout", "slow"))
    assert not accepts()


def test_a_leader_that_is_being_replaced_gets_no_clients_for_its_late_block(node, tmp_path, fake_clock):
    admission = leader.Admission(fake_clock)
    accepts = route(tmp_path, "raft", admission, raft_logs={"cluster": 1}, waits_for_block=True).accepts_clients
    assert admission.try_transfer(8)
    publish_height(str(tmp_path), PRODUCING_TERM, 3)
    assert not accepts()
    fake_clock.sleep(5)
    assert accepts() and not admission.try_transfer(8)
