# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The result of discovery: the state of the chain and the work to do. All later stages use it."""

from __future__ import annotations

import typing as t

from ...module_utils._types.profile import EmptyProfile, Profile

ChainState = t.Literal["single", "committed", "cluster", "regroup", "replace", "unknown"]
"""See ``migration_state``. ``regroup``: the inventory has other members. ``replace``: one member is set up anew."""
Seed = t.Literal["follow", "copy"]


class SequencerChoice(t.TypedDict):
    """The variable ``discovery_reference``: the member that has the role of the sequencer host in this run.

    ``inventory``: it is the host in evnode_sequencer. ``stand-in``: that host is down, and this one only supplies
    settings and keys. ``target``: the operator has named it for a rollback. ``recorded``: an earlier rollback has made
    it the single sequencer. ``notice``: a sentence about any but the first kind.
    """

    name: str
    kind: t.Literal["inventory", "stand-in", "target", "recorded"]
    notice: str


class _MemberFactsRequired(t.TypedDict):
    name: str
    node_id: str
    address: str
    raft_address: str
    sequencer: bool


class MemberFacts(_MemberFactsRequired, total=False):
    """A cluster member. ``sequencer``: whether it is the single sequencer before and after the cluster."""

    peer_id: str


class Cluster(t.TypedDict):
    """``handover_port`` is the Raft port of the clusters before and after this one."""

    number: int
    port: int
    handover_port: int
    raft_dir: str
    quorum: int
    members: t.Sequence[MemberFacts]


class Endpoint(t.TypedDict):
    name: str
    address: str
    port: int


class StatusRow(t.TypedDict):
    """A member's row in the status table. ``trouble``: a sentence for each of its problems."""

    member: str
    role: str | None
    height: int | None
    behind: int | None
    block_age_s: float | None
    raft_index: int | None
    client: int | None
    unit: str | None
    since: str | None
    version: str | None
    restart_pending: bool
    da_access: str | None
    da_submitted: int | None
    da_included: int | None
    services: t.Mapping[str, str]
    trouble: t.Sequence[str]


class OutdatedSequencer(t.TypedDict):
    """Why a run cannot continue from the state on the sequencer host, and what to do. Both are sentences."""

    finding: str
    remedy: str


class Removals(t.TypedDict):
    """The removed ``members`` of ``cluster`` that lose their signing key in this run, with their Raft addresses."""

    cluster: Cluster
    members: t.Mapping[str, str]


class ChainFacts(t.TypedDict):
    """The variable ``discovery_chain``.

    ``changes``: whether this run changes hosts. ``sequencer`` is empty if that host could not be read.

    ``cluster``: the running cluster, or else the next one. ``old``: the cluster that this run dissolves because the
    inventory has other members. ``taken_out``: the Raft address of each of its members that is removed.
    ``membership_differences``: a sentence for each difference between the inventory and the Raft membership.
    ``missing``: the node ids that the inventory lacks. ``readdressed``: the members that have another address in it.
    ``raft_members``, ``waiting`` and ``away``: see ``MembersByMode``.

    ``unread``: the error of each host that could not be read, or that is blank and counts as down. ``down``: the
    members that this run works without. ``hosts_without_config``: members whose configuration was removed.
    ``starting``: members of an existing cluster whose node has to be started or enabled. ``joining``: hosts that become
    members. ``seed``: ``follow``, or ``copy`` with ``seed_from`` as the source. ``installed``: the values of settings
    that the inventory leaves unset. ``execution_units``: the execution clients that were found.
    ``client_copy_problem``: why a copy cannot include their data, empty if it can.
    ``to_upgrade``: members whose unit and services the upgrade step replaces.
    """

    run: str
    changes: bool
    state: ChainState
    producing: str
    before: t.Sequence[StatusRow]
    sequencer: Profile | EmptyProfile
    cluster: Cluster
    old: Cluster | None
    taken_out: t.Mapping[str, str]
    removals: Removals | None
    peer_ids: t.Mapping[str, str]
    unread: t.Mapping[str, str]
    down: t.Sequence[str]
    outdated: OutdatedSequencer | None
    outage: bool
    lacks_quorum: bool
    hosts_without_config: t.Sequence[str]
    missing: t.Sequence[str]
    readdressed: t.Sequence[str]
    membership_differences: t.Sequence[str]
    raft_members: t.Sequence[str]
    waiting: t.Sequence[str]
    starting: t.Sequence[str]
    joining: t.Sequence[str]
    to_upgrade: t.Sequence[str]
    away: int
    seed: t.Literal[Seed, ""]
    seed_from: str
    installed: t.Mapping[str, bool | int]
    execution_rpc: t.Mapping[str, str]
    execution_units: t.Mapping[str, str]
    client_copy_problem: str
    secrets: t.Sequence[t.Mapping[str, object]]
    secret_root_paths: t.Sequence[str]
    secret_sources: t.Sequence[str]
    endpoints: t.Mapping[str, t.Sequence[Endpoint]]


Statistics = t.Mapping[str, object]
"""Values for ``set_stats``; AWX hands them to later jobs."""
