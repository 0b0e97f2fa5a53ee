# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Track the transactions that only a draining leader's execution client has.

ev-reth gives its node at most 1.85 MiB or one block's gas per call, so a larger pool takes several scrape intervals.
"""

from __future__ import annotations

import contextlib

from .._node.execution import ExecutionClient
from .._proxy.client_peers import read_peers
from .._proxy.client_proxy import read_proxy
from .._system.errors import HaError


class Backlog:
    """The transactions that were pending when this object was created. It is empty if the pool cannot be read."""

    def __init__(self, unit: str, client_url: str) -> None:
        self._client: ExecutionClient | None = None
        self._waiting: set[str] = set()
        self._is_complete = True
        if not client_url or is_pool_shared(unit):
            return
        with contextlib.suppress(HaError):
            self._client = ExecutionClient(client_url)
            pending = self._client.list_all_pending()
            if pending is None:
                self._is_complete = False
                pending = self._client.list_next_pending()
            self._waiting = pending or set()

    @property
    def count(self) -> int:
        """How many were left at the last poll. Without the API ``txpool`` there may be more."""
        return len(self._waiting)

    def poll(self) -> bool:
        """Read the pool again, and return whether more blocks would help: some are left, and some were included."""
        if not self._client or not self._waiting:
            return False
        before = self._waiting
        try:
            if self._is_complete:
                self._waiting = before & (self._client.list_all_pending() or set())
            else:  # the rest shows up only now, and looks like new transactions from a peer
                self._waiting = self._client.list_next_pending() or set()
        except HaError:
            return False
        return bool(self._waiting and before - self._waiting)


def is_pool_shared(unit: str) -> bool:
    """Return whether this member's execution client passes its transactions on to all members."""
    proxy = read_proxy(unit)
    peers = read_peers(unit) if proxy and proxy.is_peered else None
    return bool(proxy and peers and peers.is_connected_to_all(proxy.address))
