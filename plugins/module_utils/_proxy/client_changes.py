# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out what a restart of the execution client would apply. The reasons name files, and never their values."""

from __future__ import annotations

import contextlib
import os
import typing as t

from .._system import procfs, systemd
from .._system.paths import MOUNTS_DROP_IN, UNITS
from .._system.process import Runner
from .._system.process import run as _run
from .._system.trusted_path import join
from .client_peers import FLAGS_VARIABLE


def find_unapplied_change(unit: str, run: Runner = _run) -> str | None:
    """Return a clause that says why a running client is outdated; None if it is not, or does not run."""
    service = f"{unit}.service"
    properties = systemd.all_properties(service, run=run)
    if not properties.get("MainPID"):
        return None
    if procfs.is_replaced(properties["MainPID"]):
        return "its execution client's binary was replaced while it was running"
    if path := _find_newer_file(service, properties):
        return f"{path} has changed since its execution client started"
    # A client that was restarted between an edit and the reload of systemd is newer than the files.
    if systemd.has_changed_on_disk(properties, run=run) or _runs_other_command(properties):
        return f"its execution client runs with an earlier version of {service}"
    return None


def _find_newer_file(service: str, properties: t.Mapping[str, t.Any]) -> str | None:
    drop_ins = [path for path in properties["DropInPaths"] if os.path.basename(path) != MOUNTS_DROP_IN]
    files = [properties["FragmentPath"], *drop_ins, *(path for path, _is_optional in properties["EnvironmentFiles"])]
    # A directory shows that a drop-in was removed, or added without a reload.
    directories = [*map(os.path.dirname, drop_ins), join(UNITS, f"{service}.d")]
    for path in [*files, *directories]:
        with contextlib.suppress(OSError):
            # ctime, because cp -p and package managers keep an old mtime.
            if (
                max(os.stat(path).st_ctime_ns, os.lstat(path).st_ctime_ns) // 1000
                > properties["ExecMainStartTimestamp"]
            ):
                return str(path)
    return None


def _runs_other_command(properties: t.Mapping[str, t.Any]) -> bool:
    """Compare only a command without variables whose process is still that command, and not one that it has started."""
    words = list(properties["ExecStart"][0][1]) if properties["ExecStart"] else []
    running = procfs.read_argv(properties["MainPID"], errors=procfs.EXACT)
    if words[-1:] == [f"${FLAGS_VARIABLE}"]:
        words[-1:] = (procfs.read_variable(properties["MainPID"], FLAGS_VARIABLE) or "").split()
    return bool(words) and running[:1] == words[:1] and "$" not in "".join(words) and running != words
