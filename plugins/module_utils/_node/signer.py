# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Verify that a passphrase decrypts a signer file, without loading the key into this process."""

from __future__ import annotations

import base64
import binascii
import hashlib
import os
import typing as t
from contextlib import AbstractContextManager

from .._system.as_account import Account, account, as_account, read_file
from .._system.as_user import UserRunner, run_as, temporary_home
from .._system.errors import HaError
from .._system.json_text import parse_json
from .._system.service_account import service_account


class SignerError(HaError):
    """A signer file is missing, malformed or not the chain's, or its passphrase does not decrypt it."""


class Signer(t.NamedTuple):
    """A signer file, and what is needed to check it.

    ``expected_address`` is Base64; None accepts any address. ``rights`` is the account with the groups of its unit, by
    default with those of the user database.
    """

    binary: str
    path: str
    passphrase_file: str
    user: str
    expected_address: str | None = None
    rights: Account | None = None


def address_of(content: bytes | None, path: str) -> str:
    """Return the signer's address (Base64 of the SHA-256 of its public key), which needs no passphrase.

    ``path`` is used in error messages.
    """
    if content is None:
        raise SignerError(f"The signing key {path} does not exist. Copy the chain's signer.json there")
    try:
        public = base64.b64decode(parse_json(content)["pub_key"], validate=True)
    except (ValueError, KeyError, TypeError, binascii.Error) as exc:
        raise SignerError(
            f"{path} is not a valid signing key file: its public key cannot be read. Copy the chain's signer.json there"
        ) from exc
    if len(public) != 32:
        raise SignerError(f"The public key in {path} has {len(public)} bytes, but an Ed25519 public key has 32 bytes")
    return base64.b64encode(hashlib.sha256(public).digest()).decode()


def verify_passphrase(
    signer: Signer,
    *,
    run: UserRunner = run_as,
    home_for: t.Callable[[str], AbstractContextManager[str]] = temporary_home,
) -> str:
    """Verify that the signer has the expected address and that its passphrase decrypts it. Return the address.

    The node's own ``keys export`` decrypts the key. That command prints the key, so its output goes to /dev/null and
    only the exit code is read. It runs as the service account, which also verifies the file permissions.
    """
    user = signer.rights or account(signer.user, None)
    path = signer.path
    address = address_of(read_file(user, path), path)
    if signer.expected_address is not None and address != signer.expected_address:
        raise SignerError(
            f"The signing key in {path} has the address {address} instead of {signer.expected_address}. Copy the "
            "signing key of the chain's sequencer there"
        )
    passphrase = read_file(user, signer.passphrase_file)
    if passphrase is None:
        raise SignerError(
            f"The passphrase file {signer.passphrase_file} does not exist. Copy the signing key's passphrase there"
        )
    if not passphrase.strip():
        raise SignerError(f"{signer.passphrase_file} is empty. Copy the signing key's passphrase there")
    with home_for(signer.user) as scratch:
        # Use a symlink: the key file is not copied, and the service account must be able to read the real one.
        as_account(user, lambda: _link_signer(path, os.path.join(scratch, "config")))
        flag = f"--evnode.signer.passphrase_file={signer.passphrase_file}"
        command = [signer.binary, "keys", "export", "--home", scratch, flag]
        result = run(command, signer.user, home=scratch, keep_output=False, rights=user)
    if result.rc != 0:
        raise SignerError(
            f"The passphrase in {signer.passphrase_file} does not decrypt {path} as user {signer.user} (exit code "
            f"{result.rc}). Check that both files are the sequencer's and that this user can read them"
        )
    return address


def _link_signer(path: str, config: str) -> None:
    os.mkdir(config, 0o755)
    os.symlink(path, os.path.join(config, "signer.json"))


def try_signer(node: dict[str, t.Any], *, run: UserRunner = run_as) -> dict[str, str | None]:
    """Open the signing key of the node with this profile, and return its address or the problem."""
    key = node["signer"]["path"]
    try:
        signer = Signer(
            node["binary"],
            key,
            node["passphrase_file"],
            node["user"],
            node["proposer_address"],
            service_account(node),
        )
        return {"signer_address": verify_passphrase(signer, run=run), "signer_problem": None}
    except HaError as exc:
        return {"signer_address": None, "signer_problem": exc.message}
