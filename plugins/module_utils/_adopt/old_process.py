# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stop the process that made blocks before the adoption, keep it stopped, and start it again.

One that keeps data gets SIGTERM and never SIGKILL: killed, it may lose what it has not written yet. Its parents in a
container are suspended first, since a script or a supervisor there could start it again at once.
"""

from __future__ import annotations

import contextlib
import dataclasses
import os
import signal
import typing as t

from .._facts.origin import read_cgroup
from .._handover.node import holders
from .._node.rpc import NodeClient
from .._system import systemd
from .._system.as_account import NOBODY, Account, as_account, named
from .._system.json_text import parse_json
from .._system.procfs import PROC, executable, listening_sockets, stat_fields
from .._system.trusted_path import join
from .._system.wait import SYSTEM_CLOCK, wait_until
from .record import AdoptError, ProcessId

if t.TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from .._system.process import Result, Runner
    from .._system.wait import Clock
    from .record import OldProcess

STOP_S = 45
"""Seconds that a node has to end. ev-node itself gives up after 13 s."""
_POLL_S = 0.01
# For commands of the container engine, which may itself be starting.
_ENGINE_S = 60
# Docker closes the ports of a container within some tenths of a second after its end.
_PORTS_S = 5


def is_running(process: ProcessId) -> bool:
    """Tell whether a process still runs. One that has ended and was not collected by its parent does not."""
    fields = stat_fields(f"/proc/{process.pid}/stat")
    return len(fields) > 19 and fields[0] not in ("Z", "X") and int(fields[19]) == process.started


def running(old: OldProcess) -> OldProcess:
    """Return the old process as it runs now: its container may have been started again since."""
    if not old.container or is_running(old.node):
        return old
    for name in filter(str.isdigit, os.listdir("/proc")):
        program = executable(name).reported_path
        if os.path.basename(program) == os.path.basename(old.program) and (
            read_cgroup(join(PROC, name, "cgroup")).container_id == old.container
        ):
            return dataclasses.replace(old, node=_identified(int(name)), wrappers=tuple(_wrappers(int(name), old)))
    return old


def _wrappers(pid: int, old: OldProcess) -> Iterator[ProcessId]:
    """Yield the parents of a process in its container, nearest first."""
    while True:
        fields = stat_fields(f"/proc/{pid}/stat")
        pid = int(fields[1]) if len(fields) > 1 else 0
        if not pid or read_cgroup(join(PROC, str(pid), "cgroup")).container_id != old.container:
            return
        yield _identified(pid)


def _identified(pid: int) -> ProcessId:
    fields = stat_fields(f"/proc/{pid}/stat")
    return ProcessId(pid, int(fields[19]) if len(fields) > 19 else 0)


def hold(old: OldProcess, *, run: Runner) -> None:
    """Keep the container engine from starting the container by itself, now and at boot.

    Podman before 5.1 cannot change a restart policy: see ``refuse_start_at_boot``.
    """
    if old.started_by:
        _systemctl("mask", old.started_by, run)
    elif _must_clear_policy(old, run):
        _engine(old, ["update", "--restart=no", old.container], run)


def _must_clear_policy(old: OldProcess, run: Runner) -> bool:
    """Tell whether the restart policy could start a stopped container, and the engine can change it."""
    if not old.container or old.started_by:
        return False
    if old.engine == "docker":
        return old.restart_policy not in ("", "no")
    return old.restart_policy in ("always", "unless-stopped") and _podman_can_update_policy(run)


def _podman_can_update_policy(run: Runner) -> bool:
    return "--restart" in run(["podman", "update", "--help"], timeout=_ENGINE_S).stdout


def refuse_start_at_boot(old: OldProcess, *, run: Runner) -> None:
    """Raise AdoptError if ``hold`` cannot keep a container from starting at boot."""
    starts_at_boot = old.engine == "podman" and old.restart_policy == "always" and not old.started_by
    if starts_at_boot and not _podman_can_update_policy(run):
        raise AdoptError(
            f"podman-restart.service would start {old.name} at the next boot, where it would compete with the new "
            "unit for data and ports. It has --restart=always, and Podman before 5.1 cannot change that. Recreate the "
            "container with --restart=unless-stopped, or upgrade Podman, and run again"
        )


def _systemctl(verb: str, unit: str, run: Runner) -> None:
    done = run(["systemctl", verb, "--quiet", "--", unit])
    if done.rc != 0:
        raise AdoptError(f"systemctl {verb} {unit} failed: {done.stderr.strip() or f'exit code {done.rc}'}")


def stop(old: OldProcess, *, limit: float = STOP_S, run: Runner, clock: Clock = SYSTEM_CLOCK) -> None:
    """End the process, and then its container. AdoptError if it has not ended after ``limit`` seconds."""
    if old.engine == "podman" and old.container and not old.started_by and not old.wrappers:
        # Otherwise Podman would start it again at once.
        _engine(old, ["stop", f"--time={limit:.0f}", old.container], run, limit + _ENGINE_S)
        return
    _signal(old.wrappers, signal.SIGSTOP)
    _signal([old.node], signal.SIGTERM)
    _await_end(old.node, old, limit, clock)
    if old.engine == "podman" and old.container and not old.started_by:
        _engine(old, ["stop", "--time=0", old.container], run)
    # It has ended. Its parents hold no data of the chain, and the last of them is the container itself.
    for wrapper in reversed(old.wrappers):
        _signal([wrapper], signal.SIGKILL)
        _await_end(wrapper, old, limit, clock)


def end(old: OldProcess, *, run: Runner, clock: Clock = SYSTEM_CLOCK) -> None:
    """End a process that keeps no data at once: as the first one of a container it may ignore SIGTERM."""
    if old.engine == "podman" and old.container and not old.started_by:
        _engine(old, ["stop", "--time=0", old.container], run)
        return
    _signal([old.node], signal.SIGKILL)
    _await_end(old.node, old, STOP_S, clock)


def _await_end(process: ProcessId, old: OldProcess, limit: float, clock: Clock) -> None:
    if not wait_until(lambda: not is_running(process), bool, timeout=limit, interval=_POLL_S, clock=clock).ok:
        raise AdoptError(f"{old.name} did not stop within {limit:g} s: process {process.pid} is still running")


def await_ports(old: OldProcess, *, clock: Clock = SYSTEM_CLOCK) -> None:
    """Wait until the engine has closed the ports of the container, at which the unit's node will listen."""
    ports = {*old.ports}
    wait_until(
        lambda: ports & listening_sockets().keys(),
        lambda open_ports: not open_ports,
        timeout=_PORTS_S,
        interval=_POLL_S,
        clock=clock,
    )


