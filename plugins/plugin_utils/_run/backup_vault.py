# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The inventory's choice about the secrets in a backup, and their encryption with Ansible Vault."""

from __future__ import annotations

import enum
import io
import tarfile
from collections.abc import Mapping

from ansible.errors import AnsibleError
from ansible.module_utils.parsing.convert_bool import boolean
from ansible.parsing.vault import PromptVaultSecret, VaultLib, VaultSecret, VaultSecretsContext

from ...module_utils._backup.manifest import MAX_VAULT_BYTES, VAULT, BackupError
from ...module_utils._member.secret_files import MAX_FILE_BYTES
from ...module_utils._system.errors import printable
from .._findings.typed_command import is_job
from .run import Run

_SETTING = "evnode_backup_secrets"
_VAULT_ID = "backup"


class Choice(enum.Enum):
    UNDECIDED = enum.auto()
    ENCRYPTED = enum.auto()
    OMITTED = enum.auto()
    UNENCRYPTED = enum.auto()


class LockedError(BackupError):
    """No password of this run decrypts the backup's secrets. The message names the input that is missing."""


def read_choice(run: Run) -> Choice:
    """Raises BackupError for an invalid value."""
    value = run.settings.get(_SETTING)
    text = str(value).strip().lower()
    if text in ("", "encrypted"):
        return Choice.ENCRYPTED if text else Choice.UNDECIDED
    try:
        return Choice.UNENCRYPTED if boolean(text) else Choice.OMITTED
    except TypeError:
        # The message omits the value: an operator may have passed the password by mistake.
        raise BackupError(f"{_SETTING} must be encrypted, false or true. Correct it. Nothing was changed.") from None


def require_secrets_choice(run: Run) -> None:
    """Raise BackupError until the inventory has decided whether backups contain the secrets."""
    if read_choice(run) is Choice.UNDECIDED:
        outcome = "A real run writes the backup" if run.variable("ansible_check_mode") else "The backup was written"
        raise BackupError(
            f"{outcome}, but without the signing key, which a restore needs. Decide in the inventory: set "
            f"{_SETTING}: encrypted to include the secrets under a Vault password, or {_SETTING}: false if you keep "
            "them elsewhere. See docs/operate/backup.md#backups"
        )


def describe_password_option() -> str:
    return "add a Vault credential to the job template" if is_job() else "add --vault-password-file FILE"


def select_password() -> tuple[str, VaultSecret]:
    """Return the Vault ID and the password that encrypt a backup. Raises BackupError."""
    passwords = _list_passwords()
    passwords = [each for each in passwords if each[0] == _VAULT_ID] or passwords
    if not passwords:
        raise BackupError(
            f"{_SETTING} is encrypted, but this run has no Vault password. Nothing was changed. To supply one, "
            f"{describe_password_option()}"
        )
    if len({secret.bytes for _name, secret in passwords}) > 1:
        raise BackupError(
            f"This run has several Vault passwords. Nothing was changed. Give one of them the Vault ID {_VAULT_ID}, to "
            "encrypt the backup with it"
        )
    # AWX enters a stored password at the prompt.
    if all(isinstance(secret, PromptVaultSecret) for _name, secret in passwords) and not is_job():
        raise BackupError(
            "A backup is not encrypted with a typed password, because only the restore would reveal a typing error. "
            f"Nothing was changed. Instead, {describe_password_option()}"
        )
    return passwords[0]


def _list_passwords() -> list[tuple[str, VaultSecret]]:
    context = VaultSecretsContext.current(optional=True)
    return list(context.secrets) if context else []


def encrypt(files: Mapping[str, bytes]) -> bytes:
    """Return a Vault file with a compressed tar archive, which standard tools can unpack."""
    vault_id, password = select_password()
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w:gz") as archive:
        for name, data in sorted(files.items()):
            member = tarfile.TarInfo(name)
            member.size = len(data)
            member.mode = 0o600
            archive.addfile(member, io.BytesIO(data))
    encrypted: bytes = VaultLib().encrypt(content.getvalue(), password, vault_id)
    if len(encrypted) > MAX_VAULT_BYTES:
        raise BackupError(
            f"The encrypted secrets exceed {MAX_VAULT_BYTES >> 20} MiB. Check the size of the units' environment files"
        )
    return encrypted


def decrypt(content: bytes) -> dict[str, bytes]:
    """Return the files that ``encrypt`` has packed. Raises LockedError or BackupError."""
    passwords = _list_passwords()
    try:
        packed = VaultLib(passwords).decrypt(content)
    except AnsibleError:
        problem = "none of this run's decrypts it" if passwords else describe_password_option()
        raise LockedError(f"the Vault password of the backup's {VAULT} ({problem})") from None
    try:
        with tarfile.open(fileobj=io.BytesIO(packed), mode="r:gz") as archive:
            return {member.name: _extract(archive, member) for member in archive}
    except (tarfile.TarError, OSError, EOFError):
        raise BackupError(f"{VAULT} in the backup does not contain its secrets. Use another backup") from None


def _extract(archive: tarfile.TarFile, member: tarfile.TarInfo) -> bytes:
    file = archive.extractfile(member) if member.isreg() and member.size <= MAX_FILE_BYTES else None
    if file is None:
        raise BackupError(f"{VAULT} in the backup has an invalid entry, {printable(member.name)}. Use another backup")
    return file.read()
