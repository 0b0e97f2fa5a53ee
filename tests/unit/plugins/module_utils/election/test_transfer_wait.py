# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A transfer closes the client ports only shortly before a gap between DA submissions. All times are simulated."""

from __future__ import annotations

import itertools
import math
import time
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._drain import drain
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._election import election
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import RaftMember
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import RpcError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from tests.unit.plugins.conftest import FakeClock

START_S, SCRAPE_S = 100.4, 1.0


class Leader:
    """Produces block N at N block times, with transactions until a scrape interval after its ports are closed.

    It submits headers and data every 1.25 DA block times, each in its own phase. Without a phase it submits nothing.
    """

    def __init__(self, clock: FakeClock, block_s: float, da_s: float, phases: t.Sequence[float] | None) -> None:
        self.clock, self.block_s, self.da_s, self.phases = clock, block_s, da_s, phases
        self.closed_at = self.elected_at = math.inf
        self.closing_s = 0.1

    def height(self, at: float) -> int:
        if at > self.elected_at:
            return max(self.height(self.elected_at), math.floor(at / self.block_s) - 1)
        return math.floor(at / self.block_s)

    def state(self) -> dict[str, int]:
        return {"height": self.height(self.clock.now)}

    def block(self, height: int) -> dict[str, t.Any]:
        is_late = self.elected_at < math.inf and height > self.height(self.elected_at)
        has_transactions = (height - 1) * self.block_s < self.closed_at + SCRAPE_S
        return {"time_ns": (height + is_late) * self.block_s * 1e9, "txs": [b"tx"] * has_transactions}

    def last_tick(self, part: int, at: float) -> float:
        return at - (at - self.phases[part] * self.da_s) % (1.25 * self.da_s) if self.phases else 0.0

    def metadata(self, key: str) -> int:
        submitted = self.height(self.last_tick("data" in key, self.clock.now))
        if "data" in key and not self.block(submitted + 1)["txs"]:
            return self.height(self.clock.now)
        return submitted

    def quiet_s(self) -> float:
        """Return the time from the last submission to the election."""
        data_at = self.last_tick(1, self.elected_at)
        while not self.block(self.height(data_at - 1.25 * self.da_s) + 1)["txs"]:
            data_at -= 1.25 * self.da_s
        return self.elected_at - max(self.last_tick(0, self.elected_at), data_at)

    def raft_node(self) -> dict[str, bool]:
        return {"is_leader": self.elected_at == math.inf}

    def query(self, address: str) -> RaftMember:
        return RaftMember(address, address, 1, self.height(self.clock.now) + (self.elected_at < math.inf))

    def close(self, *_arguments: object) -> None:
        self.clock.sleep(self.closing_s)
        self.closed_at = self.clock.now

    def trigger(self, _address: str) -> None:
        self.elected_at = self.clock.now

    @property
    def held_s(self) -> float:
        return self.elected_at - self.closed_at


class Run(t.Protocol):
    def __call__(self, leader: Leader, **options: t.Any) -> election.Transfer: ...


