# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The faults of a soak test. Each lasts as long as its context."""

from __future__ import annotations

import contextlib
import functools
import random
import signal
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from lab import chain, execution, fleet, machine, network, slow_disk
from lab.settings import Host, Settings
from lab.soak.record import Event
from lab.testkit import lost_state, partial_faults
from lab.testkit.clients import cut_power

_PARTIAL_S = (150,)
"""Longer than the two minutes for which clients may be without service and without an alert."""
_FLUSH_DELAY_S = 0.4


class Target(NamedTuple):
    """`other`: a second member. It is the leader unless the victim is. `purpose`: of the port that a fault closes."""

    lab: Settings
    members: Sequence[Host]
    leader: Host
    victim: Host
    other: Host
    purpose: str | None = None

    @property
    def port(self) -> int:
        return partial_faults.member_ports(self.lab)[str(self.purpose)]


class Fault(NamedTuple):
    """`durations_s`: one of them is chosen. The longer ones outlast the minute after which alerts page."""

    inject: Callable[[Target], contextlib.AbstractContextManager[None]]
    durations_s: Sequence[float] = (0,)
    stops_node: bool = True
    has_victim: bool = True
    is_partial: bool = False
    """The victim is always the leader. Its node keeps running, but may transfer leadership."""
    closes_port: bool = False
    hangs_requests: bool = False
    cuts_off: bool = False
    """The victim, or without one every member, cannot serve a wallet that stays with it."""
    is_unreachable: bool = False
    """Clients cannot reach the victim either, so their requests time out."""
    kills_client: bool = False
    """It needs an EVM chain."""
    remedied_reason: str | None = None
    """What `status` must report for the victim. The fault lasts until the remedy that it prints has been run."""

    @property
    def is_harmless(self) -> bool:
        """Whether the leader must stay, and the victim must keep serving its clients."""
        return not self.stops_node and not self.is_partial


@contextlib.contextmanager
def _signal_node(number: signal.Signals, target: Target) -> Iterator[None]:
    machine.execute(target.victim, ["systemctl", "kill", f"--signal={number.name}", target.lab.layout.unit])
    yield


@contextlib.contextmanager
def _kill_client(target: Target) -> Iterator[None]:
    machine.execute(target.victim, ["systemctl", "kill", "--signal=SIGKILL", execution.UNIT])
    yield


@contextlib.contextmanager
def _partition(target: Target, *, keeps_clients: bool = False) -> Iterator[None]:
    others = [host for host in target.lab.hosts if host != target.victim]
    network.partition(target.lab, target.victim, others if keeps_clients else [])
    try:
        yield
    finally:
        network.heal(target.lab, target.victim)


@contextlib.contextmanager
def _reboot(target: Target) -> Iterator[None]:
    machine.shutdown(target.victim, timeout=240)
    yield
    fleet.power_on(target.lab, [target.victim])


@contextlib.contextmanager
def _lose_raft_directory(target: Target) -> Iterator[None]:
    script = "systemctl kill --signal=KILL $1; systemctl stop $1; rm -r $2/*; systemctl start --no-block $1"
    directory = lost_state.find_directory(target.lab, lost_state.RAFT)
    machine.execute(target.victim, ["sh", "-ec", script, "sh", target.lab.layout.unit, directory], timeout=300)
    yield


@contextlib.contextmanager
def _reload_firewall(target: Target) -> Iterator[None]:
    machine.execute(target.victim, ["systemctl", "reload-or-restart", "nftables"])
    yield


@contextlib.contextmanager
def _restart_all(target: Target) -> Iterator[None]:
    partial_faults.restart_nodes(target.lab, target.members)
    yield


def _hang_application(target: Target) -> contextlib.AbstractContextManager[None]:
    return partial_faults.hang_application(target.lab, target.victim, target.members if execution.is_enabled() else ())


_partial = functools.partial(Fault, durations_s=_PARTIAL_S, stops_node=False, is_partial=True)
_unreachable = functools.partial(Fault, cuts_off=True, is_unreachable=True)

FAULTS = {
    "kill": Fault(functools.partial(_signal_node, signal.SIGKILL)),
    "stop": Fault(functools.partial(_signal_node, signal.SIGTERM)),
    "kill-client": Fault(_kill_client, cuts_off=True, kills_client=True),
    "power-loss": _unreachable(lambda on: cut_power(on.lab, on.victim), (15, 80)),
    "partition": _unreachable(_partition, (15, 80)),
    "isolation": Fault(functools.partial(_partition, keeps_clients=True), (15, 80), cuts_off=True),
    "reboot": _unreachable(_reboot),
    "firewall-reload": Fault(_reload_firewall, stops_node=False),
    "da-outage": Fault(lambda on: chain.da_paused(on.lab), (200,), stops_node=False, has_victim=False),
    "restart-all": Fault(_restart_all, has_victim=False),
    "network-outage": Fault(
        lambda on: partial_faults.disconnect(on.lab, on.members), (5,), has_victim=False, cuts_off=True
    ),
    "closed-port": _partial(lambda on: partial_faults.close_port(on.victim, on.port, on.members), closes_port=True),
    "closed-port-pair": _partial(
        lambda on: partial_faults.close_port_between(on.victim, on.other, on.port), closes_port=True
    ),
    "broken-proxy": _partial(
        lambda on: partial_faults.break_proxy(on.lab, on.victim), hangs_requests=True, cuts_off=True
    ),
    "hung-application": _partial(_hang_application, hangs_requests=True, cuts_off=True),
    "slow-disk": _partial(lambda on: slow_disk.delay_fsync(on.lab, _FLUSH_DELAY_S, [on.victim])),
    "lost-raft-directory": Fault(_lose_raft_directory, (30,), remedied_reason="state-lost"),
}


def build_event(kind: str, target: Target, now: float, wallet_host: Host | None = None) -> Event:
    """Return the record of a fault that begins now. It tells the checks what the fault excuses."""
    fault = FAULTS[kind]
    is_at_wallet = wallet_host is not None and (target.victim == wallet_host or not fault.has_victim)
    # Followers that cannot connect to the leader's Raft port may replace it without a drain.
    is_failure = fault.stops_node or target.purpose == "raft"
    return Event(
        f"{kind} ({target.purpose})" if target.purpose else kind,
        now,
        target.victim.name if fault.has_victim else "",
        hits_leader=is_failure and (target.victim == target.leader or not fault.has_victim),
        hangs_requests=fault.hangs_requests or (is_at_wallet and fault.is_unreachable),
        is_at_wallet=is_at_wallet,
        hits_wallet=is_at_wallet and fault.cuts_off,
        kills_client=fault.kills_client,
        keeps_node_stopped=bool(fault.remedied_reason),
        ended_at=now,
    )


def shuffle_forever(kinds: Sequence[str], rng: random.Random) -> Iterator[str]:
    """Yield every kind once before any is repeated."""
    while True:
        yield from rng.sample(kinds, len(kinds))
