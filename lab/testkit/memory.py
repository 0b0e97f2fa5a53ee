# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Imitate hosts with little memory, because the hosts of a lab have no memory controller.

Each host's `MemAvailable` is the limit minus the anonymous memory of its node, and a node that stays above the limit
for two minutes gets SIGKILL, as on a host with some swap. The bursts of its database are as large as ten minutes of
the leak that a lab can produce, and would otherwise decide every kill.
"""

from __future__ import annotations

import contextlib
import os
import re
import signal
import threading
import time
from pathlib import Path

from lab import machine
from lab.settings import Host, Settings

_MEMINFO = "/run/lab-meminfo"
_POLL_INTERVAL_S = 0.5
_GRACE_S = 120


def _list_pids(lab: Settings, host: Host) -> set[int]:
    return machine.pids(host, f"{lab.layout.unit}.service")


def read_anonymous(lab: Settings, host: Host) -> int:
    """Return the bytes of anonymous memory in the node's unit."""
    total = 0
    for pid in _list_pids(lab, host):
        with contextlib.suppress(OSError):
            found = re.search(r"RssAnon:\s+(\d+)", Path(f"/proc/{pid}/status").read_text(encoding="ascii"))
            total += int(found[1]) << 10 if found else 0
    return total


class MemoryLimit:
    """Enforces the limit on all hosts until its `with` block exits. ``killed``: the host of each kill."""

    def __init__(self, lab: Settings, limit: int) -> None:
        self._lab, self.limit = lab, limit
        self._meminfo = Path("/proc/meminfo").read_text(encoding="ascii")
        self._stopped, self._thread = threading.Event(), threading.Thread(target=self._run, daemon=True)
        self.killed: list[str] = []
        self.peak = 0
        self._below_at: dict[str, float] = {}

    def __enter__(self) -> MemoryLimit:
        for host in self._lab.hosts:
            machine.execute(host, ["install", "--mode=644", "/dev/null", _MEMINFO])
            self._enforce(host)
            machine.execute(host, ["mount", "--bind", _MEMINFO, "/proc/meminfo"])
        self._thread.start()
        return self

    def __exit__(self, *_error: object) -> None:
        self._stopped.set()
        self._thread.join(30)
        for host in self._lab.hosts:
            machine.execute(host, ["umount", "/proc/meminfo"])

    def _run(self) -> None:
        while not self._stopped.wait(_POLL_INTERVAL_S):
            for host in self._lab.hosts:
                self._enforce(host)

    def _enforce(self, host: Host) -> None:
        used = read_anonymous(self._lab, host)
        self.peak = max(self.peak, used)
        # In place and at a fixed width, so that no reader sees a partial file.
        text = re.sub(r"MemAvailable: +\d+", f"MemAvailable: {max(self.limit - used, 0) >> 10:12}", self._meminfo)
        with (machine.root(host) / _MEMINFO.lstrip("/")).open("r+", encoding="ascii") as file:
            file.write(text)
        now = time.monotonic()
        if used < self.limit:
            self._below_at[host.name] = now
        if now - self._below_at.setdefault(host.name, now) >= _GRACE_S:
            self._below_at[host.name] = now
            self.killed.append(host.name)
            for pid in _list_pids(self._lab, host):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
