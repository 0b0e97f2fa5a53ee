# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A server on loopback that responds as a Celestia node does, and whose responses a test can replace."""

from __future__ import annotations

import json
import threading
import typing as t
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

TOKEN = "a-write-token"
_TAIL, _HEAD = 10, 100


class RpcFailure(t.NamedTuple):
    message: str


class FakeCelestia:
    def __init__(self) -> None:
        self.calls: list[tuple[str, list[t.Any]]] = []
        self.overrides: dict[str, object] = {}
        self.balances = {"celestia1own": 5_000_000}
        self.has_websocket = True
        self.max_request_bytes = 16 << 20
        self.largest_request_bytes = 0
        self.refuse: t.Callable[[BaseHTTPRequestHandler], object] = lambda handler: handler.send_error(413)
        node = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                self._send(101 if node.has_websocket and self.headers["Upgrade"] == "websocket" else 400)

            def do_POST(self) -> None:
                size = int(self.headers["Content-Length"])
                node.largest_request_bytes = max(size, node.largest_request_bytes)
                if size > node.max_request_bytes:
                    node.refuse(self)  # like a proxy, without reading the body
                    return
                call = json.loads(self.rfile.read(size))
                token = (self.headers["Authorization"] or "").removeprefix("Bearer ")
                if token not in (TOKEN, "read", ""):
                    self._send(401)
                    return
                result = node.respond(token, call["method"], call["params"])
                reply = {"error": {"message": result.message}} if isinstance(result, RpcFailure) else {"result": result}
                self._send(200, json.dumps(reply).encode())

            def _send(self, status: int, body: bytes = b"") -> None:
                self.send_response(status)
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, format: str, *args: object) -> None:
                """Keep the test's output clean."""

        self._server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.address = f"127.0.0.1:{self._server.server_address[1]}"
        self.url = f"http://{self.address}"

    def __enter__(self) -> FakeCelestia:
        threading.Thread(target=self._server.serve_forever, args=(0.01,), daemon=True).start()
        return self

    def __exit__(self, *_exception: object) -> None:
        self._server.shutdown()
        self._server.server_close()

    def respond(self, token: str, method: str, params: list[t.Any]) -> object:
        self.calls.append((method, params))
        if not token or (token == "read" and method == "blob.Submit"):
            return RpcFailure(f"missing permission to invoke '{method}'")
        if method in self.overrides:
            return self.overrides[method]
        if method == "header.GetByHeight":
            return _header_at(params[0])
        if method.startswith("state.Balance"):
            return {"denom": "utia", "amount": str(self.balances.get(params[0] if params else "celestia1own", 0))}
        return {
            "header.NetworkHead": _header_at(_HEAD),
            "header.Tail": _header_at(_TAIL),
            "state.AccountAddress": "celestia1own",
            "blob.Submit": RpcFailure("state: no blobs provided"),
        }[method]


def _header_at(height: int) -> object:
    if height == 0:
        return RpcFailure("height is equal to 0")
    if height < _TAIL:
        return RpcFailure(f"requested header ({height}) is below Tail ({_TAIL})")
    if height > _HEAD:
        return RpcFailure("header: given height is from the future")
    return {"header": {"chain_id": "mocha-4", "height": str(height)}}
