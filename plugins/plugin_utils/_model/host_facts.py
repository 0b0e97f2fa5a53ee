# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the modules host_info, rtt_info and member_client return of a host, for preflight."""

from __future__ import annotations

import typing as t

from .strays import Beside


class Refusal(t.TypedDict):
    """Why something on a host cannot be used, and what to do about it."""

    expected: str
    found: str
    remedy: str


class Clock(t.TypedDict, total=False):
    """When the module began and ended, by the clocks of host and controller."""

    synchronized: bool
    began: float
    ended: float
    controller_before: float
    controller_after: float


class Memory(t.TypedDict, total=False):
    """In bytes. ``node`` is what the node itself uses."""

    total: int
    available: int
    swapped: int
    node: int


class KernelFeatures(t.TypedDict, total=False):
    """Whether ``ss --kill`` works, and RENAME_EXCHANGE next to the block store. None if the probe could not tell."""

    socket_destroy: bool | None
    rename_exchange: bool | None


class KmsAccess(t.TypedDict, total=False):
    """Whether the public key could be read from the KMS, as which user, and by which command."""

    readable: bool
    user: str
    command: str
    reason: str
    msg: str


class ClientAnswer(t.TypedDict, total=False):
    """What an execution client answers; ``reason`` says why a value is missing."""

    version: str
    genesis_hash: str
    height: int
    hash: str
    reason: str


class ClientData(t.TypedDict, total=False):
    """The unit of an execution client whose data can be copied; ``reason`` says why they cannot."""

    unit: str
    kind: str
    root: str
    bytes: int
    checkpoint_bytes: int
    changing_bytes: int
    free_bytes: int
    half_copied: bool
    reason: str


class HostFacts(Beside, total=False):
    """``failed``, ``unreachable`` and ``msg`` are those of a host whose facts could not be read."""

    addresses: t.Sequence[str]
    has_address: bool
    hostname: str
    python: str
    root: bool
    architecture: str
    systemd_version: int
    selinux: bool
    selinux_missing_rules: t.Sequence[t.Mapping[str, str]]
    upgrades: t.Sequence[str]
    reboot_pending: bool
    tools: t.Mapping[str, str | None]
    distribution_family: str | None
    kernel: KernelFeatures
    isolation_problem: str
    clock: Clock
    memory: Memory
    listening: t.Mapping[str, bool]
    listeners: t.Mapping[str, str]
    opened: t.Sequence[int]
    copy_ports: t.Sequence[int]
    free_bytes: int
    raft_free_bytes: int
    free_inodes: int
    fstypes: t.Mapping[str, str | None]
    read_only: t.Sequence[str]
    no_exec: bool
    sync_ms: float
    unit_exists: bool
    unit_ours: bool
    unit_active: bool
    unit_pid: int
    handover_pid: int
    mode: str
    store_open: bool
    store_bytes: int
    checkpoint_bytes: int
    changing_bytes: int
    half_copies: t.Sequence[str]
    home_genesis_sha256: str
    home_chain_id: str
    home_has_blocks: bool
    peer_id: str
    running_peer_id: str
    binary_sha256: str
    raft_dir_entries: t.Sequence[str]
    sealed: bool
    refused_directories: t.Sequence[Refusal]
    refused_files: t.Sequence[Refusal]
    environment_files: t.Mapping[str, str | None]
    jwt_mark: str
    signer_address: str
    signer_problem: str
    kms: KmsAccess
    execution: ClientAnswer
    client: ClientData
    failed: bool
    unreachable: bool
    msg: str


class PortAnswer(t.TypedDict, total=False):
    """What happened when a port of another host was tried; see ``module_utils/_facts/port.py``."""

    peer: str
    address: str
    port: int
    state: str
    ms: float
    reason: str
    source: str
    unit: str
    rehearsal: bool
    opened: bool


class RoundTrips(t.TypedDict, total=False):
    """The connections from one member to another, see ``module_utils/_facts/rtt.py``."""

    peer: str
    address: str
    sent: int
    received: int
    loss: float
    min_ms: float
    avg_ms: float
    max_ms: float
    jitter_ms: float
    mtu: int
    full_size: bool
    reason: str


class NewClient(t.TypedDict, total=False):
    """What a new machine says of the sequencer's execution client: whether it gets one, and why it cannot."""

    needed: bool
    lacking: t.Sequence[str]
    refused: t.Sequence[Refusal]
    free_bytes: int


class ClientSource(t.TypedDict, total=False):
    """The sequencer's execution client without its secrets; ``files`` are paths."""

    unit: str
    program: str
    user: str
    directories: t.Sequence[str]
    files: t.Sequence[str]
    bytes: int
