# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Slow clients at every address, for the rule that an accepted transaction is included unless a host fails."""

from __future__ import annotations

import contextlib
import math
import time
import typing as t
from collections import Counter

from lab import chain, execution
from lab.rpc import RpcError
from lab.settings import Host, Settings
from lab.testkit import history
from lab.testkit.clients import Client, Sent

_RATE = 1.0
_SETTLE_S = 30.0
_BEFORE_FAULT_S = 10.0
"""A fault also loses what was accepted before it, and is in no block yet."""


class Stream:
    """Sends to each host's address, whether or not it is a member or on. Leaving its block checks the chain.

    It sends nothing on an EVM chain, where the clients would share one account. `Wallet` is the check for those.
    """

    def __init__(self, lab: Settings, hosts: t.Sequence[Host] = ()) -> None:
        self._lab, self._hosts = lab, list(hosts or lab.hosts)
        self._first_height = self._find_newest()[0]
        self._clients = {
            host.name: Client(lab, host, _RATE, keep_alive=False, changes_state=False)
            for host in ([] if execution.is_enabled() else self._hosts)
        }
        self._faults: list[tuple[float, float]] = []

    def __enter__(self) -> Stream:
        for client in self._clients.values():
            client.__enter__()
        return self

    def __exit__(self, error: object, *_details: object) -> None:
        self.stop()
        if error is None and self._clients:
            assert any(self.accepted(host) for host in self._hosts), "no address has accepted a transaction"
            lost = self._find_lost()
            assert not lost, f"accepted outside a declared fault, and in no block: {dict(lost)}"

    def stop(self) -> None:
        for client in self._clients.values():
            client.request_stop()
        for client in self._clients.values():
            client.stop()

    @contextlib.contextmanager
    def fault(self) -> t.Iterator[None]:
        """Excuse the transactions that are accepted in this context, and shortly before it."""
        began_at = time.time() - _BEFORE_FAULT_S
        try:
            yield
        finally:
            self._faults.append((began_at, time.time()))

    def accepted(self, host: Host) -> list[Sent]:
        return [each for each in self._clients[host.name].sent if not each.error]

    def errors(self) -> list[Sent]:
        return [each for client in self._clients.values() for each in client.sent if each.error]

    def _find_newest(self) -> tuple[int, Host]:
        heights = [(history.height(self._lab, host) or 0, host) for host in self._hosts]
        return max(heights, key=lambda each: each[0])

    def _is_excused(self, sent: Sent) -> bool:
        return any(sent.at <= end and sent.at + sent.seconds >= begin for begin, end in self._faults)

    def _find_lost(self) -> Counter[str]:
        """Return how many transactions each host has lost."""
        missing = {
            each.transaction: host.name
            for host in self._hosts
            for each in self.accepted(host)
            if not self._is_excused(each)
        }
        height, deadline = self._first_height, math.inf
        while missing and time.monotonic() < deadline:
            newest, host = self._find_newest()
            with contextlib.suppress(RpcError), contextlib.closing(chain.node(self._lab, host)) as node:
                while height < newest:
                    for transaction in node.block(height + 1).transactions:
                        missing.pop(transaction, None)
                    height += 1
            deadline = min(deadline, time.monotonic() + _SETTLE_S)
            time.sleep(0.5 if missing else 0)
        return Counter(missing.values())
