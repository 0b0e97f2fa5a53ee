# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Simulated block stores and a DA layer, on which the rounds of a comparison run as they do on hosts."""

from __future__ import annotations

import typing as t
from collections.abc import Mapping

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health.block_comparison import Comparison
from tests.unit.plugins.plugin_utils.health.test_health import member, stopped
from tests.unit.plugins.typed_facts import complete_statuses

TIP = 520
ROUNDS = 9
REJECTS = {"crashes": 4, "last_error": "Error: invalid state detected - block references do not match local state"}


def time_of(height: int, *, is_own: bool) -> int:
    return height * 10 + is_own


class Store(t.NamedTuple):
    """``own``: the heights at which it has another block than the cluster. ``more``: parts of its status."""

    own: range = range(0)
    height: int = TIP
    is_running: bool = True
    pruned: int = 0
    has_log: bool = False
    has_client: bool = False
    more: Mapping[str, t.Any] = {}

    @property
    def breaks(self) -> list[int]:
        return [self.own[-1]] if self.own and self.own[-1] < self.height else []

    def read_status(self, name: str) -> dict[str, t.Any]:
        if not self.is_running:
            return stopped(name, **self.more)
        forks = [{"height": height, "block_hash": "a", "parent_hash": "b"} for height in self.breaks]
        history = {"lowest": 1, "highest": self.height, "forks": forks}
        return member(name, height=self.height, history=history, pruned_height=self.pruned, **self.more)

    def read_sample(self, request: Mapping[str, t.Any], da: Da) -> dict[str, t.Any]:
        held = [height for height in request["heights"] if self.pruned < height <= self.height]
        times = {str(height): time_of(height, is_own=height in self.own) for height in held}
        return {
            "heights": request["heights"],
            "is_running": self.is_running,
            "times": times if self.is_running or self.has_log else {},
            "client_hashes": {height: hex(time) for height, time in times.items()} if self.has_client else {},
            "tips": [self.height] if self.is_running or self.has_log or self.has_client else [],
            "breaks": [] if self.is_running else self.breaks,
            "stored": self.height,
            "da_start": 0,
            "is_rejecting": False,
            "da": [da.answer(search, self) for search in request["searches"]]
            if self.is_running or self.has_log
            else [],
        }


class Da(t.NamedTuple):
    """``first``: the heights at which it got another block before the cluster's. ``height``: the cluster's last."""

    first: range = range(0)
    height: int = 10**9
    error: str | None = None
    is_gone: bool = False

    def answer(self, search: Mapping[str, t.Any], store: Store) -> dict[str, t.Any]:
        answer = {"search": search, "header": None, "error": self.error, "is_gone": self.is_gone}
        heights = range(0) if self.error else range(search["first"], search["last"] + 1)
        headers = [(height, True, 50) for height in heights if height in self.first]
        headers += [(height, False, 90) for height in heights if height <= self.height]
        own_height = 0
        for height, is_own, da_height in headers:
            time_ns = time_of(height, is_own=is_own)
            is_known = is_own == (height in store.own)
            if not search["times"] and not is_known and height <= own_height:
                break
            own_height = max(own_height, height if is_known else 0)
            if time_ns in search["times"] if search["times"] else not is_known:
                return {**answer, "header": {"height": height, "time_ns": time_ns, "da_height": da_height}}
            if not search["times"] and height == search["last"]:
                break
        return answer


def compare(stores: Mapping[str, Store], da: Da) -> tuple[dict[str, t.Any], dict[str, t.Any], int]:
    """Return the result of node_status_info and the last one of fork_info on each host, and the number of rounds."""
    results = {name: store.read_status(name) for name, store in stores.items()}
    statuses: t.Any = complete_statuses({name: result["status"] for name, result in results.items()})
    samples: dict[str, t.Any] = {}
    for count in range(ROUNDS + 1):
        planned = Comparison(statuses, samples).plan_round(count)
        if planned is None:
            return results, {name: {"sample": sample} for name, sample in samples.items()}, count
        request = {"heights": planned[0], "searches": planned[1]}
        samples = {name: store.read_sample(request, da) for name, store in stores.items()}
    raise AssertionError("the comparison needs more rounds than the role has")
