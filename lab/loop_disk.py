# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A host's disk as an ext4 image on a loop device, so that a power cut loses what was not flushed: LAB_DISK=loop.

The image is mounted in the machine's private mount namespace, and its loop device is released with that.
"""

from __future__ import annotations

import fcntl
import os
import struct
from collections.abc import Mapping
from pathlib import Path

from lab.errors import LabError
from lab.settings import Host
from lab.shell import run, wait_for

_SIZE = "32G"  # sparse
_FS_IOC_SHUTDOWN, _NO_LOG_FLUSH = 0x8004587D, 2


def is_requested(environ: Mapping[str, str] = os.environ) -> bool:
    """Return whether new hosts get such a disk. Raise LabError for an unsupported LAB_DISK."""
    configured = environ.get("LAB_DISK", "")
    if configured not in ("", "loop"):
        raise LabError(f"LAB_DISK={configured}: expected loop, or nothing for a directory on the lab machine")
    return bool(configured)


def image(host: Host) -> Path:
    """Return the path of the image, which exists only if the host has such a disk."""
    return host.directory / "disk.img"


def mount_point(host: Host) -> Path:
    return host.directory / "disk"


def create(host: Host) -> None:
    """Move the files of a host that has never booted into a new image."""
    staging = mount_point(host)
    (staging / "work").mkdir(parents=True)
    host.upper.rename(staging / "upper")
    run(["truncate", f"--size={_SIZE}", str(image(host))])
    # Otherwise the kernel writes half a gigabyte of inode tables in the background, after the first mount.
    run(["mkfs.ext4", "-q", "-F", "-N", "131072", "-E", "lazy_itable_init=0", "-d", str(staging), str(image(host))])
    run(["rm", "--recursive", str(staging / "upper"), str(staging / "work")])


def shut_down(host: Host, supervisor_pid: int) -> None:
    """Discard everything that the host has not flushed, and fail all its later writes.

    `supervisor_pid` is a process in the machine's mount namespace. Any file system but this host's image is refused.
    """
    descriptor = os.open(f"/proc/{supervisor_pid}/root{mount_point(host)}", os.O_RDONLY | os.O_DIRECTORY)
    try:
        device = os.fstat(descriptor).st_dev
        if _backing_file(Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}")) != image(host):
            raise LabError(f"{mount_point(host)} is not on the loop device of {image(host)}, so it was not shut down")
        fcntl.ioctl(descriptor, _FS_IOC_SHUTDOWN, struct.pack("I", _NO_LOG_FLUSH))
    finally:
        os.close(descriptor)


def wait_until_released(host: Host) -> None:
    """Wait until the kernel has unmounted the image, or a new mount would get the file system that was shut down."""

    def users() -> str | None:
        devices = [path.name for path in Path("/sys/block").glob("loop*") if _backing_file(path) == image(host)]
        return f"in use by {', '.join(devices)}" if devices else None

    wait_for(f"the release of {image(host)}", users, timeout=60, interval=0.05)


def _backing_file(device: Path) -> Path | None:
    try:
        return Path((device / "loop" / "backing_file").read_text(encoding="utf-8").strip())
    except OSError:
        return None
