# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When the DA monitor asks for a repair."""

from __future__ import annotations

import os
import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.node_memory import NodeMemory
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import da_client
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.http_client import Reply
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._self_repair import (
    access,
    members,
    memory,
    repair_monitor,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._self_repair.backoff import Backoff
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._self_repair.request import (
    FROZEN,
    LOW_MEMORY,
    NOT_PUBLISHING,
)
from tests.unit.plugins.conftest import FakeClock
from tests.unit.plugins.module_utils.self_repair.fake_cluster import CONFIG, CYCLE_S, NAMES, TURN_AT_S, FakeCluster

IS_FROZEN = {"da_included_height": -5}
CANNOT_PUBLISH = {"da_submitted_height": -2, "da_included_height": -2, "da_node_usable": 0}


class Member(FakeCluster):
    """It is also the access probe."""

    def __init__(self, clock: FakeClock) -> None:
        super().__init__(clock)
        self.config, self.address, self.backoff = CONFIG, "http://evnode-poll@da", Backoff()
        self.is_pinned = self.is_pruned = self.has_recovered = self.is_reading = False
        self.lost_history = None
        self.memory, self.started_at = NodeMemory(None, None), 0.0
        self.requests: list[tuple[int, str, str | None]] = []

    @property
    def is_usable(self) -> bool:
        return bool(self.metrics("node-2")["da_node_usable"])

    def poll(self) -> None:
        if self.has_recovered:
            self.changes["node-2"]["da_node_usable"] = 1

    def read_blobs(self, *_arguments: object, timeout: float) -> None:
        if self.is_pruned:
            raise da_client.DaError("below Tail")

    def send(self, _unit: str, _start_height: int, cause: str, successor: str | None) -> None:
        self.requests.append((int(self.clock.now), cause, successor))

    def run(
        self, seconds: float, each_poll: t.Callable[[], object] = lambda: None
    ) -> list[tuple[int, str, str | None]]:
        fake: t.Any = self
        monitor = repair_monitor.RepairMonitor(
            self.config, fake, fake, lambda: da_client.DaSettings(self.address), self.clock
        )
        while self.clock.now < seconds:
            each_poll()
            monitor.poll()
            self.clock.sleep(repair_monitor.POLL_INTERVAL_S)
        return self.requests


@pytest.fixture
def member(monkeypatch: pytest.MonkeyPatch, fake_clock: FakeClock) -> Member:
    fake = Member(fake_clock)
    for name, replacement in {
        "is_member": lambda _unit: True,
        "read_cluster": fake.read,
        "read_backoff": lambda _unit: fake.backoff,
        "has_start_height": lambda _unit: fake.is_pinned,
        "find_start_height": lambda *_arguments: 7,
        "find_lost_history": lambda *_arguments: fake.lost_history,
        "read_blobs": fake.read_blobs,
        "read_uptime_s": lambda _unit: 0,
        "is_reading_gap": lambda *_arguments: fake.is_reading,
        "send_request": fake.send,
    }.items():
        monkeypatch.setattr(repair_monitor, name, replacement)
    monkeypatch.setattr(memory, "read_node_memory", lambda _unit: fake.memory)
    monkeypatch.setattr(memory, "read_uptime_s", lambda _unit: fake_clock.now - fake.started_at)
    return fake


def test_a_healthy_member_asks_for_nothing(member: Member) -> None:
    assert member.run(400) == []


def test_a_frozen_follower_asks_once_in_each_of_its_turns_after_a_minute(member: Member) -> None:
    member.changes["node-2"] = IS_FROZEN
    assert member.run(250) == [(TURN_AT_S + CYCLE_S, FROZEN, None), (TURN_AT_S + 2 * CYCLE_S, FROZEN, None)]


@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        ({"height": None}, "node-3 is down"),
        ({"client_up": 0}, "node-3 is down"),
        ({"height": 1}, "node-3 is not in sync"),
        ({"client_height": 1}, "node-3 is not in sync"),
        ({"raft_index": 1}, "node-3 is not in sync"),
        ({"raft_term": 5}, "an election is in progress"),
        ({"leader": 1}, "an election is in progress"),
        ({"repair_slot_blocks": 5}, "node-3 has another block time"),
    ],
)
def test_no_repair_unless_all_members_are_in_sync(
    member: Member, caplog: pytest.LogCaptureFixture, changes: t.Any, reason: str
) -> None:
    member.changes.update({"node-2": IS_FROZEN, "node-3": changes})
    assert member.run(400) == []
    assert caplog.text.count(reason) == 1


