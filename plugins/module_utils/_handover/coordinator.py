# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The coordinator's state machine. It decides the handover, on the member that is or becomes the single sequencer.

Until the commit, any failure aborts the handover. The ``Commit`` action is the only irreversible step, and only
``_commit_if_agreed`` requests it.
"""

from __future__ import annotations

import dataclasses
import typing as t

from . import protocol as p

LISTEN = "listen"  # until every participant reports that it is ready
CLOSING = "closing"  # until the accepted transactions are in blocks
FREEZING = "freezing"  # until there is a last block to stop after
PAUSING = "pausing"  # until all members have left the cluster; only in a rollback
AGREE = "agree"  # until all members hold block N
COMMITTING = "committing"  # until the rename is on disk
COMMITTED = "committed"  # until every participant has confirmed the commit
RETURNING = "returning"  # until the node has its previous role again
DONE = "done"

BEFORE_THE_COMMIT = (LISTEN, CLOSING, FREEZING, PAUSING, AGREE, COMMITTING)
TIMERS = ("arm", "freeze", "agree", "grace")


class Peer(t.NamedTuple):
    id: str
    connected: bool = False
    trouble: str = "never connected"
    height: int = 0
    follows: bool = False
    acked: bool = False
    client: str = ""
    waits: bool = False
    """Whether its node may be stopped, or out of its cluster, until it receives the outcome."""
    ended: bool = False
    """Whether it has received the outcome and acted on it."""


@dataclasses.dataclass(frozen=True)
class State:
    phase: str = LISTEN
    peers: tuple[Peer, ...] = ()
    height: int = 0
    """The highest block reported by this host's node or, in a rollback, by any participant."""
    own_height: int = 0
    """The newest block of this host's node since it left the cluster."""
    n: int = 0
    hash: str = ""
    ready: bool = False
    """In ``pausing`` whether this host has left the cluster, in ``agree`` whether it is ready for the commit."""
    is_serving: bool = False
    """Whether this host's node keeps running in ``agree``, because it may be the only one that has block N."""
    client: str = ""
    reason: str = ""


Result = tuple[State, tuple[p.Action, ...]]


def initial(plan: p.Plan) -> State:
    return State(peers=tuple(Peer(member) for member in sorted(plan.participants)))


def step(plan: p.Plan, state: State, event: p.Event) -> Result:
    if isinstance(event, p.Begin):
        return _on_begin(plan, state, event)
    if isinstance(event, p.Report):
        return _on_report(plan, state, event)
    if isinstance(event, p.Lost):
        return _on_lost(plan, state, event)
    if isinstance(event, p.Head):
        state = dataclasses.replace(state, height=max(state.height, event.height))
        if state.phase == PAUSING and state.ready:
            return _choose_last_block(plan, dataclasses.replace(state, own_height=event.height))
        return _advance_if_ready(plan, state, ())
    if isinstance(event, p.Ack):
        return _on_ack(plan, state, event)
    if isinstance(event, p.Nack):
        return _on_nack(state, event)
    if isinstance(event, p.Done):
        return _on_done(state, event)
    if isinstance(event, p.Due):
        return _on_timer(plan, state, event.timer)
    if isinstance(event, p.Failed):
        return _abort(state, event.reason) if state.phase in BEFORE_THE_COMMIT else (state, ())
    if isinstance(event, p.IntakeClosed) and state.phase == CLOSING:
        return _freeze(plan, state, (p.Note("intake_closed"),))
    if isinstance(event, p.Frozen) and state.phase == FREEZING:
        return _on_frozen(plan, state, event)
    if isinstance(event, p.Paused) and state.phase == PAUSING:
        return _choose_last_block(plan, dataclasses.replace(state, ready=True))
    if isinstance(event, p.Reached) and state.phase == AGREE:
        return _on_reached(plan, state, event)
    if isinstance(event, p.Committed) and state.phase == COMMITTING:
        return _on_committed(state)
    if isinstance(event, p.Started) and state.phase == COMMITTED:
        return state, (p.Finish("committed", event.trouble),)
    if isinstance(event, p.Returned) and state.phase == RETURNING:
        reason = state.reason + (f"; and {event.trouble}" if event.trouble else "")
        return dataclasses.replace(state, phase=DONE, reason=reason), (p.Finish("aborted", reason),)
    return state, ()


def _on_begin(plan: p.Plan, state: State, event: p.Begin) -> Result:
    if not event.before:
        return state, (
            p.Timer("arm", plan.limits.arm),
            p.Note("handover_open", (("role", "coordinator"), ("to", plan.to))),
        )
    # The restart lost track of which participants were asked to stop, so all of them must receive the outcome.
    state = dataclasses.replace(state, peers=tuple(peer._replace(waits=True) for peer in state.peers))
    if event.before == "committed":
        return _on_committed(dataclasses.replace(state, n=event.n, hash=event.hash))
    return _abort(state, f"the handover was interrupted on {plan.me} before the commit")


