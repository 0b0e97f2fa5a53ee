# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Put a member into a crash loop the way a leader failure under traffic can."""

from __future__ import annotations

import time

from lab import machine
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import ledger, power
from lab.testkit.clients import send_one

_TABLE = "evnode_lab_large"


def break_leader(lab: Settings) -> Host:
    """Kill the leader after it has executed a block that no follower has, and return it.

    Its application cannot undo that block, so its node exits after every start.
    """
    unit, leader = f"{lab.layout.unit}.service", power.wait_for_leader(lab)
    others = [host for host in lab.hosts if host != leader]
    own_log, other_logs = ledger.raft_log(lab, leader), [ledger.raft_log(lab, host) for host in others]
    # Heartbeats and empty blocks pass.
    rule = f"tcp dport {lab.layout.ports['raft']} meta length > 1400 drop"
    chain = f"chain out {{ type filter hook output priority 0; {rule}; }}"
    machine.execute(leader, ["nft", "--file", "-"], stdin=f"table inet {_TABLE} {{ {chain}; }}")
    send_one(lab, leader, b"large=" + b"x" * 3000)
    height, since = 0, time.monotonic()

    def replicated() -> str | None:
        nonlocal height, since
        own = ledger.logged_height(own_log)
        if own != height or own <= max(map(ledger.logged_height, other_logs)):
            height, since = own, time.monotonic()
        return None if time.monotonic() - since > 2 else f"block {own} is not held back"

    wait_for("a block that only the leader has", replicated, timeout=120)
    machine.execute(leader, ["systemctl", "kill", "--signal=SIGKILL", unit], check=False)
    machine.execute(leader, ["systemctl", "stop", unit])
    send_one(lab, power.wait_for_leader(lab, others), b"small=1")
    power.wait_for_leader(lab, others)
    # Only now, because the kernel would still deliver the block.
    machine.execute(leader, ["nft", "delete", "table", "inet", _TABLE])
    machine.execute(leader, ["systemctl", "start", "--no-block", unit])
    return leader
