# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuse a changed backup before its content gets into root's files, which later runs trust."""

from __future__ import annotations

import posixpath
from collections.abc import Mapping

from ...module_utils._backup.manifest import CHECKSUMS, SECRETS, BackupError
from ...module_utils._member.store import operator_path
from ...module_utils._node import flags
from ...module_utils._system.errors import printable
from ...module_utils._system.trust import CODE_LOADING
from ...module_utils._types.profile import Profile
from .._config.backup_config import variable_files
from .._config.node_paths import node_paths
from .._config.snapshot import Snapshot


def require_checksum(backup_id: str | None, expected: str) -> None:
    if backup_id is None:
        raise BackupError(
            f"evnode_restore_sha256 is set, but the directory in evnode_restore_from has no {CHECKSUMS}. Correct that "
            "path, or remove the checksum to restore from a node home"
        )
    if backup_id != expected.lower():
        raise BackupError(
            f"The backup's {CHECKSUMS} has the SHA-256 {backup_id}, but evnode_restore_sha256 is {expected}. This is "
            "another backup, or it was changed. Fetch the backup for which that checksum was printed"
        )


def refuse_code_loading(node: Profile, files: Mapping[str, bytes]) -> None:
    """The files are searched instead of parsed, so that no difference from systemd's parser can hide a variable."""
    for name in variable_files(node):
        if found := [variable for variable in CODE_LOADING if variable.encode() in files.get(name, b"")]:
            raise BackupError(
                f"{SECRETS}/{name} in the backup sets {', '.join(found)}, which can load code into the node. If that "
                "is correct, copy the file to the directory in evnode_restore_secrets"
            )


def require_checked_paths(node: Profile, generated: Snapshot, inventory_flags: list[str]) -> None:
    """Parse a generated mode again, and refuse any path in it but the checked ones in ``node``."""
    found = node_paths(generated.arguments, generated.file_settings(), node["working_directory"])
    found["db_path"] = operator_path(found["db_path"])
    if flags.application_value(inventory_flags, flags.JWT_FLAGS):
        del found["jwt_file"]
    checked = {
        "home": node["home"],
        "db_path": node["db_path"],
        "signer_path": node["signer"]["path"] and posixpath.dirname(node["signer"]["path"]),
        "passphrase_file": node["passphrase_file"],
        "jwt_file": node["jwt_file"],
    }
    for name, path in found.items():
        if path != checked[name]:
            alternative = ", or set the right flags in evnode_application_flags" if name == "jwt_file" else ""
            raise BackupError(
                f"The backup's configuration sets {name} to {printable(path)}, but its manifest has "
                f"{checked[name] or 'none'}. Use another backup{alternative}"
            )
