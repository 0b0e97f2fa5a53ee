# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The key with which a member's proxy reaches the leader's loopback ports. The other members know only its digest."""

from __future__ import annotations

import hashlib
import secrets

from .._system import files
from .._system.trusted_path import TrustedPath, join
from .client_proxy import proxy_directory

MAP_ENTRY = "key"


def key_path(unit: str) -> TrustedPath:
    """The file is an HAProxy map, so that the configuration can stay world-readable."""
    return join(proxy_directory(unit), "key.map")


def read_key(unit: str) -> str | None:
    return (files.read_bytes(key_path(unit)) or b"").decode().removeprefix(MAP_ENTRY).strip() or None


def read_digest(unit: str) -> str | None:
    key = read_key(unit)
    return hashlib.sha256(key.encode()).hexdigest() if key else None


def create_key(unit: str, gid: int) -> None:
    files.make_dirs(proxy_directory(unit), mode=0o755)
    files.write_atomic(key_path(unit), f"{MAP_ENTRY} {secrets.token_hex(32)}\n".encode(), mode=0o640, gid=gid)
