# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Day-two operations on a running cluster: a rolling upgrade, a failover drill, and a lost machine."""

from __future__ import annotations

import hashlib
import re
from collections.abc import Callable
from pathlib import Path

import pytest
import yaml

from lab import chain, fleet, machine, network, traffic
from lab.settings import Host, Settings
from lab.testkit import alerts, haproxy, history
from lab.testkit.playbook import Controller

HOSTS = 3
SETTINGS = {"evnode_watch_port": 9310, "evnode_intake_ports": [9090]}
FLAPPING_ALERTS = ["EvnodeLeaderChanges"]


@pytest.fixture(scope="module")
def last_block(lab: Settings, controller: Controller) -> tuple[int, str]:
    """The height and hash of the last block before the cutover."""
    outcome = controller.run("migrate", "--skip-tags", "preflight,plan,verify")
    assert outcome.code == 0, outcome.errors()
    receipt = history.receipt(lab, lab.hosts[0])
    return receipt["n"], receipt["hash"]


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
    (leader,) = history.leaders(lab)
    order = [host.name for host in lab.hosts if host.name != leader] + [leader]
    assert f"Restart {', '.join(order)} one at a time, with the binary" in check_run.text
    low, high = map(float, re.findall(r"Expected downtime: ([\d.]+) to ([\d.]+) s", check_run.text)[0])
    begin = history.height(lab, lab.hosts[0]) or 0
    with haproxy.send_traffic(lab, directory):
        outcome = controller.run("upgrade", "--tags", "restart", "-e", f"evnode_program={binary}")
    assert outcome.code == 0, outcome.errors()
    sent = traffic.check(lab, lab.hosts[1].name)
    assert sent.accepted > 100 and (sent.missing, sent.duplicate) == ([], [])
    assert binaries(lab) == [hashlib.sha256(binary.read_bytes()).hexdigest()] * len(lab.hosts)
    assert history.cluster_problems(lab, *last_block) == []
    downtime = history.max_block_gap_s(lab, lab.hosts[1], begin)
    note(f"upgrade: {downtime:.2f} s without a block, announced {low} to {high} s, {outcome.seconds:.0f} s")
    assert restart_order(lab) == order
    assert f"All members run with the binary {binary}. Longest gap between blocks:" in outcome.text
    again = controller.run("upgraded", "--tags", "restart", "-e", f"evnode_program={binary}")
    assert (again.code, again.count("changed")) == (0, 0), again.tail()
    assert "Nothing to apply" in again.text


def test_one_member_is_restarted_on_request(lab: Settings, controller: Controller, last_block: tuple[int, str]) -> None:
    def processes() -> dict[str, set[int]]:
        return {host.name: machine.pids(host, f"{lab.layout.unit}.service") for host in lab.hosts}

    follower = next(host.name for host in lab.hosts if host.name not in history.leaders(lab))
    before = processes()
    outcome = controller.run("requested", "--tags", "restart", "-e", f"evnode_restart={follower}")
    assert outcome.code == 0, outcome.errors()
    assert [name for name, pids in processes().items() if pids != before[name]] == [follower]
    assert f"Restarted {follower}: requested with evnode_restart." in outcome.text
    assert not any((machine.root(host) / f"run/evnode-ha/{lab.layout.unit}/lock.json").exists() for host in lab.hosts)


def test_a_member_removed_from_the_inventory_still_counts(
    lab: Settings, controller: Controller, last_block: tuple[int, str], directory: Path
) -> None:
    inventory = directory / "two-members.yml"
    inventory.write_text(yaml.safe_dump(fleet.inventory(lab, lab.hosts[:2])), encoding="utf-8")
    outcome = controller.run("two-members", "--tags", "restart", inventory=inventory)
    assert outcome.code != 0 and outcome.count("changed") == 0, outcome.tail()
    assert "The cluster has 3 members and needs 2 for a quorum" in outcome.text


def test_leadership_transfer_to_the_named_member(
    lab: Settings, controller: Controller, last_block: tuple[int, str], directory: Path, note: Callable[[str], None]
) -> None:
    begin = history.height(lab, lab.hosts[0]) or 0
    (leader,) = history.leaders(lab)
    successor = next(host.name for host in reversed(lab.hosts) if host.name != leader)
    with haproxy.send_traffic(lab, directory):
        outcome = controller.run("lead", "--tags", "lead", "-e", f"evnode_leader={successor}")
    assert outcome.code == 0, outcome.errors()
    assert history.leaders(lab) == [successor]
    sent = traffic.check(lab, successor)
    assert (sent.missing, sent.duplicate) == ([], [])
    assert history.cluster_problems(lab, *last_block) == []
    note(f"lead: {history.max_block_gap_s(lab, lab.host(successor), begin):.2f} s without a block")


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


def test_failover_drill(
    lab: Settings, controller: Controller, last_block: tuple[int, str], directory: Path, note: Callable[[str], None]
) -> None:
    """Without traffic: a leader that fails between executing and committing transactions is lost as a member."""
    with alerts.run_prometheus(lab, directory) as prometheus:
        outcome = controller.run("drill", "--tags", "drill")
        assert outcome.code == 0, outcome.errors()
        prometheus.wait({"EvnodeLeaderChanges"})
    faults = controller.report()["drill"]
    assert [fault["kind"] for fault in faults] == ["stopped", "killed", "frozen", "cut off"]
    assert all(fault["led"] != fault["leads"] for fault in faults), faults
    assert history.cluster_problems(lab, *last_block) == []
    note("; ".join(f"{fault['kind']} {fault['pause_s']} s" for fault in faults))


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


def test_alerts_fire_and_resolve(
    lab: Settings, controller: Controller, last_block: tuple[int, str], directory: Path
) -> None:
    unit, (_left, second, first) = f"{lab.layout.unit}.service", lab.hosts
    with alerts.run_prometheus(lab, directory) as prometheus:
        prometheus.wait(set())
        machine.execute(first, ["systemctl", "stop", unit])
        prometheus.wait({"EvnodeMemberDown", "EvnodeNoMargin"})
        machine.execute(second, ["systemctl", "stop", unit])
        # Members without a quorum exit and restart, each time in a later term.
        prometheus.wait({"EvnodeMemberDown", "EvnodeNoBlock", "EvnodeNoQuorum"}, [*FLAPPING_ALERTS, "EvnodeNoMargin"])
        outcome = controller.run("all-up", "--tags", "cutover")
        assert outcome.code == 0, outcome.errors()
        prometheus.wait(set(), FLAPPING_ALERTS)
        chain.stop_da(lab)
        # The DA monitor probes only twice a minute, so its alert may come and go later than the others.
        maybe = [*FLAPPING_ALERTS, "EvnodeDaCannotPublish"]
        prometheus.wait({"EvnodeDaBacklog", "EvnodeDaNotPublishing"}, maybe)
        chain.start_da(lab)
        prometheus.wait(set(), maybe)
        isolated = next(host for host in lab.hosts if host.name not in history.leaders(lab))
        network.partition(lab, isolated, [host for host in lab.hosts if host != isolated])
        prometheus.wait({"EvnodeMemberLags"}, [*maybe, "EvnodeNoMargin", "EvnodePortClosed"])
        network.set_cuts(lab, set())
        prometheus.wait(set(), FLAPPING_ALERTS)
    assert history.cluster_problems(lab, *last_block) == []
