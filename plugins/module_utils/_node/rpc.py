# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Client for a node's RPC (Connect unary JSON and plain HTTP, no authentication).

Replies are proto3 JSON: uint64 values are strings, bytes are standard base64, and zero or empty fields are omitted, so
a missing ``lastBlockHeight`` means height 0.
"""

from __future__ import annotations

import base64
import functools
import math
import re
import socket
import typing as t
from collections.abc import Callable

from .._system.errors import HaError, printable
from .._system.host_port import join_address, split_address
from .._system.json_text import parse_json
from . import http_client

Method = t.TypeVar("Method", bound=Callable[..., t.Any])

_STORE = "/evnode.v1.StoreService/"
_P2P = "/evnode.v1.P2PService/"
_CONFIG = "/evnode.v1.ConfigService/"
_NUMBER = re.compile(r"[0-9]{1,20}")
_MAX_TEXT_LENGTH = 500
_STATE_REQUEST = (
    f"POST {_STORE}GetState HTTP/1.0\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{{}}".encode()
)
_STATE_HEIGHT = re.compile(rb'HTTP/1\.[01] 200 .*?"lastBlockHeight": *"([0-9]{1,20})"', re.DOTALL)
_STATE_HEAD_BYTES = 4096


class RpcError(HaError):
    """A node did not return the expected response.

    ``kind``: one of those of ``HttpError`` (``refused``: the node is down or has no role yet; ``empty``: how a node
    without Raft responds to /raft/node), ``not_found``, or ``http`` for any other error response.
    """

    def __init__(self, kind: str, message: str) -> None:
        super().__init__(message)
        self.kind = kind


def _validate_reply(method: Method) -> Method:
    """Raise RpcError for a reply with an unexpected structure."""

    @functools.wraps(method)
    def read(self: NodeClient, *arguments: t.Any) -> t.Any:
        try:
            return method(self, *arguments)
        except (AttributeError, KeyError, TypeError, ValueError) as exc:
            raise RpcError(
                "bad_answer", f"{self.address} returned a response in an unexpected format: {printable(str(exc))}"
            ) from exc

    return t.cast("Method", read)


class NodeClient:
    """Client for a node's RPC. Each request has a new connection, since a node closes its listener when it stops."""

    def __init__(self, address: str, *, timeout: float = 2.0, total: float = math.inf) -> None:
        """``address`` is host:port. ``timeout`` limits each request, and ``total`` all requests together."""
        self.address = address
        self._host, self._port = split_address(address)
        self._timeout = timeout
        url = f"http://{join_address(self._host, self._port)}"
        self._server = http_client.Server(url, timeout=timeout, total=total)

    @_validate_reply
    def state(self) -> dict[str, t.Any]:
        reply = self._call(_STORE + "GetState", {})
        state = reply["state"] if reply else {}
        return {
            "chain_id": _parse_text(state.get("chainId")),
            "height": _parse_uint64(state.get("lastBlockHeight")),
            "next_proposer": _parse_text(state.get("nextProposerAddress")),
        }

    def poll_height(self) -> int:
        """Return the height like ``state``, for services that ask at each block: parsing takes most of its CPU time."""
        try:
            reply = http_client.exchange(
                self._host, int(self._port), _STATE_REQUEST, timeout=self._timeout, max_bytes=_STATE_HEAD_BYTES
            )
        except socket.timeout:
            raise RpcError("timeout", f"{self.address} gave no answer within {self._timeout:g} s") from None
        except (OSError, ValueError):
            reply = b""  # ``state`` has the precise error
        match = _STATE_HEIGHT.match(reply)
        return int(match[1] if match else self.state()["height"])

    @_validate_reply
    def block(self, height: int) -> dict[str, t.Any]:
        """Return a block's ``height``, ``time_ns``, ``parent`` (hex), signed ``header`` and ``txs`` (bytes).

        Height 0 requests the newest block. The response lacks the block's own hash: see ``hash_of``.
        """
        # The response can be megabytes of JSON, which takes a while on a busy host.
        block = self._call(_STORE + "GetBlock", {"height": str(height)}, times=3)["block"]
        signed = block["header"]
        header = signed["header"]
        return {
            "height": _parse_uint64(header.get("height")),
            "time_ns": _parse_uint64(header.get("time")),
            "parent": to_hex(_parse_text(header.get("lastHeaderHash"))),
            "proposer": _parse_text(header.get("proposerAddress")),
            "header": signed,
            "txs": [base64.b64decode(tx) for tx in block.get("data", {}).get("txs", [])],
        }

    @_validate_reply
    def p2p_head(self) -> dict[str, t.Any]:
        """Return ``height`` and ``hash`` (hex) of the header store's head; the hash is the block's own."""
        reply = self._call(_STORE + "GetP2PStoreInfo", {})
        for store in reply.get("stores", []):
            if store.get("label") == "Header Store":
                head = store.get("head", {})
                return {"height": _parse_uint64(head.get("height")), "hash": hash_text(_parse_text(head.get("hash")))}
        if any(reply.values()):
            raise ValueError("it lists no header store")
        return {"height": 0, "hash": None}

    def hash_of(self, height: int) -> str | None:
        """Return the hash of a block: from the header of the next block, or for the newest from the header store."""
        try:
            return t.cast("str | None", self.block(height + 1)["parent"])
        except RpcError as exc:
            if exc.kind != "not_found":
                raise
        head = self.p2p_head()
        return head["hash"] if head["height"] == height else None

    @_validate_reply
    def metadata(self, key: str) -> int | None:
        """Return a little-endian uint64 metadata value, or None if the key does not exist."""
        try:
            value = base64.b64decode(self._call(_STORE + "GetMetadata", {"key": key})["value"])
        except RpcError as exc:
            if exc.kind == "not_found":
                return None
            raise
        if len(value) != 8:
            raise ValueError(f"the value of {key} has {len(value)} bytes instead of 8")
        return int.from_bytes(value, "little")

    def pruned_height(self) -> int | None:
        """Return the last block that the node has pruned, None if it has all blocks."""
        return self.metadata("lst-prnd-b")

    @_validate_reply
    def net_info(self) -> dict[str, t.Any]:
        """Return the peer ID as ``id``, and an address on which the node listens for peers as ``address``."""
        info = self._call(_P2P + "GetNetInfo", {}).get("netInfo", {})
        return {
            "id": _parse_text(info.get("id")),
            "address": _parse_text(next(iter(info.get("listenAddresses", [])), None)),
        }

    @_validate_reply
    def namespaces(self) -> dict[str, t.Any]:
        """Return the DA namespaces in use, ``header`` and ``data`` (hex)."""
        reply = self._call(_CONFIG + "GetNamespace", {})
        return {
            "header": bare_hex(_parse_text(reply.get("headerNamespace"))),
            "data": bare_hex(_parse_text(reply.get("dataNamespace"))),
        }

    @_validate_reply
    def raft_node(self) -> dict[str, t.Any] | None:
        """Return ``is_leader`` and ``node_id``; None if Raft is off (the node then closes the connection)."""
        try:
            member = self._parse(self._request("/raft/node"), "/raft/node")
        except RpcError as exc:
            if exc.kind in ("empty", "not_found"):
                return None
            raise
        if not isinstance(member.get("is_leader"), bool):
            raise TypeError("is_leader is missing, or not a boolean")
        return {"is_leader": member["is_leader"], "node_id": _parse_text(member.get("node_id"))}

    def ready(self) -> tuple[bool, str]:
        """Return whether the node reports that it is ready, and the text of its reply."""
        status, body = self._request("/health/ready")
        return status == 200, printable(body.decode(errors="replace").strip())

    def _call(self, path: str, body: dict[str, t.Any], *, times: float = 1) -> dict[str, t.Any]:
        return self._parse(self._request(path, body, times=times), path)

    def _request(self, path: str, body: dict[str, t.Any] | None = None, *, times: float = 1) -> http_client.Reply:
        try:
            return self._server.request(path, json_body=body, times=times)
        except http_client.HttpError as exc:
            hint = ": the node is down or has no role yet" if exc.kind == "refused" else ""
            # pylint does not follow the base class of HttpError into another package.
            # pylint: disable-next=bad-exception-cause
            raise RpcError(exc.kind, f"{exc.message}{hint}") from exc

    @staticmethod
    def _parse(reply: http_client.Reply, path: str) -> dict[str, t.Any]:
        status, body = reply
        try:
            parsed = parse_json(body)
        except ValueError as exc:
            # For a call, this means that the method is unknown, not that the block or the key is missing.
            kind = "not_found" if status == 404 and path == "/raft/node" else "bad_answer"
            raise RpcError(kind, f"{path} answered {status} with something that is not JSON: {exc}") from exc
        if not isinstance(parsed, dict):
            raise RpcError("bad_answer", f"{path} answered {status} with JSON that is not an object")
        if status != 200:
            error_text = str(parsed.get("message") or parsed.get("code"))
            # For a missing block, the node returns 500 with the store's error text, not 404.
            missing = parsed.get("code") == "not_found" or "key not found" in error_text
            raise RpcError("not_found" if missing else "http", f"{path} answered {status}: {printable(error_text)}")
        return parsed


