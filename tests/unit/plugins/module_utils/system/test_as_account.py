# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""File operations as a service account: what its symlinks can reach, and what the operations return."""

from __future__ import annotations

import grp
import os
import signal
import socket
import stat
import threading
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import as_account, files

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="only root can work as another account")

CHAIN = as_account.Account(61001, 61001)


@pytest.fixture
def home(public_dir: Path) -> Path:
    """A directory owned by the account, next to a secret owned by root."""
    (public_dir / "secret").write_text("of root")
    (public_dir / "secret").chmod(0o600)
    home = public_dir / "home"
    home.mkdir()
    os.chown(home, *CHAIN[:2])
    return home


def test_a_file_is_written_atomically_and_owned_by_the_account(home: Path) -> None:
    path = str(home / "file")
    assert as_account.write_file(CHAIN, path, b"one", mode=0o640)
    assert not as_account.write_file(CHAIN, path, b"one", mode=0o640)
    found = os.stat(path)
    assert (found.st_uid, found.st_gid, stat.S_IMODE(found.st_mode)) == (CHAIN.uid, CHAIN.gid, 0o640)
    assert as_account.read_file(CHAIN, path) == b"one"
    assert os.listdir(home) == ["file"]


def test_a_link_reaches_nothing_that_the_account_cannot_access(home: Path) -> None:
    (home / "link").symlink_to(home.parent / "secret")
    (home / "parent").symlink_to(home.parent)
    with pytest.raises(files.FileError, match=r"link cannot be read: Permission denied"):
        as_account.read_file(CHAIN, str(home / "link"))
    with pytest.raises(files.FileError, match="Permission denied"):
        as_account.write_file(CHAIN, str(home / "parent/new"), b"", mode=0o600)
    with pytest.raises(files.FileError, match="Permission denied"):
        as_account.empty_dir(CHAIN, str(home / "parent"))
    with pytest.raises(files.FileError, match=r"parent belongs to user 0 instead of user 61001"):
        as_account.make_dir(CHAIN, str(home / "parent"), mode=0o700)
    assert (home.parent / "secret").read_text() == "of root"


def test_the_account_cannot_use_roots_file_descriptors(home: Path) -> None:
    inner = home.parent / "closed"
    inner.mkdir(mode=0o700)
    (inner / "readable").write_text("behind a closed door")
    (inner / "readable").chmod(0o644)
    with open(inner / "readable", "rb") as handle:
        (home / "link").symlink_to(f"/proc/self/fd/{handle.fileno()}")
        assert as_account.read_file(CHAIN, str(home / "link")) is None


def test_a_pipe_is_refused_and_does_not_block(home: Path) -> None:
    os.mkfifo(home / "pipe")
    with pytest.raises(files.FileError, match="is not a regular file"):
        as_account.read_file(CHAIN, str(home / "pipe"))


def test_a_file_inside_of_a_container_is_read_without_roots_privileges(home: Path) -> None:
    """The container's /proc may expose host processes, and through them the host's root directory."""
    (home / "proc").mkdir()
    (home / "dev").mkdir()
    (home / "plain").write_text("inside")
    (home / "link").symlink_to("/plain")
    (home / "out").symlink_to(home.parent / "secret")
    root = as_account.Account(0, 0)
    for reader in (root, CHAIN):
        assert as_account.read_inside(reader, str(home), "/link") == b"inside"
        assert as_account.read_inside(reader, str(home), "/out") is None
    (home / "plain").chmod(0o600)
    os.chown(home / "plain", *CHAIN[:2])
    with pytest.raises(files.FileError, match="Permission denied"):
        as_account.read_inside(root, str(home), "/plain")
    assert as_account.read_inside(CHAIN, str(home), "/plain") == b"inside"


