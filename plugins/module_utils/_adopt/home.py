# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Move a node's home between its old path and the unit's path, with one rename.

There is only one block store, and a process can write it only while it is at that process's path. The old account or a
container can change anything in the home, and add links to its path. Root therefore opens each path component without
following links, and accepts only the inode that was recorded while the node was running.
"""

from __future__ import annotations

import contextlib
import os
import stat

from .._system import files
from .._system.procfs import PROC
from .._system.tree import open_parent
from .._system.trusted_path import join
from .record import AdoptError, Home

BEFORE, AFTER = "before", "after"
# The directory of every Btrfs subvolume has this number. A home that is one has a device of its own.
_SUBVOLUME = 256


def place(home: Home) -> str:
    """Return where the home is: ``before`` or ``after``. Raises AdoptError if it is at neither path."""
    for name, path in ((AFTER, home.after), (BEFORE, home.before)):
        with contextlib.suppress(OSError):
            if _is_home(os.lstat(path), home):
                return name
    raise AdoptError(
        f"The node's home is neither at {home.before} nor at {home.after}. Find the directory with 'find / -xdev "
        f"-inum {home.inode}', move it to {home.before}, and run the playbook again"
    )


def _is_home(status: os.stat_result, home: Home) -> bool:
    """Compare the inode with the record, and the device with that of the new path: a reboot can renumber it."""
    device = os.stat(os.path.dirname(home.after)).st_dev
    is_on_device = status.st_dev == device or home.inode == _SUBVOLUME
    return stat.S_ISDIR(status.st_mode) and status.st_ino == home.inode and is_on_device


def move_to_unit(home: Home) -> None:
    """Move the home to the unit's path."""
    with open_parent(home.before) as (source, name), open_parent(home.after) as (target, new_name):
        _rename(source, name, target, new_name, home)
        files.fsync_dir(join(PROC, "self", "fd", str(target)))


def close_old_path(home: Home, reason: str) -> None:
    """Create a dangling symbolic link at the old path, with the reason as its target.

    No process can use it as a home or create a new one there, and container engines refuse to start a container that
    mounts it. With a regular file they would start it, and that container could never mount the home again.
    """
    with open_parent(home.before) as (directory, name), contextlib.suppress(FileExistsError):
        os.symlink(reason, name, dir_fd=directory)


def move_back(home: Home, run: str) -> None:
    """Move the home back. The link at its old path is removed, and anything else there is renamed."""
    with open_parent(home.before) as (target, old_name), open_parent(home.after) as (source, unit_name):
        with contextlib.suppress(FileNotFoundError):
            if stat.S_ISLNK(os.stat(old_name, dir_fd=target, follow_symlinks=False).st_mode):
                os.unlink(old_name, dir_fd=target)
            else:
                # A container engine creates a missing directory of a bind mount.
                os.rename(old_name, f"{old_name}.{run}", src_dir_fd=target, dst_dir_fd=target)
        _rename(source, unit_name, target, old_name, home)
        files.fsync_dir(join(PROC, "self", "fd", str(target)))


def rename_problem(before: str, after: str) -> str:
    """Return why a home cannot be renamed to a new path, empty if it can. Missing directories will be created."""
    first_new = after
    while not os.path.isdir(os.path.dirname(first_new)):
        first_new = os.path.dirname(first_new)
    with open_parent(before) as (source, name), open_parent(first_new) as (target, new_name):
        if not _is_free(target, new_name):
            return f"{after} already exists. Move it away, or set another home in evnode_overrides"
        home = os.open(name, os.O_PATH | os.O_DIRECTORY | os.O_NOFOLLOW | os.O_CLOEXEC, dir_fd=source)
        with files.closing_fd(home):
            if _mount_and_device(home) != _mount_and_device(source):
                return f"{before} is a mount point or a subvolume. Write the unit manually"
        if _mount_and_device(source) == _mount_and_device(target):
            return ""
        return (
            f"{before} and {after} are on different file systems. Set home in evnode_overrides to a new path on the "
            f"file system of {before}"
        )


def can_leave(path: str, directory: str) -> bool:
    """Return whether rename(2) can move ``path`` into ``directory``: same file system, and not a mount point."""
    with open_parent(path) as (source, name), open_parent(directory) as (directory_parent, last):
        places = set()
        for base, inner in ((source, name), (source, "."), (directory_parent, last)):
            fd = os.open(inner, os.O_PATH | os.O_DIRECTORY | os.O_NOFOLLOW | os.O_CLOEXEC, dir_fd=base)
            with files.closing_fd(fd):
                places.add(_mount_and_device(fd))
    return len(places) == 1


def _is_free(directory: int, name: str) -> bool:
    """Return whether a directory can be renamed to this name: it is unused, or an empty directory."""
    try:
        fd = os.open(name, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW | os.O_CLOEXEC, dir_fd=directory)
    except FileNotFoundError:
        return True
    except OSError:
        return False
    with files.closing_fd(fd):
        return not os.listdir(fd) and _mount_and_device(fd) == _mount_and_device(directory)


def _mount_and_device(fd: int) -> tuple[str, int]:
    """Return the mount ID and the device of an open directory. rename(2) cannot cross either."""
    with open(f"/proc/self/fdinfo/{fd}", encoding="ascii") as handle:
        return next(line for line in handle if line.startswith("mnt_id:")), os.fstat(fd).st_dev


def _rename(source: int, name: str, target: int, new_name: str, home: Home) -> None:
    os.rename(name, new_name, src_dir_fd=source, dst_dir_fd=target)
    if not _is_home(os.stat(new_name, dir_fd=target, follow_symlinks=False), home):
        os.rename(new_name, name, src_dir_fd=target, dst_dir_fd=source)
        raise AdoptError(
            f"{name} is no longer the running node's home: the directory was replaced. Run the playbook again"
        )
