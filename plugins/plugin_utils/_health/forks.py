# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tell a fork from an orphaned block, and decide which history has to be kept: the one that the DA layer got first.

A node that syncs from the DA layer takes the first block that it finds for a height.
"""

from __future__ import annotations

import typing as t
from collections.abc import Iterator, Mapping, Sequence

from ...module_utils._types.forks import DaAnswer, DaHeader, DaSearch
from ...module_utils._types.mode import Mode
from ...module_utils._types.status import Status
from .._findings.finding import ALL, DEGRADED, DOWN, NOTICE, Finding
from .._findings.typed_command import typed_command
from .._run.run import Run
from .._run.running_nodes import find_leaders
from . import catalog
from .block_comparison import Comparison, Split, list_shared_breaks
from .in_sync import rebuild_command
from .stranded_blocks import describe_heights

MANUAL = "docs/troubleshoot/fork.md"
KEEP_DATA = "Keep its data until the fork is resolved."


class Fork(t.NamedTuple):
    """``message``: who differs, and what the DA layer has. ``sides``: the hosts with each history.

    ``keepers``: those with the history that was submitted first, the longest first. Empty if that is unknown.
    """

    message: str
    sides: Sequence[Sequence[str]]
    keepers: Sequence[str] = ()

    @property
    def losers(self) -> list[str]:
        """The hosts whose history is known not to be the submitted one."""
        return sorted(name for side in self.sides for name in side if self.keepers and name not in self.keepers)


class Orphan(t.NamedTuple):
    """``holders`` have a block that the DA layer did not get first, and ``intact`` have the chain's."""

    height: int
    holders: Sequence[str]
    intact: Sequence[str]


class Histories(t.NamedTuple):
    """``fork``: the lowest one. ``shared_breaks``: blocks that are not the parent of the next one on any host."""

    fork: Fork | None = None
    orphans: Sequence[Orphan] = ()
    shared_breaks: Sequence[int] = ()

    def list_orphaned(self, name: str) -> list[int]:
        return [orphan.height for orphan in self.orphans if name in orphan.holders]


def read_histories(run: Run, statuses: Mapping[str, Status]) -> Histories:
    return judge_histories(Comparison.of(run, statuses))


def judge_histories(comparison: Comparison) -> Histories:
    """During a fork no block counts as orphaned, because it is not settled what the chain is."""
    orphans = []
    for split in comparison.splits:
        answer = _find_answer(comparison, comparison.search_for_split(split)) if split.is_exact else None
        keepers = _find_first_side(comparison, split, answer)
        if orphan := _as_orphan(comparison, split, answer, keepers):
            orphans.append(orphan)
        else:
            fork = _describe_split(comparison, split, answer, keepers)
            # A node that keeps exiting responds now and then. Another one that never did may have more blocks.
            if not keepers or any(comparison.is_rejecting(name) for name in keepers):
                return Histories(_add_silent_keepers(comparison, fork))
            return Histories(fork)
    if published := _find_published_elsewhere(comparison):
        return Histories(published)
    for name in comparison.list_unexplained():
        if doubt := _describe_doubt(comparison, name):
            return Histories(doubt)
    return Histories(None, orphans, sorted(list_shared_breaks(comparison.stores)))


def _find_answer(comparison: Comparison, search: DaSearch | None) -> DaAnswer | None:
    """Return the most conclusive of the hosts' answers: the earliest header, or else a complete search."""

    def rank(answer: DaAnswer) -> tuple[bool, int, bool, bool]:
        header = answer["header"]
        return not header, header["da_height"] if header else 0, bool(answer["error"]), answer["is_gone"]

    if search is None:
        return None
    # What differs from the blocks of a suspect shows nothing about the other hosts' blocks.
    suspects = [] if search["times"] else comparison.list_unexplained()
    samples = [sample for name, sample in comparison.samples.items() if name not in suspects]
    answers = [each for sample in samples for each in sample["da"] if each["search"]["subject"] == search["subject"]]
    return min(answers, key=rank, default=None)


def _find_first_side(comparison: Comparison, split: Split, answer: DaAnswer | None) -> Sequence[str]:
    """Return the hosts whose block the DA layer got first, none if that is unknown."""
    if not answer or answer["error"]:
        return ()
    times = [comparison.time_of_side(side, split.first) for side in split.sides]
    if header := answer["header"]:
        wanted = header["time_ns"] if header["time_ns"] in times else None
        matching = [side for side, time_ns in zip(split.sides, times, strict=True) if time_ns == wanted]
    elif answer["search"]["times"]:
        return ()
    else:  # the DA layer has no other block than that of the running nodes
        matching = [side for side, time_ns in zip(split.sides, times, strict=True) if time_ns]
    return matching[0] if len(matching) == 1 else ()


