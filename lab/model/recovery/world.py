# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The simulated hosts, their faults, and what their nodes do between two steps."""

from __future__ import annotations

import functools
import itertools
from collections.abc import Iterable, Iterator, Mapping
from typing import Any, NamedTuple

UP, NO_SSH, OFF = "up", "no-ssh", "off"
ALONE = ("single", "unmanaged")
"""Modes in which a node produces blocks without a cluster."""


class Receipt(NamedTuple):
    """A committed rollback of a cluster. Version 1.3.0 has recorded no coordinator."""

    cluster: int
    coordinator: str | None


class Host(NamedTuple):
    """Heights are ranks: many blocks lie between two of them, and 0 is an empty store or log."""

    name: str
    mode: str = "raft"
    cluster: int = 1
    link: str = UP
    runs: bool = True
    has_seen_leader: bool = True
    """Since its start. Until then, a node in Raft mode opens only its Raft port."""
    store: int = 1
    log: int = 1
    lags: bool = False
    receipt: Receipt | None = None
    awaits: str | None = None
    """The coordinator of a handover whose outcome this host has not learned."""
    is_rebuilding: bool = False
    has_moved: bool = False
    """Whether the host and the inventory have another address than the cluster, so that Raft cannot start."""
    maintenance: tuple[str, ...] = ()
    """The members in maintenance, as far as this host knows."""
    halt: tuple[str, ...] | None = None
    """If it is halted, the members that it has recorded as stopped."""
    is_renamed: bool = False
    """Whether the first cluster was created with other names in the inventory, which its node IDs still have."""

    @property
    def votes(self) -> bool:
        return self.runs and self.mode == "raft" and not self.has_moved

    @property
    def responds(self) -> bool:
        return self.runs and (self.mode != "raft" or self.has_seen_leader)

    @property
    def may_start(self) -> bool:
        return self.halt is None and self.name not in self.maintenance


class World(NamedTuple):
    hosts: tuple[Host, ...]
    leader: str | None
    sequencer: str = "node-1"
    """The host in evnode_sequencer."""
    tip: int = 1
    """The newest committed block."""
    is_vouched: bool = False
    """Whether a forced rollback has done without blocks, or without hosts that can still produce some."""
    fork: str | None = None

    @property
    def quorum(self) -> int:
        return len(self.hosts) // 2 + 1

    @property
    def names(self) -> list[str]:
        return [host.name for host in self.hosts]

    @property
    def singles(self) -> list[Host]:
        return [host for host in self.hosts if host.runs and host.mode in ALONE]

    @property
    def is_producing(self) -> bool:
        return bool(self.leader or self.singles)

    def host(self, name: str) -> Host:
        return next(host for host in self.hosts if host.name == name)

    def change(self, names: Iterable[str], **values: Any) -> World:
        chosen = set(names)
        return self._replace(
            hosts=tuple(host._replace(**values) if host.name in chosen else host for host in self.hosts)
        )

    def start(self, names: Iterable[str], **values: Any) -> World:
        """Start or restart nodes."""
        return self.change(names, runs=True, has_seen_leader=False, **values)


def create_cluster(size: int, leader: str, *, is_renamed: bool = False) -> World:
    return World(tuple(Host(f"node-{number}", is_renamed=is_renamed) for number in range(1, size + 1)), leader)


@functools.cache
def list_mirrors(world: World) -> frozenset[World]:
    """Return the worlds that differ from this one only in the order of the first joiners."""
    first, *joiners = world.names
    orders = itertools.permutations(joiners)
    return frozenset(_rename(world, dict(zip(world.names, (first, *order), strict=True))) for order in orders)


def _rename(world: World, names: Mapping[Any, str]) -> World:
    hosts = [
        host._replace(
            name=names[host.name],
            receipt=host.receipt and host.receipt._replace(coordinator=names.get(host.receipt.coordinator)),
            awaits=names.get(host.awaits),
            maintenance=tuple(sorted(names[name] for name in host.maintenance)),
            halt=host.halt and tuple(sorted(names[name] for name in host.halt)),
        )
        for host in world.hosts
    ]
    return world._replace(hosts=tuple(sorted(hosts)), leader=names.get(world.leader), sequencer=names[world.sequencer])


