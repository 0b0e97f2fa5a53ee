# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A wallet at a full node. It asks for its pending nonce before each transfer, and never sends one twice."""

from __future__ import annotations

import contextlib
import threading
import time
import typing as t
from collections.abc import Iterator

import requests
from eth_account import Account

from lab import execution
from lab.execution.traffic import SentTransaction, sign_transfer
from lab.rpc import RpcError
from lab.settings import Host
from lab.shell import wait_for

ACCOUNTS = [Account.from_key(bytes([number]) * 32) for number in (1, 2, 3)]
_INTERVAL_S = 1.0
_TIMEOUT_S = 300


def call(at: Host | str, method: str, *params: object) -> t.Any:
    """Call the public RPC of a host, or a URL, from outside. Raise RpcError on failure."""
    url = at if isinstance(at, str) else f"http://{at.address}:{execution.ETH_PORT}"
    body: t.Any = {"jsonrpc": "2.0", "id": 1, "method": method, "params": params}
    try:
        with requests.Session() as session:
            session.trust_env = False
            reply = session.post(url, json=body, timeout=30, verify=False).json()
    except requests.RequestException as error:
        raise RpcError(f"{url}: {error}") from error
    if "error" in reply:
        raise RpcError(f"{url}: {method}: {reply['error']}")
    return reply["result"]


class Wallet:
    """Sends one transfer a second from one of ``ACCOUNTS`` while a ``with`` block runs."""

    def __init__(self, at: Host | str, account: int) -> None:
        self._at, self._account = at, ACCOUNTS[account]
        self.accepted: list[SentTransaction] = []
        self._included: set[str] = set()
        self._stops = threading.Event()
        self._thread = threading.Thread()

    def __enter__(self) -> Wallet:
        self._stops.clear()
        self._thread = threading.Thread(target=self._send_until_stopped, daemon=True)
        self._thread.start()
        return self

    def __exit__(self, *_error: object) -> None:
        self._stops.set()
        self._thread.join(_TIMEOUT_S)

    @contextlib.contextmanager
    def paused(self) -> Iterator[None]:
        """Send nothing during a ``with`` block, which begins once the last transfer is included."""
        self.__exit__()
        self.wait_for_receipt(self.accepted[-1])
        try:
            yield
        finally:
            self.__enter__()

    def wait_for_receipt(self, sent: SentTransaction) -> None:
        wait_for(
            f"the receipt of {sent}", lambda: None if self.is_included(sent) else "none", timeout=_TIMEOUT_S, interval=1
        )

    def _send_until_stopped(self) -> None:
        while not self._stops.wait(_INTERVAL_S):
            try:
                nonce = int(call(self._at, "eth_getTransactionCount", self._account.address, "pending"), 16)
                # Another amount, so that a transfer with a reused nonce cannot pass for the one that was lost.
                signed = sign_transfer(nonce, key=self._account.key.hex(), wei=len(self.accepted) + 1)
                digest = call(self._at, "eth_sendRawTransaction", signed.raw_transaction.to_0x_hex())
            except RpcError:
                continue
            self.accepted.append(SentTransaction(nonce, digest, time.time()))

    def wait_for_acceptance(self, count: int = 1) -> SentTransaction:
        """Wait until the RPC has accepted further transfers, and return the last of them."""
        wanted = len(self.accepted) + count
        wait_for("an accepted transfer", lambda: None if len(self.accepted) >= wanted else "none", timeout=_TIMEOUT_S)
        return self.accepted[wanted - 1]

    def is_included(self, sent: SentTransaction) -> bool:
        try:
            if sent.hash in self._included or call(self._at, "eth_getTransactionReceipt", sent.hash):
                self._included.add(sent.hash)
        except RpcError:
            return False
        return sent.hash in self._included

    def list_lost(self) -> list[SentTransaction]:
        """Wait until a new transfer is in a block, and return the earlier ones that are not."""
        last = self.wait_for_acceptance()
        self.wait_for_receipt(last)
        return [sent for sent in self.accepted if sent.at < last.at and not self.is_included(sent)]
