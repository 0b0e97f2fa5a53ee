# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stop the process that ran before the adoption, keep it stopped, and restart it for a rollback.

A process with data gets SIGTERM and never SIGKILL, which could lose unwritten data. Its parents in a container are
suspended first, because a script or supervisor could restart it immediately.
"""

from __future__ import annotations

import contextlib
import dataclasses
import os
import signal
import typing as t
from collections.abc import Iterator, Sequence

from .._facts.origin import read_cgroup
from .._handover.node import holders
from .._node.rpc import NodeClient
from .._system import systemd
from .._system.as_account import NOBODY, Account, as_account, named
from .._system.json_text import parse_json
from .._system.process import Result, Runner
from .._system.procfs import executable, list_ancestors, list_pids, listening_sockets, read_stat
from .._system.trusted_path import is_within
from .._system.wait import SYSTEM_CLOCK, Clock, wait_until
from .record import AdoptError, OldProcess, ProcessId

STOP_TIMEOUT_S = 45
"""Shutdown timeout of a node. ev-node itself gives up after 13 s."""
_POLL_INTERVAL_S = 0.01
# For commands of the container engine, which may itself be starting.
_ENGINE_TIMEOUT_S = 60
# Docker closes a container's ports within a few tenths of a second after it exits.
_PORT_CLOSE_TIMEOUT_S = 5


def is_running(process: ProcessId) -> bool:
    """Return whether a process is still running. A zombie is not."""
    stat = read_stat(process.pid)
    return stat is not None and stat.state not in ("Z", "X") and stat.started == process.started


def with_current_pids(old: OldProcess) -> OldProcess:
    """Return the old process with its current PIDs, because its container may have been restarted."""
    if not old.container or is_running(old.node):
        return old
    for pid in list_pids():
        name = os.path.basename(executable(pid).reported_path)
        if name == os.path.basename(old.program) and read_cgroup(pid).container_id == old.container:
            return dataclasses.replace(old, node=_process_id(pid), wrappers=tuple(_wrappers(pid, old)))
    return old


def _wrappers(pid: int, old: OldProcess) -> Iterator[ProcessId]:
    """Yield the parents of a process in its container, nearest first."""
    for parent in list_ancestors(pid):
        if read_cgroup(parent).container_id != old.container:
            return
        yield _process_id(parent)


def _process_id(pid: int) -> ProcessId:
    stat = read_stat(pid)
    return ProcessId(pid, stat.started if stat else 0)


def disable_restart(old: OldProcess, *, run: Runner) -> None:
    """Keep the container engine from starting the container by itself, now and at boot.

    Podman before 5.1 cannot change a restart policy: see ``refuse_start_at_boot``.
    """
    if old.started_by:
        _systemctl("mask", old.started_by, run)
    elif _must_clear_policy(old, run):
        _run_engine(old, ["update", "--restart=no", old.container], run)


def _must_clear_policy(old: OldProcess, run: Runner) -> bool:
    """Return whether the restart policy could start a stopped container, and the engine can change it."""
    if not old.container or old.started_by:
        return False
    if old.engine == "docker":
        return old.restart_policy not in ("", "no")
    return old.restart_policy in ("always", "unless-stopped") and _podman_can_update_policy(run)


def _podman_can_update_policy(run: Runner) -> bool:
    return "--restart" in run(["podman", "update", "--help"], timeout=_ENGINE_TIMEOUT_S).stdout


def refuse_start_at_boot(old: OldProcess, *, run: Runner) -> None:
    """Raise AdoptError if ``disable_restart`` cannot keep a container from starting at boot."""
    starts_at_boot = old.engine == "podman" and old.restart_policy == "always" and not old.started_by
    if starts_at_boot and not _podman_can_update_policy(run):
        raise AdoptError(
            f"podman-restart.service would start {old.name} at the next boot, where it would compete with the new "
            "unit for data and ports. It has --restart=always, and Podman before 5.1 cannot change that. Recreate the "
            "container with --restart=unless-stopped, or upgrade Podman, and run again"
        )


def _systemctl(verb: str, unit: str, run: Runner) -> None:
    result = run(["systemctl", verb, "--quiet", "--", unit])
    if result.rc != 0:
        raise AdoptError(f"systemctl {verb} {unit} failed: {result.stderr.strip() or f'exit code {result.rc}'}")


def stop(old: OldProcess, *, timeout: float = STOP_TIMEOUT_S, run: Runner, clock: Clock = SYSTEM_CLOCK) -> None:
    """Stop the process, and then its container. Raises AdoptError if it has not exited after ``timeout`` seconds."""
    if old.engine == "podman" and old.container and not old.started_by and not old.wrappers:
        # Otherwise Podman would restart it immediately.
        _run_engine(old, ["stop", f"--time={timeout:.0f}", old.container], run, timeout + _ENGINE_TIMEOUT_S)
        return
    _send_signal(old.wrappers, signal.SIGSTOP)
    _send_signal([old.node], signal.SIGTERM)
    _wait_for_exit(old.node, old, timeout, clock)
    if old.engine == "podman" and old.container and not old.started_by:
        _run_engine(old, ["stop", "--time=0", old.container], run)
    # The node has exited. Its parents hold no chain data, and the outermost one is the container's main process.
    for wrapper in reversed(old.wrappers):
        _send_signal([wrapper], signal.SIGKILL)
        _wait_for_exit(wrapper, old, timeout, clock)


def kill(old: OldProcess, *, run: Runner, clock: Clock = SYSTEM_CLOCK) -> None:
    """Kill a stateless process. As PID 1 of a container, it may ignore SIGTERM."""
    if old.engine == "podman" and old.container and not old.started_by:
        _run_engine(old, ["stop", "--time=0", old.container], run)
        return
    _send_signal([old.node], signal.SIGKILL)
    _wait_for_exit(old.node, old, STOP_TIMEOUT_S, clock)


def _wait_for_exit(process: ProcessId, old: OldProcess, timeout: float, clock: Clock) -> None:
    if not wait_until(
        lambda: not is_running(process), bool, timeout=timeout, interval=_POLL_INTERVAL_S, clock=clock
    ).ok:
        raise AdoptError(f"{old.name} did not stop within {timeout:g} s: process {process.pid} is still running")


def await_ports(old: OldProcess, *, clock: Clock = SYSTEM_CLOCK) -> None:
    """Wait until the engine has closed the ports of the container, at which the unit's node will listen."""
    ports = {*old.ports}
    wait_until(
        lambda: ports & listening_sockets().keys(),
        lambda open_ports: not open_ports,
        timeout=_PORT_CLOSE_TIMEOUT_S,
        interval=_POLL_INTERVAL_S,
        clock=clock,
    )


