# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The directory of a backup: its manifest, its checksums, and the disk space that it needs.

The backup's top directory is accessible to root only. No other account can therefore change a file below it, whoever
owns that file. Files are streamed, so memory use does not depend on their size.
"""

from __future__ import annotations

import json
import os
import stat
import typing as t
from collections.abc import Iterator, Mapping

from .._system import disk
from .._system.errors import HaError
from .._system.files import sha256_file, write_atomic
from .._system.trusted_path import TrustedPath, join

FORMAT = 1
MANIFEST, CHECKSUMS = "manifest.json", "SHA256SUMS"
CONFIG, SECRETS = "config", "secrets"
DATA = ("store", "client")
"""The directories with the node's block store and with the execution client's data."""
VAULT = "secrets.tar.gz.vault"
MAX_VAULT_BYTES = 32 << 20
SOFTWARE = "software"
NODE_BINARY, NODE_LIBRARIES, CLIENT_BINARY, CHAIN_FILE = "node", "node-libraries.tar", "client", "chain.json"
"""Files in ``SOFTWARE``. It also has reth's settings, and an archive of each unit's root directory."""

_MAX_FILE_SIZE = 1 << 60
_MAX_DEPTH = 100  # far below Python's recursion limit


class BackupError(HaError):
    """A backup cannot be written or restored."""


def write_manifest(backup: TrustedPath, manifest: Mapping[str, t.Any]) -> None:
    """Write the manifest, and the checksums of all files in the format of sha256sum."""
    names = [name for name in file_names(backup) if name not in (MANIFEST, CHECKSUMS)]
    content = {"format": FORMAT, **manifest, "file_count": len(names) + 1}
    write_atomic(join(backup, MANIFEST), f"{json.dumps(content, indent=1)}\n".encode(), mode=0o600)
    lines = [f"{checksum(backup, name)}  {name}\n" for name in (MANIFEST, *names)]
    write_atomic(join(backup, CHECKSUMS), os.fsencode("".join(lines)), mode=0o600)


def require_space(sizes: Mapping[str, int]) -> None:
    """Raise BackupError unless data of these sizes fits at these paths, which may share a file system."""
    if shortage := disk.find_shortage(sizes):
        raise BackupError(f"{shortage}. Free some disk space, and run again")


def file_names(
    directory: TrustedPath, prefix: str = "", *, only: t.Callable[[str], bool] | None = None
) -> Iterator[str]:
    """Yield the relative path of each file. Raises BackupError for a link or any other special file.

    ``only`` selects files and directories by their relative paths. The others are not examined.
    """
    if prefix.count("/") > _MAX_DEPTH:
        raise BackupError(
            f"{directory!r} is nested more than {_MAX_DEPTH} levels deep. Remove these directories from the data "
            "directory and from the incomplete backup, and run again"
        )
    for name in sorted(os.listdir(directory)) if os.path.isdir(directory) else []:
        if only and not only(prefix + name):
            continue
        path = join(directory, name)
        mode = os.lstat(path).st_mode
        if stat.S_ISDIR(mode):
            yield from file_names(path, f"{prefix}{name}/", only=only)
        elif stat.S_ISREG(mode) and "\n" not in name:
            yield prefix + name
        else:
            raise BackupError(f"A backup can only contain regular files and directories, but {path!r} is neither")


def checksum(backup: TrustedPath, name: str) -> str:
    return sha256_file(join(backup, *name.split("/")), max_bytes=_MAX_FILE_SIZE)
