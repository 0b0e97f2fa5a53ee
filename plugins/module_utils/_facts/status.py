# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collect the status of a node. Each part is read independently; a missing part is None and has a reason."""

from __future__ import annotations

import contextlib
import hashlib
import json
import math
import os
import time
import types
import typing as t
from collections.abc import Callable, Iterator, Mapping, Sequence

from .._election.leader_events import read_leader_events
from .._member import crash_loop, disks, seal
from .._member.abandoned_block import is_head_rejected
from .._member.guard_state import STORED_HEIGHT, guard_directory, read_height
from .._member.halt import read_halt
from .._member.history import describe_unread, extend, history_path, read_history
from .._member.maintenance import read_maintenance
from .._member.mode import ABSENT, cluster_number, detect, list_member_units
from .._member.node_memory import read_node_memory
from .._node import version
from .._node.execution import ExecutionClient, ExecutionError
from .._node.flags import execution_url
from .._node.lag import MAX_LAG_BLOCKS
from .._node.raft_probe import find_member, query_member
from .._node.rpc import NodeClient, RpcError
from .._proxy.client_changes import find_unapplied_change
from .._proxy.client_peers import read_peers as read_client_peers
from .._records import lock, unfinished
from .._records.node import read_settings
from .._records.rebuild import is_rebuilding
from .._system.errors import HaError
from .._system.files import read_link
from .._system.host_port import host_of, join_address, port_number
from .._system.paths import CONFIG_DIR, STATE_DIR, lock_path
from .._system.process import Runner
from .._system.process import run as _run
from .._system.procfs import listening_sockets, listening_sockets_of
from .._system.systemd import STOPPED_STATES, active_state, network_of, read_main_pid, show
from .._system.trusted_path import join
from .._system.wait import SYSTEM_CLOCK, Clock, wait_until
from .._types.mode import Mode
from .._types.status import ClientSoftware, DiskSpace, Status
from . import discovery, node_error, protections, strays, unit_command, unrecoverable
from .client_path import read_client_path
from .da import read_da_status
from .find_client import search_client
from .flush_time import measure_flush_s
from .next_start import check_next_start
from .p2p_peers import read_p2p_peers
from .pace import Pace, block_time_s
from .raft_link import probe_links
from .raft_peers import SLOW_RESPONSE_S, query_peers, read_peers, wait_for_peer_index
from .reach import list_all_ports, read_reach
from .service_versions import read_service_versions
from .unit_command import start_arguments
from .wrapper import node_process

# The chain advances between two requests. This many attempts suffice to get a head on which both responses agree.
_HEAD_ATTEMPTS = 5
_HEAD_RETRY_S = 0.03
_POLL_INTERVAL_S = 0.5
# Total timeout for all requests to a node, plus an allowance per block. A busy host needs a tenth of it.
_NODE_TIMEOUT_S, _BLOCK_TIMEOUT_S = 20.0, 1.0
# Timeout for comparing block hashes with the parent hashes in the next blocks.
_COMPARE_TIMEOUT_S = 5.0
# Timeout for finding a node's addresses. It has five, and all of them respond immediately.
_FIND_TIMEOUT_S = 10.0
_MAX_BLOCK_AGE_S = 5.0
_REPLAY_CHECK_S = 2.0
_EXIT_LOG_S, _CRASH_LOOP_LOG_S, _MAX_LOG_S = 10, 120, 3600
# A Raft leader retries a member that was down only every 10 s.
_RECONNECT_TIMEOUT_S = 15.0
_EXPECTED_ERRORS = (HaError, OSError, ValueError, KeyError, TypeError, AttributeError)


