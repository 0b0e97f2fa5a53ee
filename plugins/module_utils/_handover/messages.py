# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Messages between the members of a handover, and their authentication.

A participant opens the handshake with its name and a nonce, and the coordinator replies with its own nonce. Both derive
one key per direction from the one-time key, the run, the name and both nonces. Each frame carries an HMAC-SHA256 over
its sequence number in that direction, its length and its content. So a frame that is forged, altered, replayed,
dropped, reordered or taken from another connection or run closes the connection. The content is not secret: heights,
hashes, digests and reasons.
"""

from __future__ import annotations

import hashlib
import hmac
import json
import struct
import typing as t

from .._system.errors import HaError
from .protocol import Ack, Done, Nack, Report, Told

MAX_FRAME = 64 * 1024
MAX_TEXT = 2000
"""Maximum characters of a string in a message. Reasons quote a node's responses, which may be long."""
MAX_HEIGHT = 2**64 - 1
NONCE = 32
TAG = 32
_HEAD = struct.Struct(">I")
_NUMBER = struct.Struct(">QI")
_MAGIC = b"evnode-ha handover 1\n"


class MessageError(HaError):
    """A peer failed to prove that it holds the key of this run, or sent an invalid message."""


class Channel:
    """Turns messages into authenticated frames, and received bytes into messages, for one connection."""

    def __init__(self, send_key: bytes, receive_key: bytes) -> None:
        self._send_key, self._receive_key = send_key, receive_key
        self._sent = self._received = 0
        self._buffer = b""

    def pack(self, message: dict[str, t.Any]) -> bytes:
        body = json.dumps(message, separators=(",", ":")).encode()
        if len(body) > MAX_FRAME:
            raise MessageError(f"a message of {len(body)} bytes exceeds the limit of {MAX_FRAME}")
        tag = _tag(self._send_key, self._sent, body)
        self._sent += 1
        return _HEAD.pack(len(body)) + body + tag

    def feed(self, data: bytes) -> list[dict[str, t.Any]]:
        """Add received bytes; return the messages that are complete, each verified to be the peer's next one."""
        self._buffer += data
        messages: list[dict[str, t.Any]] = []
        while len(self._buffer) >= _HEAD.size:
            (length,) = _HEAD.unpack_from(self._buffer)
            if length > MAX_FRAME:
                raise MessageError(f"a frame announces {length} bytes, more than the limit of {MAX_FRAME}")
            end = _HEAD.size + length + TAG
            if len(self._buffer) < end:
                break
            body, tag = self._buffer[_HEAD.size : end - TAG], self._buffer[end - TAG : end]
            if not hmac.compare_digest(tag, _tag(self._receive_key, self._received, body)):
                raise MessageError(f"frame {self._received} failed authentication")
            self._received += 1
            self._buffer = self._buffer[end:]
            messages.append(_parse_object(body))
        return messages


def hello(key: bytes, run: str, member: str, nonce: bytes) -> bytes:
    """Return a participant's handshake: magic, name, nonce, and a tag that proves the key of this run."""
    body = json.dumps({"run": run, "member": member, "nonce": nonce.hex()}, separators=(",", ":")).encode()
    return _MAGIC + _HEAD.pack(len(body)) + body + _mac(key, b"hello", body)


def read_hello(key: bytes, run: str, data: bytes) -> tuple[str, bytes, int] | None:
    """Return the member, its nonce and the handshake's length in bytes, or None if ``data`` is incomplete."""
    if not (data.startswith(_MAGIC) or _MAGIC.startswith(data)):
        raise MessageError("the peer does not speak the handover protocol")
    offset = len(_MAGIC)
    if len(data) < offset + _HEAD.size:
        return None
    (length,) = _HEAD.unpack_from(data, offset)
    if length > 1024:
        raise MessageError(f"a handshake announces an invalid length of {length} bytes")
    offset += _HEAD.size
    if len(data) < offset + length + TAG:
        return None
    body, tag = data[offset : offset + length], data[offset + length : offset + length + TAG]
    if not hmac.compare_digest(tag, _mac(key, b"hello", body)):
        raise MessageError("the peer uses a different handover key")
    handshake = _parse_object(body)
    try:
        member, nonce = str(handshake["member"]), bytes.fromhex(handshake["nonce"])
    except (KeyError, TypeError, ValueError) as exc:
        raise MessageError("a handshake lacks the member name or the nonce") from exc
    if handshake.get("run") != run or len(nonce) != NONCE:
        raise MessageError(f"{member} belongs to run {handshake.get('run')}, but this handover belongs to run {run}")
    return member, nonce, offset + length + TAG


