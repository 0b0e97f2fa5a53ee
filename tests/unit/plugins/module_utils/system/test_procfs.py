# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The readers of /proc, on a directory that stands in for it."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import files, image_root, procfs


def write(proc: Path, pid: int, name: str, content: bytes) -> str:
    (proc / str(pid)).mkdir(exist_ok=True)
    (proc / str(pid) / name).write_bytes(content)
    return str(proc)


@pytest.mark.parametrize(
    ("content", "argv"),
    [(b"node\0--name\0\0", ["node", "--name", ""]), (b"sshd: root", ["sshd: root"]), (b"", [])],
    ids=["empty argument", "changed title", "zombie"],
)
def test_a_command_line_is_split_into_its_arguments(tmp_path: Path, content: bytes, argv: list[str]) -> None:
    assert procfs.read_argv(7, write(tmp_path, 7, "cmdline", content)) == argv


def test_invalid_bytes_are_kept_only_on_request(tmp_path: Path) -> None:
    proc = write(tmp_path, 7, "cmdline", b"a\xff\0")
    assert procfs.read_argv(7, proc) == ["a\ufffd"]
    assert procfs.read_argv(7, proc, errors=procfs.EXACT) == ["a\udcff"]


def test_a_missing_or_oversized_command_line_is_empty(tmp_path: Path) -> None:
    proc = write(tmp_path, 7, "cmdline", b"node\0")
    assert procfs.read_argv(8, proc) == []
    assert procfs.read_argv(7, proc, max_bytes=4) == []


def test_an_unreadable_environment_is_not_an_empty_one(tmp_path: Path) -> None:
    (tmp_path / "7/environ").mkdir(parents=True)
    with pytest.raises(files.FileError):
        procfs.read_environment(7, str(tmp_path))
    assert procfs.read_variable(7, "HOME", str(tmp_path)) is None


def test_a_mount_point_may_contain_spaces_and_line_separators(tmp_path: Path) -> None:
    proc = write(tmp_path, 7, "mountinfo", b"30 1 8:2 / /a\\040b\rc rw shared:1 - xfs /dev/sda2 rw\n")
    assert procfs.read_mounts(7, proc) == [procfs.Mount("30", "8:2", "/a b\rc", "xfs")]


def test_a_process_that_has_exited_does_not_pass_for_one_without_mounts() -> None:
    with pytest.raises(files.FileError, match="has exited"):
        image_root.mount_points(0)


def test_a_reused_pid_does_not_make_the_ancestors_endless(tmp_path: Path) -> None:
    for pid, parent in ((9, 8), (8, 7), (7, 8)):
        write(tmp_path, pid, "stat", f"{pid} (sh) S {parent} {'0 ' * 20}".encode())
    assert procfs.list_ancestors(9, str(tmp_path)) == [8, 7]