class StatusQuery(t.NamedTuple):
    """Which parts of the status to read, and from which addresses. None skips a part."""

    rpc_address: str | None = None
    """If None, the address is discovered from the node of ``unit``."""
    unit: str | None = None
    execution_rpc: str | None = None
    """If None, the URL in the command line of ``unit`` is used."""
    client_unit: str | None = None
    """The execution client's unit, for ``health``. If None, it is found as in discovery."""
    raft_address: str | None = None
    heights: Sequence[int] = ()
    newest: int = 0
    """How many of the newest blocks to read, in addition to ``heights``."""
    compare: int = 0
    """Maximum number of blocks to check for forks, in addition to those that the watch service has checked."""
    ask_raft: bool = True
    """Whether to query the node's Raft role."""
    protections: bool = False
    """Whether to check for missing protections, if the host is a cluster member."""
    da: bool = False
    """Whether to read the node's DA heights, and to probe the DA node of a cluster member."""
    health: bool = False
    """Whether to read the unit's configuration too, as ``raw``. It has secrets, so the action plugin removes it."""
    reach: bool = False
    """Whether to test the other members' ports and this member's application, as ``health`` does."""
    details: bool = False
    """Whether to read what only the status table shows, and what takes too long for the end of every run."""
    store_timeout: float | None = None
    """If set, the member's Raft log is read first, and its node gets this many seconds to store the highest block."""
    overrides: Mapping[str, str] = types.MappingProxyType({})
    """Values of ``evnode_overrides``, for ``health``."""
    replication_timeout: float = 3.0
    """With ``health`` or ``compare``: how long a member gets to receive the Raft log entries that the others have."""
    only_the_node: bool = False
    timeout: float = 2.0
    """Timeout for each request to the node, in seconds."""
    in_container: tuple[int, str] | None = None
    """The process of a node whose RPC port is not published, and that port's address in its own network."""


def find_addresses(query: StatusQuery, *, run: Runner = _run) -> StatusQuery:
    """Fill in the addresses of a unit's node on this host, from the listening sockets of its process.

    Before a migration the sequencer may not run in a unit. In that case the block producer outside the unit is used.
    """
    pid = read_main_pid(f"{query.unit}.service", run=run)
    pid = (node_process(pid) or pid) if pid else 0
    published: list[str] = []
    container_pid = 0
    if not pid and detect(CONFIG_DIR, str(query.unit), exists=False) == ABSENT:
        nodes = [node for node in strays.find(str(query.unit), run=run) if node["origin"]]
        pid = nodes[0]["pid"] if nodes else 0
        published = strays.published_addresses(nodes[0]) if nodes else []
        if nodes and strays.has_own_network(nodes[0]):
            container_pid = pid
            pid = 0  # on the host, the numbers of its ports may belong to a full node
    loopback: list[str] = []
    external: list[str] = []
    wildcard: list[str] = []
    for listener in listening_sockets_of(pid) if pid else []:
        if listener.ip.is_unspecified:
            wildcard.append(f"127.0.0.1:{listener.port}")
        else:
            (loopback if listener.ip.is_loopback else external).append(join_address(str(listener.ip), listener.port))
    addresses, deadline = [*loopback, *external, *wildcard, *published], time.monotonic() + _FIND_TIMEOUT_S

    def first(candidates: Sequence[str], matches: Callable[[str], object]) -> str | None:
        return next((address for address in candidates if time.monotonic() < deadline and matches(address)), None)

    not_its_rpc: set[str] = set()

    def is_rpc_address(address: str) -> bool:
        try:
            return bool(NodeClient(address, timeout=1.0).state())
        except RpcError as exc:
            # A node that is still starting may listen only for its application.
            if exc.kind in ("bad_answer", "not_found"):
                not_its_rpc.add(address)
            return False

    rpc_address, raft_address = first(addresses, is_rpc_address), first(external, find_member)
    if container_pid and not rpc_address:
        with contextlib.suppress(HaError, OSError), network_of(container_pid):
            inner = first([f"127.0.0.1:{each.port}" for each in listening_sockets_of(container_pid)], is_rpc_address)
            if inner:
                return query._replace(rpc_address="", raft_address=None, in_container=(container_pid, inner))
    if rpc_address and not raft_address and read_peers(str(query.unit)):
        # The node is alive, so it may be waiting for its disk. All members have the same Raft port.
        ports = set(map(port_number, read_peers(str(query.unit)).values()))
        raft_address = next((address for address in external if port_number(address) in ports), None)
    # A member opens its Raft port immediately, but its RPC port only once it knows a leader.
    rpc_address = rpc_address or next((each for each in addresses if each not in {*not_its_rpc, raft_address}), "")
    return query._replace(rpc_address=rpc_address, raft_address=raft_address)


@contextlib.contextmanager
def _enter_node_network(query: StatusQuery) -> Iterator[StatusQuery]:
    """Yield the query with an RPC address that is valid until the block ends."""
    with contextlib.ExitStack() as stack:
        with contextlib.suppress(HaError, OSError):  # the container has exited
            if query.in_container:
                pid, address = query.in_container
                stack.enter_context(network_of(pid))
                query = query._replace(rpc_address=address)
        yield query


