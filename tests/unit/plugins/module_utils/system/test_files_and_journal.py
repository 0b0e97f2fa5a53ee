# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import signal
import stat
import threading

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import files
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import journal as _journal
from tests.unit.plugins.conftest import journal


def mode_of(path: object) -> int:
    return stat.S_IMODE(os.lstat(str(path)).st_mode)


def test_write_is_idempotent(tmp_path):
    path = tmp_path / "secret"
    assert files.write_atomic(str(path), b"one", mode=0o600) is True
    assert files.write_atomic(str(path), b"one", mode=0o600) is False
    assert (path.read_bytes(), mode_of(path)) == (b"one", 0o600)
    # The mode never includes write access for others, or setuid.
    assert files.write_atomic(str(path), b"one", mode=0o7777) is True
    assert mode_of(path) == 0o755
    assert files.write_atomic(str(path), b"one", mode=0o7777) is False
    assert os.listdir(tmp_path) == ["secret"]


def test_write_replaces_a_link_and_leaves_its_target(tmp_path):
    target = tmp_path / "target"
    target.write_bytes(b"theirs")
    link = tmp_path / "link"
    link.symlink_to(target)
    assert files.write_atomic(str(link), b"ours", mode=0o600) is True
    assert (target.read_bytes(), link.is_symlink(), link.read_bytes()) == (b"theirs", False, b"ours")


def test_the_temporary_file_is_never_readable_by_others(tmp_path, monkeypatch):
    seen = []
    real = os.fchown

    def watch(fd: int, uid: int, gid: int) -> None:
        seen.append(stat.S_IMODE(os.fstat(fd).st_mode))
        real(fd, uid, gid)

    monkeypatch.setattr(os, "fchown", watch)
    files.write_atomic(str(tmp_path / "file"), b"x", mode=0o644)
    assert seen == [0o600]


def test_a_failed_write_leaves_the_old_content_and_nothing_else(tmp_path, monkeypatch):
    path = tmp_path / "file"
    path.write_bytes(b"old")

    def refuse(_source: str, _target: str) -> None:
        raise OSError(28, "No space left on device")

    monkeypatch.setattr(os, "rename", refuse)
    with pytest.raises(files.FileError, match="No space left"):
        files.write_atomic(str(path), b"new", mode=0o600)
    assert path.read_bytes() == b"old"
    assert os.listdir(tmp_path) == ["file"]


def killed_write(path, data):
    """Write ``path`` in a process that is killed before the final rename."""
    child = os.fork()
    if child == 0:
        os.rename = lambda *_names: os.kill(os.getpid(), signal.SIGKILL)
        files.write_atomic(str(path), data, mode=0o600)
        os._exit(0)
    assert os.waitpid(child, 0)[1] == signal.SIGKILL


def test_a_write_removes_the_leftovers_of_killed_writes(tmp_path):
    path = tmp_path / "file"
    killed_write(tmp_path / "other", b"of another file")
    [other] = os.listdir(tmp_path)
    for changed in (True, False):
        killed_write(path, b"secret")
        assert files.write_atomic(str(path), b"whole", mode=0o600) is changed
        assert sorted(os.listdir(tmp_path)) == [other, "file"]


def test_switch_link_is_one_rename(tmp_path):
    link = str(tmp_path / "current")
    assert files.read_link(link) is None
    assert files.switch_link(link, "single") is True
    assert files.switch_link(link, "single") is False
    assert files.switch_link(link, "raft") is True
    assert files.read_link(link) == "raft"
    assert os.listdir(tmp_path) == ["current"]


def test_missing_files(tmp_path):
    path, missing = tmp_path / "one", str(tmp_path / "none")
    path.touch()
    assert files.read_bytes(missing) is None
    with pytest.raises(files.FileError, match="cannot be read"):
        files.sha256_file(missing)
    assert files.remove_files([str(path), missing]) == [str(path)]


@pytest.fixture
def alarm():
    """Use SIGALRM to abort a call that would never return."""
    before = signal.signal(signal.SIGALRM, lambda *_: pytest.fail("still waiting after 20 s"))
    signal.alarm(20)
    yield
    signal.alarm(0)
    signal.signal(signal.SIGALRM, before)


