# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The plan, events and actions of the handover's state machines, and the driver that runs their timers.

A handover moves block production from a single sequencer to a cluster (cutover), or from a cluster to a single
sequencer (rollback). The coordinator is the member that is or becomes the single sequencer. All other members are
participants.

A state machine is a pure function ``step(plan, state, event) -> (state, actions)`` without a clock, randomness or I/O.
Its state is hashable and compares by value, so that a model checker can explore every schedule. Time enters as ``Due``
events, which ``Driver`` generates from ``Timer`` actions and the caller's clock.
"""

from __future__ import annotations

import dataclasses
import typing as t
from collections.abc import Callable

CLUSTER, SINGLE = "cluster", "single"
"""The target of a handover."""


@dataclasses.dataclass(frozen=True)
class Limits:
    """Timeouts for the phases of a handover, in seconds."""

    arm: float = 60.0
    """Until all participants are connected and ready."""
    freeze: float = 30.0
    """Until there is a new block to stop after."""
    agree: float = 20.0
    """From the stop until all members hold the same last block."""
    grace: float = 2.0
    """How long a lost connection may take to reconnect between the stop and the commit."""
    silence: float = 5.0
    """How long a member that has left its cluster, and has not promised to stay out, waits for a lost coordinator."""


@dataclasses.dataclass(frozen=True)
class Plan:
    me: str
    coordinator: str
    participants: tuple[str, ...]
    to: str = CLUSTER
    first: str = ""
    """The participant that is asked for block N before the others: they stop at it, and this one serves it."""
    trust: bool = False
    """Whether the operator has declared the coordinator's store valid, regardless of what the others hold."""
    floor: int = 0
    """The highest block known to exist. A rollback aborts if its members hold only lower ones."""
    clients: bool = False
    """Whether every member has an execution client. If so, the clients must agree on block N too."""
    intake: bool = False
    max_lag: int = 3
    block_time: float = 1.0
    fingerprints: tuple[tuple[str, str], ...] = ()
    limits: Limits = dataclasses.field(default_factory=Limits)


# ---- events -----------------------------------------------------------------------------------------------------


class Begin(t.NamedTuple):
    """The first event of a state machine: the handover's state on this host's disk.

    ``before`` is empty for a new handover. After a restart of the process or the host it is ``open`` (nothing is
    promised), ``promised`` or ``committed``.
    """

    before: str = ""
    n: int = 0
    hash: str = ""


class Due(t.NamedTuple):
    timer: str


class Head(t.NamedTuple):
    """The coordinator's own height, while its node runs."""

    height: int


class Report(t.NamedTuple):
    """A participant's status: the first message on a connection, repeated until it is asked for block N.

    ``follows`` is false while it still acts as a member of the old cluster.
    """

    member: str
    height: int
    follows: bool = True
    fingerprints: tuple[tuple[str, str], ...] = ()
    trouble: str = ""


class Ack(t.NamedTuple):
    """A participant holds block ``n`` with this hash, and its execution client holds the block ``client``.

    In a rollback this is a promise, which is persisted first: the participant never acts in the old cluster again
    unless the coordinator aborts the handover.
    """

    member: str
    n: int
    hash: str
    client: str = ""


class Nack(t.NamedTuple):
    """A participant cannot take part, or no longer does."""

    member: str
    reason: str


class Done(t.NamedTuple):
    """A participant has received the outcome, and acted on it."""

    member: str


class Lost(t.NamedTuple):
    """A participant's connection was lost. On a participant, that is its own connection."""

    member: str


class Connected(t.NamedTuple):
    """A participant's connection is established and authenticated."""


class IntakeClosed(t.NamedTuple):
    """The client ports are closed, and the transactions accepted before are in blocks."""


class Frozen(t.NamedTuple):
    """The single sequencer is stopped and fenced; ``n`` is its last block. ``hash`` is empty if it is not known."""

    n: int
    hash: str


class Paused(t.NamedTuple):
    """This host's node has left its cluster, and was started as a plain full node."""


class Reached(t.NamedTuple):
    """This host holds block ``n``, ready for the commit; ``client`` is the execution client's hash of it."""

    n: int
    hash: str
    client: str = ""


class Failed(t.NamedTuple):
    """An action failed. The node may or may not be stopped."""

    reason: str


class Committed(t.NamedTuple):
    """The rename is on disk."""


class Started(t.NamedTuple):
    """This host's node was started in its new role (or ``trouble`` says why not)."""

    trouble: str = ""


