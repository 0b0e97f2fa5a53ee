# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run a binary with the files of its container image, which the host may lack.

The files are copied to a directory that becomes the unit's ``RootDirectory=``. Data and configuration have the same
paths there as on the host.
"""

from __future__ import annotations

import contextlib
import hashlib
import os
import stat
import tarfile
import tempfile
import typing as t
from collections.abc import Collection, Iterator, Sequence

from . import as_account, disk, files, procfs, systemd
from .as_account import Account
from .errors import HaError
from .paths import LIBRARY_DIR
from .process import Runner
from .trusted_path import TrustedPath, join, parent, with_suffix
from .unit_writer import Value, Words

MAX_IMAGE_BYTES = files.MAX_BINARY_BYTES
"""Limit for the total size of the files. The largest rollup images are a quarter of this."""
ARCHIVE = ".tar"
"""Suffix of the archive from which another host builds the root directory."""
MOUNTS = ".evnode-mounts"
"""The file in a sidecar's root directory that lists, one per line, the paths that were mounted into its container."""
_ENGINE_MOUNTS = ("/etc/hostname", "/etc/hosts", "/etc/resolv.conf", "/run/.containerenv")
_COPY_TIMEOUT_S = 1800
_OWNER = as_account.Account(0, 0)
_KERNEL_MOUNTS = ("/dev", "/proc", "/sys")
_HOST_ETC_FILES = (
    "hosts",
    "localtime",
    "nsswitch.conf",
    "passwd",
    "group",
    "resolv.conf",
    "ssl",
    "pki",
    "ca-certificates",
)
_DEFAULT_DIRECTORIES = ("dev", "proc", "root", "run", "sys", "tmp", "var/tmp")


def root_of(unit: str) -> TrustedPath:
    """Return the root directory of a binary that was moved from a container into this unit."""
    return join(LIBRARY_DIR, unit, "root")


def staging_path(root: TrustedPath) -> TrustedPath:
    """Return the path at which a root directory is built. No binary could run from a partial one."""
    return with_suffix(root, ".new")


class ImageRootError(HaError):
    """The files of an image cannot be copied, or the binary does not run with them."""


class _Entry(t.NamedTuple):
    path: str
    """Relative to the root directory."""
    status: os.stat_result
    target: str
    """The target, if the entry is a symlink."""


# --- inspecting the running process ----------------------------------------------------------------------------------


def mount_points(pid: int) -> list[str]:
    """Return the mount points that a process sees, except its root directory and the kernel's file systems."""
    paths = {mount.point for mount in procfs.read_mounts(pid)}
    if not paths:
        raise files.FileError(f"The mounts of process {pid} cannot be read: it has exited. Run the playbook again")
    return sorted(path for path in paths if path != "/" and not path.startswith(_KERNEL_MOUNTS))


def record_mounts(pid: int, root: TrustedPath) -> None:
    """Note which files of a copied root directory were not part of the image. They may be secrets."""
    paths = [path for path in mount_points(pid) if path not in _ENGINE_MOUNTS]
    # A path with a line break is widened to the directory that contains it.
    lines = [os.path.dirname(path.partition("\n")[0]) if "\n" in path else path for path in paths]
    files.write_atomic(join(root, MOUNTS), os.fsencode("".join(f"{line}\n" for line in lines)), mode=0o644)


def read_mounts(root: TrustedPath) -> list[str] | None:
    """Return the paths that ``record_mounts`` or the operator has listed, None if there is no list."""
    content = files.read_bytes(join(root, MOUNTS), follow_link=False)
    if content is None:
        return None
    lines = (line.strip() for line in os.fsdecode(content).removeprefix("\ufeff").split("\n"))
    return [os.path.normpath(f"/{line.lstrip('/')}") for line in lines if line]


# --- copying the image -----------------------------------------------------------------------------------------------


