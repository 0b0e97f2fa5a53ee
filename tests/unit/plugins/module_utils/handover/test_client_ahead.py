# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A handover leaves no reth with a block above its node's last one, and removes no committed block."""

from __future__ import annotations

import json
import os
import subprocess
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover import (
    client_ahead,
    host,
    launch,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover.protocol import (
    Committed,
    Reached,
    Returned,
    Started,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.execution import ExecutionError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from tests.unit.plugins.module_utils.handover.fake_cluster import mode_of
from tests.unit.plugins.module_utils.handover.test_host import NOT_CANCELLED, Scene, reason

N = 20


class Client:
    """An execution client with one block above N. ``unwound`` has what its node ran as at each unwind."""

    def __init__(self):
        self.head, self.name, self.is_empty, self.error, self.version_text = N + 1, "abandoned", False, None, "reth/v2"
        self.node, self.unwound, self.unserved = None, [], None

    def block(self, height):
        height = height or self.head
        return {"height": height, "hash": f"e{height}" if height <= N else self.name}

    def state_root(self, height):
        return "root" if self.is_empty else f"root{height}"

    def version(self):
        return self.version_text

    def list_transactions(self, height):
        return [f"0x{height}"]

    def raw_transaction(self, transaction_hash):
        assert not self.unwound
        if transaction_hash == self.unserved:
            raise ExecutionError("it has no such transaction")
        return f"{transaction_hash}ff"

    def prepare(self, _unit, _client, height, _run):
        def apply():
            self.unwound.append(self.node.runs_as)
            if self.error:
                raise HaError(self.error)
            self.head = height - 1

        return mock.Mock(apply=apply)


@pytest.fixture
def client(monkeypatch):
    fake = Client()
    for module in (host, client_ahead):
        monkeypatch.setattr(module, "ExecutionClient", lambda _url, **_limits: fake)
    monkeypatch.setattr(client_ahead, "Unwind", fake.prepare)
    monkeypatch.setattr(client_ahead, "systemd", mock.Mock())
    return fake


@pytest.fixture
def agree(tmp_path, client):
    """Run a rollback up to the agreement on block N."""

    def run(name="node-1", **changes):
        settings = {"execution_rpc": "http://127.0.0.1:8545", "reth_unit": "reth", **changes}
        env = Scene(tmp_path, name, "single", block_time=1000, **settings)
        client.node = env.node
        assert env.leave() == N and isinstance(env.host.reach(N, "", NOT_CANCELLED), Reached)
        return env

    return run


def test_the_target_is_unwound_before_the_commit_and_never_after_it(agree, client):
    env = agree(is_planned=True)
    assert env.host.commit(N, "h20") == Committed()
    assert (client.head, client.unwound, env.host.client_ahead.result) == (N, [""], {"height": N + 1, "error": None})
    client.head = N + 1  # the sequencer's own block, and a handover process that was restarted
    assert env.host.start(N, "h20") == Started() and client.head == N + 1


@pytest.mark.parametrize("is_planned", [True, False])
@pytest.mark.parametrize("changes", [{}, {"reth_unit": ""}], ids=["the command fails", "no unit"])
def test_a_failure_aborts_only_a_planned_rollback(agree, client, is_planned, changes):
    client.error = "reth panicked"
    env = agree(is_planned=is_planned, **changes)
    assert ("abandoned block 21" in reason(env.host.commit(N, "h20"))) is is_planned
    assert mode_of(env.settings) == ("follower" if is_planned else "single") and env.host.client_ahead.result["error"]


@pytest.mark.parametrize(
    ("state", "changes", "is_unwound"),
    [
        ({"head": N}, {}, False),
        ({"is_empty": True}, {}, False),
        ({"is_empty": True}, {"reth_builds_on_ancestor": False}, True),
        ({"version_text": "Geth/v1.17"}, {"reth_unit": ""}, False),
    ],
    ids=str,
)
def test_a_client_that_can_continue_is_left_running(agree, client, state, changes, is_unwound):
    vars(client).update(state)
    assert agree(is_planned=True, **changes).host.commit(N, "h20") == Committed()
    assert bool(client.unwound) is is_unwound


@pytest.mark.parametrize("trust", [False, True])
@pytest.mark.parametrize(("name", "unwound"), [("abandoned", [""]), ("of the sequencer", [])])
def test_a_full_node_is_unwound_after_the_commit_unless_it_has_moved_on(agree, client, trust, name, unwound):
    env = agree("node-2", trust=trust)
    assert not client.unwound
    client.name = name
    assert env.host.start(N, "h20") == Started()
    assert (client.unwound, env.node.runs_as) == (unwound, "follower")


@pytest.mark.parametrize(("stored", "unwound"), [(N, [""]), (N + 1, [])], ids=["abandoned", "committed"])
def test_a_forced_rollback_waits_for_the_height_of_a_full_node_that_is_starting(
    agree, client, monkeypatch, stored, unwound
):
    heights = iter([None, None])
    monkeypatch.setattr(host.Machine, "_height", lambda _machine: next(heights, stored))
    monkeypatch.setattr(host.Machine, "head", lambda _machine: N)
    assert agree("node-2", trust=True).host.start(N, "h20") == Started()
    assert client.unwound == unwound


def test_an_aborted_cutover_unwinds_the_sequencers_client_before_it_resumes(tmp_path, client):
    env = Scene(tmp_path, execution_rpc="http://127.0.0.1:8545", reth_unit="reth")
    n, digest = env.freeze()
    client.node, client.head = env.node, n + 1
    assert f"at block {n + 1}" in reason(env.host.reach(n, digest, NOT_CANCELLED))
    assert env.host.back() == Returned()
    assert (client.head, client.unwound, env.node.runs_as) == (n, [""], "single")


@pytest.mark.parametrize("was_stopped", [True, False])
def test_systemd_starts_a_client_that_a_dead_handover_has_stopped(tmp_path, was_stopped):
    settings = Scene(tmp_path, to="single", reth_unit="reth").settings
    if was_stopped:
        os.close(os.open(settings.client_stopped, os.O_CREAT))
    script = f'systemctl() {{ echo "$@"; }}\n{launch.restore_script(settings)}'
    started = subprocess.run(["sh", "-c", script], capture_output=True, text=True, check=True).stdout.split()
    assert [word for word in started if word.endswith(".service")] == ["reth.service"] * was_stopped + [
        settings.service
    ]


@pytest.mark.parametrize(("unserved", "heights"), [(None, [21, 22, 23]), ("0x23", [21, 22])])
def test_a_forced_rollback_saves_the_transactions_of_all_blocks_that_it_removes(agree, client, unserved, heights):
    client.head, client.unserved = N + 3, unserved
    env = agree(trust=True)
    assert env.host.commit(N, "h20") == Committed() and client.head == N
    result = env.host.client_ahead.result
    assert (result["height"], result["last_height"], "save_error" in result) == (N + 1, N + 3, bool(unserved))
    saved = list(map(json.loads, Path(result["saved_to"]).read_text(encoding="utf-8").splitlines()))
    assert saved == [{"height": height, "hash": f"0x{height}", "raw": f"0x{height}ff"} for height in heights]


@pytest.mark.parametrize("name", ["node-1", "node-2"])
def test_no_other_rollback_removes_more_than_one_block(tmp_path, client, name):
    """Only the newest block can be an abandoned one. The one below it was committed."""
    env = Scene(tmp_path, name, "single", block_time=1000, execution_rpc="http://127.0.0.1:8545", reth_unit="reth")
    client.node, client.head = env.node, N + 2
    assert env.leave() == N
    assert "blocks 21 to 22" in reason(env.host.reach(N, "", NOT_CANCELLED))
    assert env.host.back() == Returned()
    assert (client.unwound, env.node.runs_as, env.host.client_ahead.result["last_height"]) == ([], "raft", N + 2)


def test_an_aborted_cutover_does_not_unwind_beside_a_sequencer_that_may_still_run(tmp_path, client, monkeypatch):
    env = Scene(tmp_path, execution_rpc="http://127.0.0.1:8545", reth_unit="reth")
    n, digest = env.freeze()
    client.node, client.head = env.node, n + 1
    env.host.reach(n, digest, NOT_CANCELLED)
    monkeypatch.setattr(env.host.freezer, "verify_stop", lambda: "it did not stop")
    env.host.back()
    assert not client.unwound


def test_the_client_is_stopped_for_the_unwind_and_marked_meanwhile(agree, client):
    env, steps = agree(is_planned=True), []

    def record(verb):
        return lambda *_args, **_options: steps.append((verb, os.path.exists(env.settings.client_stopped), client.head))

    client_ahead.systemd.stop.side_effect, client_ahead.systemd.start.side_effect = record("stop"), record("start")
    assert env.host.commit(N, "h20") == Committed()
    assert steps == [("stop", True, N + 1), ("start", True, N)]
    assert not os.path.exists(env.settings.client_stopped)


@pytest.mark.parametrize("is_rejected", [True, False])
def test_a_replaced_block_is_removed_only_if_the_node_has_rejected_it(
    tmp_path,
    client,
    monkeypatch,
    is_rejected,
):
    """The node stays at N - 1 until its first restart, and its client has a block N."""
    env = Scene(tmp_path, "node-2", "single", block_time=1000, execution_rpc="http://127.0.0.1:8545", reth_unit="reth")
    client.node, client.head = env.node, N
    assert env.leave() == N
    start = mock.Mock(wraps=env.host.start_node)
    monkeypatch.setattr(env.host, "start_node", start)
    monkeypatch.setattr(env.host.client, "state", lambda: {"height": N if start.called else N - 1})
    monkeypatch.setattr(host.RefetchTimer, "is_due", lambda *_arguments: True)
    monkeypatch.setattr(host, "is_head_rejected", lambda *_arguments: is_rejected)
    assert isinstance(env.host.reach(N, "", NOT_CANCELLED), Reached)
    assert client.unwound == ([""] if is_rejected else [])
