# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run commands with a timeout and a limit on their output."""

from __future__ import annotations

import contextlib
import ctypes
import fcntl
import os
import selectors
import signal
import subprocess
import time
import typing as t
from collections.abc import Iterator, Sequence

from . import namespaces
from .errors import HaError
from .tools import SEARCH_PATH

MAX_OUTPUT = 16 << 20
"""Maximum bytes of output, stdout and stderr together."""
_KILL_TIMEOUT_S = 5.0
# From memfd_create(2) and fcntl(2). A portable Python is built against a C library that lacks these.
_MFD_CLOEXEC, _MFD_ALLOW_SEALING = 1, 2
_F_ADD_SEALS, _F_SEAL_SHRINK, _F_SEAL_GROW = 1033, 2, 4


class ProcessError(HaError):
    """A command could not be run, timed out, or exceeded the output limit."""


class Result(t.NamedTuple):
    rc: int
    stdout: str
    stderr: str


class Runner(t.Protocol):
    """The interface for running commands. Tests substitute recorded results."""

    def __call__(self, argv: Sequence[str], *, timeout: float = 60, stdin: str | None = None) -> Result:
        """Run ``argv`` for at most ``timeout`` seconds."""


def run(argv: Sequence[str], *, timeout: float = 60, stdin: str | None = None) -> Result:
    """Run ``argv`` (no shell, C locale) for at most ``timeout`` seconds and return its exit code and output."""
    environment = {
        **os.environ,
        # Preflight looks for tools there. Without secure_path, sudo keeps the login's PATH, which may lack sbin.
        "PATH": ":".join(filter(None, [os.environ.get("PATH"), SEARCH_PATH])),
        "LC_ALL": "C",
        "LANG": "C",
        # systemd 247 colors its errors even on a pipe, and they end up in messages.
        "SYSTEMD_COLORS": "0",
        "SYSTEMD_LOG_COLOR": "0",
    }
    try:
        return run_bounded(argv, timeout=timeout, stdin=stdin, env=environment)
    except FileNotFoundError as exc:
        raise ProcessError(f"{argv[0]} is required but was not found on this host; install it") from exc
    except OSError as exc:
        raise ProcessError(f"{argv[0]} cannot be run: {exc.strerror}") from exc


def run_bounded(
    argv: Sequence[str],
    *,
    timeout: float,
    stdin: str | None = None,
    keep_output: bool = True,
    contained: bool = False,
    **popen_options: t.Any,
) -> Result:
    """Run ``argv`` in its own process group, which is killed on exit, on timeout, or at the output limit.

    With ``contained``, descendants that have left the group are killed too. ``popen_options`` are passed to ``Popen``,
    whose exceptions propagate.
    """
    deadline = time.monotonic() + timeout
    stream = subprocess.PIPE if keep_output else subprocess.DEVNULL
    options: dict[str, t.Any] = {"stdout": stream, "stderr": stream, **popen_options}
    scope = new_pid_namespace() if contained else contextlib.nullcontext()
    with scope, _stdin_file(stdin) as source:
        # pylint: disable-next=ansible-bad-function
        process = subprocess.Popen(list(argv), stdin=source, start_new_session=True, **options)
    try:
        stdout, stderr = _read_output(process, deadline)
        _wait_for_exit(process.pid, deadline)
    except TimeoutError:
        raise ProcessError(f"{_abbreviate(argv)} timed out after {timeout:g} s") from None
    except OverflowError:
        raise ProcessError(f"{_abbreviate(argv)} wrote more than {MAX_OUTPUT} bytes") from None
    finally:
        # Kill before reaping: until then, the process group ID cannot be reused.
        with contextlib.suppress(OSError):
            os.killpg(process.pid, signal.SIGKILL)
        for pipe in (process.stdout, process.stderr):
            if pipe:
                pipe.close()
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(_KILL_TIMEOUT_S)
    return Result(process.returncode, stdout.decode(errors="replace"), stderr.decode(errors="replace"))


def _abbreviate(argv: Sequence[str]) -> str:
    return " ".join([word for word in argv if word != "--"][:3])


