# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run file operations with an account's privileges, for directories that the account can change.

An account that can write to a directory can add a symbolic link to it at any time, and root would follow it. So root
opens nothing there. A forked child switches to the account and does the work, and a link then gives access to nothing
that the account could not already access.

This is safe in a multithreaded process: the child has only the calling thread, and waits for no other. A process that
already runs as the account does not fork. In check mode, call only read-only functions: ``read_file``, ``make_dir``
with ``check``, and ``as_account`` with a read-only callback.
"""

from __future__ import annotations

import contextlib
import ctypes
import errno
import grp
import json
import os
import pwd
import shutil
import signal
import socket
import stat
import sys
import time
import typing as t
from importlib.machinery import BuiltinImporter, FrozenImporter

from . import files
from .errors import HaError
from .process import reap
from .trust import exposure, user_name
from .trusted_path import TrustedPath, is_within

_T = t.TypeVar("_T")
# Directories of hier(7): trees with the system's own files, and directories that several services share.
_SYSTEM_TREES = (
    "/bin", "/boot", "/dev", "/etc", "/lib", "/lib64", "/proc", "/run", "/sbin", "/sys", "/usr", "/var/spool",
)  # fmt: skip
_SYSTEM_LOCAL = ("bin", "etc", "games", "include", "lib", "lib64", "libexec", "man", "sbin", "share", "src")
_SYSTEM_PARENTS = (
    "/", "/home", "/media", "/mnt", "/opt", "/root", "/srv", "/tmp", "/var", "/var/cache", "/var/lib", "/var/log",
    "/var/mail", "/var/opt", "/var/tmp",
)  # fmt: skip


class AccountError(HaError):
    """A user or a group does not exist on this host."""


class Account(t.NamedTuple):
    uid: int
    gid: int
    groups: tuple[int, ...] = ()


class Refusal(t.NamedTuple):
    """Why something on this host cannot be used, and what to do about it."""

    expected: str
    found: str
    remedy: str
    path: str | None = None
    """The file that is in the way of a secret."""
    is_unauthorized: bool = False
    """An execution client has rejected the sequencer's JWT secret."""

    def __str__(self) -> str:
        return f"{self.found}; {self.remedy}"


# The kernel's overflow UID and GID.
NOBODY = Account(65534, 65534)


def account(user: str | None, group: str | None, *, may_be_missing: bool = False) -> Account:
    """Return the UID and groups of a user. ``user`` and ``group`` may be names or numbers.

    The defaults are the user of this process, and the user's primary group. For a node, use ``service_account``,
    because its unit may add groups. Raises AccountError if the user or group does not exist. With ``may_be_missing``,
    returns NOBODY instead, in the given group if that exists.
    """
    missing = f"user {user}"
    try:
        entry = user_entry(user) if user else None
        missing = f"group {group}"
        gid = _group_id(group) if group else entry.pw_gid if entry else os.getegid()
    except KeyError:
        if may_be_missing:
            with contextlib.suppress(KeyError):
                gid = _group_id(group or "")
                return Account(NOBODY.uid, gid, (gid,))
            return NOBODY
        raise AccountError(
            f"The {missing} does not exist on this host. Run the provision stage, or create it"
        ) from None
    if entry is None:
        return Account(os.geteuid(), gid)
    return Account(entry.pw_uid, gid, tuple(os.getgrouplist(entry.pw_name, gid)))


def user_entry(user: str) -> pwd.struct_passwd:
    """Return the passwd entry for a name or UID. Raises KeyError if there is none."""
    return pwd.getpwuid(int(user)) if user.isdigit() else pwd.getpwnam(user)


def _group_id(group: str) -> int:
    # A numeric GID needs no entry in the group database.
    return int(group) if group.isdigit() else grp.getgrnam(group).gr_gid


def group_ids(groups: t.Iterable[str]) -> list[int]:
    """Return the GIDs for group names or numbers, skipping groups that do not exist."""
    numbers = []
    for group in groups:
        with contextlib.suppress(KeyError):
            numbers.append(_group_id(group))
    return numbers


