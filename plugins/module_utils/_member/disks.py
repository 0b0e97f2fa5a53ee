# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The free space of the file systems that the node, its execution client and the collection's services write to."""

from __future__ import annotations

import contextlib
import json
import os
import re
import time
import typing as t

from .._system.errors import HaError
from .._system.files import read_bytes, write_atomic
from .._system.json_text import parse_json
from .._system.paths import CONFIG_DIR
from .._system.procfs import PROC
from .._system.service_names import DA_MONITOR, runtime_directory
from .._system.trusted_path import TrustedPath, join
from .._types.status import DiskSpace

POLL_INTERVAL_S = 30.0
_LOW_BYTES, _FULL_BYTES = 2 << 30, 64 << 20
_MAX_FILE_BYTES = 1 << 16
_ESCAPED = re.compile(r"\\([0-7]{3})")


class Directories(t.NamedTuple):
    """Absolute paths without symbolic links. Each file system is named after the first path on it.

    ``client_unit``: where those of the client come from. A client that is down cannot be found by its port.
    """

    node: t.Sequence[str] = ()
    client: t.Sequence[str] = ()
    services: t.Sequence[str] = ()
    client_unit: str | None = None

    @property
    def paths(self) -> list[str]:
        return [*self.node, *self.client, *self.services]


def is_low(disk: DiskSpace) -> bool:
    return disk["free"] < _low_limit(disk)


def is_full(disk: DiskSpace) -> bool:
    return disk["free"] < min(_FULL_BYTES, disk["total"] / 100)


def _low_limit(disk: DiskSpace) -> float:
    return min(_LOW_BYTES, disk["total"] / 20)


def record_path(unit: str, config_dir: TrustedPath = CONFIG_DIR) -> TrustedPath:
    """The services read it too, so it is not in the state directory."""
    return join(config_dir, unit, "directories.json")


def read_directories(unit: str, config_dir: TrustedPath = CONFIG_DIR) -> Directories:
    """Return none if a release before 1.5.0 has installed the services, or the record is damaged."""
    with contextlib.suppress(HaError, TypeError, ValueError):
        return Directories(**parse_json(read_bytes(record_path(unit, config_dir)) or b"{}"))
    return Directories()


def measure(paths: t.Iterable[str], proc: TrustedPath = PROC) -> dict[str, DiskSpace | None]:
    """Return each file system once, by its first path. None if this account cannot reach its mount point."""
    devices = _read_mounts(proc)
    first: dict[str, tuple[str, str]] = {}
    for path in paths:
        above = [mount for mount in devices if f"{path}/".startswith(f"{mount.rstrip('/')}/")]
        if mount := max(above, key=len, default=None):
            first.setdefault(devices[mount], (path, mount))
    return {path: _read_space(path, mount) for path, mount in first.values()}


def find_fullest(paths: t.Iterable[str]) -> DiskSpace | None:
    """Return the file system that is closest to being low on space."""
    disks = filter(None, measure(paths).values())
    return min(disks, key=lambda disk: disk["free"] / _low_limit(disk), default=None)


def find_start_problem(unit: str, config_dir: TrustedPath = CONFIG_DIR) -> str | None:
    """Return a full disk of the node or its client as a noun phrase. The node does not need that of the services."""
    directories = read_directories(unit, config_dir)
    disk = find_fullest([*directories.node, *directories.client])
    if not disk or not is_full(disk):
        return None
    return f"only {disk['free'] >> 20} MiB free on the disk with {disk['path']}, so free space there first"


def _read_mounts(proc: TrustedPath) -> dict[str, str]:
    """Return the device of each mount point. Unlike a path below it, a mount point is rarely in a private directory."""
    lines = os.fsdecode(read_bytes(join(proc, "self", "mountinfo")) or b"").split("\n")
    fields = [line.split(" ") for line in lines if line]
    return {_ESCAPED.sub(lambda code: chr(int(code[1], 8)), each[4]): each[2] for each in fields}


def _read_space(path: str, mount: str) -> DiskSpace | None:
    try:
        stats = os.statvfs(mount)
    except OSError:
        return None
    if not stats.f_blocks:
        return None
    has_inodes = stats.f_favail or not stats.f_files
    free = stats.f_bavail * stats.f_frsize if has_inodes else 0
    return {"path": path, "free": free, "total": stats.f_blocks * stats.f_frsize}


def _published_path(unit: str) -> TrustedPath:
    return join(runtime_directory(DA_MONITOR, unit), "disks.json")


def publish(unit: str) -> None:
    """Measure as the node's account, for a volume below its home that the watch service cannot reach."""
    write_atomic(_published_path(unit), json.dumps(measure(read_directories(unit).paths)).encode(), mode=0o644)


def read_for_metrics(unit: str) -> list[DiskSpace]:
    disks = [disk or _read_published(unit, path) for path, disk in measure(read_directories(unit).paths).items()]
    return [disk for disk in disks if disk]


def _read_published(unit: str, path: str) -> DiskSpace | None:
    """The node's account can write anything there."""
    with contextlib.suppress(HaError, OSError, LookupError, OverflowError, TypeError, ValueError):
        if time.time() - os.lstat(_published_path(unit)).st_mtime < 4 * POLL_INTERVAL_S:
            content = read_bytes(_published_path(unit), max_bytes=_MAX_FILE_BYTES, follow_link=False)
            disk = parse_json(content or b"")[path]
            return {"path": path, "free": int(disk["free"]), "total": int(disk["total"])}
    return None
