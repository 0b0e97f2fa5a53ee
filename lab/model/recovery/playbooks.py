# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What each playbook does to the simulated hosts, given the collection's decisions, in the order of its plays."""

from __future__ import annotations

import functools
import itertools
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import NamedTuple

from lab.model.recovery.controller import Command, RefusedError, Session
from lab.model.recovery.readings import height_of
from lab.model.recovery.world import ALONE, OFF, Receipt, World, settle

STATUS = Command("status")


class Stop(NamedTuple):
    """A point at which a run can be interrupted. ``is_fault``: a host goes off there too."""

    label: str
    world: World
    is_fault: bool = False


class Outcome(NamedTuple):
    """``messages``: the paragraphs that the run prints. ``stalled_by``: a step that has stopped a producing chain."""

    world: World
    error: str | None
    messages: tuple[str, ...]
    stops: tuple[Stop, ...]
    stalled_by: str | None


class _Play:
    def __init__(self, world: World, command: Command) -> None:
        self.world, self.command = world, command
        self.messages: list[str] = []
        self.stops: list[Stop] = []
        self.stalled_by: str | None = None
        self.shows_health = False

    @functools.cached_property
    def session(self) -> Session:
        return Session(self.world, self.command)

    def apply(self, label: str, world: World, *, is_downtime: bool = False) -> None:
        """Make a change, after which the run can be interrupted."""
        was_producing = self.world.is_producing
        self.world, self.shows_health = settle(world), True
        self.stops.append(Stop(f"after it {label}", self.world))
        if was_producing and not self.world.is_producing and not is_downtime:
            self.stalled_by = label
        if self.world.fork:
            raise RefusedError(self.world.fork)


def _start_stopped_members(play: _Play) -> Sequence[str]:
    recovery = play.session.decide("recover_from_outage", play.world)
    play.messages.append(recovery["sentence"])
    rejoined = play.world.change(recovery.get("rejoin", ()), mode="raft")
    play.apply("has started members", rejoined.start(recovery["start"]))
    return list(recovery["start"])


def _join(play: _Play, name: str) -> None:
    host = play.world.host(name)
    if host.mode != "raft" and not host.log:
        raise RefusedError(f"Cannot switch {name} to mode raft: it has no Raft log.")
    if host.mode != "raft" or not host.runs:
        play.apply(f"has started {name} as a member", play.world.start([name], mode="raft", lags=False))
    if not play.world.leader or not play.world.host(name).votes:
        raise RefusedError(f"{name} did not catch up with the other members.")


def _complete_cluster(play: _Play) -> None:
    chain = play.session.chain
    started = _start_stopped_members(play) if chain["starting"] and (chain["lacks_quorum"] or chain["down"]) else []
    errors = []
    for name in chain["starting"]:
        if not chain["down"] or play.world.host(name).runs or name in started:
            try:
                _join(play, name)
            except RefusedError as exc:  # each host runs this task, whatever has happened on the others
                errors.append(exc)
    if errors:
        raise errors[0]


def _repair(play: _Play) -> None:
    if play.session.chain["outage"]:
        _start_stopped_members(play)
    play.shows_health = True
    play.messages += play.session.decide("check_repair")["lines"]
    play.session.decide("check_start")
    _complete_cluster(play)


def _run_preflight(play: _Play) -> None:
    chain = play.session.chain
    play.shows_health = chain["outage"] or chain["state"] not in ("single", "unknown")
    if outdated := chain["outdated"]:
        raise RefusedError(f"{outdated['finding']} {outdated['remedy']}")
    if chain["unread"]:
        raise RefusedError(f"Preflight failed. Bring {', '.join(chain['unread'])} back.")
    if chain["state"] == "single" and not play.world.host(play.session.sequencer).runs:
        raise RefusedError(f"Preflight failed. Start the unit on {play.session.sequencer}.")