def test_a_directory_is_created_and_emptied(home: Path) -> None:
    directory = home / "a/b"
    assert as_account.make_dir(CHAIN, str(directory), mode=0o700, check=True) == "absent" and not directory.exists()
    assert as_account.make_dir(CHAIN, str(directory), mode=0o700) == "absent"
    assert as_account.make_dir(CHAIN, str(directory), mode=0o700) is None
    assert as_account.make_dir(CHAIN, str(directory), mode=0o750) is None
    assert stat.S_IMODE(directory.stat().st_mode) == 0o700 and directory.stat().st_uid == CHAIN.uid
    as_account.write_file(CHAIN, str(directory / "file"), b"", mode=0o600)
    as_account.make_dir(CHAIN, str(directory / "deep/er"), mode=0o700)
    (directory / "link").symlink_to(home.parent / "secret")
    assert as_account.empty_dir(CHAIN, str(directory)) and not as_account.empty_dir(CHAIN, str(directory))
    assert directory.is_dir() and (home.parent / "secret").exists()


def test_a_dedicated_file_system_can_be_emptied(home: Path) -> None:
    """A new ext4 file system has a directory that only root can read."""
    (home / "lost+found").mkdir(mode=0o700)
    as_account.write_file(CHAIN, str(home / "file"), b"", mode=0o600)
    assert as_account.empty_dir(CHAIN, str(home)) and not as_account.empty_dir(CHAIN, str(home))
    assert os.listdir(home) == ["lost+found"]


def test_as_account_works_alongside_other_threads(home: Path) -> None:
    done: list[bytes | None] = []
    stop = threading.Event()
    busy = [threading.Thread(target=stop.wait, daemon=True) for _each in range(3)]

    def work(number: int) -> None:
        path = str(home / str(number))
        for _each in range(5):
            as_account.write_file(CHAIN, path, os.urandom(8), mode=0o600)
        as_account.write_file(CHAIN, path, b"last", mode=0o600)
        done.append(as_account.read_file(CHAIN, path))

    working = [threading.Thread(target=work, args=(number,)) for number in range(4)]
    for thread in (*busy, *working):
        thread.start()
    for thread in working:
        thread.join(60)
    stop.set()
    assert done == [b"last"] * 4


def test_a_suspended_or_killed_child_is_not_waited_for(home: Path) -> None:
    with pytest.raises(files.FileError, match=r"did not finish within 0\.2 s"):
        as_account.as_account(CHAIN, lambda: os.kill(os.getpid(), signal.SIGSTOP), limit=0.2)
    with pytest.raises(files.FileError, match="was ended; run again"):
        as_account.as_account(CHAIN, lambda: os.kill(os.getpid(), signal.SIGKILL))


def test_a_reserved_uid_never_keeps_roots_privileges() -> None:
    with pytest.raises(PermissionError):
        as_account.as_account(as_account.Account(-1, -1), os.geteuid)


def test_a_signal_to_the_worker_does_not_reach_the_parent(home: Path) -> None:
    read, write = socket.socketpair()
    with read, write:
        write.setblocking(False)
        read.setblocking(False)
        before = signal.set_wakeup_fd(write.fileno())
        handler = signal.signal(signal.SIGTERM, lambda *_: None)
        try:
            with pytest.raises(files.FileError, match="was ended"):
                as_account.as_account(CHAIN, lambda: os.kill(os.getpid(), signal.SIGTERM))
        finally:
            signal.signal(signal.SIGTERM, handler)
            signal.set_wakeup_fd(before)
        with pytest.raises(BlockingIOError):
            read.recv(1)


def test_root_is_used_only_for_paths_that_the_account_cannot_redirect(home: Path) -> None:
    def root_works_on(path: Path) -> bool:
        return as_account.rights_for(str(path), CHAIN).uid == 0

    above = home.parent
    assert root_works_on(above / "secret") and root_works_on(above / "later/file") and root_works_on(home)
    assert not root_works_on(home / "file") and not root_works_on(home / "a/b")
    (above / "roots-link").symlink_to(home)
    (home / "out").symlink_to(above)
    assert root_works_on(above / "roots-link") and not root_works_on(above / "roots-link/file")
    assert not root_works_on(home / "out/secret") and not root_works_on(home / "../secret")
    (above / "loop").symlink_to("loop")
    assert not root_works_on(above / "loop")
    shared = above / "shared"
    shared.mkdir()
    shared.chmod(0o1777)
    (shared / "of-root").touch()
    assert root_works_on(shared / "of-root") and not root_works_on(shared / "new")


