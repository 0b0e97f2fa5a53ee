# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`python -m lab.model`: check every schedule of a handover, and that each unsafe rule has a counterexample."""

from __future__ import annotations

import argparse
import concurrent.futures
import multiprocessing
import sys
import time
from collections.abc import Sequence
from functools import partial
from typing import Any, NamedTuple

from lab.model import first_block, halt, leases, lost_state, next_leader, outage, raft_files, self_repair
from lab.model.handover import Handover
from lab.model.search import SearchResult, search


class Variant(NamedTuple):
    """A handover, and the faults that may occur in it."""

    to: str
    members: int = 5
    faults: int = 2
    away: int = 0
    clients: bool = False
    adversary: bool = False
    old_node: bool = False
    trusting: bool = False

    def __str__(self) -> str:
        parts = [
            f"to a {'cluster' if self.to == 'cluster' else 'single sequencer'}, {self.members} members",
            f"{self.away} of them away" * bool(self.away),
            "with execution clients" * self.clients,
            f"{self.faults or 'no'} fault{'s' * (self.faults != 1)}",
            "somebody cuts and delays every link" * self.adversary,
            "somebody starts the old sequencer at any moment" * self.old_node,
            "and whoever answers on node-1's Raft port is believed" * self.trusting,
        ]
        return ", ".join(filter(None, parts))


def variants(members: int, faults: int) -> list[Variant]:
    """Return the variants that must be safe, with the longest search first."""
    away = (members - 1) // 2
    return [
        Variant("single", members, faults),
        Variant("single", 3, faults - 1, adversary=True),
        Variant("cluster", 3, faults, adversary=True),
        Variant("cluster", 3, faults, old_node=True),
        Variant("cluster", members, faults, clients=True),
        Variant("cluster", members, faults),
        Variant("single", members, faults, away=away),
    ]


KNOWN_VIOLATIONS = [Variant(to, members=3, faults=0, adversary=True, trusting=True) for to in ("cluster", "single")]
"""A split brain that an attacker without a key could force while members trusted whoever answered."""


def examine(variant: Variant) -> tuple[SearchResult[Any], float]:
    """Search one variant, and return the result and its duration in seconds."""
    begin = time.monotonic()
    arguments = variant._asdict()
    model = Handover(arguments.pop("to"), arguments.pop("members") - 1 - variant.away, **arguments)
    return search(model.initial(), model.successors, model.violated, model.end), time.monotonic() - begin


def examine_start(condition: str, across: bool) -> tuple[SearchResult[Any], float]:
    """Search the consequences of starting stopped members, with the full rule or without one of its conditions."""
    begin = time.monotonic()
    reading = outage.LEFT_OUT[condition] if condition else outage.whole
    state = outage.across_clusters() if across else outage.in_one_cluster()
    result = search(state, partial(outage.successors, reading), outage.violated, outage.end)
    return result, time.monotonic() - begin


def report(title: object, result: SearchResult[Any], seconds: float = 0.0, *, is_safe: bool, traces: bool) -> bool:
    """Print the result of a search, and return whether it is as expected: an unsafe rule must have a counterexample."""
    is_expected = result.complete if is_safe else bool(result.broken)
    lines = [f"{'ok' if is_expected else 'FAILED'}  {title} ({result.states} states, {seconds:.0f} s)"]
    if not is_safe:
        lines.append(f"    unsafe on purpose; {'a' if result.broken else 'no'} counterexample was found")
    elif result.complete:
        lines += [f"  {number:>7}  {name}" for name, number in sorted(result.ends.items(), key=lambda item: -item[1])]
    if result.broken and (is_safe or traces):
        lines += [f"    violated: {result.broken}", *(f"      {step}" for step in result.trace)]
    print("\n".join(lines), flush=True)
    return is_expected


