# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Service of a member that hands the leadership on at a standstill, and tells load balancers and Prometheus its state.

ev-node's own metrics do not cover Raft, hashes or the execution client. And a follower accepts transactions that it
never puts into a block, so clients have to find the leader.
"""

from __future__ import annotations

import asyncio
import concurrent.futures
import http
import json
import math
import os
import resource
import sys
import typing as t
from functools import partial

from .._da_monitor import daemon as da_monitor
from .._guard.kill_check import CANNOT_KILL
from .._member.history import History, HistoryRecord
from .._member.raft_record import RaftLogs, RaftRecord
from .._node.da_progress import included_height, submitted_height
from .._node.execution import ExecutionClient
from .._node.raft_probe import ask
from .._node.rpc import NodeClient
from .._system.errors import HaError, printable
from .._system.files import read_bytes, read_link
from .._system.paths import LOGGED, UNGUARDED, guard_directory
from .._system.trusted_path import TrustedPath, from_unit, join
from . import fast_failover, gone_peers
from .stalled_leader import LOOK_S, Cluster, Standstill

_PATIENCE_S = 1.0
# Prometheus gives up after five seconds.
_NODE_S = 3.0
_REQUEST_S = 5.0
_FRESH_S = 0.2
_MOST_CONNECTIONS = 256
_MOST_OF_AN_ADDRESS = 16
_MOST_BYTES = 16384
_RECORD_S = 10.0
_CHECKPOINT = 100
"""Interval of the blocks whose hash is a metric: if it differs between members, so do their chains."""

HELP = {
    "up": "1 if the node responds.",
    "leader": "1 if this member is the leader, which produces the blocks.",
    "height": "Height of the latest block in the member's block store.",
    "last_block_seconds": "Unix time of the latest block, in seconds.",
    "da_included_height": "Latest height included in the data availability layer.",
    "da_submitted_height": "Height up to which the leader has submitted headers and data to the DA layer.",
    "da_can_publish": "1 if the member's DA node accepts its token for submissions, and the account has funds.",
    "da_balance_utia": "Balance of the account that pays for the member's submissions, in utia.",
    "raft_term": "Raft term; increases with each election.",
    "raft_index": "Last index in the Raft log. A member can have all blocks and still lack entries of the log.",
    "client_up": "1 if the execution client responds.",
    "client_height": "Height of the execution client's latest block.",
    "fork_height": "Latest height at which this member's block is not the parent of the next block, 0 if none.",
    "guard_seconds": "Unix time at which this member's guard last read the Raft log.",
    "unguarded_height": "Latest height at which this member led and may have been missing a block, 0 if none.",
    "checkpoint": f"First 48 bits of the hash of the latest block whose height is a multiple of {_CHECKPOINT}.",
}


class Watched(t.NamedTuple):
    listen: str
    port: int
    """0 for a service that does not answer over HTTP."""
    rpc_address: str
    raft_address: str
    execution_rpc: str | None = None
    switch: str = ""
    """The mode link of the node; empty for a sequencer that the collection does not manage."""
    cluster: t.Mapping[str, t.Any] | None = None
    """Fields of ``Cluster``; None where the leadership is not to be handed on."""
    raft_logs: t.Mapping[str, t.Any] | None = None
    """Fields of ``RaftLogs``; None where no record is kept."""
    is_lazy: bool = False
    """Whether the chain runs in lazy mode, in which it produces few blocks while it is idle."""


def leads(settings: Watched) -> bool:
    """Tell whether this node makes the blocks: it leads the cluster, or is the single sequencer, and answers."""
    try:
        member = NodeClient(settings.rpc_address, timeout=0.5).raft_node()
    except HaError:
        return False
    return (
        bool(member.get("is_leader"))
        if member
        else os.path.basename(read_link(settings.switch) or "single") == "single"
    )


def metrics(settings: Watched, history: History | None = None) -> str:
    """Return the member's metrics in Prometheus' text format, without those that could not be read.

    ``history``: what was compared of the member's store.
    """
    values: dict[str, t.Any] = {"up": 0}
    chain, label = "", ""

    def node() -> dict[str, t.Any]:
        nonlocal chain, label
        client = NodeClient(settings.rpc_address, timeout=_PATIENCE_S, total=_NODE_S)
        state = client.state()
        chain = _label(str(state["chain_id"]))
        last = state["height"] // _CHECKPOINT * _CHECKPOINT
        label = f',height="{last}"'
        digest = client.hash_of(last) if last else None
        return {
            "up": 1,
            "height": state["height"],
            "last_block_seconds": client.block(state["height"])["time_ns"] / 1e9 if state["height"] else None,
            "checkpoint": int(digest[:12], 16) if digest else None,
            "fork_height": max((fork.height for fork in history.forks), default=0) if history else None,
        }

    def da() -> dict[str, t.Any]:
        client = NodeClient(settings.rpc_address, timeout=_PATIENCE_S, total=_NODE_S)
        return {"da_included_height": included_height(client), "da_submitted_height": submitted_height(client)}

    def da_access() -> dict[str, t.Any]:
        return da_monitor.read_metrics(da_monitor.runtime_directory(_unit(settings)))

    def raft() -> dict[str, t.Any]:
        member = ask(settings.raft_address)
        return {"raft_term": member.term, "raft_index": member.last_index}

    def guard() -> dict[str, t.Any]:
        directory = _guard_directory(settings)
        # A guard that cannot kill the node counts as down, so that EvnodeUnguarded fires.
        seen_at = None if os.path.exists(os.path.join(directory, CANNOT_KILL)) else os.stat(directory).st_mtime
        return {"guard_seconds": seen_at, "unguarded_height": published_height(settings, UNGUARDED)}

    def client() -> dict[str, t.Any]:
        newest = ExecutionClient(str(settings.execution_rpc), timeout=_PATIENCE_S).block(None)
        return {"client_up": 1, "client_height": newest["height"]}

    def read_part(read: t.Callable[[], dict[str, t.Any]]) -> dict[str, t.Any]:
        try:
            return {name: value for name, value in read().items() if value is not None}
        except (HaError, OSError, ValueError, KeyError, TypeError, AttributeError):
            return {}

    parts = [lambda: {"leader": int(leads(settings))}, node, da, da_access, raft, guard]
    if settings.execution_rpc:
        values["client_up"] = 0
        parts.append(client)
    # In parallel: Prometheus gets its answer in time, whichever part hangs.
    with concurrent.futures.ThreadPoolExecutor(len(parts)) as pool:
        for part in pool.map(read_part, parts):
            values.update(part)
    lines = []
    for name, value in values.items():
        labels = f'{{chain_id="{chain}"{label if name == "checkpoint" else ""}}}' if chain else ""
        lines += [f"# HELP evnode_ha_{name} {HELP[name]}", f"# TYPE evnode_ha_{name} gauge"]
        lines.append(f"evnode_ha_{name}{labels} {value}")
    return "\n".join([*lines, ""])


def published_height(settings: Watched, name: str) -> int:
    """Return a height that the guard of this member has published, 0 without one."""
    path = join(_guard_directory(settings), name)
    try:
        return int(read_bytes(path) or 0)
    except ValueError:
        raise HaError(
            f"{path} does not contain a valid block height: it should hold one integer, written by the guard service"
        ) from None


def _guard_directory(settings: Watched) -> TrustedPath:
    return guard_directory(_unit(settings))


def _unit(settings: Watched) -> str:
    return os.path.basename(os.path.dirname(settings.switch))


def _label(text: str) -> str:
    """Return untrusted text as the value of a label, with the escapes of Prometheus' text format."""
    return printable(text).replace("\\", "\\\\").replace('"', '\\"')


