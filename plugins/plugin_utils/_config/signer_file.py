# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decrypt and re-encrypt ev-node's ``signer.json`` in memory.

The node's own ``keys import`` takes the key as an argument, which every account on the host could read. Members have no
Argon2 or AES in Python's standard library, but ansible-core brings ``cryptography`` to the controller.
"""

from __future__ import annotations

import base64
import json
import os
import typing as t

# A plugin must be importable without third-party packages, so the functions import cryptography themselves.
from ...module_utils._system.errors import HaError
from ...module_utils._system.json_text import parse_json

if t.TYPE_CHECKING:
    from cryptography.hazmat.primitives.ciphers.aead import AESGCM


class CannotDecryptError(HaError):
    """The controller lacks the algorithm, or does not know the file's format. The node may still open the key."""


def reencrypt(signer: bytes, passphrase: bytes, new_passphrase: bytes) -> bytes:
    """Return the key file for the new passphrase; the same file if that passphrase already decrypts it."""
    if decrypt(signer, new_passphrase) is not None:
        return signer
    fields, key = json.loads(signer), decrypt(signer, passphrase)
    if key is None:
        raise HaError(
            "Neither the current nor the new passphrase decrypts the sequencer's signing key. Copy the key and its "
            "passphrase file from another member"
        )
    salt, nonce = os.urandom(16), os.urandom(12)
    encrypted = _cipher(new_passphrase, salt).encrypt(nonce, key, None)
    replaced = {"salt": salt, "nonce": nonce, "priv_key_encrypted": encrypted}
    return json.dumps(fields | {name: base64.b64encode(value).decode() for name, value in replaced.items()}).encode()


def decrypt(signer: bytes, passphrase: bytes) -> bytes | None:
    """Return the private key, or None for a wrong passphrase. Raises HaError if it is not that of the public key."""
    try:
        fields = parse_json(signer)
        salt, nonce, encrypted, public = (
            base64.b64decode(fields[name]) for name in ("salt", "nonce", "priv_key_encrypted", "pub_key")
        )
        key = _decrypt(passphrase, salt, nonce, encrypted)
    except (ValueError, LookupError, TypeError):
        raise CannotDecryptError(
            "The sequencer's signing key is damaged, or has an old format without a salt. Restore it from another "
            "member, or convert it with the node's 'keys export' and 'keys import' on an offline machine"
        ) from None
    # The node does not compare them, and members identify a key file by its public key alone.
    if key is not None and not _is_key_pair(key, public):
        raise HaError(
            "The private key in signer.json does not match its public key, so the file was tampered with. Replace it "
            "and its passphrase file with those of another member, or with your own copies"
        )
    return key


def _is_key_pair(private: bytes, public: bytes) -> bool:
    """A private key is a seed of 32 bytes and the public key, which libp2p once stored twice."""
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

    if len(public) != 32 or private[32:] not in (public, public * 2):
        return False
    return Ed25519PrivateKey.from_private_bytes(private[:32]).public_key().public_bytes_raw() == public


def trim(passphrase: bytes) -> bytes:
    """Return a passphrase as the node uses it, without Unicode whitespace around it."""
    return passphrase.decode("utf-8", "surrogateescape").strip().encode("utf-8", "surrogateescape")


def _decrypt(passphrase: bytes, salt: bytes, nonce: bytes, encrypted: bytes) -> bytes | None:
    from cryptography.exceptions import InvalidTag

    try:
        return _cipher(passphrase, salt).decrypt(nonce, encrypted, None)
    except InvalidTag:
        return None


def _cipher(passphrase: bytes, salt: bytes) -> AESGCM:
    from cryptography.exceptions import UnsupportedAlgorithm
    from cryptography.hazmat.primitives.ciphers.aead import AESGCM

    try:
        from cryptography.hazmat.primitives.kdf.argon2 import Argon2id

        kdf = Argon2id(salt=salt, length=32, iterations=3, lanes=4, memory_cost=32 * 1024)
    except (ImportError, UnsupportedAlgorithm):
        raise CannotDecryptError(
            "Rotating the passphrase needs Argon2id, which the controller's Python package cryptography lacks. "
            "Install version 44 or later with pip"
        ) from None
    return AESGCM(kdf.derive(trim(passphrase)))
