# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When /leader answers 200."""

from __future__ import annotations

import time
from types import SimpleNamespace

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.guard_state import (
    CLEARED_TERM,
    PRODUCING_TERM,
    publish_height,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import RaftProbeError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import RpcError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch import leader
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch.config import WatchConfig


@pytest.fixture
def node(monkeypatch, tmp_path):
    node = SimpleNamespace(term=3, block_ns=0, state=dict, raft_node=lambda: {"is_leader": True})
    node.node_id, node.has_no_leader = "a", False
    monkeypatch.setattr(leader, "has_no_leader", lambda *_arguments, **_timeout: node.has_no_leader)
    node.block = lambda _height: {"time_ns": node.block_ns}
    for name in ("NodeClient", "query_member"):
        monkeypatch.setattr(leader, name, lambda *_address, **_timeout: node)
    monkeypatch.setattr(leader, "guard_directory", lambda _unit: str(tmp_path))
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
    node.block_ns = time.time_ns() + 1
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
    node.block_ns = time.time_ns() + 1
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
    monkeypatch.setattr(leader, "query_member", fail(RaftProbeError("silent")))
    assert not slow_leader()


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
