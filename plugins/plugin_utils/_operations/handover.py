# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Evaluate the receipts of a handover, after a cutover or a rollback."""

from __future__ import annotations

import functools
import re
import typing as t
from collections.abc import Callable, Mapping

from ...module_utils._types.mode import Mode
from ...module_utils._types.status import Receipt
from .._findings.typed_command import typed_command
from .._health.table import rows_from_modes
from .._run.chain import Statistics, StatusRow
from .._run.module_results import ReceiptResult, TaskResult
from .._run.registered import Result
from .._run.results import reason_of
from .._run.run import Run
from .._run.sequencer_host import describe_inventory_edit
from .._run.vault import Verbatim
from .abandoned_block import describe_failure, describe_removals
from .rollback_target import rollback_command

Verdict = t.Literal["healthy", "aborted", "unhealthy", "unknown"]


class Outcome(t.NamedTuple):
    """Result of a handover.

    ``verdict``: ``healthy`` (committed, and enough members hold the next block), ``aborted`` (nothing was committed),
    ``unhealthy`` (committed, and not enough hold the next block), ``unknown`` (the sequencer's host gave no receipt).
    ``healthy``: the members that hold the next block; after an abort, the sequencer's host if it has seen a new block.
    """

    verdict: Verdict
    height: int | None
    hash: str | None
    healthy: list[str]
    stragglers: dict[str, str]
    reason: str


class _HandoverEndRequired(t.TypedDict):
    verdict: Verbatim[Verdict]
    height: int | None
    hash: str | None
    healthy: t.Sequence[str]
    stragglers: t.Mapping[str, str]
    reason: str
    sentence: str
    summary: str
    short: str
    pause_s: float | None
    receipt: Receipt
    stats: Statistics


class HandoverResult(_HandoverEndRequired, total=False):
    """The outcome of a handover, with the sequencer's receipt. ``short`` is a one-line form of ``summary``."""

    note: str
    producing: str
    members: t.Sequence[StatusRow]


def handover_outcome(receipts: Mapping[str, ReceiptResult | None], sequencer: str, required: int) -> Outcome:
    """Evaluate the members' receipts; only that of the sequencer's host says whether the handover was committed.

    ``required``: how many members have to hold the next block.
    """
    member_receipts = {name: (result or {}).get("receipt") or {} for name, result in receipts.items()}
    sequencer_receipt = member_receipts.get(sequencer) or {}
    height, digest = sequencer_receipt.get("n"), sequencer_receipt.get("hash")
    if not sequencer_receipt:
        return Outcome("unknown", None, None, [], {}, _why_silent(receipts.get(sequencer)))
    if sequencer_receipt.get("outcome") != "committed":
        reason = str(sequencer_receipt.get("reason") or "no reason was recorded")
        silent = {name: _why_silent(result) for name, result in receipts.items() if not member_receipts[name]}
        problems = [str(receipt["problem"]) for receipt in member_receipts.values() if receipt.get("problem")]
        details = "; ".join([*(f"{name} {why}" for name, why in silent.items()), *problems])
        producers = [sequencer] if sequencer_receipt.get("healthy") else []
        return Outcome("aborted", height, digest, producers, {}, f"{reason} ({details})" if details else reason)
    healthy, stragglers = [], {}
    for name, receipt in member_receipts.items():
        if receipt.get("outcome") == "committed" and receipt.get("healthy"):
            healthy.append(name)
        else:
            problem = receipt.get("problem") or receipt.get("reason")
            stragglers[name] = str(reason_of(receipts.get(name)) or problem or f"is at height {receipt.get('height')}")
    if len(healthy) >= required:
        return Outcome("healthy", height, digest, healthy, stragglers, "")
    reasons = "; ".join(f"{name}: {why}" for name, why in stragglers.items())
    return Outcome(
        "unhealthy",
        height,
        digest,
        healthy,
        stragglers,
        f"too few members have block {_next_height(height)}: {reasons}",
    )


def _why_silent(result: TaskResult | None) -> str:
    return reason_of(result) or str((result or {}).get("msg") or "reported no result")


def _next_height(height: int | None) -> int | str:
    return height + 1 if isinstance(height, int) else "N+1"


_DOWNTIME_STEPS = {"stop_s": "stop the old producer", "agree_s": "agree on the last block", "commit_s": "commit"}
_LAST_DOWNTIME_STEP = "start, election and first block"


def pause_s(receipt: Receipt) -> float | None:
    """Return the downtime in seconds, from the timestamps of blocks N and N+1. None if one of them is unknown."""
    times, number = receipt.get("block_time_ns") or {}, receipt.get("n")
    last, first = times.get(str(number)), times.get(str(_next_height(number)))
    return None if last is None or first is None else (int(first) - int(last)) / 1e9


