# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
from types import SimpleNamespace

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import disk


def test_file_system_and_free_space_of_a_path_that_need_not_exist(tmp_path):
    assert disk.file_system_type("/proc/none/at/all") == "proc"
    # Other processes write to this disk concurrently.
    assert disk.free_bytes(str(tmp_path / "a" / "b")) == pytest.approx(disk.free_bytes(str(tmp_path)), rel=0.1)


@pytest.mark.parametrize(
    ("files", "available", "found"), [(1000, 12, 12), (0, 0, None)], ids=["so many", "no fixed number"]
)
def test_free_inodes(monkeypatch, files, available, found):
    monkeypatch.setattr(disk.os, "statvfs", lambda path: SimpleNamespace(f_files=files, f_favail=available))
    assert disk.free_inodes("/srv/chain") == found


def test_holes_are_not_counted(tmp_path):
    assert disk.allocated_bytes(str(tmp_path)) is None
    with (tmp_path / "sparse").open("wb") as handle:
        handle.truncate(1 << 30)
    size = disk.allocated_bytes(str(tmp_path))
    assert size is not None
    assert size < 1 << 20


class FakeDisk:
    """Each write takes the next of the given durations; nothing else advances the clock."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch, *seconds: float) -> None:
        self.seconds, self.now = iter(seconds), 0.0
        monkeypatch.setattr(disk.time, "monotonic", lambda: self.now)
        monkeypatch.setattr(disk.os, "fdatasync", self.write)

    def write(self, _file: int) -> None:
        self.now += next(self.seconds)


def test_sync_latency(tmp_path, monkeypatch):
    assert disk.slowest_sync_ms(str(tmp_path / "raft")) >= 0
    assert os.listdir(tmp_path) == []

    def refuse(*_args: object, **_kwargs: object) -> int:
        raise OSError(95, "Operation not supported")

    monkeypatch.setattr(disk.os, "open", refuse)
    assert disk.slowest_sync_ms(str(tmp_path)) is None


def test_sync_latency_is_the_second_slowest_write(tmp_path, monkeypatch):
    FakeDisk(monkeypatch, *(0.3 if number in (7, 60) else 0.001 for number in range(100)))
    assert disk.slowest_sync_ms(str(tmp_path), limit_s=5) == 300.0
    FakeDisk(monkeypatch, *(0.3 if number == 7 else 0.001 for number in range(100)))
    assert disk.slowest_sync_ms(str(tmp_path), limit_s=5) == 1.0
    # The slowest is also ignored if there was time for fewer writes. A slow disk does not get all 100.
    FakeDisk(monkeypatch, *(0.3 if number == 7 else 0.01 for number in range(100)))
    assert disk.slowest_sync_ms(str(tmp_path), limit_s=0.5) == 10.0
    FakeDisk(monkeypatch, *[0.2] * 4)
    assert disk.slowest_sync_ms(str(tmp_path), limit_s=0.5) == 200.0
