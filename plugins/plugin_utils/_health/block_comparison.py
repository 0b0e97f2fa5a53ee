# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the heights at which the hosts have different blocks, in several rounds of the module fork_info."""

from __future__ import annotations

import itertools
import typing as t
from collections.abc import Iterator, Mapping, Sequence

from ...module_utils._member.history import is_rejection
from ...module_utils._types.forks import BlockSample, DaSearch
from ...module_utils._types.mode import Mode
from ...module_utils._types.status import Status
from .._config.effective import namespace_hex
from .._run.registered import Result
from .._run.run import Run
from .._run.running_nodes import block_time_of, height_of, responding, value
from .._run.vault import Verbatim
from .in_sync import tip_before

_STEPS = 64
"""How many heights a round adds where a difference may begin."""
_WINDOW = 1000
"""How many of a silent node's last heights are checked on the DA layer."""
_MAX_ROUNDS = 9
"""As in the role. The last one asks the DA layer in any case."""


class ComparisonRound(t.TypedDict):
    """The options of the next call of fork_info. ``hosts`` is empty if there is nothing more to read."""

    hosts: Verbatim[t.Sequence[str]]
    heights: t.Sequence[int]
    searches: Verbatim[t.Sequence[DaSearch]]
    chain_id: Verbatim[str]
    namespace: Verbatim[str]


class Split(t.NamedTuple):
    """The hosts have different blocks from ``first`` to at least ``last``. ``sides``: who has the same block ``first``.

    ``is_exact``: the previous block is known to be the same. ``is_one_block``: so is the next one, if a host has it.
    """

    first: int
    last: int
    sides: Sequence[Sequence[str]]
    is_exact: bool
    is_one_block: bool


def list_breaks(status: Status) -> list[int]:
    """Return the heights of a node's blocks that are not the parent of the next one."""
    return [fork["height"] for fork in status["history"]["forks"]] if status["history"] else []


def select_stores(statuses: Mapping[str, Status]) -> dict[str, Status]:
    """Return the hosts that have a history to lose."""
    return {
        name: status
        for name, status in statuses.items()
        if status["mode"] != Mode.ABSENT and not status.get("is_rebuilding")
    }


def list_shared_breaks(stores: Mapping[str, Status]) -> set[int]:
    """Return the breaks that every responding node has."""
    breaks = [set(list_breaks(status)) for status in responding(stores).values()]
    return set.intersection(*breaks) if breaks else set()


def rejects_blocks(status: Status) -> bool:
    """Return whether a node has failed because the other hosts' blocks do not build on its own."""
    errors = f"{status['reasons'].get('start')} {status.get('last_error')}"
    return is_rejection(errors)


def find_suspect_heights(stores: Mapping[str, Status]) -> set[int] | None:
    """Return where a comparison begins. None if there is no sign of a fork, as on a healthy chain.

    A member with another history cannot follow the leader without a break. It lags, or its node exits.
    """
    running = responding(stores)
    # A member that rejects the blocks of the leader can cost it its quorum, and then no node responds.
    is_rejected = any(map(rejects_blocks, stores.values()))
    if len(stores) < 2 or not (running or is_rejected):
        return None
    heights: set[int] = set()
    for height in {height for status in running.values() for height in list_breaks(status)} - list_shared_breaks(
        stores
    ):
        heights |= {height - 1, height, height + 1}
    seen: dict[str, int] = {}
    for status in running.values():
        for key, header in status["headers"].items():
            if seen.setdefault(key, header["time_ns"]) != header["time_ns"]:
                heights.add(int(key))
        tip = tip_before(status, running, block_time_of(status.get("profile")))
        if status["crashes"] or tip.height - height_of(status) > tip.max_lag:
            heights.add(height_of(status))
    return heights - {0} if heights or is_rejected or len(running) < len(stores) else None


