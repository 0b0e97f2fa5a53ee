# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The DA stand-in: answers the Celestia RPC calls that the collection and the stand-in node send, and stores no blobs.

It serves one shared node and one node for each host, each on its own port. Tests change a node's tokens, balance and
retention through `StandinDa`. The state is a file that the server reads for every request, so it survives a restart.
"""

from __future__ import annotations

import argparse
import base64
import contextlib
import dataclasses
import fcntl
import hashlib
import json
import secrets
import threading
import time
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, Literal

SHARED = "shared"
NODES = (SHARED, *(f"node-{number}" for number in range(1, 6)))
"""In the order of their ports."""
DEFAULT_BALANCE = 1_000_000_000_000
BLOCK_TIME_S = 1.0
# A new DA layer already has this height, so that a test can move the tail at once.
INITIAL_HEIGHT = 100

Permission = Literal["read", "write"]

_REQUIRED_PERMISSION: dict[str, Permission] = {
    "node.Ready": "read",
    "state.AccountAddress": "read",
    "state.Balance": "read",
    "state.BalanceForAddress": "read",
    "header.GetByHeight": "read",
    "header.LocalHead": "read",
    "header.NetworkHead": "read",
    "header.Tail": "read",
    "blob.GetAll": "read",
    "blob.Submit": "write",
}
_WEBSOCKET_GUID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"  # RFC 6455
_METHOD_NOT_FOUND = -32601


@dataclasses.dataclass
class NodeState:
    tokens: dict[str, Permission] | None = None
    """None: authentication is off, as with `--rpc.skip-auth`."""
    tail: int = 1
    submissions: int = 0
    max_request_bytes: int | None = None


@dataclasses.dataclass
class State:
    started: float
    nodes: dict[str, NodeState]
    balances: dict[str, int]

    def head(self) -> int:
        return INITIAL_HEIGHT + int((time.time() - self.started) / BLOCK_TIME_S)


class CallError(Exception):
    """A JSON-RPC error, which Celestia sends with HTTP status 200."""

    def __init__(self, message: str, code: int = 1) -> None:
        super().__init__(message)
        self.code = code


def account_address(node: str) -> str:
    """The address of the account that a node pays from. It has the shape of a Celestia address, but no checksum."""
    return "celestia1" + hashlib.sha256(node.encode()).hexdigest()[:38]


class StandinDa:
    """Controls the DA stand-in whose state is in `directory`. `node` is `SHARED` or a host's name."""

    def __init__(self, directory: Path, address: str, port: int) -> None:
        self._path = directory / "state.json"
        self._address, self._port = address, port

    def url(self, node: str = SHARED) -> str:
        return f"http://{self._address}:{self._port + NODES.index(node)}"

    def new_token(self, node: str = SHARED, permission: Permission = "write") -> str:
        """Issue a token that only this node accepts. The first one turns the node's authentication on."""
        token = secrets.token_urlsafe(24)
        with self.state() as state:
            state.nodes[node].tokens = {**(state.nodes[node].tokens or {}), token: permission}
        return token

    def revoke(self, token: str) -> None:
        with self.state() as state:
            for node in state.nodes.values():
                if node.tokens:
                    node.tokens.pop(token, None)

    def set_balance(self, utia: int, node: str = SHARED) -> None:
        """Set the balance of the node's account. With 0, submissions fail. Submissions cost nothing."""
        with self.state() as state:
            state.balances[account_address(node)] = utia

    def set_tail(self, height: int, node: str = SHARED) -> None:
        """Refuse heights below this one, as a node does that has pruned them."""
        with self.state() as state:
            state.nodes[node].tail = height

    def limit_requests(self, max_bytes: int | None, node: str = SHARED) -> None:
        """Refuse larger requests with status 413, as a proxy in front of the node does."""
        with self.state() as state:
            state.nodes[node].max_request_bytes = max_bytes

    def head(self) -> int:
        with self.state() as state:
            return state.head()

    def submissions(self, node: str = SHARED) -> int:
        """How many submissions with blobs the node has accepted."""
        with self.state() as state:
            return state.nodes[node].submissions

    def reset(self) -> None:
        """Restore the defaults: no authentication, funded accounts, all heights served."""
        with self.state() as state:
            fresh = _new_state()
            state.nodes, state.balances = fresh.nodes, fresh.balances

    @contextlib.contextmanager
    def state(self) -> Iterator[State]:
        """Lock and load the state, and save it if the caller has changed it."""
        self._path.parent.mkdir(parents=True, exist_ok=True)
        with self._path.with_suffix(".lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            before = self._path.read_text(encoding="utf-8") if self._path.exists() else None
            state = _new_state() if before is None else _parse_state(before)
            yield state
            after = json.dumps(dataclasses.asdict(state))
            if after != before:
                # The server may be killed at any time.
                staged = self._path.with_suffix(".new")
                staged.write_text(after, encoding="utf-8")
                staged.replace(self._path)


def _new_state() -> State:
    balances = {account_address(node): DEFAULT_BALANCE for node in NODES}
    return State(time.time(), {node: NodeState() for node in NODES}, balances)


def _parse_state(text: str) -> State:
    data = json.loads(text)
    return State(data["started"], {name: NodeState(**node) for name, node in data["nodes"].items()}, data["balances"])


def _header(height: int) -> dict[str, Any]:
    return {"header": {"chain_id": "standin", "height": str(height)}}


def _require_served(state: State, node: str, height: int) -> None:
    head, tail = state.head(), state.nodes[node].tail
    if height == 0:
        raise CallError("height is equal to 0")
    if height > head + 1:
        raise CallError(f"header: given height is from the future: networkHeight: {head}, requestedHeight: {height}")
    if height < tail:
        raise CallError(f"requested header ({height}) is below Tail ({tail})")


def _submit(state: State, node: str, blobs: list[Any]) -> int:
    if not blobs:
        raise CallError("state: no blobs provided")
    if not state.balances[account_address(node)]:
        raise CallError(f"account for signer {account_address(node)} not found")
    state.nodes[node].submissions += 1
    return state.head()


def _call(state: State, node: str, granted: Permission | None, method: str, params: list[Any]) -> Any:
    required = _REQUIRED_PERMISSION.get(method)
    if required is None:
        raise CallError(f"method '{method}' not found", _METHOD_NOT_FOUND)
    if granted not in (required, "write"):
        raise CallError(f"missing permission to invoke '{method.partition('.')[2]}' (need '{required}')")
    if method == "node.Ready":
        return True
    if method == "state.AccountAddress":
        return account_address(node)
    if method in ("state.Balance", "state.BalanceForAddress"):
        return {"denom": "utia", "amount": str(state.balances.get(params[0] if params else account_address(node), 0))}
    if method == "header.Tail":
        return _header(state.nodes[node].tail)
    if method in ("header.LocalHead", "header.NetworkHead"):
        return _header(state.head())
    if method == "blob.Submit":
        return _submit(state, node, params[0])
    _require_served(state, node, params[0])
    return _header(params[0]) if method == "header.GetByHeight" else None


def _handler(da: StandinDa, node: str) -> type[BaseHTTPRequestHandler]:
    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def log_message(self, *_args: Any, **_kwargs: Any) -> None:
            """Log nothing: every node sends a request a second."""

        def _respond(self, status: int, body: bytes = b"") -> None:
            self.send_response(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def _accept_websocket(self) -> None:
            """Complete the handshake and close: only probes use it."""
            key = self.headers.get("Sec-WebSocket-Key", "") + _WEBSOCKET_GUID
            self.send_response(101)
            self.send_header("Upgrade", "websocket")
            self.send_header("Connection", "Upgrade")
            self.send_header("Sec-WebSocket-Accept", base64.b64encode(hashlib.sha1(key.encode()).digest()).decode())
            self.end_headers()
            self.close_connection = True

        def do_POST(self) -> None:
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            token = self.headers.get("Authorization", "").removeprefix("Bearer ")
            with da.state() as state:
                tokens, max_bytes = state.nodes[node].tokens, state.nodes[node].max_request_bytes
            granted = "write" if tokens is None else tokens.get(token)
            if max_bytes is not None and len(body) > max_bytes:
                self._respond(413)
            elif token and granted is None:
                self._respond(401)
            elif self.headers.get("Upgrade", "").lower() == "websocket":
                self._accept_websocket()
            elif not body:
                self._respond(400)
            else:
                request = json.loads(body)
                response = {"jsonrpc": "2.0", "id": request.get("id")}
                try:
                    with da.state() as state:
                        response["result"] = _call(state, node, granted, request["method"], request.get("params") or [])
                except CallError as error:
                    response["error"] = {"code": error.code, "message": str(error)}
                    if error.code == _METHOD_NOT_FOUND:
                        self._respond(500, json.dumps(response).encode())
                        return
                self._respond(200, json.dumps(response).encode())

        def do_GET(self) -> None:
            self.do_POST()

    return Handler


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", type=Path)
    parser.add_argument("address")
    parser.add_argument("port", type=int, help="the shared node's port; the hosts' nodes use the next five")
    parser.add_argument("--shared-only", action="store_true")
    options = parser.parse_args()
    da = StandinDa(options.directory, options.address, options.port)
    # The shared node comes last, because callers wait for its port.
    for offset, node in reversed(list(enumerate(NODES[:1] if options.shared_only else NODES))):
        server = ThreadingHTTPServer((options.address, options.port + offset), _handler(da, node))
        threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 60}, daemon=True).start()
    threading.Event().wait()


if __name__ == "__main__":
    main()
