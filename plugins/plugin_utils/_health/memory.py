# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Report the members whose node will soon run out of memory."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from ...module_utils._member.node_memory import NodeMemory
from ...module_utils._types.status import Status
from .._findings.finding import Finding
from .._findings.typed_command import typed_command
from .._run.run import Run
from . import catalog


def memory_reasons(run: Run, statuses: Mapping[str, Status], _producer: str | None) -> Iterator[Finding]:
    """Yield a notice for each member, with one command for all of them. Followers grow at the same rate."""
    memories = {name: NodeMemory(**status["memory"]) for name, status in statuses.items() if status.get("memory")}
    low = {name: memory for name, memory in memories.items() if memory.is_low()}
    if run.settings.get("evnode_self_repair"):
        cause = "Self-repair has not restarted the node yet"
    else:
        cause = "A node grows until it restarts, and self-repair is off"
    command = typed_command("restart", evnode_restart=",".join(low))
    remedy = f"{cause}. To free its memory now, run {command} (see docs/operate/self-repair.md#memory)"
    for name, memory in low.items():
        used_mib, available_mib = ((size or 0) >> 20 for size in memory)
        message = f"Its node uses {used_mib} MiB of memory, and can get only {available_mib} MiB more."
        yield catalog.MEMORY_LOW(name, message, remedy, command="restart")