def require_space(pid: int, rights: Account, skipped: Collection[str], root: str) -> None:
    """Raise ImageRootError if the files that a process sees, except ``skipped``, do not fit into ``root``."""
    names = _excluded_paths(skipped)
    size = as_account.inside(
        rights,
        f"/proc/{pid}/root",
        lambda: sum(entry.status.st_size for entry in _walk_entries(".", names)),
        limit=_COPY_TIMEOUT_S,
    )
    # Two copies exist for a short time.
    max_size = min(MAX_IMAGE_BYTES, (disk.free_bytes(root) or 0) // 2)
    if size > max_size:
        raise ImageRootError(
            f"The image of process {pid} has {size >> 20} MiB, but at most {max_size >> 20} MiB can be copied to "
            f"{root}. Use a smaller image, or a statically linked binary"
        )


def copy(
    pid: int, rights: Account, skipped: Collection[str], root: TrustedPath, gid: int, *, host_names: Sequence[str] = ()
) -> None:
    """Copy the files that a process sees, except ``skipped``, into ``root``, accessible to root and one group.

    ``host_names`` resolve to localhost in the new root directory.
    """
    names = _excluded_paths(skipped)
    files.make_dirs(parent(root), mode=0o755)
    with tempfile.TemporaryFile(dir=os.path.dirname(root)) as archive:
        descriptor = archive.fileno()
        as_account.inside(
            rights, f"/proc/{pid}/root", lambda: _pack(descriptor, names), limit=_COPY_TIMEOUT_S, stream=descriptor
        )
        unpack(descriptor, root, gid, host_names=host_names)


def _excluded_paths(paths: Collection[str]) -> frozenset[str]:
    return frozenset(path.strip("/") for path in (*paths, *_KERNEL_MOUNTS))


def _walk_entries(top: str, skipped: Collection[str] = ()) -> Iterator[_Entry]:
    """Yield the readable files, directories and symlinks below a directory, in a stable order."""
    pending = [""]
    while pending:
        directory = pending.pop()
        try:
            found = sorted(os.scandir(os.path.join(top, directory)), key=lambda entry: entry.name)
        except OSError:
            continue
        for entry in found:
            path = os.path.join(directory, entry.name)
            if path in skipped:
                continue
            status, is_directory = entry.stat(follow_symlinks=False), entry.is_dir(follow_symlinks=False)
            if is_directory:
                pending.append(path)
            if is_directory or entry.is_file(follow_symlinks=False) or entry.is_symlink():
                yield _Entry(path, status, os.readlink(entry.path) if entry.is_symlink() else "")


def _pack(descriptor: int, skipped: Collection[str]) -> None:
    """Archive the current directory. Account names are not looked up, because that could run code from the image."""
    linked: dict[tuple[int, int], str] = {}
    total = 0
    with os.fdopen(os.dup(descriptor), "wb") as stream, tarfile.open(fileobj=stream, mode="w|") as archive:
        for path, status, target in _walk_entries(".", skipped):
            member = tarfile.TarInfo(path)
            member.mode, member.mtime = stat.S_IMODE(status.st_mode), int(status.st_mtime)
            if stat.S_ISDIR(status.st_mode):
                member.type = tarfile.DIRTYPE
            elif target:
                member.type, member.linkname = tarfile.SYMTYPE, target
            elif (status.st_dev, status.st_ino) in linked:
                member.type, member.linkname = tarfile.LNKTYPE, linked[status.st_dev, status.st_ino]
            else:
                with contextlib.ExitStack() as stack:
                    try:
                        # The container may have replaced the file with a pipe or a device since it was listed.
                        content = stack.enter_context(files.open_regular(TrustedPath(path), follow_link=False))
                    except (OSError, files.FileError):
                        continue  # the container could not read it either
                    member.size = os.fstat(content.fileno()).st_size
                    total += member.size
                    _require_within_limit(total)
                    archive.addfile(member, content)
                if status.st_nlink > 1:
                    linked[status.st_dev, status.st_ino] = path
                continue
            archive.addfile(member)


def _require_within_limit(size: int) -> None:
    if size > MAX_IMAGE_BYTES:
        raise ImageRootError(
            f"The files of the image exceed the limit of {MAX_IMAGE_BYTES >> 20} MiB. Use a smaller image, or a "
            "statically linked binary"
        )


def unpack(
    descriptor: int,
    root: TrustedPath,
    gid: int,
    *,
    host_names: Sequence[str] = (),
    directories: Sequence[str] = _DEFAULT_DIRECTORIES,
) -> None:
    """Replace ``root`` with the content of an archive, accessible to root and one group.

    The archive is untrusted: no name or link in it can escape the directory. ``directories`` are created if the archive
    lacks them.
    """
    new = staging_path(root)
    files.remove_tree(new, ignore_errors=True)
    files.make_dirs(new, mode=0o750, gid=gid)
    os.lseek(descriptor, 0, os.SEEK_SET)
    as_account.inside(
        _OWNER, new, lambda: _extract(descriptor, host_names, directories), stream=descriptor, limit=_COPY_TIMEOUT_S
    )
    as_account.inside(_OWNER, new, lambda: disk.flush_tree("/"), limit=_COPY_TIMEOUT_S)
    files.remove_tree(root, ignore_errors=True)
    files.rename(new, root)
    files.fsync_dir(parent(root))


def add_files(archive: bytes, root: TrustedPath) -> None:
    """Unpack a small archive into an existing root directory, from which no name or link can escape."""
    with tempfile.TemporaryFile(dir=root) as file:
        file.write(archive)
        file.seek(0)
        descriptor = file.fileno()
        as_account.inside(_OWNER, root, lambda: _extract(descriptor, (), ()), stream=descriptor, limit=_COPY_TIMEOUT_S)
    as_account.inside(_OWNER, root, lambda: disk.flush_tree("/"), limit=_COPY_TIMEOUT_S)


def _extract(descriptor: int, host_names: Sequence[str], directories: Sequence[str]) -> None:
    total = 0
    with os.fdopen(os.dup(descriptor), "rb") as stream, tarfile.open(fileobj=stream, mode="r|") as archive:
        for member in archive:
            archive.members.clear()  # type: ignore[attr-defined]  # they would all stay in memory
            path, total = os.path.normpath(f"/{member.name}"), total + member.size
            _require_within_limit(total)
            if path == "/":
                continue
            os.makedirs(os.path.dirname(path), mode=0o755, exist_ok=True)
            if member.isdir():
                os.makedirs(path, mode=0o755, exist_ok=True)
            elif member.issym():
                os.symlink(member.linkname, path)
            elif member.islnk():
                os.link(os.path.normpath(f"/{member.linkname}"), path, follow_symlinks=False)
            elif member.isreg():
                archive.makefile(member, path)
                os.chmod(path, 0o755 if member.mode & 0o111 else 0o644)
                os.utime(path, (member.mtime, member.mtime))
    for directory in directories:
        if not os.path.lexists(f"/{directory}"):
            os.makedirs(f"/{directory}", mode=0o755)
    if host_names:
        os.makedirs("/etc", mode=0o755, exist_ok=True)
        with contextlib.suppress(FileNotFoundError):
            os.unlink("/etc/hosts")
        with open("/etc/hosts", "xb") as hosts:
            hosts.write(f"127.0.0.1 {' '.join(['localhost', *host_names])}\n::1 localhost\n".encode())


def fingerprint(root: str) -> str:
    """Return a checksum of the names, sizes and times in a root directory; empty if it does not exist.

    Empty files and directories are ignored, because systemd creates them as mount points for the host's files.
    """
    digest = hashlib.sha256()
    if not os.path.isdir(root):
        return ""
    for path, status, target in _walk_entries(root):
        if target or (stat.S_ISREG(status.st_mode) and status.st_size):
            description = target or f"{status.st_size} {int(status.st_mtime)}"
            digest.update(f"{path}\0{description}\0".encode("utf-8", "surrogateescape"))
    return digest.hexdigest()


# --- running the binary ----------------------------------------------------------------------------------------------


def unit_settings(
    root: str, writable: Sequence[str], readable: Sequence[str], *, own: Sequence[str] = ()
) -> list[tuple[str, Value]]:
    """Return the unit settings that run a binary in this root directory, with the host paths that it uses.

    ``own`` lists the files below ``/etc`` that are not taken from the host.
    """
    if not root:
        return []
    return [
        ("RootDirectory", root),
        ("MountAPIVFS", "yes"),
        ("PrivateTmp", "yes"),
        ("BindPaths", Words(writable)),
        ("BindReadOnlyPaths", Words([*readable, *(f"-/etc/{name}" for name in _HOST_ETC_FILES if name not in own)])),
    ]


def run_in_root(
    root: str, argv: Sequence[str], user: str, *, writable: Sequence[str] = (), limit: float = 60, run: Runner
) -> None:
    """Run a command once in a root directory. If it fails, raise ImageRootError with its last output."""
    properties = {
        name: value if isinstance(value, str) else value.render() for name, value in unit_settings(root, writable, ())
    }
    properties = {name: value for name, value in properties.items() if value}
    # The output goes to the journal, which limits its size. The random name separates it from earlier calls.
    name = f"evnode-call-{os.urandom(6).hex()}"
    transient = systemd.TransientUnit(name, argv, limit, {"User": user, "SyslogIdentifier": name, **properties})
    try:
        systemd.launch(transient, wait=True, run=run)
    except systemd.UnitError as exc:
        output = systemd.read_process_output(name, run=run)
        raise ImageRootError(f"{argv[0]} failed: {systemd.error_summary(output) if output else exc.message}") from exc
