# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A three-member cluster with hosts that are off or have stale state, and a command that starts stopped members.

The rule that decides whether to start a member is the collection's own function. This module models what happens to a
cluster over the years: nodes stop, hosts go off, a member's data or its whole machine is restored from a snapshot, a
store copy is interrupted, the cluster is rolled back, a new one is created, and a host loses its mode link.

A block is produced by a leader together with the members that vote for it and store the block. Votes follow the logs as
in Raft: a member does not vote for a log that is older than its own, and cannot tell which cluster a log belongs to.
Every running member records the log lengths of all running members. There must never be two blocks at one height.

One unsafe start cannot be detected: that of a machine restored from a snapshot, if no other running host has a newer
record of it. The search leaves it out unless asked to include it.
"""

from __future__ import annotations

import functools
import itertools
from collections.abc import Callable, Iterator
from typing import NamedTuple

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._operations.outage import (
    Report,
    choose_members_to_start,
)

NAMES = ("node-1", "node-2", "node-3")
QUORUM = 2
ALONE = ("single", "unmanaged")
"""Modes in which a node produces blocks without a cluster."""


class Host(NamedTuple):
    """One host, and the member on it."""

    mode: str = "raft"
    cluster: int = 1
    term: int = 0
    """The term of the newest entry of its Raft log."""
    log: int = 0
    """The index of that entry."""
    height: int = 0
    """The newest block in its store."""
    runs: bool = True
    on: bool = True
    blocker: str = ""
    """A promise to stay out of the cluster, or an incomplete copy."""
    recorded: tuple[int, ...] = (0, 0, 0)
    """The length of each member's log when this host last recorded it."""
    past: tuple[int, bool, int] = (1, False, 0)
    """The newest state that it ever had: its cluster, whether it had left that cluster, and its log length."""

    @property
    def acts(self) -> bool:
        """Whether it votes."""
        return self.runs and self.mode == "raft"

    @property
    def state(self) -> tuple[int, bool, int]:
        """What ``past`` is compared with."""
        return self.cluster, self.mode != "raft" or bool(self.blocker), self.log


class State(NamedTuple):
    """The hosts, and what may still happen."""

    hosts: tuple[Host, ...] = (Host(),) * len(NAMES)
    blocks: int = 2
    """How many more blocks are produced while searching for a duplicate height."""
    faults: int = 3
    changes: int = 0
    """How often the cluster may still be rolled back and replaced by a new one."""
    newest: int = 0
    """The greatest height at which a block was published."""
    saved: Host | None = None
    """The snapshot of node-3's machine."""

    def put(self, index: int, host: Host) -> State:
        host = host._replace(past=max(host.past, host.state))
        return self._replace(hosts=(*self.hosts[:index], host, *self.hosts[index + 1 :]))


def in_one_cluster() -> State:
    """In one cluster."""
    return State()


def across_clusters() -> State:
    """Across a rollback and the next cluster."""
    return State(faults=2, changes=1)


Step = tuple[str, State]
Reading = Callable[[Report], Report]
"""How the command reads the report of a host."""


def whole(report: Report) -> Report:
    """The command starts stopped members by its full rule."""
    return report


def _without_own_record(report: Report) -> Report:
    return report._replace(recorded={**report.recorded, report.name: 0})


def _without_other_records(report: Report) -> Report:
    return report._replace(recorded={report.name: report.recorded[report.name]})


LEFT_OUT: dict[str, Reading] = {
    "the mode": lambda report: report if report.runs else report._replace(mode="raft"),
    "the number of the cluster": lambda report: report._replace(cluster=1),
    "the empty log": lambda report: report._replace(log=report.log or 1),
    "what its own host has recorded": _without_own_record,
    "what the other members have recorded": _without_other_records,
    "what has to end first": lambda report: report._replace(obstacles=()),
    "the single sequencer": lambda report: report._replace(mode="raft" if report.mode == "single" else report.mode),
    "members that run": lambda report: report._replace(log=1 << 30) if report.runs else report,
}
"""Variants of the rule in which one condition always appears to hold."""
ACROSS = ("the number of the cluster", "the single sequencer")
"""Conditions that matter only after a cluster has been rolled back."""