class _StatusBuilder:
    """A status that is being read. While ``connection_error`` is set, every part fails with it at once."""

    def __init__(self) -> None:
        self.reasons: dict[str, str] = {}
        self.status: dict[str, t.Any] = {
            **dict.fromkeys(sorted(Status.__required_keys__)),
            "headers": {},
            "reasons": self.reasons,
        }
        self.connection_error: HaError | None = None

    def read_many(self, keys: Sequence[str], ask: Callable[[], Mapping[str, t.Any]]) -> None:
        if self.connection_error:
            self.reasons.update(dict.fromkeys(keys, self.connection_error.message))
            return
        try:
            values = ask()
            self.status.update({key: values.get(key) for key in keys})
        except _EXPECTED_ERRORS as exc:
            self.reasons.update(dict.fromkeys(keys, _describe_error(exc)))

    def read(self, key: str, ask: Callable[[], object]) -> None:
        self.read_many([key], lambda: {key: ask()})


def collect(
    query: StatusQuery, *, run: Runner | None = None, sleep: Callable[[float], None] = time.sleep
) -> dict[str, t.Any]:
    """Return a ``Status``; never raises if the node is down or slow, or sends invalid replies."""
    builder, runner, is_full = _StatusBuilder(), run or _run, not query.only_the_node
    status, unit = builder.status, str(query.unit)
    if query.store_timeout is not None and is_full:
        try:
            status["logged_height"] = _read_logged_height(unit, status)
            _wait_for_height(query, status["logged_height"], runner)
        except _EXPECTED_ERRORS as exc:
            builder.reasons["logged_height"] = _describe_error(exc)
    query = query if query.rpc_address else find_addresses(query, run=runner)
    raft_address = query.raft_address
    if is_full and (query.health or query.compare) and query.unit and query.rpc_address and raft_address:
        builder.read(
            "reference_index",
            lambda: wait_for_peer_index(raft_address, read_settings(unit).raft_peers, query.replication_timeout),
        )
    status["read_at"] = time.time()
    total = _NODE_TIMEOUT_S + _BLOCK_TIMEOUT_S * (len(query.heights) + query.newest)
    with _enter_node_network(query) as direct:
        heights = _read_node(builder, direct, total, sleep)
    is_silent, builder.connection_error = builder.connection_error is not None, None
    if query.unit is not None and is_full:
        _read_host(builder, query, runner, is_silent=is_silent)
    if is_full:
        builder.read("execution", lambda: _read_execution(query, heights, total, runner))
    client = status["execution"]
    if client and unit and not _has_recent_block(status):
        has_exited = status["unit_active"] is False
        builder.read(
            "is_head_rejected",
            lambda: is_head_rejected(unit, client["height"], status["height"], runner, has_exited=has_exited),
        )
    # The lowest limit of any chain. The controller knows the block time, and decides whether this is a lag.
    if (
        query.health
        and client
        and status["unit_active"]
        and client["height"] + MAX_LAG_BLOCKS < (status["height"] or math.inf)
    ):
        sleep(_REPLAY_CHECK_S)
        builder.read(
            "is_replaying", lambda: (_read_execution(query, (), total, runner) or client)["height"] > client["height"]
        )
    if raft_address is not None:
        raft_timeout = 1.0 if status["height"] is None else SLOW_RESPONSE_S
        builder.read("raft_index", lambda: query_member(raft_address, timeout=raft_timeout).last_index)
    if query.health and is_full:
        if client and status["mode"] == Mode.RAFT and not query.client_unit:
            query = query._replace(client_unit=_find_client_unit(unit, status, runner))
        builder.read("clients", lambda: read_client_path(unit, _find_execution_url(query, runner), runner))
        if client and status["mode"] == Mode.RAFT:
            builder.read("client_software", lambda: _read_client_software(query, runner))
        if status["height"] is not None and status["mode"] != ABSENT:
            builder.read(
                "p2p_peers",
                lambda: read_p2p_peers(unit, status["p2p_address"], _find_execution_url(query, runner), runner),
            )
    if (query.health or query.reach) and is_full:
        is_member = status["mode"] == Mode.RAFT
        if is_member and raft_address:
            status["member_address"] = host_of(raft_address)
            builder.read("listening_ports", lambda: sorted(listening_sockets()))
        builder.read(
            "reach", lambda: read_reach(unit, list_all_ports(unit) if is_member else [], asks_leader=query.health)
        )
        if is_member and status["unit_active"]:
            _read_fitness(builder, query, runner)
    # Last, because a DA node that hangs would delay the values that are compared between members.
    if query.da and is_full and status["height"] is not None:
        with _enter_node_network(query) as direct:
            builder.read(
                "da",
                lambda: read_da_status(
                    str(direct.rpc_address),
                    unit if status["mode"] == Mode.RAFT else None,
                    measures=query.health or query.details or query.compare > 0,
                ),
            )
    return status


