# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the nodes of an EVM chain together with their execution clients."""

from __future__ import annotations

from lab import execution
from lab.errors import LabError
from lab.execution.traffic import InclusionReport, Sender
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import history, power


def wait_for_equal_heads(lab: Settings) -> int:
    """Wait until all nodes and all clients have the same head, and return its height."""
    at = 0

    def differing() -> str | None:
        nonlocal at
        found = {host.name: (history.height(lab, host), *execution.head(host)) for host in lab.hosts}
        ((node, client, _hash), *others) = set(found.values())
        at = client
        return None if not others and node == client else f"{found}"

    wait_for("equal heads of nodes and clients", differing, timeout=60, interval=0.05)
    return at


def common_block_hash(lab: Settings, height: int) -> str:
    """Return the hash of a block in hex without 0x, and assert that all clients agree on it."""
    found = {
        host.name: execution.call_rpc(host, "eth_getBlockByNumber", hex(height), False)["hash"] for host in lab.hosts
    }
    assert len(set(found.values())) == 1, f"{height}: {found}"
    return str(next(iter(found.values()))).removeprefix("0x")


def forward_to_leader(lab: Settings, sender: Sender) -> int:
    """Forward the transactions that are pending on a follower's client to the leader's, and return their number."""
    leader = power.wait_for_leader(lab)
    if leader == sender.host:
        return 0
    waiting = sender.check_inclusion(sender.host).missing
    for sent in waiting:
        raw = execution.call_rpc(sender.host, "eth_getRawTransactionByHash", sent.hash)
        execution.call_rpc(leader, "eth_sendRawTransaction", raw)
    return len(waiting)


def wait_until_mined(sender: Sender, host: Host) -> InclusionReport:
    """Wait until all transactions are in a host's chain, and check that none was included twice."""

    def waiting() -> str | None:
        missing = sender.check_inclusion(host).missing
        return None if not missing else f"not mined: {missing[:5]}"

    wait_for("all transactions in the chain", waiting, timeout=60, interval=0.5)
    report = sender.check_inclusion(host)
    # Each nonce can be used only once, so this rules out duplicates.
    last = sender.sent[-1].nonce
    if report.nonce != last + 1:
        raise LabError(f"the last transaction that was sent has nonce {last}, and the account's next is {report.nonce}")
    return report
