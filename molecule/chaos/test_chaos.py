# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Five members: a cutover and a rollback with a fault, as in `make chaos`, and the loss of several members."""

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
DURING_ROLLBACK = Case(1, Trigger("cluster", "left_cluster", "node-2"), CONTROLLER, (), 0.0, "the same again")


@pytest.fixture(scope="module")
def runner(directory: Path) -> Iterator[ChaosRunner]:
    """A lab that is restored from a snapshot for each case."""
    lab = from_environment()
    yield ChaosRunner(lab, directory / "trial")
    fleet.down(lab)


def run_case(runner: ChaosRunner, case: Case, note: Callable[[str], None]) -> None:
    row = runner.case(case)
    assert row.problems == []
    assert row.ended in ("single", "cluster")
    note(f"{case}: {row.ended}")


def test_cutover_with_fault_ends_safely_and_next_run_finishes(runner: ChaosRunner, note: Callable[[str], None]) -> None:
    run_case(runner, AFTER_THE_COMMIT, note)


def test_wiped_host_does_not_join_lagging_members(runner: ChaosRunner) -> None:
    """These three would be a quorum of five, and could sign heights again that the other two already have."""
    lab, blocks = runner.lab, runner.all_blocks()
    majority, behind, lost = lab.hosts[:3], lab.hosts[3:], lab.hosts[2]
    for host in behind:
        network.partition(lab, host, majority)
    history.wait_for_height(lab, blocks[-1].height + 8, majority)
    fleet.replace(lab, lost)
    try:
        outcome = runner.play("lagging", *RUN["wiped"])
    finally:
        network.set_cuts(lab, set())
    assert outcome.code != 0
    assert f"{lost.name} was not started" in outcome.text, outcome.tail()
    healed = runner.play("healed", *FINISH["wiped"])
    assert healed.code == 0, healed.errors()
    assert history.cluster_problems(lab, blocks[-2].height, history.parent_hash(blocks[-1])) == []


def test_rollback_with_fault_ends_safely_and_next_run_finishes(
    runner: ChaosRunner, note: Callable[[str], None]
) -> None:
    # The cluster that the follow-up run created is as good a starting state as an undisturbed one.
    runner.save_snapshot("cluster")
    run_case(runner, DURING_ROLLBACK, note)


def test_rollback_without_quorum_continues_from_a_survivor(runner: ChaosRunner) -> None:
    """Must run last: the lost members are a quorum, and would fork the chain if they came back."""
    runner.start_from("cluster")
    lab, lost, survivors = runner.lab, runner.lab.hosts[:3], runner.lab.hosts[3:]
    history.wait_for_height(lab, 3, survivors)
    tip = min(history.height(lab, host) or 1 for host in survivors)
    blocks = history.blocks(lab, survivors[0], 1, tip)
    for host in lost:
        machine.power_cut(host)
    # Without a quorum, a node exits after a few seconds, and does not respond after its restart.
    heads = dict.fromkeys(survivors, tip)
    watched_until = time.monotonic() + 2
    while time.monotonic() < watched_until:
        for host in survivors:
            heads[host] = max(heads[host], history.height(lab, host) or 0)
    survivors.sort(key=lambda host: heads[host], reverse=True)
    runner.members = survivors
    refused = runner.play("no-quorum", *ROLLBACK)
    assert refused.code != 0
    assert "can take part" in refused.text and "evnode_rollback_trust" not in refused.text, refused.tail()
    outcome = runner.play("survivor", *ROLLBACK, "-e", f"evnode_rollback_trust={survivors[0].name}")
    assert outcome.code == 0, outcome.errors()
    history.wait_for_height(lab, max(heads.values()) + 2, survivors)
    assert [block.header for block in history.blocks(lab, survivors[1], 1, len(blocks))] == [
        block.header for block in blocks
    ]
