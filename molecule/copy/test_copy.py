# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run every stage by its own tag, as with an approval between stages, and roll back before the cutover.

With three members, both of the others are needed for a quorum without node-1. The stages depend on each other only
through the state of the hosts: no run knows anything about the previous one.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any

import pytest

from lab import chain, fleet, machine
from lab.settings import Settings
from lab.shell import wait_for
from lab.testkit import history, power
from lab.testkit.checkpoint import Checkpoints, leftovers
from lab.testkit.disk import Baseline, runtime_state
from lab.testkit.playbook import Controller, Outcome

HOSTS = 3
VOLATILE = False  # or else the checkpoint copies every file
# With the proxy, the stage sync would also change the sequencer's host.
SETTINGS = {"evnode_seed": "copy", "evnode_client_proxy": False, "evnode_self_repair": False}
STAGING = ("provision", "secrets", "peer_ids", "sync", "config")


@pytest.fixture(scope="module")
def fresh(lab: Settings) -> Baseline:
    """A snapshot of the hosts before any run."""
    return Baseline(lab)


@pytest.fixture(scope="module")
def approved(controller: Controller, fresh: Baseline) -> tuple[str, ...]:
    """Run the plan, and return the arguments with which every later run approves exactly that plan."""
    outcome = controller.run("plan", "--tags", "plan")
    assert outcome.code == 0, outcome.errors()
    plan = controller.report()["plan"]
    assert any("Copy the block store" in step for step in plan["steps"]), "what the inventory's group sets"
    downtime = plan["pauses"]["to the cluster"]
    assert 0 < downtime["low"] < downtime["high"]
    (approval,) = set(re.findall(r"evnode_approved_plan=\w+", outcome.text))
    return ("-e", approval)


@pytest.fixture(scope="module")
def staged(lab: Settings, controller: Controller, approved: tuple[str, ...]) -> dict[str, Outcome]:
    """Run each stage before the cutover in a separate run."""
    outcomes = {}
    for stage in STAGING:
        # An interrupted run is restarted from the beginning, so its leftovers must not block preflight.
        tags = f"preflight,{stage}" if stage == "secrets" else stage
        outcomes[stage] = controller.run(stage, "--tags", tags, *approved)
        assert outcomes[stage].code == 0, outcomes[stage].errors()
    return outcomes


def test_only_the_approved_plan_is_run(controller: Controller, fresh: Baseline, approved: tuple[str, ...]) -> None:
    # The usual way to get an approval before the cutover. Skipping stages must not disable checks of the others.
    stages = ("--skip-tags", "preflight,cutover,verify,finalize")
    changed_plan = controller.run("moved", *stages, *approved, "-e", "evnode_seed=follow")
    assert (
        changed_plan.code != 0
        and "differs from the approved one in: choices. Nothing was changed." in changed_plan.text
    ), changed_plan.tail()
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
    # Exactly one stop, for the checkpoint at the end of the copy.
    assert history.count_stops(lab, lab.hosts[0]) == 1
    gaps = history.gaps_s(history.blocks(lab, lab.hosts[0], 1, tip))
    note(f"longest time between two blocks while staging: {max(gaps):.3f} s")


def test_sequencer_host_is_unchanged(lab: Settings, staged: dict[str, Outcome], fresh: Baseline) -> None:
    expected = ("node-1:/etc/evnode-ha", "node-1:/var/lib/evnode-ha", "node-1: made for a time", "node-1: MainPID")
    # A new entry changes the mtime of a directory. The copy's SSH server had a private /var/tmp. The home has a new
    # link to the store, at the path that the cluster will use.
    parents = ("node-1:/etc:", "node-1:/var/lib:", "node-1:/var/tmp:", f"node-1:{lab.layout.home}:")
    # The copy of the member's configuration for backup jobs.
    expected += (f"node-1:{lab.layout.home}/config:", f"node-1:{lab.layout.home}/config/evnode.yaml.backup:")
    changed = [
        change
        for change in fresh.changes()
        if change.startswith("node-1") and not change.startswith(expected + parents)
    ]
    assert changed == []


def test_repeated_stages_change_nothing(
    controller: Controller, staged: dict[str, Outcome], lab: Settings, approved: tuple[str, ...]
) -> None:
    pid = runtime_state(lab, lab.hosts[0])["MainPID"]
    # Before a cutover, finalize has nothing to do.
    outcome = controller.run("again", "--tags", ",".join([*STAGING, "finalize"]), *approved)
    assert outcome.code == 0, outcome.errors()
    assert outcome.count("changed") == 0
    assert runtime_state(lab, lab.hosts[0])["MainPID"] == pid


def test_one_member_is_synced_again(
    lab: Settings, controller: Controller, staged: dict[str, Outcome], approved: tuple[str, ...]
) -> None:
    """Nothing is copied to the other followers. One of them is the source, so the sequencer does not stop."""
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


