# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A copy is exact although a database changes its files while tar reads them."""

from __future__ import annotations

import os
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._backup import create
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._store_copy import archive, checkpoint
from tests.unit.plugins.module_utils.backup.test_create import contents, store_at

MIB = 1 << 20


def replace(path: Path) -> None:
    path.with_name("new").write_bytes(os.urandom(path.stat().st_size))
    path.with_name("new").replace(path)


def preallocate(path: Path) -> None:
    with path.open("r+b") as file:
        os.posix_fallocate(file.fileno(), 0, 12 * MIB)
        os.pwrite(file.fileno(), b"tail", 9 * MIB)


def remove_directory(directory: Path) -> None:
    for path in directory.iterdir():
        path.unlink()
    directory.rmdir()


# tar is in the middle of the first file, and has listed the second.
CHANGES: dict[str, t.Callable[[Path, Path], object]] = {
    "inode seen twice": lambda first, second: first.replace(second),  # as if its number had been reused
    "replaced": lambda first, second: (replace(first), replace(second)),
    "renamed": lambda first, second: [path.rename(f"{path}.old") for path in (first, second)],
    "deleted": lambda first, second: (first.unlink(), second.unlink()),
    "directory deleted": lambda first, _second: remove_directory(first.parent),
    "emptied": lambda first, _second: os.truncate(first, 0),
    "truncated within a block": lambda first, _second: os.truncate(first, 3 * MIB + 100),
    "preallocated": lambda first, second: (preallocate(first), preallocate(second)),
}


@pytest.mark.parametrize("hole", [0, 2 * MIB], ids=["dense", "sparse"])
@pytest.mark.parametrize("change", CHANGES.values(), ids=CHANGES)
def test_files_change_during_the_first_pass(tmp_path, monkeypatch, change, hole):
    monkeypatch.setattr("resource.setrlimit", lambda *_arguments: None)  # the copy runs in this process
    monkeypatch.chdir(tmp_path)
    database, store, target = tmp_path / "data" / "db", store_at(tmp_path / "data"), str(tmp_path / "copy")
    database.mkdir(parents=True)
    for name in "abc":
        (database / name).write_bytes(os.urandom(4 * MIB))
        os.truncate(database / name, 4 * MIB + hole)
    first, second, untouched = (database / name for name in os.listdir(database))
    since = max(path.stat().st_ctime_ns for path in (first, second, untouched)) + 1
    time.sleep(0.05)  # timestamps advance in ticks
    pending, read = [change], archive.Stream.read

    def read_and_change(stream: archive.Stream, size: int) -> bytes:
        if stream.bytes > MIB and pending:
            pending.pop()(first, second)
        return read(stream, size)

    monkeypatch.setattr(archive.Stream, "read", read_and_change)
    create.copy_store(store, target, 600, changed=False)
    assert not pending
    checkpoint._copy_changed(store, since, 600)
    checkpoint._publish_file_list(store)
    create.copy_store(store, target, 600, changed=True)
    expected = {name: data for name, data in contents(tmp_path / "data").items() if name.startswith("db/")}
    copied = contents(Path(target))
    assert copied.keys() == expected.keys()
    assert [name for name in expected if copied[name] != expected[name]] == []
