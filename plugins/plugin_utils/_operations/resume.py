# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether a halted chain may resume: all members have to execute each block by the same rules."""

from __future__ import annotations

import shlex
import typing as t
from collections.abc import Collection, Iterator, Mapping, Sequence

from ...module_utils._system.errors import HaError
from ...module_utils._types.status import CHAIN_FILE, CLIENT_BINARY, NODE_BINARY
from .._findings.typed_command import format_assignment, typed_command
from .._run.halt import require_confirmation
from .._run.member_states import MemberState, describe_repair
from .._run.registered import Result
from .._run.run import Run
from .._run.vault import Verbatim
from .halt_state import HaltState, read_halt_state

Checksums = Mapping[str, "str | None"]
_FILES = {NODE_BINARY: "node binary", CLIENT_BINARY: "execution client binary", CHAIN_FILE: "chain file"}


class ResumeRequest(t.NamedTuple):
    """The ``installed`` software and the ``running`` nodes of the members that were read, and the run's settings."""

    installed: Mapping[str, Checksums]
    running: Collection[str]
    program_sha256: str | None = None
    destroyed: Collection[str] = ()
    accepts_lag: bool = False


class ResumePlan(t.TypedDict):
    """The halt ends on all hosts but the ``unwritable``. Those in ``upgrade`` get the new binary first.

    ``stopped``: the members that stay halted, if they are. ``height``: the halt's last block. ``new_binary``: the
    checksum of the binary that will run, and ``test_host`` a member that gets it; None if it is that of the halt.
    """

    unwritable: t.Sequence[str]
    upgrade: t.Sequence[str]
    stopped: t.Sequence[str]
    height: int | None
    new_binary: str | None
    test_host: str | None
    lines: t.Sequence[str]


def check_resume(run: Run) -> Verbatim[ResumePlan]:
    require_confirmation(run, "resume", "This run ends the halt of the chain.")
    cluster = read_halt_state(run, Result.HALT_SOFTWARE)
    results = {name: run.results.get(Result.HALT_SOFTWARE, name) or {} for name in cluster.stores}
    request = ResumeRequest(
        installed={name: result["checksums"] for name, result in results.items()},
        running=[name for name, result in results.items() if result["is_running"]],
        program_sha256=run.values.get("program_sha256"),
        destroyed=run.settings.get("evnode_resume_destroyed"),
        accepts_lag=run.settings.get("evnode_resume_accept_lag"),
    )
    return plan_resume(cluster, request, is_cluster=run.chain["state"] != "single")


def plan_resume(cluster: HaltState, request: ResumeRequest, *, is_cluster: bool = True) -> ResumePlan:
    """Raises HaError if members could produce or execute blocks by different rules."""
    unseen, unwritable = _list_unseen(cluster, request.destroyed), cluster.list_in_state(MemberState.UNWRITABLE)
    if is_cluster:
        _require_quorum(cluster, unseen, unwritable)
    left_halted = [name for name in unwritable if name in cluster.halts and name not in request.running]
    checksums = {name: files for name, files in request.installed.items() if name not in left_halted}
    wanted = request.program_sha256
    upgrade = [name for name, files in checksums.items() if wanted and files[NODE_BINARY] != wanted]
    _require_halted(cluster, [name for name in upgrade if name not in cluster.halts or name in request.running])
    checksums.update({name: {**checksums[name], NODE_BINARY: wanted} for name in upgrade})
    changes = {
        name: _list_changed(cluster.halts[name]["checksums"], checksums[name])
        for name in checksums
        if name in cluster.halts
    }
    _require_same_software(cluster, checksums, {file for files in changes.values() for file in files}, unseen)
    lines = list(_check_stores(cluster, request, checksums))
    lines += [
        f"WARNING: {name} stays halted, because it {cluster.members[name]}. Repair it, and run the same command again."
        for name in left_halted
    ]
    test_host = next(iter(upgrade or [name for name, files in changes.items() if NODE_BINARY in files]), None)
    return {
        "unwritable": unwritable,
        "upgrade": upgrade,
        "stopped": [*unseen, *left_halted],
        "height": cluster.find_last_block(),
        "new_binary": checksums[test_host][NODE_BINARY] if test_host else None,
        "test_host": test_host,
        "lines": lines,
    }