def test_rollback_before_the_cutover(lab: Settings, controller: Controller, staged: dict[str, Outcome]) -> None:
    host = lab.hosts[0]
    tip = history.height(lab, host) or 0
    before = history.blocks(lab, host, 1, tip)
    state_before = runtime_state(lab, host)
    outcome = controller.run("rollback", "--tags", "rollback")
    assert outcome.code == 0, outcome.errors()
    assert "The single sequencer is producing" in outcome.text
    assert runtime_state(lab, host) == state_before
    assert history.single_problems(lab, before) == []


@pytest.mark.parametrize("fault", ["killed", "frozen", "power cut"])
def test_sequencer_resumes_after_interrupted_checkpoint(
    lab: Settings, hosts: dict[str, Any], staged: dict[str, Outcome], fault: str
) -> None:
    checkpoints, host = Checkpoints(lab, hosts["node-1"]), lab.hosts[0]
    before = chain.wait_for_blocks(lab, host, above=0)
    # If the process is not killed, the checkpoint's timer starts the node.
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
    """Run each stage from the cutover on in a separate run."""
    outcomes = {}
    for stage in ("cutover", "verify", "finalize"):
        if stage == "finalize":
            _lose_the_first_leader(lab)
        outcomes[stage] = controller.run(stage, "--tags", stage, *approved)
        assert outcomes[stage].code == 0, outcomes[stage].errors()
    return outcomes


def _lose_the_first_leader(lab: Settings) -> None:
    """Check that a killed first leader is not re-elected. It could lack a block, which ev-node would then sign again.

    One of the other two lacks the latest blocks, so only the third can be elected, and only after both have timed out.
    """
    first = power.wait_for_leader(lab).name
    unit, behind = f"{lab.layout.unit}.service", next(host for host in lab.hosts if host.name != first)
    tip = history.height(lab, lab.host(first)) or 0
    machine.execute(behind, ["systemctl", "kill", "--signal=STOP", unit])
    history.wait_for_height(lab, tip + 2, [host for host in lab.hosts if host != behind])
    machine.execute(lab.host(first), ["systemctl", "kill", "--signal=KILL", unit])
    machine.execute(behind, ["systemctl", "kill", "--signal=CONT", unit])
    seen_leaders: list[str] = []

    def probe() -> str | None:
        seen_leaders.extend(history.leaders(lab))
        return (
            None
            if history.height(lab, lab.host(first)) and seen_leaders
            else f"{seen_leaders} led, {first} is not back"
        )

    wait_for("another leader", probe, timeout=60)
    assert first not in seen_leaders


def test_stages_from_the_cutover_on(lab: Settings, finished: dict[str, Outcome], note: Callable[[str], None]) -> None:
    assert finished["cutover"].count("changed") > 0
    assert finished["verify"].count("changed") == 0
    receipt = history.receipt(lab, lab.hosts[0])
    assert history.cluster_problems(lab, receipt["n"], receipt["hash"]) == []
    unit = f"{lab.layout.unit}.service"
    for host in lab.hosts:
        assert machine.execute(host, ["systemctl", "is-enabled", unit]).stdout.strip() == "enabled", host.name
    note(", ".join(f"{stage} {outcome.seconds:.0f} s" for stage, outcome in finished.items()))


def test_the_approval_covers_no_later_change(
    controller: Controller, finished: dict[str, Outcome], approved: tuple[str, ...]
) -> None:
    outcome = controller.run("unapproved", "--tags", "finalize", *approved, "-e", "evnode_close_raft_ports=false")
    assert outcome.code != 0 and "It changes evnode_close_raft_ports: false." in outcome.text, outcome.tail()
    assert outcome.count("changed") == 0


@pytest.fixture(scope="module")
def behind(lab: Settings, finished: dict[str, Outcome]) -> int:
    """A height that the cluster has reached while node-1 is stopped."""
    host, *others = lab.hosts
    machine.execute(host, ["systemctl", "stop", f"{lab.layout.unit}.service"])
    tip = max(height for other in others if (height := history.height(lab, other)) is not None)
    history.wait_for_height(lab, tip + 3, others)
    return tip + 3


def test_rollback_with_node_1_behind_the_cluster(
    lab: Settings, controller: Controller, behind: int, note: Callable[[str], None]
) -> None:
    host, *others = lab.hosts
    tip = max(height for other in others if (height := history.height(lab, other)) is not None)
    blocks = history.blocks(lab, others[0], 1, tip)
    outcome = controller.run("back", "--tags", "rollback")
    assert outcome.code == 0, outcome.errors()
    assert history.single_problems(lab, blocks, cluster=True) == []
    history.wait_for_height(lab, tip + 3)
    assert history.disagreements(lab, 1, tip + 3) == []
    note(f"rollback with node-1 behind: {history.max_block_gap_s(lab, host, tip - 1):.3f} s")
