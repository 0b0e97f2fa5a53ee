# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The free space of the file systems that the node, its execution client and the collection's services write to."""

from __future__ import annotations

import contextlib
import json
import os
import time
import typing as t

from .._records.store import Record
from .._system.disk import find_statvfs
from .._system.errors import HaError
from .._system.files import read_bytes, write_atomic
from .._system.json_text import parse_json
from .._system.paths import CONFIG_DIR
from .._system.procfs import PROC, Mount, read_mounts
from .._system.service_names import DA_MONITOR, runtime_directory
from .._system.trusted_path import TrustedPath, is_within, join
from .._types.status import DiskSpace

POLL_INTERVAL_S = 30.0
_LOW_BYTES, _FULL_BYTES = 2 << 30, 64 << 20
_MIN_ZFS_BYTES = 20 * _LOW_BYTES
"""ZFS reports what a dataset uses plus what its pool has left as its size. That must not lower the limits."""
_WITH_PROJECT_QUOTAS = ("xfs", "ext4")
_MAX_FILE_BYTES = 1 << 16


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
    return disk["free"] < low_limit(disk)


def is_full(disk: DiskSpace) -> bool:
    return disk["free"] < min(_FULL_BYTES, disk["total"] / 100)


def low_limit(disk: DiskSpace) -> float:
    return min(_LOW_BYTES, disk["total"] / 20)


# The services read it too, so it is not in the state directory.
DIRECTORIES = Record("directories.json", Directories, mode=0o644)


def record_path(unit: str, config_dir: TrustedPath = CONFIG_DIR) -> TrustedPath:
    return DIRECTORIES.path(join(config_dir, unit))


def read_directories(unit: str, config_dir: TrustedPath = CONFIG_DIR) -> Directories:
    return DIRECTORIES.find(join(config_dir, unit)) or Directories()


def measure(paths: t.Iterable[str], proc: TrustedPath = PROC) -> dict[str, DiskSpace | None]:
    """Return each file system once, by its first path, and each project quota by its topmost path.

    A file system is None if this account cannot reach its mount point.
    """
    # Unlike a path below it, a mount point is rarely in a private directory.
    mounts = {mount.point: mount for mount in read_mounts("self", proc)}
    first: dict[str, tuple[str, Mount]] = {}
    quotas: dict[str, DiskSpace] = {}
    for path in paths:
        point = max((point for point in mounts if is_within(path, point)), key=len, default=None)
        if point is None:
            continue
        if quota := _read_quota(path, mounts[point]):
            quotas[path] = quota
        else:
            first.setdefault(mounts[point].device, (path, mounts[point]))
    disks = {path: _read_space(path, mount) for path, mount in first.values()}
    for path, quota in quotas.items():
        above = [other for other in quotas if other != path and is_within(path, other)]
        if all(quotas[other]["total"] != quota["total"] for other in above):
            disks[path] = quota
    return disks


def find_fullest(paths: t.Iterable[str]) -> DiskSpace | None:
    """Return the file system that is closest to being low on space."""
    disks = filter(None, measure(paths).values())
    return min(disks, key=lambda disk: disk["free"] / low_limit(disk), default=None)


def find_start_problem(unit: str, config_dir: TrustedPath = CONFIG_DIR) -> str | None:
    """Return a full disk of the node or its client as a noun phrase. The node does not need that of the services."""
    directories = read_directories(unit, config_dir)
    disk = find_fullest([*directories.node, *directories.client])
    if not disk or not is_full(disk):
        return None
    return f"only {disk['free'] >> 20} MiB free on the disk with {disk['path']}, so free space there first"


def _read_space(path: str, mount: Mount) -> DiskSpace | None:
    stats = find_statvfs(mount.point)
    if not stats or not stats.f_blocks:
        return None
    disk = _as_space(path, stats)
    if mount.kind == "zfs":
        disk["total"] = max(disk["total"], _MIN_ZFS_BYTES)
    return disk


def _read_quota(path: str, mount: Mount) -> DiskSpace | None:
    """Return the project quota of a path, if any. The kernel reports it as the size of a directory in that project."""
    if mount.kind not in _WITH_PROJECT_QUOTAS or not (whole := find_statvfs(mount.point)):
        return None
    directory = path
    while not (stats := find_statvfs(directory)) and len(directory) > len(mount.point):
        directory = os.path.dirname(directory)
    if not stats or stats.f_fsid != whole.f_fsid:
        return None
    is_out_of_inodes = whole.f_favail and not stats.f_favail
    if stats.f_blocks == whole.f_blocks and not is_out_of_inodes:
        return None
    quota = _as_space(path, stats)
    quota["free"] = min(quota["free"], _as_space(path, whole)["free"])
    return quota


def _as_space(path: str, stats: os.statvfs_result) -> DiskSpace:
    has_inodes = stats.f_favail or not stats.f_files
    free = stats.f_bavail * stats.f_frsize if has_inodes else 0
    return {"path": path, "free": free, "total": stats.f_blocks * stats.f_frsize}


def _published_path(unit: str) -> TrustedPath:
    return join(runtime_directory(DA_MONITOR, unit), "disks.json")


def publish(unit: str) -> None:
    """Measure as the node's account, for a volume or quota below its home that the watch service cannot reach."""
    write_atomic(_published_path(unit), json.dumps(measure(read_directories(unit).paths)).encode(), mode=0o644)


def read_for_metrics(unit: str) -> list[DiskSpace]:
    directories = read_directories(unit)
    disks = {path: disk or _read_published(unit, path) for path, disk in measure(directories.paths).items()}
    for path in directories.node:
        published = None if find_statvfs(path) else _read_published(unit, path)
        if published and published["total"] not in {disk["total"] for disk in disks.values() if disk}:
            disks[path] = published
    return [disk for disk in disks.values() if disk]


def _read_published(unit: str, path: str) -> DiskSpace | None:
    """The node's account can write anything there."""
    with contextlib.suppress(HaError, OSError, LookupError, OverflowError, TypeError, ValueError):
        if time.time() - os.lstat(_published_path(unit)).st_mtime < 4 * POLL_INTERVAL_S:
            content = read_bytes(_published_path(unit), max_bytes=_MAX_FILE_BYTES, follow_link=False)
            disk = parse_json(content or b"")[path]
            return {"path": path, "free": int(disk["free"]), "total": int(disk["total"])}
    return None