@pytest.mark.parametrize("read", [files.read_bytes, files.sha256_file])
@pytest.mark.parametrize("kind", ["directory", "fifo", "device"])
def test_only_regular_files_are_read(tmp_path, alarm, monkeypatch, read, kind):
    """Other file types are not even opened for reading: opening a watchdog device reboots the host later."""
    opened, open_file = [], os.open

    def watched(path, flags, *more, **options):
        opened.append(flags)
        return open_file(path, flags, *more, **options)

    monkeypatch.setattr(os, "open", watched)
    path = tmp_path / "file"
    if kind == "fifo":
        os.mkfifo(path)
    elif kind == "device":
        path = "/dev/null"
    else:
        path.mkdir()
    with pytest.raises(files.FileError, match=f"{path} is not a regular file"):
        read(str(path))
    assert opened and all(flags & os.O_PATH for flags in opened)


@pytest.mark.parametrize("read", [files.read_bytes, files.sha256_file])
def test_reads_are_limited_in_size(tmp_path, read):
    path = tmp_path / "file"
    path.write_bytes(b"12345")
    assert read(str(path), max_bytes=5)
    with pytest.raises(files.FileError, match="larger than the limit of 4 bytes"):
        read(str(path), max_bytes=4)


def test_parent_directories_are_created_for_root(tmp_path):
    path = tmp_path / "a" / "b"
    assert files.make_dirs(f"{path}/", mode=0o700, uid=os.getuid(), gid=os.getgid()) is True
    assert files.make_dirs(str(path), mode=0o755) is False
    assert (mode_of(path), mode_of(path.parent)) == (0o700, 0o755)


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give directories away")
def test_a_link_swapped_in_for_a_new_directory_does_not_change_its_targets_owner(tmp_path, monkeypatch):
    make, victim, raft = os.mkdir, tmp_path / "sbin", tmp_path / "raft"
    victim.mkdir(mode=0o755)

    def make_and_swap(path, mode=0o777, *, dir_fd=None):
        make(path, mode, dir_fd=dir_fd)
        raft.rename(tmp_path / "aside")
        raft.symlink_to(victim)

    monkeypatch.setattr(os, "mkdir", make_and_swap)
    with pytest.raises(files.FileError, match="raft cannot be created"):
        files.make_dirs(str(raft), mode=0o700, uid=4711, gid=4711)
    assert (victim.stat().st_uid, victim.stat().st_gid, mode_of(victim)) == (0, 0, 0o755)


def test_journal_keeps_order_and_fields(tmp_path):
    path = str(tmp_path / "state" / "journal.jsonl")
    first = _journal.append(path, "r1", "armed", {"height": 7})
    with pytest.raises(files.FileError, match="may not be called at, run"):
        _journal.append(path, "r1", "armed", {"run": 1, "at": 2})
    with open(path, "ab") as handle:
        handle.write(b'{"at": "2026-01-01T00:00:00Z", "run": "r1", "ev')  # torn by a power cut
    second = _journal.append(path, "r1", "committed")
    assert journal(path) == [first, second]
    assert first["height"] == 7
    assert first["at"].endswith("Z")
    assert (mode_of(path), mode_of(tmp_path / "state")) == (0o600, 0o700)


def test_two_writers_do_not_mix_their_lines(tmp_path):
    path = str(tmp_path / "journal.jsonl")

    def write(name: str) -> None:
        for number in range(10):
            _journal.append(path, name, "step", {"number": number, "padding": name * 500})

    threads = [threading.Thread(target=write, args=(name,)) for name in "ab"]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    entries = journal(path)
    for name in "ab":
        assert [entry["number"] for entry in entries if entry["run"] == name] == list(range(10))


def test_a_journal_is_never_written_through_a_link(tmp_path):
    elsewhere = tmp_path / "elsewhere"
    elsewhere.touch()
    (tmp_path / "journal.jsonl").symlink_to(elsewhere)
    with pytest.raises(files.FileError):
        _journal.append(str(tmp_path / "journal.jsonl"), "r1", "armed")
    assert elsewhere.read_bytes() == b""


def test_a_journal_is_bounded_and_keeps_its_recent_entries_across_a_rotation(tmp_path, monkeypatch):
    monkeypatch.setattr(_journal, "_MAX_BYTES", 2000)
    path = str(tmp_path / "journal.jsonl")
    for number in range(200):
        _journal.append(path, "r1", "settled", {"height": number})
        heights = [entry["height"] for entry in _journal.read_recent(path)]
        assert heights == list(range(heights[0], number + 1)) and len(heights) >= min(number, 20)
    sizes = {file.name: file.stat().st_size for file in tmp_path.iterdir()}
    assert sizes.keys() == {"journal.jsonl", "journal.jsonl.1"} and max(sizes.values()) < 2200