def _read_node(builder: _StatusBuilder, query: StatusQuery, total: float, sleep: Callable[[float], None]) -> list[int]:
    """Read what the node's RPC port serves, and return the heights of the blocks that were requested."""
    status = builder.status
    if not query.rpc_address:
        no_port = f"{query.unit}.service listens nowhere: the node is down or has no role yet"
        no_leader = "the node is waiting for a leader, and opens its RPC port only then"
        builder.connection_error = RpcError("refused", no_leader if query.raft_address else no_port)
    node = NodeClient(query.rpc_address or "127.0.0.1:0", timeout=query.timeout, total=total)
    builder.read_many(["height", "chain_id", "next_proposer", "head_hash"], lambda: _read_head(node, sleep))
    if status["height"] is None and not builder.connection_error:
        # If the node does not respond at all, every further request would run into the same timeout.
        builder.connection_error = _connection_error(node)
    builder.read("p2p_head", node.p2p_head)
    builder.read_many(["peer_id", "p2p_address"], lambda: _read_peer(node))
    builder.read("namespaces", node.namespaces)
    if query.ask_raft:
        builder.read_many(["raft", "leader", "node_id"], lambda: _read_role(node))
    if query.health and not query.only_the_node:
        builder.read("ready", lambda: node.ready()[0])
    tip = status["height"] or 0
    heights = sorted({*query.heights, *range(max(1, tip - query.newest + 1), tip + 1 if query.newest else 0)})
    for height in reversed(heights):  # a block's hash is in the next block
        try:
            if builder.connection_error:
                raise builder.connection_error
            status["headers"][str(height)] = read_header(node, height, status)
        except _EXPECTED_ERRORS as exc:
            builder.reasons[f"headers.{height}"] = _describe_error(exc)
            if isinstance(exc, RpcError) and exc.kind == "not_found":
                status["missing_blocks"] = [*(status["missing_blocks"] or []), height]
    if query.compare and not query.only_the_node:
        builder.read("pruned_height", node.pruned_height)  # after the blocks, because it may rise meanwhile
        builder.read("history", lambda: _check_history(query, tip, builder.reasons))
    return heights


def _read_logged_height(unit: str, status: dict[str, t.Any]) -> int:
    """Raise HaError if one of Raft's files is unreadable, but keep what the others prove."""
    height, error = seal.highest_block(STATE_DIR, unit)
    if error:
        status["min_logged_height"] = height
        raise HaError(error)
    return height


def _read_host(builder: _StatusBuilder, query: StatusQuery, run: Runner, *, is_silent: bool) -> None:
    """Read the node's unit, and what else runs on its host."""
    status, unit = builder.status, str(query.unit)
    builder.read_many(["mode", "unit_active", "unit_since_s"], lambda: _read_unit(unit, run))
    if status["mode"] == Mode.RAFT:
        builder.read_many(["crashes", "stored_height"], lambda: _read_member(unit, status, run))
        builder.read("start_refusal", lambda: seal.find_start_refusal(STATE_DIR, unit))
        builder.read("maintenance", lambda: read_maintenance(unit))
        builder.read("halt", lambda: read_halt(unit))
        # Reading the whole log takes long, and tells nothing while blocks arrive.
        if query.health and not _has_recent_block(status):
            builder.read("logged_height", lambda: _read_logged_height(unit, status))
        if query.protections:
            builder.read("missing_protections", lambda: protections.find_missing(unit, run=run))
        if query.health or query.details:
            builder.read_many(["lock_holder", "stale_lock"], lambda: _read_lock(unit))
            builder.read("unfinished_changes", lambda: unfinished.read_changes(unit))
        if query.health:
            builder.read("memory", lambda: read_node_memory(unit)._asdict())
        if query.details:
            builder.read("services", lambda: read_service_versions(unit, run))
            builder.read("leader_events", lambda: read_leader_events(unit, cluster_number(unit) or 1, run))
    if status["mode"] == Mode.FOLLOWER:
        builder.read("halt", lambda: read_halt(unit))
        builder.read("maintenance", lambda: read_maintenance(unit))
        builder.read("is_rebuilding", lambda: is_rebuilding(unit))
    if query.store_timeout is not None:
        builder.read("voters", lambda: [peer.node_id for peer in query_peers(read_peers(unit))])
    # A node in a crash loop responds for a moment after each start.
    is_failing = is_silent or bool(status["crashes"])
    if status["mode"] != ABSENT and (is_failing or (query.health and not _has_recent_block(status))):
        builder.read("last_error", lambda: _read_last_error(builder, unit, run, is_failing=is_failing))
    builder.read("strays", lambda: strays.find(unit, run=run))
    if query.health:
        builder.read("raw", lambda: discovery.read(unit, CONFIG_DIR, query.overrides))
        builder.read("member_units", lambda: list_member_units(CONFIG_DIR))
        builder.read("disk", lambda: _read_disk(unit, (status.get("raw") or {}).get("home")))
    # Run the binary only if it has responded as a node.
    if query.details and status.get("raw") and (status["height"] is not None or query.raft_address):
        builder.read("version", lambda: _read_version(status["raw"]))


