# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import base64
import json

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.kdf.argon2 import Argon2id

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.signer_file import reencrypt

PUBLIC_KEY = Ed25519PrivateKey.from_private_bytes(bytes(32)).public_key().public_bytes_raw()
KEY = bytes(32) + PUBLIC_KEY


def cipher(passphrase: bytes, salt: bytes) -> AESGCM:
    return AESGCM(Argon2id(salt=salt, length=32, iterations=3, lanes=4, memory_cost=32768).derive(passphrase))


def key_file(private_key: bytes = KEY) -> bytes:
    salt, nonce = b"s" * 16, b"n" * 12
    fields = {
        "priv_key_encrypted": cipher(b"old", salt).encrypt(nonce, private_key, None),
        "nonce": nonce,
        "salt": salt,
    }
    fields["pub_key"] = PUBLIC_KEY
    return json.dumps({name: base64.b64encode(value).decode() for name, value in fields.items()}).encode()


@pytest.fixture(scope="module")
def signer() -> bytes:
    return key_file()


def test_the_same_key_is_encrypted_with_a_new_salt_and_nonce(signer: bytes) -> None:
    rotated = reencrypt(signer, b"old\n", " new\u00a0\n".encode())
    old, new = ({name: base64.b64decode(value) for name, value in json.loads(f).items()} for f in (signer, rotated))
    assert cipher(b"new", new["salt"]).decrypt(new["nonce"], new["priv_key_encrypted"], None) == KEY
    assert [name for name in old if old[name] == new[name]] == ["pub_key"]
    assert reencrypt(rotated, b"old", b"new") == rotated


def test_a_wrong_passphrase_is_refused(signer: bytes) -> None:
    with pytest.raises(HaError, match="Neither the current nor the new passphrase"):
        reencrypt(signer, b"wrong", b"new")


@pytest.mark.parametrize("content", [b"", b"[]", b'{"nonce": "", "priv_key_encrypted": ""}'])
def test_an_unknown_format_is_refused(content: bytes) -> None:
    with pytest.raises(HaError, match="damaged, or has an old format"):
        reencrypt(content, b"old", b"new")


@pytest.mark.parametrize("key", [b"x" * 32 + PUBLIC_KEY, bytes(64), b"short"], ids=["seed", "public half", "length"])
@pytest.mark.parametrize("new_passphrase", [b"new", b"old"])
def test_another_private_key_is_not_spread(key: bytes, new_passphrase: bytes) -> None:
    with pytest.raises(HaError, match="does not match its public key"):
        reencrypt(key_file(key), b"old", new_passphrase)
