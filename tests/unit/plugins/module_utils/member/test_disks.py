# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which file systems are measured, and what an account sees that cannot reach one of them."""

from __future__ import annotations

import json
import os
import types

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import disks

GIB = 1 << 30
MOUNTS = {"/": "8:1", "/home": "8:1", "/home/node/my\\040store": "8:2", "/srv/reth": "8:3", "/run": "0:9"}
STORE = "/home/node/my store"


class Host:
    def __init__(self):
        self.space = {"/": (50, 100), "/home": (50, 100), STORE: (30, 500), "/srv/reth": (3, 900), "/run": (1, 1)}
        self.private, self.without_inodes = set(), set()

    def statvfs(self, mount):
        if mount in self.private:
            raise PermissionError(mount)
        free, total = (int(size * GIB) for size in self.space[mount])
        inodes = 0 if mount in self.without_inodes else 9
        return types.SimpleNamespace(f_bavail=free, f_blocks=total, f_frsize=1, f_files=9, f_favail=inodes)


@pytest.fixture
def host(monkeypatch, tmp_path):
    (tmp_path / "self").mkdir()
    lines = [f"1 1 {device} / {mount} rw - ext4 /dev/x rw\n" for mount, device in MOUNTS.items()]
    (tmp_path / "self" / "mountinfo").write_text("".join(lines))
    record = {"node": [f"{STORE}/data", "/home/node"], "client": ["/srv/reth"], "services": ["/srv/rethink", "/run"]}
    (tmp_path / "directories.json").write_text(json.dumps(record))
    fake = Host()
    monkeypatch.setattr(disks.measure, "__defaults__", (str(tmp_path),))
    monkeypatch.setattr(disks, "record_path", lambda *_unit: str(tmp_path / "directories.json"))
    monkeypatch.setattr(disks, "runtime_directory", lambda *_unit: str(tmp_path))
    monkeypatch.setattr(os, "statvfs", fake.statvfs)
    return fake


def read_free_gib():
    return {disk["path"]: disk["free"] / GIB for disk in disks.read_for_metrics("chain")}


def test_each_file_system_is_measured_once(host):
    assert read_free_gib() == {f"{STORE}/data": 30, "/home/node": 50, "/srv/reth": 3, "/run": 1}


def test_a_small_file_system_with_room_does_not_hide_a_large_one_without(host):
    host.space["/srv/reth"] = (1.5, 900)
    fullest = disks.find_fullest(disks.read_directories("chain").paths)
    assert fullest["path"] == "/srv/reth" and disks.is_low(fullest) and not disks.is_full(fullest)


def test_the_nodes_account_measures_a_volume_in_its_private_home(host, tmp_path):
    disks.publish("chain")
    host.private.add(STORE)
    assert read_free_gib()[f"{STORE}/data"] == 30
    os.utime(tmp_path / "disks.json", (0, 0))
    assert f"{STORE}/data" not in read_free_gib()
    (tmp_path / "disks.json").write_text(json.dumps({f"{STORE}/data": {"free": "1\nevnode_ha_leader 1", "total": 1}}))
    assert len(read_free_gib()) == 3


@pytest.mark.parametrize(("mount", "named"), [(STORE, f"{STORE}/data"), ("/srv/reth", "/srv/reth"), ("/run", None)])
@pytest.mark.parametrize("lacks", ["space", "inodes"])
def test_only_a_full_disk_of_node_or_client_prevents_a_start(host, mount, named, lacks):
    assert disks.find_start_problem("chain") is None
    if lacks == "space":
        host.space[mount] = (0, 100)
    else:
        host.without_inodes.add(mount)
    expected = named and f"only 0 MiB free on the disk with {named}, so free space there first"
    assert disks.find_start_problem("chain") == expected