@contextlib.contextmanager
def client(old: OldProcess, *, run: Runner) -> Iterator[NodeClient]:
    """Yield a client for the old node, in its network."""
    with network(old, run=run):
        yield NodeClient(old.rpc_address)


@contextlib.contextmanager
def network(old: OldProcess, *, run: Runner) -> Iterator[None]:
    """Have this thread in the network of the container, if there is one."""
    if not old.container:
        yield
        return
    reply = _engine(old, ["inspect", "--type=container", "--format={{.State.Pid}}", old.container_now], run)
    pid = int(reply.stdout.strip() or 0)
    if not pid:
        raise AdoptError(f"{old.name} is no longer running")
    with systemd.network_of(pid):
        yield


def restartable(old: OldProcess, home: str, *, run: Runner, away: str = "", heir: Account = NOBODY) -> OldProcess:
    """Return what can be started again in place of the old process. AdoptError if there is nothing.

    ``docker compose up`` may have replaced the container by a new one of the same name. ``home`` is the path of the
    node's home on the host, which has to be mounted in it, and ``away`` where the home is now, if it was moved.

    A process of root would follow any link that another account has put into its home. So one of the host itself
    continues as ``heir``, the account that had the home; after a failed move, that is root.
    """
    if not old.container:
        if old.uid == 0:
            old = dataclasses.replace(old, uid=heir.uid, gid=heir.gid, groups=heir.groups)
        _refuse_unreachable(old, home, away)
        return old
    if old.started_by:
        return old  # the unit makes a new container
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


