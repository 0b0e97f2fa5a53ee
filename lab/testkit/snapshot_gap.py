# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Elect a member that knows the newest blocks only from a Raft snapshot, and has none of them in its store.

Its Raft log ends with the same block as its store. In production, that is a member which was away for longer than the
log's retention, was sent a snapshot, and restarted before the next block.
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator
from typing import NamedTuple

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover import election
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import raft_snapshots, raft_store
from lab import fleet, machine, network
from lab.errors import LabError
from lab.settings import Host, Settings
from lab.shell import run, wait_for
from lab.testkit import guard, history, ledger, power

_RETAINED_ENTRIES = 4
_MISSED_BLOCKS = 5
_NO_BLOCKS_S = 3600
_SNAPSHOT_TIMEOUT_S = 300  # ev-node considers a snapshot every two to four minutes


class Gap(NamedTuple):
    """The log of `member` ends with block `stored`, and its snapshot has block `height`. `voter` has all blocks."""

    member: Host
    voter: Host
    stored: int
    height: int


def create(lab: Settings) -> Gap:
    """Create the gap in a running three-member cluster, and leave all nodes stopped."""
    leader = power.wait_for_leader(lab)
    member, other = (host for host in lab.hosts if host != leader)
    stored = _stop_with_complete_store(lab, member)
    store = guard.find_in_home(lab, member, "data/cluster")
    run(["cp", "-a", "--sparse=always", str(store), f"{store}.old"])
    history.wait_for_height(lab, (history.height(lab, leader) or stored) + _MISSED_BLOCKS, [leader, other])
    with _short_log_without_blocks(lab):
        _systemctl(lab, "stop", leader, other)
        _systemctl(lab, "start", leader, other)
        height = max(_wait_for_snapshot(lab, host, stored + 1) for host in (leader, other))
        history.wait_for_height(lab, height, [leader, other])
        _systemctl(lab, "start", member)
        _wait_for_snapshot(lab, member, height)

        def difference() -> str | None:
            indexes = {raft_store.last_index(ledger.raft_log(lab, host)) for host in lab.hosts}
            return f"last indexes {indexes}" if len(indexes) > 1 else None

        wait_for("equal Raft logs", difference, timeout=60)
        # The voter stops first, so that its log is not longer than the member's.
        leaders = history.leaders(lab)
        voter, leader = sorted((leader, other), key=lambda host: host.name in leaders)
        _systemctl(lab, "stop", voter, member, leader)
    # As if the member had restarted before it fetched the blocks from its peers.
    run(["rm", "-r", str(store)])
    run(["mv", f"{store}.old", str(store)])
    if raft_store.newest_block(ledger.raft_log(lab, member)) > stored:
        raise LabError(f"{member.name} was sent log entries with blocks, and not only a snapshot")
    return Gap(member, voter, stored, height)


def elect(lab: Settings, gap: Gap) -> None:
    """Start the member and its voter, and let the member win the election."""
    port, config = lab.layout.ports["raft"], guard.raft_config(lab, gap.voter)
    original = config.read_bytes()
    guard.slow_down(lab, gap.voter, None)  # or it might win by itself
    _systemctl(lab, "start", gap.voter)
    voters = [(gap.voter.address, port)]
    with network.inside(gap.member.netns_path):
        wait_for("the voter's Raft port", lambda: None if election.listening(voters) else "closed", timeout=60)
    _systemctl(lab, "start", gap.member)
    with network.inside(gap.member.netns_path):
        election.lead((gap.member.address, port), voters)
    config.write_bytes(original)


def _systemctl(lab: Settings, verb: str, *hosts: Host) -> None:
    for host in hosts:
        machine.execute(host, ["systemctl", verb, f"{lab.layout.unit}.service"])


def _stop_with_complete_store(lab: Settings, host: Host) -> int:
    """Stop a follower whose store has every block of its Raft log, and return the last of them."""
    rule = f"type filter hook input priority -400; iif eth0 tcp dport {lab.layout.ports['raft']} drop;"
    machine.execute(host, ["nft", "-f", "-"], stdin=f"table inet gap {{ chain input {{ {rule} }}; }}\n")
    log = ledger.raft_log(lab, host)
    history.wait_for_height(lab, raft_store.read_tail(log).height + 1, [host])  # from its peers
    _systemctl(lab, "stop", host)
    machine.execute(host, ["nft", "delete", "table", "inet", "gap"])
    return raft_store.newest_block(log)


@contextlib.contextmanager
def _short_log_without_blocks(lab: Settings) -> Iterator[None]:
    """Nodes that start in this context produce no block, and keep only a few log entries."""
    watch, originals = f"evnode-watch-{lab.layout.unit}.service", {}
    fleet.run_on_each(lab.hosts, lambda host: machine.execute(host, ["systemctl", "stop", watch]))
    for host in lab.hosts:
        config = guard.raft_config(lab, host)
        arguments = config.with_name("args.env")
        originals.update({path: path.read_text(encoding="utf-8") for path in (config, arguments)})
        guard.slow_down(lab, host, _NO_BLOCKS_S)
        short = re.sub(r"(trailing_logs|snapshot_threshold)=\d+", rf"\1={_RETAINED_ENTRIES}", originals[arguments])
        arguments.write_text(f"{short}\nSTANDIN_SNAPSHOT_INTERVAL=1s\n", encoding="utf-8")
    yield
    for path, text in originals.items():
        path.write_text(text, encoding="utf-8")
    fleet.run_on_each(lab.hosts, lambda host: machine.execute(host, ["systemctl", "start", watch]))


def _wait_for_snapshot(lab: Settings, host: Host, min_height: int) -> int:
    log = ledger.raft_log(lab, host)

    def missing() -> str | None:
        snapshot, error = raft_snapshots.read_newest(log)
        return None if snapshot.height >= min_height else error or str(snapshot)

    wait_for(f"a Raft snapshot on {host.name}", missing, timeout=_SNAPSHOT_TIMEOUT_S, interval=0.5)
    return raft_snapshots.read_newest(log)[0].height
