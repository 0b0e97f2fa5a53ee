# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose what a restore installs from the backup's software. Without a verified checksum, that is nothing."""

from __future__ import annotations

import base64
import io
import os
import tarfile
import typing as t
from collections.abc import Mapping
from pathlib import Path

from ...module_utils._backup.manifest import CHAIN_FILE, NODE_BINARY, BackupError
from ...module_utils._execution_client.chain_rules import ChainFileError, parse_rules, to_utf8
from ...module_utils._execution_client.source import MAX_GENESIS_BYTES, from_json
from ...module_utils._system.errors import printable
from ...module_utils._types.backup import SoftwarePlan
from .._config import backup_client
from .._config.backup_config import JWT
from .._run.run import Run
from .source import Source

_CHAIN_FILE_SETTING = "evnode_execution_chain_file"
_NEEDS_CHECKSUM = "the backup's is used only with the checksum in evnode_restore_sha256"


def list_client_secrets(source: Source) -> list[str]:
    software = source.manifest.get("software")
    if not software or not software["client"]:
        return []
    return backup_client.list_secrets(from_json(software["client"]), software["mounted"])


def has_binary(source: Source) -> bool:
    software = source.manifest.get("software")
    return bool(software and NODE_BINARY in software["files"])


def explain_absence(source: Source, subject: str, *, is_saved: bool) -> str:
    """Return a clause that says why a part of the software does not come from the backup."""
    software = source.manifest.get("software")
    if is_saved:
        return f", because {_NEEDS_CHECKSUM}"
    for line in software["left_out"] if software else ():
        part, _colon, reason = line.partition(": ")
        if subject in part:
            return f", because it was left out of the backup ({printable(reason)})"
    return ""


def plan_software(run: Run, source: Source, contents: Mapping[str, bytes], *, is_trusted: bool) -> SoftwarePlan | None:
    """Return None for a home, and for a backup without software. A client that lacks secrets keeps its masks."""
    software = source.manifest.get("software")
    if not software:
        return None
    plan: SoftwarePlan = {
        "machine": software["machine"],
        "files": [],
        "client": None,
        "jwt": None,
        "mounted": {},
        "chain_file": None,
        "timestamp": None,
    }
    if CHAIN_FILE in software["files"]:
        plan["timestamp"] = software["timestamp"]
        plan["chain_file"] = _read_chain_file(run)
    if not is_trusted:
        return plan
    plan["files"] = [
        name for name in software["files"] if name != NODE_BINARY or not run.settings.get("evnode_program")
    ]
    plan["client"] = software["client"]
    if software["client"] and contents.keys() >= {*list_client_secrets(source)}:
        plan["client"] = backup_client.join_secrets(from_json(software["client"]), contents).as_json()
        plan["jwt"] = _encode(contents[JWT]) if JWT in contents else None
        for unit, paths in software["mounted"].items():
            name = backup_client.name_mounted(unit)
            plan["mounted"][unit] = _encode(_check_archive(name, contents[name], paths))
    return plan


def _read_chain_file(run: Run) -> str | None:
    if not (setting := run.settings.get(_CHAIN_FILE_SETTING)):
        return None
    path = Path(os.path.expanduser(setting))
    try:
        if not path.is_file() or path.stat().st_size > MAX_GENESIS_BYTES:
            raise ChainFileError(f"it is not a regular file of at most {MAX_GENESIS_BYTES >> 20} MiB")
        content = to_utf8(path.read_bytes())
        parse_rules(content)
    except (ChainFileError, OSError) as exc:
        raise BackupError(f"Cannot use {path} in {_CHAIN_FILE_SETTING}: {exc}. Correct it, and run again") from None
    return _encode(content)


def _check_archive(name: str, content: bytes, paths: t.Collection[str]) -> bytes:
    """Return an archive that the operator may have made, if it has the right files."""
    try:
        with tarfile.open(fileobj=io.BytesIO(content), mode="r:") as archive:
            found = {os.path.normpath(f"/{member.name.lstrip('/')}") for member in archive if not member.isdir()}
    except (tarfile.TarError, OSError, EOFError):
        raise BackupError(f"{name} is not an uncompressed tar archive. Create it with tar -cf") from None
    if found != {*paths}:
        raise BackupError(
            f"{name} must contain exactly {', '.join(paths)}, but it has {printable(', '.join(sorted(found)))}. Create "
            "it again in the sidecar's root directory"
        )
    return content


def _encode(content: bytes) -> str:
    return base64.b64encode(content).decode()