def split_downtime(downtime: float | None, parts: Mapping[str, float]) -> dict[str, float]:
    """Split the downtime into consecutive steps that add up to it, in hundredths of a second.

    The downtime comes from block timestamps, and a block is seen later than its timestamp. So the last step is the
    remainder, and not its own measurement.
    """
    if downtime is None or not parts:
        return {}
    steps, remaining = {}, round(downtime, 2)
    for key, label in _DOWNTIME_STEPS.items():
        if key in parts:
            steps[label] = min(round(parts[key], 2), remaining)
            remaining = round(remaining - steps[label], 2)
    return {**steps, _LAST_DOWNTIME_STEP: remaining}


def describe_downtime(receipt: Receipt) -> str | None:
    """Return the downtime of a handover, and for how long clients were refused if that is longer; None if unknown."""
    downtime_s = pause_s(receipt)
    if downtime_s is None:
        return None
    parts = receipt.get("parts") or {}
    closed_s = parts.get("clients_held_s") or parts.get("clients_refused_s") or 0
    effect = "The proxy held requests" if "clients_held_s" in parts else "Clients were refused"
    clients = f" {effect} for {closed_s:.1f} s." if round(closed_s, 1) > round(downtime_s, 1) else ""
    return f"Downtime: {downtime_s:.1f} s after block {receipt.get('n')}.{clients}"


def handover_summary(receipt: Receipt) -> str:
    """Return a readable summary of a receipt: the last block, the downtime and the duration of each part."""
    if not receipt:
        return "The sequencer's host reported no result of the handover."
    if receipt.get("outcome") != "committed":
        return f"Aborted before the commit: {receipt.get('reason') or 'no reason was recorded'}."
    number, pause = receipt.get("n"), pause_s(receipt)
    lines = [
        f"Block production stopped after block {number} ({receipt.get('hash')}) and resumed at {_next_height(number)}."
    ]
    if pause is not None:
        lines.append(f"Downtime: {pause:.1f} s.")
    if phases := split_downtime(pause, receipt.get("parts") or {}):
        lines.append(f"Phases: {'; '.join(f'{label} {seconds:.2f} s' for label, seconds in phases.items())}.")
    return " ".join(lines)


def _retry_advice(receipt: Receipt, command: str) -> str:
    """Return the downtime of an aborted handover, and whether a retry can help."""
    gap, repeats = receipt.get("gap_s"), int(receipt.get("repeats") or 0)
    sentences = [] if gap is None else [f"Downtime: {gap:.1f} s."]
    if repeats:
        times = "the previous attempt" if repeats == 1 else f"the previous {repeats} attempts"
        sentences.append(f"The same problem aborted {times}. Fix it before you run the command again.")
    else:
        sentences.append(f"To retry, run {command}.")
    return " ".join(sentences)


def cutover_sentence(outcome: Outcome, receipt: Receipt) -> str:
    """Return the closing message of a failed cutover: its cause, and whether the sequencer produces blocks.

    ``receipt``: that of the sequencer's host.
    """
    if outcome.verdict == "aborted" and outcome.healthy:
        return (
            f"Cutover aborted: {outcome.reason}. The single sequencer produces blocks as before. "
            f"{_retry_advice(receipt, 'the same command again')}"
        )
    if outcome.verdict == "aborted":
        return (
            f"Cutover aborted before the commit: {outcome.reason}. The sequencer's host has seen no new block since. "
            "Check the log of its node. Once it produces blocks, run the same command again."
        )
    if outcome.verdict == "unknown":
        return (
            f"It is unknown whether the cutover was committed: there is no result from the sequencer's host "
            f"({outcome.reason}). Make that host reachable and run the same command again. It will finish the "
            "migration or tell you what to do."
        )
    return (
        f"The cluster produced no block before the timeout ({outcome.reason})."
        if outcome.verdict == "unhealthy"
        else ""
    )


def rollback_sentence(back: Outcome, receipt: Receipt, command: str | None = None) -> str:
    """Return the closing message of a failed rollback. ``command``: the one that repeats it."""
    command = command or typed_command("rollback")
    if back.verdict in ("unhealthy", "unknown"):
        return (
            f"The sequencer's host reported no new block after the rollback ({back.reason}). Check it with "
            f"{typed_command('status')} and then run {command} again."
        )
    produces = "which is producing blocks" if back.healthy else "but the sequencer's host has seen no new block since"
    return (
        f"Rollback aborted: {back.reason}. The members rejoined the cluster, {produces}. "
        f"{_retry_advice(receipt, command + ' again')}"
    )


