# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Make the node and its execution client wait for the file systems of their data.

systemd waits for most mounts by itself, but not for one with ``nofail`` or ``_netdev``, as cloud volumes have. The
guard and the watch service do not wait: they must be running whenever somebody starts the node later.
"""

from __future__ import annotations

import os
import typing as t

from .._system import files, systemd, unit_writer
from .._system.errors import HaError
from .._system.paths import MARK, MOUNTS_DROP_IN, MOUNTS_UNITS
from .._system.process import run as _run
from .._system.trusted_path import TrustedPath, join, parent

if t.TYPE_CHECKING:
    from .._member.disks import Directories
    from .._system.process import Runner


def _drop_in_path(unit: str) -> TrustedPath:
    return join(MOUNTS_UNITS, f"{unit}.service.d", MOUNTS_DROP_IN)


def install(unit: str, directories: Directories, *, check: bool, run: Runner = _run) -> list[str]:
    """Write the drop-ins, and return the changes."""
    paths = {unit: [*directories.node, *directories.services]}
    if directories.client_unit:
        paths[directories.client_unit] = list(directories.client)
    changes = []
    for name, needed in paths.items():
        path = _drop_in_path(name)
        # The account's links lead to these paths, and must not be able to fail a run.
        words = unit_writer.Words(filter(str.isprintable, needed))
        text = unit_writer.unit({"Unit": [("RequiresMountsFor", words)]}, comments=[MARK]).encode()
        if files.needs_write(path, text, mode=0o644):
            changes.append(f"write {path}")
            if not check:
                files.make_dirs(parent(path), mode=0o755)
                files.write_atomic(path, text, mode=0o644)
    if changes and not check:
        systemd.daemon_reload(run=run)
    return changes


def remove(unit: str, client_unit: str | None, *, check: bool, run: Runner = _run) -> list[str]:
    """Remove the drop-ins, and return the changes."""
    paths = [_drop_in_path(name) for name in (unit, client_unit) if name]
    existing = [path for path in paths if os.path.exists(path)]
    if existing and not check:
        for path in files.remove_files(existing):
            files.remove_empty_dir(parent(path))
        for directory in (MOUNTS_UNITS, parent(MOUNTS_UNITS)):  # few hosts have them
            files.remove_empty_dir(directory)
        systemd.daemon_reload(run=run)
    return [f"remove {path}" for path in existing]


def mount_volumes(service: str, *, check: bool) -> list[str]:
    """Mount what a start of the unit would mount, and return the changes."""
    required = systemd.all_properties(service)["Requires"]
    missing = [name for name in required if name.endswith(".mount") and systemd.active_state(name) != "active"]
    if missing and not check:
        try:
            systemd.start(*missing)
        except HaError as exc:
            raise HaError(
                f"A volume of {service} cannot be mounted: {exc.message.rstrip('.')}. Attach it, or remove it from "
                "/etc/fstab and run 'systemctl daemon-reload' if it is lost for good. Then run the same command again."
            ) from exc
    return [f"start {name}" for name in missing]
