# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Slow down the nodes' disk writes, to simulate a busy or remote disk."""

from __future__ import annotations

import contextlib
import shutil
import signal
import subprocess
from collections.abc import Iterator, Sequence

from lab import machine
from lab.errors import LabError
from lab.settings import Host, Settings

_CALLS = "fsync,fdatasync,msync,sync_file_range"


@contextlib.contextmanager
def delay_fsync(lab: Settings, seconds: float, hosts: Sequence[Host] = ()) -> Iterator[None]:
    """Delay every fsync of the nodes on `hosts` (default: all) by `seconds`. Nodes that start later are unaffected."""
    if not seconds:
        yield
        return
    strace = shutil.which("strace")
    if strace is None:
        raise LabError("expected strace, which delays the writes, found none: apt-get install strace")
    tracers = []
    try:
        for host in hosts or lab.hosts:
            # strace follows threads, but a unit may have several processes, and each needs its own tracer.
            for pid in machine.pids(host, f"{lab.layout.unit}.service"):
                argv = [strace, "--follow-forks", "--quiet=all", "--output=/dev/null", f"--trace={_CALLS}"]
                argv += [f"--inject={_CALLS}:delay_exit={int(seconds * 1e6)}", f"--attach={pid}"]
                tracers.append(subprocess.Popen(argv, stderr=subprocess.DEVNULL))
        yield
    finally:
        for process in tracers:
            process.send_signal(signal.SIGTERM)
            process.wait(timeout=10)
