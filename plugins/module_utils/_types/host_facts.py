# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The results of the modules host_info, rtt_info and member_client, for preflight."""

from __future__ import annotations

import typing as t

from .strays import Stray

Firewall = t.Literal["ufw", "firewalld"]


class Refusal(t.TypedDict):
    """Why something on a host cannot be used, and what to do about it."""

    expected: str
    found: str
    remedy: str
    path: str | None
    is_unauthorized: bool


class Clock(t.TypedDict):
    """When the module began and ended, by the clocks of host and controller."""

    synchronized: bool | None
    began: float
    ended: float
    controller_before: float
    controller_after: float


class Memory(t.TypedDict):
    """In bytes. ``node`` is what the node itself uses."""

    total: int | None
    available: int | None
    swapped: int | None
    node: int | None


class KernelFeatures(t.TypedDict):
    """Whether ``ss --kill`` works, and RENAME_EXCHANGE next to the block store. None if the probe could not tell."""

    socket_destroy: bool | None
    rename_exchange: bool | None


class KmsAccess(t.TypedDict):
    """Whether the public key could be read from the KMS, as which user, and by which command."""

    readable: bool | None
    user: str
    command: str
    reason: str | None


class ClientAnswer(t.TypedDict):
    """The responses of an execution client. ``reason``: why a value is None."""

    version: str | None
    genesis_hash: str | None
    height: int | None
    hash: str | None
    reason: str | None


class RethUnit(t.TypedDict):
    """``flags``: only those that preflight checks, without dashes.

    ``can_rebuild_block``: whether the binary has the flag with which it builds a block again.
    """

    unit: str
    flags: t.Mapping[str, str]
    can_rebuild_block: bool


class ClientData(t.TypedDict, total=False):
    """The unit of an execution client. If its data cannot be copied, there is only the ``reason``."""

    unit: str
    kind: str
    root: str
    bytes: int
    checkpoint_bytes: int
    changing_bytes: int
    free_bytes: int | None
    half_copied: bool
    reason: str | None


class SecretStorage(t.TypedDict):
    """Where a secret file is, or would be written."""

    kind: t.Literal["disk", "memory", "credential"]
    present: bool


class _HostFactsRequired(t.TypedDict):
    addresses: t.Sequence[str]
    has_address: bool | None
    hostname: str
    python: str
    root: bool
    architecture: str
    systemd_version: int | None
    selinux: bool | None
    selinux_missing_rules: t.Sequence[t.Mapping[str, str]]
    upgrades: t.Sequence[str]
    reboot_pending: bool
    tools: t.Mapping[str, str | None]
    distribution_family: str | None
    firewall: Firewall | None
    kernel: KernelFeatures
    store_link_reason: str | None
    clock: Clock
    memory: Memory
    listening: t.Mapping[str, bool]
    listeners: t.Mapping[str, str]
    copy_ports: t.Sequence[int]
    free_bytes: int | None
    raft_free_bytes: int | None
    free_inodes: int | None
    fstypes: t.Mapping[str, str | None]
    read_only: t.Sequence[str]
    no_exec: bool | None
    sync_ms: float | None
    unit_exists: bool | None
    unit_ours: bool | None
    unit_active: bool | None
    unit_pid: int | None
    handover_pid: int | None
    mode: str | None
    store_open: bool | None
    store_bytes: int | None
    store_databases: t.Sequence[str] | None
    checkpoint_bytes: int | None
    half_copies: t.Sequence[str]
    home_genesis_sha256: str | None
    home_chain_id: str | None
    home_has_blocks: bool | None
    peer_id: str | None
    binary_sha256: str | None
    raft_dir_entries: t.Sequence[str] | None
    sealed: bool | None
    environment_files: t.Mapping[str, str | None]
    jwt_mark: str | None
    execution: ClientAnswer | None
    client: ClientData | None
    strays: t.Sequence[Stray] | None


class BinaryReport(t.TypedDict):
    """The result of a binary test. ``failed``: what was found, by assumption. ``untested``: why checks did not run."""

    missing_settings: list[str]
    passed: list[str]
    failed: dict[str, str]
    untested: list[str]


class HostFacts(_HostFactsRequired, total=False):
    """The result of host_info. The keys of this subclass depend on the host's role and on the task's options."""

    binary_test: BinaryReport
    binary_test_wait_s: float
    isolation_problem: str
    secret_storage: t.Mapping[str, SecretStorage]
    changing_bytes: int | None
    running_peer_id: str
    refused_directories: t.Sequence[Refusal]
    refused_files: t.Sequence[Refusal]
    signer_address: str | None
    signer_problem: str | None
    kms: KmsAccess
    reth: RethUnit | None


class _PortAnswerRequired(t.TypedDict):
    peer: str
    address: str
    port: int
    state: t.Literal["open", "silent", "refused", "filtered", "unreachable", "taken"]
    ms: float | None
    reason: str | None
    source: str | None


class PortProbe(_PortAnswerRequired, total=False):
    """The result of connecting to a port of another host; see ``module_utils/_facts/port.py``."""

    unit: str | None
    rehearsal: bool
    opened: bool


class _RoundTripsRequired(t.TypedDict):
    peer: str
    address: str
    sent: int
    received: int
    loss: float
    min_ms: float | None
    avg_ms: float | None
    max_ms: float | None
    jitter_ms: float | None
    mtu: int | None
    full_size: bool | None


class RttMeasurement(_RoundTripsRequired, total=False):
    """RTT, loss and MTU from one member to another; see ``module_utils/_facts/rtt.py``."""

    reason: str


class NewClient(t.TypedDict):
    """Whether a new host needs an execution client, and what prevents its installation."""

    needed: bool
    lacking: t.Sequence[str]
    refused: t.Sequence[Refusal]
    free_bytes: int | None


class ClientSource(t.TypedDict):
    """The sequencer's execution client without its secrets; ``files`` are paths."""

    unit: str
    program: str
    user: str
    directories: t.Sequence[str]
    files: t.Sequence[str]
    bytes: int
