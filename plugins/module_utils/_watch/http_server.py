# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Serve ``/leader`` for load balancers, ``/metrics`` for Prometheus, and the routes that the members use.

A follower accepts transactions but includes none until it leads, so clients must be routed to the leader.
"""

from __future__ import annotations

import asyncio
import concurrent.futures
import http
import math
import resource
import typing as t

from .._drain.drain_mark import is_drained
from .._election.successor import IN_SYNC_ROUTE
from .._member.guard_state import LOGGED_HEIGHT, guard_directory, read_height
from .._member.history import HistoryRecord
from .._node.lag import max_lag
from .._node.rpc import NodeClient
from .._proxy.client_proxy import outage_route
from .._proxy.service_probe import OUTAGE_S
from .._system.duties import DutyErrors
from .._system.errors import HaError
from . import client_routes
from .admission import Admission
from .client_head import ClientHead
from .client_probe import DRAINED_ROUTE, ClientProbe
from .config import WatchConfig
from .leader import LeaderRoute
from .link_probe import INDEX_ROUTE, LARGE_RESPONSE, LARGE_ROUTE, LinkProbe
from .metrics import render_metrics
from .paused_leader import DA_ROUTE, render_da_route
from .reach_probe import ReachProbe

_REQUEST_TIMEOUT_S = 5.0
_RPC_TIMEOUT_S = 0.3  # the other members wait for 0.5 s
_CACHE_S = 0.2
_MAX_CONNECTIONS = 256
_MAX_CONNECTIONS_PER_ADDRESS = 16
_MAX_REQUEST_BYTES = 16384


class HttpServer:
    """HTTP server that idle connections cannot block.

    At the limit for an address, or for all together, a new connection replaces the oldest: the request of a load
    balancer takes milliseconds, so an old connection is an idle one.
    """

    def __init__(
        self,
        config: WatchConfig,
        record: HistoryRecord | None = None,
        errors: DutyErrors | None = None,
        *,
        clients: ClientProbe | None = None,
        reach: ReachProbe | None = None,
        link: LinkProbe | None = None,
        admission: Admission | None = None,
        head: ClientHead | None = None,
        is_paused: t.Callable[[], bool] = lambda: False,
    ) -> None:
        self._errors, self._clients = errors or DutyErrors(), clients or ClientProbe(config.unit)
        self._config, self._leader, self._head = config, LeaderRoute(config, admission, is_paused), head
        self._link = link or LinkProbe(config)
        self._routes: dict[str, t.Callable[[], tuple[int, str]]] = {
            "/leader": self._render_leader,
            IN_SYNC_ROUTE: lambda: _render_in_sync(config, self._link),
            INDEX_ROUTE: self._link.render_index,
            LARGE_ROUTE: lambda: (200, LARGE_RESPONSE),
            DRAINED_ROUTE: lambda: (200, "drained\n") if is_drained(config.unit) else (503, "not drained\n"),
            DA_ROUTE: lambda: render_da_route(config.unit),
            "/metrics": lambda: (
                200,
                render_metrics(config, record.history if record else None, self._clients, reach, self._link),
            ),
        }
        self._max_connections = min(_MAX_CONNECTIONS, resource.getrlimit(resource.RLIMIT_NOFILE)[0] // 2)
        self._connections: dict[asyncio.StreamWriter, str] = {}
        self._cache: dict[str, tuple[float, asyncio.Future[tuple[int, str]]]] = {}
        self._workers = concurrent.futures.ThreadPoolExecutor(len(self._routes))

    def _render_leader(self) -> tuple[int, str]:
        if not (self._head and self._head.is_behind) and self._leader.accepts_clients():
            return 200, "leader\n"
        return 503, "not the leader\n"

    async def start(self) -> asyncio.AbstractServer:
        """Start listening, and return the server."""
        return await asyncio.start_server(
            self._handle_connection, self._config.listen, self._config.port, limit=_MAX_REQUEST_BYTES
        )

    async def _handle_connection(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        address = str((writer.get_extra_info("peername") or [""])[0])
        self._evict_oldest_if_full(address)
        self._connections[writer] = address
        try:
            await asyncio.wait_for(self._reply(reader, writer), _REQUEST_TIMEOUT_S)
        except (asyncio.TimeoutError, asyncio.IncompleteReadError, asyncio.LimitOverrunError, OSError):
            writer.transport.abort()
        finally:
            self._connections.pop(writer, None)
            writer.close()

    def _evict_oldest_if_full(self, address: str) -> None:
        of_address = [writer for writer, peer in self._connections.items() if peer == address]
        if len(of_address) >= _MAX_CONNECTIONS_PER_ADDRESS:
            oldest = of_address[0]
        elif len(self._connections) >= self._max_connections:
            oldest = next(iter(self._connections))
        else:
            return
        del self._connections[oldest]
        oldest.transport.abort()

    async def _reply(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        head = await reader.readuntil(b"\r\n\r\n")
        method, _space, rest = head.partition(b"\r\n")[0].decode("latin-1").partition(" ")
        path = rest.partition(" ")[0]
        if path in self._routes:
            status, text = await self._get_response(path)
        elif self._head and path in client_routes.BY_ROLE:
            leader_status, _text = await self._get_response("/leader")
            is_leader = leader_status == 200 and not self._head.is_behind
            status, text = client_routes.check_by_role(path, head.decode("latin-1"), self._head, is_leader=is_leader)
        elif self._head and path in client_routes.OF_CLIENT:
            status, text = client_routes.OF_CLIENT[path](self._head)
        elif path in self._list_outage_routes():
            status, text = 200, "no answer\n"
        else:
            status, text = 404, "ask for /leader or /metrics\n"
        body = text.encode()
        lines = [
            f"HTTP/1.0 {status} {http.HTTPStatus(status).phrase}",
            "Content-Type: text/plain; version=0.0.4; charset=utf-8",
            f"Content-Length: {len(body)}",
            "Connection: close",
        ]
        writer.write("\r\n".join([*lines, "", ""]).encode() + (b"" if method == "HEAD" else body))
        await writer.drain()

    def _list_outage_routes(self) -> list[str]:
        """Return the routes that fail the proxy's health path, one for each port."""
        return [
            outage_route(port)
            for port, seconds in self._clients.read_unanswered_s().items()
            if seconds >= OUTAGE_S or self._link.is_cut_off
        ]

    async def _get_response(self, path: str) -> tuple[int, str]:
        """Return a response that is at most ``_CACHE_S`` old. Concurrent requests share one."""
        loop = asyncio.get_running_loop()
        created_at, response = self._cache.get(path, (-math.inf, None))
        if response is None or (response.done() and loop.time() - created_at > _CACHE_S):
            response = loop.run_in_executor(self._workers, self._render, path)
            self._cache[path] = loop.time(), response
        return await asyncio.shield(response)

    def _render(self, path: str) -> tuple[int, str]:
        with self._errors.catch(f"response at {path}"):
            return self._routes[path]()
        return 500, "internal error\n"


def _render_in_sync(config: WatchConfig, link: LinkProbe) -> tuple[int, str]:
    """Return whether the node responds, receives the Raft log, and has about the blocks of that log."""
    try:
        logged = read_height(guard_directory(config.unit), LOGGED_HEIGHT)
        lag = logged - NodeClient(config.rpc_address, timeout=_RPC_TIMEOUT_S).state()["height"]
        is_in_sync = lag <= max_lag((config.cluster or {}).get("block_time_s")) and not link.misses_log
    except HaError:
        is_in_sync = False
    return (200, "in sync\n") if is_in_sync else (503, "not in sync\n")
