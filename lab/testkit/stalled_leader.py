# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Elect a leader that cannot produce its first block, and send transactions while it leads."""

from __future__ import annotations

import contextlib

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import raft_probe
from lab import machine, network
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import history, power
from lab.testkit.clients import Client, Count

_TIMEOUT_S = 120


def _cut_p2p(lab: Settings, host: Host) -> None:
    """A new leader waits for a peer that has its last block. It would not if its connections were reset."""
    port = lab.layout.ports["p2p"]
    rules = f"tcp dport {port} drop; tcp sport {port} drop"
    machine.execute(host, ["nft", f"table inet stall {{ chain c {{ type filter hook input priority 0; {rules}; }}; }}"])


def count_during_stall(lab: Settings) -> Count:
    """Return what became of the transactions from the election until the stalled leader was replaced."""
    leader = power.wait_for_leader(lab)
    stalled, other = [host for host in lab.hosts if host != leader][:2]
    produced, client = history.produced(lab, stalled), Client(lab, other, 5, changes_state=False)

    def elect() -> str | None:
        leaders = history.leaders(lab)
        if leaders and stalled.name not in leaders:  # it loses an election in the middle of a block
            with network.inside(stalled.netns_path):
                raft_probe.trigger_election(f"{stalled.address}:{lab.layout.ports['raft']}", timeout=10)
        return None if leaders == [stalled.name] else f"leaders: {leaders}"

    def find_reason_to_wait() -> str | None:
        leaders = history.leaders(lab)
        return None if set(leaders) - {stalled.name} else f"leaders: {leaders}"

    _cut_p2p(lab, stalled)
    with contextlib.ExitStack() as traffic:
        try:
            wait_for(f"the election of {stalled.name}", elect, timeout=_TIMEOUT_S, interval=2)
            traffic.enter_context(client)
            wait_for("the next leader", find_reason_to_wait, timeout=_TIMEOUT_S, interval=0.5)
            assert history.produced(lab, stalled) == produced, f"{stalled.name} has not stalled"
        finally:
            machine.execute(stalled, ["nft", "delete", "table", "inet", "stall"])
        power.wait_for_leader(lab, timeout=_TIMEOUT_S)
    return client.count()
