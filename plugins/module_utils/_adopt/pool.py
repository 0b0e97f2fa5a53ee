# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Drain an execution client before it is restarted: refuse new transactions, and wait for those in its pool.

Some versions of ev-reth do not save their pool, and others never pass on a pool that they have saved.
"""

from __future__ import annotations

import contextlib
import typing as t

from .._facts.client_unit import kind_of
from .._node.client_flags import LISTENERS, parse_flags
from .._node.execution import ExecutionClient
from .._system import systemd
from .._system.errors import HaError
from .._system.host_port import join_address
from .._system.nftables import address_sets, chain_script, delete_table, load_rules, table_script
from .._system.process import Runner
from .._system.procfs import (
    LISTEN,
    PROC,
    children_of,
    executable,
    listening_sockets_of,
    read_argv,
    tcp_sockets,
    walk_process_tree,
)
from .._system.trusted_path import join
from .._system.wait import SYSTEM_CLOCK, Clock, wait_until

_GOSSIP_S = 5.0


class Pool(t.NamedTuple):
    """A running execution client. ``ports``: those for HTTP and WebSockets. ``url`` is valid in its own network."""

    pid: int
    ports: t.Sequence[int]
    engine_port: int
    url: str

    @property
    def _table(self) -> str:
        return f"evnode_pool_{self.ports[0]}"

    def close(self, max_s: int = 900, *, run: Runner) -> None:
        """Refuse all clients except its node, which is known by its connection to the Engine API.

        The kernel opens the ports again after ``max_s``, whatever happens to this process.
        """
        sockets = tcp_sockets(join(PROC, str(self.pid)))
        nodes = [str(sock.peer_ip) for sock in sockets if sock.port == self.engine_port and sock.state != LISTEN]
        ports = "{ " + ", ".join(f"{port} timeout {max_s}s" for port in self.ports) + " }"
        rules = [
            'iif "lo" accept',
            *(f"{family} saddr {addresses} accept" for family, addresses in address_sets(nodes)),
            "tcp dport @ports tcp flags & (syn | psh) != 0 reject with tcp reset",
        ]
        with systemd.network_of(self.pid):
            load_rules(
                table_script(self._table)
                + f"add set inet {self._table} ports {{ type inet_service; flags timeout; elements = {ports}; }}\n"
                + chain_script(self._table, "input", rules),
                run=run,
            )

    def reopen(self, *, run: Runner) -> None:
        """Undo ``close``. The rules vanish with the process's network, unless that is the host's."""
        with contextlib.suppress(FileNotFoundError), systemd.network_of(self.pid):
            delete_table(self._table, run=run)
        delete_table(self._table, run=run)

    def wait_for_inclusion(self, timeout: float, *, clock: Clock = SYSTEM_CLOCK) -> int:
        """Wait until the transactions that are pending now have left the pool, and return how many have not."""
        with systemd.network_of(self.pid):
            client = ExecutionClient(self.url, timeout=10.0)
            waiting = client.list_pending()
            if waiting is None:
                clock.sleep(_GOSSIP_S)
                return 0

            def count_waiting() -> int:
                with contextlib.suppress(HaError):
                    waiting.intersection_update(client.list_pending() or ())
                return len(waiting)

            return int(
                wait_until(count_waiting, lambda count: not count, timeout=timeout, interval=0.2, clock=clock).last
            )


def find_pool(main_pid: int) -> Pool | None:
    """Return the execution client that serves JSON-RPC among a process and its descendants."""
    for pid in walk_process_tree(main_pid, children_of()) if main_pid else ():
        if kind_of(executable(pid).reported_path) is None:
            continue
        flags = {flag.name: flag.value or "" for flag in parse_flags(read_argv(pid)[1:])}
        http, websockets, engine = (listener.port_in(flags) for listener in LISTENERS[:3])
        sockets = {sock.port: sock for sock in listening_sockets_of(pid)}
        if http in sockets:
            address = "127.0.0.1" if sockets[http].ip.is_unspecified else str(sockets[http].ip)
            ports = [http, *({websockets} & sockets.keys() - {http})]
            return Pool(pid, ports, engine, f"http://{join_address(address, http)}")
    return None