def test_root_creates_the_accounts_directory_if_only_root_can_write_to_the_parent(home: Path) -> None:
    directory = home.parent / "srv/chain"
    assert as_account.make_dir(CHAIN, str(directory), mode=0o750) == "absent"
    assert (directory.stat().st_uid, directory.parent.stat().st_uid) == (CHAIN.uid, 0)
    mount_point = home.parent / "mounted"
    (mount_point / "lost+found").mkdir(parents=True)
    assert as_account.make_dir(CHAIN, str(mount_point), mode=0o750) == "empty, owned by 0:0, mode 0755"
    assert (mount_point.stat().st_uid, (mount_point / "lost+found").stat().st_uid) == (CHAIN.uid, 0)
    assert stat.S_IMODE(mount_point.stat().st_mode) == 0o750


def test_the_worker_has_the_units_groups_and_not_roots_working_directory() -> None:
    rights = CHAIN._replace(groups=(61005, 61006))
    assert as_account.as_account(rights, lambda: [os.getgid(), *os.getgroups()]) == [CHAIN.gid, 61005, 61006]
    assert as_account.as_account(rights, os.getcwd) == "/"


def test_no_chroot_into_a_directory_that_the_account_cannot_enter(home: Path) -> None:
    closed = home.parent / "closed"
    (closed / "inside").mkdir(parents=True)
    closed.chmod(0o700)
    with pytest.raises(OSError, match="Permission denied"):
        as_account.as_account(CHAIN, os.getcwd, root=str(closed / "inside"))


def test_the_owner_of_a_directory_used_by_others_is_not_changed(home: Path) -> None:
    other, shared = home.parent / "other", home.parent / "data"
    other.mkdir()
    os.chown(other, 61002, 61002)
    (shared / "postgres").mkdir(parents=True)
    for path, reason in (
        (other, "belongs to user 61002 instead of user 61001; find out what uses it"),
        (shared, "belongs to root instead of user 61001, and contains postgres; choose a dedicated directory"),
    ):
        before = path.stat()
        with pytest.raises(files.FileError, match=reason):
            as_account.make_dir(CHAIN, str(path), mode=0o750)
        after = path.stat()
        assert (after.st_mode, after.st_uid, after.st_ctime_ns) == (before.st_mode, before.st_uid, before.st_ctime_ns)


@pytest.mark.parametrize(
    ("path", "is_given"),
    [
        ("/etc/systemd/system-generators", False), ("/etc/evnode", False), ("/usr/bin/chain-of-a-test", False),
        ("/srv", False), ("/var/spool/cron/chain", False), ("/srv/chain-of-a-test", True),
        ("/usr/local/chain-of-a-test", True), ("/var/lib/chain-of-a-test/node", True),
    ],
)  # fmt: skip
def test_the_owner_of_a_system_directory_is_not_changed(path: str, is_given: bool) -> None:
    refused = as_account.dir_refusal(CHAIN, path)
    assert (refused is None) == is_given
    assert refused is None or refused.found == f"{path} is a system directory, whose owner is never changed"


def test_the_reason_why_a_directory_cannot_be_created_is_reported(home: Path) -> None:
    (home / "away").symlink_to("/nowhere/at/all")
    (home / "file").touch()
    (home / "roots").mkdir()
    for path, found in (
        ("away", f"{home}/away is a link to /nowhere/at/all, which does not exist"),
        ("away/config", f"{home}/away is a link to /nowhere/at/all, which does not exist"),
        ("file/config", f"{home}/file is a file that is not a directory"),
        ("roots/config", f"user 61001 cannot write to {home}/roots to create {home}/roots/config"),
    ):
        refused = as_account.dir_refusal(CHAIN, str(home / path))
        assert refused and refused.found == found
        with pytest.raises(files.FileError):
            as_account.make_dir(CHAIN, str(home / path), mode=0o750)


def test_an_account_that_does_not_exist_yet_already_has_its_group() -> None:
    group = grp.getgrgid(0).gr_name
    assert as_account.account("no-such-user", group, may_be_missing=True) == as_account.Account(65534, 0, (0,))
    assert as_account.account("no-such-user", "no-such-group", may_be_missing=True) == as_account.NOBODY