# ---- arming -----------------------------------------------------------------------------------------------------


def _on_report(plan: p.Plan, state: State, event: p.Report) -> Result:
    peer = _find_peer(state, event.member)
    if peer is None:
        return state, ()
    difference = "" if event.trouble else p.differing(plan.fingerprints, event.fingerprints)
    updated = peer._replace(
        connected=True, trouble=event.trouble or difference, height=event.height, follows=event.follows
    )
    state = _replace_peer(state, updated)
    if state.phase == COMMITTED:
        return state, (p.Send(peer.id, p.Told("commit", state.n, state.hash)),)
    if state.phase in (RETURNING, DONE):
        return state, (p.Send(peer.id, p.Told("abort", reason=state.reason)),)
    if difference:
        return _abort(state, f"{event.member}: {difference}")  # waiting does not change a fingerprint
    if state.phase == PAUSING:
        # The participant may have missed ``pause`` while it was not connected.
        pause_again = () if event.follows else (p.Send(peer.id, p.Told("pause", state.n)),)
        state, actions = _choose_last_block(plan, state)
        return state, (*pause_again, *actions)
    if state.phase == AGREE:
        return state, (_reach_message(state, peer),) if updated in _peers_to_ask(plan, state) else ()
    armed = state.phase == LISTEN and updated.trouble != peer.trouble and not updated.trouble
    note = (p.Note("member_armed", (("member", event.member), ("height", event.height))),) if armed else ()
    if plan.to == p.SINGLE:
        state = dataclasses.replace(state, height=max(state.height, event.height))
    return _advance_if_ready(plan, state, note)


def _advance_if_ready(plan: p.Plan, state: State, actions: tuple[p.Action, ...]) -> Result:
    """Advance once all participants are ready or, in ``freezing``, once the cluster has produced a new block."""
    if state.phase == FREEZING and plan.to == p.SINGLE and state.height > state.n:
        return _pause(plan, state, actions)
    if state.phase != LISTEN or _describe_unready(plan, state) or not (state.height or plan.to == p.SINGLE):
        return state, actions
    members = tuple(peer.id for peer in state.peers)
    actions += (p.Timer("arm", None), p.Note("armed", (("members", members), ("height", state.height))))
    if not plan.intake:
        return _freeze(plan, state, actions)
    close_messages = tuple(p.Send(peer.id, p.Told("close")) for peer in state.peers) if plan.to == p.SINGLE else ()
    return dataclasses.replace(state, phase=CLOSING), (*actions, *close_messages, p.CloseIntake())


def _describe_unready(plan: p.Plan, state: State) -> str:
    """Return which participants are not ready and why, or an empty string if all are."""
    problems = [(peer.id, _peer_problem(plan, state, peer)) for peer in state.peers]
    return "; ".join(f"{member}: {problem}" for member, problem in problems if problem)


def _peer_problem(plan: p.Plan, state: State, peer: Peer) -> str:
    if peer.trouble or not peer.connected:
        return peer.trouble or "not connected"
    lag = state.height - peer.height
    if plan.to == p.CLUSTER and lag > plan.max_lag:
        return f"{lag} blocks behind the sequencer's height {state.height}"
    return ""


# ---- the last block ---------------------------------------------------------------------------------------------


def _freeze(plan: p.Plan, state: State, actions: tuple[p.Action, ...]) -> Result:
    unready = _describe_unready(plan, state)
    if unready:
        return _abort(state, f"not all members were still ready: {unready}")
    if plan.to == p.CLUSTER:
        return dataclasses.replace(state, phase=FREEZING), (*actions, p.Freeze())
    # Members leave the cluster right after a block, so that the next one is a whole block time away.
    wait = min(3 * plan.block_time + 1, plan.limits.freeze)
    return dataclasses.replace(state, phase=FREEZING, n=state.height), (*actions, p.Timer("freeze", wait))


def _pause(plan: p.Plan, state: State, actions: tuple[p.Action, ...]) -> Result:
    """Ask every member to leave the old cluster after its newest block."""
    n = state.height
    pause_messages = tuple(p.Send(peer.id, p.Told("pause", n)) for peer in state.peers)
    peers = tuple(peer._replace(waits=True, height=0) for peer in state.peers)
    timers = (p.Timer("freeze", None), p.Timer("agree", plan.limits.agree))
    state = dataclasses.replace(state, phase=PAUSING, n=n, peers=peers)
    return state, (*actions, *pause_messages, p.Pause(n), *timers, p.Note("leaving_cluster", (("n", n),)))


