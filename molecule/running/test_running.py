# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A running cluster: upgrade, reboot and alerts. Then configuration drift, which a run without tags repairs."""

from __future__ import annotations

import hashlib
import re
import shutil
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

import pytest
import yaml

from lab import chain, fleet, machine, network
from lab.settings import Host, Settings
from lab.testkit import alerts, drift, haproxy, history, power
from lab.testkit.clients import Client
from lab.testkit.playbook import Controller

HOSTS = 3
# The clients use a load balancer of their own.
SETTINGS = {
    "evnode_client_proxy": False,
    "evnode_self_repair": False,
    "evnode_watch_port": 9310,
    "evnode_intake_ports": [9090],
}
FLAPPING_ALERTS = ["EvnodeLeaderChanges"]
# Long enough for a second sequencer to produce blocks, if the drift had let one start.
OBSERVATION_S = 6.0


@pytest.fixture(scope="module")
def last_block(lab: Settings, controller: Controller) -> tuple[int, str]:
    """The height and hash of the last block before the cutover. The snapshot `before` has no cluster yet."""
    fleet.save(lab, "before")
    chain.wait_for_blocks(lab, lab.hosts[0], above=history.height(lab, lab.hosts[0]) or 0)
    outcome = controller.run("migrate", "--skip-tags", "preflight,plan,verify")
    assert outcome.code == 0, outcome.errors()
    receipt = history.receipt(lab, lab.hosts[0])
    return receipt["n"], receipt["hash"]


@pytest.fixture(autouse=True)
def leader(lab: Settings, last_block: tuple[int, str]) -> Host:
    """Every test begins with all members in sync."""
    return power.wait_for_leader(lab)


def all_but(lab: Settings, host: Host) -> list[Host]:
    return [other for other in lab.hosts if other != host]


def binaries(lab: Settings) -> list[str]:
    """Return the checksum of each member's binary, and the names of leftover binaries beside it."""

    def describe(host: Host) -> str:
        path = machine.root(host) / lab.layout.binary.lstrip("/")
        leftovers = sorted(found.name for found in path.parent.glob(f"{path.name}.*"))
        return " ".join([hashlib.sha256(path.read_bytes()).hexdigest(), *leftovers])

    return [describe(host) for host in lab.hosts]


def restart_order(lab: Settings) -> list[str]:
    """Return the members in the order in which the last run restarted them."""
    first = {}
    for host in lab.hosts:
        settled = [entry for entry in history.journal(lab, host) if entry["event"] == "settled"]
        first[host.name] = next(entry["at"] for entry in settled if entry["run"] == settled[-1]["run"])
    return sorted(first, key=first.__getitem__)


def test_rolling_upgrade(
    lab: Settings, controller: Controller, last_block: tuple[int, str], directory: Path, note: Callable[[str], None]
) -> None:
    binary = directory / "newer"
    binary.write_bytes(chain.binary(lab).read_bytes() + b"newer")
    check_run = controller.run("rehearsal", "--tags", "restart", "-e", f"evnode_program={binary}", "--check")
    assert check_run.code == 0, check_run.errors()
    last = power.wait_for_leader(lab).name
    assert f", {last} one at a time, with the binary" in check_run.text, check_run.tail()
    low, high = map(float, re.findall(r"Expected downtime: ([\d.]+) to ([\d.]+) s", check_run.text)[0])
    begin = history.height(lab, lab.hosts[0]) or 0
    with (
        haproxy.run_haproxy(lab, directory, lab.layout.ports["app"]) as (address, port),
        Client(lab, lab.hosts[1], 10, address, port=port) as client,
    ):
        outcome = controller.run("upgrade", "--tags", "restart", "-e", f"evnode_program={binary}")
    assert outcome.code == 0, outcome.errors()
    count = client.count()
    assert count.accepted > 100 and (count.lost, count.twice) == ([], [])
    assert binaries(lab) == [hashlib.sha256(binary.read_bytes()).hexdigest()] * len(lab.hosts)
    assert history.cluster_problems(lab, *last_block) == []
    downtime = history.max_block_gap_s(lab, lab.hosts[1], begin)
    note(f"upgrade: {downtime:.2f} s without a block, announced {low} to {high} s, {outcome.seconds:.0f} s")
    assert restart_order(lab)[-1] == last  # the order of the followers depends on their DA-included heights
    assert not any((machine.root(host) / f"run/evnode-ha/{lab.layout.unit}/lock.json").exists() for host in lab.hosts)
    assert f"All members run with the binary {binary}. Longest gap between blocks:" in outcome.text
    again = controller.run("upgraded", "--tags", "restart", "-e", f"evnode_program={binary}")
    assert (again.code, again.count("changed")) == (0, 0), again.tail()


