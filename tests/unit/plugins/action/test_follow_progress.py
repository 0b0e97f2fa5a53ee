# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The action waits for the chain tip, reports progress periodically, and times out with the last state seen."""

from __future__ import annotations

import re
import types
import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.action import follow_progress
from ansible_collections.evnode.sequencer_ha.plugins.action.follow_progress import PollResult, SyncProgress, parse_poll
from tests.unit.plugins.conftest import FakeClock


class Bench:
    """The action, with a follower that returns scripted responses and then repeats the last one."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch, heights: list[int | None], *, check_mode: bool = False) -> None:
        self.clock = FakeClock()
        self.lines: list[str] = []
        self.asked: list[dict[str, t.Any]] = []
        self._heights = heights
        self.action = follow_progress.ActionModule.__new__(follow_progress.ActionModule)
        self.action._clock = self.clock
        self.action._task = types.SimpleNamespace(check_mode=check_mode)
        self.action._display = types.SimpleNamespace(display=self.lines.append)
        monkeypatch.setattr(follow_progress.ActionBase, "run", lambda *_a, **_m: {})
        monkeypatch.setattr(self.action, "_execute_module", self.answer)

    def answer(self, **call: t.Any) -> dict[str, t.Any]:
        self.asked.append(call)
        self.clock.now += 0.3
        height = self._heights.pop(0) if len(self._heights) > 1 else self._heights[0]
        headers = {"100": {"hash": "h100"}} if (height or 0) >= 100 else {}
        return {"status": {"height": height, "p2p_head": None, "headers": headers, "reasons": {"height": "refused"}}}

    def run(self, **args: t.Any) -> dict[str, t.Any]:
        wanted = {"unit": "ev-node", "target_height": 100, "target_hash": "", "timeout": 60, **args}
        self.action.validate_argument_spec = lambda argument_spec: (None, wanted)
        return dict(self.action.run(task_vars={"inventory_hostname": "node-3"}))


def test_waits_for_the_tip_and_returns_the_figures(monkeypatch: pytest.MonkeyPatch) -> None:
    bench = Bench(monkeypatch, [None, 10, 60, 98])
    assert bench.run() == {"changed": False, "height": 98, "target": 100, "seconds": pytest.approx(7.2)}
    assert bench.lines == []
    assert bench.asked[0]["module_name"] == "evnode.sequencer_ha.node_status_info"
    assert bench.asked[0]["module_args"]["ask_raft"] is False


def test_check_mode_polls_once(monkeypatch: pytest.MonkeyPatch) -> None:
    bench = Bench(monkeypatch, [None], check_mode=True)
    assert bench.run()["height"] is None
    assert len(bench.asked) == 1


def test_long_sync_reports_progress(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(follow_progress, "_MAX_INTERVAL", 2.0)  # this node advances with each poll
    bench = Bench(monkeypatch, [*range(0, 90, 3), 100])
    bench.run(timeout=600)
    assert bench.lines == [
        "node-3: 39/100 (39 %), 1.3 blocks/s, 47 s left",
        "node-3: 81/100 (81 %), 1.3 blocks/s, 15 s left",
    ]


def test_stalled_or_slow_follower_is_an_error(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    bench = Bench(monkeypatch, [10])
    result = bench.run(timeout=3600)
    assert result["failed"]
    assert re.match(r"node-3 has received no new block for 30\d s: height 10 of 100\. Check", result["msg"])
    assert result["height"] == 10
    bench = Bench(monkeypatch, list(range(1, 90)))
    result = bench.run()
    assert result["failed"]
    assert re.search(r"within 2 blocks of the chain tip in 60 s: height \d+ of 100", result["msg"])
    assert bench.clock.now < 62


def test_without_a_timeout_it_waits_while_the_follower_catches_up(monkeypatch: pytest.MonkeyPatch) -> None:
    bench = Bench(monkeypatch, list(range(1, 10_001)))
    result = bench.run(timeout=0, target_height=10_000)
    assert "failed" not in result and result["seconds"] > 20_000


def test_waits_for_the_target_block_and_compares_its_hash(monkeypatch: pytest.MonkeyPatch) -> None:
    assert Bench(monkeypatch, [98, 99, 100]).run(target_hash="h100")["height"] == 100
    refused = Bench(monkeypatch, [98, 100]).run(target_hash="x100")
    assert refused["failed"] and "is on a fork: its block 100 has hash h100 instead of" in refused["msg"]


def follow(**more: t.Any) -> SyncProgress:
    return SyncProgress("node-3", **{"target": 5000, "now": 0.0, **more})


@pytest.mark.parametrize(("height", "time_left"), [(140, "2430 s left"), (120, "time left unknown")])
def test_the_time_left_allows_for_the_growth_of_the_chain(height, time_left):
    progress = follow()
    progress.record_poll(PollResult(100, 5000), 0.0)
    progress.record_poll(PollResult(height, 5020), 10.0)
    assert progress.record_poll(PollResult(2 * height - 100, 5040), 20.0).endswith(time_left)


def test_progress_line_has_height_rate_and_time_left() -> None:
    progress = follow()
    assert progress.record_poll(PollResult(400, None), 0.0) == "node-3: 400/5000 (8 %)"
    assert progress.record_poll(PollResult(1200, None), 1.0) == "node-3: 1200/5000 (24 %), 800 blocks/s, 5 s left"
    progress = follow()
    progress.record_poll(PollResult(10, None), 0.0)
    assert progress.record_poll(PollResult(15, None), 10.0) == "node-3: 15/5000 (0 %), 0.5 blocks/s, 9970 s left"
    progress.record_poll(PollResult(15, None), 41.0)
    assert progress.record_poll(PollResult(15, None), 50.0) == "node-3: 15/5000 (0 %), 0.0 blocks/s, time left unknown"


def test_target_follows_the_latest_header_and_never_decreases() -> None:
    progress = follow()
    for height, newest, reached in ((4997, None, False), (4998, None, True), (5000, 5400, False), (5399, 300, True)):
        progress.record_poll(PollResult(height, newest), 0.0)
        assert progress.is_at_tip is reached, "a lag of two blocks counts as being there"
    assert progress.target == 5400


def test_rate_is_averaged_over_the_last_30_seconds() -> None:
    progress = follow(target=100_000)
    progress.record_poll(PollResult(0, None), 0.0)
    for second in range(1, 61):
        progress.record_poll(
            PollResult(second * 100 if second <= 30 else 3000 + (second - 30) * 10, None), float(second)
        )
    assert progress.rate() == pytest.approx(10)


def test_follower_without_new_blocks_times_out() -> None:
    progress = follow()
    assert (
        progress.record_poll(PollResult(None, None, "connection refused"), 1.0)
        == "node-3: no answer yet (connection refused)"
    )
    assert progress.stuck(299.0) is None
    assert (
        progress.stuck(301.0) == "node-3 has received no new block for 301 s: it does not respond (connection refused)"
    )
    progress.record_poll(PollResult(1, None), 50.0)  # every new block restarts the timeout
    assert progress.stuck(349.0) is None
    progress.record_poll(PollResult(1, None), 349.0)
    assert progress.stuck(351.0) == "node-3 has received no new block for 301 s: height 1 of 5000"


def test_follower_is_waited_for_while_it_gains_on_the_chain() -> None:
    progress, height = follow(target=10), 0
    progress.record_poll(PollResult(0, None), 0.0)
    for second in range(0, 200_000, 60):
        height += 120
        progress.record_poll(PollResult(height, 1_000_000 + second), float(second))
        assert progress.stuck(float(second)) is None
    progress.record_poll(PollResult(height, 1_200_000), 200_000.0)
    for second in range(200_060, 205_000, 60):  # as slow as the chain
        height += 60
        progress.record_poll(PollResult(height, 1_000_000 + second), float(second))
    assert str(progress.stuck(205_000.0)).startswith("node-3 is no closer to the chain tip than 1800 s ago: height ")


@pytest.mark.parametrize(
    ("answer", "polled"),
    [
        ({"status": {"height": 7, "p2p_head": {"height": 9}, "reasons": {}}}, PollResult(7, 9)),
        ({"status": {"height": 7, "p2p_head": None}}, PollResult(7, None)),
        ({"status": {"height": None, "reasons": {"height": "refused"}}}, PollResult(None, None, "refused")),
        ({"failed": True, "msg": "no python"}, PollResult(None, None, "no python")),
        ({"unreachable": True, "msg": "timed out"}, PollResult(None, None, "timed out")),
        ({}, PollResult(None, None, "no status was returned")),
    ],
)
def test_module_result_is_parsed(answer: dict[str, t.Any], polled: PollResult) -> None:
    assert parse_poll(answer) == polled


@pytest.mark.parametrize(("blocks_per_s", "interval_s"), [(0, 2), (1, 10), (10, 4.5), (50, 2)])
def test_a_long_sync_is_polled_less_often(blocks_per_s, interval_s) -> None:
    progress = follow_progress.SyncProgress("node-3", 100, 0)
    for now in (0, 1):
        progress.record_poll(follow_progress.PollResult(now * blocks_per_s, None), now)
    assert progress.poll_interval_s() == interval_s