class Service:
    """HTTP server that idle connections cannot block.

    At the limit for an address, or for all together, a new connection replaces the oldest: the request of a load
    balancer takes milliseconds, so an old connection is an idle one.
    """

    def __init__(self, settings: Watched, record: HistoryRecord | None = None) -> None:
        self._settings, self._record = settings, record
        self._most = min(_MOST_CONNECTIONS, resource.getrlimit(resource.RLIMIT_NOFILE)[0] // 2)
        self._connections: dict[asyncio.StreamWriter, str] = {}
        self._answers: dict[str, tuple[float, asyncio.Future[tuple[int, str]]]] = {}
        self._workers = concurrent.futures.ThreadPoolExecutor(len(_PAGES))

    async def start(self) -> asyncio.AbstractServer:
        """Start to listen, and return the server."""
        return await asyncio.start_server(
            self._connected, self._settings.listen, self._settings.port, limit=_MOST_BYTES
        )

    async def _connected(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        address = str((writer.get_extra_info("peername") or [""])[0])
        self._make_room(address)
        self._connections[writer] = address
        try:
            await asyncio.wait_for(self._reply(reader, writer), _REQUEST_S)
        except (asyncio.TimeoutError, asyncio.IncompleteReadError, asyncio.LimitOverrunError, OSError):
            writer.transport.abort()
        finally:
            self._connections.pop(writer, None)
            writer.close()

    def _make_room(self, address: str) -> None:
        of_address = [writer for writer, peer in self._connections.items() if peer == address]
        if len(of_address) >= _MOST_OF_AN_ADDRESS:
            oldest = of_address[0]
        elif len(self._connections) >= self._most:
            oldest = next(iter(self._connections))
        else:
            return
        del self._connections[oldest]
        oldest.transport.abort()

    async def _reply(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        head = await reader.readuntil(b"\r\n\r\n")
        method, _space, rest = head.partition(b"\r\n")[0].decode("latin-1").partition(" ")
        path = rest.partition(" ")[0]
        status, text = await self._answer(path) if path in _PAGES else (404, "ask for /leader or /metrics\n")
        body = text.encode()
        lines = [
            f"HTTP/1.0 {status} {http.HTTPStatus(status).phrase}",
            "Content-Type: text/plain; version=0.0.4; charset=utf-8",
            f"Content-Length: {len(body)}",
            "Connection: close",
        ]
        writer.write("\r\n".join([*lines, "", ""]).encode() + (b"" if method == "HEAD" else body))
        await writer.drain()

    async def _answer(self, path: str) -> tuple[int, str]:
        """Return an answer that is at most ``_FRESH_S`` old; simultaneous requests share one answer."""
        loop = asyncio.get_running_loop()
        began, answer = self._answers.get(path, (-math.inf, None))
        history = self._record.history if self._record else None
        if answer is None or (answer.done() and loop.time() - began > _FRESH_S):
            answer = loop.run_in_executor(self._workers, _PAGES[path], self._settings, history)
            self._answers[path] = loop.time(), answer
        return await asyncio.shield(answer)


def _leader_page(settings: Watched, _history: History | None) -> tuple[int, str]:
    return (200, "leader\n") if leads(settings) else (503, "not the leader\n")


_PAGES: dict[str, t.Callable[[Watched, History | None], tuple[int, str]]] = {
    "/leader": _leader_page,
    "/metrics": lambda settings, history: (200, metrics(settings, history)),
}


async def _watch_the_leader(look: t.Callable[[], str], interval_s: float) -> None:
    """Call ``look``, which may call an election, again and again, and log what it says."""
    loop = asyncio.get_running_loop()
    while True:
        event = await loop.run_in_executor(None, look)
        if event:
            _log(event)
        await asyncio.sleep(interval_s)


async def _repeat(update: t.Callable[[], str]) -> None:
    """Call ``update`` every ``_RECORD_S`` seconds, and log what it returns when that changes."""
    loop, reported = asyncio.get_running_loop(), ""
    while True:
        trouble = await loop.run_in_executor(None, update)
        if trouble and trouble != reported:
            _log(trouble)
        reported = trouble
        await asyncio.sleep(_RECORD_S)


def _log(sentence: str) -> None:
    """Write to the journal."""
    sys.stdout.write(f"{sentence}\n")
    sys.stdout.flush()


def main(arguments: t.Sequence[str]) -> int:
    """Serve until the process is stopped."""
    settings = Watched(**json.loads(arguments[0]))
    folder = from_unit(os.environ.get("STATE_DIRECTORY", ""))  # set by systemd for a unit with StateDirectory=

    async def serve() -> None:
        history = HistoryRecord(NodeClient(settings.rpc_address, timeout=_PATIENCE_S), folder)
        tasks: list[t.Awaitable[None]] = [_repeat(history.update)]
        if settings.port:
            tasks.append((await Service(settings, history).start()).serve_forever())
        if settings.cluster:
            cluster = Cluster(**settings.cluster)
            client = ExecutionClient(settings.execution_rpc, timeout=_PATIENCE_S) if settings.execution_rpc else None
            node = NodeClient(settings.rpc_address, timeout=_PATIENCE_S)
            tasks.append(_watch_the_leader(Standstill(cluster, node, client).look, LOOK_S))
            if settings.raft_logs:
                members = settings.raft_logs["members"]
                successor = fast_failover.Succession(
                    cluster.node_id,
                    members,
                    cluster.block_time_s,
                    node,
                    let_go=partial(gone_peers.name, folder),
                    logged_height=partial(published_height, settings, LOGGED),
                    is_lazy=settings.is_lazy,
                )
                tasks.append(_watch_the_leader(successor.look, fast_failover.LOOK_S))
        if settings.raft_logs and folder:
            tasks.append(_repeat(RaftRecord(folder, RaftLogs(**settings.raft_logs)).update))
        await asyncio.gather(*tasks)

    asyncio.run(serve())
    return 0
