# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A stand-in for ev-reth in a lab image. It accepts reth's flags and runs geth.

A Python interpreter named ev-reth loads this file as `sitecustomize`, before it looks for a script called `node`. It
needs geth, `proxy.py` in the same directory, and the standard library.

It is enough to test how `adopt` moves such a client. For reth's behavior, set RETH_BINARY.
"""

from __future__ import annotations

import collections
import contextlib
import importlib
import os
import select
import signal
import socket
import socketserver
import subprocess
import sys
import threading
import time
from http.client import HTTPException
from http.server import ThreadingHTTPServer
from typing import Any

# `releases.py` sets these two for the release that is imitated.
_IDLE_FLAG = ""
_SAVES_POOL = True

_GETH = "/usr/bin/geth"
_ETH_PORT, _ENGINE_PORT, _P2P_PORT, _WS_PORT = 18545, 18551, 18303, 18546
"""Internal ports of geth, which only this wrapper connects to."""
_START_TIMEOUT_S = 300
_REMEMBERED_TRANSACTIONS = 1000
_accepts_transactions = threading.Event()


def flags(arguments: list[str]) -> dict[str, str]:
    """Parse flags into a dict. A flag without a value maps to an empty string."""
    found: dict[str, str] = {}
    name = ""
    for argument in arguments:
        if argument.startswith("--"):
            name, _equals, found_value = argument[2:].partition("=")
            found[name] = found_value
        elif name:
            found[name], name = argument, ""
    return found


def listen(address: str, port: int) -> socket.socket:
    """Open one of reth's ports that the lab never sends requests to."""
    return socket.create_server((address, port))


class _Relay(socketserver.BaseRequestHandler):
    """As with reth, the public ports must belong to this process, or `adopt` refuses it."""

    port = _WS_PORT

    def handle(self) -> None:
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.port), 30) as geth:
            other = {self.request: geth, geth: self.request}
            while (ready := select.select(list(other), [], [], 60)[0]) and (data := ready[0].recv(1 << 16)):
                other[ready[0]].sendall(data)


class _P2pRelay(_Relay):
    port = _P2P_PORT

    def handle(self) -> None:
        if _accepts_transactions.wait(5):
            super().handle()


def relay(address: str, port: int, handler: type[_Relay]) -> None:
    socketserver.ThreadingTCPServer.allow_reuse_address = True
    server = socketserver.ThreadingTCPServer((address, port), handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()


def admit_peers_after_a_block(eth: Any) -> None:
    """Imitate `_IDLE_FLAG`. Until its first block, geth would drop the pool that a peer offers."""
    first = eth.call("eth_blockNumber")
    with contextlib.suppress(OSError):  # geth has exited
        while eth.call("eth_blockNumber") == first:
            time.sleep(0.2)
        _accepts_transactions.set()


def restore_pool(eth: Any, path: str) -> list[str]:
    """Wait for geth, give it the saved pool, and return that pool.

    reth restores its pool before it serves requests, and geth only later.
    """
    deadline = time.monotonic() + _START_TIMEOUT_S
    while True:
        try:
            eth.call("eth_chainId")
            break
        except OSError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.05)
    with contextlib.suppress(FileNotFoundError), open(path, encoding="ascii") as file:
        saved = file.read().split()
        eth.call_each("eth_sendRawTransaction", [[raw] for raw in saved])
        os.remove(path)
        return saved
    return []


def save_pool(transactions: list[str], path: str) -> None:
    if _SAVES_POOL:
        with open(path, "w", encoding="ascii") as file:
            file.write("\n".join(transactions))


