# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A member's Raft port, and the hosts that may connect to it."""

from __future__ import annotations

import typing as t
from collections.abc import Sequence

from .._facts.protections import raft_rules_path, raft_table
from .._system.host_port import host_of, port_number
from .._system.paths import CONFIG_DIR, UNITS, raft_firewall_name
from .._system.trusted_path import TrustedPath, join


class RaftPort(t.NamedTuple):
    """The files and units of the firewall for the Raft port of one member."""

    unit: str
    config_dir: TrustedPath = CONFIG_DIR
    unit_dir: TrustedPath = UNITS

    @property
    def table(self) -> str:
        return raft_table(self.unit)

    @property
    def name(self) -> str:
        """The name of the service and of the timer, without a suffix."""
        return raft_firewall_name(self.unit)

    @property
    def timer(self) -> str:
        return f"{self.name}.timer"

    @property
    def rules_path(self) -> TrustedPath:
        return raft_rules_path(self.unit, self.config_dir)

    @property
    def paths(self) -> list[TrustedPath]:
        return [join(self.unit_dir, f"{self.name}{kind}") for kind in (".timer", ".service")] + [self.rules_path]


class Peer(t.NamedTuple):
    """Another member: its name, ``host:port`` of its Raft transport, and the addresses that it may connect from.

    ``sources`` begins with its current source address, and is empty if that is unknown. The kernel chooses among the
    addresses of an interface, and may choose another one after a reboot.
    """

    name: str
    raft_address: str
    sources: tuple[str, ...] = ()

    @property
    def host(self) -> str:
        return host_of(self.raft_address)

    @property
    def port(self) -> int:
        return port_number(self.raft_address)

    @property
    def accepted(self) -> set[str]:
        return {self.host, *self.sources}


class Rules(t.NamedTuple):
    """The hosts that may connect to a port: the other members, and the addresses of future members."""

    port: int
    members: Sequence[Peer]
    joining: Sequence[str] = ()

    @property
    def accepted(self) -> list[str]:
        return sorted({address for peer in self.members for address in peer.accepted} | set(self.joining))