def test_a_member_that_has_just_returned_costs_the_turn(member: Member) -> None:
    member.changes["node-2"] = IS_FROZEN

    def return_before_the_turn() -> None:
        member.changes["node-3"] = {"height": None} if member.clock.now < TURN_AT_S + CYCLE_S - 4 else {}

    assert member.run(250, return_before_the_turn) == [(TURN_AT_S + 2 * CYCLE_S, FROZEN, None)]


@pytest.mark.parametrize(
    ("attribute", "value", "reason"),
    [
        ("address", "http://da", "it does not poll"),
        ("is_pinned", True, "da.start_height is set"),
        ("is_reading", True, "may still be reading"),
        ("is_pruned", True, "below Tail"),
        ("lost_history", "is at DA height 3", "would not help, because its DA node is at DA height 3"),
        ("config", CONFIG._replace(start_files=[("/nonexistent/key", os.R_OK)]), "could not start again"),
        ("backoff", Backoff(7, 0.0, frozen_at=-5), "repair 7 has not helped"),
        ("node_id", "of-a-later-cluster", ""),
    ],
)
def test_no_restart_that_would_not_help(
    member: Member, caplog: pytest.LogCaptureFixture, attribute: str, value: object, reason: str
) -> None:
    member.changes["node-2"] = IS_FROZEN
    setattr(member, attribute, value)
    assert member.run(400) == [] and reason in caplog.text


def test_a_follower_whose_da_node_is_down_is_not_restarted(member: Member) -> None:
    member.changes["node-2"] = {**IS_FROZEN, "da_node_usable": 0}
    assert member.run(400) == []


@pytest.mark.parametrize(("problem", "cause"), [(IS_FROZEN, FROZEN), (CANNOT_PUBLISH, NOT_PUBLISHING)])
@pytest.mark.parametrize("others", [["node-1"], ["node-1", "node-3"]], ids=["one is fit", "none is fit"])
def test_a_leader_hands_over_only_to_a_member_without_its_problem(
    member: Member, problem: t.Any, cause: str, others: list[str]
) -> None:
    member.leader = "node-2"
    member.changes.update(dict.fromkeys(["node-2", *others], problem))
    assert member.run(150) == ([] if "node-3" in others else [(TURN_AT_S + CYCLE_S, cause, "node-3")])


def test_a_leader_that_cannot_publish_to_a_reset_da_node_hands_over(member):
    member.leader, member.changes["node-2"], member.lost_history = "node-2", CANNOT_PUBLISH, "is at DA height 3"
    assert member.run(150) == [(TURN_AT_S + CYCLE_S, NOT_PUBLISHING, "node-1")]


def test_no_election_if_the_shared_da_node_is_back_before_the_leaders_next_probe(member: Member) -> None:
    member.leader, member.has_recovered = "node-2", True
    member.changes["node-2"] = {**CANNOT_PUBLISH}
    assert member.run(400) == []


def test_the_pause_doubles_up_to_an_hour_and_is_reset_after_a_quiet_time() -> None:
    backoff, pauses = Backoff().with_attempt(0), []
    for _attempt in range(8):
        pauses.append(backoff.allowed_at - backoff.at)
        backoff = backoff.with_attempt(backoff.allowed_at + CYCLE_S)
    assert pauses == [60, 120, 240, 480, 960, 1920, 3600, 3600]
    assert backoff.with_attempt(backoff.allowed_at + 1801).attempts == 1