def _read_fitness(builder: _StatusBuilder, query: StatusQuery, run: Runner) -> None:
    """Read what a running member needs for the next failover or reboot."""
    status, unit = builder.status, str(query.unit)
    if "reach" in status:
        builder.read("links", lambda: probe_links(unit, status["reach"]))
    # The cause of a failed start is in the node's log.
    if status["height"] is not None and not status["crashes"]:
        known = (status["chain_id"], status["next_proposer"], query.client_unit)
        builder.read("next_start", lambda: check_next_start(unit, *known, host=discovery.Host(run)))
    builder.read("flush_s", lambda: measure_flush_s(read_main_pid(f"{unit}.service", run=run)))


def _read_lock(unit: str) -> dict[str, t.Any]:
    holder = lock.describe_holder(lock_path(unit))
    return {"lock_holder": holder, "stale_lock": holder["run"] if holder and not holder["is_active"] else None}


def _read_last_error(builder: _StatusBuilder, unit: str, run: Runner, *, is_failing: bool) -> str | None:
    """Errors from before the current start or stop count only in a crash loop: they may have been repaired since."""
    status = builder.status
    since_s = _CRASH_LOOP_LOG_S if status["crashes"] else (status["unit_since_s"] or 0) + _EXIT_LOG_S
    lines = node_error.read_error_lines(unit, min(since_s, _MAX_LOG_S), run=run)
    if is_failing and (reason := unrecoverable.reason_from_log(lines)):
        builder.reasons["start"] = reason
    return node_error.quote_error(lines, node_error.read_secrets(unit))


def _read_disk(unit: str, home: str | None) -> DiskSpace | None:
    """Return the fullest file system. Without a record, only those of the node's home and block store are known."""
    paths = filter(None, [read_link(join(CONFIG_DIR, unit, "single", "store")), home])
    own = [os.path.realpath(path) for path in paths if os.path.isdir(path)]
    return disks.find_fullest([*own, *disks.read_directories(unit).paths])


def _wait_for_height(query: StatusQuery, height: int, run: Runner) -> None:
    """Wait until the node has stored a block, for ``query.store_timeout`` at most. A stopped node is not waited for."""

    def is_settled() -> bool:
        with contextlib.suppress(RpcError):
            address = query.rpc_address or find_addresses(query, run=run).rpc_address
            if address:
                return bool(NodeClient(address, timeout=query.timeout).state()["height"] >= height)
        return active_state(f"{query.unit}.service", run=run) in STOPPED_STATES

    if height:
        wait_until(is_settled, bool, timeout=query.store_timeout or 0, interval=_POLL_INTERVAL_S)


def _has_recent_block(status: Mapping[str, t.Any]) -> bool:
    """A shortcut that saves reads and waits. With a wrong clock it is False, and the heights decide."""
    return bool(abs(status["read_at"] - block_time_s(status)) < _MAX_BLOCK_AGE_S)


def _read_member(unit: str, status: Mapping[str, t.Any], run: Runner) -> dict[str, t.Any]:
    """Return a member's crashes, and the height of its store, which its guard remembers while the node is silent."""
    return {
        "crashes": crash_loop.count_crashes(unit, status["unit_since_s"], run),
        "stored_height": status["height"] or read_height(guard_directory(unit), STORED_HEIGHT) or None,
    }