@functools.lru_cache(maxsize=1 << 16)
def settle(world: World) -> World:
    """Let some time pass: handovers end, a leader is elected or lost, and blocks are produced."""
    world = _elect(_end_handovers(world))
    signers = [*world.singles, *([world.host(world.leader)] if world.leader else [])]
    if len(signers) > 1:
        return world._replace(fork=f"{' and '.join(host.name for host in signers)} both sign blocks")
    alone = [host.name for host in world.hosts if host.mode in ALONE]
    voters = [host.name for host in world.hosts if host.votes]
    if len(alone) + (len(voters) >= world.quorum) > 1:  # it only takes a boot or an election
        return world._replace(fork=f"{', '.join([*alone, *voters])} are set up to sign different chains")
    if signers and signers[0].store < world.tip:
        return world._replace(fork=f"{signers[0].name} signs committed heights again")
    if signers:
        world = _produce(world)
    ranks = sorted({0, world.tip, *(height for host in world.hosts for height in (host.store, host.log))})
    hosts = tuple(
        host._replace(
            store=ranks.index(host.store),
            log=ranks.index(host.log),
            has_seen_leader=host.has_seen_leader and host.votes,
            lags=host.lags and host.runs and host.store < world.tip,
        )
        for host in world.hosts
    )
    return world._replace(hosts=hosts, tip=ranks.index(world.tip))


def _end_handovers(world: World) -> World:
    for host in world.hosts:
        coordinator = world.host(host.awaits) if host.awaits else None
        if not coordinator or OFF in (host.link, coordinator.link):
            continue
        if coordinator.mode in ALONE:
            world = world.change([host.name], awaits=None, receipt=coordinator.receipt)
        else:
            world = world.start([host.name], awaits=None, mode="raft")
    return world


def _elect(world: World) -> World:
    """The guards let only a member lead that has stored the blocks of its log."""
    newest = max((host.cluster for host in world.hosts if host.votes), default=0)
    voters = [host for host in world.hosts if host.votes and host.cluster == newest]
    logged = max((host.log for host in voters), default=0)
    candidates = [host.name for host in voters if host.store >= logged and len(voters) >= world.quorum]
    if world.leader in candidates:
        return world
    # A leader exits if it loses its quorum, and systemd restarts it.
    world = world.change([world.leader or ""], has_seen_leader=False)
    return world._replace(leader=next(iter(candidates), None))


def _produce(world: World) -> World:
    tip = world.tip + 1
    cluster = world.host(world.leader).cluster if world.leader else None
    hosts = []
    for host in world.hosts:
        is_replica = host.votes and host.cluster == cluster
        after = host._replace(log=tip, has_seen_leader=True) if is_replica else host
        # A member that has lost its leader still gets blocks over P2P.
        is_synced = after.responds and (not host.lags or host.name == world.leader or host.mode in ALONE)
        hosts.append(after._replace(store=tip) if is_synced else after)
    return world._replace(hosts=tuple(hosts), tip=tip)


def list_faults(world: World) -> Iterator[tuple[str, World]]:
    for host in world.hosts:
        if host.runs:
            yield f"the node of {host.name} stops", world.change([host.name], runs=False)
        if host.link == UP:
            yield f"{host.name} stops answering SSH", world.change([host.name], link=NO_SSH)
        if host.link != OFF:
            yield f"{host.name} is lost", world.change([host.name], link=OFF, runs=False)
        if host.link == OFF and host.mode == "raft":
            yield f"{host.name} returns with another address", _boot(world, host).change([host.name], has_moved=True)


def list_recoveries(world: World) -> Iterator[tuple[str, World]]:
    """Yield what can happen without a fault and without a playbook."""
    for host in world.hosts:
        if host.link == OFF:
            yield f"{host.name} returns", _boot(world, host)
        if host.link == NO_SSH:
            yield f"{host.name} answers SSH again", world.change([host.name], link=UP)
        if host.lags and world.is_producing:
            yield f"{host.name} catches up", world.change([host.name], lags=False)
        if host.mode in ALONE and host.name != world.sequencer:
            yield f"the operator moves {host.name} to evnode_sequencer", world._replace(sequencer=host.name)


def _boot(world: World, host: Host) -> World:
    return world.change([host.name], link=UP, runs=host.may_start, has_seen_leader=False, lags=True)
