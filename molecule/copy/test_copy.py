# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every stage by its tag alone, as people with an approval in between do it, and the way back before the cutover.

Three members: without node-1 all that are left are the quorum.

The stages depend on each other only through what is on the hosts: no run knows anything of the one before.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any

import pytest

from lab import chain, fleet, machine
from lab.settings import Settings
from lab.shell import wait_for
from lab.testkit import history
from lab.testkit.checkpoint import Checkpoints, leftovers
from lab.testkit.disk import Baseline, runtime_state
from lab.testkit.playbook import Controller, Outcome

HOSTS = 3
ANSIBLE = ".venv-oldest"
SETTINGS = {"evnode_seed": "copy"}
STAGING = ("provision", "secrets", "peer_ids", "sync", "config")


@pytest.fixture(scope="module")
def fresh(lab: Settings) -> Baseline:
    """The hosts before anything was done to them."""
    return Baseline(lab)


@pytest.fixture(scope="module")
def approved(controller: Controller, fresh: Baseline) -> tuple[str, ...]:
    """The plan as it was shown, and the word that exactly this may be done: arguments of every later run."""
    outcome = controller.run("plan", "--tags", "plan")
    assert outcome.code == 0, outcome.errors()
    plan = controller.report()["plan"]
    assert any("Copy the block store" in step for step in plan["steps"]), "what the inventory's group sets"
    pause = plan["pauses"]["to the cluster"]
    assert 0 < pause["low"] < pause["high"]
    (approval,) = set(re.findall(r"evnode_approved_plan=\w+", outcome.text))
    return ("-e", approval)


@pytest.fixture(scope="module")
def staged(lab: Settings, controller: Controller, approved: tuple[str, ...]) -> dict[str, Outcome]:
    """Each stage before the cutover, a run each."""
    found = {}
    for stage in STAGING:
        # A run that ended early is begun again from the top: what it has left is in nobody's way.
        tags = f"preflight,{stage}" if stage == "secrets" else stage
        found[stage] = controller.run(stage, "--tags", tags, *approved)
        assert found[stage].code == 0, found[stage].errors()
    return found


def test_only_the_plan_that_was_approved_is_done(
    controller: Controller, fresh: Baseline, approved: tuple[str, ...]
) -> None:
    # As people do it who want an approval before the cutover: what is skipped takes no check of the others away.
    stages = ("--skip-tags", "preflight,cutover,verify,finalize")
    moved = controller.run("moved", *stages, *approved, "-e", "evnode_seed=follow")
    assert moved.code != 0 and "differs from the approved one in: choices. Nothing was changed." in moved.text, (
        moved.tail()
    )
    assert fresh.changes() == []


def test_stages_before_the_cutover(lab: Settings, staged: dict[str, Outcome], note: Callable[[str], None]) -> None:
    assert staged["peer_ids"].count("changed") == 0
    for stage in ("provision", "secrets", "sync", "config"):
        assert staged[stage].count("changed") > 0
    for host in lab.hosts[1:]:
        assert history.mode(lab, host) == "follower"
    tip = history.height(lab, lab.hosts[0]) or 0
    history.wait_for_height(lab, tip)
    assert history.disagreements(lab, 1, tip) == []
    assert history.find_double_signing(lab) == []
    # Once, for the last part of the copy alone.
    assert history.count_stops(lab, lab.hosts[0]) == 1
    pauses = history.gaps_s(history.blocks(lab, lab.hosts[0], 1, tip))
    note(f"longest time between two blocks while staging: {max(pauses):.3f} s")


def test_node_1_is_as_it_was(lab: Settings, staged: dict[str, Outcome], fresh: Baseline) -> None:
    own = ("node-1:/etc/evnode-ha", "node-1:/var/lib/evnode-ha", "node-1: made for a time", "node-1: MainPID")
    # A new name in a directory changes its time; what serves the copy has had a /var/tmp of its own. The home has a
    # link to the store, where the cluster will look for it.
    parents = ("node-1:/etc:", "node-1:/var/lib:", "node-1:/var/tmp:", f"node-1:{lab.layout.home}:")
    changed = [words for words in fresh.changes() if words.startswith("node-1") and not words.startswith(own + parents)]
    assert changed == []


def test_stages_again(
    controller: Controller, staged: dict[str, Outcome], lab: Settings, approved: tuple[str, ...]
) -> None:
    pid = runtime_state(lab, lab.hosts[0])["MainPID"]
    # There is nothing to finish before a cutover.
    outcome = controller.run("again", "--tags", ",".join([*STAGING, "finalize"]), *approved)
    assert outcome.code == 0, outcome.errors()
    assert outcome.count("changed") == 0
    assert runtime_state(lab, lab.hosts[0])["MainPID"] == pid


def test_one_machine_is_filled_again(
    lab: Settings, controller: Controller, staged: dict[str, Outcome], approved: tuple[str, ...]
) -> None:
    """The others follow and are not copied to; one of them is the source, so the sequencer does not stop."""
    layout, empty = lab.layout, lab.hosts[-1]
    machine.execute(empty, ["systemctl", "stop", f"{layout.unit}.service"])
    machine.execute(empty, ["rm", "--recursive", f"/etc/evnode-ha/{layout.unit}/current", f"{layout.home}/data"])
    outcome = controller.run("one-again", "--tags", "sync", "-e", "evnode_seed_from=node-2")
    assert outcome.code == 0, outcome.errors()
    assert history.count_stops(lab, lab.hosts[0]) == 1
    assert [history.mode(lab, host) for host in lab.hosts[1:]] == ["follower"] * len(lab.hosts[1:])
    tip = history.height(lab, lab.hosts[0]) or 0
    history.wait_for_height(lab, tip)
    assert history.disagreements(lab, 1, tip) == []


