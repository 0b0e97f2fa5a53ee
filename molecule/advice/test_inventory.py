# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The inventory is reordered, mixes up two hosts, lacks one, or renames all. Version 1.5.0 has created the cluster."""

from __future__ import annotations

import re
from collections.abc import Mapping
from pathlib import Path

import pytest
import yaml

from lab import chain, fleet, machine
from lab.bench import export_tree
from lab.settings import Settings
from lab.testkit import history, operator, power
from lab.testkit.playbook import RELEASED_SETTINGS, Controller, Outcome, Status

pytestmark = pytest.mark.extended

HOSTS = 3
RELEASE = "c77c4af"
RUNS = (
    ("all",),
    ("plan",),
    ("verify",),
    ("restart",),
    ("lead", "-e", "evnode_leader=node-2"),
    ("backup",),
    ("rebuild", "-e", "evnode_rebuild=node-2"),
    ("rollback",),
)


def write_inventory(controller: Controller, addresses: Mapping[str, str]) -> None:
    """The first host is in evnode_sequencer."""
    first, *others = addresses
    inventory = fleet.inventory(controller.lab)
    inventory["all"]["children"]["evnode_members"]["children"] = {
        group: {"hosts": {name: {"ansible_host": addresses[name]} for name in names}}
        for group, names in (("evnode_sequencer", [first]), ("evnode_joiners", others))
    }
    controller.inventory.write_text(yaml.safe_dump(inventory, sort_keys=False), encoding="utf-8")


def list_addresses(lab: Settings, *positions: int) -> dict[str, str]:
    return {lab.hosts[position].name: lab.hosts[position].address for position in positions}


def read_hosts(lab: Settings, command: str) -> list[str]:
    return [machine.execute(host, ["sh", "-ec", command]).stdout for host in lab.hosts]


def read_identities(lab: Settings) -> list[dict[str, str]]:
    """Return the node ID, the Raft address and the peers with which each node starts."""
    texts = read_hosts(lab, f"cat /etc/evnode-ha/{lab.layout.unit}/raft/args.env")
    return [dict(re.findall(r"--evnode\.(raft\.node_id|raft\.raft_addr|\w+\.peers)=(\S+)", text)) for text in texts]


def read_processes(lab: Settings) -> list[str]:
    return read_hosts(lab, f"systemctl show --property MainPID {lab.layout.unit}")


def list_reasons(status: Status) -> list[str]:
    return [each["id"] for each in status.health["reasons"] if each["severity"] != "notice"]


def run(controller: Controller, tag: str, *arguments: str) -> Outcome:
    return operator.run(controller, tag, "--tags", tag, *arguments)


def rename(controller: Controller, *names: str) -> None:
    write_inventory(controller, {name: host.address for name, host in zip(names, controller.lab.hosts, strict=True)})


def stop_chain(lab: Settings) -> None:
    for host in lab.hosts[1:]:
        machine.execute(host, ["systemctl", "stop", lab.layout.unit])


def wait_for_new_blocks(lab: Settings) -> None:
    leader = power.wait_for_leader(lab)
    history.wait_for_height(lab, chain.wait_for_blocks(lab, leader, above=0) + 3)


@pytest.fixture(scope="module")
def cluster(lab: Settings, directory: Path, controller: Controller) -> Settings:
    """Its joiners were not in alphabetical order. This version has updated it since."""
    source = export_tree(RELEASE)
    released = Controller(
        lab, directory / "released", cwd=source, collections=source / "collections", settings=RELEASED_SETTINGS
    )
    for each in (released, controller):
        write_inventory(each, list_addresses(lab, 0, 2, 1))
        each.run_tags("all")
    controller.run_tags("restart")
    return lab


def test_reordered_hosts_change_nothing(cluster: Settings, controller: Controller) -> None:
    write_inventory(controller, list_addresses(cluster, 0, 1, 2))
    processes = read_processes(cluster)
    outcome = controller.run_tags("repair")
    assert outcome.count("changed") == 0 and "takes a restart" not in outcome.text, outcome.tail()
    assert read_processes(cluster) == processes


