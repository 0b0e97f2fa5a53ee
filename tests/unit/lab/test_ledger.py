# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The fork check passes only if it has compared the blocks of several hosts."""

from __future__ import annotations

from unittest import mock

import pytest

from lab.rpc import RpcError
from lab.settings import from_environment
from lab.testkit import ledger


@pytest.fixture
def check(tmp_path, monkeypatch):
    """Check with one ledger. Stores and logs map a host's number to the time of its block 1; the others fail."""
    blocks = ledger.Ledger(from_environment({"LAB_HOSTS": "3"}, tmp_path))
    monkeypatch.delenv("EVNODE_BINARY", raising=False)
    monkeypatch.setattr(ledger.machine, "is_on", lambda _host: True)
    monkeypatch.setattr(ledger, "raft_log", lambda _lab, host: host.number)

    def find(stores, logs):
        def node(_lab, host):
            height = mock.Mock(side_effect=[1 if host.number in stores else RpcError("refused")])
            return mock.Mock(height=height, block=lambda _height: mock.Mock(time_ns=stores[host.number]))

        def read_log(number):
            if number not in logs:
                raise ledger.raft_store.RaftStoreError("unreadable")
            return [(1, logs[number])]

        monkeypatch.setattr(ledger.chain, "node", node)
        monkeypatch.setattr(ledger.raft_store, "blocks", read_log)
        return blocks.find_second_blocks()

    return find


@pytest.mark.parametrize("readable", [{}, {1: 5}])
def test_it_fails_without_evidence_even_after_an_earlier_pass(check, readable):
    assert check({1: 5, 2: 5}, {}) == []
    assert "needs two sources" in check(readable, readable)[0]


def test_the_logs_of_a_halted_chain_are_evidence(check):
    assert check({}, {1: 5, 2: 5}) == []


def test_two_blocks_are_found(check):
    assert check({1: 5, 2: 6}, {}) == ["two blocks were published at height 1"]