class Returned(t.NamedTuple):
    """This host's node runs as before the handover (or ``trouble`` says why not)."""

    trouble: str = ""


class Told(t.NamedTuple):
    """A message from the coordinator: ``close`` (the intake), ``pause``, ``reach``, ``commit`` or ``abort``."""

    kind: str
    n: int = 0
    hash: str = ""
    reason: str = ""


Event = t.Union[
    Begin, Due, Head, Report, Ack, Nack, Done, Lost, Connected, IntakeClosed, Frozen, Paused, Reached, Failed,
    Committed, Started, Returned, Told,
]  # fmt: skip

# ---- actions ----------------------------------------------------------------------------------------------------


class Timer(t.NamedTuple):
    name: str
    seconds: float | None


class Send(t.NamedTuple):
    """Send to one peer, if it is connected. On a participant, ``member`` is the coordinator's ID."""

    member: str
    message: Told | Report | Ack | Nack | Done


class SendReport(t.NamedTuple):
    """Send this participant's status to the coordinator now."""


class CloseIntake(t.NamedTuple):
    """Close the client ports and wait until accepted transactions are in blocks. Result: IntakeClosed or Failed."""


class Freeze(t.NamedTuple):
    """Stop the single sequencer right after a block and fence it. Result: Frozen or Failed."""


class Pause(t.NamedTuple):
    """Leave the cluster once block ``n`` is stored, and follow as a plain full node. Result: Paused or Failed."""

    n: int


class Reach(t.NamedTuple):
    """Hold block ``n`` and prepare for the commit. In a rollback, also persist the promise.

    Result: Reached or Failed.
    """

    n: int
    hash: str


class Cancel(t.NamedTuple):
    """Cancel the running action, if that is still possible."""


class Commit(t.NamedTuple):
    """Verify again that this host cannot produce a block, then rename the mode link. Result: Committed or Failed."""

    n: int
    hash: str


class Start(t.NamedTuple):
    """Start this host's node in the role that the commit gives it. Result: Started."""

    n: int
    hash: str


class Return(t.NamedTuple):
    """Return the node to its mode from before the handover. Result: Returned."""


class Note(t.NamedTuple):
    event: str
    facts: tuple[tuple[str, t.Any], ...] = ()


class Finish(t.NamedTuple):
    """The handover has ended on this host, committed or aborted. Other members may still need the outcome."""

    outcome: str
    reason: str = ""


Action = t.Union[
    Timer, Send, SendReport, CloseIntake, Freeze, Pause, Reach, Cancel, Commit, Start, Return, Note, Finish,
]  # fmt: skip

S = t.TypeVar("S")


def differing(expected: tuple[tuple[str, str], ...], actual: tuple[tuple[str, str], ...]) -> str:
    """Return which of the ``expected`` fingerprints are missing or different in ``actual``, or an empty string."""
    actual_values = dict(actual)
    differences = [
        f"{name} is {actual_values.get(name, 'missing')}, expected {value}"
        for name, value in expected
        if actual_values.get(name) != value
    ]
    return "; ".join(differences)


class Driver(t.Generic[S]):
    """A state machine with its state and timers. The caller passes in the time.

    ``handle`` delivers expired timers *before* the event: after the whole host was suspended, an acknowledgement that
    waited in a socket buffer must not win against a timeout that expired in the meantime.
    """

    def __init__(self, step: Callable[[Plan, S, Event], tuple[S, tuple[Action, ...]]], plan: Plan, state: S) -> None:
        self.plan = plan
        self.state = state
        self._step = step
        self._timers: dict[str, float] = {}

    def handle(self, event: Event | None, now: float) -> list[Action]:
        """Handle the timers due at ``now``, in seconds of a monotonic clock, then the event; return the actions."""
        actions: list[Action] = []
        while True:
            due = min(self._timers, key=lambda name: (self._timers[name], name), default=None)
            if due is None or self._timers[due] > now:
                break
            del self._timers[due]
            actions += self._advance(Due(due), now)
        if event is not None:
            actions += self._advance(event, now)
        return actions

    def next_due(self) -> float | None:
        """Return when the next timer expires, or None if none is running."""
        return min(self._timers.values(), default=None)

    def _advance(self, event: Event, now: float) -> list[Action]:
        self.state, actions = self._step(self.plan, self.state, event)
        for action in actions:
            if isinstance(action, Timer):
                if action.seconds is None:
                    self._timers.pop(action.name, None)
                else:
                    self._timers[action.name] = now + action.seconds
        return [action for action in actions if not isinstance(action, Timer)]
