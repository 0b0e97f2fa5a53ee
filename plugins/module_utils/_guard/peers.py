# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The guard's requests to the other members. They run in the background, so an unresponsive member delays nothing."""

from __future__ import annotations

import concurrent.futures
import time
import typing as t

from .._node.raft_probe import query_member, trigger_election

_TIMEOUT_S = 1.0


class Peers:
    def __init__(self, addresses: t.Sequence[str]) -> None:
        self._addresses = addresses
        self._pool = concurrent.futures.ThreadPoolExecutor(2 * len(addresses) or 1)
        self._requests: dict[str, concurrent.futures.Future[int]] = {}

    def poll_last_indexes(self) -> dict[str, int]:
        """Return the last Raft index of each member that has responded since the previous call, and query again."""
        indexes = {}
        for address in self._addresses:
            request = self._requests.get(address)
            if request and not request.done():
                continue
            if request and not request.exception():
                indexes[address] = request.result()
            self._requests[address] = self._pool.submit(_query_last_index, address)
        return indexes

    def request_election(self, address: str, term: int, delay_s: float) -> None:
        """Ask a member to start an election that ends ``term``, after ``delay_s`` if that is positive."""
        self._pool.submit(_request_election, address, term, delay_s)


def _query_last_index(address: str) -> int:
    return query_member(address, timeout=_TIMEOUT_S).last_index


def _request_election(address: str, term: int, delay_s: float) -> None:
    if delay_s > 0:
        time.sleep(delay_s)
        if query_member(address, timeout=_TIMEOUT_S).term != term:
            return  # the request would depose the next leader
    trigger_election(address, timeout=_TIMEOUT_S, has_log=True)
