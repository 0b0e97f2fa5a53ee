# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The Raft index that a member's own is compared with."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import raft_peers
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import RaftMember


@pytest.mark.parametrize("quote", ["", '"'])
def test_the_peers_are_those_of_the_section_raft(tmp_path, quote):
    assert raft_peers.read_peers("chain", str(tmp_path)) == {}
    (tmp_path / "chain/raft").mkdir(parents=True)
    text = f"p2p:\n  peers: x@y:1\nraft:\n  enable: true\n  peers: {quote}a@127.0.0.2:5001,b@[::1]:5001{quote}\n"
    (tmp_path / "chain/raft/evnode.yaml").write_text(text)
    assert raft_peers.read_peers("chain", str(tmp_path)) == {"a": "127.0.0.2:5001", "b": "[::1]:5001"}


@pytest.mark.parametrize(
    ("peers", "expected", "waits"),
    [
        ({"b": (2, 10), "c": (2, 9)}, 10, False),
        ({"b": (2, 11), "c": None}, 11, True),
        ({"b": (2, 10), "deposed": (1, 12)}, 10, False),
        ({"b": (2, 10), "restored c": (5, 99)}, 10, False),
        ({"b": None, "c": None}, None, False),
        ({}, 0, False),
    ],
)
def test_a_member_gets_time_to_receive_the_index_of_the_newest_term(monkeypatch, fake_clock, peers, expected, waits):
    logs = {"a": (2, 10), **peers}
    monkeypatch.setattr(
        raft_peers,
        "find_member",
        lambda name, *_timeout: logs[name] and RaftMember(name.removeprefix("restored "), name, *logs[name]),
    )
    began = fake_clock.monotonic()
    assert raft_peers.wait_for_peer_index("a", {name: name for name in peers}, 3, fake_clock) == expected
    assert fake_clock.monotonic() - began == pytest.approx(3 if waits else 0, abs=0.2)


def test_peers_that_wait_for_their_disks_are_asked_again(monkeypatch, fake_clock):
    def query(name, timeout):
        return RaftMember(name, name, 2, 10) if timeout > 2 else None

    monkeypatch.setattr(raft_peers, "find_member", query)
    assert raft_peers.wait_for_peer_index("a", {"b": "b"}, 3, fake_clock) == 10
