# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a message as an operator does who pastes what it prints."""

from __future__ import annotations

import functools
import re
from collections.abc import Iterator
from typing import NamedTuple

from lab.model.recovery.controller import Command

_VALUE = r"[\w,-]*\w"
_COMMAND = re.compile(rf"ansible-playbook \S+\.yml(?: --tags (\w+))?((?: -e evnode_\w+={_VALUE})*)")
_OPTION = re.compile(rf"-e evnode_(\w+)=({_VALUE})")
_ADDED_LOST = re.compile(rf"add ({_VALUE}) to evnode_rollback_lost")
_REPEAT = re.compile(r"[Rr]un (?:the (?:same )?command |it )?again")
_CHOICE = re.compile(r"choose one of ((?:node-\d(?:, )?)+) as MEMBER")
_SENTENCE_END = re.compile(r"(?<=[\w)])\. (?=[A-Z]|node-)")
_ALTERNATIVE = re.compile(r",? or (?=pass|run|add|roll back)")
_WAITS_FOR_HOST = re.compile(
    r"[Bb]ring .*back|[Mm]ake .* reachable|Check the host and the network|once every member is back"
)
_MANUAL_STEP = re.compile(
    r"Update the inventory|[Ss]tart (?:it|the unit) on|[Ss]top (?:its|the) unit|Fix th(?:ese members|is)|Wait until|"
    r"[Tt]urn .* off|Check the node's journal|If it does not catch up|Finish th|Put a member that|"
    r"move it to evnode_sequencer|until you (?:put|have)"
)
_OPTIONAL = re.compile(r"If you want|If its data is damaged|If the cluster is electing|Once the other")
_DESTRUCTIVE = re.compile(r"[Ww]ipe its host|remove the node's home|evnode_wiped|evnode_rollback_trust|#quorum-lost")


class Printed(NamedTuple):
    """A command in a message. ``has_condition``: its sentence names something that must happen first."""

    command: Command
    has_condition: bool


class Advice(NamedTuple):
    commands: tuple[Printed, ...]
    waits_for_host: bool
    has_manual_step: bool
    destructive: str | None


@functools.cache
def read_advice(message: str, origin: Command) -> Advice:
    """``origin``: the command that has printed the message, to which a bare option or "run again" refers."""
    clauses = [clause for sentence in _SENTENCE_END.split(message) for clause in _ALTERNATIVE.split(sentence)]
    commands: list[Printed] = []
    has_step = False
    for clause in clauses:
        has_own_step = bool(_WAITS_FOR_HOST.search(clause) or _MANUAL_STEP.search(clause))
        has_condition = has_own_step or bool(_OPTIONAL.search(clause))
        for command in _find_commands(clause, origin):
            commands.append(Printed(command, has_condition))
            has_condition = True  # it follows the previous one
        if _REPEAT.search(clause):
            commands.append(Printed(origin, has_condition=has_condition or has_step or bool(commands)))
        has_step = has_step or has_own_step
    destructive = _DESTRUCTIVE.search(message)
    return Advice(
        tuple(commands),
        waits_for_host=bool(_WAITS_FOR_HOST.search(message)),
        has_manual_step=bool(_MANUAL_STEP.search(message)),
        destructive=destructive[0] if destructive else None,
    )


def _find_commands(clause: str, origin: Command) -> Iterator[Command]:
    choice = _CHOICE.search(clause)
    for found in _COMMAND.finditer(clause):
        for member in choice[1].split(", ") if choice else ["MEMBER"]:
            yield Command.of(found[1] or "migrate", **dict(_OPTION.findall(found[2].replace("MEMBER", member))))
    added = dict(_OPTION.findall(_COMMAND.sub("", clause)))
    if lost := _ADDED_LOST.search(clause):
        added["rollback_lost"] = ",".join([*origin.lost, lost[1]])
    if added:
        yield Command.of(origin.playbook, **{**dict(origin.settings), **added})
