# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A client with keep-alive and without retries, and the count of its transactions in the chain.

Requests start on schedule, whether or not earlier ones have been answered, so a proxy has many to hold.
"""

from __future__ import annotations

import contextlib
import http.client
import itertools
import json
import select
import ssl
import threading
import time
import typing as t
import uuid
from collections import Counter, deque
from concurrent.futures import ThreadPoolExecutor

from web3 import Web3

from lab import chain, execution, fleet, machine, network
from lab.execution.traffic import sign_transfer
from lab.settings import Host, Settings
from lab.testkit import history

_TIMEOUT_S = 70.0
_SETTLE_S = 20.0


class Sent(t.NamedTuple):
    """``at``: when the request began. ``opened_at``: when its connection was opened. ``error`` is None if accepted."""

    transaction: bytes
    at: float
    seconds: float
    opened_at: float
    error: str | None


class Count(t.NamedTuple):
    sent: int
    errors: list[Sent]
    lost: list[Sent]
    twice: list[Sent]
    longest_s: float

    @property
    def accepted(self) -> int:
        return self.sent - len(self.errors)

    def __str__(self) -> str:
        kinds = f" {dict(Counter(each.error for each in self.errors))}" if self.errors else ""
        return (
            f"{self.sent} sent, {len(self.errors)} errors{kinds}, {len(self.lost)} lost, {len(self.twice)} included "
            f"twice, longest wait {self.longest_s:.1f} s"
        )


def client_port(lab: Settings) -> int:
    return execution.ETH_PORT if execution.is_enabled() else lab.layout.ports["app"]


class Client:
    """Sends transactions to a host from outside the cluster, until its `with` block exits.

    With ``tls_port`` it uses a front end. With ``runs_on`` it is a program on that host. ``choose_host`` is called
    before each request, and returns its target, or None to leave it out. ``padding``: bytes of call data in
    each EVM transaction, or that are appended to any other.
    """

    def __init__(
        self,
        lab: Settings,
        host: Host,
        rate: float = 20.0,
        address: str = "",
        *,
        port: int | None = None,
        choose_host: t.Callable[[], Host | None] | None = None,
        tls_port: int | None = None,
        runs_on: Host | None = None,
        keep_alive: bool = True,
        changes_state: bool = True,
        padding: int = 0,
    ) -> None:
        # testapp includes a transaction without "=", but does not execute it.
        self._prefix, self._padding = "k=" if changes_state else "", padding
        self._lab, self._host, self._rate, self._address = lab, host, rate, address or host.address
        self._tls_port, self._runs_on, self._keep_alive = tls_port, runs_on, keep_alive
        self._port, self._choose_host = port or client_port(lab), choose_host
        self._first_height = history.height(lab, host) or 1
        self._idle: deque[tuple[http.client.HTTPConnection, float]] = deque()
        self._unused: deque[bytes] = deque()
        """EVM transactions that failed. The next request takes one, or its nonce would block all later ones."""
        self._stopped, self._thread = threading.Event(), threading.Thread(target=self._run, daemon=True)
        self.sent: list[Sent] = []

    def __enter__(self) -> Client:
        with network.inside(self._runs_on.netns_path) if self._runs_on else contextlib.nullcontext():
            self._thread.start()
        return self

    def __exit__(self, *_error: object) -> None:
        self.stop()

    def request_stop(self) -> None:
        """Send no further request. `stop` also waits for the responses."""
        self._stopped.set()

    def stop(self) -> None:
        self.request_stop()
        self._thread.join(2 * _TIMEOUT_S)
        for connection, _opened_at in self._idle:
            connection.close()

    def move_to(self, host: Host) -> None:
        """Send further requests to another member, as a load balancer would."""
        self._address = host.address

    def _transactions(self) -> t.Iterator[bytes]:
        if execution.is_enabled():
            (sender,) = execution.accounts()
            nonce = int(execution.call_rpc(self._host, "eth_getTransactionCount", sender, "pending"), 16)
            signed = (sign_transfer(number, padding=self._padding) for number in itertools.count(nonce))
            return (bytes(each.raw_transaction) for each in signed)
        # One key, because the state root of ev-node's test application contains every key.
        return (f"{self._prefix}{uuid.uuid4().hex[:12]}{'x' * self._padding}".encode() for _number in itertools.count())

    def _run(self) -> None:
        due, transactions = time.monotonic(), self._transactions()
        with ThreadPoolExecutor(int(self._rate * _TIMEOUT_S)) as pool:
            while not self._stopped.wait(max(0.0, due - time.monotonic())):
                due += 1 / self._rate
                if self._choose_host:
                    if not (host := self._choose_host()):
                        continue
                    self.move_to(host)
                pool.submit(self._send, self._unused.popleft() if self._unused else next(transactions))

    def _connection(self) -> tuple[http.client.HTTPConnection, float]:
        while True:
            try:
                connection, opened_at = self._idle.pop()
            except IndexError:
                return self._new_connection(), time.time()
            poller = select.poll()
            poller.register(connection.sock, select.POLLIN)
            if not poller.poll(0) and connection.host == self._address:
                return connection, opened_at
            connection.close()  # the server has closed it, which any client library notices

    def _new_connection(self) -> http.client.HTTPConnection:
        if not self._tls_port:
            return http.client.HTTPConnection(self._address, self._port, _TIMEOUT_S)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE  # the lab's certificates are self-signed
        return http.client.HTTPSConnection(self._address, self._tls_port, timeout=_TIMEOUT_S, context=context)

    def _send(self, transaction: bytes) -> None:
        began, (connection, opened_at) = time.time(), self._connection()
        try:
            error = _submit(connection, transaction)
        except (OSError, http.client.HTTPException) as failure:
            connection.close()
            error = type(failure).__name__
        if not self._keep_alive:
            connection.close()
        if connection.sock:
            self._idle.append((connection, opened_at))
        if error and execution.is_enabled():
            self._unused.append(transaction)
        self.sent.append(Sent(transaction, began, time.time() - began, opened_at, error))

    def count(self, host: Host | None = None) -> Count:
        """Look up every transaction in a host's chain, and wait a while for those that are missing."""
        host, seen, height = host or self._host, Counter[bytes](), self._first_height
        accepted, deadline = [each for each in self.sent if not each.error], time.monotonic() + _SETTLE_S
        by_hash = {Web3.keccak(each.transaction).to_0x_hex(): each.transaction for each in self.sent}
        while True:
            is_last_try = time.monotonic() > deadline  # reading the blocks can take that long
            tip = chain.wait_for_blocks(self._lab, host, above=height)
            seen.update(
                each for number in range(height + 1, tip + 1) for each in self._read_block(host, number, by_hash)
            )
            height, lost = tip, [each for each in accepted if not seen[each.transaction]]
            if not lost or is_last_try:
                errors = [each for each in self.sent if each.error]
                twice = [each for each in self.sent if seen[each.transaction] > 1]
                return Count(len(self.sent), errors, lost, twice, max(each.seconds for each in self.sent))

    def _read_block(self, host: Host, height: int, by_hash: t.Mapping[str, bytes]) -> t.Iterable[bytes]:
        if execution.is_enabled():  # what the client has executed: it skips a transaction with a wrong nonce
            hashes = execution.call_rpc(host, "eth_getBlockByNumber", hex(height), False)["transactions"]
            return [by_hash[each] for each in hashes if each in by_hash]
        with contextlib.closing(chain.node(self._lab, host)) as node:
            return node.block(height).transactions