def _describe_error(exc: Exception) -> str:
    return exc.message if isinstance(exc, HaError) else f"a response in an unexpected format: {exc!r}"


def wait_for_blocks(
    query: StatusQuery, grow_by: int, timeout: float, *, clock: Clock = SYSTEM_CLOCK
) -> tuple[dict[str, t.Any], dict[str, t.Any]]:
    """Return the initial status, and the full status after ``grow_by`` more blocks or after the timeout.

    A lagging member gets time to catch up: its newest block must be recent, or its blocks must arrive in real time.
    A health check always waits for a running node that does not respond. A full reading before that wait would be
    discarded, and it takes several timeouts if a host is dead.
    """
    if grow_by == 0 and not (query.health and _should_get_blocks(query.unit)):
        current = collect(query)
        return current, current
    deadline = clock.monotonic() + timeout
    found, has_responded = query, False

    def read_node() -> dict[str, t.Any]:
        nonlocal found, has_responded
        # A node that is starting opens other ports first, so its RPC address is a guess until it responds.
        if not (query.rpc_address or has_responded):
            found = find_addresses(query)
        status = collect(found._replace(heights=(), newest=1, only_the_node=True))
        has_responded = status["height"] is not None
        return status

    first = read_node()
    if grow_by == 0 and has_responded:
        current = collect(found)
        return current, current
    goal = (first["height"] or 0) + max(grow_by, 1)

    pace = Pace(clock)

    def is_caught_up(status: dict[str, t.Any]) -> bool:
        return (status["height"] or 0) >= goal and (_has_recent_block(status) or pace.is_steady(status))

    wait_until(read_node, is_caught_up, timeout=deadline - clock.monotonic(), interval=_POLL_INTERVAL_S, clock=clock)
    query = found._replace(replication_timeout=min(timeout, _RECONNECT_TIMEOUT_S))
    current = collect(query)
    if current["crashes"] and is_caught_up(current):
        # Its crash loop may just have ended, which shows only once the node has run for long enough.
        clock.sleep(max(crash_loop.RECOVERED_AFTER_S - (current["unit_since_s"] or 0), 0))
        current = collect(query)
    return first, current


def _should_get_blocks(unit: str | None) -> bool:
    """Return whether a unit runs a node that produces blocks, or gets them through Raft."""
    try:
        facts = _read_unit(unit, _run) if unit else None
    except _EXPECTED_ERRORS:
        return False  # the full reading reports it
    return bool(facts and facts["unit_active"] and facts["mode"] != Mode.FOLLOWER)


def read_header(node: NodeClient, height: int, status: dict[str, t.Any]) -> dict[str, t.Any]:
    """Return ``hash`` (None if not known yet), ``parent``, ``time_ns`` and a digest of the whole signed header."""
    block = node.block(height)
    if block["height"] != height:
        raise RpcError("bad_answer", f"{node.address} was asked for block {height} and answered with {block['height']}")
    digest = hashlib.sha256(json.dumps(block["header"], sort_keys=True, separators=(",", ":")).encode()).hexdigest()
    header = {"hash": None, "parent": block["parent"], "time_ns": block["time_ns"], "header_digest": digest}
    if status.get("height") == height:
        header["hash"] = status.get("head_hash")
    elif (child := status["headers"].get(str(height + 1))) is not None:
        header["hash"] = child["parent"]
    if header["hash"] is None:
        header["hash"] = node.hash_of(height)
    return header


def _read_head(node: NodeClient, sleep: Callable[[float], None]) -> dict[str, t.Any]:
    """Return the state and the hash of exactly its block. Retry if the chain advances between the two requests."""
    state = node.state()
    state["head_hash"] = None
    for attempt in range(_HEAD_ATTEMPTS):
        if attempt:
            sleep(_HEAD_RETRY_S)
        if state["height"] == 0:
            break
        try:
            state["head_hash"] = node.hash_of(state["height"])
        except RpcError:  # the state is useful even without the hash
            break
        if state["head_hash"] is not None:
            break
        state = {**node.state(), "head_hash": None}
    return state