def _choose_last_block(plan: p.Plan, state: State) -> Result:
    """Choose block N once all members have left the old cluster and reported their heights.

    It is the newest block that any of them holds, or the coordinator's newest one with ``plan.trust``.
    """
    if not state.own_height or not all(peer.follows and (peer.height or plan.trust) for peer in state.peers):
        return state, ()
    newest_held = state.own_height if plan.trust else max(state.own_height, *(peer.height for peer in state.peers))
    if newest_held < max(plan.floor, state.n) and not plan.trust:
        newest_produced = max(plan.floor, state.n)
        return _abort(
            state,
            f"block {newest_produced} was produced, but the newest block that a member still has is {newest_held}",
        )
    # ``Reach`` stops this host's node. The participants' heights do not prove that they can do without it, because they
    # may include blocks that are only in a Raft log.
    is_serving = state.own_height == newest_held and bool(state.peers) and not plan.trust
    state = dataclasses.replace(state, phase=AGREE, n=newest_held, ready=False, is_serving=is_serving)
    reach = () if is_serving else (p.Reach(newest_held, ""),)
    return _request_last_block(plan, state, (*reach, p.Note("frozen", (("n", newest_held),))))


def _on_frozen(plan: p.Plan, state: State, event: p.Frozen) -> Result:
    """Ask the joiners to confirm the last block of the single sequencer, which has stopped."""
    if event.n < state.height:
        return _abort(
            state, f"the sequencer stopped at height {event.n}, although it had already reported height {state.height}"
        )
    state = dataclasses.replace(state, phase=AGREE, n=event.n, hash=event.hash, ready=not plan.clients)
    hold_block: tuple[p.Action, ...] = (p.Reach(event.n, event.hash),) if plan.clients else ()
    note = p.Note("frozen", (("n", event.n), ("hash", event.hash)))
    return _request_last_block(plan, state, (*hold_block, p.Timer("agree", plan.limits.agree), note))


def _request_last_block(plan: p.Plan, state: State, actions: tuple[p.Action, ...]) -> Result:
    """Ask the participants for block N. From now on their nodes may be stopped until they receive the outcome."""
    state = dataclasses.replace(state, peers=tuple(peer._replace(waits=True) for peer in state.peers))
    return state, (*(_reach_message(state, peer) for peer in _peers_to_ask(plan, state)), *actions)


def _peers_to_ask(plan: p.Plan, state: State) -> tuple[Peer, ...]:
    """Return the participants to ask for block N: ``plan.first`` alone until it has acknowledged the block."""
    return tuple(peer for peer in state.peers if peer.id == plan.first and not peer.acked) or state.peers


def _reach_message(state: State, peer: Peer) -> p.Send:
    return p.Send(peer.id, p.Told("reach", state.n, state.hash))


def _on_ack(plan: p.Plan, state: State, event: p.Ack) -> Result:
    peer = _find_peer(state, event.member)
    if peer is None or event.n != state.n or state.phase != AGREE:
        return state, ()
    if not plan.trust:
        expected_hash = state.hash or event.hash
        if event.hash != expected_hash or not event.hash:
            return _abort(state, _fork_message(peer.id, state.n, event.hash, expected_hash))
        state = dataclasses.replace(state, hash=expected_hash)
    state = _replace_peer(state, peer._replace(acked=True, client=event.client))
    reach_messages = tuple(
        _reach_message(state, participant)
        for participant in state.peers
        if peer.id == plan.first and not participant.acked
    )
    actions: tuple[p.Action, ...] = (*reach_messages, p.Note("acknowledged", (("member", peer.id),)))
    if state.is_serving and all(participant.acked for participant in state.peers):
        return dataclasses.replace(state, is_serving=False), (p.Reach(state.n, ""), *actions)
    return _commit_if_agreed(plan, state, actions)


def _on_reached(plan: p.Plan, state: State, event: p.Reached) -> Result:
    expected_hash = state.hash or event.hash
    if event.hash != expected_hash:
        return _abort(state, _fork_message(plan.me, state.n, event.hash, expected_hash))
    return _commit_if_agreed(plan, dataclasses.replace(state, ready=True, hash=expected_hash, client=event.client), ())


def _commit_if_agreed(plan: p.Plan, state: State, actions: tuple[p.Action, ...]) -> Result:
    """Request the commit once this host and all participants hold block N. No other function requests it."""
    if not state.ready or any(not peer.acked for peer in state.peers):
        return state, actions
    for peer in state.peers:
        if plan.clients and not plan.trust and peer.client != state.client:
            participant_block, coordinator_block = peer.client or "no hash", state.client or "no hash"
            reason = (
                f"the execution client of {peer.id} has {participant_block} at block {state.n}, but that of {plan.me} "
                f"has {coordinator_block}"
            )
            return _abort(state, reason)
    stop_timers = (p.Timer("agree", None), p.Timer("grace", None))
    return dataclasses.replace(state, phase=COMMITTING), (*actions, *stop_timers, p.Commit(state.n, state.hash))


