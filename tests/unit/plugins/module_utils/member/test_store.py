# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The store link: the running node can always find its store, and afterwards only the cluster's configuration can."""

from __future__ import annotations

import errno
import os
import subprocess
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import store as _store
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.store import Store, StoreError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import Account

ME = Account(os.geteuid(), os.getegid())
LINKED = ["data", "data.member", "data.store"]


STEPS = {name: getattr(_store, name) for name in ("exchange", "switch_link", "remove_files")}


class Killed(BaseException):
    """Simulates the process being killed."""


class Host:
    """A node's home with a store, and the modes of its unit."""

    def __init__(self, root: Path, mode: str, monkeypatch: pytest.MonkeyPatch) -> None:
        self.data = root / "home" / "data"
        self.data.mkdir(parents=True)
        (self.data / "block").write_text("1")
        self.modes = root / "etc"
        for name in _store.MODES:
            (self.modes / name).mkdir(parents=True)
        (self.modes / "current").symlink_to(mode)
        self.store = Store(str(self.data), str(self.modes), ME)
        self.steps, self.dies_at = 0, 0
        self.watched: t.Callable[[], None] = lambda: None
        for name, work in STEPS.items():
            monkeypatch.setattr(_store, name, self._counted(work))

    def _counted(self, work: t.Callable[..., t.Any]) -> t.Callable[..., t.Any]:
        def step(*arguments: t.Any) -> t.Any:
            self.steps += 1
            if self.steps == self.dies_at:
                raise Killed
            result = work(*arguments)
            self.watched()
            return result

        return step

    def finds(self, path: str | Path) -> bool:
        return Path(path, "block").exists()


