# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Record which test run a lab belongs to, so that the next run can remove the labs of a killed one."""

from __future__ import annotations

import contextlib
import json
import os
import signal
from collections.abc import Iterator
from pathlib import Path

from lab import processes
from lab.errors import LabError
from lab.settings import Settings, from_environment

DIRECTORY = Path("/run/evnode-lab-claims")


def claim(lab: Settings) -> None:
    """Make this process the lab's owner. Raise LabError if another run is using it."""
    path, pid = DIRECTORY / f"{lab.name}.owner", os.getpid()
    owner = processes.find_running(path)
    if owner and owner.pid != pid:
        raise LabError(f"process {owner.pid} is running tests in lab {lab.name!r}; wait for it, or set LAB_NAME")
    DIRECTORY.mkdir(exist_ok=True)
    record = {"pid": pid, "start": processes.start_time(pid), "index": lab.index, "checkout": str(lab.checkout)}
    path.with_suffix(".new").write_text(json.dumps(record), encoding="utf-8")
    path.with_suffix(".new").replace(path)


def add_worker(lab: Settings, pid: int) -> None:
    """Record the process that works in the lab. It outlives an owner that is killed."""
    record = {"pid": pid, "start": processes.start_time(pid) or 0}
    (DIRECTORY / f"{lab.name}.worker").write_text(json.dumps(record), encoding="utf-8")


def kill_worker(lab: Settings) -> None:
    path = DIRECTORY / f"{lab.name}.worker"
    if worker := processes.find_running(path):
        _kill_tree(worker.pid)
    path.unlink(missing_ok=True)


def _kill_tree(pid: int) -> None:
    """A process group would miss the playbooks, which run in sessions of their own."""
    with contextlib.suppress(ProcessLookupError):
        children = processes.children(pid)
        os.kill(pid, signal.SIGKILL)
        for child in children:
            _kill_tree(child)


def release(lab: Settings) -> None:
    (DIRECTORY / f"{lab.name}.owner").unlink(missing_ok=True)


def list_abandoned() -> Iterator[Settings]:
    """Yield the labs whose owner has exited. A lab that was started by hand has no owner, and is never among them."""
    for path in sorted(DIRECTORY.glob("*.owner")):
        with contextlib.suppress(FileNotFoundError):
            if processes.find_running(path) is None:
                record = json.loads(path.read_text(encoding="utf-8"))
                variables = {"LAB_NAME": path.stem, "LAB_INDEX": str(record["index"])}
                yield from_environment(variables, Path(record["checkout"]))
