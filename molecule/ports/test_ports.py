# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Only members reach the Raft ports, in every cluster of a chain, and two chains can share their hosts."""

from __future__ import annotations

import dataclasses
import re
from collections.abc import Sequence
from pathlib import Path

import pytest
import yaml

from lab import chain, fleet, machine
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import history, power
from lab.testkit.playbook import Controller

# Connects as Raft does, from the address that the kernel chooses unless the first argument names one.
CONNECT = """
import socket, sys
for target in sys.argv[2:]:
    host, port = target.rsplit(":", 1)
    try:
        socket.create_connection((host, int(port)), 5, (sys.argv[1], 0)).close()
        print(target)
    except ConnectionRefusedError:
        pass
"""
RESTORED_S = 60


def reached(lab: Settings, source: Host, targets: Sequence[Host], source_address: str = "") -> set[str]:
    """The hosts of which at least one Raft port takes a connection from another host; the others refuse it."""
    first = lab.layout.ports["raft"]
    addresses = {f"{host.address}:{port}": host.name for host in targets for port in (first, first + 1)}
    answers = machine.execute(source, ["python3", "-c", CONNECT, source_address, *addresses]).stdout.split()
    return {addresses[address] for address in answers}


def lock_outs(lab: Settings, members: Sequence[Host]) -> list[str]:
    """Pairs of members of which the second refuses the first."""
    return [
        f"{source.name} -> {target.name}"
        for source in members
        for target in members
        if target.name not in reached(lab, source, [target])
    ]


def rules(host: Host) -> list[str]:
    """Return the tables, units and files of the first chain's Raft firewall on a host."""
    tables = machine.execute(host, ["nft", "list", "tables"]).stdout
    units = machine.execute(
        host, ["systemctl", "list-units", "--all", "--plain", "--no-legend", "evnode-raft-*"]
    ).stdout
    files = [path.name for path in (machine.root(host) / "etc/systemd/system").rglob("evnode-raft-*")]
    found = [*(line for line in tables.splitlines() if "evnode_raft" in line), *units.splitlines(), *files]
    return [line for line in found if "testnet" not in line]


def write_inventory(lab: Settings, path: Path) -> Path:
    path.write_text(yaml.safe_dump(fleet.inventory(lab)), encoding="utf-8")
    return path


@pytest.fixture(scope="module")
def three(lab: Settings, directory: Path) -> Path:
    """The inventory of the first three hosts."""
    return write_inventory(dataclasses.replace(lab, size=3), directory / "three.yml")


@pytest.fixture(scope="module")
def testnet(lab: Settings) -> Settings:
    """Start another chain on the first host; the lab as this chain's operator sees it."""
    layout = dataclasses.replace(
        lab.layout,
        unit="ev-node-testnet",
        binary=f"{lab.layout.binary}-testnet",
        home=f"{lab.layout.user_home}/.testnet",
        passphrase_file=f"{lab.layout.user_home}/.testnet/passphrase",
        chain_id="lab-testnet-1",
        settings={**lab.layout.settings, "da.namespace": "testnet-header", "da.data_namespace": "testnet-data"},
        ports={"rpc": 7431, "p2p": 7776, "raft": lab.layout.ports["raft"], "app": 9190},
    )
    second, first = dataclasses.replace(lab, layout=layout, size=3), lab.hosts[0]
    names = layout.names(address=first.address, da_address=chain.da_address(lab))
    chain.install(second, first, chain.binary(lab), names)
    machine.execute(first, ["systemctl", "daemon-reload"])
    machine.execute(first, ["systemctl", "enable", "--quiet", "--now", f"{layout.unit}.service"])
    chain.wait_for_blocks(second, first, above=1)
    return second


@pytest.fixture(scope="module", autouse=True)
def _another_source_address(lab: Settings) -> None:
    """Give one member's interface another first address, from which the kernel then connects."""
    host = lab.hosts[1]
    first = host.address.rpartition(".")[0] + f".{100 + host.number}"
    commands = [f"address del {host.address}/24 dev eth0", f"address add {first}/24 dev eth0"]
    commands += [f"address add {host.address}/24 dev eth0"]
    machine.execute(host, ["sh", "-ec", "; ".join(f"ip {command}" for command in commands)])


def problems(lab: Settings, members: Sequence[Host], outsider: Host | None) -> list[str]:
    """What keeps the members from being one cluster whose Raft ports refuse all other hosts."""
    power.wait_for_leader(lab, list(members))
    receipt = history.receipt(lab, lab.hosts[0])
    found = history.cluster_problems(lab, receipt["n"], receipt["hash"], members) + lock_outs(lab, members)
    return found + [f"{outsider.name} reaches {name}" for name in (reached(lab, outsider, members) if outsider else ())]