@pytest.fixture(params=["single", "follower", "raft"])
def host(request: pytest.FixtureRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    """A host whose node was started in this mode with the operator's store path."""
    return Host(tmp_path, request.param, monkeypatch)


def test_the_running_node_finds_its_store_at_both_paths_at_every_moment(host: Host) -> None:
    mode = os.readlink(host.modes / "current")
    for _again in range(2):
        _store.ensure_member_path(str(host.data), ME)

    def both() -> None:
        assert host.finds(host.data) and host.finds(host.store.own)

    host.watched = both
    host.store.link([mode])
    assert host.steps > 5 and host.store.is_linked()
    assert not host.data.is_dir() or host.data.is_symlink()
    assert os.path.isdir(host.store.own) and not os.path.islink(host.store.own)
    assert _store.locate(str(host.data)) == host.store.own


def test_after_its_next_start_only_the_clusters_configuration_finds_the_store(host: Host) -> None:
    host.store.link([])
    for mode in _store.MODES:
        _store.switch_link(str(host.modes / "current"), mode)
        assert host.finds(host.data) is (mode == "single")
        assert host.finds(host.store.own)
        # An old node, or a role, that finds no store creates an empty one.
        made = subprocess.run(["mkdir", "-p", str(host.data)], capture_output=True, check=False)
        assert (made.returncode == 0) is (mode == "single")


def test_a_mode_can_be_opened_again(host: Host) -> None:
    host.store.link([])
    assert host.store.open_modes() == ["single"]
    host.store.close(["raft"])
    assert sorted(host.store.open_modes()) == ["raft", "single"]


def test_a_closed_mode_never_points_to_the_store_even_briefly(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    """An old node starting at that moment would keep the store open."""
    host.store.link([])
    (host.modes / "single" / "store").unlink()
    switch_link, seen = _store.switch_link, set()

    def switched(link: str, target: str) -> None:
        switch_link(link, target)
        seen.update(host.store.open_modes())

    monkeypatch.setattr(_store, "switch_link", switched)
    host.store.close()
    assert seen == {"single"}


def test_a_path_with_a_missing_parent_is_left_alone(tmp_path: Path) -> None:
    _store.ensure_member_path(str(tmp_path / "later" / "data"), ME)
    assert os.listdir(tmp_path) == []


def test_a_joiner_that_becomes_the_single_sequencer_finds_its_store(host: Host) -> None:
    """It gets that mode's configuration only during a rollback."""
    (host.modes / "single").rmdir()
    host.store.link([])
    _store.switch_link(str(host.modes / "current"), "single")
    assert host.finds(host.data)


def test_the_next_call_completes_an_operation_interrupted_at_any_step(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    steps = 0
    for undo in (False, True):
        for dies_at in range(1, 99):
            host = Host(tmp_path / f"{undo}-{dies_at}", "single", monkeypatch)
            if undo:
                host.store.link([])
            host.steps, host.dies_at = 0, dies_at
            host.watched = lambda host=host: None if host.finds(host.data) else pytest.fail("the node lost its store")
            work = host.store.unlink if undo else host.store.link
            try:
                work()
            except Killed:
                steps += 1
                assert host.finds(host.data)
                host.dies_at = 0
                work()
                assert host.finds(host.data)
                assert host.store.is_linked() is not undo
                assert sorted(os.listdir(host.data.parent)) == (["data"] if undo else LINKED)
            else:
                break
    assert steps > 10


def test_rollback_leaves_nothing_behind(host: Host) -> None:
    def everything() -> list[str]:
        return sorted(str(path) for path in host.data.parent.parent.rglob("*"))

    before = everything()
    _store.ensure_member_path(str(host.data), ME)
    host.store.link([os.readlink(host.modes / "current")])
    host.store.unlink()
    host.store.unlink()
    assert everything() == before and host.finds(host.data) and not host.data.is_symlink()


def test_a_store_that_the_operator_keeps_on_another_disk_stays_there(host: Host, tmp_path: Path) -> None:
    disk = tmp_path / "disk"
    host.data.rename(disk)
    host.data.symlink_to(disk)
    host.store.link([])
    assert host.finds(host.store.own) and disk.is_dir()
    host.store.unlink()
    assert os.readlink(host.data) == str(disk)


def test_a_mount_point_is_reported_as_a_problem(tmp_path: Path) -> None:
    assert "is a mount point" in Store("/proc", str(tmp_path), ME).link_problem()
    assert Store(str(tmp_path), str(tmp_path), ME).link_problem() == ""


def test_a_file_system_without_exchange_is_reported_and_nothing_is_lost(
    host: Host, monkeypatch: pytest.MonkeyPatch
) -> None:
    def refuse(*_paths: str) -> None:
        raise OSError(22, "Invalid argument")

    monkeypatch.setattr(_store, "exchange", refuse)
    with pytest.raises(StoreError, match="does not support RENAME_EXCHANGE; upgrade to OpenZFS"):
        host.store.link([])
    assert host.finds(host.data) and not host.data.is_symlink()


def test_a_restored_home_gets_a_link_that_only_the_single_sequencer_can_follow(host: Host) -> None:
    host.data.rename(host.store.own)
    host.data.symlink_to("/nonexistent/current/store")
    host.store.relink()
    assert host.store.is_linked() and host.store.open_modes() == ["single"]


def test_a_store_that_was_never_moved_is_not_relinked(host: Host) -> None:
    host.store.relink()
    assert host.finds(host.data) and not host.data.is_symlink()


def test_a_file_system_that_cannot_exchange_paths_is_left_unchanged(host: Host, monkeypatch) -> None:
    monkeypatch.setattr(_store, "exchange", mock.Mock(side_effect=OSError(errno.EINVAL, "Invalid argument")))
    with pytest.raises(StoreError):
        host.store.link()
    assert not host.data.is_symlink() and host.finds(host.data) and host.finds(_store.member_path(str(host.data)))


def test_other_accounts_can_follow_the_links_of_a_new_mode(host: Host) -> None:
    (host.modes / "follower").rmdir()
    host.store.close()
    assert (host.modes / "follower").stat().st_mode & 0o777 == 0o755