def test_a_member_removed_from_the_inventory_still_counts(
    lab: Settings, controller: Controller, last_block: tuple[int, str], directory: Path
) -> None:
    inventory = directory / "two-members.yml"
    inventory.write_text(yaml.safe_dump(fleet.inventory(lab, lab.hosts[:2])), encoding="utf-8")
    outcome = controller.run("two-members", "--tags", "restart", inventory=inventory)
    assert outcome.code != 0 and outcome.count("changed") == 0, outcome.tail()
    assert "The cluster has 3 members and needs 2 for a quorum" in outcome.text


@pytest.mark.extended
def test_rolling_reboot(
    lab: Settings, controller: Controller, last_block: tuple[int, str], note: Callable[[str], None]
) -> None:
    def boot_time(host: Host) -> str:
        return machine.execute(host, ["systemctl", "show", "--property=UserspaceTimestamp"]).stdout

    begin, before = history.height(lab, lab.hosts[0]) or 0, list(map(boot_time, lab.hosts))
    with fleet.power_on_after_reboot(lab):
        outcome = controller.run("boot", "--tags", "restart", "-e", "evnode_reboot=true")
    assert outcome.code == 0, outcome.errors()
    assert not set(before) & set(map(boot_time, lab.hosts))
    assert history.cluster_problems(lab, *last_block) == []
    note(f"boot: {history.max_block_gap_s(lab, lab.hosts[0], begin):.2f} s without a block, {outcome.seconds:.0f} s")


def test_broken_binary_affects_only_one_member(
    lab: Settings, controller: Controller, last_block: tuple[int, str], directory: Path
) -> None:
    before = binaries(lab)
    broken = directory / "broken"
    broken.write_text("#!/bin/sh\nexit 1\n", encoding="utf-8")
    arguments = ("-e", f"evnode_program={broken}", "-e", "evnode_health_timeout=15")
    outcome = controller.run("broken", "--tags", "restart", *arguments)
    assert outcome.code != 0
    assert "It was rolled back to its previous binary" in outcome.text, outcome.tail()
    assert [found.split()[0] for found in binaries(lab)] == [found.split()[0] for found in before]
    assert history.cluster_problems(lab, *last_block) == []


def test_alerts_fire_and_resolve(lab: Settings, last_block: tuple[int, str], directory: Path) -> None:
    unit, (_left, second, first) = f"{lab.layout.unit}.service", lab.hosts
    with alerts.run_prometheus(lab, directory) as prometheus:
        prometheus.wait(set())
        machine.execute(first, ["systemctl", "stop", unit])
        prometheus.wait({"EvnodeMemberDown", "EvnodeNoMargin"})
        machine.execute(second, ["systemctl", "stop", unit])
        # Members without a quorum exit and restart, each time in a later term.
        prometheus.wait({"EvnodeMemberDown", "EvnodeNoBlock", "EvnodeNoQuorum"}, [*FLAPPING_ALERTS, "EvnodeNoMargin"])
        for host in lab.hosts:
            machine.execute(host, ["systemctl", "start", "--no-block", unit])
        power.wait_for_leader(lab)
        prometheus.wait(set(), FLAPPING_ALERTS)
        chain.stop_da(lab)
        # The DA monitor probes only twice a minute, so its alert may come and go later than the others.
        maybe = [*FLAPPING_ALERTS, "EvnodeDaCannotPublish"]
        prometheus.wait({"EvnodeDaBacklog", "EvnodeDaNotPublishing"}, maybe)
        chain.start_da(lab)
        prometheus.wait(set(), maybe)
        isolated = all_but(lab, power.wait_for_leader(lab))[0]
        network.partition(lab, isolated, all_but(lab, isolated))
        prometheus.wait({"EvnodeMemberLags"}, [*maybe, "EvnodeNoMargin", "EvnodePortClosed"])
        network.set_cuts(lab, set())
        prometheus.wait(set(), FLAPPING_ALERTS)
    power.wait_for_leader(lab)
    assert history.cluster_problems(lab, *last_block) == []


