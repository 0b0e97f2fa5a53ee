# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Re-encrypt ev-node's ``signer.json`` in memory.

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

if t.TYPE_CHECKING:
    from cryptography.hazmat.primitives.ciphers.aead import AESGCM


def reencrypt(signer: bytes, passphrase: bytes, new_passphrase: bytes) -> bytes:
    """Return the key file for the new passphrase; the same file if that passphrase already decrypts it."""
    try:
        fields = json.loads(signer)
        salt, nonce, encrypted = (base64.b64decode(fields[name]) for name in ("salt", "nonce", "priv_key_encrypted"))
        if _decrypt(new_passphrase, salt, nonce, encrypted) is not None:
            return signer
        key = _decrypt(passphrase, salt, nonce, encrypted)
    except (ValueError, LookupError, TypeError):
        raise HaError(
            "The sequencer's signing key is damaged, or has an old format without a salt. Restore it from another "
            "member, or convert it with the node's 'keys export' and 'keys import' on an offline machine"
        ) from None
    if key is None:
        raise HaError(
            "Neither the current nor the new passphrase decrypts the sequencer's signing key. Copy the key and its "
            "passphrase file from another member"
        )
    salt, nonce = os.urandom(16), os.urandom(12)
    encrypted = _cipher(new_passphrase, salt).encrypt(nonce, key, None)
    replaced = {"salt": salt, "nonce": nonce, "priv_key_encrypted": encrypted}
    return json.dumps(fields | {name: base64.b64encode(value).decode() for name, value in replaced.items()}).encode()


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
        raise HaError(
            "Rotating the passphrase needs Argon2id, which the controller's Python package cryptography lacks. "
            "Install version 44 or later with pip"
        ) from None
    return AESGCM(kdf.derive(trim(passphrase)))
