# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""All members are lost, and only Celestia has the blocks since the backup."""

from __future__ import annotations

import json
import re

from lab import chain, fleet, machine
from lab.celestia.cluster import Cluster
from lab.celestia.devnet import BRIDGE
from lab.testkit import archive, history

BACKUP = "/root/backup"


def test_a_restore_catches_up_through_a_new_light_node(cluster: Cluster) -> None:
    lab, first, tarball = cluster.lab, cluster.lab.hosts[0], cluster.logs / "backup.tar"
    cluster.start_sequencer(BRIDGE)
    cluster.run("migrate")
    backup = cluster.run("backup", "-e", "evnode_backup_secrets=true")
    member, path, backed_up = re.findall(r"to (node-\d):(/\S+-(\d+))\.", backup.text)[0]
    archive.pack(lab.host(member), tarball, "-C", path, ".")
    cluster.lead("node-2")
    cluster.traffic.close()  # a header whose data is not published yet would need an override
    published = history.blocks(lab, first, 1, cluster.wait_until_published("node-2"))
    assert any(block.transactions for block in published[int(backed_up) + 10 :])

    fleet.run_on_each(lab.hosts, machine.power_cut)
    fleet.replace(lab, first)
    machine.execute(first, ["mkdir", "-m", "700", BACKUP])
    archive.unpack(first, tarball, BACKUP)
    cluster.devnet.add_light_node(first.name)
    cluster.devnet.fund(first.name)
    cluster.override(first.name, "da.address", cluster.devnet.url(first.name))
    cluster.override(first.name, "da.auth_token", cluster.new_token(first.name))
    settings = {
        "evnode_restore_from": BACKUP,
        "evnode_restore_sha256": "none",
        "evnode_program": str(chain.binary(lab)),
        "evnode_restore_accept_fork": ["full_nodes"],
    }
    waiting = cluster.controller.run("unconfirmed", "--tags", "restore", "-e", json.dumps(settings))
    assert waiting.code != 0 and "Confirmation required" in waiting.text, waiting.errors()
    height = int(re.findall(r"evnode_restore_height=(\d+)", waiting.text)[0])
    assert history.blocks(lab, first, 1, len(published)) == published

    confirmed = {**settings, "evnode_restore_height": height, "evnode_restore_old_hosts_destroyed": True}
    cluster.run("restore", "-e", json.dumps(confirmed))
    assert history.produced(lab, first)[0] == height + 1
    cluster.send_transactions(first.name)
    cluster.assert_every_block_is_published()
    print(f"The backup had height {backed_up}, and the restore reached {height}.")