def cutover_outcome(run: Run) -> HandoverResult:
    """Return the outcome of the handover to the cluster: ``verdict``, ``stragglers``, ``reason`` and ``sentence``."""
    results = run.results.by_member(Result.HANDOVER_RESULT)
    required = run.chain["cluster"]["quorum"]
    outcome = _with_names(run, handover_outcome(results, run.sequencer, required))
    handover = _handover_result(run, outcome, cutover_sentence)
    # A change of members creates a new cluster, so this run has rolled back the old one first.
    rollback = run.values.get("rollback") or {}
    if rollback.get("pause_s") is not None:
        handover["short"] = f"{rollback['short']} {handover['short']}"
        handover["stats"] = {**handover["stats"], "evnode_summary": handover["short"]}
    return handover


def rollback_outcome(run: Run) -> HandoverResult:
    """Return the outcome of the handover to the single sequencer, with the same keys."""
    results = run.results.by_member(Result.HANDOVER_RESULT, run.chain["raft_members"])
    outcome = _with_names(run, handover_outcome(results, run.sequencer, 1))
    command = rollback_command(run, is_forced=bool(run.settings.get("evnode_rollback_trust")))
    handover = _handover_result(run, outcome, functools.partial(rollback_sentence, command=command))
    receipts = run.results.receipts(Result.HANDOVER_RESULT)
    if outcome.verdict != "healthy":
        handover["sentence"] = describe_failure(receipts, run.sequencer) or handover["sentence"]
    else:
        transfers = _describe_transfers(receipts, handover["pause_s"])
        for sentence in filter(None, [transfers, *describe_removals(receipts, run.sequencer)]):
            handover["short"] += f" {sentence}"
            handover["summary"] += f" {sentence}"
        handover["producing"] = f"{run.sequencer} produces blocks as the single sequencer. {handover['short']}"
        # A change of members rolls back too, but then builds a new cluster.
        if run.chain["state"] != "regroup":
            handover["note"] = " ".join(
                filter(None, [handover["short"], _inventory_note(run), _leftover_keys_note(run)])
            )
            summary = f"{run.sequencer} produces blocks as the single sequencer. {handover['note']}"
            handover["stats"] = {**handover["stats"], "evnode_summary": summary}
        handover["members"] = rows_from_modes(
            {name: Mode.SINGLE if name == run.sequencer else Mode.FOLLOWER for name in results},
            {name: receipts[name].get("height") for name in results},
        )
    return handover


def _describe_transfers(receipts: Mapping[str, Receipt], handover_s: float | None) -> str | None:
    """Return the downtime of the leadership transfers before a rollback, or None if there were none."""
    downtimes = [seconds for receipt in receipts.values() for seconds in receipt.get("transfer_downtimes_s", ())]
    if not downtimes:
        return None
    transfers = "The leadership transfer" if len(downtimes) == 1 else f"The {len(downtimes)} leadership transfers"
    if handover_s is None or None in downtimes:
        return f"{transfers} before the rollback added downtime that was not measured."
    added_s = sum(filter(None, downtimes))
    return f"{transfers} before the rollback added {added_s:.1f} s (total downtime {handover_s + added_s:.1f} s)."


def _inventory_note(run: Run) -> str | None:
    edit = describe_inventory_edit(run.inventory_sequencer, run.sequencer, run.lost)
    return f"Now update the inventory: {edit}." if edit else None


def _leftover_keys_note(run: Run) -> str:
    if not run.joiners:
        return ""
    return (
        f"The signing key is still on {', '.join(run.joiners)}. To remove it and the nodes from there, run "
        f"{typed_command('remove')}"
    )


def _with_names(run: Run, outcome: Outcome) -> Outcome:
    """Return the outcome with the names of the inventory in place of the node ids that the hosts know."""
    reason = outcome.reason
    for cluster in filter(None, (run.chain["cluster"], run.chain["old"])):
        for member in cluster["members"]:
            reason = re.sub(rf"(?<![\w.-]){re.escape(str(member['node_id']))}(?![\w-])", str(member["name"]), reason)
    return outcome._replace(reason=reason)


def _handover_result(run: Run, outcome: Outcome, describe: Callable[[Outcome, Receipt], str]) -> HandoverResult:
    """Return the outcome of a handover together with the receipt of the sequencer's host."""
    receipt = run.results.receipts(Result.HANDOVER_RESULT).get(run.sequencer) or {}
    summary, pause = handover_summary(receipt), pause_s(receipt)
    short = describe_downtime(receipt) or summary
    statistics = {"evnode_summary": short, "evnode_last_block": outcome.height, "evnode_pause_s": pause}
    return {
        "verdict": outcome.verdict,
        "height": outcome.height,
        "hash": outcome.hash,
        "healthy": outcome.healthy,
        "stragglers": outcome.stragglers,
        "reason": outcome.reason,
        "sentence": describe(outcome, receipt),
        "summary": summary,
        "short": short,
        "pause_s": pause,
        "receipt": receipt,
        "stats": statistics,
    }
