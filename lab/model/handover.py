# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A model of a handover: the collection's two state machines, with hosts, disks, links, faults and an adversary.

The state machines are imported, not reimplemented. This module models their environment at its most hostile:

* a message arrives at any later time, in any order with events elsewhere, or never if its connection closes first;
* a process is killed, a host loses power or is lost for good, the network is partitioned, or a disk write or a stop
  fails, between any two steps;
* a timeout expires, a host boots and a partition heals when nothing else can happen, in any order. A timeout that
  expires earlier (a host was paused, a link was slow) counts as a fault;
* in a rollback, any one host may be the only one with the last block. Another host is certain to get that block only if
  it asks again while a node that has it is running. Otherwise it may get it, from the DA layer for example, or never.

Participants are symmetric, so worlds that differ only by a permutation of them are merged. Asking one of them for the
last block before the others adds no worlds: it is equivalent to a delay of the messages to the others.
"""

from __future__ import annotations

import dataclasses
import functools
from collections.abc import Callable, Collection, Iterable, Iterator
from typing import NamedTuple, cast

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover import coordinator, participant
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover.protocol import (
    CLUSTER,
    Ack,
    Begin,
    Commit,
    Committed,
    Connected,
    Done,
    Due,
    Event,
    Failed,
    Finish,
    Freeze,
    Frozen,
    Head,
    Lost,
    Nack,
    Pause,
    Paused,
    Plan,
    Reach,
    Reached,
    Report,
    Return,
    Returned,
    Send,
    SendReport,
    Start,
    Started,
    Timer,
    Told,
)

N, HASH, CLIENT = 10, "H", "E"
ALTERED = ("X", "Y", "Z")
"""Hashes of a block N that differs from the chain's. No two stores are altered in the same way."""
HEARS = {
    "Report": "where a member is",
    "Ack": "that a member holds the last block",
    "Nack": "that a member cannot take part",
    "Done": "that a member knows the end",
    "pause": "that it is to leave the cluster",
    "reach": "which block is the last",
    "commit": "of the commit",
    "abort": "that it is called off",
}
FETCHES = "fetches the last block"
UNDECIDED = (coordinator.PAUSING, coordinator.AGREE, coordinator.COMMITTING)


class Leader(NamedTuple):
    """Node-1: the coordinator's host."""

    mode: str
    """single, follower or raft: the mode in which its node starts, according to the symlink on its disk."""
    node: str
    """The mode in which its node is running. Empty if it is stopped."""
    machine: coordinator.State = coordinator.State()
    """Without the peers, which are stored with each participant."""
    timers: frozenset[str] = frozenset()
    doing: str = ""
    host: str = "runs"
    """runs, over (every host knows the outcome), off, or lost for good."""
    ended: bool = False
    cut: bool = False
    disk: str = ""
    """The mode that a power cut would leave on disk, if that differs."""
    ahead: bool = False
    """Whether it knows of block N + 1, which the cluster produced while members were leaving it."""
    old: bool = False
    """Whether an old node with the key is running there, started manually outside the unit."""


class Member(NamedTuple):
    """A participant's host, its connection, and what the coordinator knows about it."""

    mode: str
    node: str
    peer: coordinator.Peer = coordinator.Peer("")
    machine: participant.State = participant.State()
    timers: frozenset[str] = frozenset()
    doing: tuple[str, ...] = ()
    host: str = "runs"
    record: str = "open"
    """open, or promised: it has block N, and a member of an old cluster has recorded that it will stay out of it."""
    disk: str = ""
    """The record that a power cut would leave on disk, if that differs."""
    other: str = ""
    """The hash of its block N, if that differs from the chain's."""
    ahead: bool = False
    link: str = ""
    """empty, up, or broken (until both sides have noticed)."""
    near_lost: bool = False
    """For a broken link: whether this side has noticed."""
    far_lost: bool = False
    """For a broken link: whether node-1 has noticed."""
    inbound: tuple[Told, ...] = ()
    outbound: tuple[Event, ...] = ()
    cut: bool = False


class Fault(NamedTuple):
    """A fault that can hit node-1."""

    cost: int
    label: str
    after: int
    """Node-1's number after the fault."""
    change: Callable[[int], int]
    """The effect on each participant."""
    events: tuple[Event, ...] = ()
    """The events that node-1's state machine then receives."""


