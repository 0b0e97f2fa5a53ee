# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Send signed transactions from one account with consecutive nonces, and check their inclusion."""

from __future__ import annotations

import threading
import time
from types import TracebackType
from typing import Any, NamedTuple

from eth_account import Account

from lab import execution
from lab.errors import LabError
from lab.rpc import RpcError
from lab.settings import Host

CHAIN_ID = 7331
FEES = {"maxFeePerGas": 10_000_000_000, "maxPriorityFeePerGas": 1}
_GAS, _GAS_PER_ZERO_BYTE = 21_000, 10
_ALREADY_KNOWN = "already known"
_RECEIVER = "0x000000000000000000000000000000000000bEEF"


class SentTransaction(NamedTuple):
    """One transaction: its nonce, its hash, and when the client accepted it, in seconds since the epoch."""

    nonce: int
    hash: str
    at: float


class InclusionReport(NamedTuple):
    """The number of included transactions, the missing ones, the next nonce, and the longest time to inclusion."""

    included: int
    missing: list[SentTransaction]
    nonce: int
    slowest_s: float


def sign_transfer(
    nonce: int, *, key: str | None = None, receiver: str = _RECEIVER, wei: int = 1, padding: int = 0, gas: int = 0
) -> Any:
    """Return a signed transfer, by default from the funded account. `padding`: zero bytes of call data."""
    (funded_key,) = execution.accounts().values()
    transfer = {"to": receiver, "value": wei, "data": bytes(padding), "nonce": nonce, "chainId": CHAIN_ID, "type": 2}
    gas = gas or _GAS + _GAS_PER_ZERO_BYTE * padding
    return Account.sign_transaction({**transfer, "gas": gas, **FEES}, key or funded_key)


class Sender:
    """Sends `rate` transactions per second from the funded account to a host's client, until its `with` block exits.

    `at` is another address to send to from that host.
    """

    def __init__(self, host: Host, rate: float = 4.0, at: tuple[str, int] = ("127.0.0.1", execution.ETH_PORT)) -> None:
        self.host, self.rate, self.at = host, rate, at
        self.sent: list[SentTransaction] = []
        self.refused: list[str] = []
        (self.address,) = execution.accounts()
        self._stopped = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)

    def __enter__(self) -> Sender:
        self._thread.start()
        return self

    def __exit__(self, *_error: type[BaseException] | BaseException | TracebackType | None) -> None:
        self._stopped.set()
        self._thread.join(timeout=30)
        if self._thread.is_alive():
            raise LabError("the sender of transactions did not stop")

    def _run(self) -> None:
        nonce = int(execution.call_rpc(self.host, "eth_getTransactionCount", self.address, "pending"), 16)
        while not self._stopped.wait(1 / self.rate):
            signed = sign_transfer(nonce)
            raw = signed.raw_transaction.to_0x_hex()
            try:
                execution.call_rpc(self.host, "eth_sendRawTransaction", raw, at=self.at)
            except RpcError as error:
                # "Already known" means that an earlier attempt was accepted, but its response was lost.
                if not str(error).endswith(_ALREADY_KNOWN):
                    # Retry with the same nonce, because a gap would block all later transactions.
                    self.refused.append(str(error))
                    continue
            self.sent.append(SentTransaction(nonce, signed.hash.to_0x_hex(), time.time()))
            nonce += 1

    def check_inclusion(self, host: Host) -> InclusionReport:
        """Look up the receipts of all sent transactions on a host's own client."""
        missing: list[SentTransaction] = []
        slowest, times = 0.0, {}
        for sent in self.sent:
            receipt = execution.call_rpc(host, "eth_getTransactionReceipt", sent.hash)
            if receipt is None or receipt["status"] != "0x1":
                missing.append(sent)
                continue
            number = receipt["blockNumber"]
            if number not in times:
                times[number] = int(execution.call_rpc(host, "eth_getBlockByNumber", number, False)["timestamp"], 16)
            slowest = max(slowest, times[number] - sent.at)
        nonce = int(execution.call_rpc(host, "eth_getTransactionCount", self.address, "latest"), 16)
        return InclusionReport(len(self.sent) - len(missing), missing, nonce, slowest)