def _migrate(play: _Play) -> None:
    chain = play.session.chain
    if chain["outage"]:
        _start_stopped_members(play)
    _run_preflight(play)
    play.session.decide("check_start")
    if chain["state"] not in ("single", "regroup"):
        _complete_cluster(play)
        return
    play.apply("has synced the joiners", _clean_up(play.world, chain["joining"]).start(chain["joining"], lags=False))
    if chain["state"] == "regroup":
        _leave_cluster(play, "membership_change")
    members = play.world.start(
        play.world.names,
        mode="raft",
        cluster=chain["cluster"]["number"],
        store=play.world.tip,
        log=play.world.tip,
        lags=False,
        receipt=None,
        has_moved=False,
    )
    play.apply("has cut over", members._replace(leader=play.session.sequencer, is_vouched=False))


def _clean_up(world: World, names: Sequence[str]) -> World:
    world = world.start([name for name in names if world.host(name).mode == "raft"], mode="follower")
    return world.change(names, log=0, awaits=None, is_rebuilding=False)


def _catch_up(play: _Play, names: Sequence[str], floor: int) -> None:
    play.apply(f"has restarted {', '.join(names)} to catch up", play.world.start(names, mode="follower", lags=False))
    sources = [host.store for host in play.world.hosts if host.responds]
    if height_of(max(sources)) < floor:
        raise RefusedError(f"{', '.join(names)} did not sync.")
    play.world = play.world.change(names, store=max(sources))


def _hand_over(play: _Play, floor: int) -> None:
    world, target, is_forced = play.world, play.session.sequencer, bool(play.command.get("rollback_trust"))
    names = play.session.chain["raft_members"]
    participants = [world.host(name) for name in names]
    known = [host.store for host in participants] + [host.log for host in participants if play.session.chain["away"]]
    last = world.host(target).store if is_forced else max(known)
    served = max(host.store for host in world.hosts if host.responds or host.name in names)
    if not is_forced and (height_of(last) < floor or served < last):
        play.shows_health = True
        raise RefusedError(play.session.describe_abort("no member has the newest block"))
    promised = world.start(names, mode="follower", lags=False, awaits=target)
    if not is_forced:
        promised = promised.change(names, store=last)
    others = [host for host in world.hosts if host.name not in names]
    may_sign = len(others) >= world.quorum or any(host.mode in ALONE or host.awaits for host in others)
    if is_forced and (may_sign or last < world.tip):
        promised = promised._replace(is_vouched=True)
    receipt = Receipt(world.host(target).cluster, target)
    committed = promised.change([target], mode="single", receipt=receipt, awaits=None)
    for moment, state in (("before", promised), ("after", committed)):
        lost = settle(state.change([target], link=OFF, runs=False))
        play.stops.append(Stop(f"by the loss of {target} {moment} the commit", lost, is_fault=True))
    play.apply("has committed the rollback", committed)


def _leave_cluster(play: _Play, cause: str) -> None:
    session, chain = play.session, play.session.chain
    check = session.decide("check_rollback", play.world, cause=cause)
    session.decide("check_start")
    if chain["state"] != "single":
        if play.command.get("rollback_trust"):
            play.world = play.world.change(session.reached, maintenance=())
        # Version 1.4.0 lets only the target catch up.
        if behind := [session.sequencer] if check["behind"] is True else check["behind"]:
            _catch_up(play, behind, check["floor"])
        if chain["waiting"]:
            play.apply("has cleaned up the full nodes", _clean_up(play.world, chain["waiting"]))
        _hand_over(play, check["floor"])
    cleaned = _clean_up(play.world, session.reached)
    # The first sequencer gets its own unit back.
    first = [name for name in session.reached if name == "node-1" and cleaned.host(name).mode == "single"]
    play.apply("has cleaned up", cleaned.change(first, mode="unmanaged"))


def _rollback(play: _Play) -> None:
    _leave_cluster(play, "requested")


def _rebuild(play: _Play) -> None:
    name = play.command.get("rebuild")
    play.session.decide("check_start")
    play.shows_health = True
    play.session.decide("rebuild", play.world)
    # On a full node, the run takes the data for what an interrupted rebuild has synced.
    emptied = play.world.start([name], mode="follower", is_rebuilding=True, log=0, lags=False)
    play.apply("has moved the data aside", emptied.change([name], store=0))
    play.session.decide("check_replacement", play.world)
    play.world = play.world.change([name], is_rebuilding=False, log=play.world.tip)
    _join(play, name)


