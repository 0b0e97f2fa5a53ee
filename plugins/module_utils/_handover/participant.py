# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The participant's state machine, on every member that takes part and is not the coordinator.

A participant assumes its new role only if it receives ``commit`` on a connection that proved the key of this run. No
response on a port, no silence and no timeout has that effect. It keeps its promise until it receives the outcome.
"""

from __future__ import annotations

import dataclasses

from . import protocol as p

READY = "ready"
"""Its node runs as before the handover."""
LEAVING = "leaving"
OUT = "out"
"""It has left its cluster, and has not promised to stay out."""
REACHING = "reaching"
HOLDING = "holding"
"""It has agreed on block N, and waits indefinitely for the outcome."""
STARTING = "starting"
RETURNING = "returning"
DONE = "done"


@dataclasses.dataclass(frozen=True)
class State:
    phase: str = READY
    connected: bool = False
    n: int = 0
    hash: str = ""
    client: str = ""
    reason: str = ""
    refused: str = ""
    """Why this host could not take part."""


Result = tuple[State, tuple[p.Action, ...]]


def initial(plan: p.Plan) -> State:
    return State()


def step(plan: p.Plan, state: State, event: p.Event) -> Result:
    if state.phase == DONE:
        return state, _final_messages(plan, state) if isinstance(event, (p.Connected, p.Told)) else ()
    if isinstance(event, p.Begin):
        return _on_begin(plan, state, event)
    if isinstance(event, p.Connected):
        return dataclasses.replace(state, connected=True), (p.Timer("silence", None), p.SendReport())
    if isinstance(event, p.Lost):
        state = dataclasses.replace(state, connected=False)
        return state, (p.Timer("silence", plan.limits.silence),) if _may_refuse(plan, state) else ()
    if isinstance(event, p.Told):
        return _on_message(plan, state, event)
    if isinstance(event, p.Due):
        return _on_timer(plan, state, event.timer)
    if isinstance(event, p.Paused) and state.phase == LEAVING:
        state = dataclasses.replace(state, phase=OUT)
        silent = () if state.connected else (p.Timer("silence", plan.limits.silence),)
        return state, (p.SendReport(), *silent, p.Note("left_cluster"))
    if isinstance(event, p.Reached) and state.phase == REACHING:
        state = dataclasses.replace(state, phase=HOLDING, n=event.n, hash=event.hash, client=event.client)
        note = p.Note("holding", (("n", event.n), ("hash", event.hash)))
        return state, (*_ack(plan, state), p.Timer("silence", None), note)
    if isinstance(event, p.Failed) and state.phase in (READY, LEAVING, REACHING):
        state = dataclasses.replace(state, refused=event.reason)
        return _return(state, event.reason, (p.Send(plan.coordinator, p.Nack(plan.me, event.reason)),))
    if isinstance(event, p.Started) and state.phase == STARTING:
        return _finish(plan, state, "committed", event.trouble)
    if isinstance(event, p.Returned) and state.phase == RETURNING:
        return _finish(plan, state, "aborted", state.reason + (f"; and {event.trouble}" if event.trouble else ""))
    return state, ()


def _on_begin(plan: p.Plan, state: State, event: p.Begin) -> Result:
    state = dataclasses.replace(state, n=event.n, hash=event.hash)
    if event.before == "committed":
        return _start(state, event.n, event.hash)
    if event.before == "promised":
        return dataclasses.replace(state, phase=HOLDING), ()
    if event.before and plan.to == p.SINGLE:
        # The cluster may have produced blocks with this member since, so it takes no further part in this handover.
        return _return(
            state, "its host or its handover process was interrupted before it had confirmed the last block", ()
        )
    if event.before:
        # It may have acknowledged block N before the interruption, so it waits indefinitely for the outcome.
        return state, ()
    wait = plan.limits.arm + plan.limits.freeze
    return state, (p.Timer("arm", wait), p.Note("handover_open", (("role", "participant"), ("to", plan.to))))


def _may_refuse(plan: p.Plan, state: State) -> bool:
    """Return whether this member may rejoin its cluster on its own, because it has not promised to stay out."""
    return plan.to == p.SINGLE and state.phase in (READY, OUT, REACHING)


def _on_message(plan: p.Plan, state: State, event: p.Told) -> Result:
    if event.kind == "close" and state.phase == READY:
        return state, (p.CloseIntake(),)
    if event.kind == "pause" and state.phase == READY:
        return dataclasses.replace(state, phase=LEAVING), (p.Timer("arm", None), p.Pause(event.n))
    if event.kind == "reach":
        if state.phase in (READY, OUT):
            state = dataclasses.replace(state, phase=REACHING, n=event.n, hash=event.hash)
            return state, (p.Timer("arm", None), p.Reach(event.n, event.hash))
        return state, _ack(plan, state) if state.phase == HOLDING else ()
    if event.kind == "commit" and state.phase in (READY, HOLDING):
        return _start(state, event.n, event.hash)
    if event.kind == "abort" and state.phase in (READY, LEAVING, OUT, REACHING, HOLDING):
        return _return(state, event.reason, ())
    return state, ()


def _ack(plan: p.Plan, state: State) -> tuple[p.Action, ...]:
    return (p.Send(plan.coordinator, p.Ack(plan.me, state.n, state.hash, state.client)),)


def _on_timer(plan: p.Plan, state: State, timer: str) -> Result:
    if timer == "silence" and _may_refuse(plan, state) and not state.connected:
        return _return(
            state,
            f"no contact with {plan.coordinator} for {plan.limits.silence:g} s, before this member had confirmed the "
            "last block",
            (),
        )
    if timer == "arm" and state.phase == READY:
        how = "connected, but never asked to stop" if state.connected else f"not connected to {plan.coordinator}"
        return _return(state, f"the handover timed out after {plan.limits.arm + plan.limits.freeze:g} s: {how}", ())
    return state, ()


def _start(state: State, n: int, digest: str) -> Result:
    state = dataclasses.replace(state, phase=STARTING, n=n, hash=digest, reason="")
    stop_timers = (p.Timer("arm", None), p.Timer("silence", None))
    return state, (p.Start(n, digest), *stop_timers, p.Note("committed", (("n", n), ("hash", digest))))


def _return(state: State, reason: str, refusal: tuple[p.Action, ...]) -> Result:
    cancel = (p.Cancel(),) if state.phase in (LEAVING, REACHING) else ()
    state = dataclasses.replace(state, phase=RETURNING, reason=reason)
    stop_timers = (p.Timer("arm", None), p.Timer("silence", None))
    return state, (*refusal, *cancel, p.Return(), *stop_timers, p.Note("returning", (("reason", reason),)))


def _finish(plan: p.Plan, state: State, outcome: str, reason: str) -> Result:
    state = dataclasses.replace(state, phase=DONE, reason=reason)
    return state, (*_final_messages(plan, state), p.Finish(outcome, reason))


def _final_messages(plan: p.Plan, state: State) -> tuple[p.Action, ...]:
    refusal = (p.Send(plan.coordinator, p.Nack(plan.me, state.refused)),) if state.refused else ()
    return (*refusal, p.Send(plan.coordinator, p.Done(plan.me)))
