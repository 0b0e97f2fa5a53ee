# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run a function beside a copy of a binary, in namespaces in which neither can change the host.

The sandbox has the host's software and configuration read-only, no data directory, no network and no Unix sockets. Its
own files are in memory, and vanish with its processes, even if the caller is killed. It contains a faulty binary, not a
hostile one: the same account is about to run that binary anyway.
"""

from __future__ import annotations

import contextlib
import ctypes
import errno
import json
import os
import platform
import shutil
import signal
import socket
import struct
import typing as t
from collections.abc import Callable, Iterator, Sequence

from . import as_account
from .as_account import Account
from .bundled_libraries import library_dir
from .errors import HaError
from .files import open_regular
from .paths import SANDBOX_BINARY
from .process import new_pid_namespace, reap
from .systemd import isolated_network
from .trusted_path import TrustedPath, is_within

HOME = TrustedPath("/evnode-ha-home")
_ROOT = "/sys"
"""Where the new root is assembled, in the private mount namespace. Every host has it, and no binary is there."""
_VISIBLE = ("/bin", "/etc", "/lib", "/lib64", "/opt", "/sbin", "/usr", "/usr/local")
_DEVICES = ("/dev/null", "/dev/random", "/dev/urandom", "/dev/zero")
_SETUP_TIMEOUT_S = 60
_CLONE_NEWNS, _CLONE_NEWIPC = 0x20000, 0x8000000
_MS_RDONLY, _MS_NOSUID, _MS_NODEV, _MS_NOEXEC, _MS_REMOUNT = 1, 2, 4, 8, 32
_MS_BIND, _MS_REC, _MS_PRIVATE = 1 << 12, 1 << 14, 1 << 18
_PR_SET_PDEATHSIG, _PR_SET_DUMPABLE, _PR_SET_SECCOMP, _PR_SET_NO_NEW_PRIVS = 1, 4, 22, 38
_SECCOMP_MODE_FILTER = 2
_SOCKET_CALL = {"x86_64": 41, "aarch64": 198}


class SandboxError(HaError):
    """The sandbox could not be created, or its work did not finish."""


class Sandbox(t.NamedTuple):
    account: Account
    source: str
    """The file that appears as ``SANDBOX_BINARY``."""
    reader: Account
    """The privileges with which ``source`` is read."""
    installed_at: str
    """The binary's usual path, next to which its bundled libraries are."""
    address: str
    """An address for the loopback interface."""
    hidden: Sequence[str] = ()
    """Paths that must not be visible, even if they are among the host's software."""


@contextlib.contextmanager
def start(sandbox: Sandbox, work: Callable[[], object], *, timeout: float) -> Iterator[Callable[[], t.Any]]:
    """Start ``work`` in the background. Yield a function that waits for its JSON result, or raises SandboxError."""
    receiver, sender = socket.socketpair()
    with receiver:
        child = 0
        with sender:
            try:
                with new_pid_namespace():
                    child = os.fork()
                    if child == 0:
                        _run_init(sandbox, work, timeout, sender)
            except (HaError, OSError) as exc:
                sender.sendall(json.dumps({"error": f"this host cannot isolate it: {exc}"}).encode())
        try:
            yield lambda: _receive(receiver, timeout + _SETUP_TIMEOUT_S)
        finally:
            if child:
                os.kill(child, signal.SIGKILL)
                reap(child)


def _receive(receiver: socket.socket, timeout: float) -> t.Any:
    receiver.settimeout(timeout)
    try:
        reply = json.loads(b"".join(iter(lambda: receiver.recv(1 << 16), b"")))
    except (OSError, ValueError):
        raise SandboxError(f"the sandbox was killed, or did not finish within {timeout:g} s") from None
    if "error" in reply:
        raise SandboxError(reply["error"])
    return reply["value"]


def _run_init(sandbox: Sandbox, work: Callable[[], object], timeout: float, caller: socket.socket) -> t.NoReturn:
    """Be the first process of the PID namespace. When it exits, the kernel kills all others."""

    def run_restricted() -> object:
        _restrict_process()
        return work()

    try:
        stage = "this host cannot isolate it"
        try:
            _call("prctl", _PR_SET_PDEATHSIG, signal.SIGKILL)
            _prefer_for_oom_kill()
            with isolated_network(sandbox.address):
                _build_root(sandbox)
                stage = "the sandbox failed"
                reply = {"value": as_account.inside(sandbox.account, _ROOT, run_restricted, limit=timeout)}
        except (HaError, OSError) as exc:
            reply = {"error": f"{stage}: {exc}"}
        caller.sendall(json.dumps(reply).encode())
    finally:
        os._exit(0)