@pytest.mark.parametrize(
    ("result", "heads", "expected"),
    [("ok", [5, 6], 1), ("unchecked", [5, 6], 1), ("ok", [5, 5], 0), ("unfunded", [5, 6], 0)],
    ids=["Celestia", "another DA node", "halted DA layer", "no funds"],
)
def test_a_da_node_is_usable_if_it_has_new_blocks(
    monkeypatch: pytest.MonkeyPatch, tmp_path: t.Any, result: str, heads: list[int], expected: int
) -> None:
    monkeypatch.setattr(access, "runtime_directory", lambda _unit: str(tmp_path))
    monkeypatch.setattr(access, "read_head", lambda _settings: heads.pop(0))
    monkeypatch.setattr(da_client, "probe", lambda _settings: {"result": result, "node": "da", "reason": ""})
    probe = access.AccessProbe("chain", lambda: da_client.DaSettings(""), slot_blocks=10)
    probe.poll()
    probe.poll()
    metrics = access.read_metrics(tmp_path)
    assert (metrics["da_node_usable"], metrics["repair_slot_blocks"]) == (expected, 10)


def test_the_metrics_of_every_member_are_read(monkeypatch: pytest.MonkeyPatch) -> None:
    text = b'# HELP evnode_ha_up 1\nevnode_ha_up 1\nevnode_ha_height{chain_id="a} 3"} 17\nevnode_ha_guard_seconds 1.5\n'
    monkeypatch.setattr(members, "request", lambda *_url, **_limits: Reply(200, text))
    assert members.read_cluster(CONFIG).members == {name: {"up": 1, "height": 17} for name in NAMES}


def test_a_leader_stays_if_the_followers_cannot_reach_each_other(member, caplog):
    member.leader, member.changes["node-2"] = "node-2", CANNOT_PUBLISH
    member.closed = [("node-1", "node-3", 5001, "raft"), ("node-3", "node-1", 5001, "raft")]
    assert member.run(400) == []
    assert "node-1 has no quorum without node-2, because node-1 cannot reach TCP port 5001 of node-3" in caplog.text


@pytest.mark.parametrize(("event", "restarts"), [(None, 3), ("election", 6), ("recovery", 6)])
def test_restarts_that_do_not_help_end_until_something_has_changed(member, caplog, event, restarts):
    def each_poll():
        now = member.clock.now
        member.backoff = Backoff(1, member.requests[-1][0], frozen_at=-5) if member.requests else Backoff()
        member.changes = {name: {"raft_term": 4 + (event == "election" and now > 900)} for name in NAMES}
        if not (event == "recovery" and 600 < now < 1000):
            member.changes["node-2"].update(IS_FROZEN)

    assert len(member.run(2000, each_poll)) == restarts
    assert "3 restarts have not helped" in caplog.text


def test_a_follower_that_each_restart_freezes_at_a_later_block_tries_again_in_ten_turns(member, caplog):
    member.backoff = Backoff(3, -60.0)
    member.changes["node-2"] = {"da_included_height": 1}

    def restart():
        if member.requests and (at := member.requests[-1][0]) > member.backoff.at:
            member.backoff = member.backoff.with_attempt(at, frozen_at=member.metadata("d"))
            member.changes["node-2"] = {"da_included_height": at - 3}

    assert member.run(2000, restart) == [(TURN_AT_S + turn * CYCLE_S, FROZEN, None) for turn in range(1, 11)]
    assert "10 restarts have not helped" in caplog.text


def test_a_leader_that_has_frozen_at_a_later_block_waits_for_the_whole_pause(member, caplog):
    member.leader, member.backoff = "node-2", Backoff(7, 0.0, frozen_at=1)
    member.changes["node-2"] = {"da_included_height": 2}
    assert member.run(400) == [] and "repair 7 has not helped" in caplog.text


UNIT = 16 << 20
"""A capacity of 1000 is a host with 16 GiB."""


def run_with_memory(member, seconds, used_at, capacity_at=lambda _now: 1000):
    """Each request restarts the node. ``used_at`` gets its uptime. Return the requests and the least memory left."""
    left = []

    def each_poll():
        now = member.clock.now
        if member.requests and member.requests[-1][0] > member.started_at:
            member.started_at = member.requests[-1][0]
            member.backoff = member.backoff.with_attempt(now, is_routine=True)
        used = used_at(now - member.started_at)
        left.append(capacity_at(now) - used)
        member.memory = NodeMemory(int(used * UNIT), int(left[-1] * UNIT))

    return member.run(seconds, each_poll), min(left)


