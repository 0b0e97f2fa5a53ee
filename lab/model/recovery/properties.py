# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What has to hold in every state, for every command."""

from __future__ import annotations

import functools
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from lab.model.recovery.advice import Advice, read_advice
from lab.model.recovery.controller import Command
from lab.model.recovery.playbooks import MODELLED, STATUS, Outcome, list_commands, run
from lab.model.recovery.world import ALONE, NO_SSH, UP, World

SAFETY, AVAILABILITY, ADVICE, DESTRUCTION = "safety", "availability", "advice", "needless destruction"
MAX_COMMANDS = 4
"""Following the advice has to reach a producing chain within this many commands."""


class Violation(NamedTuple):
    """``steps``: the commands that show it, from the state in which it was found."""

    kind: str
    problem: str
    steps: tuple[Command, ...]
    message: str = ""


def commands_of(world: World) -> list[Command]:
    return list_commands(tuple(world.names), world.sequencer)


def check_state(world: World) -> Iterator[Violation]:
    for command in (STATUS, *commands_of(world)):
        outcome = run(world, command)
        yield from _check_safety(world, command, outcome)
        if not outcome.world.fork:
            yield from _check_destruction(command, outcome)
            if violation := _follow_advice(world, command):
                yield violation
    yield from _check_emergency_exit(world)


def _check_safety(world: World, command: Command, outcome: Outcome) -> Iterator[Violation]:
    after = outcome.world
    if outcome.stalled_by and not after.fork:
        yield Violation(AVAILABILITY, f"the chain stops after the run {outcome.stalled_by}", (command,))
    if not after.fork:
        return
    if not command.get("rollback_trust"):
        if not world.is_vouched:
            yield Violation(SAFETY, after.fork, (command,))
    elif len(after.singles) + bool(after.leader) > 1 and _sees_signer(world, command.lost):
        yield Violation(SAFETY, f"{after.fork}, although a host knew of the other signer", (command,))


def _sees_signer(world: World, lost: Sequence[str]) -> bool:
    """Return whether a host that a run reads is the single sequencer, gets its blocks, or reaches a leader's quorum."""
    read = [host for host in world.hosts if host.link == UP and host.name not in lost]
    if world.leader:
        return any(not host.has_moved for host in read)
    return bool(world.singles) and any(host.responds and host.store == world.tip for host in read)


def _check_emergency_exit(world: World) -> Iterator[Violation]:
    """A forced rollback stays possible whenever no other signer is known to run."""
    members = [host for host in world.hosts if host.link == UP and host.mode == "raft" and host.halt is None]
    forced = [command for command in commands_of(world) if command.get("rollback_trust")]
    if members and not world.is_producing and not any(_commits(run(world, command)) for command in forced):
        command = Command.of("rollback", rollback_trust=members[0].name)
        yield Violation(AVAILABILITY, "no forced rollback is accepted", (command,), run(world, command).error or "")


def _commits(outcome: Outcome) -> bool:
    return not outcome.error or bool(outcome.world.fork)


def _check_destruction(command: Command, outcome: Outcome) -> Iterator[Violation]:
    world = outcome.world
    # A run does not contact the hosts that the operator has named as lost.
    known = world.change([name for name in command.lost if world.host(name).link == UP], link=NO_SSH)
    for message in outcome.messages:
        advice = read_advice(message, command)
        # The refusal of a forced rollback may repeat what the operator has asked for.
        if not advice.destructive or command.get("rollback_trust"):
            continue
        if _has_gentle_way(known, MAX_COMMANDS):
            yield Violation(DESTRUCTION, f"'{advice.destructive}' although a gentler way exists", (command,), message)
        newest = max(host.store for host in world.hosts if host.link == UP)
        for printed in advice.commands:
            target = printed.command.get("rollback_trust")
            if target and world.host(target).store < newest:
                yield Violation(DESTRUCTION, "it drops blocks that a reachable host has", (command,), message)


@functools.cache
def _has_gentle_way(world: World, budget: int) -> bool:
    """Return whether the reachable hosts see the chain produce blocks, or can make it do so without force."""
    if world.fork:
        return False
    if _sees_signer(world, ()) or any(host.link == UP and host.mode in ALONE for host in world.hosts):
        return True
    gentle = (command for command in commands_of(world) if not command.get("rollback_trust"))
    reached = {run(world, command).world for command in gentle} - {world} if budget else set()
    return any(_has_gentle_way(after, budget - 1) for after in reached)


@functools.cache
def _read_output(world: World, command: Command) -> list[tuple[str, Advice]]:
    return [(message, read_advice(message, command)) for message in run(world, command).messages]


def _list_next_commands(world: World, command: Command) -> dict[Command, str]:
    """Return the commands that the output gives without a condition, each with its message."""
    found = {
        printed.command: message
        for message, advice in _read_output(world, command)
        for printed in advice.commands
        if not printed.has_condition and printed.command.playbook in MODELLED
    }
    # status only informs. It is the next step if there is no other, as the manual says.
    found.pop(STATUS, None)
    return found


def _names_what_it_waits_for(world: World, command: Command) -> bool:
    is_host_away = any(host.link != UP for host in run(world, command).world.hosts)
    return any(
        advice.has_manual_step or (advice.waits_for_host and is_host_away)
        for _message, advice in _read_output(world, command)
    )


_FOLLOWED: set[tuple[World, Command, int]] = set()


def _follow_advice(
    world: World, command: Command, path: Sequence[tuple[World, Command]] = (), outage: int = 0
) -> Violation | None:
    """Run each command that this one prints, and so on. ``outage``: the commands since the chain last produced."""
    if (world, command, outage) in _FOLLOWED:
        return None
    outcome, path = run(world, command), (*path, (world, command))
    after, steps = outcome.world, tuple(step for _world, step in path)
    if after.fork:
        return None  # checked as a matter of safety
    commands = _list_next_commands(world, command)
    if not commands and not after.is_producing and not _names_what_it_waits_for(world, command):
        if command == STATUS:
            return Violation(ADVICE, "a dead end", steps, " ".join(outcome.messages))
        commands = {STATUS: " ".join(outcome.messages)}
    for following, message in commands.items():
        result = run(after, following)
        count = 0 if after.is_producing else outage + (following != STATUS)
        if (after, following) in path:
            return Violation(ADVICE, "a circle", (*steps, following), message)
        if result.error and result.world == after:
            return Violation(ADVICE, "a printed command is refused", (*steps, following), f"{message}\n{result.error}")
        if result.world.fork and not following.get("rollback_trust") and not after.is_vouched:
            return Violation(SAFETY, "a printed command forks the chain", (*steps, following), message)
        if count > MAX_COMMANDS:
            return Violation(ADVICE, f"more than {MAX_COMMANDS} commands", (*steps, following), message)
        if violation := _follow_advice(after, following, path, count):
            return violation
    _FOLLOWED.add((world, command, outage))
    return None
