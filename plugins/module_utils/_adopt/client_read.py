# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the container with the execution client of a node, and read what a unit for it needs."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import shutil
import stat
import time
import typing as t
from collections.abc import Iterator, Mapping
from urllib.parse import urlsplit

from .._facts import origin as _origin
from .._facts.client_unit import data_dir, kind_of
from .._facts.origin import Container, Origin
from .._facts.wrapper import node_variables
from .._node import flags
from .._node.client_flags import PERSISTENCE_FLAGS, REBUILD_BLOCK_FLAG
from .._system import bundled_libraries
from .._system.errors import HaError
from .._system.paths import STATE_DIR
from .._system.process import Runner
from .._system.procfs import ESTABLISHED, LISTEN, PROC, find_socket_holders, tcp_sockets
from .._system.trusted_path import join
from .._system.wait import boot_clock
from .home import can_leave
from .network import (
    ENGINES,
    containers_mounting,
    dependents,
    is_generated,
    names_of,
    networks_of,
    read_network,
    running_containers,
)
from .programs import list_known_flags

# Tolerance between file times and process start times. A process writes its first file right after it starts.
_CLOCK_TOLERANCE_S = 0.05
_LOOPBACK = ("localhost", "127.0.0.1", "[::1]", "::1")


class _CannotMoveError(HaError):
    """The client has to stay in its container. The message is the reason, as the end of a sentence."""


def read_client(node: Origin, *, run: Runner) -> dict[str, t.Any] | None:
    """Return the node's execution client if it runs in a container, otherwise None.

    ``stays`` is the reason why it cannot move into a unit. If that is empty, the result has all other facts.
    """
    command = flags.parse(node.process.arguments[1:]).application
    engine = flags.application_value(command, ["evm.engine-url"])
    found = _container_at(urlsplit(engine), node, run) if engine else None
    if found is None:
        return None
    engine, container = found
    facts: dict[str, t.Any] = {"name": str(container["Name"]).lstrip("/"), "stays": ""}
    try:
        return {**facts, **_read(container, node, engine, run)}
    except _CannotMoveError as exc:
        return {**facts, "stays": exc.message}


def _container_at(url: t.Any, node: Origin, run: Runner) -> tuple[str, Mapping[str, t.Any]] | None:
    """Return the engine and the container that serve the node's Engine API URL, by name or published port."""
    for engine in [node.container.engine] if node.container else ENGINES:
        containers = running_containers(run, engine) if shutil.which(engine) else ()
        own = next((entry for entry in containers if node.container and entry["Id"] == node.container.id), None)
        for entry in containers:
            if own and node.container and node.container.network_mode != "host":
                is_at = entry is not own and url.hostname in names_of(entry, networks_of(own))
            else:
                ports = [port.host_port for port in _origin.port_bindings(entry)]
                is_at = url.hostname in _LOOPBACK and (url.port or 8551) in ports
            if is_at:
                return engine, entry
    return None


def _read(container: Mapping[str, t.Any], node: Origin, engine: str, run: Runner) -> dict[str, t.Any]:
    client = _process_of(container, run)
    described = client.container
    if described is None or described.unread:
        raise _CannotMoveError(f"{engine} cannot inspect the client's container: {described and described.unread}")
    _require_restartable(described, "the client's container", run)
    helpers = [
        _read_helper(other, run)
        for other in running_containers(run, engine)
        if str(other["HostConfig"].get("NetworkMode")) == f"container:{described.id}"
    ]
    data = data_dir(client.process.arguments[1:])
    if not data or not os.path.isabs(data):
        raise _CannotMoveError("the client's command line has no --datadir with an absolute path")
    data = os.path.normpath(data)
    on_host = _origin.path_on_host(data, described.mounts)
    if on_host is None:
        raise _CannotMoveError(
            f"the client's data directory {data} is in the container's own file system instead of a volume"
        )
    volume = next(mount.source for mount in described.mounts if f"{on_host}/".startswith(f"{mount.source}/"))
    others = containers_mounting(
        on_host, volume, [described.id, node.container.id if node.container else ""], engine, run=run
    )
    if others:
        raise _CannotMoveError(f"the client's data directory is also used by {', '.join(others)}")
    network = read_network(client.process.pid, described, run=run) if described.network_mode != "host" else None
    if network:
        network["neighbour_ports"] = sorted(
            {*network["neighbour_ports"]} - {port for helper in helpers for port in helper["ports"]}
        )
    return {
        "origin": dataclasses.asdict(client),
        "variables": sorted(node_variables(client.process.pid)),
        "dependents": dependents(described, run=run),
        "known_flags": list_known_flags(client.process.pid, (REBUILD_BLOCK_FLAG, *PERSISTENCE_FLAGS)),
        "data": data,
        "data_on_host": on_host,
        "needs_libraries": bundled_libraries.loader_of(client.process.pid) != "",
        "has_own_disk": not can_leave(on_host, os.path.dirname(STATE_DIR)),
        "network": network,
        "helpers": helpers,
    }


