# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The manual's emergencies, run from its pages: outages, forced rollbacks, and a restore with node-4 as a full node."""

from __future__ import annotations

import copy
import re

import pytest

from lab import chain, execution, fleet, machine, network
from lab.shell import wait_for
from lab.testkit import archive, history, manual_steps, power, recovery
from lab.testkit.ledger import Ledger
from lab.testkit.manual import Procedure
from lab.testkit.manual_steps import assert_one_growing_chain

pytestmark = pytest.mark.extended

EXECUTION = "geth on node-1"
PACKAGES = "restic"
OUTAGE, ROLLBACK, BACKUP = "docs/troubleshoot/outage.md", "docs/migrate/rollback.md", "docs/operate/backup.md"
REPOSITORY, PASSWORD_FILE = "/srv/restic", "/root/restic-password"
LOCAL_REPOSITORY = {"sftp:backup-host:/evnode": REPOSITORY}


@pytest.fixture(scope="module")
def controller(lab, directory):
    return manual_steps.create_controller(lab, directory)


@pytest.fixture(scope="module")
def cluster(controller):
    write_settings(controller, "evnode_backup_secrets: false\n")
    controller.run_tags("all")
    return controller.lab


def write_settings(controller, text):
    (controller.directory / "inventory/group_vars/all.yml").write_text(text, encoding="utf-8")


def wait_until_no_leader(cluster):
    def find_problem():
        leaders = history.leaders(cluster)
        return f"leaders: {leaders}" if leaders else None

    wait_for("the loss of the leader", find_problem, timeout=120)


def test_one_host_is_lost_and_another_node_is_stopped(controller, cluster):
    survivor, stopped, lost = cluster.hosts
    machine.shutdown(lost)  # after a power cut, geth would execute the whole chain again
    power.wait_for_leader(cluster, [survivor, stopped])
    machine.execute(stopped, ["systemctl", "stop", cluster.layout.unit])
    wait_until_no_leader(cluster)
    with Procedure(controller, f"{OUTAGE}#find-the-cause") as page:
        page.run("status", fails=True)
    with Procedure(controller, f"{OUTAGE}#member-down") as page:
        page.run("repair")
    power.wait_for_leader(cluster, [survivor, stopped])


def test_back_up_with_a_member_down(controller, cluster):
    with Procedure(controller, f"{BACKUP}#with-a-member-down") as page:
        assert "Wrote the backup" in page.run("backup").text
    power.wait_for_leader(cluster, cluster.hosts[:2])
    fleet.power_on(cluster, cluster.hosts[2:])
    assert_one_growing_chain(cluster)


def test_reset_the_recorded_raft_indexes(controller, cluster):
    host = cluster.hosts[0]
    places = {"the host that the message names": [host]}
    with Procedure(controller, "docs/operate/services.md#reset-the-recorded-raft-indexes", places=places) as page:
        page.run_on_hosts("raft-logs.json")
    assert machine.pids(host, f"evnode-watch-{cluster.layout.unit}.service")


def test_crash_loop(controller, cluster):
    member, unit = power.wait_for_following_joiner(cluster), cluster.layout.unit
    machine.execute(member, ["systemctl", "stop", execution.UNIT])

    def find_problem():
        restarts = machine.execute(member, ["systemctl", "show", "--value", "--property=NRestarts", unit]).stdout
        return None if int(restarts) > 3 else f"{restarts} restarts"

    wait_for("a crash loop", find_problem, timeout=300, interval=1)
    with Procedure(controller, f"{OUTAGE}#crash-loop") as page:
        page.run("status")
    machine.execute(member, ["systemctl", "start", execution.UNIT])
    assert_one_growing_chain(cluster)


def test_no_leader(controller, cluster):
    first, second, third = cluster.hosts
    network.partition(cluster, first, [second, third])
    network.partition(cluster, second, [third])
    wait_until_no_leader(cluster)
    with Procedure(controller, f"{OUTAGE}#no-leader") as page:
        page.run("status", fails=True)
    network.set_cuts(cluster, set())
    assert_one_growing_chain(cluster)


def test_forced_rollback(controller, cluster):
    first = cluster.hosts[0]
    height = history.height(cluster, first)
    blocks = history.blocks(cluster, first, height, height)
    with Procedure(controller, f"{ROLLBACK}#forced-rollback") as page:
        page.run("--check")
        assert history.mode(cluster, first) == "raft"
        page.run("evnode_rollback_trust")
    history.wait_for_height(cluster, history.height(cluster, first) + history.PROGRESS_BLOCKS, [first])
    assert history.leaders(cluster) == [] and history.blocks(cluster, first, height, height) == blocks
    controller.run_tags("all")


