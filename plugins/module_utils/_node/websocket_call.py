# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Send one JSON-RPC call over a WebSocket. The reply is untrusted, so its time and size are limited."""

from __future__ import annotations

import base64
import json
import os
import socket
import struct
import time
import typing as t

from .._system import socket_priority
from .._system.host_port import join_address

_MAX_HEADER_BYTES = 1 << 13
_MAX_MESSAGE_BYTES = 1 << 20
_FINAL, _MASKED = 0x80, 0x80
_TEXT, _FIRST_CONTROL = 0x1, 0x8
_LENGTH_BYTES = {126: 2, 127: 8}


def call_over_websocket(
    address: str, port: int, call: t.Mapping[str, object], *, timeout: float, priority: int = 0
) -> bytes | None:
    """Return the first message in reply, None if the port does not switch to WebSockets. Raise OSError."""
    deadline = time.monotonic() + timeout
    with socket_priority.connect(address, port, priority, timeout) as sock:
        sock.sendall(_format_handshake(join_address(address, port)))
        header = b""
        while not header.endswith(b"\r\n\r\n"):
            if len(header) > _MAX_HEADER_BYTES:
                raise OSError("the response's header is too long")
            header += _receive(sock, 1, deadline)
        if header.split()[1:2] != [b"101"]:
            return None
        sock.sendall(_format_frame(json.dumps(call).encode()))
        return _receive_message(sock, deadline)


def _format_handshake(host: str) -> bytes:
    key = base64.b64encode(os.urandom(16)).decode()
    return (
        f"GET / HTTP/1.1\r\nHost: {host}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
        f"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: {key}\r\n\r\n"
    ).encode()


def _format_frame(payload: bytes) -> bytes:
    mask = os.urandom(4)
    length = bytes([_MASKED | len(payload)]) if len(payload) < 126 else struct.pack("!BH", _MASKED | 126, len(payload))
    return bytes([_FINAL | _TEXT]) + length + mask + bytes(byte ^ mask[at % 4] for at, byte in enumerate(payload))


def _receive_message(sock: socket.socket, deadline: float) -> bytes:
    message = b""
    while True:
        kind, length = _receive(sock, 2, deadline)
        if length in _LENGTH_BYTES:
            length = int.from_bytes(_receive(sock, _LENGTH_BYTES[length], deadline), "big")
        if len(message) + length > _MAX_MESSAGE_BYTES:
            raise OSError("the message is too long")
        payload = _receive(sock, length, deadline)
        if kind & _FIRST_CONTROL:
            continue
        message += payload
        if kind & _FINAL:
            return message


def _receive(sock: socket.socket, count: int, deadline: float) -> bytes:
    data = b""
    while len(data) < count:
        remaining_s = deadline - time.monotonic()
        if remaining_s <= 0:
            raise OSError("timed out")
        sock.settimeout(remaining_s)
        chunk = sock.recv(count - len(data))
        if not chunk:
            raise OSError("the connection was closed")
        data += chunk
    return data