def serve(options: dict[str, str], geth: subprocess.Popen[bytes]) -> None:
    """Serve the JSON-RPC and the Engine API in threads, and save the pool at SIGTERM."""
    proxy = importlib.import_module("proxy")  # only importable inside the image
    eth, engine = proxy.Geth(_ETH_PORT), proxy.Geth(_ENGINE_PORT)
    api = proxy.Translator(eth, engine)
    translate, pool = api.handle, f"{options['datadir']}/pool"
    accepted = collections.deque(restore_pool(eth, pool), _REMEMBERED_TRANSACTIONS)
    if _IDLE_FLAG and _IDLE_FLAG in options:
        threading.Thread(target=admit_peers_after_a_block, args=(eth,), daemon=True).start()
    else:
        _accepts_transactions.set()
    # Held for good at SIGTERM, so that no transaction is accepted after the pool is saved.
    intake = threading.Lock()

    def read_pool() -> list[str]:
        """systemd signals geth together with this process, so geth may no longer return its pool, or only a part."""
        transactions = list(accepted)  # the next geth refuses those that are in a block
        with contextlib.suppress(OSError, HTTPException, proxy.RpcFault):
            transactions += translate("txpoolExt_getTxs", [], {})
        return list(dict.fromkeys(transactions))

    def stop(*_signal: object) -> None:
        try:
            if intake.acquire(timeout=5):
                save_pool(read_pool(), pool)
        finally:
            geth.terminate()

    signal.signal(signal.SIGTERM, stop)

    def handle(method: str, params: list[Any], headers: dict[str, str]) -> Any:
        if method == "eth_sendRawTransaction":
            with intake:
                transaction_hash = eth.call(method, *params)
                accepted.append(params[0])
                return transaction_hash
        if method.startswith("admin_") and "admin" not in options.get("http.api", "").split(","):
            raise proxy.RpcFault(proxy.NOT_FOUND)
        if method != "admin_nodeInfo":
            return translate(method, params, headers)
        info = eth.call(method)
        return {**info, "enode": f"{info['enode'].partition('@')[0]}@127.0.0.1:{options.get('port', '30303')}"}

    api.handle = handle
    for name, port, backend in (("http", "8545", eth), ("authrpc", "8551", engine)):
        address = options.get(f"{name}.addr", "127.0.0.1"), int(options.get(f"{name}.port", port))
        server = ThreadingHTTPServer(address, proxy.handler(api, backend))
        threading.Thread(target=server.serve_forever, daemon=True).start()


def run(options: dict[str, str]) -> int:
    """Run as an execution client until SIGTERM, and exit after geth has exited."""
    data, secret = options["datadir"], options["authrpc.jwtsecret"]
    os.stat(options["chain"])  # reth reads it at every start
    if not os.path.exists(f"{data}/geth/chaindata"):
        subprocess.run([_GETH, "--datadir", data, "init", options["chain"]], check=True)
    key, settings = options.get("p2p-secret-key", f"{data}/discovery-secret"), f"{data}/geth.toml"
    if not os.path.exists(key):
        with open(key, "w", encoding="ascii") as file:
            file.write(os.urandom(32).hex())
    peers = [enode for enode in options.get("trusted-peers", "").split(",") if enode]
    with open(settings, "w", encoding="ascii") as file:
        file.write(f"[Node.P2P]\nStaticNodes = {peers}\nTrustedNodes = {peers}\n")
        file.write(f'ListenAddr = "127.0.0.1:{_P2P_PORT}"\n')
    command = [
        *(_GETH, "--config", settings, "--datadir", data, "--networkid=7331", "--nodiscover", "--nat=none"),
        f"--nodekey={key}",
        *("--ipcdisable", "--syncmode=full", "--gcmode=archive", "--history.logs.disable", "--txpool.nolocals"),
        *("--http", f"--http.port={_ETH_PORT}", "--http.api=admin,eth,net,txpool,debug,testing"),
        *("--ws", f"--ws.port={_WS_PORT}", f"--ws.api={options.get('ws.api', 'eth,net,web3')}"),
        *(f"--authrpc.port={_ENGINE_PORT}", f"--authrpc.jwtsecret={secret}"),
    ]
    with open(f"{data}/lock", "w", encoding="ascii") as _lock, subprocess.Popen(command) as geth:
        signal.signal(signal.SIGTERM, lambda *_signal: geth.terminate())
        serve(options, geth)
        metrics, _colon, metrics_port = options.get("metrics", "127.0.0.1:9001").rpartition(":")
        open_ports = [listen(metrics, int(metrics_port))]
        if "ws" in options:
            relay(options.get("ws.addr", "127.0.0.1"), int(options.get("ws.port", "8546")), _Relay)
        relay("0.0.0.0", int(options.get("port", "30303")), _P2pRelay)
        code = geth.wait()
        del open_ports
    return code


def main(options: dict[str, str]) -> int:
    """Refuse a debug flag that the release lacks, also before --help. All other flags are accepted."""
    for name in options:
        if name.startswith("debug.") and name != _IDLE_FLAG:
            print(f"error: this release has no flag --{name}", file=sys.stderr, flush=True)
            return 2
    if "help" in options:
        print("Usage: ev-reth node [OPTIONS]", f"--{_IDLE_FLAG}" if _IDLE_FLAG else "", sep="\n", flush=True)
        return 0
    return run(options)


if sys.orig_argv[1:2] == ["node"]:
    os._exit(main(flags(sys.orig_argv[2:])))