@pytest.mark.parametrize("lifetime_s", [720, 3600, 20000])
def test_a_growing_node_is_restarted_in_time_again_and_again(member, lifetime_s):
    rate = 800 / lifetime_s
    requests, left = run_with_memory(member, 6 * lifetime_s, lambda uptime_s: 200 + rate * uptime_s)
    assert {request[1:] for request in requests} == {(LOW_MEMORY, None)}
    assert 6 <= len(requests) <= 14
    assert left / rate >= len(NAMES) * CYCLE_S, "every member could still get a round of its own"


def test_a_large_node_that_does_not_grow_is_left_alone(member, caplog):
    assert run_with_memory(member, 2000, lambda uptime_s: min(10 * uptime_s, 850))[0] == []
    assert caplog.text.count("that would free only 0 MiB") == 1


def test_a_node_of_unknown_age_is_restarted_once_if_that_frees_little(member, caplog):
    member.started_at = -86400
    assert len(run_with_memory(member, 4000, lambda uptime_s: min(10 * uptime_s, 850))[0]) == 1
    assert "It is not restarted" in caplog.text


def test_another_process_that_takes_the_memory_causes_no_restart(member, caplog):
    requests, _left = run_with_memory(
        member, 3000, lambda uptime_s: 200 + uptime_s / 20, lambda now: max(8000 - 5 * now, 360)
    )
    assert requests == [] and "find the process that uses it" in caplog.text


def test_a_jump_with_much_memory_left_causes_no_restart(member):
    assert run_with_memory(member, 2000, lambda uptime_s: 50 if uptime_s < 200 else 480)[0] == []


def test_short_bursts_cause_no_restart(member):
    assert run_with_memory(member, 2000, lambda uptime_s: 900 if uptime_s % 200 > 150 else 300)[0] == []


def test_a_small_host_keeps_room_for_a_burst(member):
    requests, left = run_with_memory(member, 20000, lambda uptime_s: 16 + uptime_s / 100, lambda _now: 128)
    assert requests and left * UNIT > 900 << 20


def test_no_restart_for_memory_while_a_member_is_down(member, caplog):
    member.changes["node-3"] = {"height": None}
    assert run_with_memory(member, 700, lambda uptime_s: 200 + uptime_s)[0] == []
    assert "running out of memory. It has to wait: node-3 is down" in caplog.text


def test_a_frozen_height_that_cannot_be_repaired_does_not_delay_the_restart(member):
    member.changes["node-2"], member.address = IS_FROZEN, "http://da"
    assert [cause for _at, cause, _to in run_with_memory(member, 700, lambda s: 200 + s)[0]] == [LOW_MEMORY]


@pytest.mark.parametrize(
    ("unusable", "successor"),
    [([], "node-3"), (["node-3"], "node-1"), (NAMES, "node-3"), (["node-1", "node-3"], None)],
    ids=["most memory", "can publish", "DA outage", "only the leader can publish"],
)
def test_a_leader_that_is_short_of_memory_hands_over(member, unusable, successor):
    member.leader = "node-2"
    for number, name in enumerate(NAMES):
        member.changes[name] = {"memory_available_bytes": number, "da_node_usable": int(name not in unusable)}
    requests, _left = run_with_memory(member, 700, lambda uptime_s: 200 + uptime_s)
    assert [request[1:] for request in requests] == ([(LOW_MEMORY, successor)] if successor else [])


@pytest.mark.parametrize("started_at", range(-80, 1, 20))
def test_a_node_that_starts_large_can_still_miss_a_turn(member, started_at):
    """As a former leader, in a lab whose followers are killed after ten minutes."""
    member.started_at = started_at
    requests, left = run_with_memory(member, 400, lambda uptime_s: 280 + uptime_s, lambda _now: 720)
    assert requests and left >= CYCLE_S
