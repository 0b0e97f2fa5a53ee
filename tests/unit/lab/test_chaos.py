# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from pathlib import Path

import pytest

from lab.chaos.__main__ import summary
from lab.chaos.cases import (
    CONTROLLER,
    COPYING,
    FAULTS,
    HANDOVER,
    MEMBERSHIP_CHANGE,
    REBOOT,
    TRIGGERS,
    VICTIMS,
    Case,
    Row,
    Trigger,
    combinations,
    draw,
    table,
)
from lab.chaos.runner import find_misreports
from lab.settings import CHECKOUT
from lab.testkit.playbook import Outcome


def test_seed_always_yields_the_same_case() -> None:
    assert draw(7) == draw(7)
    assert len({draw(seed)[1:] for seed in range(combinations())}) == combinations()


def test_first_seeds_kill_the_controller_at_every_trigger_then_reboot_during_the_handover() -> None:
    killed = [draw(seed) for seed in range(len(TRIGGERS))]
    booted = [draw(seed) for seed in range(len(TRIGGERS), len(TRIGGERS) + len(HANDOVER))]
    assert [case.trigger for case in killed] == TRIGGERS
    assert [case.trigger for case in booted] == HANDOVER
    assert {(case.fault, case.victims, case.delay_s) for case in killed} == {(CONTROLLER, (), 0.0)}
    assert {(case.fault, case.delay_s) for case in booted} == {(REBOOT, 0.0)}
    assert all(case.victims == (case.trigger.host,) for case in booted)


def test_seeds_cover_every_fault_at_every_trigger() -> None:
    drawn = {draw(seed)[1:4] for seed in range(combinations())}
    for trigger in TRIGGERS:
        for fault in FAULTS:
            for victims in VICTIMS:
                # There is nothing to kill before a handover or after it.
                expected = trigger in [*HANDOVER, *MEMBERSHIP_CHANGE] or "handover" not in fault
                assert ((trigger, fault, victims) in drawn) is expected


def test_every_step_of_a_copy_is_a_trigger() -> None:
    path = CHECKOUT / "roles/data_sync/tasks/copy.yml"
    steps = [line.partition("- name: ")[2] for line in path.read_text().splitlines() if "- name: " in line]
    # The run lock is marked only in a cluster, and these faults interrupt a migration.
    others = (
        "Check ",
        "Read ",
        "Copy the block store",
        "Show ",
        "Let a rollback ",
        "Make the run lock exclusive again",
    )
    assert [trigger.event for trigger in COPYING] == [step for step in steps if not step.startswith(others)]


def test_table_shows_seed_and_violation() -> None:
    rows = [Row(draw(3), "single", 12.0, 1.0, []), Row(draw(4), "cluster", 13.0, None, ["two writers"])]
    text = table(rows)
    assert text.count("seed 3: ") == text.count("seed 4: ") == text.count("two writers") == 1 and " ok" in text
    assert "2 cases (1 cluster, 1 single)" in summary(rows) and "seeds [4]" in summary(rows)


ABORTED = "Cutover aborted: node-3 is away. The single sequencer produces blocks as before."
TASK = "TASK [rollback : Check that the single sequencer is producing blocks] ***"


@pytest.mark.parametrize(
    ("start", "code", "text", "ended", "problem"),
    [
        pytest.param("staged", 0, "", "cluster", "", id="done"),
        pytest.param("staged", 0, "", "single", "said that all was well", id="done-and-not-so"),
        pytest.param("cluster", 0, "", "cluster", "said that all was well", id="rolled-back-and-not-so"),
        pytest.param("staged", 2, ABORTED, "single", "", id="called-off"),
        pytest.param("staged", 2, ABORTED, "cluster", "said single, and it was cluster", id="called-off-and-not-so"),
        pytest.param(
            "cluster", 2, "Run ansible-playbook migrate.yml -i a/b --tags rollback again.", "cluster", "", id="again"
        ),
        pytest.param("cluster", 2, f"{TASK} Run --tags rollback again.", "cluster", "", id="only-a-task"),
        pytest.param("led", 4, "ok: node-2 leads. UNREACHABLE!", "cluster", "", id="led-and-unlocking-failed"),
        pytest.param("led", 4, "ok: node-2 leads. UNREACHABLE!", "single", "said cluster", id="led-and-not-so"),
        pytest.param("staged", 2, f"{TASK} unreachable", "single", "did not say", id="no-word"),
    ],
)
def test_report_of_a_run_must_match_the_end_state(start, code, text, ended, problem):
    case = Case(1, Trigger(start, "frozen", "node-1"), "power cut", ("node-1",), 0.0, "rollback")
    (reported,) = find_misreports(case, Outcome(code, text, Path("log"), 1.0, {}), ended) or [""]
    assert problem in reported and bool(problem) is bool(reported)
