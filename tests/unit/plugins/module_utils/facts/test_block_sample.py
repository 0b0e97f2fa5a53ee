# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A stopped member's blocks come from its Raft log and its execution client, without those that may be replaced."""

from __future__ import annotations

import types

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import block_sample
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.history import Fork, History


@pytest.fixture(name="read")
def fixture_read(monkeypatch):
    def read(history=None, mode="raft", errors=()):
        client = types.SimpleNamespace(height=lambda: 10, block=lambda height: {"hash": f"h{height}"})
        replacements = {
            "find_addresses": lambda query: query,
            "read_history": lambda _path: history,
            "read_error_lines": lambda _unit: errors,
            "read_height": lambda *_file: 0,
            "read_start_height": lambda _unit: 70,
            "start_arguments": lambda _unit: [],
            "execution_url": lambda _arguments: "http://127.0.0.1:1",
            "ExecutionClient": lambda *_url, **_options: client,
            "with_account": lambda _account, path, work, **_options: work(path),
        }
        for name, replacement in replacements.items():
            monkeypatch.setattr(block_sample, name, replacement)
        monkeypatch.setattr(block_sample.mode, "current", lambda *_where: mode)
        monkeypatch.setattr(block_sample.seal, "locate_log", lambda *_where: (None, "log"))
        monkeypatch.setattr(block_sample.raft_store, "blocks", lambda _log: [(10, 100), (9, 90), (8, 80)])
        return block_sample.read_sample("chain", [7, 9, 10], [], "lab", "68")

    return read


def test_the_last_block_may_be_uncommitted(read):
    sample = read()
    assert (sample["times"], sample["client_hashes"]) == ({"9": 90}, {"7": "h7", "9": "h9"})
    assert (sample["is_running"], sample["stored"], sample["da_start"], sample["da"]) == (False, 10, 70, [])


def test_a_log_that_does_not_match_the_store_is_not_used(read):
    sample = read(History(1, 10, (Fork(9, "a", "b"),)))
    assert (sample["times"], sample["breaks"]) == ({}, [9])
    sample = read(errors=["Error: invalid state detected - block references do not match local state."])
    assert (sample["times"], sample["is_rejecting"]) == ({}, True)
    assert read(mode="follower")["times"] == {}
