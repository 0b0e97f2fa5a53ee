# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Five members: a cutover and a rollback in which something dies, as in `make chaos`, and the loss of some members."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from lab import fleet, machine, network
from lab.chaos.cases import CONTROLLER, REBOOT, Case, Trigger
from lab.chaos.runner import FINISH, ROLLBACK, RUN, ChaosRunner
from lab.settings import from_environment
from lab.testkit import history

AFTER_THE_COMMIT = Case(0, Trigger("staged", "committed", "node-1"), REBOOT, ("node-1",), 0.0, "the same again")
ON_THE_WAY_BACK = Case(1, Trigger("cluster", "left_cluster", "node-2"), CONTROLLER, (), 0.0, "the same again")


@pytest.fixture(scope="module")
def runner(directory: Path) -> Iterator[ChaosRunner]:
    """A lab that cases start from again and again."""
    lab = from_environment()
    yield ChaosRunner(lab, directory / "trial")
    fleet.down(lab)


def run(runner: ChaosRunner, case: Case, note: Callable[[str], None]) -> None:
    row = runner.case(case)
    assert row.problems == []
    assert row.ended in ("single", "cluster")
    note(f"{case}: {row.ended}")


def test_a_cutover_ends_in_a_good_state_and_the_next_run_finishes(
    runner: ChaosRunner, note: Callable[[str], None]
) -> None:
    run(runner, AFTER_THE_COMMIT, note)


def test_a_blank_machine_does_not_join_members_that_lag(runner: ChaosRunner) -> None:
    """Three of five would be a quorum, and could make blocks again that the two others have."""
    lab, made = runner.lab, runner.all_blocks()
    apart, behind, lost = lab.hosts[:3], lab.hosts[3:], lab.hosts[2]
    for host in behind:
        network.partition(lab, host, apart)
    history.wait_for_height(lab, made[-1].height + 8, apart)
    fleet.replace(lab, lost)
    try:
        outcome = runner.play("lagging", *RUN["wiped"])
    finally:
        network.set_cuts(lab, set())
    assert outcome.code != 0
    assert f"{lost.name} was not started" in outcome.text, outcome.tail()
    healed = runner.play("healed", *FINISH["wiped"])
    assert healed.code == 0, healed.errors()
    assert history.cluster_problems(lab, made[-2].height, history.parent_hash(made[-1])) == []


def test_a_rollback_ends_in_a_good_state_and_the_next_run_finishes(
    runner: ChaosRunner, note: Callable[[str], None]
) -> None:
    # The cluster that the next run has made is as good a start as one that nothing happened to.
    runner.save_snapshot("cluster")
    run(runner, ON_THE_WAY_BACK, note)


def test_without_a_quorum_the_chain_goes_on_with_a_survivor(runner: ChaosRunner) -> None:
    """The last one: the lost members are a quorum, and would make another history."""
    runner.start_from("cluster")
    lab, lost, left = runner.lab, runner.lab.hosts[:3], runner.lab.hosts[3:]
    history.wait_for_height(lab, 3, left)
    tip = min(history.height(lab, host) or 1 for host in left)
    made = history.blocks(lab, left[0], 1, tip)
    for host in lost:
        machine.power_cut(host)
    # Without a quorum a node ends after some seconds, and does not answer after its next start.
    heads = dict.fromkeys(left, tip)
    watched_until = time.monotonic() + 2
    while time.monotonic() < watched_until:
        for host in left:
            heads[host] = max(heads[host], history.height(lab, host) or 0)
    left.sort(key=lambda host: heads[host], reverse=True)
    runner.members = left
    refused = runner.play("no-quorum", *ROLLBACK)
    assert refused.code != 0
    assert f"evnode_rollback_trust={left[0].name}" in refused.text, refused.tail()
    outcome = runner.play("survivor", *ROLLBACK, "-e", f"evnode_rollback_trust={left[0].name}")
    assert outcome.code == 0, outcome.errors()
    history.wait_for_height(lab, max(heads.values()) + 2, left)
    assert [block.header for block in history.blocks(lab, left[1], 1, len(made))] == [block.header for block in made]