def test_swapped_addresses_are_the_one_cause(cluster: Settings, controller: Controller) -> None:
    first, second, third = cluster.hosts
    swapped = {first.name: first.address, second.name: third.address, third.name: second.address}
    write_inventory(controller, swapped)
    identities = read_identities(cluster)
    status = controller.run_status()
    assert list_reasons(status) == ["inventory-mismatch"]
    cause = f"The host that it calls node-2 ({third.address}) says that it is node-3."
    for command in RUNS:
        refused = controller.run(command[0], "--tags", *command)
        assert refused.code != 0 and cause in refused.text and refused.count("changed") == 0, refused.tail()

    machine.execute(third, ["systemctl", "stop", cluster.layout.unit])
    assert ("member-stopped", third.name) in controller.run_status().reasons()
    stop_chain(cluster)
    repaired = run(controller, "repair")
    assert repaired.code != 0 and cause in repaired.text, repaired.tail()
    wait_for_new_blocks(cluster)
    assert read_identities(cluster) == identities

    entries = re.search(r"Correct these entries of the inventory: (.*?\})\.", repaired.text)
    assert entries, repaired.tail()
    corrected = yaml.safe_load(entries[1].replace("; ", "\n"))
    write_inventory(controller, {**swapped, **{name: each["ansible_host"] for name, each in corrected.items()}})
    operator.wait_until_healthy(controller)


def test_a_missing_host_is_the_one_cause(cluster: Settings, controller: Controller) -> None:
    """It is the leader, so the blocks come from a host that no run reads."""
    controller.run_tags("lead", "-e", "evnode_leader=node-3")
    write_inventory(controller, list_addresses(cluster, 0, 1))
    status = controller.run_status()
    assert list_reasons(status) == ["not-in-inventory"]
    remedy = re.search(r"Put (\S+) back into the inventory, at ([\d.]+),", status.outcome.text)
    assert remedy, status.outcome.tail()
    # A rollback works without a member.
    for command in (*RUNS[:-1], ("repair",)):
        refused = run(controller, *command)
        assert refused.code != 0 and remedy[0] in refused.text, refused.tail()
    write_inventory(controller, {**list_addresses(cluster, 0, 1), remedy[1]: remedy[2]})
    operator.wait_until_healthy(controller)


def test_repair_resumes_the_chain_of_renamed_hosts(cluster: Settings, controller: Controller) -> None:
    rename(controller, "seq-c", "seq-b", "seq-a")
    identities = read_identities(cluster)
    status = controller.run_status()
    assert status.health["state"] == "healthy" and "seq-c was node-1" in status.reasons()["hosts-renamed", None]

    stop_chain(cluster)
    repaired = run(controller, "repair")
    assert repaired.code == 0 and "Block production has resumed" in repaired.text, repaired.tail()
    wait_for_new_blocks(cluster)
    assert read_identities(cluster) == identities
    controller.run_tags("lead", "-e", "evnode_leader=seq-b")
    assert power.wait_for_leader(cluster) == cluster.hosts[1]


def test_migrate_gives_renamed_hosts_a_new_cluster(cluster: Settings, controller: Controller) -> None:
    rename(controller, "seq-c", "seq-b", "seq-a")
    variables = controller.inventory.parent / "host_vars" / "seq-a.yml"
    variables.parent.mkdir()
    variables.write_text("evnode_node_id: third\n", encoding="utf-8")
    operator.follow(controller, run(controller, "status"), "short downtimes, run ")
    assert [each["raft.node_id"] for each in read_identities(cluster)] == ["seq-c-2", "seq-b-2", "third-2"]
    assert history.find_double_signing(cluster) == []


def test_new_names_restart_no_node(cluster: Settings, controller: Controller) -> None:
    """Last, because it ends the cluster."""
    rename(controller, "one", "two", "three")
    processes = read_processes(cluster)
    repaired = operator.follow(controller, run(controller, "status"), r"logs and metrics\.\s+Run ")
    assert "new names" not in repaired.text and "takes a restart" not in repaired.text, repaired.tail()
    assert read_processes(cluster) == processes
    assert controller.run_tags("repair").count("changed") == 0

    controller.run_tags("rollback")
    status = controller.run_status()
    assert (status.health["state"], status.health["producer"]) == ("healthy", "one")
    assert history.find_double_signing(cluster) == []