def welcome(key: bytes, run: str, member: str, participant_nonce: bytes, coordinator_nonce: bytes) -> bytes:
    """Return the coordinator's reply to a handshake: its nonce, and a tag over both nonces."""
    return coordinator_nonce + _mac(
        key, b"welcome", run.encode(), member.encode(), participant_nonce, coordinator_nonce
    )


def read_welcome(key: bytes, run: str, member: str, participant_nonce: bytes, data: bytes) -> tuple[bytes, int] | None:
    """Return the coordinator's nonce and the reply's length in bytes, or None if ``data`` is incomplete."""
    if len(data) < NONCE + TAG:
        return None
    coordinator_nonce, tag = data[:NONCE], data[NONCE : NONCE + TAG]
    if not hmac.compare_digest(
        tag, _mac(key, b"welcome", run.encode(), member.encode(), participant_nonce, coordinator_nonce)
    ):
        raise MessageError("the process on the coordinator's port does not have the handover key of this run")
    return coordinator_nonce, NONCE + TAG


def channel(key: bytes, run: str, member: str, nonces: tuple[bytes, bytes], *, coordinator: bool) -> Channel:
    """Return the channel of a connection; ``nonces`` are the participant's and the coordinator's."""
    parts = (run.encode(), member.encode(), *nonces)
    to_coordinator, to_participant = _mac(key, b"to coordinator", *parts), _mac(key, b"to participant", *parts)
    return Channel(to_participant, to_coordinator) if coordinator else Channel(to_coordinator, to_participant)


def encode(message: Told | Report | Ack | Nack | Done) -> dict[str, t.Any]:
    fields = message._asdict().items()
    texts = {name: value[:MAX_TEXT] if isinstance(value, str) else value for name, value in fields}
    return {"type": type(message).__name__.lower(), **texts}


def decode(raw: dict[str, t.Any], *, member: str) -> Told | Report | Ack | Nack | Done | None:
    """Return the protocol message, or None for a heartbeat. ``member`` is the authenticated sender."""
    kind = raw.get("type")
    try:
        if kind == "alive":
            return None
        if kind == "told":
            return Told(str(raw["kind"]), _parse_height(raw["n"]), str(raw["hash"]), str(raw["reason"]))
        if kind == "report":
            fingerprints = tuple((str(name), str(value)) for name, value in raw["fingerprints"])
            height, problem = _parse_height(raw["height"]), str(raw["trouble"])
            return Report(member, height, raw["follows"] is True, fingerprints, problem)
        if kind == "ack":
            return Ack(member, _parse_height(raw["n"]), str(raw["hash"]), str(raw["client"]))
        if kind == "nack":
            return Nack(member, str(raw["reason"]))
        if kind == "done":
            return Done(member)
    except (KeyError, TypeError, ValueError) as exc:
        raise MessageError(f"a message of type {kind} has a missing or invalid field: {exc}") from exc
    raise MessageError(f"a message has the unknown type {kind}")


def _parse_height(value: t.Any) -> int:
    if isinstance(value, bool) or not isinstance(value, int) or not 0 <= value <= MAX_HEIGHT:
        raise ValueError("a height is not a number, or is out of range")
    return value


def _parse_object(body: bytes) -> dict[str, t.Any]:
    try:
        parsed = json.loads(body)
    except (ValueError, RecursionError) as exc:
        raise MessageError("a frame is not JSON, or is nested too deeply") from exc
    if not isinstance(parsed, dict):
        raise MessageError("a frame is not a JSON object")
    return parsed


def _tag(key: bytes, number: int, body: bytes) -> bytes:
    return hmac.new(key, _NUMBER.pack(number, len(body)) + body, hashlib.sha256).digest()


def _mac(key: bytes, *parts: bytes) -> bytes:
    # Each part is prefixed with its length, so that two different lists of parts never yield the same bytes.
    data = b"".join(_HEAD.pack(len(part)) + part for part in parts)
    return hmac.new(key, data, hashlib.sha256).digest()