def rights_for(path: str, account: Account) -> Account:
    """Return the privileges for work on a path: root's if the account cannot redirect the path, else the account's.

    Use it only for paths that root configured, in a unit or the inventory. A path that the account chose has to stay in
    its home. The content of a file can be trusted only if ``trust.exposure`` returns None for it.
    """
    if account.uid == os.geteuid() or exposure(path, account, content=False):
        return account
    return Account(os.geteuid(), os.getegid())


def rights_in(directory: str, account: Account) -> Account:
    """Return the privileges for work on any file in a directory: root's only if the account cannot write to it.

    The sticky bit makes no difference, because the account can still add links of its own.
    """
    return account if exposure(directory, account) else rights_for(directory, account)


def with_account(
    account: Account, path: str, work: t.Callable[[TrustedPath], _T], *, limit: float = 60, stream: int | None = None
) -> _T:
    """Run ``work(path)`` with the account's privileges. This is safe for any path, whoever chose it."""
    return as_account(account, lambda: work(TrustedPath(path)), limit=limit, stream=stream)


def with_rights_for(path: str, account: Account, work: t.Callable[[TrustedPath], _T], *, limit: float = 60) -> _T:
    """Run ``work(path)`` with ``rights_for(path, account)``. Use it only for a path that root configured."""
    return with_account(rights_for(path, account), path, work, limit=limit)


def read_file(account: Account, path: str, *, max_bytes: int = files.MAX_FILE_BYTES) -> bytes | None:
    """Return the content of a regular file of at most ``max_bytes``, or None if it is missing. Raises FileError."""
    return with_account(account, path, lambda trusted_path: files.read_bytes(trusted_path, max_bytes=max_bytes))


def read_inside(account: Account, root: str, path: str) -> bytes | None:
    """Read a regular file as the account, below the root directory ``root``."""
    return inside(account, root, lambda: files.read_bytes(TrustedPath(path)))


def inside(
    account: Account, root: str, work: t.Callable[[], _T], *, limit: float = 60, stream: int | None = None
) -> _T:
    """Run ``work`` like ``as_account``, but chrooted to ``root`` and without capabilities.

    The root directory may be that of a container, in which UID 0 has fewer privileges than root on the host. Without
    capabilities, only file permissions grant access, and a link to another process's root directory cannot be followed.
    """

    def run_without_capabilities() -> _T:
        _drop_capabilities()
        return work()

    return as_account(account, run_without_capabilities, root=root, limit=limit, stream=stream)


def _drop_capabilities() -> None:
    header, none = (ctypes.c_uint32 * 2)(0x20080522, 0), (ctypes.c_uint32 * 6)()  # capset(2), version 3
    if ctypes.CDLL(None, use_errno=True).capset(header, none) != 0:
        raise OSError(ctypes.get_errno(), "capabilities cannot be dropped")


def write_file(account: Account, path: str, data: bytes, *, mode: int) -> bool:
    """Write a file atomically, as the account. Return whether it changed."""
    return with_account(
        account,
        path,
        lambda trusted_path: files.write_atomic(trusted_path, data, mode=mode, uid=account.uid, gid=account.gid),
    )


def make_dir(account: Account, path: str, *, mode: int, check: bool = False) -> str | None:
    """Create a directory that the account owns. Return its previous state, or None if it needs no change.

    Missing parent directories get mode 0755. A directory that the account already owns is left unchanged. An empty one
    that root owns, such as a mount point, is given to the account. Anything else is refused. With ``check``, nothing is
    changed.
    """
    refusal = dir_refusal(account, path)
    if refusal:
        raise files.FileError(str(refusal))

    def create(path: TrustedPath) -> str | None:
        try:
            status = os.stat(path)
        except FileNotFoundError:
            if not check:
                files.make_dirs(path, mode=mode, uid=account.uid, gid=account.gid)
            return "absent"
        if status.st_uid == account.uid:
            return None
        if not check:
            os.chown(path, account.uid, account.gid)
            os.chmod(path, mode)
        return f"empty, owned by {status.st_uid}:{status.st_gid}, mode {stat.S_IMODE(status.st_mode):04o}"

    return _name_path("created", path, lambda: with_rights_for(path, account, create))


