# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A node that keeps running with a closed RPC port is killed, unless it is starting or has restarted."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard import hung_shutdown
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard.hung_shutdown import (
    POLL_INTERVAL_S,
    SHUTDOWN_TIMEOUT_S,
    HungShutdownMonitor,
)

RPC, CLOSES_S = 7331, 20


class Node:
    """Serves its RPC from ``opens_s`` until ``CLOSES_S``; a new process runs from ``restarts_s`` on."""

    def __init__(self, clock, *, opens_s=0.0, closes=True, restarts_s=float("inf")):
        self.clock, self.opens_s, self.closes, self.restarts_s = clock, opens_s, closes, restarts_s
        self.killed_at = []

    def listening(self):
        is_open = self.opens_s <= self.clock.now and not (self.closes and self.clock.now > CLOSES_S)
        return {RPC: {"1"}} if is_open else {5001: {"2"}}

    def find(self):
        return 8 if self.clock.now >= self.restarts_s else 7

    def kill(self):
        self.killed_at.append(self.clock.now)
        return True


@pytest.fixture
def run_monitor(fake_clock, monkeypatch, caplog):
    def call(**given):
        node = Node(fake_clock, **given)
        monkeypatch.setattr(hung_shutdown, "listening_sockets", node.listening)
        monitor = HungShutdownMonitor(RPC, node, fake_clock)
        while fake_clock.now < 400:
            monitor.poll()
            fake_clock.sleep(POLL_INTERVAL_S)
        assert len(caplog.messages) == len(node.killed_at)
        return node.killed_at

    return call


def test_a_node_that_hangs_during_shutdown_is_killed_once(run_monitor):
    (at,) = run_monitor()
    assert CLOSES_S + SHUTDOWN_TIMEOUT_S * 0.7 <= at <= CLOSES_S + SHUTDOWN_TIMEOUT_S + POLL_INTERVAL_S


@pytest.mark.parametrize(
    "given",
    [{"closes": False}, {"opens_s": 390.0, "closes": False}, {"restarts_s": CLOSES_S + 15}],
    ids=["it serves", "it needs minutes to start", "systemd has started it again"],
)
def test_a_node_that_starts_or_exits_by_itself_is_left_alone(run_monitor, given):
    assert run_monitor(**given) == []


def test_a_hung_node_that_cannot_be_killed_raises_an_alert(fake_clock, monkeypatch, caplog):
    node = Node(fake_clock)
    monkeypatch.setattr(hung_shutdown, "listening_sockets", node.listening)
    monkeypatch.setattr(node, "kill", lambda: False)
    monitor = HungShutdownMonitor(RPC, node, fake_clock)
    while fake_clock.now < 400:
        monitor.poll()
        fake_clock.sleep(POLL_INTERVAL_S)
    (message,) = caplog.messages
    assert message.startswith("ALERT")