def _require_restartable(container: Container, subject: str, run: Runner) -> None:
    """Raise _CannotMoveError if the container would be deleted before a rollback, or restarted by a unit."""
    if is_generated(container, run=run):
        return
    if container.removed_at_exit:
        raise _CannotMoveError(
            f"{subject} was started with --rm, so stopping it would delete it and make a rollback impossible"
        )
    if container.started_by_unit:
        raise _CannotMoveError(f"{container.started_by_unit} manages {subject} and would start it again after the move")


def _read_helper(container: Mapping[str, t.Any], run: Runner) -> dict[str, t.Any]:
    """Return the facts for the unit of a sidecar: a container that shares the client's network."""
    pid, name = int(container["State"]["Pid"]), str(container["Name"]).lstrip("/")
    helper = _origin.read(pid, run=run)
    if helper is None or helper.container is None or helper.container.unread:
        raise _CannotMoveError(f"container {name} shares the client's network and cannot be inspected")
    _require_restartable(helper.container, f"container {name}, which shares the client's network,", run)
    sockets = {sock.inode: sock for sock in tcp_sockets(join(PROC, str(pid)))}
    own = [
        sockets[inode]
        for owner, inode in find_socket_holders(sockets)
        if _origin.read_cgroup(owner).container_id == helper.container.id
    ]
    ports = {sock.port for sock in own if sock.state == LISTEN}
    for sock in own:
        is_inside = sock.peer_ip.is_loopback or sock.peer_ip == sock.ip
        if sock.state == ESTABLISHED and sock.port not in ports and not is_inside:
            raise _CannotMoveError(
                f"container {name} shares the client's network and has an outgoing connection to {sock.peer_ip} port "
                f"{sock.peer_port}"
            )
    mount = _mount_in_use(helper)
    if mount:
        raise _CannotMoveError(f"container {name} shares the client's network and keeps data or a socket in {mount}")
    return {
        "name": name,
        "origin": dataclasses.asdict(helper),
        "variables": sorted(node_variables(pid)),
        "dependents": dependents(helper.container, run=run),
        "ports": sorted(ports),
    }


def _mount_in_use(helper: Origin) -> str:
    """Return a mount that cannot be copied, because it has a socket or has changed since the sidecar started."""
    started = time.time() - boot_clock() + helper.process.started / os.sysconf("SC_CLK_TCK") - _CLOCK_TOLERANCE_S
    for mount in helper.container.mounts if helper.container else ():
        for path in _files_in(mount.source) if mount.writable or not os.path.isdir(mount.source) else ():
            with contextlib.suppress(OSError):  # it was removed
                status = os.lstat(path)
                if stat.S_ISSOCK(status.st_mode) or (mount.writable and status.st_mtime > started):
                    return mount.destination
    return ""


def _files_in(path: str) -> Iterator[str]:
    """Yield a file, or all files in a directory."""
    if not os.path.isdir(path):
        yield path
    for directory, _directories, names in os.walk(path):
        yield from (os.path.join(directory, name) for name in names)


def _process_of(container: Mapping[str, t.Any], run: Runner) -> Origin:
    """Return the client among the processes that listen in a container's network."""
    main_pid = int(container["State"]["Pid"])
    inodes = {sock.inode for sock in tcp_sockets(join(PROC, str(main_pid))) if sock.state == LISTEN}
    for pid, _inode in find_socket_holders(inodes):
        origin = _origin.read(pid, run=run)
        if origin and origin.container and origin.container.id == container["Id"] and kind_of(origin.program):
            return origin
    raise _CannotMoveError("the process that serves the Engine API is neither reth nor geth")