def dir_refusal(account: Account, path: str) -> Refusal | None:
    """Return why ``make_dir`` would refuse this directory; None if it would accept it."""
    rights = rights_for(path, account)
    is_handed_over = rights.uid != account.uid
    if is_handed_over and is_system_dir(os.path.realpath(path)):
        return Refusal(
            f"a dedicated directory for the node at {path}",
            f"{path} is a system directory, whose owner is never changed",
            "choose another directory; if you do mean this one, create it by hand and chown it to the service account",
        )

    def find_problem() -> list[str]:
        existing_path = path
        while not os.path.lexists(existing_path):
            existing_path = os.path.dirname(existing_path)
        if not os.path.exists(existing_path):
            link = f"{existing_path} is a link to {os.readlink(existing_path)}, which does not exist"
            return [f"a directory at {existing_path}", link, "create the link's target, or remove the link"]
        if not os.path.isdir(existing_path):
            return [
                f"a directory at {existing_path}",
                f"{existing_path} is a file that is not a directory",
                "move it away",
            ]
        owner = os.stat(existing_path).st_uid
        if existing_path != path:
            # A separate check reports read-only file systems.
            if os.access(existing_path, os.W_OK | os.X_OK) or os.statvfs(existing_path).f_flag & os.ST_RDONLY:
                return []
            remedy = f"run chown -R to give {existing_path} to the service account"
            return [
                f"that {named(account)} can create {path}",
                f"{named(account)} cannot write to {existing_path} to create {path}",
                remedy,
            ]
        if owner == account.uid:
            return []
        if not is_handed_over or owner != rights.uid:
            remedy = "find out what uses it, then run chown -R to give it to the service account, or move it away"
            return [
                f"{path} to belong to {named(account)}",
                f"{path} belongs to user {owner} instead of {named(account)}",
                remedy,
            ]
        # Every new ext4 file system has lost+found, which belongs to root.
        names = sorted(set(os.listdir(path)) - {"lost+found"})
        if not names:
            return []
        return [
            f"{path} to be empty or to belong to {named(account)}",
            (
                f"{path} belongs to root instead of {named(account)}, and contains "
                f"{', '.join(names[:4])}{', ...' if len(names) > 4 else ''}"
            ),
            "choose a dedicated directory for the node; if everything in this one is the node's, run chown -R to "
            "give it to the service account",
        ]

    result = _name_path("inspected", path, lambda: as_account(rights, find_problem))
    return Refusal(result[0], result[1], result[2]) if result else None


def named(account: Account) -> str:
    """Return the name of an account for messages, or "the node's account" if it does not exist yet."""
    return "the node's account" if account.uid == NOBODY.uid else user_name(account.uid)


def is_system_dir(path: str) -> bool:
    """Return whether a directory holds the operating system's own files, or is shared by several services."""
    parts = path.split("/")
    if parts[1:3] == ["usr", "local"]:
        return len(parts) == 3 or parts[3] in _SYSTEM_LOCAL
    return path in _SYSTEM_PARENTS or any(is_within(path, tree) for tree in _SYSTEM_TREES)


def empty_dir(account: Account, path: str, *, limit: float = 600) -> bool:
    """Remove the contents of a directory. Return whether it had any."""

    def empty(path: TrustedPath) -> bool:
        try:
            # Every new ext4 file system has lost+found, which belongs to root.
            entries = [entry for entry in os.scandir(path) if entry.name != "lost+found"]
        except FileNotFoundError:
            return False
        for entry in entries:
            if entry.is_dir(follow_symlinks=False):
                shutil.rmtree(entry.path)
            else:
                os.unlink(entry.path)
        files.fsync_dir(path)
        return bool(entries)

    return _name_path("emptied", path, lambda: with_account(account, path, empty, limit=limit))


def _name_path(action: str, path: str, work: t.Callable[[], _T]) -> _T:
    """Run ``work``, and turn an OSError into a FileError that includes the path."""
    try:
        return work()
    except OSError as exc:
        where = f" at {exc.filename}" if exc.filename not in (None, path) else ""
        raise files.FileError(f"{path} cannot be {action}: {exc.strerror}{where}") from exc


