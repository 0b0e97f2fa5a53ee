# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Snapshot a host's disk and runtime state, to prove that an operation changed nothing."""

from __future__ import annotations

import fnmatch
import hashlib
import os
import stat
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path

from lab import image, machine
from lab.settings import Host, Settings

# The operating system, or any login, writes these.
_VOLATILE_PATHS = (
    "var/log/*",
    "var/lib/systemd/*",
    "var/lib/sudo/*",
    "var/cache/ldconfig/*",
    "var/tmp/systemd-private-*-systemd-*.service-*",
    "home/operator/.ansible*",
    "etc/evnode-ha/*/raft/*da-start.env*",  # the DA monitor keeps it up to date
    "etc/evnode-ha/*/raft/*client-rules.json*",  # likewise
)

CHUNK = 1 << 20


def read_chunks(path: Path, overlap: int = 0) -> Iterator[bytes]:
    """Yield the contents of a file in chunks, skipping holes.

    Each chunk repeats `overlap` bytes of the previous one.
    """
    with path.open("rb", buffering=0) as file:
        size, position = os.fstat(file.fileno()).st_size, 0
        while position < size:
            try:
                position = os.lseek(file.fileno(), position, os.SEEK_DATA)
            except OSError:
                return  # a hole up to the end
            end = os.lseek(file.fileno(), position, os.SEEK_HOLE)
            tail = b""
            while position < end:
                chunk = os.pread(file.fileno(), min(CHUNK, end - position), position)
                if not chunk:
                    return
                position += len(chunk)
                yield tail + chunk
                tail = (tail + chunk)[-overlap:] if overlap else b""


def _describe(path: Path) -> str:
    found = path.lstat()
    changed_ns = 0 if path.match("etc/evnode-ha/*/raft") else found.st_mtime_ns  # it has da-start.env
    base = f"{stat.filemode(found.st_mode)} {found.st_uid}:{found.st_gid} {changed_ns}"
    if stat.S_ISLNK(found.st_mode):
        return f"{base} -> {path.readlink()}"
    if not stat.S_ISREG(found.st_mode):
        return base
    digest = hashlib.sha256()
    for chunk in read_chunks(path):
        digest.update(chunk)
    return f"{base} {found.st_size} bytes, sha256 {digest.hexdigest()}"


def snapshot(host: Host, lower: Path, ignore: Iterable[str] = ()) -> dict[str, str]:
    """Map every path that the host has written, relative to `/`, to its mode, owner, mtime and checksum.

    All writes of a host are in the upper directory of its overlay, so none can be missed. An unchanged directory of the
    image does not count as a write: overlayfs copies it up as soon as an unnamed file is created in it.

    `ignore` are shell patterns of paths without the leading slash. Everything below a match is ignored too.
    """
    patterns = [*_VOLATILE_PATHS, *ignore]
    found: dict[str, str] = {}
    for directory, directories, files in os.walk(host.upper):
        relative = os.path.relpath(directory, host.upper)
        for name in [*directories, *files]:
            path = os.path.normpath(os.path.join(relative, name))
            if any(fnmatch.fnmatch(path, pattern) for pattern in patterns):
                if name in directories:
                    directories.remove(name)
                continue
            full = Path(directory) / name
            try:
                text = _describe(full)
            except FileNotFoundError:
                continue  # removed during the walk
            origin = lower / path
            if not (name in directories and origin.is_dir() and _describe(origin) == text):
                found[path] = text
    return found


def runtime_state(lab: Settings, host: Host) -> dict[str, str]:
    """Return the PID and state of the chain's unit, the transient units, and the files in /run/evnode-ha."""
    unit = f"{lab.layout.unit}.service"
    names = "MainPID,ActiveState,UnitFileState,FragmentPath,DropInPaths,NRestarts,NeedDaemonReload"
    output = machine.execute(host, ["systemctl", "show", f"--property={names}", unit]).stdout
    state = dict(line.split("=", 1) for line in output.splitlines() if "=" in line)
    directories = ["/run/evnode-ha", "/run/systemd/transient"]
    listed = machine.execute(
        host, ["find", *directories, "-name", "*evnode*", "-o", "-path", "/run/evnode-ha/*"], check=False
    )
    state["made for a time"] = " ".join(sorted(listed.stdout.split()))
    return state


def difference(before: dict[str, str], after: dict[str, str]) -> list[str]:
    """Describe the entries that were added, removed or changed."""
    differences = []
    for path in sorted(before.keys() | after.keys()):
        if before.get(path) != after.get(path):
            differences.append(f"{path}: {before.get(path, 'not there')} => {after.get(path, 'gone')}")
    return differences


class Baseline:
    """A snapshot of all hosts of a lab, to check later what has changed.

    The block store of a running node is ignored. `stores` lists the hosts that run one, by default the first.
    """

    def __init__(self, lab: Settings, *, stores: Iterable[str] = ("node-1",), ignore: Iterable[str] = ()) -> None:
        self._lab, self._stores, self._ignore = lab, set(stores), list(ignore)
        self._before = self._capture()

    def _capture(self) -> dict[str, str]:
        home = self._lab.layout.home.lstrip("/")
        found = {}
        lower = image.path(self._lab.cache, self._lab.image)
        for host in self._lab.hosts:
            # The services of a member keep recording the state of the running nodes.
            stores = [f"{home}/data{suffix}" for suffix in ("", ".member", ".store")]
            growing = [*stores, "var/lib/private/evnode-watch-*", "var/lib/evnode-guard-*"]
            own = growing if host.name in self._stores else []
            for path, text in snapshot(host, lower, [*own, *self._ignore]).items():
                found[f"{host.name}:/{path}"] = text
            for key, text in runtime_state(self._lab, host).items():
                found[f"{host.name}: {key}"] = text
        return found

    def changes(self) -> list[str]:
        """Describe what has changed since the snapshot."""
        return difference(self._before, self._capture())

    def find_new_files(self, kept: Sequence[str], kept_on_joiners: Sequence[str]) -> list[str]:
        """Return the paths that the snapshot lacks, except these, their contents and their parent directories.

        A path that the image has is not new, such as /etc/passwd.
        """
        lower, found = image.path(self._lab.cache, self._lab.image), []
        for key in sorted(self._capture().keys() - self._before.keys()):
            host, _colon, name = key.partition(":")
            path = Path(name)
            allowed = [*kept, *(kept_on_joiners if host != self._lab.hosts[0].name else ())]
            is_kept = any(path.is_relative_to(each) or Path(each).is_relative_to(path) for each in allowed)
            if not is_kept and not os.path.lexists(lower / name.lstrip("/")):
                found.append(key)
        return found
