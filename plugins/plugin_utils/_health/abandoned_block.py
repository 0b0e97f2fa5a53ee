# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Report an abandoned block on a single sequencer or a full node, which no playbook for a cluster can remove."""

from __future__ import annotations

from ...module_utils._types.mode import Mode
from ...module_utils._types.status import Status
from .._findings.finding import Finding
from . import catalog


def describe_manual_repair(name: str, height: int) -> str:
    return (
        f"On {name}, stop the node and the client, run 'reth stage unwind --datadir DIR --chain GENESIS to-block "
        f"{height - 1}' as the client's account, and start both. If that command fails, see "
        "docs/migrate/evm.md#without-a-cluster."
    )


def find_abandoned_block(name: str, status: Status, severity: str) -> Finding | None:
    client = status["execution"]
    if not client or not status.get("is_head_rejected") or status["mode"] == Mode.RAFT:
        return None
    work = "sync" if status["mode"] == Mode.FOLLOWER else "produce blocks"
    message = (
        f"{name} cannot {work}: its execution client has an abandoned block {client['height']}, and cannot replace it."
    )
    return catalog.ABANDONED_BLOCK(name, message, describe_manual_repair(name, client["height"]), severity=severity)
