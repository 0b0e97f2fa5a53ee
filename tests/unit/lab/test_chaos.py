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


def test_a_seed_is_one_case_for_ever() -> None:
    assert draw(7) == draw(7)
    assert len({draw(seed)[1:] for seed in range(combinations())}) == combinations()


def test_the_first_seeds_kill_the_controller_at_every_place_then_boot_each_host_in_the_middle_of_a_handover() -> None:
    killed = [draw(seed) for seed in range(len(TRIGGERS))]
    booted = [draw(seed) for seed in range(len(TRIGGERS), len(TRIGGERS) + len(HANDOVER))]
    assert [case.trigger for case in killed] == TRIGGERS
    assert [case.trigger for case in booted] == HANDOVER
    assert {(case.fault, case.victims, case.delay_s) for case in killed} == {(CONTROLLER, (), 0.0)}
    assert {(case.fault, case.delay_s) for case in booted} == {(REBOOT, 0.0)}
    assert all(case.victims == (case.trigger.host,) for case in booted)


def test_all_seeds_go_through_every_fault_at_every_place() -> None:
    drawn = {draw(seed)[1:4] for seed in range(combinations())}
    for place in TRIGGERS:
        for fault in FAULTS:
            for victims in VICTIMS:
                # There is nothing to kill before a handover or after it.
                wanted = place in [*HANDOVER, *MEMBERSHIP_CHANGE] or "handover" not in fault
                assert ((place, fault, victims) in drawn) is wanted


def test_something_fails_at_every_step_of_a_copy() -> None:
    path = CHECKOUT / "roles/data_sync/tasks/copy.yml"
    checked, *steps = (line.partition("- name: ")[2] for line in path.read_text().splitlines() if "- name: " in line)
    assert checked.startswith("Check ")
    assert [place.event for place in COPYING] == [step for step in steps if step != "Copy the block store"]


def test_the_table_names_the_seed_and_what_was_violated() -> None:
    rows = [Row(draw(3), "single", 12.0, 1.0, []), Row(draw(4), "cluster", 13.0, None, ["two writers"])]
    text = table(rows)
    assert text.count("seed 3: ") == text.count("seed 4: ") == text.count("two writers") == 1 and " ok" in text
    assert "2 cases (1 cluster, 1 single)" in summary(rows) and "seeds [4]" in summary(rows)


CALLED_OFF = "Cutover aborted: node-3 is away. The single sequencer produces blocks as before."
TASK = "TASK [rollback : Check that the single sequencer is producing blocks] ***"


@pytest.mark.parametrize(
    ("start", "code", "text", "ended", "wrong"),
    [
        pytest.param("staged", 0, "", "cluster", "", id="done"),
        pytest.param("staged", 0, "", "single", "said that all was well", id="done-and-not-so"),
        pytest.param("cluster", 0, "", "cluster", "said that all was well", id="rolled-back-and-not-so"),
        pytest.param("staged", 2, CALLED_OFF, "single", "", id="called-off"),
        pytest.param("staged", 2, CALLED_OFF, "cluster", "said single, and it was cluster", id="called-off-and-not-so"),
        pytest.param("cluster", 2, "Run --tags rollback again.", "cluster", "", id="again"),
        pytest.param("cluster", 2, f"{TASK} Run --tags rollback again.", "cluster", "", id="only-a-task"),
        pytest.param("led", 4, "ok: node-2 leads. UNREACHABLE!", "cluster", "", id="led-and-unlocking-failed"),
        pytest.param("led", 4, "ok: node-2 leads. UNREACHABLE!", "single", "said cluster", id="led-and-not-so"),
        pytest.param("staged", 2, f"{TASK} unreachable", "single", "did not say", id="no-word"),
    ],
)
def test_what_a_run_said_has_to_be_so(start, code, text, ended, wrong):
    case = Case(1, Trigger(start, "frozen", "node-1"), "power cut", ("node-1",), 0.0, "rollback")
    (words,) = find_misreports(case, Outcome(code, text, Path("log"), 1.0, {}), ended) or [""]
    assert wrong in words and bool(wrong) is bool(words)
