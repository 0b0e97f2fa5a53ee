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
        self.quotas, self.links = {}, {}

    def statvfs(self, path):
        if any(is_in(path, directory) for directory in self.private):
            raise PermissionError(path)
        path = self.links.get(path, path)
        mount = max((mount for mount in self.space if is_in(path, mount)), key=len)
        project = max((name for name in self.quotas if is_in(path, name) and is_in(name, mount)), key=len, default="")
        free, total = (int(size * GIB) for size in self.quotas.get(project) or self.space[mount])
        inodes = 0 if {mount, project} & self.without_inodes else 9
        return types.SimpleNamespace(
            f_bavail=free, f_blocks=total, f_frsize=1, f_files=9, f_favail=inodes, f_fsid=mount
        )


def is_in(path, directory):
    return f"{path}/".startswith(f"{directory.rstrip('/')}/")


def use_file_system(tmp_path, kind):
    mounts = tmp_path / "self" / "mountinfo"
    mounts.write_text(mounts.read_text().replace("- ext4", f"shared:1 - {kind}"))


@pytest.fixture
def host(monkeypatch, tmp_path):
    (tmp_path / "self").mkdir()
    lines = [f"1 1 {device} / {mount} rw - ext4 /dev/x rw\n" for mount, device in MOUNTS.items()]
    (tmp_path / "self" / "mountinfo").write_text("".join(lines))
    record = {"node": [f"{STORE}/data", "/home/node"], "client": ["/srv/reth"], "services": ["/srv/rethink", "/run"]}
    (tmp_path / "directories.json").write_text(json.dumps(record))
    fake = Host()
    monkeypatch.setattr(disks.measure, "__defaults__", (str(tmp_path),))
    monkeypatch.setattr(disks.DIRECTORIES, "path", lambda _directory: str(tmp_path / "directories.json"))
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


@pytest.mark.parametrize(("kind", "is_low"), [("zfs", True), ("ext4", False)])
def test_a_small_dataset_does_not_hide_a_full_pool(host, tmp_path, kind, is_low):
    use_file_system(tmp_path, kind)
    host.space["/srv/reth"] = (0.1, 1.1)
    assert disks.is_low(disks.find_fullest(["/srv/reth"])) is is_low
    (exported,) = (disk for disk in disks.read_for_metrics("chain") if disk["path"] == "/srv/reth")
    assert (exported["free"] < exported["total"] / 20) is is_low, "the alert has another opinion"


@pytest.mark.parametrize("kind", ["xfs", "ext4"])
@pytest.mark.parametrize("lacks", ["space", "inodes"])
def test_a_full_project_quota_is_a_full_disk(host, tmp_path, kind, lacks):
    use_file_system(tmp_path, kind)
    host.quotas["/home/node"] = (0, 10) if lacks == "space" else (50, 100)
    host.without_inodes.update(["/home/node"] if lacks == "inodes" else [])
    assert "0 MiB free on the disk with /home/node," in disks.find_start_problem("chain")
    assert read_free_gib()["/srv/rethink"] == 50


def test_each_project_is_measured_once(host):
    host.quotas.update({"/home/a": (1, 10), "/home/b": (2, 10)})
    measured = disks.measure(["/home/a/data", "/home/a", "/home/b", "/home/c", "/etc"])
    assert {path: disk["free"] / GIB for path, disk in measured.items()} == {"/home/a": 1, "/home/b": 2, "/home/c": 50}


def test_a_quota_has_no_more_room_than_its_file_system(host):
    host.space["/home"], host.quotas["/home/node"] = (1, 100), (9, 10)
    assert read_free_gib()["/home/node"] == 1


def test_the_nodes_account_measures_a_quota_in_its_private_home(host):
    host.quotas[f"{STORE}/data"] = (1, 10)
    disks.publish("chain")
    host.private.add(f"{STORE}/data")
    assert read_free_gib() == {f"{STORE}/data": 1, "/home/node": 50, "/srv/reth": 3, "/run": 1}


def test_a_link_to_another_file_system_is_not_a_quota(host):
    host.links["/home/node"] = "/run"
    assert read_free_gib()["/home/node"] == 50
