# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Measure the downtime of a failover drill, and check that publishing continues."""

from __future__ import annotations

import typing as t
from itertools import pairwise

from ...module_utils._system.errors import HaError
from .._config.da_batching import submit_timeout_s
from .._config.timings import HEARTBEAT, duration_ms, timings
from .._findings.finding import BLOCK, NOTICE, WARN, format_table
from .._findings.typed_command import typed_command
from .._health.clients import client_reasons
from .._health.da import DA_HISTORY_LOST, DA_INCLUDED_BEHIND, check_da_health, node_settings
from .._health.da_access import MANUAL
from .._health.health import format_reasons
from .._health.reach import answer_reasons
from .._run.registered import Result
from .._run.run import Run
from .._run.running_nodes import block_times, find_leaders


class Fault(t.TypedDict):
    """A fault injected by a drill. ``led``: the leader before it. ``leads``: the leader after it."""

    kind: str
    pause_s: float
    led: str
    leads: str


class DrillResult(t.TypedDict):
    faults: t.Sequence[Fault]
    longest_s: float
    lines: t.Sequence[str]
    waits: str


class DaDrill(t.TypedDict):
    """How long a drill waits for a submission after each fault, 0 if it does not, and the ``sentence`` about that."""

    timeout_s: float
    sentence: str


def measure_drill(run: Run) -> DrillResult:
    """Return the downtime after each fault of this drill (``faults``, ``longest_s``), and ``lines`` to print.

    ``waits`` describes how long followers wait for an unresponsive leader, which is usually most of the downtime.
    Raises HaError if the blocks that were read do not reach back to the fault.
    """
    last = max(
        (status["height"] or 0 for status in run.results.statuses(Result.VERIFICATION_CURRENT).values()), default=0
    )
    times = {int(height): time / 1e9 for height, time in block_times(run.results.statuses(Result.DRILL_AFTER)).items()}
    if last not in times:
        raise HaError(
            f"Cannot measure the downtime: the last block before the fault is {last}, but only the blocks from "
            f"{min(times, default=0)} on were read. Run the drill again."
        )
    since = [time for height, time in times.items() if height >= last]
    fault: Fault = {
        "kind": str(run.values["kind"]),
        "pause_s": round(max((after - before for before, after in pairwise(since)), default=0.0), 1),
        "led": ", ".join(find_leaders(run.results.statuses(Result.VERIFICATION_CURRENT))),
        "leads": ", ".join(find_leaders(run.results.statuses(Result.DRILL_AFTER))),
    }
    faults = [*run.values["earlier"], fault]
    lines = [
        f"{one['led']} {one['kind']}: downtime {one['pause_s']:.1f} s, leader afterwards {one['leads']}"
        for one in faults
    ]
    waits = _describe_election_delay(run)
    return {
        "faults": faults,
        "longest_s": max(one["pause_s"] for one in faults),
        "lines": [*lines, waits],
        "waits": waits,
    }


def _describe_election_delay(run: Run) -> str:
    profiles = run.profiles
    now_ms = max((float(profile["heartbeat_ms"]) for profile in profiles.values()), default=0.0)
    round_trip_ms = run.sequencer_profile["round_trip_ms"]
    final = timings(round_trip_ms, run.settings.get("evnode_config_overrides"))
    final_ms = duration_ms(final[HEARTBEAT])

    def span(shortest_ms: float) -> str:
        return f"{shortest_ms / 1000:g} to {shortest_ms / 500:g} s"

    text = f"Followers waited {span(now_ms)} for an unresponsive leader before they started an election."
    if now_ms <= final_ms:
        return text
    # The drill has stopped the node whose lease needed the longer timeouts.
    return f"{text} To shorten this to {span(final_ms)}, run {typed_command('repair')}"


def check_da_before_drill(run: Run) -> DaDrill:
    """Return the ``timeout_s`` for a submission after each fault, 0 if there is none to wait for, and a ``sentence``.

    Raises HaError if a member could not publish, because the drill may make it the leader.
    """
    statuses, settings = run.results.statuses(Result.DRILL_DA_STATUS), node_settings(run, run.find_sequencer_profile())
    problems = [
        result._replace(severity=BLOCK)
        for result in check_da_health(statuses, settings)
        if result.severity == WARN and result.id not in (DA_INCLUDED_BEHIND.id, DA_HISTORY_LOST.id)
    ]
    if problems:
        raise HaError(f"A drill needs members that can all publish. No failure was injected.\n{format_table(problems)}")
    timeout_s = submit_timeout_s(settings)
    if timeout_s is None or str(settings.get("da.batch_min_items", 1)) not in ("0", "1"):
        return {"timeout_s": 0, "sentence": "Publishing was not checked, because the node waits for full batches."}
    return {"timeout_s": timeout_s, "sentence": "Publishing to the DA layer continued after each failure."}


def require_da_published(run: Run) -> None:
    """Raise HaError unless the leader after a fault has submitted a block that was produced since."""
    waited = run.results.parts(Result.DRILL_SUBMISSION, lambda each: each["submission"])
    if any(submission["done"] for submission in waited.values()):
        return
    seen = "; ".join(
        f"{name} has submitted up to block {submission['submitted']} of {submission['height']}"
        for name, submission in waited.items()
        if submission["submitted"] is not None
    )
    raise HaError(
        f"Blocks were not published to the DA layer within {float(run.values['timeout_s']):g} s after the leader "
        f"was {run.values['kind']} ({seen or 'no member responded'}). Run {typed_command('status')} and see "
        f"{MANUAL}#nothing-is-published."
    )


def require_clients_routed(run: Run) -> None:
    """Raise HaError unless clients reach the new leader."""
    statuses = run.results.statuses(Result.DRILL_CLIENTS)
    leader = next(iter(find_leaders(statuses)), None)
    findings = [*client_reasons(run, statuses, leader), *answer_reasons(run, statuses, leader)]
    if lines := format_reasons([finding.as_reason() for finding in findings if finding.severity != NOTICE]):
        raise HaError("\n".join([f"After the leader was {run.values['kind']}, the client path is broken.", *lines]))
