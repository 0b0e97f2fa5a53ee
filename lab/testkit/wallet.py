# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A user of an EVM chain who knows one member's address, and stays there whatever happens to that member.

Like a wallet, it asks for its pending nonce before each transaction, and never sends one twice. Like an indexer, it
keeps a log filter and a newHeads subscription. It replaces either if it ends, but does not fetch what it has missed.
"""

from __future__ import annotations

import contextlib
import json
import os
import ssl
import threading
import time
import typing as t
import warnings
from collections import Counter
from itertools import pairwise
from urllib.parse import urlsplit

import requests
from eth_account import Account
from urllib3.exceptions import InsecureRequestWarning
from web3 import HTTPProvider, Web3
from web3.exceptions import Web3Exception, Web3RPCError
from websockets.exceptions import WebSocketException
from websockets.sync.client import ClientConnection, connect

from lab import execution
from lab.execution.traffic import CHAIN_ID, FEES
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import history

FILTER, SUBSCRIPTION = "filter", "subscription"
_TIMEOUT_S = 40.0  # longer than a proxy holds a request
_POLL_INTERVAL_S = 0.5
_PROGRESS_TIMEOUT_S = 240.0
_SETTLE_BLOCKS = 20
_MAX_BLOCKS_PER_QUERY = 1000
_GAS = 100_000
_REQUEST_ERRORS = (requests.RequestException, Web3Exception)


class Transaction(t.NamedTuple):
    """`at`, `seconds`: from the request for the nonce to the last response. `error` is None if it was accepted."""

    at: float
    seconds: float
    error: str | None
    nonce: int | None = None
    hash: str | None = None


class Interruption(t.NamedTuple):
    """The end of the FILTER or of the SUBSCRIPTION."""

    at: float
    stream: str


class Audit(t.NamedTuple):
    """`missed_logs`, `missed_heads`: the heights of the blocks that the filter and the subscription have left out."""

    sent: list[Transaction]
    lost: list[Transaction]
    missed_logs: list[int]
    missed_heads: list[int]
    interruptions: list[Interruption]

    def __str__(self) -> str:
        errors = Counter(each.error for each in self.sent if each.error)
        return (
            f"{len(self.sent)} sent, {errors.total()} errors {dict(errors)}, {len(self.lost)} lost, "
            f"longest wait {max(each.seconds for each in self.sent):.1f} s; {len(self.missed_logs)} logs and "
            f"{len(self.missed_heads)} heads missed, interruptions {[each.stream for each in self.interruptions]}"
        )


def list_unexplained_losses(audit: Audit) -> list[Transaction]:
    """Leave out a transaction that had not reached the next leader yet when the wallet asked that one for a nonce."""
    accepted = [each for each in audit.sent if not each.error]
    replaced = [earlier for earlier, later in pairwise(accepted) if earlier.nonce == later.nonce]
    return [each for each in audit.lost if each not in replaced]


class Wallet:
    """Sends up to `rate` transactions a second, one at a time, until its `with` block exits.

    With `tls_port`, it uses the host's front end for both HTTP and WebSockets. `poll_s` is the filter's interval.
    """

    def __init__(
        self,
        lab: Settings,
        host: Host,
        rate: float = 2.0,
        *,
        tls_port: int | None = None,
        poll_s: float = _POLL_INTERVAL_S,
    ) -> None:
        self.host, self._lab, self._interval_s, self._poll_s = host, lab, 1 / rate, poll_s
        self._http_url = f"http://{host.address}:{execution.ETH_PORT}"
        self._ws_url = f"ws://{host.address}:{execution.WS_PORT}"
        if tls_port:
            self._http_url, self._ws_url = f"https://{host.address}:{tls_port}", f"wss://{host.address}:{tls_port}"
            warnings.filterwarnings("ignore", category=InsecureRequestWarning)
        (key,) = execution.accounts().values()
        self._account, self._topic = Account.from_key(key), Web3.to_hex(os.urandom(32))
        self._first_height = self._read_up_to = history.height(lab, host) or 0
        self.sent: list[Transaction] = []
        self.interruptions: list[Interruption] = []
        # Heights by transaction hash: what the filter has delivered, and what the chain has.
        self._delivered: dict[str, int] = {}
        self._included: dict[str, int] = {}
        self._heads: list[int] = []
        self._stops_sending, self._stops = threading.Event(), threading.Event()
        self._sender = threading.Thread(target=self._send_until_stopped, daemon=True)
        self._listeners = [threading.Thread(target=each, daemon=True) for each in (self._poll_filter, self._subscribe)]

    def __enter__(self) -> Wallet:
        for thread in (*self._listeners, self._sender):
            thread.start()
        return self

    def __exit__(self, *_error: object) -> None:
        self._stops.set()
        self.stop_sending()
        for thread in self._listeners:
            thread.join(2 * _TIMEOUT_S)

    def stop_sending(self) -> None:
        self._stops_sending.set()
        self._sender.join(3 * _TIMEOUT_S)

    def wait_for_delivery(self) -> int:
        """Wait until both streams report the block of a transaction that is sent from now on. Return its height."""
        now, height = time.time(), 0

        def describe_wait() -> str | None:
            nonlocal height
            recent = [each for each in self.sent if each.at > now]
            heights = [self._delivered[each.hash] for each in recent if each.hash in self._delivered]
            height = next((each for each in heights if each in self._heads), 0)
            if height:
                return None
            return f"last transaction {self.sent[-1:]}, logs of {heights[-1:]}, head {self._heads[-1:]}"

        wait_for("a new transaction with its log and its head", describe_wait, timeout=_PROGRESS_TIMEOUT_S)
        return height

    def read_chain(self, host: Host) -> None:
        """Record this wallet's transactions in the new blocks that a host's node and execution client both have."""
        last = min(history.height(self._lab, host) or 0, execution.head(host)[0])
        while self._read_up_to < last:
            end = min(last, self._read_up_to + _MAX_BLOCKS_PER_QUERY)
            query = {"fromBlock": hex(self._read_up_to + 1), "toBlock": hex(end), "topics": [self._topic]}
            for log in execution.call_rpc(host, "eth_getLogs", query):
                self._included[log["transactionHash"]] = int(log["blockNumber"], 16)
            self._read_up_to = end

    def audit(self, first: int | None = None, last: int | None = None) -> Audit:
        """Compare with what `read_chain` has found. The streams count from their first delivery, unless `first` is set.

        They count up to `last`, or else up to the last transaction in the chain.
        """
        first = first or max(min(self._delivered.values(), default=0), min(self._heads, default=0), self._first_height)
        heights = range(first, (last or max(self._included.values(), default=0)) + 1)
        undelivered = [height for key, height in self._included.items() if key not in self._delivered]
        return Audit(
            sent=list(self.sent),
            lost=[each for each in self.sent if not each.error and each.hash not in self._included],
            missed_logs=[height for height in undelivered if height in heights],
            missed_heads=sorted({*heights} - {*self._heads}),
            interruptions=list(self.interruptions),
        )

    def finish(self, host: Host, first: int | None = None) -> Audit:
        """Check that the member serves the wallet, stop sending, and give the last transactions some blocks."""
        last = self.wait_for_delivery()
        self.stop_sending()
        tip = history.height(self._lab, host) or last
        for height in range(tip + 1, tip + _SETTLE_BLOCKS):
            history.wait_for_height(self._lab, height, [host])
            self.read_chain(host)
            # The others have used their nonce, or lost it.
            newest = next(each for each in reversed(self.sent) if not each.error)
            if newest.hash in self._included:
                break
        return self.audit(first, last)

    @contextlib.contextmanager
    def _connect(self) -> t.Iterator[Web3]:
        """Without retries, which would hide failed requests."""
        with requests.Session() as session:
            session.trust_env, session.verify = False, False  # the lab's certificates are self-signed
            provider = HTTPProvider(
                self._http_url, {"timeout": _TIMEOUT_S}, session, exception_retry_configuration=None
            )
            yield Web3(provider, middleware=[])

    def _send_until_stopped(self) -> None:
        with self._connect() as web3:
            while not self._stops_sending.wait(self._interval_s):
                self.sent.append(self._send(web3))

    def _send(self, web3: Web3) -> Transaction:
        began_at = time.time()
        try:
            nonce = web3.eth.get_transaction_count(self._account.address, "pending")
            signed = self._account.sign_transaction(self._build_transaction(nonce))
            web3.eth.send_raw_transaction(signed.raw_transaction)
        except _REQUEST_ERRORS as error:
            return Transaction(began_at, time.time() - began_at, _describe_error(error))
        return Transaction(began_at, time.time() - began_at, None, nonce, signed.hash.to_0x_hex())

    def _build_transaction(self, nonce: int) -> dict[str, t.Any]:
        """Return a contract creation that only emits a log. Its unused bytes make two with the same nonce differ."""
        code = f"0x7f{self._topic[2:]}5f5fa100{os.urandom(8).hex()}"  # PUSH32 topic, PUSH0, PUSH0, LOG1, STOP
        return {"data": code, "gas": _GAS, "nonce": nonce, "chainId": CHAIN_ID, **FEES}

    def _poll_filter(self) -> None:
        with self._connect() as web3:
            while not self._stops.wait(_POLL_INTERVAL_S):
                with contextlib.suppress(*_REQUEST_ERRORS):
                    self._follow_filter(web3.eth.filter({"topics": [self._topic]}))

    def _follow_filter(self, log_filter: t.Any) -> None:
        """Poll until the execution client no longer knows the filter. Any other error leaves it intact."""
        while not self._stops.wait(self._poll_s):
            try:
                logs = log_filter.get_new_entries()
            except _REQUEST_ERRORS as error:
                if "filter not found" in str(error):
                    self.interruptions.append(Interruption(time.time(), FILTER))
                    return
                continue
            self._delivered.update({log["transactionHash"].to_0x_hex(): log["blockNumber"] for log in logs})

    def _subscribe(self) -> None:
        tls = None
        if urlsplit(self._ws_url).scheme == "wss":
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
        while not self._stops.is_set():
            with (
                contextlib.suppress(OSError, WebSocketException),
                connect(self._ws_url, ssl=tls, proxy=None, open_timeout=_TIMEOUT_S, ping_timeout=_TIMEOUT_S) as socket,
            ):
                socket.send(json.dumps({"jsonrpc": "2.0", "id": 1, "method": "eth_subscribe", "params": ["newHeads"]}))
                if "result" in json.loads(socket.recv(_TIMEOUT_S)):
                    self._follow_heads(socket)
            self._stops.wait(_POLL_INTERVAL_S)

    def _follow_heads(self, socket: ClientConnection) -> None:
        while not self._stops.is_set():
            try:
                message = socket.recv(_POLL_INTERVAL_S)
            except TimeoutError:
                continue
            except WebSocketException:
                self.interruptions.append(Interruption(time.time(), SUBSCRIPTION))
                return
            self._heads.append(int(json.loads(message)["params"]["result"]["number"], 16))


def _describe_error(error: Exception) -> str:
    if isinstance(error, requests.HTTPError) and error.response is not None:
        return f"status {error.response.status_code}"
    if isinstance(error, Web3RPCError) and error.rpc_response:
        return str(error.rpc_response["error"]["message"])
    return type(error).__name__
