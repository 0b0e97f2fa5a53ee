# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuse a changed backup before its content gets into root's files, which later runs trust."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Collection, Mapping
from pathlib import PurePosixPath

from ...module_utils._backup.manifest import CHECKSUMS, SECRETS, BackupError
from ...module_utils._member.store import operator_path
from ...module_utils._node import flags
from ...module_utils._system.errors import printable
from ...module_utils._system.trust import CODE_LOADING
from ...module_utils._types.profile import Profile
from .._config.backup_config import SIGNER, variable_files
from .._config.node_paths import node_paths
from .._config.snapshot import Snapshot
from .._run.run import Run

# If /bin/sh is bash, SHELLOPTS=xtrace makes the unit's ExecStartPre= run the commands in PS4. The files of the AWS and
# Google SDKs can name a command that prints credentials.
_RUNS_CODE = (
    *CODE_LOADING, "SHELLOPTS", "BASH_ENV", "OPENSSL_CONF", "AWS_CONFIG_FILE", "AWS_SHARED_CREDENTIALS_FILE",
    "GOOGLE_EXTERNAL_ACCOUNT_ALLOW_EXECUTABLES",
)  # fmt: skip
_HOME_VALUE = re.compile(r"\bHOME\s*=(.*)")
# sudo, polkit or a package that is installed later can grant root to these, even if the host has no such group yet.
_PRIVILEGED_GROUPS = ("admin", "docker", "incus-admin", "libvirt", "lxd", "sudo", "wheel")
CHECKSUM_INPUT = (
    "the checksum that the backup run printed, in evnode_restore_sha256. A changed backup could run any code, and send "
    "your secrets elsewhere. If you have no checksum, and nobody else could write to the backup, set it to none"
)


def read_checksum(run: Run) -> str:
    """Return the checksum that the backup must have, empty if the operator has none."""
    checksum = str(run.settings.get("evnode_restore_sha256")).strip().lower()
    return "" if checksum == "none" else checksum


def is_waived(run: Run) -> bool:
    """Return whether the operator has chosen to restore a backup without its checksum."""
    return str(run.settings.get("evnode_restore_sha256")).strip().lower() == "none"


def require_checksum(backup_id: str | None, expected: str) -> None:
    if backup_id is None:
        raise BackupError(
            f"evnode_restore_sha256 is set, but the directory in evnode_restore_from has no {CHECKSUMS}. Correct that "
            "path, or remove the checksum to restore from a node home"
        )
    if backup_id != expected:
        raise BackupError(
            f"The backup's {CHECKSUMS} has the SHA-256 {backup_id}, but evnode_restore_sha256 is {expected}. This is "
            "another backup, or it was changed. Fetch the backup for which that checksum was printed"
        )


def refuse_code_loading(node: Profile, files: Mapping[str, bytes]) -> None:
    """The files are searched instead of parsed, so that no difference from systemd's parser can hide a variable."""
    for name in variable_files(node):
        text = files.get(name, b"").decode("utf-8", "replace")
        found = [variable for variable in _RUNS_CODE if variable in text]
        if not node["signer"]["path"] and _sets_unusual_home(text, node["db_path"]):
            found.append("HOME")
        if found:
            raise BackupError(
                f"{SECRETS}/{name} in the backup sets {', '.join(found)}, which can load code into the node. If that "
                "is correct, copy the file to the directory in evnode_restore_secrets, or set evnode_restore_sha256 to "
                "the checksum that the backup run printed"
            )


def _sets_unusual_home(text: str, db_path: str) -> bool:
    """A KMS client reads $HOME/.aws. Above the block store, a restore writes there only with a confirmation."""
    usual = {f"{quote}{directory}{quote}" for directory in PurePosixPath(db_path).parents for quote in ("", '"')}
    return not usual.issuperset(_HOME_VALUE.findall(text))


def refuse_unused_key(node: Profile, given: Collection[str]) -> None:
    """With a KMS signer, the backup's settings can make the node send a file, such as the passphrase, to any URL."""
    if SIGNER in given and not node["signer"]["path"]:
        raise BackupError(
            f"The secrets include {SIGNER}, but the backup's node uses no key file. If the chain signs with a KMS, "
            "remove that file from evnode_restore_secrets. Otherwise use another backup"
        )


def refuse_privileged_group(node: Profile, confirmed: Collection[str]) -> None:
    if node["group"] in _PRIVILEGED_GROUPS and "group" not in confirmed:
        raise BackupError(
            f"The backup's node runs with the group {node['group']}, whose members can often become root. If that is "
            f"correct, add group: {node['group']} to evnode_overrides"
        )


def require_checked_paths(node: Profile, generated: Snapshot, inventory_flags: list[str]) -> None:
    """Parse a generated mode again, and refuse any path in it but the checked ones in ``node``."""
    found = node_paths(generated.arguments, generated.file_settings(), node["working_directory"])
    # A KMS client runs credential helpers, which could read the key file.
    if node["signer"]["path"] and "signer_path" not in found:
        raise BackupError(
            "The backup's manifest has a key file, but its configuration has another signer. Use another backup"
        )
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
