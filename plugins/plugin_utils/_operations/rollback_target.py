# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What can be in the way of a rollback: unequal binaries, a fork, and an orphaned block on its target."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ...module_utils._types.status import Status
from .._findings.typed_command import typed_command
from .._health.forks import advise_on_fork, read_histories
from .._health.in_sync import rebuild_command
from .._run.registered import Result
from .._run.run import Run


def rollback_command(run: Run, *, target: str = "", lost: Sequence[str] = (), is_forced: bool = False) -> str:
    """Return the command of this rollback, with another target or further lost members."""
    target, variables = target or run.sequencer, {}
    if is_forced:
        variables["evnode_rollback_trust"] = target
    elif target != run.inventory_sequencer:
        variables["evnode_rollback_to"] = target
    if run.lost or lost:
        variables["evnode_rollback_lost"] = ",".join(dict.fromkeys([*run.lost, *lost]))
    return typed_command("rollback", **variables)


def describe_unequal_binaries(run: Run, members: Mapping[str, Status]) -> str | None:
    """The handover compares them too, but only after leadership has moved."""
    names: dict[str, list[str]] = {}
    for name, profile in run.profiles.items():
        if name in members and name not in run.chain["waiting"] and (checksum := profile.get("binary_sha256")):
            names.setdefault(checksum, []).append(name)
    if len(names) < 2:
        return None
    found = "; ".join(f"SHA-256 {checksum[:12]} on {', '.join(hosts)}" for checksum, hosts in names.items())
    return (
        f"The members have different node binaries ({found}). Run {typed_command('restart', evnode_program='FILE')} "
        "first, with the binary that the single sequencer should run. If block production has stopped, install that "
        "file on every member yourself. See docs/operate/upgrade.md#undo-an-upgrade."
    )


def describe_orphan(run: Run, sequencer: str, members: Mapping[str, Status]) -> str | None:
    heights = ", ".join(map(str, read_histories(run, members).list_orphaned(sequencer)))
    if not heights:
        return None
    return f"{sequencer} has an orphaned block at height {heights}, which the single sequencer serves to full nodes."


def describe_avoidable_orphan(run: Run, sequencer: str, members: Mapping[str, Status]) -> str | None:
    """Return the orphaned block with its remedy."""
    orphan = describe_orphan(run, sequencer, members)
    if not orphan:
        return None
    return (
        f"{orphan} To keep it as the target, run {rebuild_command(sequencer, members[sequencer])} first. See "
        "docs/troubleshoot/fork.md#orphaned-block."
    )


def describe_unresolved_fork(run: Run) -> str | None:
    """Return a fork with its remedy. Leaving a member out of the rollback does not resolve it."""
    statuses = run.results.statuses(Result.ROLLBACK_STATUS)
    fork = read_histories(run, statuses).fork
    return f"{fork.message} {advise_on_fork(run, fork, statuses).text}." if fork else None


def warn_of_fork(run: Run) -> str | None:
    """Return what a forced rollback does to a fork."""
    fork = read_histories(run, run.results.statuses(Result.ROLLBACK_STATUS)).fork
    if not fork:
        return None
    if run.sequencer in fork.losers:
        return f"WARNING: {fork.message} This rollback ABANDONS that history, because {run.sequencer} does not have it."
    return f"WARNING: {fork.message} This rollback continues the history of {run.sequencer}."