def successors(reading: Reading, state: State, *, every_snapshot: bool = False) -> Iterator[Step]:
    """Yield every possible next step. The label of a fault starts with "!"."""
    if state.blocks:
        yield from _blocks(state)
    yield from _command(reading, state, every_snapshot=every_snapshot)
    yield from _changes(state)
    if state.saved is None:
        yield "a snapshot of node-3's machine is taken", state._replace(saved=state.hosts[-1])
    for index, host in enumerate(state.hosts):
        if not host.on:
            yield f"{NAMES[index]}'s host is on again, its node is not", state.put(index, host._replace(on=True))
    if state.faults:
        for label, after in _faults(state):
            yield f"!{label}", after._replace(faults=state.faults - 1)


def _blocks(state: State) -> Iterator[Step]:
    """Yield the steps in which a quorum, or a single host, produces the next block."""
    hosts = state.hosts
    for holders, first in _leaders(hosts):
        after = state
        term = max(hosts[index].term for index in holders) + 1
        for index in holders:
            after = after.put(index, hosts[index]._replace(term=term, log=first.log + 1, height=first.height + 1))
        label = f"block {first.height + 1} is made, which {' and '.join(NAMES[index] for index in holders)} hold"
        yield label, _recorded(after)._replace(newest=first.height + 1, blocks=state.blocks - 1)
    for index, host in enumerate(hosts):
        if host.runs and host.mode in ALONE:
            after = state.put(index, host._replace(height=host.height + 1))
            label = f"{NAMES[index]} produces block {host.height + 1} alone"
            yield label, after._replace(newest=host.height + 1, blocks=state.blocks - 1)


@functools.cache
def _leaders(hosts: tuple[Host, ...]) -> tuple[tuple[tuple[int, ...], Host], ...]:
    """Return every quorum that may hold the next block, with the member that it can elect."""
    acting = [index for index, host in enumerate(hosts) if host.acts]
    quorums = [some for count in range(QUORUM, len(acting) + 1) for some in itertools.combinations(acting, count)]
    elected = {}
    for holders in quorums:
        newest = max((hosts[index].term, hosts[index].log) for index in holders)
        for index in holders:
            if (hosts[index].term, hosts[index].log) == newest:
                elected[holders, hosts[index].log, hosts[index].height] = hosts[index]
    return tuple((key[0], leader) for key, leader in elected.items())


def _recorded(state: State) -> State:
    """Make every running member record the log lengths of all running members."""
    lengths = [host.log if host.acts else 0 for host in state.hosts]
    for index, host in enumerate(state.hosts):
        if host.acts:
            recorded = tuple(map(max, host.recorded, lengths, strict=True))
            state = state.put(index, host._replace(recorded=recorded))
    return state


def _command(reading: Reading, state: State, *, every_snapshot: bool) -> Iterator[Step]:
    """Yield the step in which the command starts the members that its rule allows."""
    start = _started(reading, state.hosts)
    after = state
    for index, host in enumerate(state.hosts):
        if NAMES[index] in start:
            after = after.put(index, host._replace(runs=True))
    unseen = any(host.acts and _is_unseen(after, index) for index, host in enumerate(after.hosts))
    if start and (every_snapshot or not unseen):
        yield f"the command starts {' and '.join(start)}", after


@functools.cache
def _started(reading: Reading, hosts: tuple[Host, ...]) -> tuple[str, ...]:
    """Apply the collection's rule to the reports of the hosts that are on."""
    reports = [
        Report(
            name,
            host.mode,
            host.runs,
            host.cluster,
            host.log,
            dict(zip(NAMES, host.recorded, strict=True)),
            [host.blocker] if host.blocker else [],
        )
        for name, host in zip(NAMES, hosts, strict=True)
        if host.on
    ]
    return choose_members_to_start([reading(report) for report in reports], NAMES).start