def _on_committed(state: State) -> Result:
    state = dataclasses.replace(state, phase=COMMITTED)
    commit_messages = tuple(
        p.Send(peer.id, p.Told("commit", state.n, state.hash)) for peer in state.peers if peer.connected
    )
    return state, (
        *commit_messages,
        p.Start(state.n, state.hash),
        p.Note("committed", (("n", state.n), ("hash", state.hash))),
    )


# ---- losses, limits, abort --------------------------------------------------------------------------------------


def _on_lost(plan: p.Plan, state: State, event: p.Lost) -> Result:
    peer = _find_peer(state, event.member)
    if peer is None or not peer.connected:
        return state, ()
    # An acknowledgement is valid only while its connection is open. The next connection starts with a new report.
    state = _replace_peer(state, Peer(peer.id, trouble="connection lost", waits=peer.waits, ended=peer.ended))
    if state.phase in (CLOSING, FREEZING):
        return _abort(state, f"{peer.id}: connection lost")
    if state.phase in (PAUSING, AGREE):
        return state, (p.Timer("grace", plan.limits.grace),)
    return state, ()


def _on_nack(state: State, event: p.Nack) -> Result:
    if state.phase in BEFORE_THE_COMMIT and state.phase != COMMITTING:
        return _abort(state, f"{event.member}: {event.reason}")
    return state, (p.Note("refused", (("member", event.member), ("reason", event.reason))),)


def _on_done(state: State, event: p.Done) -> Result:
    peer = _find_peer(state, event.member)
    if peer is None:
        return state, ()
    state = _replace_peer(state, peer._replace(ended=True))
    if state.phase in BEFORE_THE_COMMIT and state.phase != COMMITTING:
        return _abort(state, f"{event.member} was interrupted and returned to its previous mode")
    return state, ()


def _on_timer(plan: p.Plan, state: State, timer: str) -> Result:
    if timer == "arm" and state.phase == LISTEN:
        unready = _describe_unready(plan, state) or f"{plan.coordinator} did not report its height"
        return _abort(state, f"not all members were ready within {plan.limits.arm:g} s: {unready}")
    if timer == "freeze" and state.phase == FREEZING:
        return _pause(plan, state, ())
    if timer == "grace" and state.phase in (PAUSING, AGREE):
        lost_members = [peer.id for peer in state.peers if not peer.connected]
        return (
            _abort(state, f"lost the connection to {', '.join(lost_members)} before the commit")
            if lost_members
            else (state, ())
        )
    if timer == "agree" and state.phase in (PAUSING, AGREE):
        pending = _describe_unacknowledged(plan, state)
        return _abort(state, f"not all members confirmed the last block within {plan.limits.agree:g} s: {pending}")
    return state, ()


def _abort(state: State, reason: str) -> Result:
    abort_messages = tuple(p.Send(peer.id, p.Told("abort", reason=reason)) for peer in state.peers if peer.connected)
    stop_timers = tuple(p.Timer(name, None) for name in TIMERS)
    cancel = (p.Cancel(),) if state.phase in (CLOSING, FREEZING, PAUSING, AGREE) else ()
    # Start the node before sending any message, because no blocks are produced until it runs.
    state = dataclasses.replace(state, phase=RETURNING, reason=reason)
    return state, (*stop_timers, *cancel, p.Return(), *abort_messages, p.Note("aborting", (("reason", reason),)))


def _describe_unacknowledged(plan: p.Plan, state: State) -> str:
    """Describe the state of each participant that was asked for block N and has not acknowledged it."""
    peers = [peer for peer in _peers_to_ask(plan, state) if not peer.acked]
    peer_states = [f"{peer.id}: {peer.trouble or f'no answer, last at block {peer.height}'}" for peer in peers]
    return "; ".join(peer_states) or f"{plan.me} itself did not confirm it"


def _fork_message(member: str, n: int, actual_hash: str, expected_hash: str) -> str:
    return (
        f"{member} has {actual_hash or 'no known hash'} at height {n}, but the others have {expected_hash}: the chain "
        "has forked"
    )


def _find_peer(state: State, member: str) -> Peer | None:
    return next((peer for peer in state.peers if peer.id == member), None)


def _replace_peer(state: State, updated: Peer) -> State:
    return dataclasses.replace(state, peers=tuple(updated if peer.id == updated.id else peer for peer in state.peers))
