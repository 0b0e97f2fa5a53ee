# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which files of a store directory are flushed, and in which order."""

from __future__ import annotations

import os

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.databases import Flusher, list_databases


@pytest.fixture
def create(tmp_path):
    def call(*names):
        for name in names:
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / name).write_text("data")

    return call


@pytest.fixture
def flush(tmp_path, monkeypatch):
    """Flush the store, and return the names of the flushed files. ``after_each`` runs after each one."""
    flusher = Flusher(str(tmp_path))

    def call(after_each=lambda: None):
        names = []

        def fdatasync(fd):
            names.append(os.path.relpath(os.readlink(f"/proc/self/fd/{fd}"), tmp_path))
            after_each()

        monkeypatch.setattr(os, "fdatasync", fdatasync)
        flusher.flush()
        return names

    return call


@pytest.mark.parametrize("block_store", ["testapp", "evm-single"])
def test_the_application_is_first_and_the_block_store_last(create, tmp_path, block_store):
    create(f"{block_store}/a", "zoo/a", "executor/a", "app/a", "lost+found/a", "file")
    assert list_databases(str(tmp_path)) == ["executor", "app", "zoo", block_store]


def test_each_database_is_flushed_with_its_write_ahead_log_last(create, flush):
    files = "000001.vlog", "000002.vlog", "MANIFEST", "00000.mem"
    names = ["file", *(f"{database}/{name}" for database in ("executor", "app", "testapp") for name in files)]
    create(*reversed(names))
    assert flush() == names


def test_tables_links_pipes_and_deep_directories_are_skipped(create, flush, tmp_path):
    create("app/1.sst", "app/2.ldb", "app/a/b/c/file", "app/a/b/c/d/file")
    (tmp_path / "app/link").symlink_to("1.sst")
    (tmp_path / "app/loop").symlink_to(".")
    os.mkfifo(tmp_path / "app/pipe")
    assert flush() == ["app/a/b/c/file"]


def test_only_mapped_and_changed_files_are_flushed_again(create, flush, tmp_path):
    create("app/1.vlog", "app/2.vlog", "app/1.mem", "app/MANIFEST")
    flush()
    assert flush() == ["app/2.vlog", "app/1.mem"]
    os.utime(tmp_path / "app/MANIFEST", (7, 7))
    assert flush() == ["app/2.vlog", "app/MANIFEST", "app/1.mem"]


def test_a_value_log_is_flushed_once_more_after_a_newer_one_appears(create, flush):
    create("app/1.vlog")
    flush()
    create("app/2.vlog")
    assert flush() == ["app/1.vlog", "app/2.vlog"]
    assert flush() == ["app/2.vlog"]


def test_a_file_that_is_deleted_meanwhile_is_skipped(create, flush, tmp_path):
    create("app/a", "app/b", "app/c")
    assert flush(lambda: (tmp_path / "app/b").unlink(missing_ok=True)) == ["app/a", "app/c"]


def test_a_file_that_could_not_be_flushed_is_tried_again(create, flush):
    def fail():
        raise OSError("I/O error")

    create("app/a")
    with pytest.raises(OSError, match="I/O error"):
        flush(fail)
    assert flush() == ["app/a"]


def test_a_missing_store_is_an_error(tmp_path):
    with pytest.raises(FileNotFoundError):
        Flusher(str(tmp_path / "missing")).flush()


@pytest.mark.parametrize("new_file", ["file", "app/2.mem", "app/sub/file", "other/1.mem"])
def test_directories_are_listed_again_only_after_a_change(create, flush, tmp_path, monkeypatch, new_file):
    create("app/1.mem", "app/sub/1.sst")
    for directory in ("", "app", "app/sub"):
        os.utime(tmp_path / directory, (7, 7))
    flush()
    with monkeypatch.context() as patch:
        patch.delattr(os, "scandir")
        assert flush() == ["app/1.mem"]
    create(new_file)
    assert new_file in flush()
