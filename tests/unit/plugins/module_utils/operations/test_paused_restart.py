# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A member can be restarted while the chain is at its pending limit, for example to correct its DA address."""

from __future__ import annotations

import contextlib
from types import SimpleNamespace

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations import backlog, restart


@pytest.mark.parametrize(
    ("limit", "logged", "is_in_sync"), [(50, 70, True), (50, 71, False), (51, 70, False), (0, 70, False)]
)
def test_it_needs_no_new_block_only_during_a_pause(monkeypatch, fake_clock, limit, logged, is_in_sync):
    member = Member({"unit": "ev-node", "pending_limit": limit}, {"members": [{"name": "a", "raft_address": ""}]}, "a")
    node = SimpleNamespace(
        state=lambda: {"height": 70}, poll_height=lambda: 70, metadata=lambda _key: 20, raft_node=dict
    )
    monkeypatch.setattr(restart, "query_member", lambda *_arguments, timeout: SimpleNamespace(last_index=9))
    monkeypatch.setattr(restart, "diagnose", lambda *_arguments: "")
    monkeypatch.setattr(restart.systemd, "restart_count", lambda _unit, run: 0)
    monkeypatch.setattr(backlog.seal, "highest_block", lambda *_arguments: SimpleNamespace(height=logged))
    with contextlib.nullcontext() if is_in_sync else pytest.raises(restart.RestartError, match="did not catch up"):
        assert restart.wait_until_caught_up(member, 9, node, None, fake_clock, timeout=60)[0] == 70
