# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follow the stores, the alerts and the services during a soak test. Afterwards, the blocks would be pruned."""

from __future__ import annotations

import contextlib
import os
import re
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from lab import chain, execution, machine
from lab.errors import LabError
from lab.rpc import RpcError
from lab.settings import Host, Settings
from lab.soak.record import Gap, Record, Request, Usage
from lab.testkit.alerts import Prometheus
from lab.testkit.clients import Client
from lab.testkit.ledger import Ledger
from lab.testkit.wallet import Audit, Wallet

_INTERVAL_S = 2.0
_SERVICES = ("guard", "watch", "da", "proxy")


class Observer:
    def __init__(self, lab: Settings, record: Record, client: Client | Wallet) -> None:
        self._lab, self._record, self._client = lab, record, client
        self.ledger = Ledger(lab)
        self.prometheus: Prometheus | None = None
        self._read_up_to = dict.fromkeys(lab.hosts, 0)
        self._included: set[bytes] = set()
        self._client_pids: set[int] = set()

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        """Poll in this context, and complete the record at its end. An error in a poll is raised there."""
        stopped = threading.Event()

        def poll_until_stopped() -> None:
            while not stopped.wait(_INTERVAL_S):
                self._poll()

        with ThreadPoolExecutor(1) as pool:
            polling = pool.submit(poll_until_stopped)
            try:
                yield
            finally:
                stopped.set()
                polling.result()
                self._complete_record()

    def _poll(self) -> None:
        for host in filter(machine.is_on, self._lab.hosts):
            with contextlib.suppress(RpcError):
                self._read_blocks(host)
            with contextlib.suppress(OSError, LabError):
                self._read_usage(host)
        if isinstance(self._client, Wallet):
            self._follow_wallet(self._client)
        if prometheus := self.prometheus:
            with contextlib.suppress(TimeoutError):
                for name in prometheus.firing():
                    self._record.alerts.setdefault(name, []).append(time.time())

    def _read_blocks(self, host: Host) -> None:
        with contextlib.closing(chain.node(self._lab, host)) as node:
            head = node.height()
            # After a power loss, a store can end below what it has served.
            first = max(min(self._read_up_to[host], head), node.metadata("lst-prnd-b") + 1)
            for height in range(first, head + 1):
                block = node.block(height)
                self.ledger.add_served(host, height, block.time_ns)
                self._read_up_to[host] = height
                if not self._record.is_evm:
                    self._included.update(block.transactions)

    def _follow_wallet(self, wallet: Wallet) -> None:
        for host in filter(machine.is_on, self._lab.hosts):
            with contextlib.suppress(RpcError):
                wallet.read_chain(host)
        with contextlib.suppress(OSError, LabError):
            pids = machine.pids(wallet.host, f"{execution.UNIT}.service")
            if self._client_pids and pids and not pids & self._client_pids:
                self._record.client_restarts.append(time.time())
            self._client_pids = pids or self._client_pids

    def _read_usage(self, host: Host) -> None:
        for service in _SERVICES:
            for pid in machine.pids(host, f"evnode-{service}-{self._lab.layout.unit}.service"):
                if found := re.search(r"RssAnon:\s*(\d+)", Path(f"/proc/{pid}/status").read_text(encoding="utf-8")):
                    files = len(os.listdir(f"/proc/{pid}/fd"))
                    self._record.usage.append(
                        Usage(time.time(), f"{service} on {host.name}", pid, int(found[1]), files)
                    )

    def _complete_record(self) -> None:
        self.ledger.read_da()
        self._record.problems += self.ledger.describe_second_blocks()
        # The first block has the time of the genesis.
        self._record.block_times = [min(times) / 1e9 for _height, times in sorted(self.ledger.published.items())][1:]
        if isinstance(self._client, Wallet):
            self._record_audit(self._client.audit())
            return
        for each in self._client.sent:
            is_lost = not each.error and each.transaction not in self._included
            self._record.requests.append(Request(each.at, each.seconds, each.error, is_lost))

    def _record_audit(self, audit: Audit) -> None:
        record, lost = self._record, set(audit.lost)
        record.requests += [Request(each.at, each.seconds, each.error, each in lost) for each in audit.sent]
        record.gaps += [Gap(each.at, f"the {each.stream} ended") for each in audit.interruptions]
        for what, heights in (("a log was missed", audit.missed_logs), ("a head was missed", audit.missed_heads)):
            # The wallet may have read a block after the last poll of the stores.
            times = (min(self.ledger.published.get(height) or {time.time_ns()}) for height in heights)
            record.gaps += [Gap(time_ns / 1e9, what) for time_ns in times]
