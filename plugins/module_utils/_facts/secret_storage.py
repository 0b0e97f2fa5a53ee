# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the node's secrets that exist only at run time. No file is opened."""

from __future__ import annotations

import os
import typing as t

from .._system import disk
from .._system.process import Runner
from .._system.process import run as _run
from .._types.host_facts import SecretStorage

CREDENTIALS_DIR = "/run/credentials/"


def read(node: t.Mapping[str, t.Any], *, run: Runner = _run) -> dict[str, SecretStorage]:
    """Return the storage of each secret in a profile, by its path."""
    paths = [(node.get("signer") or {}).get("path"), node.get("passphrase_file"), node.get("jwt_file")]
    paths += [path.removeprefix("-") for path in node.get("member_environment_files") or ()]
    return {path: _storage_of(os.path.realpath(path), node["home"], run) for path in paths if path}


def _storage_of(path: str, home: str, run: Runner) -> SecretStorage:
    present = os.path.exists(path)
    if path.startswith(CREDENTIALS_DIR):
        return {"kind": "credential", "present": present}
    # Another check reports a node whose own data is in memory.
    is_separate = disk.device_of(path) != disk.device_of(home)
    in_memory = is_separate and disk.file_system_type(path, run) in ("tmpfs", "ramfs")
    return {"kind": "memory" if in_memory else "disk", "present": present}