def restartable_beside(old: OldProcess, client: OldProcess, *, run: Runner) -> OldProcess:
    """Return what can be started again of a program in the client's network, as ``restartable``.

    Compose 1 creates it in another network while the client does not run.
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
    """Yield what the engine says of the container, by its name and by its id."""
    for identity in (old.container_name, old.container):
        done = run([old.engine, "inspect", "--type=container", identity], timeout=_ENGINE_S)
        yield from parse_json(done.stdout.encode()) if done.rc == 0 else ()


def _refuse_unreachable(old: OldProcess, home: str, away: str) -> None:
    """Raise AdoptError unless the account of a process gets at its home, its program and its directory."""
    account, needed = Account(old.uid, old.gid, old.groups), (os.path.dirname(home), old.program, old.directory)
    inside = [path for path in needed if f"{path}/".startswith(f"{home}/")]
    outside = [path for path in needed if path not in inside]
    # While the home is away its account cannot enter it.
    missing = [path for path in inside if not os.access((away or home) + path[len(home) :], os.X_OK)]
    missing += as_account(account, lambda: [path for path in outside if not os.access(path, os.X_OK)])
    if missing:
        raise AdoptError(
            f"The old process would fail to restart, because {named(account)} cannot access {missing[0]}. Grant "
            "access with chmod, or start the node with other paths"
        )


def release(old: OldProcess, *, run: Runner) -> None:
    """Let the old process be started, and suspended parents go on."""
    _signal(old.wrappers, signal.SIGCONT)
    if old.started_by:
        _systemctl("unmask", old.started_by, run)


def restart_again(old: OldProcess, *, run: Runner) -> None:
    """Let the container engine start the container by itself, as before ``hold``."""
    if old.container and not old.started_by and old.engine == "docker":
        _engine(old, ["update", f"--restart={old.restart_policy or 'no'}", old.container], run)
    elif _must_clear_policy(old, run):
        # The move may have failed at the update in ``hold``. Another one would keep the rollback from finishing.
        query = ["inspect", "--type=container", "--format={{.HostConfig.RestartPolicy.Name}}", old.container]
        if _engine(old, query, run).stdout.strip() != old.restart_policy:
            _engine(old, ["update", f"--restart={old.restart_policy}", old.container], run)


def start(old: OldProcess, store: str, command: Sequence[str], *, unit: str, run: Runner) -> None:
    """Start the old process where it has ended. ``command`` does that for one of the host itself, in ``unit``."""
    if old.started_by:
        systemd.start(old.started_by, run=run)
    elif old.container:
        _engine(old, ["start", old.container], run)
    elif not holders([store]) and systemd.active_state(unit, run=run) not in ("active", "activating"):
        systemd.launch(systemd.Transient(unit, command, 0, {"RuntimeMaxSec": "infinity"}), run=run)


def become(old: OldProcess) -> t.NoReturn:
    """Replace this process by the old one, with its account, directory, environment and arguments."""
    os.setgroups(old.groups)
    os.setresgid(old.gid, old.gid, old.gid)
    os.setresuid(old.uid, old.uid, old.uid)
    os.chdir(old.directory)
    environment = dict(item.partition("=")[::2] for item in old.environment)
    os.execve(old.program, list(old.arguments), environment)


def _signal(processes: Sequence[ProcessId], number: signal.Signals) -> None:
    for process in processes:
        if is_running(process):
            with contextlib.suppress(ProcessLookupError):
                os.kill(process.pid, number)


def _engine(old: OldProcess, arguments: Sequence[str], run: Runner, limit: float = _ENGINE_S) -> Result:
    done = run([old.engine, *arguments], timeout=limit)
    if done.rc != 0:
        command = " ".join([old.engine, *arguments[:-1]])
        raise AdoptError(f"{command} failed: {done.stderr.strip() or f'exit code {done.rc}'}")
    return done
