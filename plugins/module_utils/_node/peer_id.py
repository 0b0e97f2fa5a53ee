# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Derive the P2P peer ID of a node from its key file."""

from __future__ import annotations

import base64
import binascii
import typing as t

from .._system.errors import HaError
from .._system.files import read_bytes
from .._system.json_text import parse_json
from .._system.trusted_path import TrustedPath

_ALPHABET = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"
# Identity multihash of 36 bytes: a libp2p public key, type Ed25519, 32 bytes.
_PREFIX = bytes.fromhex("002408011220")
_KEY_BYTES = 32


class NodeKeyError(HaError):
    """A node key file is missing, malformed, or not that of the running node."""


def peer_id(public_key: bytes) -> str:
    """Return the peer ID (``12D3KooW…``) of a raw 32-byte Ed25519 public key."""
    if len(public_key) != _KEY_BYTES:
        raise NodeKeyError(f"The public key has {len(public_key)} bytes, but an Ed25519 public key has {_KEY_BYTES}")
    return base58(_PREFIX + public_key)


def base58(data: bytes) -> str:
    """Encode with the Bitcoin alphabet; each leading zero byte is a ``1``."""
    number = int.from_bytes(data, "big")
    digits: list[str] = []
    while number:
        number, rest = divmod(number, 58)
        digits.append(_ALPHABET[rest])
    zeros = len(data) - len(data.lstrip(b"\0"))
    return "1" * zeros + "".join(reversed(digits))


def peer_id_in(path: TrustedPath) -> str | None:
    """Return the peer ID of the key file at ``path``, or None if the file does not exist."""
    content = read_bytes(path)
    return None if content is None else peer_id_of_key(content, path)


def peer_id_of_key(content: bytes, path: str) -> str:
    """Return the peer ID for the content of a key file. ``path`` is used in error messages."""
    remedy = "restore the file, or remove it and create a new one"
    try:
        key: dict[str, t.Any] = parse_json(content)
        public = base64.b64decode(key["pub_key"], validate=True)
        private = base64.b64decode(key["priv_key"], validate=True)
    except (ValueError, KeyError, TypeError, binascii.Error) as exc:
        raise NodeKeyError(
            f"{path} is not a valid node key (JSON with pub_key and priv_key in Base64); {remedy}"
        ) from exc
    # The private key is the seed followed by the public key. A mismatch would give an ID that no peer accepts.
    if len(private) != 2 * _KEY_BYTES or private[_KEY_BYTES:] != public:
        raise NodeKeyError(f"The private key and the public key in {path} do not match; {remedy}")
    return peer_id(public)
