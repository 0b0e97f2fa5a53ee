# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The key with which a member's proxy reaches the leader's loopback ports. The other members know only its digest."""

from __future__ import annotations

import hashlib
import secrets
import typing as t

from .._system import files
from .._system.trusted_path import TrustedPath, join
from .client_proxy import proxy_directory

MAP_ENTRY = "key"
_PREFIX = "v2-"
"""A key without it is old: every local account may have read it from HAProxy's CLI."""


class Replacement(t.NamedTuple):
    old: str
    new: str


def key_path(unit: str) -> TrustedPath:
    """The file is an HAProxy map, so that the configuration can stay world-readable."""
    return join(proxy_directory(unit), "key.map")


def replacement_path(unit: str) -> TrustedPath:
    """The file has the old and the new key for as long as HAProxy may send either. HAProxy cannot read it."""
    return join(proxy_directory(unit), "key.replacement")


def read_key(unit: str) -> str | None:
    return (files.read_bytes(key_path(unit)) or b"").decode().removeprefix(MAP_ENTRY).strip() or None


def read_replacement(unit: str) -> Replacement | None:
    content = files.read_bytes(replacement_path(unit))
    return Replacement(*content.decode().split()) if content else None


def read_digest(unit: str) -> str | None:
    key = read_key(unit)
    return digest_key(key) if key else None


def digest_key(key: str) -> str:
    return hashlib.sha256(key.encode()).hexdigest()


def is_old(key: str) -> bool:
    return not key.startswith(_PREFIX)


def generate_key(*, is_exposed: bool = False) -> str:
    key = secrets.token_hex(32)
    return key if is_exposed else f"{_PREFIX}{key}"


def create_key(unit: str, gid: int, *, is_exposed: bool = False) -> None:
    files.make_dirs(proxy_directory(unit), mode=0o755)
    write_key(unit, generate_key(is_exposed=is_exposed), gid)


def write_key(unit: str, key: str, gid: int) -> None:
    files.write_atomic(key_path(unit), f"{MAP_ENTRY} {key}\n".encode(), mode=0o640, gid=gid)


def create_replacement(unit: str) -> None:
    files.write_atomic(replacement_path(unit), f"{read_key(unit)} {generate_key()}\n".encode(), mode=0o600)
