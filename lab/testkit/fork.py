# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fork a three-member cluster: a member that has lost its Raft log elects one that was cut off."""

from __future__ import annotations

import http.client
import uuid
from typing import NamedTuple

from lab import chain, fleet, machine, network
from lab.rpc import Block
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import history, ledger, power

_FORKED_BLOCKS = 12
_WITHOUT_START_CHECKS = "[Service]\nExecCondition=\nExecStartPre=\n"


class Fork(NamedTuple):
    """`original`: blocks that were submitted to the DA layer. `holder` has them, and so has `old_leader`, which is off.

    `new_leader` has signed their heights again.
    """

    original: list[Block]
    holder: Host
    old_leader: Host
    new_leader: Host


def create(lab: Settings, *, changes_state: bool) -> Fork:
    """With `changes_state`, the holder cannot execute the new blocks. Otherwise it stores them on top of its own."""
    unit = f"{lab.layout.unit}.service"
    leader = power.wait_for_leader(lab)
    holder, lagging = (host for host in lab.hosts if host != leader)
    network.partition(lab, lagging, [leader, holder])
    rules = "table inet fork { chain output { type filter hook output priority 0; tcp dport 7980 reject; }; }\n"
    machine.execute(lagging, ["nft", "-f", "-"], stdin=rules)  # or it syncs from the DA layer
    first = (history.height(lab, leader) or 0) + 1
    if changes_state:
        _send_transaction(lab, leader)
    node = chain.node(lab, leader)
    last = first + _FORKED_BLOCKS
    wait_for("the submission", lambda: None if node.metadata("d") >= last else "not included", timeout=120)
    node.close()
    history.wait_for_height(lab, last, [holder])
    original = history.blocks(lab, leader, first, last)
    machine.power_cut(leader)
    machine.execute(holder, ["systemctl", "stop", unit])
    raft_directory = ledger.raft_log(lab, holder).rpartition("/")[0].removeprefix(str(machine.root(holder)))
    machine.execute(holder, ["find", raft_directory, "-mindepth", "1", "-delete"])
    # As after the restore of a whole host, nothing there proves that the log was longer.
    guard = f"evnode-guard-{lab.layout.unit}"
    forget = f"systemctl stop {guard}; rm /var/lib/{guard}/raft-progress; systemctl start {guard}"
    machine.execute(holder, ["sh", "-ec", forget])
    drop_in = machine.root(holder) / f"run/systemd/system/{unit}.d/zzz-lab.conf"
    drop_in.parent.mkdir(parents=True, exist_ok=True)
    drop_in.write_text(_WITHOUT_START_CHECKS, encoding="utf-8")
    machine.execute(holder, ["systemctl", "daemon-reload"])
    # The cut ends only for Raft at first, or the lagging member would fetch the blocks from its peer.
    p2p = lab.layout.ports["p2p"]
    for direction in ("sport", "dport"):
        machine.execute(lagging, ["nft", f"add rule inet fork output tcp {direction} {p2p} drop"])
    network.heal(lab, lagging)
    machine.execute(holder, ["systemctl", "start", unit])
    history.wait_for_height(lab, first + 1, [lagging], timeout=180)
    machine.execute(lagging, ["nft", "delete", "table", "inet", "fork"])
    drop_in.unlink()
    machine.execute(holder, ["systemctl", "daemon-reload"])
    return Fork(original, holder, leader, lagging)


def bring_back(lab: Settings, fork: Fork) -> None:
    fleet.power_on(lab, [fork.old_leader])


def _send_transaction(lab: Settings, host: Host) -> None:
    connection = http.client.HTTPConnection(host.address, lab.layout.ports["app"], timeout=30)
    try:
        connection.request("POST", "/tx", f"fork-{uuid.uuid4().hex[:8]}=original")
        assert connection.getresponse().status == http.HTTPStatus.ACCEPTED
    finally:
        connection.close()