@contextlib.contextmanager
def client(old: OldProcess, *, run: Runner) -> Iterator[NodeClient]:
    """Yield a client for the old node, in its network."""
    with network(old, run=run):
        yield NodeClient(old.rpc_address)


@contextlib.contextmanager
def network(old: OldProcess, *, run: Runner) -> Iterator[None]:
    """Enter the container's network namespace in this thread, if there is a container."""
    if not old.container:
        yield
        return
    reply = _run_engine(old, ["inspect", "--type=container", "--format={{.State.Pid}}", old.container_now], run)
    pid = int(reply.stdout.strip() or 0)
    if not pid:
        raise AdoptError(f"{old.name} is no longer running")
    with systemd.network_of(pid):
        yield


def restartable(old: OldProcess, home: str, *, run: Runner, moved_to: str = "", owner: Account = NOBODY) -> OldProcess:
    """Return the process or container to start in a rollback. Raises AdoptError if there is none.

    ``docker compose up`` may have replaced the container with a new one of the same name. ``home`` is the host path of
    the node's home, which that container must mount. ``moved_to`` is its current path, if it was moved.

    A root process would follow any link that another account has added to its home. Outside a container, it is
    therefore restarted as ``owner``, the account that last had the home. After a failed move, that is root.
    """
    if not old.container:
        if old.uid == 0:
            old = dataclasses.replace(old, uid=owner.uid, gid=owner.gid, groups=owner.groups)
        _refuse_unreachable(old, home, moved_to)
        return old
    if old.started_by:
        return old  # the unit creates a new container
    for container in _containers(old, run):
        sources = [str(mount.get("Source")) for mount in container["Mounts"]]
        if any(f"{home}/".startswith(f"{source}/") for source in sources):
            return dataclasses.replace(old, container=str(container["Id"]))
    raise AdoptError(
        f"Cannot find {old.name} with {home} mounted. Recreate it without starting it, for example with docker "
        "compose --profile moved up --no-start (plus the project's --file options), and repeat the undo. If that "
        f"fails at {home}, first replace the link there with an empty directory. Do not start the container: it would "
        "begin a new chain"
    )


