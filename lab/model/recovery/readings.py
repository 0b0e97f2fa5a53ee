# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The results that the collection's modules return on a simulated host."""

from __future__ import annotations

import functools
from typing import Any, NamedTuple

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.profile import Profile
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.status import Status
from lab.model.recovery.world import UP, Host, World

Result = dict[str, Any]

UNREACHABLE: Result = {"unreachable": True, "msg": "Failed to connect to the host via ssh: No route to host"}
_BLOCKS_PER_RANK = 1000
_NOW_S = 1_000_000.0
_CHECKSUMS = {"node_binary": "1" * 64}


class View(NamedTuple):
    """All that a module can learn on a reachable host. Equal views give equal results, so decisions can be cached.

    ``is_syncing``: whether its node has the block that was just produced. ``voters``: the other members that respond
    on their Raft port.
    """

    host: Host
    size: int
    leads: bool
    is_syncing: bool = False
    voters: tuple[str, ...] = ()
    reference_log: int = 0


def view_files(world: World, host: Host) -> View | None:
    """Return what discovery reads, None if the host is unreachable. It compares no heights."""
    if host.link != UP:
        return None
    return View(host._replace(store=1, log=min(host.log, 1), lags=False), len(world.hosts), world.leader == host.name)


def view_node(world: World, host: Host) -> View | None:
    if host.link != UP:
        return None
    # The other members' Raft firewalls do not know a new address.
    peers = [] if host.has_moved else [other for other in world.hosts if other is not host]
    voters = [other for other in peers if other.votes and other.cluster == host.cluster]
    return View(
        host,
        len(world.hosts),
        leads=world.leader == host.name,
        is_syncing=world.is_producing and host.responds and host.store == world.tip,
        voters=tuple(other.name for other in voters),
        reference_log=max((other.log for other in voters), default=0),
    )


def address_of(name: str, *, has_moved: bool = False) -> str:
    return f"10.0.{int(has_moved)}.{name.removeprefix('node-')}"


def height_of(rank: int) -> int:
    return rank * _BLOCKS_PER_RANK


def _node_id(view: View, name: str, cluster: int) -> str:
    if cluster > 1:
        return f"{name}-{cluster}"
    return f"former-{name.removeprefix('node-')}" if view.host.is_renamed else name


def _list_members(view: View) -> dict[str, str]:
    """A member lists itself first."""
    host = view.host
    names = [host.name, *(f"node-{number}" for number in range(1, view.size + 1))]
    port = 5001 + (host.cluster - 1) % 2
    return {_node_id(view, name, host.cluster): f"{address_of(name)}:{port}" for name in names}


def _find_absence(host: Host) -> str | None:
    if host.is_rebuilding:
        return "rebuild"
    return "catch-up" if host.mode == "follower" and host.log and not host.awaits else None


def _read_profile(view: View) -> Result:
    host, receipt = view.host, view.host.receipt
    is_member = host.mode == "raft"
    peers = [f"/ip4/{address_of(f'node-{n}')}/tcp/7676/p2p/id-{n}" for n in range(1, view.size + 1)]
    return {
        **dict.fromkeys(Profile.__required_keys__),
        **{key: [] for key in ("problems", "client_ports", "environment_files", "member_environment_files")},
        "unit": "ev-node",
        "home": "/srv/chain",
        "db_path": "/srv/chain/data",
        "binary": "/usr/bin/node",
        "binary_sha256": _CHECKSUMS["node_binary"],
        "chain_id": "chain",
        "signer": {"type": "file", "path": "/srv/chain/signer", "address": None, "kms": None},
        "peer_id": f"id-{host.name.removeprefix('node-')}",
        "p2p_peers": peers,
        "ports": {},
        "raft_timings": {"raft.heartbeat_timeout": "1s"},
        "block_time_s": 1.0,
        "longest_interval_s": 1.0,
        "start_s": 1.0,
        "settings_known": True,
        "effective": {"node.aggregator": {"value": host.mode != "follower", "origin": "flag"}},
        "enabled": True,
        "handed_over": True,
        "final": True,
        "restart": "",
        "active_state": "active" if host.runs else "inactive",
        "node": {
            "height": height_of(1) if host.responds else None,
            "leads": view.leads if is_member and host.responds else None,
            **dict.fromkeys(("hash", "age_s", "interval_s", "work_s", "block_bytes", "pruned_height", "reason")),
        },
        "mode": host.mode,
        "cluster": host.cluster,
        "node_id": _node_id(view, host.name, host.cluster) if is_member else None,
        "membership": _list_members(view) if is_member else {},
        "rolled_back_to": receipt and receipt.coordinator and _node_id(view, receipt.coordinator, receipt.cluster),
        "rolled_back_as": _node_id(view, host.name, receipt.cluster) if receipt else None,
        "rejoins_after": _find_absence(host),
        "lost_address": address_of(host.name) if host.has_moved and (is_member or _find_absence(host)) else None,
    }