def test_a_stopped_member_starts_although_another_host_is_off(lab: Settings, controller: Controller) -> None:
    *others, off = lab.hosts
    machine.execute(others[0], ["systemctl", "stop", f"{lab.layout.unit}.service"])
    machine.power_cut(off)
    outcome = controller.run("outage")
    assert outcome.code == 2 and "Started node-1, because another host is unreachable." in outcome.text, outcome.tail()
    assert "Run preflight checks" not in outcome.text, outcome.tail()
    assert "Health: degraded. Block production has resumed." in outcome.text, outcome.tail()
    power.wait_for_leader(lab, others)
    fleet.power_on(lab, [off])


def apply_drift(lab: Settings, change: drift.Change, host: Host) -> None:
    """Apply drift to one member, and assert that the others continue and that no height is signed twice."""
    drift.apply(lab, [host], change)
    time.sleep(OBSERVATION_S)
    power.wait_for_leader(lab, lab.hosts if change.keeps_running else all_but(lab, host))
    assert (history.height(lab, host) is not None) == change.keeps_running
    assert history.find_double_signing(lab) == []


def repair(lab: Settings, controller: Controller) -> None:
    """Run without tags once, and assert that all members are in sync and have no fork."""
    outcome = controller.run("repair")
    assert outcome.code == 0, outcome.errors()
    power.wait_for_leader(lab)
    assert history.find_double_signing(lab) == []
    assert history.disagreements(lab, 1, min(history.height(lab, host) or 1 for host in lab.hosts)) == []


@pytest.mark.parametrize("change", [drift.ROLE, drift.PACKAGE], ids=str)
def test_each_member_is_changed_in_turn_and_stays_a_member(lab: Settings, change: drift.Change) -> None:
    """The next test repairs these changes too."""
    for host in lab.hosts:
        apply_drift(lab, change, host)


def test_the_leader_is_stopped_by_a_change_and_the_others_continue(
    lab: Settings, controller: Controller, leader: Host
) -> None:
    apply_drift(lab, drift.THOROUGH_ROLE, leader)
    repair(lab, controller)


def test_one_run_repairs_all_members_at_once(lab: Settings, controller: Controller) -> None:
    drift.apply(lab, lab.hosts, drift.BACKUP)
    time.sleep(OBSERVATION_S)
    assert {history.height(lab, host) for host in lab.hosts} == {None}
    assert history.find_double_signing(lab) == []
    repair(lab, controller)


def test_a_rollback_is_refused_while_node_1_lacks_its_configuration(lab: Settings, controller: Controller) -> None:
    apply_drift(lab, drift.LOST_DIRECTORY, lab.hosts[0])
    outcome = controller.run("rollback-refused", "--tags", "rollback")
    assert outcome.code != 0
    assert "configuration is missing on node-1" in outcome.text and "Nothing was changed" in outcome.text
    power.wait_for_leader(lab, lab.hosts[1:])
    repair(lab, controller)


# Last: node-1 produces blocks of its own afterwards, as it did before the cluster.
def test_node_1_from_before_the_cluster_is_reported_and_leaves_the_cluster_intact(
    lab: Settings, controller: Controller, leader: Host
) -> None:
    host, *others = lab.hosts
    blocks = history.blocks(lab, leader, 1, history.height(lab, leader) or 1)
    machine.power_cut(host)
    shutil.rmtree(host.upper)
    subprocess.run(["cp", "--archive", str(lab.state / "saves" / "before" / host.name), str(host.upper)], check=True)
    fleet.power_on(lab, [host])
    for name, arguments in {"no-tags": (), "rollback": ("--tags", "rollback")}.items():
        outcome = controller.run(f"old-{name}", *arguments)
        assert outcome.code != 0 and "node-1 has outdated state" in outcome.text, outcome.tail()
        assert "stop its unit immediately" in outcome.text.lower()
    power.wait_for_leader(lab, others)
    for other in others:
        assert history.mode(lab, other) == "raft"
        assert [block.header for block in history.blocks(lab, other, 1, len(blocks))] == [
            block.header for block in blocks
        ]