class Comparison:
    """``stores``: the statuses of the hosts. ``samples``: the last round, empty if there was no reason for one."""

    def __init__(self, statuses: Mapping[str, Status], samples: Mapping[str, BlockSample]) -> None:
        self.stores = select_stores(statuses)
        self.suspects = find_suspect_heights(self.stores)
        self.samples = {name: samples[name] for name in self.stores if name in samples and self.suspects is not None}
        self.asked = sorted({height for sample in self.samples.values() for height in sample["heights"]})
        self.splits = self._find_splits()

    @classmethod
    def of(cls, run: Run, statuses: Mapping[str, Status]) -> Comparison:
        return cls(statuses, run.results.parts(Result.VERIFICATION_SAMPLE, lambda each: each["sample"]))

    def is_rejecting(self, name: str) -> bool:
        """Such a node responds for a moment after each start, so either reading can miss it."""
        return rejects_blocks(self.stores[name]) or (name in self.samples and self.samples[name]["is_rejecting"])

    def time_of(self, name: str, height: int) -> int | None:
        """The Raft log of a node that rejects the leader's blocks has these blocks, and not those of its store."""
        sample = self.samples[name]
        if not sample["is_running"] and self.is_rejecting(name):
            return None
        return sample["times"].get(str(height))

    def is_same(self, one: str, other: str, height: int) -> bool | None:
        """Return whether two hosts have the same block, None if one of them lacks it."""
        times = self.time_of(one, height), self.time_of(other, height)
        hashes = [self.samples[name]["client_hashes"].get(str(height)) for name in (one, other)]
        if all(hashes) and not (self.samples[one]["is_running"] and self.samples[other]["is_running"]):
            return hashes[0] == hashes[1]
        return times[0] == times[1] if all(times) else None

    def breaks_of(self, name: str) -> list[int]:
        recorded = self.samples[name]["breaks"] if name in self.samples else ()
        return sorted({*list_breaks(self.stores[name]), *recorded})

    def list_unexplained(self) -> list[str]:
        """Return the hosts with a sign of another history, which a comparison of their blocks may not show."""
        shared, names = list_shared_breaks(self.stores), []
        for name in self.stores:
            others = [other for other in self.samples if other != name and name in self.samples]
            has_unread_break = any(
                all(self.is_same(name, other, height) is None for other in others)
                for height in set(self.breaks_of(name)) - shared
            )
            if has_unread_break or (name in self.samples and self.is_rejecting(name)):
                names.append(name)
        return names

    def search_for_split(self, split: Split) -> DaSearch:
        """If a side's block is known only from its execution client, the search is for any unknown block."""
        times = [self.time_of_side(side, split.first) for side in split.sides]
        known = sorted(filter(None, times)) if all(times) else []
        return {"subject": str(split.first), "first": split.first, "last": split.first, "times": known, "start": 0}

    def time_of_side(self, side: Sequence[str], height: int) -> int | None:
        # A stopped member's Raft log may have been overwritten with the other side's blocks.
        names = [name for name in side if self.samples[name]["is_running"] or not self.samples[name]["client_hashes"]]
        return next(filter(None, (self.time_of(name, height) for name in names)), None)

    def search_for_unexplained(self, name: str) -> DaSearch | None:
        """Look for a block that the running nodes do not have, near the end of this host's own history."""
        if name not in self.samples:
            return None
        sample = self.samples[name]
        breaks = set(self.breaks_of(name)) - list_shared_breaks(self.stores)
        last = min(breaks) if breaks else sample["stored"]
        pruned = max(status.get("pruned_height") or 0 for status in self.stores.values())
        first = max(last - _WINDOW, pruned + _STEPS if pruned else 1)
        if first > last:
            return None
        return {"subject": f"host {name}", "first": first, "last": last, "times": [], "start": sample["da_start"]}

    def plan_round(self, rounds_done: int) -> tuple[list[int], list[DaSearch]] | None:
        """Return the heights and searches of the next round: narrow down where the histories part, then ask DA."""
        if self.suspects is None or (rounds_done and not self.samples):
            return None
        heights = sorted({*self.asked, *self.suspects, *self._list_next_heights()} - {0})
        if rounds_done == 1:  # only once, because a node that keeps restarting has a new tip in every round
            heights = sorted({*heights, *self._list_common_tips()} - {0})
        if not rounds_done or (heights != self.asked and rounds_done < _MAX_ROUNDS - 1):
            return heights, []
        searches = [self.search_for_split(split) for split in self.splits if split.is_exact]
        searches += filter(None, map(self.search_for_unexplained, self.list_unexplained()))
        answered = {answer["search"]["subject"] for sample in self.samples.values() for answer in sample["da"]}
        is_done = all(search["subject"] in answered for search in searches)
        return None if is_done else (heights, searches)

    def _list_common_tips(self) -> Iterator[int]:
        """Yield the newest height that each silent node can have in common with another host."""
        for name, sample in self.samples.items():
            others = [tip for other, each in self.samples.items() if other != name for tip in each["tips"]]
            if self.stores[name]["height"] is None or self.is_rejecting(name):
                yield from (min(tip, max(others, default=0)) for tip in sample["tips"])

    def _list_next_heights(self) -> Iterator[int]:
        for sample in self.samples.values():
            for height in set(sample["breaks"]) - list_shared_breaks(self.stores):
                yield from (height - 1, height, height + 1)
        for split in self.splits:
            yield split.first + 1
            below = max((height for height in self.asked if height < split.first), default=None)
            if below is None:
                yield from range(max(split.first - _STEPS, 1), split.first)
                yield from (max(split.first - (_STEPS << power), 1) for power in range(split.first.bit_length()))
            elif below < split.first - 1:
                yield from range(split.first - 1, below, -max((split.first - below) // _STEPS, 1))

    def _find_splits(self) -> list[Split]:
        found: dict[int, Split] = {}
        for one, other in itertools.combinations(self.samples, 2):
            compared = [(height, self.is_same(one, other, height)) for height in self.asked]
            known = {height: is_same for height, is_same in compared if is_same is not None}
            for is_same, group in itertools.groupby(known, known.__getitem__):
                if is_same:
                    continue
                heights = list(group)
                first = heights[0]
                is_exact = first == 1 or first - 1 in known
                ends_here = any(self.samples[name]["stored"] == first for name in (one, other))
                is_one_block = is_exact and len(heights) == 1 and (first + 1 in known or ends_here)
                earlier = found.get(first) or Split(first, first, self._group(first), False, True)
                found[first] = earlier._replace(
                    last=max(earlier.last, heights[-1]),
                    is_exact=earlier.is_exact or is_exact,
                    is_one_block=earlier.is_one_block and is_one_block,
                )
        return sorted(found.values())

    def _group(self, height: int) -> list[list[str]]:
        sides: list[list[str]] = []
        for name in sorted(self.samples, key=lambda name: not self.samples[name]["is_running"]):
            if all(self.is_same(name, other, height) is None for other in self.samples if other != name):
                continue
            side = next((side for side in sides if any(self.is_same(name, other, height) for other in side)), None)
            if side is None:
                sides.append([name])
            else:
                side.append(name)
        return sorted(sorted(side) for side in sides)


def plan_comparison(run: Run) -> ComparisonRound:
    """Return the round after ``rounds_done``, for the statuses that the value ``source`` names."""
    sources = (Result.VERIFICATION_HEALTH, Result.VERIFICATION_STATUS, Result.ROLLBACK_STATUS)
    statuses = run.results.statuses(next(each for each in sources if each.value == run.values["source"]))
    rounds_done = int(run.values["rounds_done"])
    # Before the first round, the samples are those of an earlier stage.
    comparison = Comparison.of(run, statuses) if rounds_done else Comparison(statuses, {})
    planned = comparison.plan_round(rounds_done)
    if planned is None:
        return {"hosts": [], "heights": [], "searches": [], "chain_id": "", "namespace": ""}
    profiles = run.profiles.values()
    name = next(filter(None, (value(profile, "da.namespace") for profile in profiles)), None)
    return {
        "hosts": list(comparison.stores),
        "heights": planned[0],
        "searches": planned[1],
        "chain_id": next(filter(None, (profile["chain_id"] for profile in profiles)), ""),
        "namespace": namespace_hex(str(name)) if name else "",
    }
