# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Report other runs that hold the run lock, and the changes that a run has left unfinished."""

from __future__ import annotations

import math
import os
from collections.abc import Iterator, Mapping

from ...module_utils._records.unfinished import CHANGES
from ...module_utils._types.status import LockHolder, Status
from .._findings.finding import ALL, Finding
from .._findings.typed_command import is_job, typed_command
from .._run.controller import gone, identity
from .._run.run import Run
from . import catalog

_FINISHED_BY = {
    "binary": ("restart", {"evnode_program": "FILE"}),
    "client": ("restart", {"evnode_execution_program": "FILE"}),
    "settings": ("restart", {}),
    "passphrase": ("rotate", {"evnode_new_passphrase_file": "FILE"}),
    "jwt": ("rotate", {"evnode_new_jwt_secret_file": "FILE"}),
}


def _group_other_runs(statuses: Mapping[str, Status]) -> dict[str, dict[str, LockHolder]]:
    """Return by run and member the holders, except this run."""
    runs: dict[str, dict[str, LockHolder]] = {}
    for name, status in statuses.items():
        holder = status.get("lock_holder")
        if holder and holder["controller"] != identity(os.getppid()):
            runs.setdefault(holder["run"], {})[name] = holder
    return runs


def _is_active(holders: Mapping[str, LockHolder]) -> bool:
    return any(holder["is_active"] and not gone(holder["controller"]) for holder in holders.values())


def _describe_suspension(holders: Mapping[str, LockHolder]) -> str:
    remaining = {name: holder["expires_in_s"] for name, holder in holders.items() if holder["expires_in_s"] != 0}
    if not remaining:
        return "Its lock has expired, and no longer suspends self-repair."
    seconds = [each for each in remaining.values() if each is not None]
    if len(seconds) < len(remaining):
        return f"Self-repair is suspended on {', '.join(remaining)} until the next run takes the lock."
    return f"Its lock suspends self-repair on {', '.join(remaining)} for another {math.ceil(max(seconds) / 60)} min."


def lock_reasons(run: Run, statuses: Mapping[str, Status], _producer: str | None) -> Iterator[Finding]:
    repairs_itself = run.settings.get("evnode_self_repair")
    for holders in _group_other_runs(statuses).values():
        who = "Run {run} of {user} on {host}".format(**holders[min(holders)])
        if _is_active(holders):
            age_s = min((holder["age_s"] for holder in holders.values() if holder["age_s"] is not None), default=None)
            renewed = "" if age_s is None else f", and renewed its lock {age_s:.0f} s ago"
            remedy = "Self-repair waits for it." if repairs_itself else "Wait for it before you start another run."
            yield catalog.RUN_ACTIVE(ALL, f"{who} is active{renewed}.", remedy)
        elif repairs_itself:
            message = f"{who} has left the run lock behind. {_describe_suspension(holders)}"
            remedy = f"If it was cancelled, relaunch it. If you do not need its change, run {typed_command('repair')}"
            yield catalog.STALE_RUN_LOCK(ALL, message, remedy) if is_job() else catalog.STALE_RUN_LOCK(ALL, message)


def unfinished_reasons(run: Run, statuses: Mapping[str, Status], _producer: str | None) -> Iterator[Finding]:
    if any(map(_is_active, _group_other_runs(statuses).values())):
        return
    consequence = ", so self-repair is suspended" if run.settings.get("evnode_self_repair") else ""
    began: dict[str, str] = {}
    for status in statuses.values():
        began.update(status.get("unfinished_changes") or {})
    for change, (playbook, settings) in _FINISHED_BY.items():
        if change in began:
            message = f"The {CHANGES[change]} that run {began[change]} began is unfinished{consequence}."
            remedy = f"To finish it, run {typed_command(playbook, **settings)}"
            yield catalog.UNFINISHED_CHANGE(ALL, message, remedy, command=playbook)
