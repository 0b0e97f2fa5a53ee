# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The chain as the first stage of a run describes it, for all later ones."""

from __future__ import annotations

import typing as t

from .profile import EmptyProfile, Profile


class _MemberFactsRequired(t.TypedDict):
    name: str
    node_id: str
    address: str
    raft_address: str
    sequencer: bool


class MemberFacts(_MemberFactsRequired, total=False):
    """A member of a cluster. ``sequencer``: whether it makes blocks alone before and after the cluster."""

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
    """A member in the table of the status. ``trouble`` holds sentences about its problems."""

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
    """Why the state on the host in evnode_sequencer cannot be trusted, and what to do. Both are sentences."""

    finding: str
    remedy: str


class ChainFacts(t.TypedDict):
    """``state``: ``single``, ``committed``, ``cluster``, ``regroup``, ``replace`` or ``unknown``.

    ``changes``: whether this run changes hosts. ``cluster``: the one that runs, or the next one. ``old``: the one that
    ends in this run because the inventory has other members, ``taken_out`` its members that are in it no more, with
    their Raft addresses. ``apart`` has a sentence for each difference to the inventory, ``missing`` the node ids that
    it lacks. ``acting``, ``waiting`` and ``away`` are the parts of the running cluster, see ``Parts``. ``lost``: hosts
    whose configuration was removed. ``unread``: hosts that could not be read, with the reason. ``outdated``: why the
    sequencer's host is not believed. ``starting``: the members of a cluster that is already made whose node does not
    run as it should. ``joining``: the machines that become members. ``seed``: ``follow`` or ``copy``, with
    ``seed_from`` as the source. ``down``: the unread members that this run works without, as a quorum remains.
    """

    run: str
    changes: bool
    state: str
    producing: str
    before: t.Sequence[StatusRow]
    sequencer: Profile | EmptyProfile
    cluster: Cluster
    old: Cluster | None
    taken_out: t.Mapping[str, str]
    peer_ids: t.Mapping[str, str]
    unread: t.Mapping[str, str]
    down: t.Sequence[str]
    outdated: OutdatedSequencer | None
    outage: bool
    lacks_quorum: bool
    lost: t.Sequence[str]
    missing: t.Sequence[str]
    apart: t.Sequence[str]
    acting: t.Sequence[str]
    waiting: t.Sequence[str]
    starting: t.Sequence[str]
    joining: t.Sequence[str]
    away: int
    seed: str
    seed_from: str
    execution_rpc: t.Mapping[str, str]
    secrets: t.Sequence[t.Mapping[str, object]]
    secret_sources: t.Sequence[str]
    endpoints: t.Mapping[str, t.Sequence[Endpoint]]
