# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The profile of a sequencer: its unit, its files and its node, without secrets."""

from __future__ import annotations

import typing as t


class _ProblemRequired(t.TypedDict):
    id: str
    found: str
    remedy: str


class Problem(_ProblemRequired, total=False):
    """A problem of the sequencer. ``id`` is the id of its check, with underscores.

    ``ends_with_restart``: the remedy is not the check's default, and its last step is a restart of the sequencer.
    """

    ends_with_restart: bool


class SettingFacts(t.TypedDict):
    """A setting in effect on the running node. ``origin``: ``flag``, ``yaml``, ``default`` or ``environment``."""

    value: object
    origin: str


class SignerFacts(t.TypedDict):
    """``kms`` identifies a key that is not in a file."""

    type: str
    path: str | None
    address: str | None
    kms: t.Mapping[str, str] | None


class NodeFacts(t.TypedDict):
    """The responses of the running node. ``reason``: why a value is None."""

    height: int | None
    hash: str | None
    age_s: float | None
    interval_s: float | None
    work_s: float | None
    block_bytes: int | None
    pruned_height: int | None
    leads: bool | None
    reason: str | None


Absence = t.Literal["rebuild", "catch-up"]


class LastCluster(t.TypedDict):
    """How a host stands with its last cluster.

    ``rolled_back_to`` and ``rolled_back_as``: the node ids of the single sequencer and of this host, if its last
    handover was a rollback. ``rejoins_after``: why it runs as a full node, if it may become a member again.
    ``lost_address``: its address in the cluster, if the host no longer has it.
    """

    rolled_back_to: str | None
    rolled_back_as: str | None
    rejoins_after: Absence | None
    lost_address: str | None


class Profile(LastCluster):
    """The profile of a host that was read, built by ``_config/profile.py``."""

    unit: str
    active_state: str
    enabled: bool
    user: str
    group: str | None
    working_directory: str
    wrapper: str | None
    wrapper_variables: t.Sequence[str]
    environment: t.Sequence[str]
    environment_files: t.Sequence[str]
    member_environment_files: t.Sequence[str]
    limit_nofile: str
    timeout_stop_s: float | None
    after: t.Sequence[str]
    binary: str
    binary_sha256: str | None
    can_poll_da: bool
    home: str
    yaml_path: str
    genesis_path: str
    genesis_sha256: str | None
    db_path: str
    chain_id: str | None
    proposer_address: str | None
    da_start_height: int | None
    signer: SignerFacts
    passphrase_file: str | None
    jwt_file: str | None
    execution: t.Mapping[str, str | None] | None
    application_flags: t.Sequence[str]
    effective: t.Mapping[str, SettingFacts]
    ports: t.Mapping[str, int | None]
    rpc_address: str
    peer_id: str | None
    block_time_s: float | None
    longest_interval_s: float
    start_s: float
    client_ports: t.Sequence[int]
    logs_blocks: bool
    da_block_time_s: float | None
    scrape_interval_s: float | None
    namespaces: Namespaces
    node: NodeFacts
    mode: str
    provisioned: bool
    node_id: str | None
    membership: t.Mapping[str, str]
    final: bool
    lease_ms: float
    heartbeat_ms: float
    raft_timings: t.Mapping[str, str]
    has_restart_delay: bool
    p2p_peers: t.Sequence[str]
    round_trip_ms: float
    default_trailing_logs: int
    cluster: int
    handed_over: bool
    restart: str
    settings_known: bool
    problems: t.Sequence[Problem]


class MemberProfile(Profile, total=False):
    """The sequencer's profile, with the addresses and settings of one member."""

    has_forced_inclusion: bool
    pending_limit: int
    submit_timeout_s: float | None


class EmptyProfile(t.TypedDict):
    """What roles get in place of the sequencer's profile if its host could not be read."""


class Namespaces(t.TypedDict):
    header: str | None
    data: str | None
