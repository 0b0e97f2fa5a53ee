# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A node whose RPC is closed and whose process goes on is ended; one that starts or ends by itself is not."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard import hung_shutdown
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard.hung_shutdown import HANGING_S, LOOK_S, Halting

RPC, CLOSES_S = 7331, 20


class Node:
    """Serves its RPC from ``opens_s`` until ``CLOSES_S``; another process has its place from ``restarts_s`` on."""

    def __init__(self, clock, *, opens_s=0.0, closes=True, restarts_s=float("inf")):
        self.clock, self.opens_s, self.closes, self.restarts_s = clock, opens_s, closes, restarts_s
        self.ended_at = []

    def listening(self):
        is_open = self.opens_s <= self.clock.now and not (self.closes and self.clock.now > CLOSES_S)
        return {RPC: {"1"}} if is_open else {5001: {"2"}}

    def find(self):
        return 8 if self.clock.now >= self.restarts_s else 7

    def end(self):
        self.ended_at.append(self.clock.now)
        return True


@pytest.fixture
def watch(fake_clock, monkeypatch):
    def call(**given):
        node = Node(fake_clock, **given)
        monkeypatch.setattr(hung_shutdown, "listening_sockets", node.listening)
        watched, said = Halting(RPC, node, fake_clock), []
        while fake_clock.now < 400:
            said.append(watched.look())
            fake_clock.sleep(LOOK_S)
        assert len([sentence for sentence in said if sentence]) == len(node.ended_at)
        return node.ended_at

    return call


def test_a_node_that_hangs_on_its_way_out_is_ended_once(watch):
    (at,) = watch()
    assert CLOSES_S + HANGING_S * 0.7 <= at <= CLOSES_S + HANGING_S + LOOK_S


@pytest.mark.parametrize(
    "given",
    [{"closes": False}, {"opens_s": 390.0, "closes": False}, {"restarts_s": CLOSES_S + 15}],
    ids=["it serves", "it needs minutes to start", "systemd has started it again"],
)
def test_a_node_that_starts_or_ends_by_itself_is_left_alone(watch, given):
    assert watch(**given) == []


def test_a_hung_node_that_cannot_be_killed_raises_an_alert(fake_clock, monkeypatch):
    node = Node(fake_clock)
    monkeypatch.setattr(hung_shutdown, "listening_sockets", node.listening)
    monkeypatch.setattr(node, "end", lambda: False)
    monitor, messages = Halting(RPC, node, fake_clock), []
    while fake_clock.now < 400:
        messages.append(monitor.look())
        fake_clock.sleep(LOOK_S)
    (message,) = filter(None, messages)
    assert message.startswith("ALERT")
