# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An RPC client that connects to a node from inside its host, by default on loopback."""

from __future__ import annotations

import base64
import http.client
import json
import socket
from dataclasses import dataclass
from typing import Any

from lab import network
from lab.settings import Host


class RpcError(Exception):
    """The node did not respond, or sent an unexpected response."""


class _Connection(http.client.HTTPConnection):
    """An HTTP connection whose socket is created in a host's network namespace."""

    def __init__(self, host: Host, address: str, port: int, timeout: float) -> None:
        super().__init__(address, port, timeout=timeout)
        self._netns, self._address = host.netns_path, host.address

    def connect(self) -> None:
        with network.inside(self._netns):
            try:
                self.sock = socket.create_connection((self.host, self.port), self.timeout)
            except ConnectionRefusedError:
                # A node may listen only on the host's private address.
                self.sock = socket.create_connection((self._address, self.port), self.timeout)
        # Headers and body are two writes. Without TCP_NODELAY, each call takes 40 ms.
        self.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)


@dataclass(frozen=True)
class Block:
    """A block as the node's RPC returns it. `time_ns` is nanoseconds since the epoch."""

    height: int
    time_ns: int
    last_header_hash: str
    transactions: tuple[bytes, ...]
    header: dict[str, Any]


class Node:
    """An RPC client for the node on one host. It reuses its connection, and is not thread-safe."""

    def __init__(self, host: Host, port: int, *, address: str = "127.0.0.1", timeout: float = 3.0) -> None:
        self._connection = _Connection(host, address, port, timeout)
        self._endpoint = f"{host.name} {address}:{port}"

    def call(self, path: str, body: dict[str, Any] | None = None) -> dict[str, Any]:
        """POST `body` as JSON, or GET without one.

        Raise RpcError unless the response is a JSON object with status 200.
        """
        method = "GET" if body is None else "POST"
        payload = None if body is None else json.dumps(body)
        try:
            self._connection.request(method, path, payload, {"Content-Type": "application/json"})
            response = self._connection.getresponse()
            data = response.read()
        except (OSError, http.client.HTTPException) as error:
            self._connection.close()
            raise RpcError(f"{self._endpoint}{path}: {error or type(error).__name__}") from error
        try:
            parsed = json.loads(data)
        except ValueError:
            parsed = None
        if response.status != 200 or not isinstance(parsed, dict):
            raise RpcError(f"{self._endpoint}{path}: status {response.status}, {data[:200]!r}")
        return parsed

    def height(self) -> int:
        """Return the height of the last block in the node's store, or 0 if it has none."""
        state = self.call("/evnode.v1.StoreService/GetState", {}).get("state", {})
        return int(state.get("lastBlockHeight", 0))

    def block(self, height: int) -> Block:
        """Return one block. Raise RpcError if the node does not have it."""
        found = self.call("/evnode.v1.StoreService/GetBlock", {"height": str(height)})
        return parse_block(found)

    def metadata(self, key: str) -> int:
        """Return a number in the block store, 0 if it cannot be read. `d` is the DA-included height."""
        try:
            value = self.call("/evnode.v1.StoreService/GetMetadata", {"key": key})["value"]
        except RpcError:
            return 0
        return int.from_bytes(base64.b64decode(value), "little")

    def is_leader(self) -> bool | None:
        """Return whether the node is the Raft leader, or None if it is not a Raft member."""
        try:
            return bool(self.call("/raft/node").get("is_leader"))
        except RpcError:
            return None

    def close(self) -> None:
        self._connection.close()


def parse_block(response: dict[str, Any]) -> Block:
    """Parse a GetBlock response. Raise RpcError if it has no header."""
    block = response.get("block", {})
    header = block.get("header", {}).get("header")
    if not isinstance(header, dict):
        raise RpcError(f"no header in {json.dumps(response)[:200]}")
    transactions = block.get("data", {}).get("txs", [])
    return Block(
        height=int(header.get("height", 0)),
        time_ns=int(header.get("time", 0)),
        last_header_hash=str(header.get("lastHeaderHash", "")),
        transactions=tuple(base64.b64decode(transaction) for transaction in transactions),
        header=header,
    )
