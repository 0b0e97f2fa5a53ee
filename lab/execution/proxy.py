# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A proxy between the real evm node and geth or plain reth, which supplies the two extensions of ev-reth.

The node passes the transactions of a block in the payload attributes, and fetches its next ones in one call. These
clients build a block from a list of transactions only with testing_buildBlockV1.

Usage: `python3 proxy.py ETH_PORT ENGINE_PORT PROXY_ETH_PORT PROXY_ENGINE_PORT [ADDRESS]`. It needs only the standard
library. With BUILD_ON_LATEST_STATE set, it also has the fault of ev-reth up to 0.5.2.
"""

from __future__ import annotations

import hashlib
import http.client
import json
import os
import re
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from itertools import accumulate
from operator import itemgetter
from typing import Any

_KNOWN_ATTRIBUTES = ("prevRandao", "suggestedFeeRecipient", "withdrawals", "parentBeaconBlockRoot")
NOT_FOUND = {"code": -32601, "message": "the method does not exist"}
_BATCH = 100
_MAX_POOL_BYTES = int(1.85 * 2**20)
_FUTURE_NONCE = re.compile(r"nonce too high: address (\w+), tx: (\d+) state: (\d+)")

Headers = dict[str, str]


class RpcFault(Exception):
    """An error object from geth, unchanged."""

    def __init__(self, error: dict[str, Any]) -> None:
        super().__init__(str(error.get("message")))
        self.error = error


class Geth:
    """One endpoint of geth on this host."""

    def __init__(self, port: int) -> None:
        self.port = port

    def raw(self, body: bytes, headers: Headers) -> tuple[int, bytes]:
        """Forward a request unchanged, and return the status and the response body."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=30)
        try:
            connection.request("POST", "/", body, {"Content-Type": "application/json", **headers})
            response = connection.getresponse()
            return response.status, response.read()
        finally:
            connection.close()

    def call(self, method: str, *params: Any, headers: Headers | None = None) -> Any:
        """Call a method. Raise RpcFault for an error."""
        body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": list(params)}).encode()
        status, response = self.raw(body, headers or {})
        if status != 200:
            raise RpcFault({"code": -32000, "message": f"{method}: status {status}"})
        parsed = json.loads(response)
        if parsed.get("error"):
            raise RpcFault(parsed["error"])
        return parsed["result"]

    def call_each(self, method: str, params: list[list[Any]]) -> list[dict[str, Any]]:
        """Call a method once for each list of parameters, in batches. Return the response objects in order."""
        calls = [{"jsonrpc": "2.0", "id": at, "method": method, "params": each} for at, each in enumerate(params)]
        batches = (json.dumps(calls[at : at + _BATCH]).encode() for at in range(0, len(calls), _BATCH))
        return sorted((each for batch in batches for each in json.loads(self.raw(batch, {})[1])), key=itemgetter("id"))


