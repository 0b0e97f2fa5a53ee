# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan what a rolling restart does with a new binary, and how the operator undoes it."""

from __future__ import annotations

import typing as t

from ...module_utils._node.da_polling import can_poll
from ...module_utils._system.trusted_path import TrustedPath
from ...module_utils._types.upgrade import Binaries
from .._config.da_polling import has_new_binary
from .._findings.typed_command import is_literal, typed_command
from .._run.decision_results import UpgradePlan
from .._run.registered import Result
from .._run.run import Run
from .._run.running_nodes import find_leaders
from .._run.vault import Verbatim


def _read_binaries(run: Run) -> dict[str, Binaries]:
    return run.results.parts(Result.RESTART_COMPARED, lambda each: each["binaries"])


def binary_test_host(run: Run) -> str:
    """Return a member that gets the new binary, if possible a follower. Empty if none does."""
    binaries, leaders = _read_binaries(run), find_leaders(run.results.statuses(Result.RESTART_BEFORE))
    due = [name for name in run.result(Result.RESTART_SCOPE)["selected"] if binaries[name]["is_due"]]
    return str(min(due, key=lambda name: name in leaders, default=""))


def plan_upgrade(run: Run) -> Verbatim[UpgradePlan]:
    """Plan the upgrade of the ``selected`` members. ``file``: the new binary, if it is on the controller."""
    binaries = _read_binaries(run)
    due = [name for name, found in binaries.items() if found["is_due"] and name in run.values["selected"]]
    upgraded = [name for name, found in binaries.items() if not found["is_due"]]
    polls = next((found["can_poll"] for found in binaries.values() if found["can_poll"] is not None), None)
    if polls is None and run.values.get("file"):
        polls = can_poll(t.cast(TrustedPath, run.values["file"]))  # the operator's own file
    has_run = bool(run.results.parts(Result.RESTART_BINARY_HISTORY, lambda each: each["has_run"]))
    is_blind = bool(run.results.parts(Result.RESTART_COMPARED, lambda each: each["is_guard_blind"]))
    return {
        "due": due,
        "upgraded": upgraded,
        "completes": {*due, *upgraded} == set(run.names) and any(found["last_good"] for found in binaries.values()),
        "can_poll": polls,
        "has_run": has_run,
        # A guard that cannot read its log may depose any new leader.
        "needs_canary": not (has_run and is_blind),
    }


def describe_undo(run: Run) -> list[str]:
    """Return the members that a failed upgrade has left with the new binary, and the command that takes it back."""
    kept = {
        name: last_good
        for name, found in _read_binaries(run).items()
        if (last_good := found["last_good"]) and not found["is_kept"] and has_new_binary(run, name)
    }
    if not kept:
        return []
    first = next(iter(kept.values()))
    binary, step = f"file://{first['path']}", "run"
    if not is_literal(binary):
        binary, step = "FILE", "copy it to FILE on the controller, because Ansible could expand its path, and run"
    command = typed_command("restart", evnode_program=binary, evnode_program_sha256=first["sha256"])
    return [f"The new binary is installed on {', '.join(kept)}. To return to the previous one, {step}: {command}"]
