# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The manual's planned operations, run from its pages: members, upgrades, rollback and uninstall."""

from __future__ import annotations

import hashlib

import pytest

from lab import chain, execution, fleet, machine
from lab.testkit import history, manual_steps, power
from lab.testkit.client_upgrade import Clients, write_build
from lab.testkit.manual import Procedure
from lab.testkit.manual_steps import assert_one_growing_chain

pytestmark = pytest.mark.extended

EXECUTION = "geth on node-1"
PACKAGES = "restic"
MEMBERS, UPGRADE, ROLLBACK = "docs/operate/members.md", "docs/operate/upgrade.md", "docs/migrate/rollback.md"


@pytest.fixture(scope="module")
def controller(lab, directory):
    return manual_steps.create_controller(lab, directory)


@pytest.fixture(scope="module")
def cluster(controller):
    controller.run_tags("all")
    return controller.lab


def read_nodes(cluster):
    return Clients(cluster, cluster.layout.unit).read_all()


def read_clients(cluster):
    return Clients(cluster, execution.UNIT).read_all()


def read_last_blocks(cluster):
    leader = power.wait_for_leader(cluster)
    height = history.height(cluster, leader)
    return history.blocks(cluster, leader, height - 2, height)


def test_replace_a_lost_host(controller, cluster):
    manual_steps.provide_blank_host(cluster, cluster.hosts[2])
    power.wait_for_leader(cluster, cluster.hosts[:2])
    with Procedure(controller, f"{MEMBERS}#replace-a-lost-host") as page:
        page.run("--check")
        assert history.mode(cluster, cluster.hosts[2]) is None
        assert "p2p.peers" in page.run("evnode_wiped").text
    assert history.mode(cluster, cluster.hosts[2]) == "raft"
    assert_one_growing_chain(cluster)


def test_add_members_and_remove_them_again(lab, controller, cluster):
    manual_steps.set_members(controller, lab.hosts)
    with Procedure(controller, f"{MEMBERS}#add-or-remove-members") as page:
        page.run("plan")
        page.run("migrate")
    assert {history.mode(lab, host) for host in lab.hosts} == {"raft"}
    assert_one_growing_chain(lab)

    manual_steps.set_members(controller, cluster.hosts)
    controller.run_tags("all")
    assert [history.mode(lab, host) for host in lab.hosts[3:]] == ["follower", "follower"]
    fleet.run_on_each(lab.hosts[3:], machine.power_cut)
    assert_one_growing_chain(cluster)


def test_rebuild_a_member(controller, cluster):
    member = power.wait_for_following_joiner(cluster)
    with Procedure(controller, f"{MEMBERS}#rebuild-a-member", values={"node-3": member.name}) as page:
        before = read_nodes(cluster)
        page.run("--check")
        assert read_nodes(cluster) == before
        page.run("rebuild")
    assert machine.execute(member, ["find", cluster.layout.home, "-name", "*.before-rebuild-*"]).stdout
    assert_one_growing_chain(cluster)


def test_upgrade_the_node_and_undo_it(controller, cluster):
    old, new = chain.binary(cluster), controller.directory / "evm-new"
    checksum, before = write_build(old, new), read_nodes(cluster)
    values = {"/srv/chain/evm-new": str(new), "/srv/chain/evm-old": str(old)}
    with Procedure(controller, f"{UPGRADE}#rolling-upgrade", values=values) as page:
        page.run("--check")
        assert read_nodes(cluster) == before
        page.run("evnode_program")
    assert {node.sha256 for node in read_nodes(cluster)} == {checksum}

    with Procedure(controller, f"{UPGRADE}#undo-an-upgrade", values=values) as page:
        page.run("evnode_program")
    assert {node.sha256 for node in read_nodes(cluster)} == {hashlib.sha256(old.read_bytes()).hexdigest()}
    assert_one_growing_chain(cluster)


def test_upgrade_the_execution_clients(controller, cluster):
    new = controller.directory / "reth-new"
    checksum, before = write_build(execution.require_binary(cluster), new), read_clients(cluster)
    values = {"/srv/chain/reth-new": str(new)}
    with Procedure(controller, f"{UPGRADE}#upgrade-the-execution-clients", values=values) as page:
        page.run("--check")
        assert read_clients(cluster) == before
        page.run("evnode_execution_program")
    assert {client.sha256 for client in read_clients(cluster)} == {checksum}
    assert_one_growing_chain(cluster)


def test_change_the_flags_of_the_execution_clients(controller, cluster):
    Clients(cluster, execution.UNIT).edit_units("--http.port", "--rpc.gascap 60000000 --http.port")
    with Procedure(controller, f"{UPGRADE}#change-an-execution-clients-flags") as page:
        page.run("restart")
    assert all("--rpc.gascap 60000000" in client.command for client in read_clients(cluster))
    assert_one_growing_chain(cluster)


def test_restart_all_members_and_one(controller, cluster):
    before = read_nodes(cluster)
    with Procedure(controller, f"{UPGRADE}#rolling-restart") as page:
        page.run("evnode_restart=all")
    assert not set(before) & set(read_nodes(cluster))

    member, before = power.wait_for_following_joiner(cluster), read_nodes(cluster)
    with Procedure(controller, f"{UPGRADE}#restart-one-member", values={"node-2": member.name}) as page:
        page.run("evnode_restart")
    assert [old != new for old, new in zip(before, read_nodes(cluster), strict=True)] == [
        host == member for host in cluster.hosts
    ]
    assert_one_growing_chain(cluster)


def test_rolling_reboot(controller, cluster):
    before = {machine.init_pid(host) for host in cluster.hosts}
    with Procedure(controller, f"{UPGRADE}#rolling-reboot") as page, fleet.power_on_after_reboot(cluster):
        page.run("evnode_reboot")
    assert not before & {machine.init_pid(host) for host in cluster.hosts}
    assert_one_growing_chain(cluster)


def test_maintenance(controller, cluster):
    member = power.wait_for_leader(cluster)
    with Procedure(controller, f"{UPGRADE}#maintenance", values={"node-1": member.name}) as page:
        page.run("maintenance")
        machine.shutdown(member)
        fleet.power_on(cluster, [member])
        power.wait_for_leader(cluster, [host for host in cluster.hosts if host != member])
        assert not machine.pids(member, f"{cluster.layout.unit}.service")
        page.run("resume")
    assert_one_growing_chain(cluster)


def test_roll_back(controller, cluster):
    blocks = read_last_blocks(cluster)
    with Procedure(controller, f"{ROLLBACK}#roll-back") as page:
        page.run("--check")
        assert history.mode(cluster, cluster.hosts[0]) == "raft"
        page.run("rollback")
    assert history.single_problems(cluster, blocks, cluster=True) == []


def test_remove_the_joiners_and_uninstall(controller, cluster):
    first, unit = cluster.hosts[0], f"{cluster.layout.unit}.service"
    sequencer = machine.pids(first, unit)
    with Procedure(controller, f"{ROLLBACK}#remove-the-joiners") as page:
        page.run("remove")
    for joiner in cluster.hosts[1:]:
        assert not machine.pids(joiner, unit)
        assert machine.execute(joiner, ["find", cluster.layout.home, "-name", "signer.json"]).stdout == ""

    with Procedure(controller, f"{ROLLBACK}#uninstall") as page:
        page.run("evnode_uninstall")
    assert machine.execute(first, ["find", "/etc/systemd/system", "-name", "evnode-*"]).stdout == ""
    assert machine.pids(first, unit) == sequencer
    chain.wait_for_blocks(cluster, first, above=history.height(cluster, first))