World = tuple[int, tuple[int, ...], int]
"""The numbers of node-1 and of the participants in ascending order, and the number of faults left."""
Step = tuple[str, World]
Changed = tuple[str, int, tuple[int, ...]]
"""The label of a step, and the numbers after it."""


class Interner[Value]:
    """Assigns a number to each distinct value, so that worlds can be stored and compared as a few numbers."""

    def __init__(self) -> None:
        self.values: list[Value] = []
        self._numbers: dict[Value, int] = {}

    def __getitem__(self, number: int) -> Value:
        return self.values[number]

    def of(self, value: Value) -> int:
        """Return the number of a value, assigning a new one if necessary."""
        number = self._numbers.setdefault(value, len(self.values))
        if number == len(self.values):
            self.values.append(value)
        return number


class Handover:
    """A handover to a cluster or to a single sequencer, with a given number of participants and faults.

    ``away``: members of the old cluster that do not take part, and still vote. ``adversary``: an attacker cuts and
    delays every link without limit, which then does not count as a fault. ``old_node``: an operator starts the old
    sequencer manually, with its key, whenever its store is unlocked and can be found.

    The other options each remove one safeguard, for tests that expect the protocol to fail. ``trusting``: a member that
    has lost node-1 starts in Raft mode once anything answers on node-1's Raft port. ``logs``: blocks that a member has
    only in its Raft log count. ``old_node_checks``: when node-1 kills old nodes that have the store open: after its
    rename, and again after a restart that may have preceded that check. ``unsynced``: a restart does not fsync the
    state it resumes from, which is the ``commit`` or a ``promise``. ``asks_again``: a host restarts a node that
    lacks the last block, because a node asks its peers only when it starts.

    ``lead`` and ``take_part`` are the collection's state machines. For ``shortcuts``, see ``successors``.
    """

    def __init__(
        self,
        to: str,
        participants: int = 4,
        faults: int = 2,
        *,
        away: int = 0,
        clients: bool = False,
        adversary: bool = False,
        old_node: bool = False,
        trusting: bool = False,
        logs: bool = True,
        old_node_checks: Collection[str] = ("rename", "restart"),
        unsynced: str = "",
        asks_again: bool = True,
        shortcuts: bool = True,
        lead: Callable[[Plan, coordinator.State, Event], coordinator.Result] = coordinator.step,
        take_part: Callable[[Plan, participant.State, Event], participant.Result] = participant.step,
    ) -> None:
        self.names = tuple(f"p{number}" for number in range(participants))
        self.plan = Plan("s", "s", self.names, to=to, clients=clients)
        self.away, self.faults, self.wire = away, faults, 0 if adversary else 1
        self.trusting, self.logs, self.unsynced, self.shortcuts = trusting, logs or not away, unsynced, shortcuts
        self.old_node, self.old_node_checks = old_node and to == CLUSTER, old_node_checks
        self.asks_again = asks_again
        self.quorum = (participants + 1 + away) // 2 + 1
        self.to_cluster = to == CLUSTER
        self.before, self.after = ("single", "raft") if self.to_cluster else ("raft", "single")
        self.member_before, self.member_after = ("follower", "raft") if self.to_cluster else ("raft", "follower")
        self._lead, self._take_part = lead, take_part
        self.leaders: Interner[Leader] = Interner()
        self.members: Interner[Member] = Interner()
        self._peers: Interner[coordinator.Peer] = Interner()
        # Equal hosts have equal steps, so each is computed once. The cache is typed, to tell events apart by their
        # class.
        once = functools.lru_cache(maxsize=None, typed=True)
        for name in ("lead_once", "tell", "peer", "sent_by", "hang_up", "part", "lose", "know"):
            setattr(self, f"_{name}", once(getattr(self, f"_{name}")))
        for name in ("leader_steps", "own_steps", "limits", "leader_faults", "member_faults"):
            setattr(self, f"_{name}", once(getattr(self, f"_{name}")))

    def initial(self) -> World:
        """Return the initial world: every host has started, and none is connected."""
        number = self.members.of(self._step_participant(Member(self.member_before, self.member_before), Begin()))
        members = (number,) * len(self.names)
        leader = self.leaders.of(Leader(self.before, self.before))
        began: tuple[Event, ...] = (Begin(), Head(N)) if self.to_cluster else (Begin(),)
        _label, leader, members = self._after_events("", leader, members, began)
        return _world(leader, members, self.faults)

    # ---- node-1's state machine -------------------------------------------------------------------------------------

    def _step_coordinator(self, leader: int, members: tuple[int, ...], event: Event) -> tuple[int, tuple[int, ...]]:
        """Feed an event to the coordinator's state machine, and perform its actions."""
        after, told = self._lead_once(leader, tuple(map(self._peer, members)), event)
        aborted = self.leaders[after].machine.phase == coordinator.DONE
        members = tuple(
            self._tell(number, peer, messages, aborted) for number, (peer, messages) in zip(members, told, strict=True)
        )
        return after, tuple(map(self._hang_up, members)) if self.leaders[after].host == "over" else members

    def _peer(self, number: int) -> int:
        return self._peers.of(self.members[number].peer)

    def _lead_once(
        self, number: int, peers: tuple[int, ...], event: Event
    ) -> tuple[int, tuple[tuple[int, tuple[Told, ...]], ...]]:
        leader = self.leaders[number]
        known = tuple(self._peers[peer]._replace(id=name) for name, peer in zip(self.names, peers, strict=True))
        state = dataclasses.replace(leader.machine, peers=known)
        messages: dict[str, tuple[Told, ...]] = {}
        events = [event]
        while events:
            state, actions = self._lead(self.plan, state, events.pop())
            for action in actions:
                if isinstance(action, Send):
                    assert isinstance(action.message, Told)
                    messages[action.member] = (*messages.get(action.member, ()), action.message._replace(reason=""))
                elif isinstance(action, Timer):
                    leader = leader._replace(timers=_timers(leader.timers, action))
                elif isinstance(action, (Freeze, Pause, Reach, Commit)):
                    assert not leader.doing, f"{action} while {leader.doing} is being done"
                    leader = leader._replace(doing=type(action).__name__)
                # Deterministic actions are performed immediately.
                elif isinstance(action, Start):
                    leader = leader._replace(node=leader.mode)
                    events.append(Started())
                elif isinstance(action, Return):
                    leader = leader._replace(doing="", mode=self.before, node=self.before, ahead=False, old=False)
                    events.append(Returned())
                elif isinstance(action, Finish):
                    leader = leader._replace(ended=True)
        peers_now = state.peers
        state = dataclasses.replace(state, peers=(), reason="")
        if leader.ended:
            # From here on every peer gets the same message, so it only matters which of them have received it.
            peers_now = tuple(
                coordinator.Peer(peer.id, waits=peer.waits and not peer.ended, ended=peer.ended) for peer in peers_now
            )
            state = coordinator.State(state.phase, n=state.n, hash=state.hash)
            if all(peer.ended or not peer.waits for peer in peers_now):
                leader = leader._replace(host="over", timers=frozenset(), cut=False)
        told = tuple((self._peers.of(_plain(peer)), messages.get(peer.id, ())) for peer in peers_now)
        return self.leaders.of(leader._replace(machine=state)), told

    def _tell(self, number: int, peer: int, messages: tuple[Told, ...], aborted: bool) -> int:
        member = self.members[number]._replace(peer=self._peers[peer])
        if aborted:
            member = member._replace(ahead=False)  # no single sequencer will continue without that block
        if member.link == "up":
            member = member._replace(inbound=(*member.inbound, *messages))
        return self.members.of(member)

    # ---- a participant's state machine ------------------------------------------------------------------------------

    def _step_participant(self, member: Member, event: Event) -> Member:
        """Feed an event to a participant's state machine, and perform its actions."""
        machine, actions = self._take_part(self.plan, member.machine, event)
        refused = "refused" if machine.refused else ""
        member = member._replace(machine=dataclasses.replace(machine, reason="", refused=refused))
        for action in actions:
            if isinstance(action, Timer):
                member = member._replace(timers=_timers(member.timers, action))
            elif isinstance(action, Send):
                member = _sent(member, cast("Ack | Nack | Done", action.message))
            elif isinstance(action, SendReport):
                follows = member.mode == "follower"
                height = N + (member.ahead and self.logs) if follows else N - 1
                member = _sent(member, Report("", height, follows))
            elif isinstance(action, (Pause, Reach, Start, Return)):
                member = member._replace(doing=(*member.doing, type(action).__name__))
                # Deterministic actions are performed immediately, unless another action is in progress.
                if member.doing in (("Start",), ("Return",)):
                    member = self._finish_action(member)
        if member.machine.phase == participant.DONE and member.link and not member.near_lost and member.host == "runs":
            return _without_process(member, "over")  # it has sent Done
        return member

    def _finish_action(self, member: Member) -> Member:
        """Finish a participant's current action, and report it to its state machine."""
        (action, *more), member = member.doing, member._replace(doing=())
        if action == "Start":
            return self._step_participant(member._replace(mode=self.member_after, node=self.member_after), Started())
        if action == "Return":
            back = member._replace(mode=self.member_before, node=self.member_before, record="open")
            return self._step_participant(back, Returned())
        if action == "Pause":
            member = self._step_participant(member._replace(mode="follower", node="follower"), Paused())
        else:
            member = self._reached(member)
        return self._finish_action(member._replace(doing=tuple(more))) if more else member

    def _reached(self, member: Member) -> Member:
        found, wanted, n = member.other or HASH, member.machine.hash, member.machine.n
        if self.plan.clients:
            # Its header is always correct. Only its client's block may differ.
            found, client = HASH, member.other or CLIENT
        elif wanted and found != wanted:
            return self._step_participant(member, Failed("another block"))
        else:
            client = ""
        node = "" if self.to_cluster else member.node
        member = member._replace(node=node, record="promised", ahead=member.ahead or n > N)
        return self._step_participant(member, Reached(n, found, client))

    # ---- steps ------------------------------------------------------------------------------------------------------

    def successors(self, now: World) -> Iterator[Step]:
        """Yield every possible next step with its label. The label of a fault starts with "!".

        Most local steps of a participant are invisible until node-1 hears of them. They are therefore taken by one
        participant after the other instead of in every order, and any fault that can hit that participant is tried
        before each of them. Without these ``shortcuts`` there are many more worlds, but the same end states.
        """
        number, members, faults = now
        listening = self.leaders[number].host == "runs" and not self.leaders[number].cut
        busy = [index for index, own in _distinct(members) if self.shortcuts and self._own_steps(own, False, True)][:1]
        indexes = [(index, own) for index, own in _distinct(members) if not busy or index in busy]
        quick: list[Changed] = [] if busy else list(self._coordinator_steps(number, members))
        for index, own in indexes:
            for label, after in self._own_steps(own, listening and not busy, bool(busy)):
                quick.append((label, number, _put(members, index, after)))
        steps = (*quick, *self._optional_steps(number, members, indexes))
        quick = [step for step in quick if not step[0].endswith(FETCHES) or self._is_served(number, members)]
        for label, leader, changed in steps:
            yield label, _world(leader, changed, faults)
        limits = () if busy else self._timeouts(number, members)
        if not quick:
            for label, leader, changed in (*limits, *self._recoveries(number, members)):
                yield label, _world(leader, changed, faults)
        elif self.wire <= faults:
            for label, leader, changed in limits:
                yield f"!{label}, too early", _world(leader, changed, faults - self.wire)
        for cost, (label, leader, changed) in self._fault_steps(number, members, indexes, bool(busy), faults):
            yield f"!{label}", _world(leader, changed, faults - cost)

    def _is_served(self, number: int, members: tuple[int, ...]) -> bool:
        """Return whether a host that lacks block N + 1 is certain to get it."""
        hosts: list[Leader | Member] = [self.leaders[number], *(self.members[own] for own in members)]
        return self.asks_again and any(host.ahead and host.node for host in hosts)

    def _coordinator_steps(self, number: int, members: tuple[int, ...]) -> Iterator[Changed]:
        """Yield node-1's own steps, and what it receives from each participant: a message, or the connection's loss."""
        if self.leaders[number].host != "runs":
            return
        for label, after, events in self._leader_steps(number):
            yield self._after_events(label, after, members, events)
        if self.leaders[number].machine.phase == coordinator.FREEZING and not self.to_cluster:
            for index, own in _distinct(members):
                knows = _put(members, index, self._know(own))
                yield self._after_events(
                    "the cluster produces block N, and soon N+1 on a member", number, knows, (Head(N),)
                )
        for index, own in _distinct(members):
            event, left = self._sent_by(own)
            if event:
                label = f"node-1 hears {HEARS.get(type(event).__name__, 'no more of a member')}"
                heard = event._replace(member=self.names[index])
                yield self._after_events(label, number, _put(members, index, left), (heard,))

    def _after_events(self, label: str, leader: int, members: tuple[int, ...], events: tuple[Event, ...]) -> Changed:
        for event in events:
            leader, members = self._step_coordinator(leader, members, event)
        return label, leader, members

    def _sent_by(self, number: int) -> tuple[Report | Ack | Nack | Done | Lost | None, int]:
        """Return the next event that node-1 receives on this connection, and the participant afterwards."""
        member = self.members[number]
        if member.outbound and not member.far_lost:
            left = member._replace(outbound=member.outbound[1:])
            return cast("Report | Ack | Nack | Done", member.outbound[0]), self.members.of(left)
        if member.link == "broken" and not member.far_lost:
            return Lost(""), self.members.of(_settled(member._replace(far_lost=True)))
        return None, number

    def _know(self, number: int) -> int:
        return self.members.of(self.members[number]._replace(ahead=True))

    def _leader_steps(self, number: int) -> list[tuple[str, int, tuple[Event, ...]]]:
        """Return node-1's local steps, each with the events that its state machine then receives."""
        leader = self.leaders[number]
        n, idle = leader.machine.n, leader._replace(doing="")
        steps: list[tuple[str, Leader, tuple[Event, ...]]] = []
        if leader.machine.phase == coordinator.FREEZING and not self.to_cluster:
            # The cluster produces another block only while members are leaving it, until a quorum has left. A host that
            # knows of that block is modelled as knowing it from the start, because no other host can tell the
            # difference.
            steps.append(("the cluster produces block N", idle, (Head(N),)))
            steps.append(
                ("the cluster produces block N, and soon N+1 on node-1", idle._replace(ahead=True), (Head(N),))
            )
        if leader.doing == "Freeze":
            stopped = idle._replace(mode=self.before, node="")
            if leader.mode == self.before:
                asked = leader._replace(mode="follower", node="follower")
                steps.append(("node-1 stops, and runs as a full node that is asked for block N", asked, ()))
            steps.append(("node-1 stops after block N, and knows its hash", stopped, (Frozen(N, HASH),)))
            steps.append(("node-1 stops after block N, and does not know its hash", stopped, (Frozen(N, ""),)))
        elif leader.doing == "Pause":
            left = idle._replace(mode="follower", node="follower")
            steps.append(("node-1 tells a height from before it leaves the cluster", leader, (Head(N),)))
            steps.append(("node-1 leaves the cluster", left, (Paused(), Head(N + (leader.ahead and self.logs)))))
        elif leader.doing == "Reach":
            holds = idle._replace(node="", ahead=leader.ahead or n > N)
            found = Reached(n, HASH, CLIENT if self.plan.clients else "")
            label = FETCHES if n > N and not leader.ahead else "holds the last block"
            steps.append((f"node-1 {label}", holds, (found,)))
        elif leader.doing == "Commit" and leader.old:
            steps.append(("node-1 finds an old node in its last proof", idle, (Failed("a second node"),)))
        elif leader.doing == "Commit" and self.old_node:
            steps.append(("node-1 has its last proof", leader._replace(doing="Rename"), ()))
        elif leader.doing == "Rename" and "rename" in self.old_node_checks:
            steps.append(("node-1 COMMITS", leader._replace(mode=self.after, doing="Look"), ()))
        elif leader.doing == "Look":
            steps.append(("node-1 ends the old nodes that it finds", idle._replace(old=False), (Committed(),)))
        elif leader.doing in ("Commit", "Rename"):
            steps.append(("node-1 COMMITS", idle._replace(mode=self.after), (Committed(),)))
        return [(label, self.leaders.of(after), events) for label, after, events in steps]

    def _own_steps(self, number: int, listening: bool, unseen: bool) -> list[tuple[str, int]]:
        """Return a participant's local steps, and its connecting. ``unseen``: only steps that others cannot observe."""
        member = self.members[number]
        steps: list[tuple[str, Member]] = []
        if member.host != "runs":
            return []
        if not member.link and listening and not member.cut:
            steps.append(("a member connects", self._step_participant(member._replace(link="up"), Connected())))
        if member.inbound and not member.near_lost:
            left = member._replace(inbound=member.inbound[1:])
            label = f"a member hears {HEARS[member.inbound[0].kind]}"
            steps.append((label, self._step_participant(left, member.inbound[0])))
        elif member.link == "broken" and not member.near_lost:
            left = _settled(member._replace(near_lost=True))
            steps.append(("a member hears no more of node-1", self._step_participant(left, Lost("p"))))
        if member.doing and not (unseen and member.doing[0] == "Reach"):
            label = "leaves the cluster" if member.doing[0] == "Pause" else "holds the last block"
            if member.doing == ("Reach",) and member.machine.n > N and not member.ahead:
                label = FETCHES
            steps.append((f"a member {label}", self._finish_action(member)))
        return [(label, self.members.of(after)) for label, after in steps]

    def _optional_steps(
        self, number: int, members: tuple[int, ...], indexes: list[tuple[int, int]]
    ) -> Iterator[Changed]:
        """Yield the steps that may happen now or never, and that no host waits for."""
        leader = self.leaders[number]
        if self.old_node and leader.host == "runs" and not (leader.node or leader.old) and leader.mode == self.before:
            yield "SOMEBODY starts the old sequencer on node-1", self.leaders.of(leader._replace(old=True)), members
        for index, own in indexes:
            member = self.members[own]
            went_back = member.node == "raft" and "arm" not in member.timers and not member.doing
            if went_back and not member.ahead and self.leaders[number].machine.phase in UNDECIDED:
                label = "the cluster produces block N+1 with a member that went back"
                yield label, number, _put(members, index, self._know(own))
            if self.trusting and member.machine.phase == participant.HOLDING and not member.machine.connected:
                joined = self.members.of(_without_process(member._replace(mode="raft", node="raft"), "over"))
                label = "SOMEBODY answers on node-1's Raft port, and a member starts in Raft mode"
                yield label, number, _put(members, index, joined)

    # ---- timeouts and recovery --------------------------------------------------------------------------------------

    def _timeouts(self, number: int, members: tuple[int, ...]) -> Iterator[Changed]:
        leader = self.leaders[number]
        for timer in sorted(leader.timers) if leader.host == "runs" else ():
            rest = self.leaders.of(leader._replace(timers=leader.timers - {timer}))
            yield (f"node-1 waits no longer ({timer})", *self._step_coordinator(rest, members, Due(timer)))
        for index, own in _distinct(members):
            for label, after in self._limits(own):
                yield label, number, _put(members, index, after)

    def _limits(self, number: int) -> list[tuple[str, int]]:
        member = self.members[number]
        ended = []
        for timer in sorted(member.timers) if member.host == "runs" else ():
            rest = member._replace(timers=member.timers - {timer})
            ended.append(
                (f"a member waits no longer ({timer})", self.members.of(self._step_participant(rest, Due(timer))))
            )
        return ended

    def _recoveries(self, number: int, members: tuple[int, ...]) -> Iterator[Changed]:
        leader = self.leaders[number]
        if leader.cut:
            yield "node-1's network is whole again", self.leaders.of(leader._replace(cut=False)), members
        if leader.host == "off":
            after, event = self._restarted(leader)
            yield self._after_events("node-1 boots", after, tuple(map(self._hang_up, members)), event)
        for index, own in _distinct(members):
            member = self.members[own]
            if member.cut:
                whole = self.members.of(member._replace(cut=False))
                yield "a member's network is whole again", number, _put(members, index, whole)
            if member.host == "off":
                yield "a member boots", number, _put(members, index, self.members.of(self._member_restarted(member)))

    def _restarted(self, leader: Leader) -> tuple[int, tuple[Event, ...]]:
        """Restart node-1's process, and its node if that is stopped, from the state on disk."""
        disk = leader.disk if self.unsynced == "commit" else ""
        # Before the commit, the node takes the store and the ports from an old node.
        old = leader.old and leader.mode == self.after and "restart" not in self.old_node_checks
        fresh = Leader(leader.mode, leader.node or leader.mode, cut=leader.cut, disk=disk, ahead=leader.ahead, old=old)
        begin = Begin("committed", N, HASH) if leader.mode == self.after else Begin("open")
        return self.leaders.of(fresh), (begin,)

    def _member_restarted(self, member: Member) -> Member:
        before = member.record
        if self.to_cluster:
            before = "committed" if member.mode == "raft" else "open"
        disk = member.disk if self.unsynced == "promise" else ""
        fresh = _without_process(member, "runs")._replace(node=member.node or member.mode, disk=disk)
        fresh = fresh._replace(machine=participant.initial(self.plan), cut=member.cut)
        return self._step_participant(fresh, Begin(before, N, member.other or HASH))

    # ---- faults -----------------------------------------------------------------------------------------------------

    def _fault_steps(
        self, number: int, members: tuple[int, ...], indexes: list[tuple[int, int]], busy: bool, faults: int
    ) -> Iterator[tuple[int, Changed]]:
        """Yield every fault that fits into the remaining budget, with its cost."""
        for cost, label, after, change, events in self._leader_faults(number, busy):
            if cost <= faults:
                yield cost, self._after_events(label, after, tuple(map(change, members)), events)
        known = frozenset(self.members[own].other for own in members) if self.to_cluster else frozenset()
        for index, own in indexes:
            for cost, label, after in self._member_faults(own, known, busy):
                if cost <= faults:
                    yield cost, (label, number, _put(members, index, after))

    def _leader_faults(self, number: int, busy: bool) -> list[Fault]:
        leader = self.leaders[number]
        if leader.host != "runs":
            return []
        of, hang_up = self.leaders.of, self._hang_up
        after, begin = self._restarted(leader)
        found = [Fault(1, "node-1's process is killed and starts again", after, hang_up, begin)]
        if leader.doing == ("Rename" if self.old_node else "Commit"):
            after, begin = self._restarted(leader._replace(mode=self.after, disk=leader.mode))
            label = "node-1 renames its link, its process is killed and starts again"
            found.append(Fault(1, label, after, hang_up, begin))
        for mode in {leader.mode, leader.disk or leader.mode}:
            off = Leader(mode, "", host="off", ahead=leader.ahead)
            found.append(Fault(1, "node-1 loses power", of(off), hang_up))
            found.append(Fault(1, "node-1 is lost for good", of(off._replace(host="lost")), hang_up))
        if not leader.cut:
            cut = of(leader._replace(cut=True))
            found.append(Fault(self.wire, "node-1 is cut off", cut, self._part))
            found.append(Fault(self.wire, "node-1 is cut off from what was on its way", cut, self._lose))
        if leader.doing and leader.doing != "Look" and not busy:
            idle = of(leader._replace(doing=""))
            found.append(Fault(1, f"node-1 cannot {leader.doing.lower()}", idle, _same, (Failed("refused"),)))
        return found

    def _member_faults(self, number: int, known: frozenset[str], busy: bool) -> list[tuple[int, str, int]]:
        member = self.members[number]
        if member.host != "runs":
            return []
        hits = [(1, "a member's process is killed and starts again", self._member_restarted(member))]
        if member.doing[:1] == ("Reach",) and not self.to_cluster:
            promised = self._member_restarted(member._replace(record="promised", disk="open"))
            hits.append((1, "a member promises, its process is killed and starts again", promised))
        off = _without_process(member, "off")._replace(node="", disk="")
        for record in {member.record, member.disk or member.record}:
            hits.append((1, "a member loses power", off._replace(record=record)))
        hits.append((1, "a member is lost for good", off._replace(host="lost")))
        if not member.cut:
            hits.append((self.wire, "a member is cut off", self.members[self._part(number)]._replace(cut=True)))
            if member.outbound or member.inbound:
                lost = self.members[self._lose(number)]._replace(cut=True)
                hits.append((self.wire, "a member is cut off from what was on its way", lost))
        if member.doing:
            idle, more = self._step_participant(member._replace(doing=()), Failed("refused")), member.doing[1:]
            idle = self._finish_action(idle._replace(doing=more)) if more else idle
            hits.append((1, f"a member cannot {member.doing[0].lower()}", idle))
        if "arm" in member.timers and not member.other and self.to_cluster:
            other = next(digest for digest in ALTERED if digest not in known)
            hits.append((1, "a member's block N is another one", member._replace(other=other)))
        found = [(cost, label, self.members.of(after)) for cost, label, after in hits]
        return found + [(self.wire, f"{label}, too early", after) for label, after in self._limits(number) if busy]

    def _hang_up(self, number: int) -> int:
        member = self.members[number]._replace(peer=_plain(coordinator.Peer("")), outbound=())
        return self.members.of(_settled(member._replace(link="broken", far_lost=True)) if member.link else member)

    def _part(self, number: int) -> int:
        member = self.members[number]
        return self.members.of(member._replace(link="broken")) if member.link == "up" else number

    def _lose(self, number: int) -> int:
        return self._part(self.members.of(self.members[number]._replace(inbound=(), outbound=())))

    # ---- properties -------------------------------------------------------------------------------------------------

    def _acting(self, leader: Leader, members: Iterable[Member]) -> int:
        """Count the members that are voting."""
        return self.away + (leader.node == "raft") + sum(1 for member in members if member.node == "raft")

    def violated(self, now: World) -> str:
        """Return the invariant that this world violates, or an empty string."""
        leader, members = self.leaders[now[0]], [self.members[number] for number in now[1]]
        acting = self._acting(leader, members)
        if (leader.node == "single" or leader.old) and acting >= self.quorum:
            old = "an old" if leader.old else "the single"
            return f"one writer: {old} sequencer runs beside {acting} members in Raft mode, and they can produce blocks"
        if self.trusting:
            return ""  # the other invariants are violated on the way to a split brain
        joined = any("raft" in (member.mode, member.node) for member in members)
        if leader.mode != self.after:
            if joined and self.to_cluster:
                return "only a commit makes a member: one is in Raft mode, and node-1's disk says single"
            return ""
        if any(member.record != "promised" for member in members):
            return "everybody agrees: committed, and a member does not hold block N, or has promised nothing"
        if any(member.other for member in members):
            return "equal heads: committed, and a member holds another block N"
        if joined and not self.to_cluster:
            return "a promise is kept: node-1 produces alone, and a member acts in the old cluster"
        if not leader.ahead and any(member.ahead for member in members):
            return "nothing lost: the single sequencer continues without a block that the cluster has produced"
        if leader.disk not in ("", leader.mode) and leader.machine.phase == coordinator.COMMITTED:
            return "on disk: others hear of a commit that a power cut may undo"
        return ""

    def end(self, now: World) -> tuple[str, str]:
        """Return the name of a terminal world, and the invariant that ending there violates."""
        leader, members = self.leaders[now[0]], [self.members[number] for number in now[1]]
        live = [member for member in members if member.host != "lost"]
        acting = self._acting(leader, members)
        cluster = f"a cluster of {acting} produces" if acting >= self.quorum else "too few members are left to produce"
        if leader.host == "lost":
            out = [member for member in live if member.node != "raft"]
            if not out and not self.to_cluster:
                return f"node-1 is lost for good, {cluster}", ""
            free = not self.to_cluster and leader.mode != self.after and any(one.record == "open" for one in out)
            violation = "two end states: a member has promised nothing, and stays out of its cluster" if free else ""
            return "node-1 is lost for good, and the operator has to decide", violation
        if self.trusting:
            return "some end", ""
        mode = self.member_after if leader.mode == self.after else self.member_before
        others = sum(1 for member in live if member.node != mode)
        if others or leader.node != leader.mode or leader.mode == "follower":
            runs = f"{leader.node or 'not at all'}, {others} members not as {mode}"
            return "ambiguous", f"two end states: node-1's disk says {leader.mode}, and it runs as {runs}"
        if not self.to_cluster and leader.mode != self.after and self.wire and now[2] == self.faults:
            return cluster, "a rollback completes: it was aborted without a fault"
        return "the single sequencer produces" if leader.mode == "single" else cluster, ""


