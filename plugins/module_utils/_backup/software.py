# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Save the binaries, their libraries and the chain file in a backup, and describe the execution client's unit.

What cannot be saved is reported and left out, because the chain data alone is still worth a backup.
"""

from __future__ import annotations

import base64
import contextlib
import errno
import functools
import io
import os
import tarfile
import time
import typing as t
from collections.abc import Iterator, Mapping

from .._execution_client import source as client_source
from .._execution_client.source import SETTINGS, Source
from .._member.binary_upgrade import find_last_good
from .._node.execution import ExecutionClient, ExecutionError
from .._node.flags import application_value
from .._operations.binary_export import copy_binary, write_archive
from .._system import bundled_libraries, disk, image_root
from .._system.as_account import Account, account, with_account
from .._system.errors import HaError
from .._system.files import closing_fd, read_bytes, remove_files, write_atomic
from .._system.service_account import service_account
from .._system.trusted_path import TrustedPath, is_within, join, require_trusted, resolve
from .manifest import CHAIN_FILE, CLIENT_BINARY, NODE_BINARY, NODE_LIBRARIES, BackupError

if t.TYPE_CHECKING:
    from .._member.member import Client
    from .._types.backup import Software

# They pass through the controller, which encrypts them.
_MAX_MOUNTED_BYTES = 2 << 20
_MAX_SEARCHED_BYTES = 64 << 10
_WRITE_ERRORS = (errno.ENOSPC, errno.EDQUOT, errno.EIO, errno.EROFS)


class Saved(t.NamedTuple):
    """The client in ``software`` still has its secrets. ``jwt`` and each sidecar's archive are in Base64."""

    software: Software
    jwt: str
    mounted: dict[str, str]


def estimate_size(node: Mapping[str, t.Any], client: Client | None, address: str) -> int:
    paths = [node["binary"], bundled_libraries.library_dir(node["binary"])]
    if client:
        with contextlib.suppress(HaError, OSError):
            paths += _read_client(client, address).copied.values()
    return sum(os.path.getsize(path) if os.path.isfile(path) else disk.allocated_bytes(path) or 0 for path in paths)


def save(directory: TrustedPath, node: Mapping[str, t.Any], client: Client | None, address: str) -> Saved:
    """Fill an empty directory. ``address`` is this member's."""
    software: Software = {
        "machine": os.uname().machine,
        "files": [],
        "client": None,
        "mounted": {},
        "timestamp": int(time.time()),
        "left_out": [],
    }
    saved = Saved(software, "", {})
    with _optional("the node binary", directory, software):
        _save_node(directory, node)
    if client:
        with contextlib.suppress(ExecutionError):  # it may be stopped during a halt
            software["timestamp"] = ExecutionClient(client.url, timeout=10).read_head()[1]
        with _optional("the chain file", directory, software):
            if chain_file := client_source.read_chain_file(client.unit):
                write_atomic(join(directory, CHAIN_FILE), base64.b64decode(chain_file.content), mode=0o600)
        with _optional("the execution client's binary and unit", directory, software):
            saved = _save_client(directory, _read_client(client, address), software)
    software["files"] = sorted(os.listdir(directory))
    return saved


def name_file(path: str, client: Source) -> str:
    """Return the name in a backup of a file that the client reads, other than its JWT secret."""
    is_settings = os.path.basename(path) == SETTINGS or path == application_value(client.arguments, ["config"])
    return SETTINGS if is_settings else CHAIN_FILE


def name_archive(root: str) -> str:
    """Return the name in a backup of a unit's root directory."""
    return root.strip("/").replace("/", "-") + image_root.ARCHIVE


def _read_client(client: Client, address: str) -> Source:
    return client_source.read(client.unit, client.url, "", address, contents=True, for_backup=True)


@contextlib.contextmanager
def _optional(subject: str, directory: TrustedPath, software: Software) -> Iterator[None]:
    """Leave a part out that cannot be read. A write error still fails the backup."""
    before = set(os.listdir(directory))
    try:
        yield
    except (HaError, OSError) as exc:
        if any(isinstance(each, OSError) and each.errno in _WRITE_ERRORS for each in (exc, exc.__cause__)):
            raise
        remove_files(join(directory, name) for name in set(os.listdir(directory)) - before)
        software["left_out"].append(f"{subject}: {str(exc).rstrip('.')}")


