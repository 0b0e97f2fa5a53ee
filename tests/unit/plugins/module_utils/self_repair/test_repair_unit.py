# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What root does with a request of the DA monitor, which the node's account has written."""

from __future__ import annotations

import contextlib
import json
import os
import types
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import mode
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._records import lock
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._self_repair import (
    backoff,
    repair_unit,
    request,
    turns,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._self_repair.config import MonitorConfig
from tests.unit.plugins.conftest import FakeClock
from tests.unit.plugins.module_utils.self_repair.fake_cluster import CONFIG, CYCLE_S, TURN_AT_S, FakeCluster

RUN = {"run": "a-run", "controller": "elsewhere", "user": "me", "host": "controller"}


class Host(FakeCluster):
    def __init__(self, clock: FakeClock, directory: Path) -> None:
        super().__init__(clock)
        self.lock: t.Any = str(directory / "lock.json")
        self.request_file = directory / "request.json"
        self.steps: list[str] = []
        self.during_drain: t.Callable[[], object] = lambda: None
        self.untested_change: str | None = None
        self.drain_budget_s = 0.0

    def begin_transfer(self, *_arguments: object, has_new_binary: bool) -> Host:
        assert not has_new_binary
        return self

    @contextlib.contextmanager
    def drain(self, _drain: object, *, max_wait_s: float) -> t.Iterator[None]:
        self.drain_budget_s = max_wait_s
        self.steps.append("close")
        self.during_drain()
        try:
            yield
        finally:
            self.steps.append("open")

    def elect_successor(self, successor: str, *, max_wait_s: float, last_check: t.Any, skips_slow_blocks: bool) -> None:
        self.clock.sleep(max_wait_s)
        last_check()
        self.steps.append(f"elect {successor}" + " after a fast block" * skips_slow_blocks)

    def restart(self, _service: str) -> None:
        self.steps.append("restart" if lock.read(self.lock).get("is_repair") else "restart without the lock")

    def handle(self, config: t.Any = CONFIG, **fields: object) -> list[str]:
        asked = {"at": self.clock.now, "start_height": 7, "cause": request.FROZEN, **fields}
        self.request_file.write_text(json.dumps(asked))
        self.steps = []
        repair_unit.handle_request(MonitorConfig("chain", self_repair=config and config._asdict()), self.clock)
        return self.steps


@pytest.fixture
def host(monkeypatch: pytest.MonkeyPatch, fake_clock: FakeClock, tmp_path: Path) -> Host:
    fake = Host(fake_clock, tmp_path)
    fake_clock.now = TURN_AT_S
    monkeypatch.setattr(request, "request_path", lambda _unit: str(fake.request_file))
    monkeypatch.setattr(backoff, "runtime_directory", lambda _kind, _unit: str(tmp_path))
    for name, replacement in {
        "is_member": lambda _unit: True,
        "write_start_height": lambda *_arguments: None,
        "lock_path": lambda _unit: fake.lock,
        "busy": lambda _state: "",
        "find_untested_change": lambda _member: fake.untested_change,
        "NodeClient": lambda _address: fake,
        "read_cluster": fake.read,
        "plan_drain": lambda *_arguments, stops_client: None,
        "Transfer": fake.begin_transfer,
        "systemd": types.SimpleNamespace(reset_failed=lambda _service: None, restart=fake.restart),
    }.items():
        monkeypatch.setattr(repair_unit, name, replacement)
    return fake


def test_a_follower_restarts_under_the_run_lock_and_backs_off(host: Host, caplog: pytest.LogCaptureFixture) -> None:
    restarts, host.changes["node-2"] = [], {"da_included_height": 5}
    for _turn in range(4):
        restarts.append(host.handle())
        host.clock.sleep(CYCLE_S)
    assert restarts == [["restart"], ["restart"], [], ["restart"]]
    assert "Restarting the node, because its DA-included height is frozen (repair 3)." in caplog.text
    assert not os.path.exists(host.lock)


@pytest.mark.parametrize(("successor", "is_repaired"), [(None, [1, 1, 1, 1]), ("node-3", [1, 1, 0, 1])])
def test_only_a_follower_keeps_the_shortest_pause_while_it_freezes_at_later_blocks(host, successor, is_repaired):
    host.leader = "node-2" if successor else "node-1"
    found = []
    for turn in range(4):
        host.clock.now = TURN_AT_S + turn * CYCLE_S
        found.append("restart" in host.handle(successor=successor))
    assert found == is_repaired


def test_a_later_freeze_needs_the_shortest_pause_and_leaves_that_of_other_repairs(host):
    backoff.write_backoff("chain", backoff.Backoff(5, TURN_AT_S - 59.0, frozen_at=1))
    assert host.handle() == []
    host.clock.sleep(CYCLE_S)
    assert host.handle() == ["restart"]
    assert backoff.read_backoff("chain").allowed_at == TURN_AT_S + CYCLE_S + 960


def test_a_leader_drains_and_hands_over_before_its_restart(host: Host) -> None:
    host.leader = "node-2"
    assert host.handle() == [], "a leader is never just restarted"
    assert host.handle(successor="node-3") == ["close", "elect node-3", "restart", "open"]
    assert 0 < host.drain_budget_s < 2 * turns.SLOT_S, "the wait with open ports counts towards the turn"


def test_an_evm_leader_avoids_an_abandoned_block(host: Host) -> None:
    host.leader = "node-2"
    config = CONFIG._replace(profile={**CONFIG.profile, "execution": {"eth_url": "http://127.0.0.1:1"}})
    assert "elect node-3 after a fast block" in host.handle(config, successor="node-3")


@pytest.mark.parametrize("event", ["a member stops", "the turn ends"])
def test_a_leader_checks_again_after_the_drain(host: Host, event: str) -> None:
    host.leader = "node-2"
    stop, wait = (lambda: host.changes["node-1"].update(height=None)), (lambda: host.clock.sleep(20))
    host.during_drain = stop if event == "a member stops" else wait
    assert host.handle(successor="node-3") == ["close", "open"]


@pytest.mark.parametrize(
    "fields",
    [{"at": 0}, {"at": 1e9}, {"at": "x"}, {"cause": None}, {"cause": ["x"]}, {"successor": "node-9"}, {"more": 1}],
)
def test_an_invalid_request_is_ignored(host: Host, fields: t.Any) -> None:
    host.leader = "node-2" if "successor" in fields else "node-1"
    assert host.handle(**fields) == []


@pytest.mark.parametrize("reason", ["off", "turn", "member", "change", "run", "backup", "cluster"])
def test_root_checks_the_conditions_itself(host: Host, reason: str) -> None:
    host.clock.sleep(20 if reason == "turn" else 0)
    host.changes["node-3"] = {"height": None} if reason == "member" else {}
    host.untested_change = "a new binary" if reason == "change" else None
    host.node_id = "of-a-later-cluster" if reason == "cluster" else host.node_id
    if reason == "run":
        Path(host.lock).write_text(json.dumps({**RUN, "connection": "192.0.2.1 1 192.0.2.2 22"}))
    if reason == "backup":
        lock.announce_backup(host.lock, {"run": "a-run"}, 3600)
    assert host.handle(None if reason == "off" else CONFIG) == []


def test_a_backup_ends_with_its_run_or_its_timeout(host: Host) -> None:
    lock.announce_backup(host.lock, {"run": "a-run"}, 3600)
    lock.end_backup(host.lock, "another-run")
    assert host.handle() == []
    lock.end_backup(host.lock, "a-run")
    assert host.handle() == ["restart"]
    lock.announce_backup(host.lock, {"run": "a-run"}, 0)
    host.clock.sleep(CYCLE_S)
    assert host.handle() == ["restart"]


def test_a_run_waits_for_a_repair_even_if_it_may_take_over(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    with contextlib.ExitStack() as repair:
        repair.enter_context(lock.hold_for_repair(host.lock))
        assert not lock.acquire(host.lock, RUN, over=True, clock=host.clock).mine
        monkeypatch.setattr(host.clock, "sleep", lambda _seconds: repair.close())
        assert lock.acquire(host.lock, RUN, clock=host.clock) == (True, {})


def test_the_lock_of_a_killed_repair_is_free(host: Host) -> None:
    Path(host.lock).write_text(json.dumps({"run": "self-repair", "controller": "h boot 1 1", "is_repair": True}))
    assert host.handle() == ["restart"]


@pytest.mark.parametrize(
    ("pending", "state", "is_refused"),
    [
        (["p2p.peers", "raft.election_timeout"], "", False),
        (["p2p.peers", "da.address"], "", True),
        (["p2p.peers"], "edited", True),
        (["p2p.peers"], "new binary", True),
    ],
)
def test_a_restart_applies_only_the_timeouts_of_the_first_leader(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, pending: list[str], state: str, is_refused: bool
) -> None:
    (tmp_path / "chain" / "raft").mkdir(parents=True)
    for name in ("args.env", "evnode.yaml"):
        (tmp_path / "chain" / "raft" / name).touch()
    record = tmp_path / "chain" / "applied-config.json"
    record.write_text(json.dumps({"pending": pending}))
    if state == "edited":
        os.utime(record, (1, 1))
    monkeypatch.setattr(repair_unit.systemd, "read_main_pid", lambda _service: 1)
    monkeypatch.setattr(repair_unit, "is_replaced", lambda _pid: state == "new binary")
    monkeypatch.setattr(mode, "pending_restart", lambda *_arguments: mode.PendingRestart("changed", True))
    member = CONFIG.member._replace(config_dir=str(tmp_path), state_dir=str(tmp_path))
    assert bool(repair_unit.find_untested_change(member)) is is_refused


def test_a_leader_whose_clients_get_no_answer_needs_no_turn_and_records_the_transfer(host):
    host.leader, host.clock.now = "node-2", 0
    assert host.handle(cause=request.UNSERVED, successor="node-3") == [], "the metrics do not confirm it"
    host.changes["node-2"] = {"clients_unanswered_seconds": 60}
    host.closed = [("node-1", "node-3", 9090, "client")]
    assert host.handle(cause=request.UNSERVED, successor="node-3") == []
    assert host.handle(cause=request.UNSERVED, successor="node-1") == ["close", "elect node-1", "restart", "open"]
    assert backoff.read_backoff("chain").transfer_term == 5
    assert host.drain_budget_s == 0


@pytest.mark.parametrize(("seconds", "cause"), [(30, request.FROZEN), (60, request.UNSERVED)])
def test_no_follower_restarts_while_the_leader_may_hand_over_without_a_turn(host, seconds, cause):
    host.changes["node-1"] = {"clients_unanswered_seconds": seconds}
    assert host.handle(cause=cause) == []


@pytest.mark.parametrize(("rounds", "attempts"), [(1, 3), (4, 1)])
def test_the_pause_grows_only_if_restarts_for_memory_come_close_together(host, rounds, attempts):
    for _turn in range(4):
        host.handle(cause=request.LOW_MEMORY)
        host.clock.sleep(rounds * CYCLE_S)
    assert backoff.read_backoff("chain").attempts == attempts


@pytest.mark.parametrize(("pending", "steps"), [(2, ["close", "elect node-3", "restart", "open"]), (50, [])])
def test_a_paused_leader_is_not_restarted_for_memory(host, pending, steps):
    host.leader, host.clock.now = "node-2", TURN_AT_S + CYCLE_S
    host.changes["node-2"] = {"da_submitted_height": TURN_AT_S + CYCLE_S - pending}
    config = CONFIG._replace(profile={**CONFIG.profile, "pending_limit": 50})
    assert host.handle(config, cause=request.LOW_MEMORY, successor="node-3") == steps
