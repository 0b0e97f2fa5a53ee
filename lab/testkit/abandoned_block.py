# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make a leader execute a block with transactions that the cluster never commits."""

from __future__ import annotations

from lab import execution, machine, network
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import power

_MAX_HEARTBEAT_BYTES = 600


def cut_off(lab: Settings, leader: Host) -> int | None:
    """Disconnect the leader under traffic until another one is elected. Return the height that it has abandoned."""
    others = [host for host in lab.hosts if host != leader]
    # A leader checks its quorum before each block, so at first only the block itself must get lost.
    rule = f"tcp dport {lab.layout.ports['raft']} meta length > {_MAX_HEARTBEAT_BYTES} counter drop"
    table = f"table inet abandon {{ chain output {{ type filter hook output priority 0; {rule}; }}; }}"
    machine.execute(leader, ["nft", "-f", "-"], stdin=table)

    def has_dropped_nothing() -> str | None:
        return "none" if "packets 0 " in machine.execute(leader, ["nft", "list table inet abandon"]).stdout else None

    try:
        wait_for("a dropped block", has_dropped_nothing, timeout=30)
        network.partition(lab, leader, others)
        successor = power.wait_for_leader(lab, others)
        own = execution.call_rpc(leader, "eth_getBlockByNumber", "latest", False)
        committed = execution.call_rpc(successor, "eth_getBlockByNumber", own["number"], False)
    finally:
        machine.execute(leader, ["nft", "delete table inet abandon"])
        network.heal(lab, leader)
    return int(own["number"], 16) if own["transactions"] and own["hash"] != committed["hash"] else None
