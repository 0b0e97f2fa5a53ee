# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The restart delay of a member that keeps crashing, with stubs for the clock and systemd, and the count of crashes."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import crash_loop
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.guard_state import HAS_LED
from tests.unit.plugins.conftest import Commands

# Functions take precedence over the script's own PATH.
STUBS = """
date() { echo "$NOW"; }
sleep() { echo "slept $1"; }
systemctl() { test "$*" = "show --property=NRestarts --value -- chain.service" && echo "$RESTARTS"; }
"""


class Unit:
    """Runs the command as systemd does before each start. Time passes only by its delays and by ``ran_s``."""

    def __init__(self, directory: Path) -> None:
        self.guard, self.link = directory / "guard", directory / "current"
        self.record = self.guard / "crashes"
        self.guard.mkdir()
        self.link.symlink_to("raft")
        self.now, self.output = 1_800_000_000, ""

    def start(self, *, ran_s: int = 1, restarts: str = "1") -> int:
        """Return the delay. ``restarts``: systemd's count, which is 0 after a start by the operator."""
        self.now += ran_s
        shell, option, script, *arguments = crash_loop.delay_command("chain", str(self.link))
        variables = {"NOW": str(self.now), "RESTARTS": restarts}
        done = subprocess.run(
            [shell, option, STUBS + script, *arguments], env=variables, capture_output=True, text=True, check=False
        )
        assert (done.returncode, done.stderr) == (0, "")
        self.output = done.stdout
        delay = int(done.stdout.partition("slept ")[2] or 0)
        self.now += delay
        return delay

    def crash(self, times: int) -> list[int]:
        return [self.start() for _crash in range(times)]


@pytest.fixture
def unit(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Unit:
    """A member that the operator has just started."""
    monkeypatch.setattr(crash_loop, "guard_directory", lambda _unit: str(tmp_path / "guard"))
    started = Unit(tmp_path)
    assert started.start(restarts="0") == 0
    return started


def test_the_delay_grows_from_the_third_crash_up_to_its_cap(unit: Unit) -> None:
    assert (unit.crash(2), unit.output) == ([0, 0], "")
    assert unit.crash(9) == [2, 4, 8, 16, 30, 30, 30, 30, 30]
    assert unit.output == "The node has crashed 11 times in a row, and starts in 30 s.\nslept 30\n"


def test_a_minute_of_running_resets_the_count_and_the_delay_is_no_part_of_it(unit: Unit) -> None:
    unit.crash(7)
    assert unit.start(ran_s=59) == 30
    assert unit.start(ran_s=60) == 0
    assert unit.crash(3) == [0, 0, 2]


def test_a_start_by_the_operator_is_not_delayed_and_resets_the_count(unit: Unit) -> None:
    unit.crash(7)
    assert unit.start(restarts="0") == 0
    assert unit.crash(3) == [0, 0, 2]


def test_the_exit_of_a_leader_is_no_crash(unit: Unit) -> None:
    unit.crash(3)
    for _election in range(5):
        (unit.guard / HAS_LED).touch()
        assert unit.start() == 0
    assert unit.crash(1) == [4]


def test_crashes_count_if_systemd_cannot_be_asked(unit: Unit) -> None:
    assert [unit.start(restarts="") for _crash in range(3)] == [0, 0, 2]


@pytest.mark.parametrize("mode", ["single", "follower", None])
def test_nothing_happens_outside_a_cluster(unit: Unit, mode: str | None) -> None:
    unit.crash(5)
    record = unit.record.read_text()
    unit.link.unlink()
    if mode:
        unit.link.symlink_to(mode)
    assert (unit.crash(1), unit.record.read_text()) == ([0], record)


def test_nothing_happens_without_the_guards_directory(unit: Unit) -> None:
    unit.record.unlink()
    unit.guard.rmdir()
    assert unit.crash(4) == [0] * 4 and not unit.guard.exists()


@pytest.mark.parametrize(
    "text", ["", "9", "x {now}", "9 soon", "09 {now}", "9 0{now}", "-9 {now}", "9 {now} 1", "9:9 {now}"]
)
def test_a_damaged_record_starts_a_new_count(unit: Unit, text: str) -> None:
    unit.record.write_text(text.format(now=unit.now) + "\n")
    assert unit.crash(4) == [0, 0, 0, 2]


def count(state: str, since_s: float | None, journal: str = "") -> int:
    commands = Commands()
    commands.answer(["systemctl", "show"], f"ActiveState={state}\n")
    commands.answer(["journalctl"], journal)
    return crash_loop.count_crashes("chain", since_s, commands)


@pytest.mark.parametrize(
    ("crashes", "state", "since_s", "expected"),
    [
        (2, "activating", 1, 0),
        (3, "activating", 25, 3),
        (12, "activating", 25, 12),
        (12, "failed", 25, 0),
        (3, "active", 19.9, 3),
        (3, "active", None, 3),
        (3, "active", 20, 0),
        (3, "inactive", 1, 0),
    ],
)
def test_a_crash_loop_is_reported_until_the_node_stays_up_or_is_stopped(
    unit: Unit, crashes: int, state: str, since_s: float | None, expected: int
) -> None:
    unit.crash(crashes)
    assert count(state, since_s, journal="restart\n" * 9) == expected


def test_a_damaged_record_is_no_crash_loop(unit: Unit) -> None:
    unit.record.write_bytes(b"\xff7 1\n")
    assert count("activating", 1) == 0


@pytest.mark.parametrize(("restarts", "expected"), [(2, 0), (3, 3)])
def test_without_a_record_the_restarts_in_the_journal_count(unit: Unit, restarts: int, expected: int) -> None:
    unit.record.unlink()
    assert count("activating", 1, journal="Scheduled restart job\n" * restarts) == expected


@pytest.mark.parametrize(("crashes", "ran_s", "wait_s"), [(1, 5, 0), (5, 5, 17), (5, 60, 0), (5, -999, 20)])
def test_a_run_waits_until_an_ended_crash_loop_is_no_longer_reported(unit, monkeypatch, crashes, ran_s, wait_s):
    unit.crash(crashes)
    monkeypatch.setattr(crash_loop.time, "time", lambda: unit.now + ran_s)
    assert crash_loop.seconds_until_recovered("chain") == wait_s
