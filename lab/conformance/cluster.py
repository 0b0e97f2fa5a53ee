# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Cluster helpers: members with given stores and timings, sealing, pinning the leader, and a raw vote request."""

from __future__ import annotations

import socket
import time
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import encode_message

from .node import Bench, ConformanceError, Json, Node

# An EAGER member starts elections immediately, a PATIENT one never within a test. The leases are as long as possible,
# so that a busy machine does not depose a leader that a test needs.
EAGER: dict[str, Any] = {
    "heartbeat_timeout": "350ms",
    "election_timeout": "1s",
    "leader_lease_timeout": "350ms",
    "send_timeout": "200ms",
}
PATIENT: dict[str, Any] = {
    "heartbeat_timeout": "20s",
    "election_timeout": "20s",
    "leader_lease_timeout": "5s",
    "send_timeout": "200ms",
}

BOOTSTRAPPED = "bootstrapped raft cluster"
EXISTING_STATE = "raft node started with existing local state"
HALTED = "full node halted successfully"
LEADING = "starting leader operations"
FOLLOWING = "starting follower operations"


@dataclass
class Head:
    """The head of a stopped chain, which a migration calls N."""

    height: int
    hash: str


def produce_until(node: Node, height: int) -> Head:
    """Run the single sequencer up to ``height``, stop it cleanly, and return the head of its store."""
    node.start()
    node.wait_height(height)
    stop_cleanly(node)
    return offline_head(node)


def stop_cleanly(node: Node) -> None:
    """Stop a node that is not the leader, and check for exit code 0 and the log line that the store is closed."""
    code = node.stop()
    if code != 0 or not node.log_has(HALTED):
        raise ConformanceError(f"expected {node.name} to stop with 0 and {HALTED!r}, found {code}\n{node.describe()}")


def assert_start_fails(node: Node, text: str, *flags: str) -> None:
    """Assert that the node exits with 1 and logs ``text``, without ever starting its RPC server."""
    node.start(*flags, passphrase=True)
    assert node.wait_exit() == 1, node.describe()
    assert node.log_has(text), f"expected {text!r}\n{node.describe(60)}"
    assert not node.log_has("Started RPC server"), node.describe()


def stop_when_replicated(leader: Node, followers: Sequence[Node]) -> Head:
    """Stop a sequencer between two blocks, once all ``followers`` have the latest one. Return its head.

    A block is stored before it is sent, so after a stop in between, the followers would never get it.
    """
    seen = leader.height()
    latest = leader.wait_height(seen + 1)
    for follower in followers:
        follower.wait_height(latest)
    stop_cleanly(leader)
    return offline_head(leader)


def probe_flags(node: Node) -> list[str]:
    """Return flags that start any home as a plain full node, without peers and without DA."""
    return [
        "--evnode.node.aggregator=false",
        "--evnode.raft.enable=false",
        "--evnode.p2p.peers=",
        # A closed port, as the collection uses: ev-node 1.1.1 does not start with an empty address.
        "--evnode.da.address=http://127.0.0.1:1",
        f"--evnode.rpc.address=127.0.0.1:{node.ports.rpc}",
    ]


def offline_head(node: Node) -> Head:
    """Return the head of a stopped node's store, by running it briefly as an isolated full node."""
    node.start(*probe_flags(node), passphrase=False)
    node.wait_rpc()
    height, digest = node.header_store_head()
    if height != node.height():
        raise ConformanceError(
            f"expected one head in {node.name}, found {height} in its P2P store and {node.height()} in its state"
        )
    stop_cleanly(node)
    return Head(height, digest)


def offline_chain(node: Node) -> list[Json]:
    """Return all signed headers in a stopped node's store, from height 1."""
    node.start(*probe_flags(node), passphrase=False)
    node.wait_rpc()
    headers = [node.header(height) for height in range(1, node.height() + 1)]
    stop_cleanly(node)
    return headers


def members_of(bench: Bench, first: Node, count: int, *, data: bool = True) -> list[Node]:
    """Return ``first`` (stopped) and ``count - 1`` joiners of its chain, with copies of its store if ``data``."""
    return [first, *(bench.joiner(f"node-{number}", first, data=data) for number in range(2, count + 1))]


def pin(members: Sequence[Node], leader: Node) -> None:
    """Configure all members for Raft, so that only ``leader`` starts an election within a test."""
    for member in members:
        member.as_member(members, EAGER if member is leader else PATIENT)


def seal(member: Node) -> None:
    """Write the membership to the member's Raft directory, by starting it alone, without a quorum, and stopping it."""
    member.start()
    member.wait_log(BOOTSTRAPPED)
    stop_cleanly(member)


def clear_raft_state(member: Node) -> None:
    """Remove the member's Raft state, except for snapshots."""
    for entry in member.raft_dir.iterdir():
        if entry.is_file():
            entry.unlink()


def start_pinned(members: Sequence[Node], leader: Node) -> None:
    """Start the other members, wait until each is bootstrapped and listening, then start ``leader``."""
    for member in members:
        if member is not leader:
            member.start()
    for member in members:
        if member is not leader:
            wait_bootstrapped(member)
    leader.start()


def wait_bootstrapped(member: Node) -> None:
    """Wait until a started member knows the membership. After that, no message from a peer can harm it."""
    member.wait("it is bootstrapped", lambda: member.log_has(BOOTSTRAPPED) or member.log_has(EXISTING_STATE))


def running_cluster(bench: Bench, count: int = 3, height: int = 4) -> tuple[list[Node], Head]:
    """Return a cluster with equal stores that its first member has led beyond N, and N."""
    first = bench.sequencer()
    head = produce_until(first, height)
    members = members_of(bench, first, count)
    pin(members, first)
    for member in members[1:]:
        seal(member)
    start_pinned(members, first)
    for member in members:
        member.wait_height(head.height + 2)
    return members, head


def same_header(members: Sequence[Node], height: int) -> bool:
    """Return whether all members have the same signed header at ``height``."""
    headers = [member.header(height) for member in members]
    return all(header == headers[0] for header in headers)


def ask_for_vote(target: Node, candidate: Node) -> None:
    """Send one RequestVote from ``candidate`` to ``target`` as soon as ``target`` is listening."""
    address = candidate.raft_addr
    request = encode_message(
        1,
        {
            "ID": candidate.name,
            "Addr": address,
            "Term": 2,
            "Candidate": address,
            "LastLogIndex": 1,
            "LastLogTerm": 1,
        },
    )
    send_early(target, request)


def send_early(target: Node, request: bytes, timeout: float = 10.0) -> None:
    """Send a Raft message to ``target`` as soon as it is listening.

    Return once it responds or exits: the request may kill the process before it responds.
    """
    started = time.monotonic()
    while time.monotonic() - started < timeout:
        try:
            with socket.create_connection(("127.0.0.1", target.ports.raft), timeout=2.0) as connection:
                connection.sendall(request)
                if connection.recv(1):
                    return
        except OSError:
            if not target.alive:
                return
            time.sleep(0.0005)
    raise ConformanceError(f"expected an answer on the Raft port within {timeout:g} s, got none\n{target.describe()}")
