# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A health check waits for a silent node, and tests the other members only once: a dead one costs a timeout."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import client_path, status
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy.proxy_probe import LeaderChecks


@pytest.mark.parametrize(
    ("mode", "is_active", "responds_at_s", "read_at_s"),
    [
        ("raft", True, 0, 0),
        ("raft", True, 4, 4),
        ("raft", True, 99, 10),
        ("raft", False, 99, 0),
        ("follower", True, 99, 0),
    ],
    ids=["responding", "failover", "no quorum", "stopped", "full node"],
)
def test_there_is_one_full_reading(monkeypatch, fake_clock, mode, is_active, responds_at_s, read_at_s):
    began, full_readings = fake_clock.monotonic(), []

    def collect(query):
        now = fake_clock.monotonic() - began
        if not query.only_the_node:
            full_readings.append(now)
        return {"height": 7 if now >= responds_at_s else None, "crashes": 0}

    monkeypatch.setattr(status, "collect", collect)
    monkeypatch.setattr(status, "_has_recent_block", lambda _status: True)
    monkeypatch.setattr(status, "_read_unit", lambda _unit, _run: {"mode": mode, "unit_active": is_active})
    status.wait_for_blocks(status.StatusQuery("127.0.0.1:1", "chain", health=True), 0, 10, clock=fake_clock)
    assert full_readings == [read_at_s]


@pytest.mark.parametrize(("leaders", "queries"), [([], 1), (["node-2"], 2)], ids=["no leader", "new leader"])
def test_the_proxy_is_queried_again_only_for_a_new_leader(monkeypatch, leaders, queries):
    asked = []

    def query_proxy(_unit, _proxy):
        asked.append(True)
        return {"error": None, "is_outdated": False, "leaders": leaders if len(asked) > 1 else []}

    monkeypatch.setattr(client_path, "_LEADER_TIMEOUT_S", 0.1)
    monkeypatch.setattr(client_path, "query_proxy", query_proxy)
    monkeypatch.setattr(client_path, "read_leader_checks", lambda _unit, _proxy: LeaderChecks(leaders, []))
    monkeypatch.setattr(client_path.listeners, "list_moved_ports", lambda _proxy: [])
    monkeypatch.setattr(client_path, "are_rules_loaded", lambda _unit, _run: False)
    assert client_path._read_enabled_proxy("chain", SimpleNamespace(rpc_port=None), None)["leaders"] == leaders
    assert len(asked) == queries