def _as_orphan(comparison: Comparison, split: Split, answer: DaAnswer | None, keepers: Sequence[str]) -> Orphan | None:
    if not split.is_one_block or not answer or answer["error"]:
        return None

    def continues(name: str) -> bool:
        return comparison.samples[name]["stored"] > split.first and split.first not in comparison.breaks_of(name)

    def is_chain(side: Sequence[str]) -> bool:
        return any(map(continues, side)) and not any(split.first in comparison.breaks_of(name) for name in side)

    chains = [side for side in split.sides if is_chain(side)]
    if len(chains) != 1 or (answer["header"] and keepers != chains[0]):
        return None
    return Orphan(split.first, sorted(name for side in split.sides if side != chains[0] for name in side), chains[0])


def _describe_split(comparison: Comparison, split: Split, answer: DaAnswer | None, keepers: Sequence[str]) -> Fork:
    def end_of_history(name: str) -> tuple[int, bool]:
        """After a break, a store has the other side's blocks."""
        sample = comparison.samples[name]
        breaks = [height for height in comparison.breaks_of(name) if height >= split.first]
        return min(breaks, default=sample["stored"]), sample["is_running"]

    heights = describe_heights(range(split.first, split.last + 1))
    sides = "; ".join(", ".join(side) for side in split.sides)
    message = f"The chain has forked: the members have different versions of {heights} ({sides})."
    if keepers:
        header = answer["header"] if answer else None
        if header:
            return Fork(
                f"{message} {_describe_submitted(keepers, header)}",
                split.sides,
                sorted(keepers, key=end_of_history, reverse=True),
            )
        verdict = f"The DA layer has no other history than that of {', '.join(keepers)}."
        return Fork(f"{message} {verdict}", split.sides, keepers)
    if not split.is_exact:
        reason = f"block {split.first - 1} could not be compared, so the fork may begin earlier"
    elif answer and not answer["error"]:
        reason = f"it has none of these versions of block {split.first}"
    else:
        reason = _describe_error(answer)
    return Fork(f"{message} {_describe_unknown(reason)}", split.sides)


def _describe_sign(comparison: Comparison, name: str) -> str:
    if breaks := _list_own_breaks(comparison, name):
        return f"{name} has a block {breaks[0]} that is not the parent of the next"
    return f"{name} rejects the leader's blocks"


def _list_own_breaks(comparison: Comparison, name: str) -> list[int]:
    return sorted(set(comparison.breaks_of(name)) - list_shared_breaks(comparison.stores))


def _find_published_elsewhere(comparison: Comparison) -> Fork | None:
    """Return a fork if the DA layer has a history that none of the hosts has whose blocks could be read."""
    suspects, headers = comparison.list_unexplained(), {}
    for name in suspects:
        answer = _find_answer(comparison, comparison.search_for_unexplained(name))
        if answer and answer["header"]:
            headers[name] = answer["header"]
    if not headers:
        return None
    keepers = sorted(headers, key=lambda name: comparison.samples[name]["stored"], reverse=True)
    witnesses = [
        name
        for name, sample in comparison.samples.items()
        if any(each["header"] and not each["search"]["times"] for each in sample["da"])
    ]
    others = [name for name in witnesses if name not in suspects]
    header = min(headers.values(), key=lambda each: each["height"])
    message = (
        f"The chain has forked: {', and '.join(_describe_sign(comparison, name) for name in headers)}. The DA layer "
        f"has another block {header['height']} than {', '.join(others)}. {_describe_submitted(list(headers), header)}"
    )
    return Fork(message, [keepers, others], keepers)


def _add_silent_keepers(comparison: Comparison, fork: Fork) -> Fork:
    published = _find_published_elsewhere(comparison)
    if published and set(fork.keepers) <= set(published.keepers) and not set(fork.losers) & set(published.keepers):
        return published
    return fork


def _describe_doubt(comparison: Comparison, name: str) -> Fork | None:
    """A node also rejects blocks if its own state is damaged. That is no fork, if the DA layer agrees with the rest."""
    answer = _find_answer(comparison, search := comparison.search_for_unexplained(name))
    breaks = _list_own_breaks(comparison, name)
    # Otherwise a start of the node settles it.
    can_only_ask_da = not breaks or "start" in comparison.stores[name]["reasons"]
    if can_only_ask_da and (not search or (answer and (answer["is_gone"] or not answer["error"]))):
        return None
    reason = f"the blocks of {name} could not be compared, because a node is down or has pruned them"
    if can_only_ask_da:
        reason = _describe_error(answer)
    return Fork(f"The chain may have forked: {_describe_sign(comparison, name)}. {_describe_unknown(reason)}", [[name]])


