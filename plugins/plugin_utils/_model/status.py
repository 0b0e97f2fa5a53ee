# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the module node_status_info returns of a member, and the receipt of its last handover."""

from __future__ import annotations

import typing as t

from .strays import Beside

if t.TYPE_CHECKING:
    from .da import DaStatus
    from .profile import Profile


class Header(t.TypedDict, total=False):
    """A block of the chain. ``hash`` is missing while there is no block on top of it."""

    hash: str
    parent: str
    time_ns: int
    header_digest: str


class Fork(t.TypedDict):
    height: int
    block_hash: str
    parent_hash: str


class History(t.TypedDict, total=False):
    """The blocks that were compared with the parent hash in the next one, and those that differ from it."""

    lowest: int
    highest: int
    forks: t.Sequence[Fork]


class ClientStatus(t.TypedDict, total=False):
    """The newest block of an execution client, and its hashes by height."""

    height: int
    hash: str
    syncing: bool
    hashes: t.Mapping[str, str]


class Namespaces(t.TypedDict, total=False):
    header: str | None
    data: str | None


class ProtectionProblem(t.TypedDict):
    """Why a protection is not in effect. ``protection`` is its id, such as ``raft-firewall``."""

    protection: str
    reason: str
    remedy: str


class Status(Beside, total=False):
    """A member's node, client and unit. ``reasons`` says, by key, why a value is missing, and with ``start``, why the
    node can never start again."""

    read_at: float
    height: int
    next_proposer: str
    head_hash: str
    headers: t.Mapping[str, Header]
    namespaces: Namespaces
    leader: bool
    node_id: str
    raft: bool
    raft_index: int
    p2p_head: t.Mapping[str, object]
    peer_id: str
    p2p_address: str
    mode: str
    unit_active: bool
    unit_since_s: float
    execution: ClientStatus
    history: History
    da: DaStatus
    version: str
    services: t.Mapping[str, str]
    ready: bool
    profile: Profile
    missing_protections: t.Sequence[ProtectionProblem]
    reasons: t.Mapping[str, str]
    unreachable: bool
    failed: bool
    msg: str


class LastBlock(t.TypedDict, total=False):
    """Block ``n``, the last one before a handover."""

    n: int
    hash: str


class Receipt(LastBlock, total=False):
    """What a handover has left on a host; see ``module_utils/_handover/program.py``."""

    run: str
    outcome: str
    reason: str
    problem: str
    healthy: bool
    height: int
    hash_next: str
    gap_s: float
    repeats: int
    parts: t.Mapping[str, float]
    block_time_ns: t.Mapping[str, int]