def _parse_uint64(value: t.Any) -> int:
    """Parse a uint64, which proto3 JSON encodes as a string. An omitted value is 0."""
    if value is None:
        return 0
    if not _NUMBER.fullmatch(str(value)):
        raise ValueError(f"{str(value)[:40]!r} is not a number")
    return int(value)


def _parse_text(value: t.Any) -> str | None:
    """Validate a name or a hash. Its length is limited, because those of many blocks are kept in memory."""
    if value is not None and not (isinstance(value, str) and len(value) <= _MAX_TEXT_LENGTH):
        raise ValueError(f"{str(value)[:40]!r} is not a valid name or hash")
    return value


def to_hex(value: str | None) -> str | None:
    """Convert standard base64 to hex. None stays None."""
    return base64.b64decode(value).hex() if value else None


def bare_hex(value: str | None) -> str | None:
    """Return hex in lower case, without the ``0x`` prefix that nodes and execution clients add."""
    if not value:
        return None
    text = value.lower()
    return text[2:] if text.startswith("0x") else text


def hash_text(value: str | None) -> str | None:
    """Return a hash as lower-case hex, whether the node wrote it as hex or as base64."""
    if not value:
        return None
    try:
        return bytes.fromhex(value).hex()
    except ValueError:
        return to_hex(value)


def is_leader(node: NodeClient) -> bool:
    try:
        return bool((node.raft_node() or {}).get("is_leader"))
    except RpcError:
        return False
