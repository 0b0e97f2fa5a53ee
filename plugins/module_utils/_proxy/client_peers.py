# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record of the peers that a member's execution client should have."""

from __future__ import annotations

import ipaddress
import typing as t
from urllib.parse import urlsplit

from .._records.store import Record
from .._system import systemd
from .._system.files import read_text
from .._system.paths import ADOPTED_CLIENT_MARK, MARK, STATE_DIR
from .._system.process import Runner
from .._system.process import run as _run
from .._system.procfs import ESTABLISHED, read_variable, tcp_sockets
from .._system.trusted_path import TrustedPath, join
from .._system.wait import SYSTEM_CLOCK, Clock, wait_until

FLAGS_VARIABLE = "EVNODE_PEER_FLAGS"
"""The end of a managed client's command line. A drop-in sets it, so that the rest of the unit can still be edited."""
VERSION_VARIABLE = "EVNODE_PEER_VERSION"
DROP_IN = "evnode-peers.conf"
_REDIAL_TIMEOUT_S = 90
"""Two attempts: geth dials a peer every 35 s, and reth every 30 s."""


class Peers(t.NamedTuple):
    """``enodes``: of all members. ``version``: the digest of a managed client's peer settings, None without any.

    ``advice``: see ``PeerHost``.
    """

    client_unit: str
    enodes: t.Mapping[str, str]
    version: str | None
    advice: str | None
    is_enabled: bool = True

    def needs_restart(self, run: Runner = _run) -> bool:
        """Return whether the client is running with other peer settings."""
        pid = systemd.read_main_pid(f"{self.client_unit}.service", run=run)
        return pid > 0 and read_variable(pid, VERSION_VARIABLE) != self.version

    def is_connected_to_all(self, address: str) -> bool:
        """Return whether the client of this host, which has ``address``, has a connection with each other client."""
        ports = {ipaddress.ip_address(str(url.hostname)): url.port for url in map(urlsplit, self.enodes.values())}
        own_port = ports.pop(ipaddress.ip_address(address), None)
        connected = {
            sock.peer_ip
            for sock in tcp_sockets()
            if sock.state == ESTABLISHED and (sock.port == own_port or sock.peer_port == ports.get(sock.peer_ip))
        }
        return bool(ports) and connected >= ports.keys()


PEERS = Record("client-peers.json", Peers)


def read_peers(unit: str, state_dir: TrustedPath = STATE_DIR) -> Peers | None:
    """Without the record, a drain does not rely on the peers, and the next run writes it again."""
    return PEERS.find(join(state_dir, unit))


def is_managed_client(client_unit: str, unit_dir: TrustedPath) -> bool:
    """Return whether a run has installed or adopted this execution client."""
    text = read_text(join(unit_dir, f"{client_unit}.service"))
    return text.startswith((MARK, ADOPTED_CLIENT_MARK))


def wait_for_client_peers(unit: str, state_dir: TrustedPath, own_address: str, clock: Clock = SYSTEM_CLOCK) -> None:
    """Let the execution clients reconnect after one has restarted. The next check reports those that have not."""
    peers = read_peers(unit, state_dir)
    if not peers or not peers.is_enabled:
        return
    readings: list[bool] = []

    def stays_connected() -> bool:
        """Two clients that dial each other at the same moment drop both connections, so one reading is not enough."""
        readings.append(peers.is_connected_to_all(own_address))
        return readings[-2:] == [True, True]

    wait_until(stays_connected, bool, timeout=_REDIAL_TIMEOUT_S, interval=1, clock=clock)
