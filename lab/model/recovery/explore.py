# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Enumerate the states that a bounded number of faults, commands and interruptions can reach."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from typing import NamedTuple

from lab.model.recovery.playbooks import run
from lab.model.recovery.properties import SAFETY, Violation, check_state, commands_of
from lab.model.recovery.world import Receipt, World, create_cluster, list_faults, list_mirrors, list_recoveries, settle

BY_OLD_VERSION = ", by version 1.3.0"


class Budget(NamedTuple):
    """What may still happen. Every command is checked in each state, and its advice followed, whatever is left."""

    faults: int = 2
    commands: int = 1
    interruptions: int = 1

    def covers(self, other: Budget) -> bool:
        return all(mine >= theirs for mine, theirs in zip(self, other, strict=True))

    def spend(self, faults: int = 0, commands: int = 0, interruptions: int = 0) -> Budget:
        return Budget(self.faults - faults, self.commands - commands, self.interruptions - interruptions)


class Finding(NamedTuple):
    trace: tuple[str, ...]
    violation: Violation


class Exploration(NamedTuple):
    states: int
    findings: list[Finding]


def list_steps(world: World, budget: Budget) -> Iterator[tuple[str, World, Budget]]:
    for label, after in list_recoveries(world):
        yield label, settle(after), budget
    for label, after in list_faults(world) if budget.faults else ():
        yield label, settle(after), budget.spend(faults=1)
    for command in commands_of(world) if budget.commands else ():
        outcome = run(world, command)
        yield str(command), outcome.world, budget.spend(commands=1)
        # That version could only roll back to the sequencer host, and did without hosts that the inventory lacked.
        is_old_command = command.playbook == "rollback" and not outcome.error
        if is_old_command and outcome.world.host(world.sequencer) in outcome.world.singles and world.leader:
            yield f"{command}{BY_OLD_VERSION}", _forget_coordinator(outcome.world), budget.spend(commands=1)
        for stop in outcome.stops if budget.interruptions else ():
            if budget.faults >= stop.is_fault:
                yield f"{command}, interrupted {stop.label}", stop.world, budget.spend(stop.is_fault, 1, 1)


def follow_trace(world: World, trace: Iterable[str], budget: Budget) -> World:
    """Return the state after these steps. Raises KeyError for one that the search would not take."""
    for label in trace:
        world, budget = {step: (after, left) for step, after, left in list_steps(world, budget)}[label]
    return world


def _forget_coordinator(world: World) -> World:
    for host in world.hosts:
        if host.receipt:
            world = world.change([host.name], receipt=Receipt(host.receipt.cluster, None))
    return world


def explore(
    size: int, budget: Budget, on_progress: Callable[[int], None] = lambda _states: None, *, is_renamed: bool = False
) -> Exploration:
    """Check every reachable state. The search is breadth-first, so short traces come first."""
    level: list[tuple[tuple[str, ...], World, Budget]] = [
        ((f"{leader} leads",), settle(create_cluster(size, leader, is_renamed=is_renamed)), budget)
        for leader in ("node-1", "node-2")
    ]
    budgets = {list_mirrors(world): [budget] for _trace, world, _left in level}
    checked: set[frozenset[World]] = set()
    findings: list[Finding] = []
    while level:
        next_level = []
        for trace, world, left in level:
            if list_mirrors(world) not in checked:
                checked.add(list_mirrors(world))
                findings += _check(trace, world)
            for label, after, rest in list_steps(world, left):
                known = budgets.setdefault(list_mirrors(after), [])
                if not after.fork and not any(other.covers(rest) for other in known):
                    known.append(rest)
                    next_level.append(((*trace, label), after, rest))
        level = next_level
        on_progress(len(checked))
    return Exploration(len(checked), findings)


def _check(trace: tuple[str, ...], world: World) -> Iterator[Finding]:
    yield from (Finding(trace, violation) for violation in check_state(world))
    for label, after in list_recoveries(world):
        if (fork := settle(after).fork) and not world.is_vouched:
            yield Finding((*trace, label), Violation(SAFETY, fork, ()))