def main(argv: Sequence[str] | None = None) -> int:
    """Return 0 if every invariant holds in every state, and each older rule violates one."""
    parser = argparse.ArgumentParser(prog="python -m lab.model", description=__doc__)
    parser.add_argument("--members", type=int, default=5, help="cluster size, including node-1")
    parser.add_argument("--faults", type=int, default=2, help="maximum faults in one handover")
    parser.add_argument("--traces", action="store_true", help="also print the counterexamples of the unsafe rules")
    options = parser.parse_args(argv)
    check = partial(report, traces=options.traces)
    as_expected = True
    conditions = ["", "", *outage.LEFT_OUT]
    across = [False, True, *(condition in outage.ACROSS for condition in outage.LEFT_OUT)]
    # A worker of the default fork server does not import a package's __main__.
    with concurrent.futures.ProcessPoolExecutor(mp_context=multiprocessing.get_context("fork")) as pool:
        safe_variants = variants(options.members, options.faults)
        for variant, (result, seconds) in zip(
            (*safe_variants, *KNOWN_VIOLATIONS), pool.map(examine, (*safe_variants, *KNOWN_VIOLATIONS)), strict=True
        ):
            as_expected &= check(variant, result, seconds, is_safe=not variant.trusting)
        for condition, is_across, (result, seconds) in zip(
            conditions, across, pool.map(examine_start, conditions, across), strict=True
        ):
            begin = outage.across_clusters if is_across else outage.in_one_cluster
            title = f"The same without {condition}." if condition else outage.whole.__doc__
            as_expected &= check(f"{title} {begin.__doc__}", result, seconds, is_safe=not condition)
    for rule in (first_block.by_its_log, first_block.always):
        once = search(first_block.State(), partial(first_block.successors, rule), first_block.violated, first_block.end)
        as_expected &= check(rule.__doc__, once, is_safe=rule is first_block.by_its_log)
    for reading in (leases.by_its_file, leases.ignored):
        for start in (leases.after_the_cutover, leases.with_slow_settings, leases.before_slow_settings):
            timed = search(start(), partial(leases.successors, reading), leases.violated, leases.end)
            as_expected &= check(f"{reading.__doc__} {start.__doc__}", timed, is_safe=reading is leases.by_its_file)
    for guard, start_state in (
        (next_leader.guarded, next_leader.State(faults=2)),
        (next_leader.unguarded, next_leader.State(faults=2)),
        (next_leader.guarded, next_leader.with_broken_member()),
        (next_leader.giving_up, next_leader.with_broken_member()),
    ):
        after = search(start_state, partial(next_leader.successors, guard), next_leader.violated, next_leader.end)
        is_broken = any(member.is_broken for member in start_state.members)
        as_expected &= check(
            f"{guard.__doc__}{' One member is broken.' * is_broken}", after, is_safe=guard is next_leader.guarded
        )
    for reads in (raft_files.READ_ORDER, *raft_files.WRONG_ORDERS):
        read = search(raft_files.State(reads), raft_files.successors, raft_files.violated, raft_files.end)
        as_expected &= check(f"The guard reads {', then '.join(reads)}.", read, is_safe=reads == raft_files.READ_ORDER)
    for left_out in ("", *self_repair.CONDITIONS):
        turns = search(self_repair.State(left_out), self_repair.successors, self_repair.violated, self_repair.end)
        as_expected &= check(
            f"The same without {left_out}." if left_out else "Members repair themselves.", turns, is_safe=not left_out
        )
    for left_out in ("", *lost_state.RULES):
        boots = search(lost_state.State(left_out, faults=2), lost_state.successors, lost_state.violated, lost_state.end)
        title = f"The same without {left_out}." if left_out else "Members boot with lost state."
        as_expected &= check(title, boots, is_safe=not left_out)
    for first in halt.VARIANTS:
        halted = search(first, halt.successors, halt.violated, halt.end)
        title = f"The chain is halted and resumed (faults: {first.faults}, blocks: {first.max_height})."
        as_expected &= check(
            f"The same without {first.left_out}." if first.left_out else title, halted, is_safe=not first.left_out
        )
    return 0 if as_expected else 1


if __name__ == "__main__":
    sys.exit(main())
