# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the Raft index that a member must have to be in sync, without a second reading of all members."""

from __future__ import annotations

import concurrent.futures
import re
import typing as t

from .._node.raft_probe import RaftMember, RaftProbeError, query_member
from .._system.paths import CONFIG_DIR, read_raft_yaml
from .._system.trusted_path import TrustedPath
from .._system.wait import SYSTEM_CLOCK, Clock, wait_until


def read_peers(unit: str, config_dir: TrustedPath = CONFIG_DIR) -> dict[str, str]:
    """Return the other members' Raft addresses by node ID. The collection generates this file in block style."""
    text = read_raft_yaml(unit, config_dir)
    peers = re.search(r"^raft:\n(?: .*\n)*? +peers:(.*)", text, re.MULTILINE)
    return dict(re.findall(r"([^\s,\"']+)@([\w.:\[\]-]+:\d+)", peers[1])) if peers else {}


def wait_for_reference(
    address: str, peers: t.Mapping[str, str], timeout: float, clock: Clock = SYSTEM_CLOCK
) -> int | None:
    """Return the peers' last index, once the member at ``address`` has it or after the timeout.

    None if no peer responds, 0 if none is known.
    """
    if not peers:
        return 0
    responses = [(peer.term, peer.last_index) for peer in query_peers(peers)]
    if not responses:
        return None
    # The log of a deposed leader may be longer, with entries that will never be committed.
    _term, index = max(responses)
    wait_until(
        lambda: _query(address),
        lambda own: not own or own.last_index >= index,
        timeout=timeout,
        interval=0.1,
        clock=clock,
    )
    return index


def query_peers(peers: t.Mapping[str, str]) -> list[RaftMember]:
    """Return the peers that respond."""
    # A host that was restored from a snapshot may run an earlier cluster, which has other node IDs.
    return [peer for peer in query_members(list(peers.values())) if peer.node_id in peers]


def query_members(addresses: t.Sequence[str], timeout: float = 1.0) -> list[RaftMember]:
    with concurrent.futures.ThreadPoolExecutor(len(addresses) or 1) as pool:
        return [member for member in pool.map(lambda address: _query(address, timeout), addresses) if member]


def _query(address: str, timeout: float = 1.0) -> RaftMember | None:
    try:
        return query_member(address, timeout=timeout)
    except RaftProbeError:
        return None
