# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An open Raft port refuses a new cluster, and is a warning for an existing one."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations import firewall_states, raft_firewall
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError


def test_an_open_port_fails_only_if_it_must_be_restricted(monkeypatch):
    monkeypatch.setattr(raft_firewall, "peers_of", lambda *_arguments: (None, []))
    monkeypatch.setattr(raft_firewall, "is_member", lambda _port: True)
    monkeypatch.setattr(raft_firewall, "close_port", lambda *_arguments, **_options: ([], "the port is open"))
    member = Member({"unit": "chain"}, {}, "node-1")
    assert firewall_states.close_raft_port(member, False, addresses={}, must_restrict=False).warnings == [
        "the port is open"
    ]
    with pytest.raises(HaError, match="the port is open"):
        firewall_states.close_raft_port(member, False, addresses={}, must_restrict=True)