def new_pid_namespace() -> contextlib.AbstractContextManager[None]:
    """Return a context whose child process takes all its descendants with it when it exits. Requires root.

    Start the process inside the context. It gets PID 1, so it ignores every signal that it does not handle, except
    SIGKILL.
    """
    return namespaces.unshare("pid", "A PID namespace") if os.geteuid() == 0 else contextlib.nullcontext()


def _create_memory_file(name: bytes) -> int:
    descriptor: int = ctypes.CDLL(None, use_errno=True).memfd_create(name, _MFD_CLOEXEC | _MFD_ALLOW_SEALING)
    if descriptor < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return descriptor


@contextlib.contextmanager
def _stdin_file(text: str | None) -> Iterator[t.Any]:
    """Yield the text as an in-memory file. A pipe would have to be fed while the output is being read."""
    if text is None:
        yield subprocess.DEVNULL
        return
    with open(_create_memory_file(b"stdin"), "w+b") as file:
        file.write(text.encode())
        file.seek(0)
        yield file


def _read_output(process: subprocess.Popen[bytes], deadline: float) -> tuple[bytes, bytes]:
    """Return both streams once all processes have closed them."""
    chunks: dict[t.Any, list[bytes]] = {process.stdout: [], process.stderr: []}
    size = 0
    with selectors.DefaultSelector() as selector:
        for pipe in filter(None, chunks):
            selector.register(pipe, selectors.EVENT_READ)
        while selector.get_map():
            seconds = deadline - time.monotonic()
            ready = selector.select(seconds) if seconds > 0 else []
            if not ready:
                raise TimeoutError
            for key, _events in ready:
                chunk = os.read(key.fd, 1 << 16)
                if not chunk:
                    selector.unregister(key.fileobj)
                chunks[key.fileobj].append(chunk)
                size += len(chunk)
            if size > MAX_OUTPUT:
                raise OverflowError
    return b"".join(chunks[process.stdout]), b"".join(chunks[process.stderr])


def terminate_group(process: subprocess.Popen[bytes], timeout: float) -> None:
    """Send SIGTERM to a process group, then SIGKILL after at most ``timeout`` seconds, and reap the process."""
    if process.returncode is not None:
        return  # already reaped, so its PID may have been reused
    with contextlib.suppress(OSError):
        os.killpg(process.pid, signal.SIGTERM)
    with contextlib.suppress(TimeoutError, ChildProcessError):
        _wait_for_exit(process.pid, time.monotonic() + timeout)
    with contextlib.suppress(OSError):
        os.killpg(process.pid, signal.SIGKILL)
    with contextlib.suppress(subprocess.TimeoutExpired):
        process.wait(_KILL_TIMEOUT_S)


@contextlib.contextmanager
def capped_output_file() -> Iterator[t.BinaryIO]:
    """Yield an in-memory file for a process's output, capped at ``MAX_OUTPUT`` bytes."""
    with open(_create_memory_file(b"output"), "w+b", buffering=0) as file:
        file.truncate(MAX_OUTPUT)
        fcntl.fcntl(file, _F_ADD_SEALS, _F_SEAL_GROW | _F_SEAL_SHRINK)
        yield t.cast("t.BinaryIO", file)


def read_capped_output(file: t.BinaryIO) -> bytes:
    """Return what child processes have written to a ``capped_output_file``."""
    size = file.tell()  # the children share the file offset
    return os.pread(file.fileno(), size, 0)


def reap(pid: int) -> None:
    """Reap a killed child. Give up after a timeout if the kernel cannot terminate it yet."""
    with contextlib.suppress(TimeoutError, ChildProcessError):
        _wait_for_exit(pid, time.monotonic() + _KILL_TIMEOUT_S)
        os.waitpid(pid, 0)


def _wait_for_exit(pid: int, deadline: float) -> None:
    """Wait until a process has exited, without reaping it."""
    delay = 0.0005
    while os.waitid(os.P_PID, pid, os.WEXITED | os.WNOHANG | os.WNOWAIT) is None:
        if time.monotonic() >= deadline:
            raise TimeoutError
        time.sleep(delay)
        delay = min(2 * delay, 0.05)
