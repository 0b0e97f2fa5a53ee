# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Configuration drift on a running cluster: no height is signed twice, and a run without tags repairs the members."""

from __future__ import annotations

import shutil
import subprocess
import time
from collections.abc import Sequence

import pytest

from lab import fleet, machine
from lab.rpc import RpcError
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import drift, history
from lab.testkit.drift import Change
from lab.testkit.playbook import Controller

HOSTS = 3
# Long enough for a second sequencer to produce blocks, if the drift had let one start.
OBSERVATION_S = 6.0


@pytest.fixture(scope="module")
def cluster(lab: Settings, controller: Controller) -> Settings:
    """A cluster, and a copy of the disk of node-1 from before it."""
    fleet.save(lab, "before")
    outcome = controller.run("migrate")
    assert outcome.code == 0, outcome.errors()
    return lab


def heights(lab: Settings) -> dict[str, int | None]:
    return {host.name: history.height(lab, host) for host in lab.hosts}


def find_health_problem(lab: Settings) -> str | None:
    """Return None if there is one leader and all members are in sync, else the leaders and the heights."""
    leading, found = history.leaders(lab), heights(lab)
    known = [height for height in found.values() if height is not None]
    return (
        None if len(leading) == 1 and len(known) == len(found) and max(known) - min(known) < 3 else f"{leading} {found}"
    )


def repair(lab: Settings, controller: Controller, name: str, *arguments: str) -> None:
    """Run without tags once, and assert that the cluster is healthy and has no fork."""
    outcome = controller.run(name.replace(" ", "-").replace("/", ""), *arguments)
    assert outcome.code == 0, outcome.errors()
    wait_for("a healthy cluster", lambda: find_health_problem(lab), timeout=60)
    tip = min(height for height in heights(lab).values() if height)
    history.wait_for_height(lab, tip + 2)
    assert history.find_double_signing(lab) == []
    assert history.disagreements(lab, 1, tip) == []


def leader(lab: Settings) -> Host:
    wait_for("a leader", lambda: None if len(history.leaders(lab)) == 1 else f"{history.leaders(lab)}", timeout=60)
    return lab.host(history.leaders(lab)[0])


def wait_for_new_blocks(lab: Settings, hosts: Sequence[Host]) -> None:
    """Wait until these hosts have three new blocks."""
    tip = max(history.height(lab, host) or 0 for host in hosts)
    history.wait_for_height(lab, tip + 3, hosts)


VICTIMS = ("node-1", "a follower", "the leader")


def apply_drift(lab: Settings, change: Change, victim: str) -> Host:
    """Apply drift to one member, and assert that the others continue and that no height is signed twice."""
    leads = leader(lab)
    host = lab.hosts[0]
    if victim == "the leader":
        host = leads
    elif victim == "a follower":
        host = next(other for other in lab.hosts[1:] if other != leads)
    drift.apply(lab, [host], change)
    time.sleep(OBSERVATION_S)
    wait_for_new_blocks(lab, [other for other in lab.hosts if other != host])
    assert history.find_double_signing(lab) == []
    return host


@pytest.mark.parametrize("change", [change for change in drift.ALL if change.keeps_running], ids=str)
def test_each_member_is_changed_in_turn_and_stays_a_member(
    cluster: Settings, controller: Controller, change: Change
) -> None:
    for victim in VICTIMS:
        host = apply_drift(cluster, change, victim)
        wait_for(f"{host.name} is a member", lambda: find_health_problem(cluster), timeout=60)
    repair(cluster, controller, f"repair {change}")


@pytest.mark.parametrize("change", [change for change in drift.ALL if not change.keeps_running], ids=str)
@pytest.mark.parametrize("victim", VICTIMS)
def test_one_member_is_stopped_by_a_change_and_the_others_continue(
    cluster: Settings, controller: Controller, change: Change, victim: str
) -> None:
    assert history.height(cluster, apply_drift(cluster, change, victim)) is None
    # The next test runs all stages.
    repair(cluster, controller, f"repair {change} {victim}", "--skip-tags", "preflight,plan")


@pytest.mark.parametrize("change", [drift.THOROUGH_ROLE, drift.BACKUP], ids=str)
def test_all_members_are_changed_at_once_and_one_command_brings_the_chain_back(
    cluster: Settings, controller: Controller, change: Change
) -> None:
    drift.apply(cluster, cluster.hosts, change)
    time.sleep(OBSERVATION_S)
    assert set(heights(cluster).values()) == {None}
    assert history.find_double_signing(cluster) == []
    repair(cluster, controller, f"repair all {change}")


def test_a_rollback_is_refused_while_node_1_lacks_its_configuration(cluster: Settings, controller: Controller) -> None:
    drift.apply(cluster, cluster.hosts[:1], drift.LOST_DIRECTORY)
    outcome = controller.run("rollback-refused", "--tags", "rollback")
    assert outcome.code != 0
    assert "configuration is missing on node-1" in outcome.text and "Nothing was changed" in outcome.text
    wait_for_new_blocks(cluster, cluster.hosts[1:])
    repair(cluster, controller, "repair-after-refused-rollback")


def test_a_stopped_member_starts_although_another_host_is_off(cluster: Settings, controller: Controller) -> None:
    *_others, off = cluster.hosts
    machine.execute(cluster.hosts[0], ["systemctl", "stop", f"{cluster.layout.unit}.service"])
    machine.power_cut(off)
    outcome = controller.run("outage")
    assert outcome.code == 2 and "Started node-1, because another host is unreachable." in outcome.text, outcome.tail()
    assert "Run preflight checks" not in outcome.text, outcome.tail()
    assert "Health: degraded. Block production has resumed." in outcome.text, outcome.tail()
    wait_for_new_blocks(cluster, cluster.hosts[:2])
    fleet.power_on(cluster, [off])
    repair(cluster, controller, "repair-after-outage")


# Last: node-1 produces blocks of its own afterwards, as it did before the cluster.
def test_node_1_from_before_the_cluster_is_reported_and_leaves_the_cluster_intact(
    cluster: Settings, controller: Controller
) -> None:
    host = cluster.hosts[0]
    machine.power_cut(host)
    shutil.rmtree(host.upper)
    saved = cluster.state / "saves" / "before" / host.name
    subprocess.run(["cp", "--archive", str(saved), str(host.upper)], check=True)
    fleet.power_on(cluster, [host])
    for name, arguments in {
        "preflight": ("--tags", "preflight"),
        "no-tags": (),
        "rollback": ("--tags", "rollback"),
    }.items():
        outcome = controller.run(f"old-{name}", *arguments)
        assert outcome.code != 0, outcome.tail()
        assert "node-1 has outdated state" in outcome.text, outcome.tail()
        assert "Stop its unit immediately" in outcome.text or "stop its unit immediately" in outcome.text
    for other in cluster.hosts[1:]:
        assert history.mode(cluster, other) == "raft"
    wait_for_new_blocks(cluster, cluster.hosts[1:])
    with pytest.raises(RpcError):
        history.blocks(cluster, cluster.hosts[1], 10**6, 10**6)