def _list_unseen(cluster: HaltState, destroyed: Collection[str]) -> list[str]:
    """Return the members that were not read, and may still exist."""
    unread = cluster.list_in_state(MemberState.UNREACHABLE)
    if wrong := [name for name in destroyed if name not in unread]:
        raise HaError(
            f"evnode_resume_destroyed names {wrong[0]}, which responds or is not a member. Correct the name, or omit "
            "it if the host is back. Nothing was changed."
        )
    return [name for name in unread if name not in destroyed]


def _require_quorum(cluster: HaltState, unseen: Sequence[str], unwritable: Sequence[str]) -> None:
    """A later run trusts the records of any quorum, so a quorum has to record this one."""
    if len(unseen) >= cluster.quorum:
        raise _unseen_error(unseen, "Too few members could be queried to compare their binaries.")
    if len(unseen) + len(unwritable) >= cluster.quorum:
        problems = "; ".join(f"{name} {cluster.members[name]}" for name in (*unseen, *unwritable))
        raise HaError(
            f"Too few members can record the end of the halt: {problems}. Repair these hosts, and run the same command "
            "again. Nothing was changed."
        )


def _require_halted(cluster: HaltState, missed: Sequence[str]) -> None:
    for name in missed:
        if cluster.members[name].state is MemberState.UNWRITABLE:
            raise HaError(
                f"The new binary cannot be installed on {name}, which {cluster.members[name]} and has missed the halt. "
                f"Nothing was changed. If its disk is beyond repair, destroy the host and add "
                f"-e evnode_resume_destroyed={name} to this command. Otherwise repair it, and first run "
                f"{cluster.command('halt')}"
            )
    if missed:
        raise HaError(
            f"The new binary cannot be installed on {', '.join(missed)}, which the halt has not stopped. Nothing was "
            f"changed. First run {cluster.command('halt')}"
        )


def _list_changed(before: Checksums, now: Checksums) -> list[str]:
    return [file for file, checksum in now.items() if checksum is None or checksum != before.get(file)]


def _require_same_software(
    cluster: HaltState, checksums: Mapping[str, Checksums], changed: Collection[str], unseen: Sequence[str]
) -> None:
    # Clients that the operator has installed may always have differed. But a member that the others have resumed
    # without cannot tell what has changed.
    is_late = 0 < len(cluster.halts) < cluster.quorum
    for file in _FILES:
        if file == NODE_BINARY or file in changed or is_late:
            _require_same(file, checksums)
    stopped = cluster.list_known_stopped()
    if changed and not is_late and (missed := [name for name in unseen if name not in stopped]):
        files = " and ".join(_FILES[file] for file in sorted(changed))
        raise _unseen_error(missed, f"{', '.join(missed)} missed the halt, and could lead with the previous {files}.")


def _check_stores(cluster: HaltState, request: ResumeRequest, checksums: Mapping[str, Checksums]) -> Iterator[str]:
    """Yield warnings. Raises HaError if a member would execute old blocks with other software than the rest did."""
    previous = _find_previous_software(cluster, request, checksums)
    if not previous:
        return
    behind = {name: height for name, height in cluster.find_behind().items() if name not in request.destroyed}
    risk = (
        "A member that is behind executes old blocks with the new software, and fails if that computes another state."
    )
    if all(halt["stored_heights"] is None for halt in cluster.halts.values()):
        yield f"WARNING: No member has recorded the block stores' heights at this halt. {risk}"
    elif behind and request.accepts_lag:
        yield f"WARNING: evnode_resume_accept_lag is set, and {cluster.describe_behind(behind)}. {risk}"
    elif behind:
        steps = [
            f"  {number}. {step}" for number, step in enumerate(_list_steps(cluster, request, previous, behind), 1)
        ]
        summary = (
            f"The software has changed, and the block stores differ: {cluster.describe_behind(behind)}. {risk} Nothing "
            "was changed. Let it catch up first:"
        )
        override = (
            "If the new software executes the existing blocks as before, add -e evnode_resume_accept_lag=true instead."
        )
        raise HaError("\n".join([summary, *steps, override]))
    elif unknown := sorted(cluster.stores.keys() - cluster.list_stored_heights().keys()):
        yield f"WARNING: The height of the block store of {', '.join(unknown)} is unknown. {risk}"


