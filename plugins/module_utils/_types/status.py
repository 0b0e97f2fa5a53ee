# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The result of the module node_status_info: a member's status, and the receipt of its last handover."""

from __future__ import annotations

import typing as t

from .chain_file import ClientRules
from .clients import ClientPathStatus, P2pPeers
from .da import DaStatus
from .host_facts import Clock
from .profile import Namespaces, Profile
from .reach import Link, Reach
from .start import StartCheck
from .strays import Stray

NODE_BINARY, CLIENT_BINARY, CHAIN_FILE = "node_binary", "client_binary", "chain_file"
"""The keys of a halt's checksums."""


class Header(t.TypedDict):
    """A block header. ``hash`` can be None for the latest block, because it is read from the next one."""

    hash: str | None
    parent: str
    time_ns: int
    header_digest: str


class Fork(t.TypedDict):
    height: int
    block_hash: str
    parent_hash: str


class History(t.TypedDict):
    """The range of blocks that was compared with the parent hash in the next block, and the mismatches."""

    lowest: int
    highest: int
    forks: t.Sequence[Fork]


class ClientStatus(t.TypedDict):
    """The latest block of an execution client, and its hashes by height."""

    height: int
    hash: str
    syncing: bool
    hashes: t.Mapping[str, str | None]


class ClientSoftware(t.TypedDict):
    """``version``: as the execution client reports it. ``restart_reason``: what a restart of ``unit`` would apply.

    ``binary_sha256``: that of the running process. It and ``rules`` are None if the unit is unknown.
    """

    unit: str | None
    version: str | None
    restart_reason: str | None
    binary_sha256: str | None
    rules: ClientRules | None


class ProtectionProblem(t.TypedDict):
    """Why a protection is not in effect. ``protection`` is its id, such as ``raft-firewall``.

    ``command``: the playbook that the remedy asks to run.
    """

    protection: str
    reason: str
    remedy: str
    command: str | None


class StartRefusal(t.TypedDict):
    """Why a member's unit does not start its node. ``found`` follows "it has".

    ``needs_rebuild``: whether it lacks more than a Raft log. ``logged_height``: the highest block that its log had.
    """

    found: str
    needs_rebuild: bool
    logged_height: int


class Maintenance(t.TypedDict):
    """``is_on``: for this host. ``members``: those in maintenance, as far as this host knows."""

    is_on: bool
    members: t.Sequence[str]


class StoredBlock(t.TypedDict):
    """The last block in a stopped member's store. A value is None if it is unknown.

    ``logged``: the highest block in its Raft log. ``software``: the checksums of the files that executed the block.
    ``hash``, ``next_proposer`` and ``submitted`` (to the DA layer) are known only if the node responded to the halt.
    """

    height: int | None
    logged: int | None
    software: t.Mapping[str, str | None]
    hash: str | None
    next_proposer: str | None
    submitted: int | None


class Halt(t.TypedDict):
    """A member's record of a halt of the chain.

    ``checksums``: of the software that it was last allowed to run. ``stopped``: the members that are known to stay
    stopped. ``height``: the highest block in their Raft logs, None if that is unknown. ``stored_heights``: those of
    their block stores, None if they were not recorded. ``store``: this member's own.
    """

    checksums: t.Mapping[str, str | None]
    stopped: t.Sequence[str]
    height: int | None
    stored_heights: t.Mapping[str, int] | None
    store: StoredBlock | None


class LeaderEvent(t.TypedDict):
    """This member has won a Raft ``term``, or has started or requested an election for a ``cause``."""

    at: float
    term: int | None
    cause: str | None


class DiskSpace(t.TypedDict):
    path: str
    free: int
    total: int


class Memory(t.TypedDict):
    """In bytes: what the node uses, and how much more it can get."""

    anonymous: int | None
    available: int | None