def restartable_sidecar(old: OldProcess, client: OldProcess, *, run: Runner) -> OldProcess:
    """Like ``restartable``, for a sidecar in the client's network.

    Compose 1 creates a sidecar in another network if the client is not running.
    """
    if old.started_by:
        return old
    for container in _containers(old, run):
        if container["HostConfig"].get("NetworkMode") == f"container:{client.container}":
            return dataclasses.replace(old, container=str(container["Id"]))
    raise AdoptError(
        f"Cannot find {old.name} in the network of {client.name}. Recreate both without starting them, with docker "
        "compose --profile moved up --no-start --force-recreate (plus the project's --file options), and repeat the "
        "undo"
    )


def _containers(old: OldProcess, run: Runner) -> Iterator[dict[str, t.Any]]:
    """Yield the ``inspect`` output for the container's name and for its ID."""
    for identity in (old.container_name, old.container):
        result = run([old.engine, "inspect", "--type=container", identity], timeout=_ENGINE_TIMEOUT_S)
        yield from parse_json(result.stdout.encode()) if result.rc == 0 else ()


def _refuse_unreachable(old: OldProcess, home: str, moved_to: str) -> None:
    """Raise AdoptError unless the old account can access its home, binary and working directory."""
    account, needed = Account(old.uid, old.gid, old.groups), (os.path.dirname(home), old.program, old.directory)
    inside = [path for path in needed if is_within(path, home)]
    outside = [path for path in needed if path not in inside]
    # The old account cannot enter the home while it is at the unit's path.
    missing = [path for path in inside if not os.access((moved_to or home) + path[len(home) :], os.X_OK)]
    missing += as_account(account, lambda: [path for path in outside if not os.access(path, os.X_OK)])
    if missing:
        raise AdoptError(
            f"The old process would fail to restart, because {named(account)} cannot access {missing[0]}. Grant "
            "access with chmod, or start the node with other paths"
        )


def release(old: OldProcess, *, run: Runner) -> None:
    """Allow the old process to be started again, and resume its suspended parents."""
    _send_signal(old.wrappers, signal.SIGCONT)
    if old.started_by:
        _systemctl("unmask", old.started_by, run)


def restore_restart_policy(old: OldProcess, *, run: Runner) -> None:
    """Restore the restart policy that ``disable_restart`` cleared."""
    if old.container and not old.started_by and old.engine == "docker":
        _run_engine(old, ["update", f"--restart={old.restart_policy or 'no'}", old.container], run)
    elif _must_clear_policy(old, run):
        # The move may have failed at the update in ``disable_restart``. A second failure would block the rollback.
        query = ["inspect", "--type=container", "--format={{.HostConfig.RestartPolicy.Name}}", old.container]
        if _run_engine(old, query, run).stdout.strip() != old.restart_policy:
            _run_engine(old, ["update", f"--restart={old.restart_policy}", old.container], run)


def start(old: OldProcess, store: str, command: Sequence[str], *, unit: str, run: Runner) -> None:
    """Start the old process unless it is running. Outside a container, run ``command`` in the transient ``unit``."""
    if old.started_by:
        systemd.start(old.started_by, run=run)
    elif old.container:
        _run_engine(old, ["start", old.container], run)
    elif not holders([store]) and systemd.active_state(unit, run=run) not in ("active", "activating"):
        systemd.launch(systemd.TransientUnit(unit, command, 0, {"RuntimeMaxSec": "infinity"}), run=run)


def exec_binary(old: OldProcess) -> t.NoReturn:
    """Exec the old binary with its original account, working directory, environment and arguments."""
    os.setgroups(old.groups)
    os.setresgid(old.gid, old.gid, old.gid)
    os.setresuid(old.uid, old.uid, old.uid)
    os.chdir(old.directory)
    environment = dict(item.partition("=")[::2] for item in old.environment)
    os.execve(old.program, list(old.arguments), environment)


def _send_signal(processes: Sequence[ProcessId], number: signal.Signals) -> None:
    for process in processes:
        if is_running(process):
            with contextlib.suppress(ProcessLookupError):
                os.kill(process.pid, number)


def _run_engine(old: OldProcess, arguments: Sequence[str], run: Runner, timeout: float = _ENGINE_TIMEOUT_S) -> Result:
    result = run([old.engine, *arguments], timeout=timeout)
    if result.rc != 0:
        command = " ".join([old.engine, *arguments[:-1]])
        raise AdoptError(f"{command} failed: {result.stderr.strip() or f'exit code {result.rc}'}")
    return result