def _read_records(host: Host) -> Result:
    halt = {"checksums": _CHECKSUMS, "stopped": host.halt, "height": None, "stored_heights": {}, "store": None}
    return {
        "maintenance": {"is_on": host.name in host.maintenance, "members": host.maintenance},
        "halt": None if host.halt is None else halt,
    }


@functools.cache
def sequencer_info(view: View) -> Result:
    host = view.host
    return {
        "sequencer": _read_profile(view),
        "addresses": [f"{address_of(host.name, has_moved=host.has_moved)}/16"],
        **_read_records(host),
    }


def sequencer_info_with_config(view: View) -> Result:
    """The cleanup after a rollback removes the record of the original configuration, together with the Raft log."""
    has_record = view.host.log or view.host.is_rebuilding
    return {**sequencer_info(view), "config": {"original": "the original configuration" if has_record else None}}


def _read_head(view: View, height: int, read_at: float) -> Result:
    if not view.host.responds:
        return {"read_at": read_at, "headers": {}, "reasons": {"height": "no answer"}}
    time_ns = int((read_at - (0.5 if view.is_syncing else 600)) * 1e9)
    return {
        "read_at": read_at,
        "height": height,
        "head_hash": f"hash-{height}",
        "chain_id": "chain",
        "headers": {str(height): {"hash": f"hash-{height}", "parent": "", "time_ns": time_ns, "header_digest": ""}},
        "raft": view.host.mode == "raft",
        "leader": view.leads if view.host.mode == "raft" else None,
        "reasons": {},
    }


@functools.cache
def node_status_info(view: View) -> Result:
    host = view.host
    status: Result = {
        **dict.fromkeys(Status.__required_keys__),
        "mode": host.mode,
        "unit_active": host.runs,
        "unit_since_s": 600.0,
        "profile": _read_profile(view),
        "is_rebuilding": host.is_rebuilding,
        "logged_height": height_of(host.log) or None,
        "voters": [_node_id(view, name, host.cluster) for name in view.voters],
    }
    if host.mode in ("raft", "follower"):
        status.update(_read_records(host))
    if host.mode == "raft":
        status.update(stored_height=height_of(host.store), crashes=0)
    if host.votes:
        status.update(raft_index=height_of(host.log), reference_index=height_of(view.reference_log) or None)
    if host.mode == "raft" and host.has_moved:
        status.update(crashes=5 if host.runs else 0)
    return {
        "status": {**status, **_read_head(view, height_of(host.store), _NOW_S)},
        "earlier": {**status, **_read_head(view, height_of(host.store) - view.is_syncing, _NOW_S - 1)},
        "receipt": {},
        "hanging": "",
    }


def outage_info(view: View) -> Result:
    host = view.host
    blockers = {
        "a maintenance stop, which ansible-playbook migrate.yml --tags resume -e evnode_maintenance=NAME ends": (
            host.name in host.maintenance
        ),
        "been halted with the chain": host.halt is not None,
        "an unfinished handover": host.awaits,
    }
    report = {"mode": host.mode, "runs": host.runs, "cluster": host.cluster, "log": height_of(host.log)}
    return {"report": {**report, "recorded": {}, "obstacles": [text for text, holds in blockers.items() if holds]}}


def halt_inspected(view: View) -> Result:
    host = view.host
    store = {
        "height": height_of(host.store) or None,
        "logged": height_of(host.log) or None,
        "software": _CHECKSUMS,
        **dict.fromkeys(("hash", "next_proposer", "submitted")),
    }
    return {"checksums": _CHECKSUMS, "is_running": host.runs, "store": store}
