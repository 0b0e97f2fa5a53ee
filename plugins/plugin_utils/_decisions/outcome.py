# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Evaluate the receipts of a handover, and check whether a rollback is possible."""

from __future__ import annotations

import typing as t
from collections import Counter

from .._model.members import quorum
from .._settings.inventory import Registered, reason_of

if t.TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from .._model.status import LastBlock, Receipt, Status


class Outcome(t.NamedTuple):
    """Result of a handover.

    ``verdict``: ``healthy`` (committed, and enough members hold the next block), ``aborted`` (nothing was committed),
    ``unhealthy`` (committed, and not enough hold the next block), ``unknown`` (the sequencer's host gave no receipt).
    ``healthy``: the members that hold the next block; after an abort, the sequencer's host if it has seen a new block.
    """

    verdict: str
    height: int | None
    hash: str | None
    healthy: list[str]
    stragglers: dict[str, str]
    reason: str


def handover_outcome(receipts: Mapping[str, Registered | None], sequencer: str, required: int) -> Outcome:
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


def _why_silent(result: Registered | None) -> str:
    return reason_of(result) or str((result or {}).get("msg") or "reported no result")


def _next_height(height: int | None) -> int | str:
    return height + 1 if isinstance(height, int) else "N+1"


def last_block_of(receipts: Mapping[str, Receipt | None], sequencer: str) -> LastBlock:
    """Return height (``n``) and hash of the last block before the latest handover, empty if they are unknown.

    They are in the sequencer's receipt. If it lacks them (full disk, lost host), the receipts of the members that
    committed in the same run are used, provided that these agree.
    """
    sequencer_receipt = receipts.get(sequencer) or {}
    if sequencer_receipt.get("n") is not None:
        return {"n": sequencer_receipt["n"], "hash": sequencer_receipt.get("hash") or ""}
    committed = [receipt for receipt in receipts.values() if receipt and receipt.get("outcome") == "committed"]
    run = sequencer_receipt.get("run") or max((str(receipt.get("run")) for receipt in committed), default="")
    last_blocks = {(receipt.get("n"), receipt.get("hash")) for receipt in committed if receipt.get("run") == run}
    if len(last_blocks) != 1:
        return {}
    height, block_hash = last_blocks.pop()
    return {"n": height, "hash": block_hash} if height is not None and block_hash else {}


def rollback_error(
    statuses: Mapping[str, Registered | None],
    last_block: LastBlock | None,
    sequencer: str,
    trust: str = "",
    left_out: Sequence[str] = (),
) -> str:
    """Return why a rollback is refused, empty if it is possible. Nothing has been stopped at this point.

    ``left_out``: members of the cluster that are not in the inventory, so their blocks are unknown. Without a quorum
    among them they cannot have produced a block alone. ``trust``: value of ``evnode_rollback_trust``, the host whose
    block store is used whatever the other members hold.
    """
    if trust:
        return (
            ""
            if trust == sequencer
            else (
                f"evnode_rollback_trust is {trust}, but the host in the group evnode_sequencer is {sequencer}. Set "
                "both to the host whose block store you want to keep."
            )
        )
    advice = (
        f"Bring all members back and run again, or pass -e evnode_rollback_trust={sequencer} to continue from the "
        f"block store of {sequencer}, at the risk of losing blocks that only other members have."
    )
    total = len(statuses) + len(left_out)
    if len(left_out) >= quorum(total):
        return (
            f"{', '.join(left_out)} are missing from the inventory. They are a quorum of the cluster's {total} "
            f"members, so they may have blocks that no other member has. {advice}"
        )
    silent = {name: reason for name, result in statuses.items() if (reason := reason_of(result))}
    if silent:
        reasons = "; ".join(f"{name} {why}" for name, why in sorted(silent.items()))
        return f"A member that could not be queried may have blocks that no other member has: {reasons}. {advice}"
    member_statuses: dict[str, Status | None] = {
        name: (result or {}).get("status") for name, result in statuses.items()
    }
    differing = _describe_forks(member_statuses, last_block or {})
    return (
        f"The members have different blocks at the same height (a fork). {'; '.join(differing)}. {advice}"
        if differing
        else ""
    )


def _describe_forks(statuses: Mapping[str, Status | None], last_block: LastBlock) -> list[str]:
    """Describe each block that was read and differs between members, or from the last block before the handover."""
    differences = []
    member_hashes = {name: _hashes(status) for name, status in statuses.items() if status}
    for height in sorted({height for hashes in member_hashes.values() for height in hashes}):
        hashes_at_height = {name: hashes[height] for name, hashes in member_hashes.items() if height in hashes}
        expected_hash = str(last_block.get("hash") or "") if height == last_block.get("n") else ""
        expected_hash = expected_hash or Counter(hashes_at_height.values()).most_common(1)[0][0]
        source = (
            "the cutover recorded" if height == last_block.get("n") and last_block.get("hash") else "other members have"
        )
        differences += [
            f"{name}: block {height} has hash {block_hash}, but {source} {expected_hash}"
            for name, block_hash in sorted(hashes_at_height.items())
            if block_hash != expected_hash
        ]
    return differences


def _hashes(store: Status) -> dict[int, str]:
    """Return the hashes of the blocks that were read from a block store, by height."""
    hashes = {int(height): str(header["hash"]) for height, header in store["headers"].items() if header["hash"]}
    if store["height"] and store["head_hash"]:
        hashes[store["height"]] = store["head_hash"]
    return hashes


def max_height(statuses: Mapping[str, Status], last_block: LastBlock) -> int:
    """Return the greatest height that a member reports, or that of the last handover if it is greater."""
    heights = [status["height"] for status in statuses.values() if status["height"] is not None]
    return max([*heights, int(last_block.get("n") or 0)])


def heights_to_compare(statuses: Mapping[str, Status], last_block: LastBlock, count: int = 5) -> list[int]:
    """Return the heights at which members are compared: N, N+1 and the last ``count`` that every member has."""
    member_heights = [status["height"] for status in statuses.values() if status["height"] is not None]
    if not member_heights:
        return []
    common_height = min(member_heights)
    heights = set(range(max(1, common_height - count + 1), common_height + 1))
    if last_block.get("n") is not None:
        heights.update(height for height in (last_block["n"], last_block["n"] + 1) if height <= common_height)
    return sorted(heights)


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
    refused_s = (receipt.get("parts") or {}).get("clients_refused_s") or 0
    clients = f" Clients were refused for {refused_s:.1f} s." if round(refused_s, 1) > round(downtime_s, 1) else ""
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


def rollback_sentence(back: Outcome, receipt: Receipt) -> str:
    """Return the closing message of a failed rollback."""
    if back.verdict in ("unhealthy", "unknown"):
        return (
            f"The sequencer's host reported no new block after the rollback ({back.reason}). Check it with --tags "
            "status, then run --tags rollback again."
        )
    produces = "which is producing blocks" if back.healthy else "but the sequencer's host has seen no new block since"
    return (
        f"Rollback aborted: {back.reason}. The members rejoined the cluster, {produces}. "
        f"{_retry_advice(receipt, '--tags rollback again')}"
    )
