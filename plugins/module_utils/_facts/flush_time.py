# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Measure how long a running node's own flushes take, by sampling the system calls of its threads. Nothing is written.

A test write would miss what slows only the node, such as an I/O limit on its unit. A thread that merely waits for a CPU
is shown as running, so a busy host does not look like a slow disk.
"""

from __future__ import annotations

import contextlib
import os
import platform
import re
import typing as t

from .._system.errors import HaError
from .._system.files import read_bytes
from .._system.procfs import PROC
from .._system.trusted_path import TrustedPath, join
from .._system.wait import SYSTEM_CLOCK, Clock

# The numbers of fsync, fdatasync, msync and sync_file_range.
_FLUSH_CALLS = {"x86_64": (b"74", b"75", b"26", b"277"), "aarch64": (b"82", b"83", b"227", b"84")}
_WRITE_COUNT = re.compile(rb"syscw: (\d+)")
_INTERVAL_S = 0.02
_GLANCE_S = 0.2
"""A node on a disk that is too slow for its block time is flushing nearly all the time."""
_SLOW_S = 0.08
_WINDOW_S = 4.0
"""The duration of the measurement, once a flush has taken ``_SLOW_S``."""


class Flush(t.NamedTuple):
    """One call. ``writes`` tells it from the thread's next one, which may have the same arguments."""

    thread: str
    call: bytes
    writes: bytes | None


def measure_flush_s(pid: int, proc: TrustedPath = PROC, clock: Clock = SYSTEM_CLOCK) -> float:
    """Return the minimum duration of the flushes in which a process spends half of its time; 0 if it spends less.

    A single slow flush therefore does not count, unless it hangs.
    """
    began = clock.monotonic()
    first_seen: dict[Flush, float] = {}
    durations: dict[Flush, float] = {}
    while True:
        before = clock.monotonic()
        flushes = _list_flushes(pid, proc)
        for flush in flushes:
            durations[flush] = max(before - first_seen.setdefault(flush, clock.monotonic()), 0)
        is_slow = max(durations.values(), default=0) >= _SLOW_S
        # A flush that began at the end of the glance gets the time to prove slow.
        limit_s = _WINDOW_S if is_slow else _GLANCE_S + (2 * _SLOW_S if flushes else 0)
        if before - began >= limit_s:
            break
        clock.sleep(_INTERVAL_S)
    total_s = 0.0
    for duration_s in sorted(durations.values(), reverse=True):
        total_s += duration_s
        if total_s >= _WINDOW_S / 2:
            return round(duration_s, 2)
    return 0.0


def _list_flushes(pid: int, proc: TrustedPath) -> list[Flush]:
    """Threads come and go, and a kernel may hide their calls."""
    numbers, tasks = _FLUSH_CALLS.get(platform.machine(), ()), join(proc, str(pid), "task")
    flushes = []
    with contextlib.suppress(OSError):
        for thread in os.listdir(tasks):
            with contextlib.suppress(HaError, OSError):
                call = read_bytes(join(tasks, thread, "syscall")) or b""
                if call.partition(b" ")[0] in numbers:
                    count = _WRITE_COUNT.search(read_bytes(join(tasks, thread, "io")) or b"")
                    flushes.append(Flush(thread, call, count[1] if count else None))
    return flushes