def as_account(
    account: Account,
    work: t.Callable[[], _T],
    *,
    limit: float = 60,
    root: str | None = None,
    stream: int | None = None,
) -> _T:
    """Run ``work`` with the account's privileges, and return its result.

    The result must be bytes or JSON data. An OSError is re-raised as an OSError, and any other error as a FileError
    with the same message. All inherited file descriptors except ``stream`` are closed.

    With ``root``, the work runs in that directory, which is created if it is missing. If the caller is root, the child
    is also chrooted to it, so no path or link can escape.
    """
    if account.uid == os.geteuid() and root is None:
        return work()
    parent_end, child_end = socket.socketpair()
    with parent_end:
        with child_end:
            child = os.fork()
            if child == 0:
                _run_child(account, work, child_end, root, stream)
        try:
            return t.cast("_T", _read_result(parent_end, limit))
        finally:
            # The account may have suspended the child, which runs with its user ID.
            os.kill(child, signal.SIGKILL)
            # It may also have mounted a file system that hangs, and a process that waits for it cannot be killed.
            reap(child)


def _run_child(
    account: Account, work: t.Callable[[], t.Any], caller: socket.socket, root: str | None, stream: int | None
) -> t.NoReturn:
    """Do the work in the child process, and exit without running exit handlers of the parent."""
    try:
        # The account will be able to signal this process, and inherited handlers would wake the parent's event loop.
        signal.set_wakeup_fd(-1)
        for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
            signal.signal(number, signal.SIG_DFL)
        # A link to /proc/self/fd or /proc/self/cwd must not give access to root's open files.
        os.chdir("/")
        for name in os.listdir("/proc/self/fd"):
            if int(name) not in (caller.fileno(), stream):
                with contextlib.suppress(OSError):
                    os.close(int(name))
        head, body = _switch_and_run(account, work, root)
        caller.sendall(json.dumps(head).encode() + b"\n" + body)
    finally:
        os._exit(0)


def _switch_and_run(account: Account, work: t.Callable[[], t.Any], root: str | None) -> tuple[dict[str, t.Any], bytes]:
    try:
        os.umask(0o022)
        is_root = os.geteuid() == 0
        if is_root:
            os.setgroups(account.groups)
            os.setresgid(account.gid, account.gid, account.gid)
        if root is not None:
            # Enter the directory as the account, which may have replaced it with a link.
            os.seteuid(account.uid)
            os.makedirs(root, exist_ok=True)
            os.chdir(root)
            os.seteuid(os.getuid())
            files.pin_proc_fd_dir()
            if is_root:
                os.chroot(".")
            # Python imports some modules on first use, such as codecs, and would now find them in this directory.
            sys.meta_path[:] = [BuiltinImporter, FrozenImporter]
        # The change of user also clears the dumpable flag, so the account cannot read this copy of root's memory.
        os.setresuid(account.uid, account.uid, account.uid)
        if os.geteuid() != account.uid:  # setresuid(2) ignores -1, and root's ID would stay
            raise PermissionError(
                errno.EPERM,
                f"cannot switch to user id {account.uid}, which the kernel reserves; use an account with another id",
            )
        value = work()
    except OSError as exc:
        return {"os_error": [exc.errno, exc.strerror, exc.filename]}, b""
    except HaError as exc:
        return {"failure": exc.message}, b""
    except Exception as exc:
        return {"failure": f"{type(exc).__name__}: {exc}"}, b""
    if isinstance(value, bytes):
        return {}, value
    return {"value": value}, b""


def _read_result(child: socket.socket, limit: float) -> t.Any:
    end = time.monotonic() + limit
    result = bytearray()
    try:
        while True:
            child.settimeout(max(0.001, end - time.monotonic()))
            chunk = child.recv(1 << 20)
            if not chunk:
                break
            result += chunk
    except socket.timeout as exc:
        raise files.FileError(f"A file operation did not finish within {limit:g} s. Check the disk") from exc
    line, _end, body = bytes(result).partition(b"\n")
    head = json.loads(
        line or b'{"failure": "The process that works on files as the service user was ended; run again"}'
    )
    if "os_error" in head:
        raise OSError(*head["os_error"])
    if "failure" in head:
        raise files.FileError(head["failure"])
    return head.get("value", body)
