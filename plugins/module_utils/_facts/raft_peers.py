# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Query the other members on their Raft ports, and find the index that this member must have to be in sync."""

from __future__ import annotations

import concurrent.futures
import typing as t

from .._node.raft_probe import RaftMember, find_member
from .._records.node import find_settings
from .._system.paths import CONFIG_DIR
from .._system.trusted_path import TrustedPath
from .._system.wait import SYSTEM_CLOCK, Clock, wait_until

SLOW_RESPONSE_S = 5.0
"""A member responds on its Raft port only between two writes to its log, and each of those takes two flushes."""


def read_peers(unit: str, config_dir: TrustedPath = CONFIG_DIR) -> dict[str, str]:
    """Return the other members' Raft addresses by node ID."""
    return dict(find_settings(unit, config_dir).raft_peers)


def wait_for_peer_index(
    address: str, peers: t.Mapping[str, str], timeout: float, clock: Clock = SYSTEM_CLOCK
) -> int | None:
    """Return the peers' last index, once the member at ``address`` has it or after the timeout.

    None if no peer responds, 0 if none is known.
    """
    if not peers:
        return 0
    responding = query_peers(peers) or query_peers(peers, SLOW_RESPONSE_S)
    responses = [(peer.term, peer.last_index) for peer in responding]
    if not responses:
        return None
    # The log of a deposed leader may be longer, with entries that will never be committed.
    _term, index = max(responses)
    wait_until(
        lambda: find_member(address, SLOW_RESPONSE_S),
        lambda own: not own or own.last_index >= index,
        timeout=timeout,
        interval=0.1,
        clock=clock,
    )
    return index


def query_peers(peers: t.Mapping[str, str], timeout: float = 1.0) -> list[RaftMember]:
    """Return the peers that respond."""
    # A host that was restored from a snapshot may run an earlier cluster, which has other node IDs.
    return [peer for peer in query_members(list(peers.values()), timeout) if peer.node_id in peers]


def query_members(addresses: t.Sequence[str], timeout: float = 1.0) -> list[RaftMember]:
    with concurrent.futures.ThreadPoolExecutor(len(addresses) or 1) as pool:
        return [member for member in pool.map(lambda address: find_member(address, timeout), addresses) if member]