def test_the_way_back_before_the_cutover(lab: Settings, controller: Controller, staged: dict[str, Outcome]) -> None:
    host = lab.hosts[0]
    tip = history.height(lab, host) or 0
    before = history.blocks(lab, host, 1, tip)
    then = runtime_state(lab, host)
    outcome = controller.run("rollback", "--tags", "rollback")
    assert outcome.code == 0, outcome.errors()
    assert "The single sequencer is producing" in outcome.text
    assert runtime_state(lab, host) == then
    assert history.single_problems(lab, before) == []


@pytest.mark.parametrize("fault", ["killed", "frozen", "power cut"])
def test_the_sequencer_produces_again_whatever_ends_its_checkpoint(
    lab: Settings, hosts: dict[str, Any], staged: dict[str, Outcome], fault: str
) -> None:
    checkpoints, host = Checkpoints(lab, hosts["node-1"]), lab.hosts[0]
    before = chain.wait_for_blocks(lab, host, above=0)
    # Where the process is not killed, the timer of the pause is what starts the node.
    checkpoints.freeze(limit=5 if fault == "frozen" else 600)
    if fault == "killed":
        machine.execute(host, ["systemctl", "kill", "--signal=KILL", checkpoints.service])
    elif fault == "power cut":
        machine.power_cut(host)
        fleet.power_on(lab, [host])
    tip = chain.wait_for_blocks(lab, host, above=before + 3)
    # The next run.
    assert "sources" in checkpoints.step("served")
    assert checkpoints.step("checkpoint")["seconds"] > 0
    assert checkpoints.step("closed")["changed"]
    assert leftovers(lab) == ""
    history.wait_for_height(lab, tip)
    assert history.disagreements(lab, 1, tip) == []


@pytest.fixture(scope="module")
def finished(
    lab: Settings, controller: Controller, staged: dict[str, Outcome], approved: tuple[str, ...]
) -> dict[str, Outcome]:
    """The stages from the cutover on, a run each."""
    found = {}
    for stage in ("cutover", "verify", "finalize"):
        if stage == "finalize":
            _lose_the_first_leader(lab)
        found[stage] = controller.run(stage, "--tags", stage, *approved)
        assert found[stage].code == 0, found[stage].errors()
    return found


def _lose_the_first_leader(lab: Settings) -> None:
    """The next one is somebody else: it could lack a block that the others have, and ev-node would sign it again.

    One of the two others lacks the newest blocks, so only the other can be elected, and not before both have waited.
    """
    (first,) = history.leaders(lab)
    unit, behind = f"{lab.layout.unit}.service", next(host for host in lab.hosts if host.name != first)
    tip = history.height(lab, lab.host(first)) or 0
    machine.execute(behind, ["systemctl", "kill", "--signal=STOP", unit])
    history.wait_for_height(lab, tip + 2, [host for host in lab.hosts if host != behind])
    machine.execute(lab.host(first), ["systemctl", "kill", "--signal=KILL", unit])
    machine.execute(behind, ["systemctl", "kill", "--signal=CONT", unit])
    led: list[str] = []

    def nobody() -> str | None:
        led.extend(history.leaders(lab))
        return None if history.height(lab, lab.host(first)) and led else f"{led} led, {first} is not back"

    wait_for("another leader", nobody, timeout=60)
    assert first not in led


def test_stages_from_the_cutover_on(lab: Settings, finished: dict[str, Outcome], note: Callable[[str], None]) -> None:
    assert finished["cutover"].count("changed") > 0
    assert finished["verify"].count("changed") == 0
    receipt = history.receipt(lab, lab.hosts[0])
    assert history.cluster_problems(lab, receipt["n"], receipt["hash"]) == []
    unit = f"{lab.layout.unit}.service"
    for host in lab.hosts:
        assert machine.execute(host, ["systemctl", "is-enabled", unit]).stdout.strip() == "enabled", host.name
    note(", ".join(f"{stage} {outcome.seconds:.0f} s" for stage, outcome in finished.items()))


@pytest.fixture(scope="module")
def behind(lab: Settings, finished: dict[str, Outcome]) -> int:
    """A height that the cluster made without node-1, which is stopped."""
    host, *others = lab.hosts
    machine.execute(host, ["systemctl", "stop", f"{lab.layout.unit}.service"])
    tip = max(height for other in others if (height := history.height(lab, other)) is not None)
    history.wait_for_height(lab, tip + 3, others)
    return tip + 3


def test_the_way_back_from_a_cluster_that_went_on_without_node_1(
    lab: Settings, controller: Controller, behind: int, note: Callable[[str], None]
) -> None:
    host, *others = lab.hosts
    tip = max(height for other in others if (height := history.height(lab, other)) is not None)
    made = history.blocks(lab, others[0], 1, tip)
    outcome = controller.run("back", "--tags", "rollback")
    assert outcome.code == 0, outcome.errors()
    assert history.single_problems(lab, made, cluster=True) == []
    history.wait_for_height(lab, tip + 3)
    assert history.disagreements(lab, 1, tip + 3) == []
    note(f"rollback with node-1 behind: {history.max_block_gap_s(lab, host, tip - 1):.3f} s")