@pytest.fixture
def run(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Run:
    monkeypatch.setattr(drain.systemd, "run_after", lambda *_arguments, run: None)
    monkeypatch.setattr(drain, "end_drain", lambda *_arguments: None)

    def call(leader: Leader, **options: t.Any) -> election.Transfer:
        leader.clock.now = START_S
        monkeypatch.setattr(time, "time", leader.clock.monotonic)
        monkeypatch.setattr(drain, "close_client_ports", leader.close)
        monkeypatch.setattr(election, "query_member", leader.query)
        monkeypatch.setattr(election, "trigger_election", leader.trigger)
        profile: t.Any = {"unit": "chain", "block_time_s": leader.block_s, "da_block_time_s": leader.da_s}
        profile["pending_limit"] = options.get("pending_limit", 0)
        cluster = {"members": [{"name": name, "raft_address": name} for name in "ab"]}
        places: t.Any = {"state_dir": str(tmp_path)}
        member = Member(profile, cluster, "a", **places)
        transfer = election.Transfer(
            member, t.cast("t.Any", leader), leader.clock, has_new_binary=bool(options.get("program_sha256"))
        )
        planned = drain.Drain("chain", options.get("ports", [9090]), "", "", SCRAPE_S, 15)
        with transfer.drain(planned, max_wait_s=options.get("max_wait_s", math.inf)):
            if options.get("has_successor", True):
                transfer.elect_successor("b")
            else:
                transfer.wait_for_window()
                leader.trigger("")
        return transfer

    return call


PHASES = [(headers, headers + 0.25 * ticks) for headers, ticks in itertools.product([0.09, 0.92], range(5))]


@pytest.mark.parametrize("phases", PHASES)
@pytest.mark.parametrize("block_s", [0.25, 0.5, 1.0])
@pytest.mark.parametrize("options", [{}, {"program_sha256": "new"}, {"has_successor": False}], ids=str)
def test_the_ports_stay_open_until_shortly_before_the_window(
    run: Run, fake_clock: FakeClock, block_s: float, phases: t.Sequence[float], options: dict[str, t.Any]
) -> None:
    leader = Leader(fake_clock, block_s, 1.0, phases)
    run(leader, **options)
    assert leader.quiet_s() >= 1.0
    assert not leader.block(leader.height(leader.elected_at) + 1)["txs"], "the drain is complete"
    assert leader.held_s < SCRAPE_S + 3.5


@pytest.mark.parametrize("data_phase", [0.09, 0.34, 1.09])
def test_slow_submissions_hold_clients_for_little_more_than_one_poll(
    run: Run, fake_clock: FakeClock, data_phase: float
) -> None:
    leader = Leader(fake_clock, 1.0, 6.0, (0.34, data_phase))
    run(leader)
    assert leader.held_s <= SCRAPE_S + 2 + 8
    assert leader.quiet_s() >= 6.0 or data_phase == 1.09, "that window is further away than the timeout"


@pytest.mark.parametrize("phases", PHASES)
def test_slow_closing_does_not_miss_the_window_of_headers(
    run: Run, fake_clock: FakeClock, phases: t.Sequence[float]
) -> None:
    on_time, late = Leader(fake_clock, 1.0, 1.0, phases), Leader(fake_clock, 1.0, 1.0, phases)
    late.closing_s = 0.6
    for leader in (on_time, late):
        leader.block = lambda _height: {"txs": []}  # type: ignore[assignment,method-assign]
        run(leader)
    assert late.elected_at == pytest.approx(on_time.elected_at, abs=0.1)


@pytest.mark.parametrize("phase", [-0.02, -0.004, 0.001, 0.004, 0.02])
@pytest.mark.parametrize("ticks", range(5))
def test_a_submission_that_coincides_with_a_block_does_not_cost_a_cycle(
    run: Run, fake_clock: FakeClock, phase: float, ticks: int
) -> None:
    leader = Leader(fake_clock, 1.0, 1.0, [phase + 0.25 * ticks] * 2)
    read = leader.metadata

    def read_slowly(key: str) -> int:
        fake_clock.sleep(0.007)
        return read(key)

    leader.metadata = read_slowly  # type: ignore[method-assign]
    run(leader)
    assert leader.held_s < SCRAPE_S + 4.5
    # The successor learns of no submission after the last block, and repeats it.
    assert leader.elected_at - leader.last_tick(0, math.floor(leader.elected_at)) >= 1.0


def test_slow_blocks_are_drained_right_before_one(run: Run, fake_clock: FakeClock) -> None:
    leader = Leader(fake_clock, 5.0, 6.0, (0.1, 0.1))
    run(leader)
    assert leader.held_s < SCRAPE_S + 5.5


def test_a_leader_that_submits_nothing_is_not_waited_for(run: Run, fake_clock: FakeClock) -> None:
    leader = Leader(fake_clock, 1.0, 1.0, None)
    run(leader)
    assert leader.closed_at < START_S + 3 and leader.held_s < SCRAPE_S + 1.5


def test_unreadable_submissions_do_not_stop_a_transfer(run: Run, fake_clock: FakeClock) -> None:
    def fail(key: str) -> int:
        raise RpcError("timeout", key)

    leader = Leader(fake_clock, 1.0, 1.0, (0.1, 0.1))
    leader.metadata = fail  # type: ignore[method-assign]
    run(leader)
    assert leader.held_s < SCRAPE_S + 1.5


@pytest.mark.parametrize("phases", PHASES[:5])
@pytest.mark.parametrize(("max_wait_s", "open_s"), [(0, 0), (11, 0), (14, 2.75)])
def test_a_limit_shortens_the_wait_with_open_ports_and_not_that_for_the_window(
    run: Run, fake_clock: FakeClock, phases: t.Sequence[float], max_wait_s: float, open_s: float
) -> None:
    leader = Leader(fake_clock, 1.0, 1.0, phases)
    run(leader, max_wait_s=max_wait_s)
    assert leader.closed_at <= START_S + open_s + leader.closing_s + 0.01
    assert leader.quiet_s() >= 1.0


@pytest.mark.parametrize("is_held", [True, False])
def test_held_clients_wait_for_the_new_leader_and_refused_ones_for_this_member(
    run: Run, fake_clock: FakeClock, monkeypatch: pytest.MonkeyPatch, is_held: bool
) -> None:
    monkeypatch.setattr(election, "read_proxy", lambda _unit: object() if is_held else None)
    leader = Leader(fake_clock, 1.0, 1.0, (0.1, 0.1))
    transfer = run(leader)
    fake_clock.sleep(10)
    wait_s = leader.closing_s + leader.held_s + (2 if is_held else 10)
    assert transfer.measure() == {"downtime_s": 2, "client_wait_s": pytest.approx(wait_s, abs=0.1), "is_held": is_held}


def test_clients_that_are_not_drained_do_not_wait(run: Run, fake_clock: FakeClock) -> None:
    transfer = run(Leader(fake_clock, 1.0, 1.0, (0.1, 0.1)), ports=[])
    fake_clock.sleep(10)
    assert transfer.measure() == {"downtime_s": 2, "client_wait_s": 0, "is_held": False}


class LimitedLeader(Leader):
    """Submits nothing, and produces no block beyond its pending limit."""

    def __init__(self, clock: FakeClock, limit: int) -> None:
        super().__init__(clock, 1.0, 1.0, None)
        self.limit = limit

    def height(self, at: float) -> int:
        return min(super().height(at), self.limit)

    def poll_height(self) -> int:
        return self.height(self.clock.now)


def test_a_leader_that_reaches_its_pending_limit_during_the_transfer_stays(run: Run, fake_clock: FakeClock) -> None:
    leader = LimitedLeader(fake_clock, int(START_S) + 2)
    with pytest.raises(HaError, match="could not be drained, and still leads"):
        run(leader, pending_limit=leader.limit)
    assert leader.elected_at == math.inf


def test_the_transfer_warns_of_a_backlog_that_is_left(
    run: Run, fake_clock: FakeClock, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(drain, "Backlog", lambda *_arguments: mock.Mock(count=7, poll=lambda: False))
    (warning,) = run(Leader(fake_clock, 1.0, 1.0, PHASES[0])).warnings
    assert "At least 7 pending transactions" in warning


def test_the_transfer_of_a_paused_leader_warns_of_its_queue(run: Run, fake_clock: FakeClock) -> None:
    (warning,) = run(LimitedLeader(fake_clock, 50), pending_limit=50).warnings
    assert "included when it leads again" in warning
