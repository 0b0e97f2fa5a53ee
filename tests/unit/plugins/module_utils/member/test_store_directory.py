# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The store directory is installed and removed beside a running node, and after an interruption at any step."""

from __future__ import annotations

import os
import subprocess
import tarfile
import tempfile
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import store as links
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import store_directory
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import immutable
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import NOBODY, Account
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.files import FileError

ME = Account(os.geteuid(), os.getegid())
STEPS = ("exchange", "switch_link", "remove_files", "write_atomic", "make_dirs", "ensure_member_path")


class Killed(BaseException):
    pass


class Host:
    """A member with a store link. The attribute is kept by inode, so that these tests need no root."""

    def __init__(self, root: Path, mode: str, patch: pytest.MonkeyPatch) -> None:
        self.home, self.modes, self.data = root / "home", root / "etc", root / "home/data"
        (self.data / "db").mkdir(parents=True)
        (self.data / "db/block").write_text("1")
        self.modes.mkdir()
        (self.modes / "current").symlink_to(mode)
        self.mode, self.protected, self.steps, self.dies_at = mode, set(), 0, 0
        self.store = links.Store(str(self.data), str(self.modes), ME)
        self.store.link([])
        for name in STEPS:
            patch.setattr(store_directory, name, self._watched(getattr(store_directory, name)))
        patch.setattr(immutable, "change", self._watched(self._change))
        patch.setattr(immutable, "is_set", lambda path: os.path.exists(path) and os.stat(path).st_ino in self.protected)

    def _change(self, _owner, path, *, is_immutable):
        (self.protected.add if is_immutable else self.protected.remove)(os.stat(path).st_ino)

    def _watched(self, work):
        def step(*arguments, **options):
            self.steps += 1
            if self.steps == self.dies_at:
                raise Killed
            result = work(*arguments, **options)
            self.check()
            return result

        return step

    def check(self) -> None:
        assert (self.home / "data.member/db/block").exists(), "a member has lost its store"
        assert Path(links.locate(str(self.data)), "db/block").exists()
        made = subprocess.run(["mkdir", "-p", self.data / "db"], capture_output=True, check=False)
        assert (made.returncode == 0) is (self.data / "db/block").exists() is (self.mode == "single")
        assert self.data.is_symlink() or immutable.is_set(str(self.data / min(os.listdir(self.data))))

    def names(self) -> list[str]:
        return sorted(os.listdir(self.home))


@pytest.fixture(params=["single", "raft"])
def host(request, tmp_path, monkeypatch) -> Host:
    return Host(tmp_path, request.param, monkeypatch)


def test_an_archive_of_data_has_the_blocks_and_one_of_data_store_fails(host, tmp_path):
    assert not store_directory.is_complete(host.store)
    store_directory.install(host.store)
    assert store_directory.is_complete(host.store) and host.names() == ["data", "data.member"]
    with tarfile.open(tmp_path / "backup.tar", "w") as archive:
        archive.add(host.data, "data")
        assert archive.getmember("data/cluster/db/block").isfile()


@pytest.mark.parametrize("mode", ["single", "raft"])
@pytest.mark.parametrize("first", ["install", "remove"])
@pytest.mark.parametrize("then", ["install", "remove"])
def test_either_conversion_completes_after_an_interruption_at_any_step(tmp_path, mode, first, then):
    for dies_at in range(1, 99):
        with pytest.MonkeyPatch.context() as patch:
            host = Host(tmp_path / str(dies_at), mode, patch)
            if first == "remove":
                store_directory.install(host.store)
            host.steps, host.dies_at = 0, dies_at
            try:
                getattr(store_directory, first)(host.store)
                break
            except Killed:
                host.dies_at = 0
            assert host.store.is_linked()
            host.store.link([])  # every run does this first
            getattr(store_directory, then)(host.store)
            host.check()
            assert host.names() == ["data", "data.member", *(["data.store"] if then == "remove" else [])]
            assert len(host.protected) == store_directory.is_complete(host.store) == (then == "install")
    assert 5 < dies_at < 98


def test_a_rollback_leaves_the_original_directory(tmp_path, monkeypatch):
    host = Host(tmp_path, "single", monkeypatch)
    store_directory.install(host.store)
    store_directory.remove(host.store)
    host.store.unlink()
    assert sorted(str(path.relative_to(host.home)) for path in host.home.rglob("*")) == [
        "data",
        "data/db",
        "data/db/block",
    ]


def test_a_new_database_of_the_cluster_is_fenced_too(host):
    store_directory.install(host.store)
    (host.home / "data.member/newer").mkdir()
    assert not store_directory.is_complete(host.store)
    store_directory.install(host.store)
    assert (host.data / "newer").is_symlink() and (host.data / "newer").exists() is (host.mode == "single")


@pytest.mark.parametrize("convert", [store_directory.install, store_directory.remove])
def test_a_new_database_of_a_single_sequencer_joins_the_store(tmp_path, monkeypatch, convert):
    host = Host(tmp_path, "single", monkeypatch)
    store_directory.install(host.store)
    (host.data / "newer").mkdir()
    (host.data / "newer/key").write_text("value")
    convert(host.store)
    assert (host.data / "newer/key").samefile(host.home / "data.member/newer/key")


def test_the_link_stays_if_the_attribute_cannot_be_set(host, monkeypatch):
    def refuse(*_arguments, **_options):
        raise PermissionError(1, "Operation not permitted")

    monkeypatch.setattr(immutable, "change", refuse)
    with pytest.raises(links.StoreError, match="immutable attribute"):
        store_directory.install(host.store)
    host.check()
    assert host.data.is_symlink() and host.names() == ["data", "data.member", "data.store"]


def test_the_members_path_survives_a_rebuild_that_has_moved_the_store_away(host):
    store_directory.install(host.store)
    (host.data / "cluster").rename(host.home / "aside")
    links.ensure_member_path(str(host.data), ME)
    assert os.readlink(host.home / "data.member") == "data/cluster"


def test_an_unpacked_archive_is_protected_again(host):
    store_directory.install(host.store)
    host.protected.clear()
    (host.home / "data.member").unlink()
    host.store.relink()
    host.check = lambda: None
    store_directory.install(host.store)
    Host.check(host)


@pytest.mark.skipif(not immutable.may_set(), reason="needs root")
def test_the_real_attribute_stops_root_and_is_set_only_on_the_accounts_own_file():
    with tempfile.TemporaryDirectory() as directory:  # the account cannot enter pytest's
        os.chmod(directory, 0o755)
        own, foreign, link = (Path(directory, name) for name in ("own", "foreign", "link"))
        for path in (own, foreign):
            path.touch(0o644)
        os.chown(own, NOBODY.uid, NOBODY.gid)
        link.symlink_to(own)
        for path in (foreign, link):
            with pytest.raises(FileError):
                immutable.change(NOBODY, str(path), is_immutable=True)
        immutable.change(NOBODY, str(own), is_immutable=True)
        try:
            assert immutable.is_set(str(own)) and not immutable.is_set(str(foreign))
            with pytest.raises(PermissionError):
                own.unlink()
        finally:
            immutable.change(NOBODY, str(own), is_immutable=False)
