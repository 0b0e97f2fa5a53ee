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

from lab import chain, fleet, machine, network
from lab.settings import Host, Settings
from lab.testkit.clients import cut_power


class Fault(NamedTuple):
    """`durations_s`: one of them is chosen. The longer ones outlast the minute after which alerts fire."""

    inject: Callable[[Settings, Host], contextlib.AbstractContextManager[None]]
    durations_s: Sequence[float] = (0,)
    stops_node: bool = True
    has_victim: bool = True


@contextlib.contextmanager
def _signal_node(number: signal.Signals, lab: Settings, host: Host) -> Iterator[None]:
    machine.execute(host, ["systemctl", "kill", f"--signal={number.name}", lab.layout.unit])
    yield


@contextlib.contextmanager
def _partition(lab: Settings, host: Host) -> Iterator[None]:
    network.partition(lab, host, [])
    try:
        yield
    finally:
        network.heal(lab, host)


@contextlib.contextmanager
def _reboot(lab: Settings, host: Host) -> Iterator[None]:
    machine.shutdown(host, timeout=240)
    yield
    fleet.power_on(lab, [host])


@contextlib.contextmanager
def _reload_firewall(_lab: Settings, host: Host) -> Iterator[None]:
    machine.execute(host, ["systemctl", "reload-or-restart", "nftables"])
    yield


FAULTS = {
    "kill": Fault(functools.partial(_signal_node, signal.SIGKILL)),
    "stop": Fault(functools.partial(_signal_node, signal.SIGTERM)),
    "power-loss": Fault(cut_power, (15, 80)),
    "partition": Fault(_partition, (15, 80)),
    "reboot": Fault(_reboot),
    "firewall-reload": Fault(_reload_firewall, stops_node=False),
    "da-outage": Fault(lambda lab, _host: chain.da_paused(lab), (200,), stops_node=False, has_victim=False),
}


def shuffle_forever(kinds: Sequence[str], rng: random.Random) -> Iterator[str]:
    """Yield every kind once before any is repeated."""
    while True:
        yield from rng.sample(kinds, len(kinds))