def _world(leader: int, members: Iterable[int], faults: int) -> World:
    return leader, tuple(sorted(members)), faults


def _same(number: int) -> int:
    return number


def _timers(timers: frozenset[str], action: Timer) -> frozenset[str]:
    return timers - {action.name} if action.seconds is None else timers | {action.name}


def _plain(peer: coordinator.Peer) -> coordinator.Peer:
    """Normalize a peer: drop its name, and reduce its error text to whether there is one."""
    return peer._replace(id="", trouble="some" if peer.trouble else "")


def _put(members: tuple[int, ...], index: int, number: int) -> tuple[int, ...]:
    return (*members[:index], number, *members[index + 1 :])


def _distinct(members: tuple[int, ...]) -> Iterator[tuple[int, int]]:
    """Yield the index and number of each participant that differs from the previous one.

    Equal ones have equal steps.
    """
    last = -1
    for index, number in enumerate(members):
        if number != last:
            yield index, number
        last = number


def _sent(member: Member, message: Report | Ack | Nack | Done) -> Member:
    plain: Event = message._replace(member="")
    if isinstance(plain, Nack):
        plain = plain._replace(reason="")
    return member._replace(outbound=(*member.outbound, plain)) if member.link == "up" else member


def _settled(member: Member) -> Member:
    """Remove a broken link once both sides have noticed."""
    if member.near_lost and member.far_lost:
        return member._replace(link="", near_lost=False, far_lost=False, inbound=(), outbound=())
    return member


def _without_process(member: Member, host: str) -> Member:
    """Return the member without its process. Node-1 receives the messages sent so far, and then notices the loss."""
    machine = participant.State(phase=participant.DONE)
    member = member._replace(host=host, machine=machine, doing=(), timers=frozenset(), inbound=(), cut=False)
    return _settled(member._replace(link="broken", near_lost=True)) if member.link else member
