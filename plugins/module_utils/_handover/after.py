# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check after a handover that block production continues, and that the next block builds on the last one."""

from __future__ import annotations

import contextlib
import time
import typing as t

from .._node.rpc import RpcError
from .._system import journal, systemd
from .._system.errors import HaError
from .._system.procfs import listening_sockets
from .._system.wait import boot_clock
from .protocol import CLUSTER

if t.TYPE_CHECKING:
    from .host import Machine

POLL_INTERVAL_S = 0.1
_RECENT_BLOCKS = 10
_TRANSFER_BLOCKS = 3
"""The old leader may produce more blocks between the last reading of its height and the election."""


def watch(machine: Machine, outcome: str, n: int, digest: str) -> dict[str, t.Any]:
    """Wait until this host has a block above ``n``, and return the receipt's fields about it.

    After an abort, the first height seen replaces ``n``: the old producer may have failed to restart.
    """
    settings = machine.settings
    joined = outcome == "committed" and settings.to == CLUSTER
    if not joined and not settings.leads:
        return {}  # the coordinator checks that block production continues
    deadline = boot_clock() + settings.health
    last_response, first_height = "no response yet", None
    # A lazy chain produces its next block when it gets a transaction, so its clients cannot wait for that block.
    opens_early = outcome == "committed" and settings.lazy and settings.leads
    while True:
        try:
            height = int(machine.client.state()["height"])
            raft = machine.client.raft_node() if joined else None
            last_response = f"height {height}" + (("" if raft else ", no Raft answer") if joined else "")
            if outcome != "committed":
                n = first_height = height if first_height is None else first_height
            if height > n and (raft or not joined):
                machine.marks.setdefault("first_block", boot_clock())
                fields = {"healthy": True, "height": height, "started_at": machine.unit.started_at()}
                if outcome == "committed":
                    return {**fields, **_check_next_block(machine, n, digest, height, raft or {})}
                return {**fields, **_longest_gap(machine, height)}
            if opens_early and (not joined or (raft or {}).get("is_leader")):
                machine.intake.await_step_down(is_aborted=False)
                machine.intake.reopen()
                opens_early = False
        except RpcError as exc:
            last_response = exc.message
        if joined and settings.leads:
            with contextlib.suppress(HaError):  # systemd restarts the node in any case
                machine.first_leader.keep_leading()
        if boot_clock() >= deadline:
            facts = machine.unit.facts()
            log = systemd.unit_log(settings.service, lines=15, run=machine.run)
            state = f"unit {facts.get('ActiveState')} ({facts.get('SubState')})"
            return {
                "healthy": False,
                "problem": f"{settings.member} saw no block above height {n} within {settings.health:g} s: "
                f"{last_response}, "
                f"{state}",
                "log": [line[:300] for line in log],
            }
        time.sleep(POLL_INTERVAL_S)


def _longest_gap(machine: Machine, height: int) -> dict[str, t.Any]:
    """Return the longest interval between the newest blocks, which an aborted handover may have caused."""
    try:
        return {"gap_s": _read_longest_gap(machine, height - machine.settings.scale_blocks(_RECENT_BLOCKS), height)}
    except RpcError as exc:
        return {"note": exc.message}


def _read_longest_gap(machine: Machine, first: int, last: int) -> float:
    times = [int(machine.client.block(number)["time_ns"]) for number in range(max(1, first), last + 1)]
    return round(max((later - earlier for earlier, later in zip(times, times[1:])), default=0) / 1e9, 1)


def measure_transfers(machine: Machine, n: int) -> list[float | None]:
    """Return the downtime of each leadership transfer from this host in this playbook run; None if it is unknown."""
    settings = machine.settings
    run = settings.run.removesuffix(f"-{settings.to}")
    downtimes: list[float | None] = []
    for entry in journal.read_recent(settings.journal):
        if (entry.get("run"), entry.get("event")) != (run, "transferring"):
            continue
        downtime_s, height = None, int(entry["height"])
        if not settings.lazy:  # a gap may only mean that the chain was idle
            with contextlib.suppress(RpcError):
                last = min(n, height + settings.scale_blocks(_TRANSFER_BLOCKS))
                downtime_s = _read_longest_gap(machine, height, last)
        downtimes.append(downtime_s)
    return downtimes


def _check_next_block(machine: Machine, n: int, digest: str, height: int, raft: dict[str, t.Any]) -> dict[str, t.Any]:
    """Return the receipt's fields about the block after ``n``: its parent, block times, and this host's Raft role."""
    restarts = int(machine.unit.facts().get("NRestarts") or 0)
    fields: dict[str, t.Any] = {"leader": bool(raft.get("is_leader")), "restarts": restarts}
    port = int(machine.settings.raft_address.rpartition(":")[2])
    fields["raft_port_open"] = port in listening_sockets()
    try:
        next_block = machine.client.block(n + 1)
        fields["parent"] = next_block["parent"]
        block_times = {n + 1: next_block["time_ns"], n: machine.client.block(n)["time_ns"]}
        fields["block_time_ns"] = block_times
        head = machine.client.p2p_head()
        fields["hash_next"] = head["hash"] if head["height"] == n + 1 else None
        if fields["hash_next"] is None and height > n + 1:
            fields["hash_next"] = machine.client.block(n + 2)["parent"]
        if digest and next_block["parent"] != digest:
            fields["healthy"] = False
            fields["problem"] = (
                f"block {n + 1} has the parent hash {next_block['parent']}, but the hash of block {n} was {digest}"
            )
        # Reports compare the downtime with the block intervals before it.
        block_times.update({height: machine.client.block(height)["time_ns"] for height in range(max(1, n - 8), n)})
    except RpcError as exc:
        fields["note"] = exc.message
    return fields
