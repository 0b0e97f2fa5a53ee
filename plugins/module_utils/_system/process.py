# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run commands with a limit on their time and their output."""

from __future__ import annotations

import contextlib
import fcntl
import os
import selectors
import signal
import subprocess
import time
import typing as t

from . import namespaces
from .errors import HaError
from .tools import SEARCH_PATH

if t.TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

MAX_OUTPUT = 16 << 20
"""How much a command may write, both streams together."""
_KILL_TIMEOUT_S = 5.0


class ProcessError(HaError):
    """A command could not be run, did not end in time, or wrote more than is read."""


class Result(t.NamedTuple):
    rc: int
    stdout: str
    stderr: str


class Runner(t.Protocol):
    """How the utilities run commands; tests pass recorded answers instead."""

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
        # systemd 247 colours its errors even on a pipe, and they end up in messages.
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
    """Run ``argv`` in a process group of its own, which is killed at the end, at the deadline and at too much output.

    With ``contained`` so is every process that it has started, also one that has left the group. ``popen_options`` go
    to ``Popen``, whose exceptions are not caught.
    """
    deadline = time.monotonic() + timeout
    stream = subprocess.PIPE if keep_output else subprocess.DEVNULL
    options: dict[str, t.Any] = {"stdout": stream, "stderr": stream, **popen_options}
    scope = new_pid_namespace() if contained else contextlib.nullcontext()
    with scope, _stdin_file(stdin) as source:
        process = subprocess.Popen(list(argv), stdin=source, start_new_session=True, **options)
    try:
        stdout, stderr = _read_output(process, deadline)
        _wait_for_exit(process.pid, deadline)
    except TimeoutError:
        raise ProcessError(f"{' '.join(argv[:3])} timed out after {timeout:g} s") from None
    except OverflowError:
        raise ProcessError(f"{' '.join(argv[:3])} wrote more than {MAX_OUTPUT} bytes") from None
    finally:
        # Before the process is reaped: until then the id of its process group is not reused.
        with contextlib.suppress(OSError):
            os.killpg(process.pid, signal.SIGKILL)
        for pipe in (process.stdout, process.stderr):
            if pipe:
                pipe.close()
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(_KILL_TIMEOUT_S)
    return Result(process.returncode, stdout.decode(errors="replace"), stderr.decode(errors="replace"))


def new_pid_namespace() -> contextlib.AbstractContextManager[None]:
    """Have the kernel end all that a program has started when the program ends; only root can do so.

    The program is to be started within. It has the process id 1, and so no signal ends it that it does not handle,
    but SIGKILL.
    """
    return namespaces.unshare("pid", "A PID namespace") if os.geteuid() == 0 else contextlib.nullcontext()


@contextlib.contextmanager
def _stdin_file(text: str | None) -> Iterator[t.Any]:
    """Yield the text as a file in memory: a pipe would have to be written to while the output is read."""
    if text is None:
        yield subprocess.DEVNULL
        return
    with open(os.memfd_create("stdin"), "w+b") as file:
        file.write(text.encode())
        file.seek(0)
        yield file


def _read_output(process: subprocess.Popen[bytes], deadline: float) -> tuple[bytes, bytes]:
    """Return both streams once all processes have closed them."""
    pieces: dict[t.Any, list[bytes]] = {process.stdout: [], process.stderr: []}
    size = 0
    with selectors.DefaultSelector() as selector:
        for pipe in filter(None, pieces):
            selector.register(pipe, selectors.EVENT_READ)
        while selector.get_map():
            seconds = deadline - time.monotonic()
            ready = selector.select(seconds) if seconds > 0 else []
            if not ready:
                raise TimeoutError
            for key, _events in ready:
                piece = os.read(key.fd, 1 << 16)
                if not piece:
                    selector.unregister(key.fileobj)
                pieces[key.fileobj].append(piece)
                size += len(piece)
            if size > MAX_OUTPUT:
                raise OverflowError
    return b"".join(pieces[process.stdout]), b"".join(pieces[process.stderr])


def terminate_group(process: subprocess.Popen[bytes], timeout: float) -> None:
    """Ask a program and its process group to end, and after some seconds end what is left; collect the program."""
    if process.returncode is not None:
        return  # it was collected, so another process may have its id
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
    """Yield a file in memory for the output of a program, which cannot write more than ``MAX_OUTPUT`` to it."""
    with open(os.memfd_create("output", os.MFD_CLOEXEC | os.MFD_ALLOW_SEALING), "w+b", buffering=0) as file:
        file.truncate(MAX_OUTPUT)
        fcntl.fcntl(file, fcntl.F_ADD_SEALS, fcntl.F_SEAL_GROW | fcntl.F_SEAL_SHRINK)
        yield t.cast("t.BinaryIO", file)


def read_capped_output(file: t.BinaryIO) -> bytes:
    """Return what programs have written to a ``limited_file``."""
    size = file.tell()  # they share its position
    return os.pread(file.fileno(), size, 0)


def reap(pid: int) -> None:
    """Collect a child that was killed. One that the kernel cannot end yet is left, and not waited for any longer."""
    with contextlib.suppress(TimeoutError, ChildProcessError):
        _wait_for_exit(pid, time.monotonic() + _KILL_TIMEOUT_S)
        os.waitpid(pid, 0)


def _wait_for_exit(pid: int, deadline: float) -> None:
    """Wait until a process has ended, and leave it to be reaped."""
    pause = 0.0005
    while os.waitid(os.P_PID, pid, os.WEXITED | os.WNOHANG | os.WNOWAIT) is None:
        if time.monotonic() >= deadline:
            raise TimeoutError
        time.sleep(pause)
        pause = min(2 * pause, 0.05)