def _find_previous_software(
    cluster: HaltState, request: ResumeRequest, checksums: Mapping[str, Checksums]
) -> Checksums:
    """Return the files that executed the last stored block, if they are not those with which the chain would resume."""
    if not cluster.halts or not checksums:
        return {}
    heights, binary = cluster.estimate_heights(), next(iter(checksums.values()))[NODE_BINARY]
    # The files of a node that was already stopped at the halt may have been replaced before it.
    ranks = {
        name: (heights.get(name, 0), store["submitted"] is not None, bool(store["software"]))
        for name, store in cluster.stores.items()
    }
    differences = []
    for name, rank in ranks.items():
        if rank == max(ranks.values()):
            before = cluster.stores[name]["software"] or request.installed[name]
            changed = _list_changed(before, {**request.installed[name], NODE_BINARY: binary})
            differences.append({file: before.get(file) for file in changed})
    # During a rolling upgrade, more than one binary executes each block.
    return min(differences, key=len)


def _list_steps(
    cluster: HaltState, request: ResumeRequest, previous: Checksums, behind: Collection[str]
) -> Iterator[str]:
    for file, checksum in previous.items():
        if replaced := [name for name, files in request.installed.items() if files.get(file, checksum) != checksum]:
            short = (checksum or "unknown")[:12]
            yield f"Put the previous {_FILES[file]} (SHA-256: {short}) back on {', '.join(replaced)}."
    repairs = {name: step for name in behind if (step := describe_repair(name, cluster.members[name].state))}
    # The resume has to reach these. The other repairs need a running chain.
    broken = cluster.list_in_state(MemberState.UNREACHABLE) + cluster.list_in_state(MemberState.UNWRITABLE)
    yield from (step for name, step in repairs.items() if name in broken)
    yield f"Resume with the previous software, which produces blocks: {cluster.command('resume')}"
    yield from (step for name, step in repairs.items() if name not in broken)
    yield f"Check that all members are in sync: {typed_command('status')}"
    yield f"Halt the chain again: {cluster.command('halt')}"
    yield "Repeat the upgrade."


def _unseen_error(names: Sequence[str], reason: str) -> HaError:
    assignment = shlex.quote(format_assignment("evnode_resume_destroyed", ",".join(names)))
    return HaError(
        f"{reason} Nothing was changed. Bring {', '.join(names)} back, and run the same command again. Only for a host "
        f"that is wiped or destroyed, add -e {assignment}"
    )


def _require_same(file: str, checksums: Mapping[str, Checksums]) -> None:
    found = {name: files[file] for name, files in checksums.items() if file in files}
    if outdated := [name for name, checksum in found.items() if checksum is None]:
        remedy = "halt the chain again" if file == NODE_BINARY else "restart the execution client there"
        raise HaError(
            f"On {', '.join(outdated)}, the {_FILES[file]} is missing, or a process still runs with the previous one. "
            f"Check the file, {remedy}, and run the same command again. Nothing was changed."
        )
    if len(set(found.values())) > 1:
        listed = ", ".join(f"{name} has {str(checksum)[:12]}" for name, checksum in found.items())
        option = ", or pass it with -e evnode_program=FILE" if file == NODE_BINARY else ""
        raise HaError(
            f"The {_FILES[file]} differs between the members (SHA-256: {listed}). Install the same file on all of "
            f"them{option}, and run again. Nothing was changed."
        )