def test_a_handover_is_aborted_before_it_kills_another_process(
    lab: Settings, controller: Controller, three: Path
) -> None:
    holder, port = lab.hosts[1], lab.layout.ports["raft"]
    height = history.height(lab, lab.hosts[0]) or 0
    made = history.blocks(lab, lab.hosts[0], 1, height)
    machine.execute(holder, ["systemd-run", "--unit=other-chain", "python3", "-m", "http.server", str(port)])
    outcome = controller.run("taken", "--skip-tags", "preflight,plan,verify,finalize", inventory=three)
    state = machine.execute(holder, ["systemctl", "is-active", "other-chain"], check=False).stdout.strip()
    machine.execute(holder, ["systemctl", "stop", "other-chain"])
    assert outcome.code != 0 and state == "active", outcome.tail()
    assert f"{holder.address}:{port} is in use by" in outcome.text and "of other-chain.service" in outcome.text
    assert history.single_problems(lab, made) == []


@pytest.mark.usefixtures("testnet")
def test_the_ports_stay_open_on_request(lab: Settings, controller: Controller, three: Path) -> None:
    outcome = controller.run("open", "-e", "evnode_close_raft_ports=false", inventory=three)
    assert outcome.code == 0, outcome.errors()
    power.wait_for_leader(lab, lab.hosts[:3])
    assert reached(lab, lab.hosts[4], lab.hosts[:3]) == {host.name for host in lab.hosts[:3]}


def test_other_hosts_are_refused(lab: Settings, controller: Controller, three: Path) -> None:
    outcome = controller.run("closed", inventory=three)
    assert outcome.code == 0, outcome.errors()
    assert controller.report()["missing_protections"] == []
    assert problems(lab, lab.hosts[:3], lab.hosts[4]) == []
    for arguments in ((), ("--check",)):
        again = controller.run("again", *arguments, inventory=three)
        assert (again.code, again.count("changed")) == (0, 0), again.tail()


def test_the_rules_come_back_after_a_flush_and_a_boot(lab: Settings) -> None:
    members, outsider = lab.hosts[:3], lab.hosts[4]
    for host in members:
        machine.execute(host, ["nft", "flush", "ruleset"])

    def open_ports() -> str | None:
        return ", ".join(sorted(reached(lab, outsider, members))) or None

    wait_for("the rules", open_ports, timeout=RESTORED_S, interval=1)
    machine.power_cut(members[2])
    fleet.power_on(lab, [members[2]])
    assert reached(lab, outsider, members) == set()
    assert problems(lab, members, outsider) == []


def test_each_chain_gets_ports_of_its_own(
    lab: Settings, controller: Controller, testnet: Settings, directory: Path
) -> None:
    path = write_inventory(testnet, directory / "testnet.yml")
    refused = controller.run("same-ports", inventory=path)
    assert refused.code != 0 and "port-taken" in refused.text, refused.tail()
    free = re.search(r"free on all members, (\d+) for example", refused.text)
    watch = re.search(r"Set evnode_watch_port [^.]+ for example to (\d+)", refused.text)
    assert free and watch, refused.tail()

    ports = f"evnode_raft_port={free[1]} evnode_watch_port={watch[1]}"
    outcome = controller.run("testnet", "-e", ports, inventory=path)
    assert outcome.code == 0, outcome.errors()
    assert controller.report()["missing_protections"] == []
    assert "can reach the members' Raft port" not in outcome.text
    layout = dataclasses.replace(testnet.layout, ports={**testnet.layout.ports, "raft": int(free[1])})
    for each in (lab, dataclasses.replace(testnet, layout=layout)):
        assert problems(each, lab.hosts[:3], lab.hosts[4]) == []


def test_new_members(lab: Settings, controller: Controller) -> None:
    controller.run_tags("plan")
    assert list(controller.report()["plan"]["pauses"]) == ["to the single sequencer", "to the cluster"]
    outcome = controller.run("grow")
    assert outcome.code == 0, outcome.errors()
    assert [handover["to"] for handover in controller.report()["handovers"]] == ["single sequencer", "cluster"]
    assert problems(lab, lab.hosts, None) == []
    assert all(map(rules, lab.hosts))
    # Every host is a member now, so one of them connects from an address that no rule knows.
    source, stranger = lab.hosts[4], lab.hosts[4].address.rpartition(".")[0] + ".250"
    machine.execute(source, ["ip", "address", "add", f"{stranger}/32", "dev", "eth0"])
    try:
        assert reached(lab, source, lab.hosts[:4], stranger) == set()
    finally:
        machine.execute(source, ["ip", "address", "del", f"{stranger}/32", "dev", "eth0"])


def test_a_rollback_removes_the_rules_and_leaves_the_other_chain_alone(
    lab: Settings, controller: Controller, testnet: Settings
) -> None:
    controller.run_tags("rollback")
    assert {host.name: rules(host) for host in lab.hosts if rules(host)} == {}
    power.wait_for_leader(testnet)
    receipt = history.receipt(testnet, lab.hosts[0])
    assert history.cluster_problems(testnet, receipt["n"], receipt["hash"]) == []
