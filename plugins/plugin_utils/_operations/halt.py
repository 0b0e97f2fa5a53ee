# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether the whole chain can be halted, and whether it may resume."""

from __future__ import annotations

import typing as t
from collections.abc import Collection, Mapping, Sequence

from ...module_utils._node.quorum import quorum
from ...module_utils._system.errors import HaError
from ...module_utils._types.mode import Mode
from ...module_utils._types.status import CHAIN_FILE, CLIENT_BINARY, NODE_BINARY
from .._findings.typed_command import typed_command
from .._health.health import raft_members
from .._run.halt import confirmed_command, find_chain_id, read_halts
from .._run.registered import Result
from .._run.run import Run
from .._run.vault import Verbatim

Checksums = Mapping[str, "str | None"]
_FILES = {NODE_BINARY: "node binary", CLIENT_BINARY: "execution client binary", CHAIN_FILE: "chain file"}


class HaltScope(t.TypedDict):
    members: t.Sequence[str]


class HaltRecord(t.TypedDict):
    stopped: t.Sequence[str]
    height: int | None


class ResumePlan(HaltRecord):
    """The record without the members that are about to resume, and those that get the new binary."""

    upgrade: t.Sequence[str]


def check_halt(run: Run) -> Verbatim[HaltScope]:
    """Return the members to stop. Raises HaError if the others could keep producing blocks."""
    _require_confirmation(run, "halt", "A halt stops block production on all members, until you resume it.")
    members, reached = _list_members(run), _list_reached(run)
    missed = [name for name in members if name not in reached]
    if len(missed) >= quorum(len(members)):
        raise HaError(
            f"The chain cannot be halted: {', '.join(missed)} could not be queried as members, and may keep producing "
            f"blocks, because {quorum(len(members))} of {len(members)} are a quorum. Make them reachable, or turn "
            f"their hosts off. Nothing was changed. For details, run {typed_command('status')}"
        )
    return {"members": reached}


def record_halt(run: Run) -> Verbatim[HaltRecord]:
    reached, heights = _list_reached(run), run.results.parts(Result.MAINTENANCE_STOPPED, "height")
    stopped = {*reached, *_list_known_stopped(run)}
    known = list(filter(None, map(heights.get, reached)))
    # Any quorum has every committed block.
    height = max(known) if len(known) >= quorum(len(_list_members(run))) else None
    return {"stopped": sorted(stopped), "height": height}


def check_resume(run: Run) -> Verbatim[ResumePlan]:
    """Raises HaError if members could produce blocks by different rules."""
    _require_confirmation(run, "resume", "This run ends the halt of the chain.")
    halts, reached = read_halts(run), _list_reached(run)
    unseen = _list_unseen(run)
    if run.chain["state"] != "single" and len(unseen) >= quorum(len(_list_members(run))):
        raise _unseen_error(unseen, "Too few members could be queried to compare their binaries.")
    readings = {name: run.results.get(Result.MAINTENANCE_SOFTWARE, name) or {} for name in reached}
    checksums: dict[str, Checksums] = {name: reading["checksums"] for name, reading in readings.items()}
    wanted = run.values.get("program_sha256")
    upgrade = [name for name in reached if wanted and checksums[name][NODE_BINARY] != wanted]
    if running := [name for name in upgrade if name not in halts or readings[name]["is_running"]]:
        raise HaError(
            f"The new binary cannot be installed on {', '.join(running)}, which the halt has not stopped. Nothing was "
            f"changed. First run {confirmed_command('halt', run.profiles)}"
        )
    checksums.update({name: {**checksums[name], NODE_BINARY: wanted} for name in upgrade})
    changed = {
        file
        for name in halts.keys() & checksums.keys()
        for file, checksum in checksums[name].items()
        if checksum is None or checksum != halts[name]["checksums"].get(file)
    }
    # Clients that the operator has installed may always have differed. But a member that the others have resumed
    # without cannot tell what has changed.
    is_late = 0 < len(halts) < quorum(len(_list_members(run)))
    for file in _FILES:
        if file == NODE_BINARY or file in changed or is_late:
            _require_same(file, checksums)
    stopped = _list_known_stopped(run)
    if changed and not is_late and (missed := [name for name in unseen if name not in stopped]):
        files = " and ".join(_FILES[file] for file in sorted(changed))
        raise _unseen_error(missed, f"{', '.join(missed)} missed the halt, and could lead with the previous {files}.")
    height = max(filter(None, (halt["height"] for halt in halts.values())), default=None)
    return {"upgrade": upgrade, "stopped": sorted(set(stopped) - set(reached)), "height": height}


def _require_confirmation(run: Run, action: str, consequence: str) -> None:
    given, chain_id = run.settings.get("evnode_halt"), find_chain_id(run.profiles)
    if given != chain_id:
        reason = f"evnode_halt is {given}, but the chain of this inventory is {chain_id}." if given else consequence
        raise HaError(f"{reason} Nothing was changed. To confirm, run {confirmed_command(action, run.profiles)}")


def _list_members(run: Run) -> list[str]:
    return raft_members(run, run.profiles) or run.names


def _list_reached(run: Run) -> list[str]:
    return [name for name, profile in run.profiles.items() if profile["mode"] in (Mode.RAFT, Mode.LOST)]


def _list_unseen(run: Run) -> list[str]:
    """Return the members that were not read, and may still exist."""
    unread = [name for name in _list_members(run) if name not in run.profiles]
    destroyed = run.settings.get("evnode_resume_destroyed")
    if wrong := [name for name in destroyed if name not in unread]:
        raise HaError(
            f"evnode_resume_destroyed names {wrong[0]}, which responds or is not a member. Correct the name, or omit "
            "it if the host is back. Nothing was changed."
        )
    return [name for name in unread if name not in destroyed]


def _list_known_stopped(run: Run) -> Collection[str]:
    """The records of a minority may be those of a halt that has ended without them."""
    records = [set(halt["stopped"]) for halt in read_halts(run).values() if halt["stopped"]]
    return set.intersection(*records) if len(records) >= quorum(len(_list_members(run))) else ()


def _unseen_error(names: Sequence[str], reason: str) -> HaError:
    return HaError(
        f"{reason} Nothing was changed. Bring {', '.join(names)} back, and run the same command again. Only for a host "
        f"that is wiped or destroyed, add -e evnode_resume_destroyed={','.join(names)}"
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