def _check_history(query: StatusQuery, height: int, reasons: dict[str, str]) -> dict[str, t.Any] | None:
    """Return the range of blocks that were checked, and the orphaned blocks in it. Add a reason if it ends early."""
    node = NodeClient(str(query.rpc_address), timeout=query.timeout, total=_NODE_TIMEOUT_S)
    known = read_history(history_path(query.unit)) if query.unit else None
    history = extend(node, height, known, max_blocks=query.compare, timeout=_COMPARE_TIMEOUT_S) if height else None
    if unread := describe_unread(history, height):
        reasons["history"] = unread
    return history.as_dict() if history else None


def _connection_error(node: NodeClient) -> RpcError | None:
    """Return the error of a node that does not respond at all, or None if it responds."""
    try:
        node.ready()
    except RpcError as exc:
        return exc if exc.kind in ("refused", "timeout") else None
    return None


def _read_peer(node: NodeClient) -> dict[str, t.Any]:
    info = node.net_info()
    return {"peer_id": info["id"], "p2p_address": info["address"]}


def _read_role(node: NodeClient) -> dict[str, t.Any]:
    reply = node.raft_node()
    if reply is None:
        # A node that exits closes the connection too, and so can another port of one that has not opened its RPC port.
        node.state()
        return {"raft": False, "leader": None, "node_id": None}
    return {"raft": True, "leader": reply.get("is_leader", False), "node_id": reply.get("node_id")}


def _read_unit(unit: str, run: Runner) -> dict[str, t.Any]:
    """Return a unit's mode, whether it is active, and for how many seconds it has been in its current state."""
    facts = show(f"{unit}.service", ["LoadState", "ActiveState", "StateChangeTimestampMonotonic"], run=run)
    micros = int(facts.get("StateChangeTimestampMonotonic") or 0)
    since = time.clock_gettime(time.CLOCK_MONOTONIC) - micros / 1e6 if micros else None
    mode = detect(CONFIG_DIR, unit, exists=facts.get("LoadState") != "not-found")
    return {"mode": mode, "unit_active": facts.get("ActiveState") == "active", "unit_since_s": since}


def _read_version(raw: Mapping[str, t.Any]) -> str | None:
    """Return the version of the running binary, or the start of its checksum; None if its file has been replaced."""
    process, account, checksum = raw["process"], raw["account"], raw["files"]["binary_sha256"]
    if not process or not checksum or checksum != raw["files"]["running_sha256"]:
        return None
    # If the node runs as another account, that account may have replaced the binary, so the unit's account must not run
    # it.
    may_run = process["uid"] == account["uid"]
    stamped = version.read(raw["binary"], account["user"], unit_command.rights_of(account)) if may_run else None
    return stamped or f"sha256:{checksum[:8]}"


def _find_execution_url(query: StatusQuery, run: Runner) -> str | None:
    """The URL is read from the unit, because the service account can start the process with any arguments."""
    if query.execution_rpc is None and query.unit is not None:
        return execution_url(start_arguments(query.unit, run=run))
    return query.execution_rpc


def _find_client_unit(unit: str, status: Mapping[str, t.Any], run: Runner) -> str | None:
    search = search_client(unit, status["raw"]["arguments"], discovery.Host(run)) if status.get("raw") else None
    return search["found"]["unit"] if search and search["found"] else None


def _read_client_software(query: StatusQuery, run: Runner) -> ClientSoftware:
    peers = read_client_peers(str(query.unit))
    unit = query.client_unit
    # Changed peers have a finding of their own.
    is_checked = unit and not (peers and peers.needs_restart(run))
    software: ClientSoftware = {
        "unit": unit,
        "restart_reason": find_unapplied_change(unit, run) if unit and is_checked else None,
        "version": None,
        "binary_sha256": None,
        "rules": None,
    }
    with contextlib.suppress(ExecutionError):  # the web3 API may be off
        software["version"] = ExecutionClient(str(_find_execution_url(query, run))).version()
    return software


def _read_execution(query: StatusQuery, heights: Sequence[int], total: float, run: Runner) -> dict[str, t.Any] | None:
    """Return the newest block and the hashes of the execution client; None if the node has none."""
    url = _find_execution_url(query, run)
    if url is None:
        return None
    client = ExecutionClient(url, total=total)
    newest = client.block(None)
    newest["syncing"] = client.syncing()
    newest["hashes"] = {}
    for height in heights:
        try:
            newest["hashes"][str(height)] = client.block(height)["hash"]
        except ExecutionError:
            newest["hashes"][str(height)] = None
    return newest