def follow_leader(lab: Settings) -> Client:
    """Return a client that sends ten transactions a second to the leader, which it looks up twice a second."""
    target, looked_up_at = lab.hosts[0], 0.0

    def choose_host() -> Host:
        nonlocal target, looked_up_at
        if time.monotonic() - looked_up_at >= 0.5:
            target, looked_up_at = lab.host(next(iter(history.leaders(lab)), target.name)), time.monotonic()
        return target

    return Client(lab, target, 10, choose_host=choose_host)


def send_one(lab: Settings, host: Host, transaction: bytes) -> None:
    with contextlib.closing(http.client.HTTPConnection(host.address, client_port(lab), _TIMEOUT_S)) as connection:
        error = _submit(connection, transaction)
    assert error is None, error


def _submit(connection: http.client.HTTPConnection, transaction: bytes) -> str | None:
    if not execution.is_enabled():
        connection.request("POST", "/tx", transaction)
    else:
        call = {"jsonrpc": "2.0", "id": 1, "method": "eth_sendRawTransaction", "params": [f"0x{transaction.hex()}"]}
        connection.request("POST", "/", json.dumps(call).encode(), {"Content-Type": "application/json"})
    response = connection.getresponse()
    body = response.read()
    if response.status not in (200, 202):
        return f"status {response.status}"
    error = json.loads(body).get("error") if execution.is_enabled() else None
    # The first request with this transaction arrived, and only its response was lost.
    return (
        str(error["message"]) if error and not error["message"].startswith(("already known", "nonce too low")) else None
    )


def without_first_reset(count: Count, lab: Settings) -> Count:
    """Leave out the errors on connections from before the proxy was enabled: each is reset once."""
    timer = f"etc/systemd/system/timers.target.wants/evnode-intercept-{lab.layout.unit}.timer"
    enabled_at = (machine.root(lab.hosts[0]) / timer).lstat().st_mtime
    kept = [each for each in count.errors if each.opened_at > enabled_at or each.error != "ConnectionResetError"]
    return count._replace(errors=kept)


@contextlib.contextmanager
def cut_power(lab: Settings, host: Host) -> t.Iterator[None]:
    """Turn a host off for this context. It is disconnected too, because its network namespace would still answer."""
    network.partition(lab, host, [])
    machine.power_cut(host)
    try:
        yield
    finally:
        network.heal(lab, host)
        fleet.power_on(lab, [host])