def test_quorum_lost(controller, cluster):
    *lost, survivor = cluster.hosts
    power.wait_for_leader(cluster)
    height = history.height(cluster, survivor)
    blocks = history.blocks(cluster, survivor, 1, height)
    fleet.run_on_each(lost, machine.power_cut)
    wait_until_no_leader(cluster)
    with Procedure(controller, f"{OUTAGE}#quorum-lost") as page:
        page.run("status", fails=True)
        page.run("--check")
        assert history.mode(cluster, survivor) == "raft"
        page.run("evnode_rollback_trust")
        page.run("status")
    chain.wait_for_blocks(cluster, survivor, above=history.height(cluster, survivor))
    assert history.blocks(cluster, survivor, 1, height) == blocks


def test_migrate_from_the_survivor(controller, cluster):
    *lost, survivor = cluster.hosts
    for host in lost:
        manual_steps.provide_blank_host(cluster, host)
    manual_steps.set_members(controller, [survivor, *lost])
    controller.run_tags("all")
    assert_one_growing_chain(cluster)


@pytest.fixture(scope="module")
def checksum(controller, cluster):
    """Back up, and save the repository that has the backup. Each member has a local one in place of a server."""
    script = f"echo lab >{PASSWORD_FILE}; restic init --repo {REPOSITORY} --password-file {PASSWORD_FILE}"
    fleet.run_on_each(cluster.hosts, lambda host: machine.execute(host, ["sh", "-ec", script]))
    places = {"every member": cluster.hosts}
    with Procedure(controller, f"{BACKUP}#backups", values=LOCAL_REPOSITORY, places=places) as page:
        write_settings(controller, page.take("yaml"))
        page.run("openssl")
        written = page.run("backup").text
        page.run_on_hosts("restic backup")
    name, path = re.findall(r"to (node-\d):(/\S+\d)\.", written)[0]
    machine.execute(cluster.host(name), ["test", "!", "-e", path])
    archive.pack(cluster.host(name), controller.directory / "restic.tar", "-C", "/", REPOSITORY[1:], PASSWORD_FILE[1:])
    return re.findall(r"\b[0-9a-f]{64}\b", written)[-1]


@pytest.fixture(scope="module")
def restore(lab, controller, checksum):
    """Start the full node, which has the blocks after the backup."""
    execution.install_with_peers(lab, lab.hosts[3], re.findall(r"enode://[\w@.:]+", controller.run_tags("status").text))
    return recovery.prepare_recovery(controller, lab.hosts[3], None)


def test_roll_back_to_another_member(controller, cluster, restore):
    *survivors, lost = cluster.hosts  # node-3 has been the sequencer host since the quorum was lost
    machine.power_cut(lost)
    target = power.wait_for_leader(cluster, survivors)
    values = {"node-3": target.name, "node-1": lost.name}
    with Procedure(controller, f"{ROLLBACK}#roll-back-to-another-member", values=values) as page:
        page.run("evnode_rollback_to")
    height = history.height(cluster, target) + history.PROGRESS_BLOCKS
    history.wait_for_height(cluster, height, [*survivors, restore.witness], timeout=900)
    assert history.leaders(cluster) == [] and Ledger(cluster).find_second_blocks() == []


def test_restore(lab, controller, cluster, checksum, restore):
    first = cluster.hosts[0]
    recovery.destroy_members(cluster)
    manual_steps.set_members(controller, cluster.hosts)
    archive.unpack(first, controller.directory / "restic.tar", "/")
    values = {
        **LOCAL_REPOSITORY,
        "f135...": checksum,
        "12D3KooW...": restore.settings["evnode_extra_peers"][0].rpartition("/")[2],
    }
    with_full_node = copy.copy(controller)
    with_full_node.lab = lab  # for the address of node-4
    with Procedure(with_full_node, f"{BACKUP}#restore", values=values) as page:
        page.run_on_hosts("restic restore")
        (controller.directory / "restore.yml").write_text(page.take("yaml"), encoding="utf-8")
        page.run("--check")
        assert history.mode(cluster, first) is None
        waiting = page.run("restore", fails=True)
        last = restore.height()
        assert f"evnode_restore_height={last} " in waiting.text and not history.produced(cluster, first)
        page.values["=3596"] = f"={last}"
        page.run("evnode_restore_height")
    history.wait_for_height(cluster, last + history.PROGRESS_BLOCKS, [first, restore.witness])
    assert history.produced(cluster, first)[0] == last + 1
    assert history.disagreements(cluster, 1, last + 1, [first, restore.witness]) == []