def _describe_submitted(keepers: Sequence[str], header: DaHeader) -> str:
    return (
        f"The history of {', '.join(keepers)} was submitted to the DA layer first (block {header['height']} is at DA "
        f"height {header['da_height']})."
    )


def _describe_unknown(reason: str) -> str:
    return f"It is unknown which history has been submitted to the DA layer: {reason.rstrip('.')}."


def _describe_error(answer: DaAnswer | None) -> str:
    return (answer["error"] if answer else None) or "no running node could search it"


def list_rebuildable(fork: Fork, statuses: Mapping[str, Status]) -> list[str]:
    """Return the members that a rebuild puts on the submitted history. The leader must have that history."""
    leaders = find_leaders(statuses)
    return fork.losers if leaders and set(leaders) <= set(fork.keepers) else []


class Advice(t.NamedTuple):
    """``playbook``: the one that ``text`` asks to run, for ``member``."""

    text: str
    playbook: str | None = None
    member: str = ALL


def advise_on_fork(run: Run, fork: Fork, statuses: Mapping[str, Status]) -> Advice:
    """Return the next step. No command in it discards the submitted history."""
    absent = [name for name in dict.fromkeys([*run.names, *run.lost]) if name not in statuses]
    if not fork.keepers:
        first = f" Bring back {', '.join(absent)}." if absent else ""
        return Advice(f"Delete nothing, and rebuild no member.{first} See {MANUAL}#unknown-history")
    keep = f"Keep the data of {', '.join(sorted(fork.keepers))}."
    if not any(status["mode"] == Mode.RAFT for status in statuses.values()):
        if all(statuses[name]["mode"] == Mode.FOLLOWER for name in fork.keepers):
            return Advice(f"{keep} See {MANUAL}#unknown-history")
        return Advice(
            f"Stop the node's unit on {', '.join(fork.losers)}. To replace their blocks and return to a cluster, run "
            f"{typed_command(evnode_seed='copy')} (see {MANUAL}#return-to-a-cluster)",
            "migrate",
        )
    if losers := list_rebuildable(fork, statuses):
        source = min(fork.keepers, key=lambda name: (statuses[name]["height"] is None, bool(statuses[name]["leader"])))
        command = typed_command("rebuild", evnode_rebuild=losers[0], evnode_seed="copy", evnode_seed_from=source)
        return Advice(
            f"The leader has that history. To give it to {losers[0]}, run {command} (see {MANUAL}#fork)",
            "rebuild",
            losers[0],
        )
    settings = {"evnode_rollback_trust": fork.keepers[0]}
    step = "To continue that history and discard the other"
    if absent:
        settings["evnode_rollback_lost"] = ",".join(absent)
        step = (
            f"Bring back {', '.join(absent)}, which may have more of that history, and check the status again. If "
            "that is impossible"
        )
    return Advice(f"{keep} {step}, run {typed_command('rollback', **settings)} (see {MANUAL}#fork)", "rollback")


def describe_shared_break(height: int) -> str:
    return (
        f"Block {height} is not the parent of the next block on any responding host. A fork or an orphaned block has "
        "left this behind, and no rebuild removes it."
    )


def history_reasons(run: Run, statuses: Mapping[str, Status], producer: str | None) -> Iterator[Finding]:
    histories = read_histories(run, statuses)
    if fork := histories.fork:
        # The full nodes of a single sequencer cannot harm its chain.
        is_cluster = any(status["mode"] == Mode.RAFT for status in statuses.values())
        severity = DEGRADED if producer and not is_cluster and producer not in fork.losers else DOWN
        advice = advise_on_fork(run, fork, statuses)
        yield catalog.FORK(advice.member, fork.message, advice.text, severity=severity, command=advice.playbook)
    for name, status in statuses.items():
        if heights := histories.list_orphaned(name):
            message = f"{name} has an orphaned block at height {', '.join(map(str, heights))}."
            remedy = f"While another member is the leader, run {rebuild_command(name, status)}"
            yield catalog.SECOND_HISTORY(name, message, remedy, command="rebuild")
    for height in histories.shared_breaks:
        yield catalog.SECOND_HISTORY(ALL, describe_shared_break(height), f"See {MANUAL}#limits", severity=NOTICE)


def withhold_rebuilds(findings: Sequence[Finding]) -> list[Finding]:
    """During a fork, only its own remedy may name a member to rebuild."""
    if not any(finding.id == catalog.FORK.id for finding in findings):
        return list(findings)
    return [
        each._replace(remedy=KEEP_DATA, command=None)
        if each.command == "rebuild" and each.id != catalog.FORK.id
        else each
        for each in findings
    ]