class Translator:
    """Handles the methods that geth does not support."""

    def __init__(self, eth: Geth, engine: Geth, *, builds_on_latest_state: bool = False) -> None:
        self.eth, self.engine, self._builds_on_latest_state = eth, engine, builds_on_latest_state
        self._built: dict[str, Any] = {}
        self._lock = threading.Lock()

    def handle(self, method: str, params: list[Any], headers: Headers) -> Any:
        """Return the result, or None if the request should go to geth. Raise RpcFault for an error."""
        if method == "txpoolExt_getTxs":
            return self._pool()
        if method == "evolve_getNextProposer":
            raise RpcFault(NOT_FOUND)
        if method.startswith("engine_forkchoiceUpdated") and len(params) > 1 and params[1]:
            return self._start_payload(params[0], params[1], headers)
        if method.startswith("engine_getPayload") and params[0] in self._built:
            built = self._built[params[0]]
            # Only now, because this cache outlives a restart of the client.
            return self._spoil_replacement(built) if self._builds_on_latest_state else built
        return None

    def _pool(self) -> list[str]:
        """Return pending raw transactions, by nonce for each sender. Like ev-reth, stop at a size or a block's gas."""
        pending = self.eth.call("txpool_content")["pending"].values()
        ordered = [by_nonce[nonce] for by_nonce in pending for nonce in sorted(by_nonce, key=int)]
        gas_limit = _number(self.eth.call("eth_getBlockByNumber", "latest", False)["gasLimit"]) if ordered else 0
        gas = accumulate(_number(each["gas"]) for each in ordered)
        hashes = [[each["hash"]] for each in ordered if next(gas) <= gas_limit]
        responses = self.eth.call_each("eth_getRawTransactionByHash", hashes)
        found = [each["result"] for each in responses if each.get("result") not in (None, "0x")]
        size = accumulate(len(raw) // 2 - 1 for raw in found)
        return [raw for raw in found if next(size) <= _MAX_POOL_BYTES]

    def _start_payload(self, state: dict[str, Any], attributes: dict[str, Any], headers: Headers) -> dict[str, Any]:
        """Set the parent, build the block immediately, and keep it for engine_getPayload."""
        forkchoice: dict[str, Any] = self.engine.call("engine_forkchoiceUpdatedV3", state, None, headers=headers)
        if forkchoice["payloadStatus"]["status"] != "VALID":
            return forkchoice
        parent = self.eth.call("eth_getBlockByHash", state["headBlockHash"], False)
        kept = {name: attributes[name] for name in _KNOWN_ATTRIBUTES}
        # Geth requires increasing timestamps in seconds. Every node with the same parent computes the same one.
        kept["timestamp"] = hex(max(_number(attributes["timestamp"]), _number(parent["timestamp"]) + 1))
        built = self._build(state["headBlockHash"], kept, attributes.get("transactions") or [])
        payload_id = "0x" + hashlib.sha256(built["executionPayload"]["blockHash"].encode()).hexdigest()[:16]
        with self._lock:
            self._built = {payload_id: built}
        return {**forkchoice, "payloadId": payload_id}

    def _spoil_replacement(self, built: dict[str, Any]) -> dict[str, Any]:
        """Make the client reject a block if it replaces one that has changed the state."""
        payload = built["executionPayload"]
        replaced = self.eth.call("eth_getBlockByNumber", payload["blockNumber"], False)
        if not replaced or replaced["hash"] == payload["blockHash"] or not replaced["transactions"]:
            return built
        # Not under its real hash, which the client would remember as invalid.
        return {**built, "executionPayload": {**payload, "blockHash": replaced["stateRoot"]}}

    def _build(self, parent: str, attributes: dict[str, Any], transactions: list[str]) -> dict[str, Any]:
        """Build a block with all transactions, or else with those that geth accepts, in order."""
        try:
            return dict(self.eth.call("testing_buildBlockV1", parent, attributes, transactions, None))
        except RpcFault:
            if not transactions:
                raise
        # The node often submits transactions again. Trying them one by one would take longer than a block time.
        alone = self.eth.call_each("testing_buildBlockV1", [[parent, attributes, [raw], None] for raw in transactions])
        fit: list[str] = []
        parts = [without_wrong_nonces(transactions, [str(each.get("error")) for each in alone])]
        while parts:
            part = parts.pop()
            try:
                self.eth.call("testing_buildBlockV1", parent, attributes, [*fit, *part], None)
                fit += part
            except RpcFault:
                if half := len(part) // 2:
                    parts += [part[half:], part[:half]]
        return dict(self.eth.call("testing_buildBlockV1", parent, attributes, fit, None))


def without_wrong_nonces(transactions: list[str], errors: list[str]) -> list[str]:
    """Drop used nonces and those after a gap. ``errors``: geth's error for each transaction in a block of its own."""
    kept, seen = [], set[tuple[str, int]]()
    for raw, error in zip(transactions, errors, strict=True):
        if future := _FUTURE_NONCE.search(error):
            sender, nonce, expected = future[1], int(future[2]), int(future[3])
            if nonce - 1 != expected and (sender, nonce - 1) not in seen:
                continue
            seen.add((sender, nonce))
        if "nonce too low" not in error:
            kept.append(raw)
    return kept


def _number(value: int | str) -> int:
    return value if isinstance(value, int) else int(value, 16)


def handler(translator: Translator, backend: Geth) -> type[BaseHTTPRequestHandler]:
    """Return the request handler for one port, which forwards to the geth endpoint `backend`."""

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        disable_nagle_algorithm = True  # or each response waits 40 ms for a delayed ACK of its headers

        def do_POST(self) -> None:
            body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
            token = self.headers.get("Authorization")
            headers = {"Authorization": token} if token else {}
            status, response = self._respond(body, headers)
            self.send_response(status)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(response)))
            self.end_headers()
            self.wfile.write(response)

        def _respond(self, body: bytes, headers: Headers) -> tuple[int, bytes]:
            request = json.loads(body)
            if not isinstance(request, dict):
                return backend.raw(body, headers)
            reply: dict[str, Any] = {"jsonrpc": "2.0", "id": request.get("id")}
            try:
                result = translator.handle(str(request.get("method")), request.get("params") or [], headers)
                if result is None:
                    return backend.raw(body, headers)
                reply["result"] = result
            except RpcFault as fault:
                reply["error"] = fault.error
            except (OSError, http.client.HTTPException) as error:
                reply["error"] = {"code": -32000, "message": f"the execution client does not answer: {error}"}
            return 200, json.dumps(reply).encode()

        def log_message(self, *_arguments: object) -> None:
            """Log nothing, because geth has its own log."""

    return Handler


def serve(
    eth_port: int, engine_port: int, *own_ports: int, addresses: tuple[str, str] = ("127.0.0.1", "127.0.0.1")
) -> list[ThreadingHTTPServer]:
    """Listen on two ports, and serve them in threads."""
    eth, engine = Geth(eth_port), Geth(engine_port)
    translator = Translator(eth, engine, builds_on_latest_state=bool(os.environ.get("BUILD_ON_LATEST_STATE")))
    servers = [
        ThreadingHTTPServer((address, port), handler(translator, backend))
        for address, port, backend in zip(addresses, own_ports, (eth, engine), strict=True)
    ]
    for server in servers:
        threading.Thread(target=server.serve_forever, daemon=True).start()
    return servers


if __name__ == "__main__":
    at = "".join(sys.argv[5:]) or "127.0.0.1"
    serve(*(int(word) for word in sys.argv[1:5]), addresses=(at, at))
    threading.Event().wait()
