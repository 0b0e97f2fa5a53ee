# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test in the background which ports of the other members are open, and whether this one could serve clients."""

from __future__ import annotations

from .._facts.reach import MemberPort, list_ports, read_reach
from .._proxy.client_proxy import read_proxy
from .._types.mode import Mode
from .config import WatchConfig
from .leader import read_mode

POLL_INTERVAL_S = 15.0  # libp2p and ``ufw limit`` block a source that connects every 5 s


class ReachProbe:
    """Call ``poll`` every ``POLL_INTERVAL_S`` seconds. Any thread may read the attributes."""

    def __init__(self, config: WatchConfig) -> None:
        self._config = config
        self._failed: set[MemberPort] = set()
        self.reachable: dict[tuple[str, MemberPort], bool] = {}
        """By member and port. It takes two failures in a row, so that a restart does not count."""
        self.can_serve: bool | None = None

    def poll(self) -> None:
        config, proxy = self._config, read_proxy(self._config.unit)
        if read_mode(config) != Mode.RAFT:
            self._failed, self.reachable, self.can_serve = set(), {}, None
            return
        names = {
            port: name
            for name, raft_address in config.others.items()
            for port in list_ports(raft_address, config.p2p_port, config.port, proxy)
        }
        reach = read_reach(config.unit, list(names), asks_leader=False)
        failed = {MemberPort(each["address"], each["port"], each["purpose"]) for each in reach["failed"]}
        self.reachable = {(name, port): port not in failed & self._failed for port, name in names.items()}
        self._failed = failed
        self.can_serve = not (reach["proxy_error"] or reach["silent_ports"]) if proxy else None
