# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An open store is found under any path the process uses for it, and a hung file system elsewhere does not block."""

from __future__ import annotations

import contextlib
import ctypes
import os
import shutil
import signal
import struct
import subprocess
import sys
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import open_files

needs_root = pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("unshare"), reason="needs root and unshare")


@contextlib.contextmanager
def holding(path: str | Path, *within: str) -> t.Iterator[int]:
    """Run a process that holds a file or directory open; ``within`` is a command prefix."""
    script = "import os, sys; os.open(sys.argv[1], os.O_RDONLY); print(os.getpid(), flush=True); sys.stdin.read()"
    argv = [*within, sys.executable, "-c", script, str(path)]
    process = subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    try:
        assert process.stdout
        yield int(process.stdout.readline())
    finally:
        process.kill()
        process.communicate()


@pytest.fixture
def store(tmp_path: Path) -> Path:
    directory = tmp_path / "data"
    (directory / "db").mkdir(parents=True)
    (directory / "db" / "MANIFEST").touch()
    (tmp_path / "other").touch()
    return directory


def test_a_link_in_the_store_makes_no_other_process_a_holder(store: Path) -> None:
    """Otherwise the chain's account could make root kill any process."""
    (store / "db" / "link").symlink_to(store.parent / "other")
    with holding(store.parent / "other"):
        assert open_files.find_holders([str(store)]) == []


def test_the_search_leaks_no_file_descriptor(store: Path) -> None:
    before = os.listdir("/proc/self/fd")
    open_files.find_holders([str(store)])
    assert os.listdir("/proc/self/fd") == before


@pytest.mark.parametrize("name", ["", "db", "db/MANIFEST"])
def test_a_process_that_has_the_store_open_is_found(store: Path, name: str) -> None:
    with holding(store / name) as pid:
        assert open_files.find_holders([str(store)]) == [pid]
        assert open_files.find_holders([str(store.parent / "none"), str(store)], pids=[pid]) == [pid]
        store.rename(store.parent / "renamed")
        assert open_files.find_holders([str(store.parent / "renamed")]) == [pid]
        assert open_files.find_holders([str(store)]) == []
    assert open_files.find_holders([str(store.parent / "renamed")]) == []


def test_files_beside_the_store_do_not_count(store: Path) -> None:
    with holding(store.parent / "other") as pid:
        assert open_files.find_holders([str(store)]) == []
        assert open_files.find_holders([str(store.parent)]) == [pid]


@needs_root
def test_a_store_is_found_under_its_path_in_a_container(store: Path, tmp_path: Path) -> None:
    inside = tmp_path / "volume"
    inside.mkdir()
    enter = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" "$1" && shift && exec "$@"', str(store), str(inside)]
    with holding(inside / "db" / "MANIFEST", *enter) as pid:
        assert open_files.find_holders([str(store)]) == [pid]


@needs_root
def test_a_mount_inside_the_store_is_part_of_it(store: Path) -> None:
    libc = ctypes.CDLL(None, use_errno=True)
    assert libc.mount(b"tmpfs", str(store / "db").encode(), b"tmpfs", 0, None) == 0, os.strerror(ctypes.get_errno())
    try:
        (store / "db" / "000001.sst").touch()
        with holding(store / "db" / "000001.sst") as pid:
            assert open_files.find_holders([str(store)]) == [pid]
    finally:
        libc.umount2(str(store / "db").encode(), 2)


@needs_root
def test_a_hung_file_system_does_not_block_the_search(store: Path, tmp_path: Path) -> None:
    if not os.path.exists("/dev/fuse"):
        pytest.skip("not applicable: needs FUSE")
    mount = tmp_path / "dead"
    mount.mkdir()
    server = os.open("/dev/fuse", os.O_RDWR)
    options = f"fd={server},rootmode=40000,user_id=0,group_id=0".encode()
    libc = ctypes.CDLL(None, use_errno=True)
    assert libc.mount(b"dead", str(mount).encode(), b"fuse", 0, options) == 0, os.strerror(ctypes.get_errno())
    child = os.fork()
    if child == 0:
        _serve_one_directory(server)
    try:
        with holding(mount) as holder, holding(store) as pid:
            os.kill(child, signal.SIGSTOP)
            found: list[int] = []
            seeker = subprocess.run(
                [sys.executable, "-c", f"{_SEEK}{[str(store)]!r}))"],
                capture_output=True,
                text=True,
                check=False,
                timeout=20,
            )
            found = [int(word) for word in seeker.stdout.split()]
            assert found == [pid] and holder not in found, seeker.stderr
            os.kill(child, signal.SIGKILL)
            os.close(server)
    finally:
        with contextlib.suppress(OSError):
            os.kill(child, signal.SIGKILL)
        os.waitpid(child, 0)
        libc.umount2(str(mount).encode(), 2)


_SEEK = f"""
import sys
sys.path.insert(0, {str(Path(__file__).parents[5] / "collections")!r})
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.open_files import find_holders
print(*find_holders("""


def _serve_one_directory(server: int) -> t.NoReturn:
    """Serve a FUSE file system that contains one empty directory."""
    attributes = struct.pack("<6Q10I", 1, 0, 0, 0, 0, 0, 0, 0, 0, 0o40755, 2, 0, 0, 0, 4096, 0)
    replies = {
        26: struct.pack("<IIIIHHIIHH8I", 7, 31, 65536, 0, 12, 9, 65536, 1, 0, 0, *[0] * 8),
        3: struct.pack("<QII", 0, 0, 0) + attributes,
        27: struct.pack("<QII", 1, 0, 0),
    }
    end = time.monotonic() + 60
    while time.monotonic() < end:
        try:
            request = os.read(server, 1 << 20)
        except OSError:
            break
        _length, code, unique, _node = struct.unpack("<IIQQ", request[:24])
        if code in (2, 36, 42):
            continue
        body = replies.get(code, b"")
        error = 0 if code in replies else -38
        os.write(server, struct.pack("<IiQ", 16 + len(body), error, unique) + body)
    os._exit(0)


def test_a_process_that_exits_during_the_search_is_skipped(tmp_path: Path) -> None:
    """Opening the mountinfo of such a process fails with EINVAL."""
    process = tmp_path / "proc" / "7"
    for name in ("fd/3", "fdinfo", "ns", "mountinfo"):
        (process / name).mkdir(parents=True)
    (process / "fdinfo/3").write_text("mnt_id:\t0\n")
    (process / "ns/mnt").symlink_to("mnt:[1]")
    assert open_files.find_holders([str(tmp_path)], proc=str(tmp_path / "proc")) == []
