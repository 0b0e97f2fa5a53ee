# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The names of a chain's client proxy, and the record of what it intercepts."""

from __future__ import annotations

import json
import typing as t

from .._system.files import read_bytes
from .._system.nftables import table_name
from .._system.trusted_path import TrustedPath, join

PROXY_DIR = TrustedPath("/etc/evnode-proxy")
STATS_PATH = "/evnode-proxy-stats"
BACKEND = "leader"


class Proxy(t.NamedTuple):
    """A member's proxy. ``listeners``: the addresses and ports that it intercepts. ``port``: its own, on loopback.

    ``members``: the address of each host that may lead, by its name. ``address``: this host's.
    ``is_peered``: whether the execution clients are peers, so that a former leader can still take transactions.
    """

    listeners: t.Sequence[tuple[str, int]]
    port: int
    watch_port: int
    members: t.Mapping[str, str]
    address: str
    has_execution_client: bool
    is_peered: bool = False

    @property
    def ports(self) -> list[int]:
        return sorted({port for _address, port in self.listeners})

    def source_for(self, address: str) -> str:
        """Return the address from which the proxy connects to a member.

        A drain must refuse the proxy, but not a node that calls its execution client at their host's address. Other
        applications never see a loopback source, because they may trust it.
        """
        if self.has_execution_client and address == self.address:
            return "::1" if ":" in address else "127.0.0.1"
        return self.address


def proxy_directory(unit: str) -> TrustedPath:
    return join(PROXY_DIR, unit)


def proxy_table(unit: str) -> str:
    return table_name("evnode_proxy_", unit)


def record_path(unit: str) -> TrustedPath:
    return join(proxy_directory(unit), "proxy.json")


def read_proxy(unit: str) -> Proxy | None:
    """Return the proxy that intercepts this chain's client ports, None if there is none."""
    content = read_bytes(record_path(unit))
    return Proxy(**json.loads(content)) if content else None
