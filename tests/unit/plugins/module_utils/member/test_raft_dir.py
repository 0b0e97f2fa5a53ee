# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which Raft directories may be wiped, and the store path in the operator's configuration."""

from __future__ import annotations

import errno
import os
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import seal, store
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import files
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import Account

ME = Account(os.geteuid(), os.getegid())


@pytest.mark.parametrize("directory", ["/srv", "/", "srv/raft"])
def test_a_raft_directory_is_at_least_two_levels_deep(directory: str) -> None:
    assert seal.raft_dir_problem(directory).startswith("the Raft directory must be an absolute path at least two")
    assert seal.raft_dir_problem("/srv/raft") is None


def test_wipe_reports_whether_it_removed_anything(tmp_path) -> None:
    directory = tmp_path / "raft"
    assert not seal.wipe(str(directory), ME)
    directory.mkdir()
    assert not seal.wipe(str(directory), ME)
    (directory / "raft-log.db").touch()
    assert seal.wipe(str(directory), ME)
    assert list(directory.iterdir()) == []


def test_a_store_has_two_paths() -> None:
    assert store.member_path("/srv/data") == "/srv/data.member"
    assert store.operator_path("/srv/data.member") == "/srv/data"
    assert store.operator_path("/srv/data.store") == store.operator_path("/srv/data") == "/srv/data"


def test_a_failed_exchange_reports_the_errno(tmp_path) -> None:
    with pytest.raises(OSError, match="No such file or directory") as refused:
        store.exchange(str(tmp_path / "none"), str(tmp_path))
    assert refused.value.errno == errno.ENOENT


def test_the_member_path_is_the_store_only_if_it_is_a_real_directory(tmp_path) -> None:
    data, own = tmp_path / "data", tmp_path / "data.store"
    data.mkdir()
    assert store.locate(str(data)) == str(data)
    own.symlink_to("data")
    assert store.locate(str(data)) == str(data)
    own.unlink()
    own.mkdir()
    assert store.locate(str(data)) == str(own)


def test_changes_to_the_store_paths_and_the_raft_directory_are_made_durable(tmp_path, monkeypatch) -> None:
    synced: list[str] = []
    monkeypatch.setattr(store, "fsync_dir", synced.append)
    monkeypatch.setattr(files, "fsync_dir", synced.append)
    for name in ("data", "raft"):
        (tmp_path / name).mkdir()
    store.ensure_member_path(str(tmp_path / "data"), ME)
    store.exchange(str(tmp_path / "data"), str(tmp_path / "data.member"))
    seal.wipe(str(tmp_path / "raft"), ME)
    assert synced == [str(tmp_path), str(tmp_path), str(tmp_path / "raft")]


@pytest.mark.parametrize(
    ("number", "remedy"), [(errno.EACCES, "let the node's account write"), (errno.EIO, "fix this")]
)
def test_only_a_denied_change_is_blamed_on_permissions(tmp_path, monkeypatch, number: int, remedy: str) -> None:
    monkeypatch.setattr(store.os, "symlink", mock.Mock(side_effect=OSError(number, "failed")))
    with pytest.raises(store.StoreError) as refused:
        store.ensure_member_path(str(tmp_path / "data"), ME)
    assert refused.value.remedy.startswith(remedy)
