# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Install the signing key, encrypted with a new passphrase. The node reads both at its next start."""

from __future__ import annotations

import os
import typing as t

from .._member import file_pair
from .._member.mode import current
from .._node.signer import Signer, SignerError, address_of, verify_passphrase
from .._system import disk
from .._system.as_account import read_file
from .._system.errors import HaError
from .._system.process import run as _run
from .._system.service_account import service_account
from .secret_origin import refuse_secret_in_environment

if t.TYPE_CHECKING:
    from .._member.member import Member
    from .._system.process import Runner


def pair_paths(member: Member) -> list[str]:
    """Return the paths of the key and of its passphrase."""
    key, passphrase = member.profile["signer"]["path"], member.profile["passphrase_file"]
    if key is None or passphrase is None:
        raise HaError(f"This step needs a key file and a passphrase file, but {member.service} does not use both")
    return [key, passphrase]


def rotate(member: Member, key: bytes, passphrase: bytes, *, check: bool = False, run: Runner = _run) -> list[str]:
    """Replace both files after the node's own binary has decrypted the new key; return the changes."""
    key_path, passphrase_path = paths = pair_paths(member)
    account = service_account(member.profile, may_be_missing=True, run=run)
    old_key, old_passphrase = (read_file(account, path) for path in paths)
    if old_key is None and old_passphrase is None and current(member.config_dir, member.unit) != "raft":
        return []  # a joiner gets the sequencer's files with the next migration
    address = address_of(key, "The new key")
    if address_of(old_key, key_path) != address:
        raise SignerError(f"{key_path} is not the sequencer's signing key. Move it away, and copy that key there")
    if old_passphrase is None:
        raise SignerError(f"The passphrase file {passphrase_path} does not exist. Copy the sequencer's file there")
    if (old_key, old_passphrase) == (key, passphrase):
        if not file_pair.is_interrupted(paths, account):
            return []
        if not check:
            file_pair.finish(paths, account)
        return ["complete an interrupted rotation"]

    file_pair.require_replaceable(paths, account)
    for path in paths:
        if disk.file_system_type(os.path.dirname(path), run) in ("tmpfs", "ramfs"):
            raise SignerError(
                f"{path} is on a file system in memory, so whatever creates it at boot would restore the old content. "
                "Move it to a disk"
            )
    if old_passphrase.strip() != passphrase.strip():
        refuse_secret_in_environment(member.service, old_passphrase, "passphrase", run=run)

    def verify(staged: list[str]) -> None:
        verify_passphrase(
            Signer(member.profile["binary"], staged[0], staged[1], member.profile["user"], address, account)
        )

    if not check:
        file_pair.replace({key_path: key, passphrase_path: passphrase}, account, verify)
    return [f"write {path}" for path in paths]
