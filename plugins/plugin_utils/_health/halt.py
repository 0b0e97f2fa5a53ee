# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Report a halt of the chain."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ...module_utils._node.quorum import quorum
from ...module_utils._types.status import Status
from .._findings.finding import ALL, Finding
from .._run.halt import confirmed_command
from .._run.running_nodes import profiles_of
from . import catalog


def find_halt(statuses: Mapping[str, Status], members: Sequence[str]) -> Finding | None:
    halts = {name: halt for name, status in statuses.items() if name in members and (halt := status.get("halt"))}
    if not halts:
        return None
    halt_command, resume_command = (confirmed_command(tag, profiles_of(statuses)) for tag in ("halt", "resume"))
    recorded = {name for halt in halts.values() for name in halt["stopped"]}
    stopped = {name for name in halts if not statuses[name]["unit_active"]}
    if len(stopped) < quorum(len(members)):
        message = (
            f"A halt of the chain is unfinished, or has ended without {', '.join(halts)}, which cannot start after a "
            "stop or a reboot."
        )
        remedy = f"To end it, run {resume_command} (or, to stop all members, {halt_command})"
        return catalog.PARTLY_HALTED(ALL, message, remedy, command="resume")
    height = max(filter(None, (halt["height"] for halt in halts.values())), default=None)
    message = f"The chain was halted after block {height}." if height else "The chain was halted."
    if missed := [name for name in members if name not in (stopped if name in statuses else recorded)]:
        message += f" {', '.join(missed)} missed the halt, but cannot form a quorum."
    return catalog.HALTED(ALL, message, f"To end the halt, run {resume_command}", command="resume")
