# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations import rebuild
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import Account
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import Result


class Node:
    def __init__(self, is_leader):
        self.is_leader = is_leader

    def raft_node(self):
        return {"is_leader": self.is_leader}


class Host:
    """A member with a block store and a Raft log."""

    def __init__(self, root):
        self.home, self.link, self.commands = root / "home", root / "etc/ev-node/current", []
        for mode in ("follower", "raft"):
            (self.link.parent / mode).mkdir(parents=True)
            for name in ("args.env", "evnode.yaml"):
                (self.link.parent / mode / name).touch()
        self.link.symlink_to("raft")
        for name in ("data.store", "raft"):
            (self.home / name).mkdir(parents=True)
            (self.home / name / "db").write_text(name)
        (root / "state/ev-node").mkdir(parents=True)
        home = str(self.home)
        profile = {"unit": "ev-node", "home": home, "db_path": f"{home}/data"}
        directories = {"config_dir": str(root / "etc"), "state_dir": str(root / "state")}
        self.member = Member(profile, {"raft_dir": f"{home}/raft"}, "node-2", **directories)

    def run(self, argv, **_options):
        self.commands.append(argv[1])
        return Result(0, "", "")

    def empty(self, run_id="1", *, is_leader=False, check=False):
        member = self.member._replace(run=run_id)
        return rebuild.move_data_aside(member, check=check, run=self.run, client=Node(is_leader))

    def files(self):
        return sorted(str(path.relative_to(self.home)) for path in self.home.glob("*/db"))

    def is_untouched(self):
        return (self.files(), os.readlink(self.link), self.commands) == (["data.store/db", "raft/db"], "raft", [])


@pytest.fixture
def host(tmp_path, monkeypatch):
    monkeypatch.setattr(rebuild, "service_account", lambda _profile: Account(os.geteuid(), os.getegid()))
    monkeypatch.setattr(rebuild, "data_in_home", lambda _member, _owner: [])
    return Host(tmp_path)


def test_the_data_is_kept_and_the_member_leaves_raft_mode(host):
    result = host.empty()
    assert host.files() == ["data.store.before-rebuild-1/db", "raft.before-rebuild-1/db"]
    assert (host.home / "data.store").is_dir() and (host.home / "raft").is_dir()
    assert (os.readlink(host.link), host.commands[0], len(result.moved)) == ("follower", "disable", 2)


def test_a_store_without_the_store_link_is_moved_too(host):
    (host.home / "data.store").rename(host.home / "data")
    (host.home / "data.store").symlink_to("data")
    host.empty()
    assert host.files() == ["data.before-rebuild-1/db", "raft.before-rebuild-1/db"]
    assert (host.home / "data.store").is_dir()


def test_a_resumed_rebuild_keeps_what_was_synced(host):
    host.empty()
    assert host.empty("2") == ({}, True)
    (host.home / "data.store/db").touch()
    assert host.empty("3") == ({}, False)
    assert "data.store/db" in host.files()


def test_an_interrupted_move_is_completed(host, monkeypatch):
    replace = rebuild._replace_with_empty

    def fail_for_the_store(path, name, suffix):
        if path.endswith("data.store"):
            raise OSError(5, "I/O error")
        return replace(path, name, suffix)

    with monkeypatch.context() as patch:
        patch.setattr(rebuild, "_replace_with_empty", fail_for_the_store)
        with pytest.raises(OSError, match="I/O error"):
            host.empty()
    assert os.readlink(host.link) == "follower"
    host.empty("2")
    assert host.files() == ["data.store.before-rebuild-2/db", "raft.before-rebuild-1/db"]


def test_check_mode_changes_nothing(host):
    assert len(host.empty(check=True).moved) == 2
    assert host.is_untouched()


def test_the_leader_is_not_stopped(host):
    with pytest.raises(rebuild.RebuildError, match="has just become the leader"):
        host.empty(is_leader=True)
    assert host.is_untouched()


@pytest.mark.parametrize(
    ("target", "name", "value", "error"),
    [
        (rebuild.disk, "free_bytes", 1, "Free up disk space"),
        (rebuild.os.path, "ismount", True, "is a mount point"),
        (rebuild.os, "access", False, "cannot rename"),
        (rebuild, "data_in_home", ["state"], "keeps data outside the block store"),
    ],
)
def test_problems_are_found_before_the_node_is_stopped(host, monkeypatch, target, name, value, error):
    with monkeypatch.context() as patch:
        patch.setattr(target, name, lambda *_arguments: value)
        with pytest.raises(rebuild.RebuildError, match=error):
            host.empty()
    assert host.is_untouched()


def test_the_old_store_leaves_a_store_directory(host):
    """Otherwise every archive of data would contain both."""
    data = host.home / "data"
    data.unlink(missing_ok=True)
    data.mkdir()
    (data / "!fence").touch()
    (host.home / "data.store").rename(data / "cluster")
    host.empty()
    assert host.files() == ["data.store.before-rebuild-1/db", "raft.before-rebuild-1/db"]
    assert (data / "cluster").is_dir()
