# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Only members reach the Raft ports, in every cluster of a chain, and no member is kept away."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from pathlib import Path

import pytest
import yaml

from lab import fleet, machine
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import history
from lab.testkit.playbook import Controller, Outcome

# Connects as Raft does, from the address that the kernel chooses.
CONNECT = """
import socket, sys
for target in sys.argv[1:]:
    host, port = target.rsplit(":", 1)
    try:
        socket.create_connection((host, int(port)), 5).close()
        print(target)
    except ConnectionRefusedError:
        pass
"""
RESTORED_S = 60


def reached(lab: Settings, source: Host, targets: Sequence[Host]) -> set[str]:
    """The hosts of which at least one Raft port takes a connection from another host; the others refuse it."""
    first = lab.layout.ports["raft"]
    addresses = {f"{host.address}:{port}": host.name for host in targets for port in (first, first + 1)}
    answers = machine.execute(source, ["python3", "-c", CONNECT, *addresses]).stdout.split()
    return {addresses[address] for address in answers}


def lock_outs(lab: Settings, members: Sequence[Host]) -> list[str]:
    """Pairs of members of which the second refuses the first."""
    return [
        f"{source.name} -> {target.name}"
        for source in members
        for target in members
        if target.name not in reached(lab, source, [target])
    ]


def rules(host: Host) -> str:
    """What a host has of the rules, on disk and in systemd, in words."""
    tables = machine.execute(host, ["nft", "list", "tables"]).stdout
    units = machine.execute(
        host, ["systemctl", "list-units", "--all", "--plain", "--no-legend", "evnode-raft-*"]
    ).stdout
    files = [path.name for path in (machine.root(host) / "etc/systemd/system").rglob("evnode-raft-*")]
    return " ".join([*(line for line in tables.splitlines() if "evnode_raft" in line), *units.split(), *files])


@pytest.fixture(scope="module")
def inventory(lab: Settings, directory: Path) -> Callable[[int], Path]:
    """Write the inventory of the first hosts of the lab."""

    def write(count: int) -> Path:
        path = directory / f"{count}-members.yml"
        path.write_text(yaml.safe_dump(fleet.inventory(lab, lab.hosts[:count])), encoding="utf-8")
        return path

    return write


def come_from_another_address(host: Host) -> None:
    """Give an interface another first address, from which the kernel then connects."""
    first = host.address.rpartition(".")[0] + f".{100 + host.number}"
    commands = [f"address del {host.address}/24 dev eth0", f"address add {first}/24 dev eth0"]
    commands += [f"address add {host.address}/24 dev eth0"]
    machine.execute(host, ["sh", "-ec", "; ".join(f"ip {command}" for command in commands)])


@pytest.fixture(scope="module")
def cluster(lab: Settings, controller: Controller, inventory: Callable[[int], Path]) -> Outcome:
    """A cluster of three hosts out of five, one of which connects from another address than its own."""
    come_from_another_address(lab.hosts[1])
    outcome = controller.run("migrate", inventory=inventory(3))
    assert outcome.code == 0, outcome.errors()
    return outcome


def problems(lab: Settings, members: Sequence[Host], outsider: Host | None) -> list[str]:
    """What keeps the members from being one cluster whose Raft ports refuse all other hosts."""
    receipt = history.receipt(lab, lab.hosts[0])
    found = history.cluster_problems(lab, receipt["n"], receipt["hash"], members) + lock_outs(lab, members)
    return found + [f"{outsider.name} reaches {name}" for name in (reached(lab, outsider, members) if outsider else ())]


def test_other_hosts_are_refused(
    lab: Settings, controller: Controller, cluster: Outcome, inventory: Callable[[int], Path]
) -> None:
    assert problems(lab, lab.hosts[:3], lab.hosts[4]) == []
    assert "is open to every host" not in cluster.text
    assert "can reach the members' Raft port" not in cluster.text
    for arguments in ((), ("--check",)):
        again = controller.run("again", *arguments, inventory=inventory(3))
        assert (again.code, again.count("changed")) == (0, 0), again.tail()


def test_the_rules_come_back_after_a_flush_and_a_boot(lab: Settings, cluster: Outcome) -> None:
    members, outsider = lab.hosts[:3], lab.hosts[4]
    for host in members:
        machine.execute(host, ["nft", "flush", "ruleset"])
    assert reached(lab, outsider, members) == {host.name for host in members}

    def open_ports() -> str | None:
        return ", ".join(sorted(reached(lab, outsider, members))) or None

    wait_for("the rules", open_ports, timeout=RESTORED_S, interval=1)
    machine.power_cut(members[2])
    fleet.power_on(lab, [members[2]])
    assert reached(lab, outsider, members) == set()
    assert problems(lab, members, outsider) == []


def test_a_machine_that_takes_the_place_of_a_lost_one(
    lab: Settings, controller: Controller, cluster: Outcome, inventory: Callable[[int], Path]
) -> None:
    fleet.replace(lab, lab.hosts[2])
    wiped = ("-e", f"evnode_wiped={lab.hosts[2].name}")
    foretold = controller.run("replace-foretold", "--tags", "plan", *wiped, inventory=inventory(3))
    assert (foretold.code, foretold.count("changed")) == (0, 0), foretold.errors()
    assert f"Rejoin {lab.hosts[2].name} to the cluster" in foretold.text
    assert controller.report()["plan"]["pauses"] == {}
    leaders = history.leaders(lab)
    outcome = controller.run("replace", *wiped, inventory=inventory(3))
    assert outcome.code == 0, outcome.errors()
    assert (controller.report()["handovers"], history.leaders(lab)) == ([], leaders)
    assert problems(lab, lab.hosts[:3], lab.hosts[4]) == []


def test_new_members(lab: Settings, controller: Controller, cluster: Outcome, inventory: Callable[[int], Path]) -> None:
    foretold = controller.run("grow-foretold", "--tags", "plan", inventory=inventory(5))
    assert foretold.code == 0, foretold.errors()
    assert list(controller.report()["plan"]["pauses"]) == ["to the single sequencer", "to the cluster"]
    outcome = controller.run("grow", inventory=inventory(5))
    assert outcome.code == 0, outcome.errors()
    assert [handover["to"] for handover in controller.report()["handovers"]] == ["single sequencer", "cluster"]
    assert problems(lab, lab.hosts, None) == []
    outcome = controller.run("shrink", inventory=inventory(3))
    assert outcome.code == 0, outcome.errors()
    assert problems(lab, lab.hosts[:3], lab.hosts[4]) == []


def test_nothing_is_left_after_a_rollback(
    lab: Settings, controller: Controller, cluster: Outcome, inventory: Callable[[int], Path]
) -> None:
    outcome = controller.run("back", "--tags", "rollback", inventory=inventory(3))
    assert outcome.code == 0, outcome.errors()
    assert {host.name: rules(host) for host in lab.hosts if rules(host)} == {}
    outcome = controller.run("once-more", "-e", "evnode_close_raft_ports=false", inventory=inventory(3))
    assert outcome.code == 0, outcome.errors()
    assert reached(lab, lab.hosts[4], lab.hosts[:3]) == {host.name for host in lab.hosts[:3]}
    outcome = controller.run("closed", inventory=inventory(3))
    assert outcome.code == 0, outcome.errors()
    assert problems(lab, lab.hosts[:3], lab.hosts[4]) == []
