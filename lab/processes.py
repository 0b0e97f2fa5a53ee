# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Background processes that outlive the command that started them, identified by PID and start time."""

from __future__ import annotations

import contextlib
import json
import os
import signal
import subprocess
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from lab.shell import wait_for

_STARTED: set[int] = set()


@dataclass(frozen=True)
class ProcessRecord:
    """A recorded process. `start` distinguishes it from a later process with the same PID."""

    pid: int
    start: int

    def alive(self) -> bool:
        return start_time(self.pid) == self.start


def parse_stat(text: str) -> tuple[str, int, int]:
    """Return the state letter, parent PID and start time (clock ticks since boot) from /proc/<pid>/stat."""
    fields = text.rpartition(")")[2].split()
    return fields[0], int(fields[1]), int(fields[19])


def start_time(pid: int) -> int | None:
    """Return the start time of a running process, or None if it is dead or a zombie."""
    try:
        state, _parent, start = parse_stat(Path(f"/proc/{pid}/stat").read_text(encoding="ascii", errors="replace"))
    except OSError, IndexError, ValueError:
        return None
    return None if state in "ZX" else start


def children(pid: int) -> list[int]:
    """Return the PIDs of the direct children of all threads of a process."""
    found: list[int] = []
    with contextlib.suppress(OSError):  # the process, or one of its threads, can exit at any point
        for path in Path(f"/proc/{pid}/task").glob("*/children"):
            with contextlib.suppress(OSError):
                found += [int(child) for child in path.read_text(encoding="ascii").split()]
    return found


def start(
    argv: Sequence[str],
    *,
    record: Path,
    log: Path,
    env: Mapping[str, str] | None = None,
    cgroups: Iterable[Path] = (),
    cwd: Path | None = None,
) -> ProcessRecord:
    """Start a process in its own session, inside `cgroups`, and record it in the file `record`."""
    log.parent.mkdir(parents=True, exist_ok=True)
    record.parent.mkdir(parents=True, exist_ok=True)
    groups = list(cgroups)

    def enter() -> None:
        for group in groups:
            (group / "cgroup.procs").write_text(str(os.getpid()), encoding="ascii")

    with log.open("ab") as output:
        process = subprocess.Popen(
            list(argv),
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=subprocess.STDOUT,
            start_new_session=True,
            env=dict(env) if env is not None else None,
            preexec_fn=enter,
            cwd=cwd,
        )
    # The process is meant to outlive this command, so init reaps it later.
    process.returncode = 0
    _STARTED.add(process.pid)
    found = ProcessRecord(process.pid, start_time(process.pid) or 0)
    record.write_text(json.dumps({"pid": found.pid, "start": found.start, "argv": list(argv)}), encoding="utf-8")
    return found


def find_running(record: Path) -> ProcessRecord | None:
    """Return the process of a record file, or None if there is no record or the process has exited."""
    try:
        data = json.loads(record.read_text(encoding="utf-8"))
        found = ProcessRecord(int(data["pid"]), int(data["start"]))
    except OSError, ValueError, KeyError, TypeError:
        return None
    return found if found.alive() else None


def terminate(record: Path, *, soft: float) -> bool:
    """Stop the recorded process and remove the record. Return whether the process was running.

    Send SIGTERM, wait up to `soft` seconds, then send SIGKILL.
    """
    found = find_running(record)
    if found is not None:
        if soft > 0:
            signal_process(found, signal.SIGTERM)
            with contextlib.suppress(Exception):
                wait_for("end", lambda: "running" if found.alive() else None, timeout=soft)
        signal_process(found, signal.SIGKILL)
        wait_for(f"end of process {found.pid}", lambda: "running" if found.alive() else None, timeout=10)
    record.unlink(missing_ok=True)
    return found is not None


def signal_process(process: ProcessRecord, number: signal.Signals) -> None:
    """Send a signal unless the process is gone."""
    if process.alive():
        with contextlib.suppress(ProcessLookupError):
            os.kill(process.pid, number)


def reap() -> None:
    """Reap the processes that `start` launched and that have since exited, so that they do not remain as zombies."""
    for pid in list(_STARTED):
        with contextlib.suppress(ChildProcessError):
            if os.waitpid(pid, os.WNOHANG)[0] == 0:
                continue
        _STARTED.discard(pid)