def _created(path: TrustedPath) -> t.ContextManager[int]:
    return closing_fd(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_NOFOLLOW | os.O_CLOEXEC, 0o600))


def _save_node(directory: TrustedPath, node: Mapping[str, t.Any]) -> None:
    binary = node["binary"]
    _save_binary(join(directory, NODE_BINARY), binary, service_account(node), node["binary_sha256"])
    if os.path.isdir(libraries := bundled_libraries.library_dir(binary)):
        with _created(join(directory, NODE_LIBRARIES)) as descriptor:
            write_archive(libraries, descriptor)


def _save_binary(target: TrustedPath, binary: str, owner: Account, sha256: str) -> None:
    """During a halt, the next release may already be installed."""
    previous = with_account(owner, binary, lambda path: find_last_good(resolve(path)))
    for path in filter(None, (binary, previous)):
        with _created(target) as descriptor:
            if copy_binary(path, owner, descriptor) == sha256:
                return
    raise BackupError(f"{binary} was replaced. Keep the one that wrote the data, whose SHA-256 is {sha256}")


def _save_client(directory: TrustedPath, client: Source, software: Software) -> Saved:
    (jwt,) = (file.content for file in client.files if file.path == client.jwt_file)
    secret = base64.b64decode(jwt).strip().removeprefix(b"0x")
    if client.root:
        # The unit reads its secret from another file, but the container may have written a copy.
        _save_root(directory, require_trusted(client.root), [], secret)
    else:
        owner = account(client.user, client.group)
        _save_binary(join(directory, CLIENT_BINARY), client.program, owner, client.program_sha256)
    archives, mounted = {}, {}
    for helper in client.helpers:
        root = require_trusted(helper.root)
        mounts = image_root.read_mounts(root)
        if mounts is None:
            raise BackupError(
                f"it is unknown which files of the sidecar {helper.unit} were mounted, and may be secret. List their "
                f"paths in {join(root, image_root.MOUNTS)} on each member, see docs/operate/backup.md#sidecars"
            )
        if paths := _save_root(directory, root, mounts, secret):
            mounted[helper.unit] = paths
            archives[helper.unit] = base64.b64encode(_pack_secrets(root, paths)).decode()
    for file in client.files:
        if file.path != client.jwt_file:
            write_atomic(join(directory, name_file(file.path, client)), base64.b64decode(file.content), mode=0o600)
    files = [file._replace(sha256="", content="") for file in client.files]
    software.update({"client": client._replace(files=files).as_json(), "mounted": mounted})
    return Saved(software, jwt, archives)


def _save_root(directory: TrustedPath, root: TrustedPath, mounts: list[str], secret: bytes) -> list[str]:
    """Archive a root directory without the files below ``mounts`` or with the ``secret``, and return their paths."""
    skipped: list[str] = []
    with _created(join(directory, name_archive(root))) as descriptor:
        write_archive(root, descriptor, functools.partial(_is_secret, root, mounts, secret, skipped))
    return skipped


def _is_secret(
    root: TrustedPath, mounts: list[str], secret: bytes, skipped: list[str], member: tarfile.TarInfo
) -> bool:
    if member.isdir() or (member.isreg() and not member.size):
        return False
    path = os.path.normpath(f"/{member.name}")
    is_secret = any(is_within(path, mount) for mount in mounts)
    if member.islnk():
        is_secret = is_secret or os.path.normpath(f"/{member.linkname}") in skipped
    elif member.isreg() and member.size <= _MAX_SEARCHED_BYTES and secret and not is_secret:
        is_secret = secret in (read_bytes(join(root, *path.split("/")), follow_link=False) or b"")
    if is_secret:
        skipped.append(path)
    return is_secret


def _pack_secrets(root: TrustedPath, paths: list[str]) -> bytes:
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w", format=tarfile.GNU_FORMAT) as archive:
        for path in paths:
            if content.tell() + os.lstat(root + path).st_size > _MAX_MOUNTED_BYTES:
                raise BackupError(
                    f"the files that were mounted into {root} exceed {_MAX_MOUNTED_BYTES >> 20} MiB. Remove those "
                    f"that are not secret from {join(root, image_root.MOUNTS)} on each member"
                )
            archive.add(root + path, path.lstrip("/"), recursive=False)
    return content.getvalue()
