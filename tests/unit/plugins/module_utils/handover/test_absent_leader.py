# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The end of a handover holds the clients while an absent member leads without a quorum."""

from __future__ import annotations

import os
import types
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._drain import drain
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover import intake
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover.protocol import Returned
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.http_client import HttpError, Reply
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import RpcError
from tests.unit.plugins.module_utils.handover.fake_cluster import Chain, Node, machine, member

LEADS, FOLLOWS, SILENT = Reply(200, b""), Reply(503, b""), HttpError("timeout", "http://removed", "no answer")
LOGGED = 20
OLD_BLOCK, NEW_BLOCK = {"height": LOGGED}, {"height": LOGGED + 1}


@pytest.fixture
def check(monkeypatch):
    proxy = types.SimpleNamespace(members={"removed": "127.0.0.99"}, address="127.0.0.1", watch_port=1)
    monkeypatch.setattr(drain, "read_proxy", lambda _unit: proxy)
    monkeypatch.setattr(drain, "request", mock.Mock())
    return drain.request


@pytest.fixture
def participant(tmp_path, monkeypatch):
    monkeypatch.setattr(intake, "highest_block", lambda *_where: (LOGGED, None))
    settings = member(tmp_path, "node-2", to="single", intake_ports=(9090,))
    os.makedirs(settings.folder)
    return machine(settings, Node(Chain(block_time=1000), settings))


@pytest.mark.parametrize("replies", [[SILENT], [FOLLOWS], [LEADS, SILENT, LEADS, FOLLOWS]])
def test_silence_holds_the_clients_only_if_the_member_was_seen_to_lead(check, replies):
    check.side_effect = replies
    assert drain.wait_for_step_down("ev-node", []) == []
    assert check.call_count == len(replies)


@pytest.mark.parametrize(
    ("replies", "blocks"),
    [
        ([LEADS] * 3 + [FOLLOWS], [{"height": LOGGED - 5}, OLD_BLOCK]),
        ([LEADS] * 4, [RpcError("refused", "down"), OLD_BLOCK, NEW_BLOCK]),
    ],
    ids=["steps down", "regains its quorum"],
)
def test_an_abort_opens_the_ports_only_after_the_absent_leader(check, participant, monkeypatch, replies, blocks):
    check.side_effect, participant.client.state = replies, mock.Mock(side_effect=blocks)
    participant.client.block = mock.Mock(return_value={"time_ns": 1 << 62})  # from a leader whose clock is ahead
    checks_before_opening = []
    monkeypatch.setattr(
        intake, "open_intake", lambda *_args, **_options: checks_before_opening.append(check.call_count)
    )
    assert participant.back() == Returned()
    assert checks_before_opening == [len(replies)]


def test_a_block_after_the_commit_does_not_clear_the_absent_leader(check, participant, monkeypatch):
    monkeypatch.setattr(drain, "_STEP_DOWN_TIMEOUT_S", 0)
    check.return_value, participant.client.state = LEADS, mock.Mock(return_value=NEW_BLOCK)
    participant.intake.journal = mock.Mock()
    participant.intake.await_step_down(is_aborted=False)
    participant.intake.journal.assert_called_once_with("stale_leaders", {"members": ["removed"]})