class _StatusRequired(t.TypedDict):
    read_at: float
    chain_id: str | None
    strays: t.Sequence[Stray] | None
    height: int | None
    next_proposer: str | None
    head_hash: str | None
    headers: t.Mapping[str, Header]
    missing_blocks: t.Sequence[int] | None
    namespaces: Namespaces | None
    leader: bool | None
    node_id: str | None
    raft: bool | None
    raft_index: int | None
    reference_index: int | None
    p2p_head: t.Mapping[str, object] | None
    peer_id: str | None
    p2p_address: str | None
    mode: str | None
    unit_active: bool | None
    unit_since_s: float | None
    execution: ClientStatus | None
    history: History | None
    da: DaStatus | None
    version: str | None
    services: t.Mapping[str, str] | None
    ready: bool | None
    crashes: int | None
    logged_height: int | None
    stored_height: int | None
    missing_protections: t.Sequence[ProtectionProblem] | None
    reasons: t.Mapping[str, str]


class LockHolder(t.TypedDict):
    """The run that holds a member's run lock, or that has announced a backup there.

    ``age_s``: since its last renewal. ``expires_in_s``: until self-repair ignores it. Both are None for the lock of a
    release that does not renew it.
    """

    run: str
    user: str
    host: str
    controller: str
    is_active: bool
    age_s: float | None
    expires_in_s: float | None


class Status(_StatusRequired, total=False):
    """A member's node, execution client and unit, as node_status_info has read them.

    A value is None if it was not requested or could not be read. In the second case ``reasons`` has the error under the
    same key. ``reasons["start"]`` says why the node can never start again. The action plugin adds ``profile`` for a
    health check. ``voters``: the node ids of the other members that respond on their Raft port, read for a rollback.
    ``flush_s``: how long the node's flushes take at least, 0 unless it spends half of its time in them.
    ``received_at``: when the controller got this status, by its own clock, while ``read_at`` is by the host's.
    """

    received_at: float
    profile: Profile | None
    clients: ClientPathStatus
    p2p_peers: P2pPeers
    reach: Reach
    links: t.Sequence[Link]
    next_start: StartCheck
    clock: Clock
    flush_s: float
    member_address: str
    listening_ports: t.Sequence[int]
    maintenance: Maintenance
    halt: Halt | None
    stale_lock: str | None
    lock_holder: LockHolder | None
    unfinished_changes: t.Mapping[str, str]
    last_error: str | None
    start_refusal: StartRefusal | None
    is_replaying: bool
    is_rebuilding: bool
    voters: t.Sequence[str]
    is_head_rejected: bool
    min_logged_height: int
    pruned_height: int | None
    disk: DiskSpace | None
    memory: Memory
    client_software: ClientSoftware
    member_units: t.Sequence[str]
    leader_events: t.Sequence[LeaderEvent]


class LastBlock(t.TypedDict, total=False):
    """Block ``n``, the last one before a handover."""

    n: int
    hash: str


class _AbandonedBlockRequired(t.TypedDict):
    height: int
    error: str | None


class AbandonedBlock(_AbandonedBlockRequired, total=False):
    """A block that a handover had to remove from the execution client. ``error``: why it could not.

    ``last_height``: the highest one, if there are several. A forced rollback has first ``saved`` that many transactions
    to the file ``saved_to``. ``save_error``: why it could not save all.
    """

    last_height: int
    saved: int
    saved_to: str
    save_error: str


class Receipt(LastBlock, total=False):
    """The result of a handover as recorded on a host; see ``module_utils/_handover/program.py``.

    No key is required: the file may be missing, or its handover may not have finished.
    """

    run: str
    outcome: str
    reason: str
    problem: str
    healthy: bool
    height: int
    hash_next: str
    abandoned_block: AbandonedBlock
    gap_s: float
    transfer_downtimes_s: t.Sequence[float | None]
    repeats: int
    parts: t.Mapping[str, float]
    block_time_ns: t.Mapping[str, int]