def _is_unseen(state: State, index: int) -> bool:
    """Return whether a member has a stale, non-empty state that no running host can detect."""
    host = state.hosts[index]
    return (
        host.state < host.past
        and host.log > 0
        and not any(
            other.on
            and (
                other.mode == "single"
                or other.cluster > host.cluster
                or (other.cluster == host.cluster and other.recorded[index] > host.log)
            )
            for other in state.hosts
        )
    )


def _changes(state: State) -> Iterator[Step]:
    """Yield the steps of a rollback, and of the creation of a new cluster."""
    first, *others = state.hosts
    acting = [index for index, host in enumerate(state.hosts) if host.acts]
    if state.changes and first.acts and len(acting) >= QUORUM:
        # They then have the latest block, since one member of any quorum has it.
        after = state.put(0, first._replace(mode="single", height=state.newest))
        for index in acting[1:]:
            promised = state.hosts[index]._replace(runs=False, blocker="promise", height=state.newest)
            after = after.put(index, promised)
        yield (
            "all that run promise to stay out of the cluster, and node-1 produces alone",
            after._replace(changes=state.changes - 1),
        )
    for index, host in enumerate(others, 1):
        if host.blocker == "promise" and host.on and first.on and first.mode == "single":
            heard = host._replace(mode="follower", blocker="", runs=True)
            yield f"{NAMES[index]} hears of the commit", state.put(index, heard)
    joining = [index for index, host in enumerate(state.hosts) if host.on and not host.blocker]
    if first.mode == "single" and first.runs and len(joining) >= QUORUM:
        after = state
        for index in joining:
            joined = Host(cluster=first.cluster + 1, height=first.height, past=state.hosts[index].past)
            after = after.put(index, joined)
        yield f"a new cluster is made of {' and '.join(NAMES[index] for index in joining)}", after


def _faults(state: State) -> Iterator[Step]:
    """Yield the possible faults. The members are symmetric, so only node-3 gets a stale or damaged state."""
    for index, host in enumerate(state.hosts):
        if host.runs:
            yield f"the node of {NAMES[index]} stops", state.put(index, host._replace(runs=False))
        if host.on:
            yield f"{NAMES[index]}'s host goes off", state.put(index, host._replace(runs=False, on=False))
    first, *_others, last = state.hosts
    if first.mode == "raft" and first.on:
        yield "node-1 loses its mode link", state.put(0, first._replace(runs=False, mode="unmanaged"))
    if last.mode == "raft" and last.on and not last.blocker:
        half = last._replace(runs=False, height=0, blocker="half copy")
        yield "a copy of the store to node-3 is broken off", state.put(2, half)
        yield "node-3 loses its Raft log", state.put(2, last._replace(runs=False, term=0, log=0))
    if not state.saved or state.saved.mode != "raft":
        return
    restored = {"node-3's machine is restored": state.saved._replace(on=True, runs=False, past=last.past)}
    if last.mode == "raft":
        saved = state.saved
        data = last._replace(on=True, runs=False, term=saved.term, log=saved.log, height=saved.height)
        restored["node-3's data is restored"] = data
    for label, older in restored.items():
        if older.state < last.past:
            yield label, state.put(2, older)
            if not older.blocker and not any(host.acts for host in state.hosts[:2]):
                # If other members are running, such a boot can fork the chain without any command.
                yield f"{label}, and its node starts", state.put(2, older._replace(runs=True))


def violated(state: State) -> str:
    """Return the violated invariant, or an empty string."""
    heights = [leader.height for _holders, leader in _leaders(state.hosts)]
    heights += [host.height for host in state.hosts if host.runs and host.mode in ALONE]
    if any(height < state.newest for height in heights):
        return f"block {min(heights) + 1} can be made twice"
    alone = sum(1 for host in state.hosts if host.runs and host.mode in ALONE)
    return "two writers make the next block" if alone + bool(_leaders(state.hosts)) > 1 else ""


def end(_state: State) -> tuple[str, str]:
    """Return the name of a terminal state."""
    return "no more blocks are looked at", ""
