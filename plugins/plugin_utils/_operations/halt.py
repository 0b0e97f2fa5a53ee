# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether the whole chain can be halted, and what the halt has achieved."""

from __future__ import annotations

import typing as t
from collections.abc import Iterator, Mapping

from ...module_utils._system.errors import HaError
from ...module_utils._types.mode import Mode
from .._findings.typed_command import typed_command
from .._run.halt import require_confirmation
from .._run.registered import Result
from .._run.results import reason_of
from .._run.run import Run
from .._run.vault import Verbatim
from .halt_state import HaltState, read_halt_state


class HaltScope(t.TypedDict):
    members: t.Sequence[str]


class HaltRecord(t.TypedDict):
    stopped: Verbatim[t.Sequence[str]]
    height: int | None
    stored_heights: Verbatim[t.Mapping[str, int]]
    lines: t.Sequence[str]


def check_halt(run: Run) -> Verbatim[HaltScope]:
    require_confirmation(run, "halt", "A halt stops block production on all members, until you resume it.")
    members = choose_members_to_stop(read_halt_state(run, Result.HALT_STOPPED))
    # A host that has missed a change of members still runs a node of the previous cluster.
    former = [name for name, profile in run.profiles.items() if profile["mode"] in (Mode.RAFT, Mode.LOST)]
    return {"members": list(dict.fromkeys([*members, *former]))}


def choose_members_to_stop(cluster: HaltState) -> list[str]:
    """Raises HaError if the other members could keep producing blocks."""
    missed = [name for name, condition in cluster.members.items() if not condition.has_node]
    if len(missed) >= cluster.quorum:
        raise HaError(
            f"The chain cannot be halted: {', '.join(missed)} could not be queried as members, and may keep producing "
            f"blocks, because {cluster.quorum} of {len(cluster.members)} are a quorum. Make them reachable, and run "
            "again. In an emergency, turn their hosts off instead. That stops block production, but is no halt: it "
            f"continues when they boot. Nothing was changed. For details, run {typed_command('status')}"
        )
    return [name for name in cluster.members if name not in missed]


def record_halt(run: Run) -> HaltRecord:
    cluster, failures = read_halt_state(run, Result.HALT_STOPPED), {}
    for name in choose_members_to_stop(cluster):
        for step in (Result.HALT_BLOCKED, Result.HALT_STOPPED):
            if reason := reason_of(run.results.get(step, name)):
                failures[name] = reason
    # These include what the members have kept from before a failed resume.
    halts = run.results.parts(Result.HALT_BLOCKED, lambda each: each["halt"])
    return build_record(cluster._replace(halts=halts), failures)


def build_record(cluster: HaltState, failures: Mapping[str, str]) -> HaltRecord:
    """``failures``: why a member could not be stopped, or kept from starting."""
    stopped = {*cluster.stores, *cluster.list_known_stopped()} - failures.keys()
    logged = [store["logged"] for store in cluster.stores.values() if store["logged"]]
    return {
        "stopped": sorted(stopped),
        # Any quorum has every committed block.
        "height": max(logged) if len(logged) >= cluster.quorum else None,
        "stored_heights": cluster.estimate_heights(),
        "lines": [*_describe_failures(cluster, failures), *_describe_blocks(cluster)],
    }


def _describe_failures(cluster: HaltState, failures: Mapping[str, str]) -> Iterator[str]:
    for name, reason in failures.items():
        node = "is stopped, but starts again at a reboot" if name in cluster.stores else "may still be running"
        yield (
            f"WARNING: {name} missed the halt: {cluster.members[name].detail or reason.rstrip('.')}. Its node {node}. "
            f"Before an upgrade, repair that host and run {cluster.command('halt')}"
        )


def _describe_blocks(cluster: HaltState) -> Iterator[str]:
    last = cluster.find_last_block()
    if behind := cluster.find_behind():
        yield (
            f"WARNING: The block stores differ: {cluster.describe_behind(behind)}. The chain can resume with the same "
            "software. Before you change it or migrate data, see docs/operate/halt.md#block-stores-that-differ"
        )
    submitted = [store["submitted"] for store in cluster.stores.values() if store["submitted"] is not None]
    backup = f"To save them, run {typed_command('backup')}"
    if not submitted or last is None:
        yield f"No node reported its DA heights, so the last blocks may be unpublished. {backup}"
    elif max(submitted) < last:
        yield f"Unpublished blocks: {max(submitted) + 1} to {last}. They reach the DA layer after the resume. {backup}"
    else:
        yield f"All blocks up to {last} are published to the DA layer."
