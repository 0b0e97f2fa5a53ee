# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`resume` lets the execution clients reconnect, or it would end `degraded` after a reboot."""

from __future__ import annotations

import pytest

from .runs import role, synced_members
from .stub_modules import run_with_stubs


@pytest.mark.parametrize(
    ("parts", "in_maintenance", "unread", "waits"),
    [
        (["peers"], ["node-1"], [], True),
        (["proxy"], ["node-1"], [], False),
        (["peers"], ["node-1", "node-2"], [], False),
        (["peers"], ["node-1"], ["node-2"], False),
    ],
    ids=["peered", "not peered", "another member in maintenance", "another host is down"],
)
def test_it_waits_only_for_peers_that_can_connect(tmp_path, parts, in_maintenance, unread, waits):
    hosts, answers = synced_members(leader="node-3", evnode_maintenance="node-1", discovery_self={})
    hosts["node-1"]["discovery_chain"]["unread"] = unread
    answers |= {"maintenance": {}, "outage_info": {}, "decide": {"start": [], "rejoin": [], "sentence": ""}}
    resume = role("maintenance", "resume", evnode_client_parts=parts, evnode_in_maintenance=in_maintenance)
    run = run_with_stubs(tmp_path, [resume], hosts, answers)
    assert [call.host for call in run.of("member", "peers_connected")] == (["node-1"] if waits else [])
