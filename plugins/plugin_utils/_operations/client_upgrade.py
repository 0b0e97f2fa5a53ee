# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan what a rolling restart or a rebuild does with the execution client's binary, and how that is undone."""

from __future__ import annotations

import hashlib
import os
import re
import typing as t

from ...module_utils._system.errors import HaError
from ...module_utils._types.upgrade import ClientBinaries, ClientBinary, KeptBinary
from .._findings.typed_command import is_literal, typed_command
from .._run.client_unit import explain_unknown_unit, find_client_unit
from .._run.decision_results import ClientUpgradePlan
from .._run.module_results import BinaryResult
from .._run.registered import Result, Variable
from .._run.run import Run
from .._run.vault import Verbatim

PROGRAM, CHECKSUM = "evnode_execution_program", "evnode_execution_program_sha256"
HALT_HINT = (
    "A release that executes blocks differently, or converts its data, needs a halt instead. See "
    "docs/operate/halt.md#when-a-rolling-upgrade-is-unsafe"
)


class ClientProgram(t.TypedDict):
    """``file``: the absolute path on the controller, empty for a URL."""

    sha256: str
    file: str


class RebuiltClient(t.TypedDict):
    """``binary``: that of the copy source, if the rebuilt member has to get it."""

    binary: ClientBinary | None


def read_client_program(run: Run) -> Verbatim[ClientProgram]:
    """Return the checksum of the new binary. Raises HaError for settings that cannot work."""
    program, stated = str(run.settings.get(PROGRAM)), str(run.settings.get(CHECKSUM)).lower()
    if not run.sequencer_profile["execution"]:
        raise HaError(f"{PROGRAM} is set, but this chain has no execution client. Remove it. Nothing was changed.")
    if "://" in program:
        if not re.fullmatch("[0-9a-f]{64}", stated):
            raise HaError(f"A URL in {PROGRAM} needs the file's SHA-256 checksum in {CHECKSUM}. Nothing was changed.")
        return {"sha256": stated, "file": ""}
    path = os.path.abspath(os.path.expanduser(program))
    if not os.path.isfile(path) or not os.access(path, os.R_OK):
        raise HaError(f"There is no readable file {path} on the controller. Correct {PROGRAM}. Nothing was changed.")
    digest = hashlib.sha256()
    with open(path, "rb") as file:
        while chunk := file.read(1 << 20):
            digest.update(chunk)
    if stated not in ("", digest.hexdigest()):
        raise HaError(
            f"{path} has the SHA-256 {digest.hexdigest()}, but {CHECKSUM} is {stated}. Correct the file or the "
            "checksum. Nothing was changed."
        )
    return {"sha256": digest.hexdigest(), "file": path}


def _read_binaries(run: Run, variable: Variable[BinaryResult]) -> dict[str, ClientBinaries]:
    return run.results.parts(variable, lambda each: each["client_binaries"])


def plan_client_upgrade(run: Run) -> Verbatim[ClientUpgradePlan]:
    """Plan the upgrade of the selected members. Raises HaError if the binary of one cannot be replaced."""
    binaries = _read_binaries(run, Result.RESTART_CLIENT_COMPARED)
    selected = run.result(Result.RESTART_SCOPE)["selected"]
    for name in selected:
        if not find_client_unit(run, name):
            raise HaError(
                f"The unit of the execution client on {name} is unknown: {explain_unknown_unit(run, name)}. Set "
                "evnode_execution_service. Nothing was changed."
            )
        if name not in binaries:
            reason = run.results.parts(Result.RESTART_CLIENT_COMPARED, lambda each: each["reason"]).get(name)
            raise HaError(f"Cannot upgrade the execution client of {name}: {reason}. Nothing was changed.")
    due = [name for name in selected if binaries[name]["is_due"]]
    upgraded = [name for name, found in binaries.items() if not found["is_due"]]
    return {
        "due": due,
        "upgraded": upgraded,
        "uploads": [name for name in due if not binaries[name]["is_kept"]],
        "completes": {*due, *upgraded} == set(run.names),
    }


def list_upgraded(run: Run) -> list[str]:
    """Return the members whose client has the new binary by now."""
    plan = run.find_result(Result.RESTART_CLIENT_UPGRADE)
    if not plan:
        return []
    reverted = run.part(Result.RESTART_REVERT, lambda each: each["clients"]) or {}

    def has_new_binary(name: str) -> bool:
        joined = run.results.get(Result.RESTART_JOINED, name) or {}
        restored = run.results.get(Result.RESTART_RESTORED, name) or {}
        if joined.get("failed") or (name in reverted and restored.get("restart_reason")):
            return False
        return name in plan["upgraded"] or bool(joined.get("restart_reason"))

    return [name for name in run.names if name in (*plan["due"], *plan["upgraded"]) and has_new_binary(name)]


def list_previous_binaries(run: Run) -> dict[str, KeptBinary]:
    """Return the last good binary of each member that has the new one, unless that is the last good one itself."""
    upgraded = list_upgraded(run)
    return {
        name: last_good
        for name, found in _read_binaries(run, Result.RESTART_CLIENT_COMPARED).items()
        if name in upgraded and (last_good := found["last_good"]) and not found["is_kept"]
    }


def describe_undo(run: Run) -> list[str]:
    """Return the members that a failed upgrade has left with the new binary, and the command that takes it back."""
    kept = list_previous_binaries(run)
    if not kept:
        return []
    first = next(iter(kept.values()))
    binary = f"file://{first['path']}"
    command = typed_command("restart", **{PROGRAM: binary if is_literal(binary) else "FILE", CHECKSUM: first["sha256"]})
    return [f"The new execution client is installed on {', '.join(kept)}. To return to the previous one, run {command}"]


def plan_rebuilt_client(run: Run) -> Verbatim[RebuiltClient]:
    """Return the binary that has written the data which a member is about to copy, unless the member has it."""
    binaries, (member,) = _read_binaries(run, Result.REBUILD_CLIENT_COMPARED), run.chain["joining"]
    own, source = binaries.get(member), binaries.get(run.chain["seed_from"])
    if not own or not source or own["installed"]["sha256"] == source["installed"]["sha256"]:
        return {"binary": None}
    return {"binary": source["installed"]}
