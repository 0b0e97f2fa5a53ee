# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect every block that the members store, log or publish, and find the heights that have two.

It does not use the nodes' journals, which a real power loss truncates, or the collection's own checks.
"""

from __future__ import annotations

import contextlib
import os
from collections import defaultdict
from collections.abc import Iterable
from pathlib import Path

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import raft_store
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.trusted_path import TrustedPath
from lab import chain, machine
from lab.celestia import blobs
from lab.da_client import DaClient
from lab.rpc import RpcError
from lab.settings import Host, Settings


def raft_log(lab: Settings, host: Host) -> TrustedPath:
    """Return the path of a running host's Raft log, as seen from the lab machine."""
    return TrustedPath(str(next(Path(machine.root(host), lab.layout.home.lstrip("/")).rglob(raft_store.LOG))))


def logged_height(log: TrustedPath) -> int:
    """Return the newest block in a Raft log, or 0 if the node is writing too fast."""
    try:
        return raft_store.read_tail(log).height
    except raft_store.RaftStoreError:
        return 0


class Ledger:
    """The blocks that were seen so far. A block is identified by its timestamp."""

    def __init__(self, lab: Settings) -> None:
        self._lab = lab
        self.published: dict[int, set[int]] = defaultdict(set)
        """The blocks that a node has served, or that the DA layer has."""
        self._repeated: set[str] = set()
        self._sources: set[str] = set()
        self._da_height = 0

    def add_served(self, host: Host, height: int, time_ns: int) -> None:
        self.published[height].add(time_ns)
        self._sources.add(host.name)

    def read_stores(self, hosts: Iterable[Host], first: int) -> None:
        """Record the blocks from `first` on, of each node that responds."""
        for host in hosts:
            with contextlib.closing(chain.node(self._lab, host)) as node, contextlib.suppress(RpcError):
                for height in range(max(first, 1), node.height() + 1):
                    self.add_served(host, height, node.block(height).time_ns)

    def read_logs(self, hosts: Iterable[Host]) -> None:
        """Record the heights that one Raft log has twice. Two logs may differ in a block that was never committed."""
        for host in hosts:
            # A host has no log after a rollback.
            with contextlib.suppress(raft_store.RaftStoreError, StopIteration):
                times: dict[int, int] = {}
                for height, time_ns in raft_store.blocks(raft_log(self._lab, host)):
                    self._sources.add(host.name)
                    if times.setdefault(height, time_ns) != time_ns:
                        self._repeated.add(f"the Raft log of {host.name} has two blocks at height {height}")

    def read_da(self) -> None:
        """Record the headers on the DA layer. The stand-in node publishes none."""
        if not os.environ.get("EVNODE_BINARY"):
            return
        da = DaClient(chain.da_address(self._lab))
        head = da.call("header.LocalHead")
        da_height = int(head.get("height") or head["header"]["height"])
        namespace = str(self._lab.layout.settings["da.namespace"])
        for height, time_ns in blobs.read_header_times(da, namespace, range(self._da_height + 1, da_height + 1)):
            self.published[height].add(time_ns)
            self._sources.add("the DA layer")
        self._da_height = da_height

    def find_second_blocks(self, first: int = 1) -> list[str]:
        """Read all sources on the running hosts, and describe up to five heights that have two blocks."""
        hosts = [host for host in self._lab.hosts if machine.is_on(host)]
        self._sources.clear()
        self.read_stores(hosts, first)
        self.read_logs(hosts)
        self.read_da()
        return self.describe_second_blocks()

    def describe_second_blocks(self) -> list[str]:
        """Describe up to five heights that have two blocks in what was read so far, or the lack of evidence."""
        twice = [
            f"two blocks were published at height {height}"
            for height, times in self.published.items()
            if len(times) > 1
        ]
        problems = [*twice, *sorted(self._repeated)][:5]
        if not problems and len(self._sources) < 2:
            return [f"blocks were read from {', '.join(self._sources) or 'no host'}; a fork check needs two sources"]
        return problems
