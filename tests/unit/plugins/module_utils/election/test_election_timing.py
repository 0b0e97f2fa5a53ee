# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An election must not interrupt the leader's next block, also if blocks or checks are slow."""

from __future__ import annotations

import time

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._election import election
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import RaftMember


class Leader:
    """Starts block N at second N, and stores it ``production_s(N)`` later."""

    def __init__(self, clock, production_s):
        self.clock, self.production_s, self.elected_at = clock, production_s, None

    def state(self):
        started = int(self.clock.now)
        return {"height": started - (self.clock.now < started + self.production_s(started))}

    def block(self, height):
        return {"time_ns": height * 10**9}

    def raft_node(self):
        return {"is_leader": self.elected_at is None}

    def query(self, address):
        return RaftMember(address, address, 1, self.state()["height"] + (self.elected_at is not None))

    def trigger(self, _address):
        self.elected_at = self.clock.now


@pytest.fixture
def elect(tmp_path, fake_clock, monkeypatch):
    """Begin a transfer at second 10.95, and return the time of its election."""

    def call(production_s, check_s=0.0, **options):
        fake_clock.now, leader = 10.95, Leader(fake_clock, production_s)
        monkeypatch.setattr(time, "time", fake_clock.monotonic)
        monkeypatch.setattr(election, "query_member", leader.query)
        monkeypatch.setattr(election, "trigger_election", leader.trigger)
        cluster = {"members": [{"name": name, "raft_address": name} for name in ("a", "b")]}
        member = Member({"unit": "ev-node", "block_time_s": 1.0}, cluster, "a", state_dir=str(tmp_path))
        transfer = election.Transfer(member, leader, fake_clock, has_new_binary=False)
        transfer.elect_successor("b", last_check=lambda: fake_clock.sleep(check_s), **options)
        return leader.elected_at

    return call


@pytest.mark.parametrize(("check_s", "expected"), [(0.2, 11.3), (0.8, 12.1), (1.8, 13.1), (3.8, 15.1)])
def test_a_block_from_the_time_of_the_last_check_is_not_taken_for_new(elect, check_s, expected):
    assert elect(lambda _height: 0.1, check_s) == pytest.approx(expected, abs=0.03)


@pytest.mark.parametrize(("slow_s", "check_s", "expected"), [(0.1, 0, 11.1), (0.9, 0, 12.1), (0.45, 0.45, 12.1)])
def test_a_block_that_took_long_is_skipped(elect, slow_s, check_s, expected):
    elected_at = elect(lambda height: slow_s if height == 11 else 0.1, check_s, skips_slow_blocks=True)
    assert elected_at == pytest.approx(expected, abs=0.03)


def test_a_leader_with_only_slow_blocks_is_still_replaced_right_after_one(elect):
    assert elect(lambda _height: 0.6, 0.3, skips_slow_blocks=True) == pytest.approx(14.6, abs=0.03)