def _prefer_for_oom_kill() -> None:
    """If the host runs out of memory, the kernel must not choose the production node."""
    with contextlib.suppress(OSError), open("/proc/self/oom_score_adj", "w", encoding="ascii") as score:
        score.write("1000")


def _build_root(sandbox: Sandbox) -> None:
    os.umask(0o022)
    _call("unshare", _CLONE_NEWNS | _CLONE_NEWIPC)
    _call("mount", None, b"/", None, _MS_REC | _MS_PRIVATE, None)
    _mount("tmpfs", "", _MS_NOSUID, "mode=755")
    for path in ("/dev", "/proc", HOME, os.path.dirname(SANDBOX_BINARY)):
        os.mkdir(_ROOT + path)
    for path in filter(os.path.isdir, _VISIBLE):
        _show_directory(path)
    for path in _DEVICES:
        os.mknod(_ROOT + path)
        _mount(path, path, _MS_BIND)
    for path in sandbox.hidden:
        _hide(os.path.realpath(path))
    _mount("proc", "/proc", _MS_RDONLY | _MS_NOSUID | _MS_NODEV | _MS_NOEXEC)
    owner = f"uid={sandbox.account.uid},gid={sandbox.account.gid}"
    _mount("tmpfs", HOME, _MS_NOSUID | _MS_NODEV, f"mode=700,size=512m,{owner}")
    os.symlink(HOME, f"{_ROOT}/tmp")
    os.symlink(library_dir(sandbox.installed_at), _ROOT + library_dir(SANDBOX_BINARY))
    _copy_binary(sandbox)
    _make_read_only("")


def _show_directory(path: str) -> None:
    """Bind a directory without the file systems that are mounted below it, which would stay writable."""
    if os.path.islink(_ROOT + path):
        return
    if os.path.islink(path):
        os.symlink(os.readlink(path), _ROOT + path)
        return
    os.makedirs(_ROOT + path, exist_ok=True)
    _mount(path, path, _MS_BIND)
    _make_read_only(path)


def _hide(path: str) -> None:
    if not any(is_within(path, tree) for tree in _VISIBLE):
        return
    if os.path.isdir(_ROOT + path):
        _mount("tmpfs", path, _MS_RDONLY, "mode=755")
    elif os.path.exists(_ROOT + path):
        _mount("/dev/null", path, _MS_BIND)


def _copy_binary(sandbox: Sandbox) -> None:
    """A copy also works for a binary in the node's home, and for one that only root can read."""
    with open(_ROOT + SANDBOX_BINARY, "xb") as copy:

        def write(source: TrustedPath) -> None:
            with open_regular(source) as original:
                shutil.copyfileobj(original, copy)
            copy.flush()

        as_account.with_account(sandbox.reader, sandbox.source, write, stream=copy.fileno())
        os.fchmod(copy.fileno(), 0o755)


def _make_read_only(path: str) -> None:
    _mount("none", path, _MS_REMOUNT | _MS_BIND | _MS_RDONLY | _MS_NOSUID | _MS_NODEV)


def _mount(source: str, path: str, flags: int, options: str = "") -> None:
    """``source`` is a path for a bind mount, and otherwise the type of the file system."""
    _call("mount", os.fsencode(source), os.fsencode(_ROOT + path), os.fsencode(source), flags, options.encode())


def _restrict_process() -> None:
    """Refuse Unix sockets with a seccomp filter, because a read-only mount does not prevent a connection to one."""
    if platform.machine() not in _SOCKET_CALL:
        raise SandboxError(f"Unix sockets cannot be blocked on {platform.machine()}")
    load, jump_if_equal, finish, deny, allow = 0x20, 0x15, 0x06, 0x50000 | errno.EAFNOSUPPORT, 0x7FFF0000
    instructions = [
        (load, 0, 0, 0),  # the number of the system call
        (jump_if_equal, 0, 3, _SOCKET_CALL[platform.machine()]),
        (load, 0, 0, 16),  # its first argument
        (jump_if_equal, 0, 1, socket.AF_UNIX),
        (finish, 0, 0, deny),
        (finish, 0, 0, allow),
    ]
    program = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *item) for item in instructions))
    # A node that runs as root must neither read this process's memory, nor regain capabilities with execve(2).
    _call("prctl", _PR_SET_DUMPABLE, 0)
    _call("prctl", _PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
    _call(
        "prctl", _PR_SET_SECCOMP, _SECCOMP_MODE_FILTER, struct.pack("HP", len(instructions), ctypes.addressof(program))
    )


def _call(name: str, *arguments: int | bytes | None) -> None:
    values = [ctypes.c_ulong(value) if isinstance(value, int) else value for value in arguments]
    if getattr(ctypes.CDLL(None, use_errno=True), name)(*values) != 0:
        raise SandboxError(f"{name}(2) failed: {os.strerror(ctypes.get_errno())}")