def _maintenance(play: _Play) -> None:
    name = play.command.get("maintenance")
    play.session.decide("check_start")
    play.shows_health = True
    play.session.decide("check_maintenance_stop", play.world)
    members = tuple(sorted({name, *(host.name for host in play.world.hosts if host.name in host.maintenance)}))
    play.apply(
        "has stopped the member",
        play.world.change([name], runs=False).change(play.session.reached, maintenance=members),
    )


def _halt(play: _Play) -> None:
    play.shows_health = bool(play.session.chain)
    names = play.session.decide("check_halt")["members"]
    fresh = [name for name in names if play.world.host(name).halt is None]
    play.apply("has blocked the starts", play.world.change(fresh, halt=()))
    play.apply("has stopped the members", play.world.change(names, runs=False, halt=tuple(names)), is_downtime=True)


def _resume(play: _Play) -> None:
    name, session = play.command.get("maintenance"), play.session
    play.shows_health = True
    if name in session.chain["unread"]:
        raise RefusedError(f"Bring {name} back.")
    world = play.world
    if name:
        for host in world.hosts:
            if host.name in session.reached:
                world = world.change([host.name], maintenance=tuple(each for each in host.maintenance if each != name))
    else:
        play.messages += session.decide("check_resume", world)["lines"]
        world = world.change(session.reached, halt=None)
    play.apply("has allowed the starts", world)
    if session.chain["state"] != "single" and not (name and play.world.host(name).halt is not None):
        _start_stopped_members(play)


_PLAYBOOKS: Mapping[str, Callable[[_Play], None]] = {
    "status": lambda _play: None,
    "repair": _repair,
    "migrate": _migrate,
    "rollback": _rollback,
    "rebuild": _rebuild,
    "maintenance": _maintenance,
    "halt": _halt,
    "resume": _resume,
}
MODELLED = frozenset(_PLAYBOOKS)


def read_health(world: World) -> Mapping[str, object]:
    health: Mapping[str, object] = Session(world, STATUS).decide("summarize_run", world)["health"]
    return health


@functools.cache
def list_findings(world: World) -> tuple[str, ...]:
    reasons = Session(world, STATUS).decide("summarize_run", world)["health"]["reasons"]
    return tuple(f"{reason['message']} {reason['remedy']}" for reason in reasons)


@functools.cache
def run(world: World, command: Command) -> Outcome:
    play, error = _Play(world, command), None
    try:
        _PLAYBOOKS[command.playbook](play)
    except RefusedError as exc:
        error = str(exc)
    health = list_findings(play.world) if (play.shows_health or not error) and not play.world.fork else ()
    messages = tuple(filter(None, [*play.messages, error, *health]))
    stops = tuple(stop for stop in play.stops if stop.world not in (world, play.world))
    return Outcome(play.world, error, messages, stops, play.stalled_by)


@functools.cache
def list_commands(names: tuple[str, ...], sequencer: str) -> list[Command]:
    """Return every recovery command with every value of its settings."""
    commands = [Command("repair"), Command("migrate"), *_list_rollbacks(names, sequencer)]
    commands += [Command.of(playbook, halt="chain") for playbook in ("halt", "resume")]
    for name in names:
        commands.append(Command.of("rebuild", rebuild=name))
        commands += [Command.of(playbook, maintenance=name) for playbook in ("maintenance", "resume")]
    return commands


def _list_rollbacks(names: Sequence[str], sequencer: str) -> Iterator[Command]:
    for is_forced, count, target in itertools.product((False, True), range(len(names)), names):
        for chosen in itertools.combinations([name for name in names if name != target], count):
            lost = ",".join(chosen)
            if is_forced:
                yield Command.of("rollback", rollback_trust=target, rollback_lost=lost)
            else:
                yield Command.of("rollback", rollback_to="" if target == sequencer else target, rollback_lost=lost)
