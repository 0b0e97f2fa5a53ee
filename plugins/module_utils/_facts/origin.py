# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detect how a node was started: by a unit, in a container, in a terminal or by a process supervisor.

The process and its parents are read from proc(5), and the container from its engine. The results contain no values of
environment variables, which may be secrets. ``as_facts`` also masks the secrets on command lines.
"""

from __future__ import annotations

import dataclasses
import os
import pwd
import re
import typing as t
from collections.abc import Iterator, Mapping, Sequence

from .._node import flags
from .._system.as_user import UserRunner, run_engine_as
from .._system.errors import HaError, printable
from .._system.files import FileError, read_link
from .._system.json_text import parse_json
from .._system.process import Runner
from .._system.process import run as _run
from .._system.procfs import (
    PROC,
    credentials,
    executable,
    list_ancestors,
    list_pids,
    read_argv,
    read_entry,
    read_stat,
    read_variable,
)
from .._system.systemd import find_main_pid
from .._system.trust import name_of_user
from .._system.trusted_path import TrustedPath, is_within, join

# How a node was started.
UNIT = "unit"
CONTAINER = "container"
TERMINAL = "terminal"
MULTIPLEXER = "multiplexer"
SUPERVISOR = "supervisor"
USER_UNIT = "user-unit"
PROCESS = "process"
"""None of the above: started by a script or a job that has since exited."""

# How Docker, Podman, containerd, CRI-O and LXC name the cgroup of a container; without systemd it is the bare id.
_CONTAINER = re.compile(
    r"(?:(?P<engine>docker|libpod(?:-payload)?|cri-containerd|crio|nerdctl|lxc\.payload)[-.])?"
    r"(?P<id>[0-9a-f]{64}|(?<=lxc\.payload\.).+?)(?:\.scope)?$"
)
_ENGINES = {"libpod": "podman", "libpod-payload": "podman"}
ENGINE_CLIENTS = ("docker", "podman", "docker-compose", "podman-compose")
"""Commands that start a container, and may keep running as long as it does."""
_USER_MANAGER = re.compile(r"user@(\d+)\.service$")
_MULTIPLEXERS = {"tmux": "tmux", "screen": "screen", "zellij": "zellij"}
# By the name of the process as in /proc/PID/comm.
_SUPERVISORS = {
    "supervisord": "supervisord", "runsv": "runit", "s6-supervise": "s6", "monit": "monit", "circusd": "circus",
    "pm2": "pm2", "cron": "cron", "crond": "cron", "atd": "at", "supervise": "daemontools", "god": "god",
}  # fmt: skip
# Maximum number of parent processes to follow.
_MAX_ANCESTORS = 32
_ENGINE_TIMEOUT_S = 10.0
# Size limits for a command line and for the output of inspect. Real ones have a few KiB; a thousand published ports
# take 200 KiB.
_MAX_COMMAND_LINE_BYTES, _MAX_INSPECT_BYTES = 128 << 10, 1 << 20
# Number of arguments of each parent process to include in the facts.
_MAX_PARENT_ARGUMENTS = 8


@dataclasses.dataclass(frozen=True)
class Process:
    """``started`` is the start time in clock ticks since boot: together with ``pid`` it identifies a process."""

    pid: int
    started: int
    uid: int
    user: str
    name: str
    arguments: tuple[str, ...]
    """The whole command line, binary first."""


@dataclasses.dataclass(frozen=True)
class Mount:
    """``source`` is the path on the host, ``volume`` the name of a named volume."""

    source: str
    destination: str
    volume: str | None
    writable: bool


@dataclasses.dataclass(frozen=True)
class PublishedPort:
    container_port: int
    protocol: str
    host_address: str
    host_port: int
    changes: bool = False
    """Whether the engine assigns a new host port whenever the container starts."""


@dataclasses.dataclass(frozen=True)
class Container:
    """A container as its engine reports it. If ``unread`` has a reason, the fields after it are empty."""

    id: str
    engine: str
    """``docker``, ``podman``, or the name of an engine that is detected but not supported."""
    engine_user: str | None
    """The account whose rootless engine runs it, None for the system's engine."""
    unread: str | None = None
    name: str = ""
    image: str = ""
    main_pid: int = 0
    removed_at_exit: bool = False
    """Started with ``--rm``, so stopping it deletes it."""
    restart_policy: str = ""
    stop_signal: str = ""
    started_by_unit: str | None = None
    """A unit that runs ``docker run``, ``docker compose up`` or the like, and would start the container again."""
    compose_project: str | None = None
    compose_service: str | None = None
    compose_files: tuple[str, ...] = ()
    compose_directory: str | None = None
    compose_env_files: tuple[str, ...] = ()
    compose_dependencies: tuple[str, ...] = ()
    network_mode: str = ""
    networks: tuple[str, ...] = ()
    published_ports: tuple[PublishedPort, ...] = ()
    mounts: tuple[Mount, ...] = ()


@dataclasses.dataclass(frozen=True)
class Origin:
    """The process of a node, and how it was started."""

    process: Process
    kind: str
    """One of the constants above."""
    program: str
    """Path of the running binary as the process sees it; ``/proc/PID/exe`` opens it from the host."""
    working_directory: str
    home: str | None
    """The path as the process sees it, or None if neither ``--home`` nor ``HOME`` is set."""
    home_on_host: str | None
    """The same directory as the host sees it; None if it is in the container's own layer."""
    home_mount: Mount | None
    unit: str | None
    """The systemd unit, of the system or the user, to which the process belongs."""
    main_pid: int | None
    """The main process of the system unit that started the node: the node, or a script or supervisor above it."""
    terminal: str | None
    """The controlling terminal, as ``pts/3``."""
    manager: str | None
    """Name of the terminal multiplexer or the process supervisor."""
    ancestors: tuple[Process, ...]
    """The parents of the process, nearest first, without PID 1. A script among them may start the node again."""
    container: Container | None


def read(
    pid: int, *, run: Runner = _run, run_as: UserRunner = run_engine_as, proc: TrustedPath = PROC
) -> Origin | None:
    """Return the origin of a running node, or None if the process has exited."""
    process = _process(pid, proc)
    if process is None:
        return None
    cgroup = read_cgroup(pid, proc)
    container = None
    if cgroup.container_id:
        container = _container(cgroup, run=run, run_as=run_as)
        if container.started_by_unit is None:
            container = dataclasses.replace(container, started_by_unit=cgroup.unit or _client_unit(container, proc))
    ancestors = tuple(_ancestors(pid, proc))
    kind, manager = _kind(cgroup, ancestors)
    main_pid = find_main_pid(str(cgroup.unit), run=run) if kind == UNIT else None
    if kind == UNIT and main_pid not in (pid, *(ancestor.pid for ancestor in ancestors)):
        kind = PROCESS  # a process from cron or a login stays in their unit after they exit
    home = _home(process, proc)
    home_mount = _mount_of(home, container.mounts) if home and container else None
    return Origin(
        process=process,
        kind=kind,
        program=executable(pid, proc).reported_path,
        working_directory=read_link(f"{proc}/{pid}/cwd") or "/",
        home=home,
        home_on_host=_on_host(home, home_mount) if home and home_mount else None if container else home,
        home_mount=home_mount,
        unit=cgroup.unit,
        main_pid=main_pid,
        terminal=_terminal(pid, proc),
        manager=manager,
        ancestors=ancestors,
        container=container,
    )


def as_facts(origin: Origin) -> dict[str, t.Any]:
    """Return the origin as JSON data for a module's result: secrets masked, no control characters."""

    ancestors = tuple(
        dataclasses.replace(ancestor, arguments=ancestor.arguments[:_MAX_PARENT_ARGUMENTS])
        for ancestor in origin.ancestors
    )

    def sanitize(value: t.Any) -> t.Any:
        if isinstance(value, dict):
            return {
                key: [printable(word) for word in flags.mask_arguments(inner)]
                if key == "arguments"
                else sanitize(inner)
                for key, inner in value.items()
            }
        if isinstance(value, (list, tuple)):
            return [sanitize(inner) for inner in value]
        return printable(value) if isinstance(value, str) else value

    return t.cast("dict[str, t.Any]", sanitize(dataclasses.asdict(dataclasses.replace(origin, ancestors=ancestors))))


def describe(facts: Mapping[str, t.Any]) -> str:
    """Describe briefly how a node was started, from the result of ``as_facts``."""
    kind, unit, user, container = facts["kind"], facts["unit"], facts["process"]["user"], facts["container"]
    if kind == CONTAINER:
        text = f"in the {container['engine']} container {container['name'] or container['id'][:12]}"
        if container["compose_project"]:
            text += f" (service {container['compose_service']} of the Compose project {container['compose_project']})"
        return f"{text}, which {container['started_by_unit']} starts" if container["started_by_unit"] else text
    if kind == MULTIPLEXER:
        return f"in {facts['manager']}, where {user} started it"
    if kind == SUPERVISOR:
        return f"under {facts['manager']}"
    if kind == TERMINAL:
        return (
            f"in the terminal {facts['terminal']} of {user}" if facts["terminal"] else f"in a login session of {user}"
        )
    if kind == USER_UNIT:
        return f"in the systemd user unit {unit} of {user}"
    if kind == UNIT:
        return f"in {unit}"
    return f"as an unsupervised process of {user}" + (f", left behind by {unit}" if unit else "")


class Cgroup(t.NamedTuple):
    """The cgroup of a process. ``name`` is its container, or else its innermost unit or scope."""

    name: str
    unit: str | None
    container_id: str | None
    engine: str
    user_id: int | None
    """The account whose own systemd started the process, None for the system's."""


def read_cgroup(pid: int, proc: TrustedPath = PROC) -> Cgroup:
    """Parse ``/proc/PID/cgroup`` (v1 or v2), skipping lines without a unit or container."""
    # Not splitlines(): an account names the cgroups below its own, and may put a carriage return into a name.
    for line in read_entry(pid, "cgroup", proc, max_bytes=_MAX_COMMAND_LINE_BYTES).split("\n"):
        parts = line.split(":", 2)[-1].split("/")
        managers = [match for match in map(_USER_MANAGER.match, parts) if match]
        units = [part for part in parts if part.endswith((".service", ".scope")) and not _CONTAINER.match(part)]
        containers = [match for match in map(_CONTAINER.match, parts) if match]
        if units or containers:
            container = containers[-1] if containers else None
            engine = (container["engine"] or "docker") if container else ""
            return Cgroup(
                name=container[0] if container else units[-1],
                unit=units[-1] if units else None,
                container_id=container["id"] if container else None,
                engine=_ENGINES.get(engine, engine),
                # The outermost one: an account can create a cgroup named after another account's manager.
                user_id=int(managers[0][1]) if managers else None,
            )
    return Cgroup("no unit", None, None, "", None)


def _process(pid: int, proc: TrustedPath) -> Process | None:
    stat, owner = read_stat(pid, proc), credentials(pid, proc)
    if stat is None or owner is None:
        return None
    arguments = read_argv(pid, proc, max_bytes=_MAX_COMMAND_LINE_BYTES)
    while arguments and not arguments[-1]:  # the padding of a process that has changed its title
        arguments.pop()
    return Process(
        pid=pid,
        started=stat.started,
        uid=owner.uid,
        user=name_of_user(owner.uid),
        name=read_entry(pid, "comm", proc).strip(),
        arguments=tuple(arguments),
    )


def _ancestors(pid: int, proc: TrustedPath) -> Iterator[Process]:
    for parent in list_ancestors(pid, proc)[:_MAX_ANCESTORS]:
        process = _process(parent, proc) if parent > 1 else None
        if process is None:
            return
        yield process


def _terminal(pid: int, proc: TrustedPath) -> str | None:
    """Return the controlling terminal of a process (proc(5): ``tty_nr``)."""
    stat = read_stat(pid, proc)
    number = stat.terminal if stat else 0
    major, minor = (number >> 8) & 0xFFF, (number & 0xFF) | ((number >> 12) & 0xFFF00)
    if 136 <= major <= 143:
        return f"pts/{(major - 136) * 256 + minor}"
    return f"tty{minor}" if major == 4 else None


def _kind(cgroup: Cgroup, ancestors: Sequence[Process]) -> tuple[str, str | None]:
    """Return how a process was started, and the name of the multiplexer or supervisor."""
    if cgroup.container_id:
        return CONTAINER, None
    for ancestor in ancestors:
        # "tmux: server", "PM2 v5.3.0: God Daemon"
        name = re.split(r"[:\s]", ancestor.name.lower())[0]
        if name in _MULTIPLEXERS:
            return MULTIPLEXER, _MULTIPLEXERS[name]
        if name in _SUPERVISORS:
            return SUPERVISOR, _SUPERVISORS[name]
    if any(ancestor.name.startswith(("sshd", "login")) for ancestor in ancestors):
        return TERMINAL, None
    if cgroup.unit is None:
        return PROCESS, None
    if cgroup.unit.endswith(".scope"):
        return TERMINAL if cgroup.unit.startswith("session-") or cgroup.user_id is not None else PROCESS, None
    return (UNIT if cgroup.user_id is None else USER_UNIT), None


def _home(process: Process, proc: TrustedPath) -> str | None:
    """Return the node's home as the process sees it, from its command line or its variable HOME."""
    try:
        home = flags.parse(process.arguments[1:]).home
    except HaError:
        return None
    base = join(proc, str(process.pid))
    if home:
        return os.path.normpath(os.path.join(read_link(f"{base}/cwd") or "/", home))
    variable = read_variable(process.pid, "HOME", proc)
    if not variable:
        return None
    # The default is $HOME/.<application>, and that name is compiled in. The file name is only the best guess.
    user_home = os.path.normpath(variable)
    in_use = _dot_directories_in_use(user_home, base)
    guess = f".{os.path.basename(process.arguments[0])}" if process.arguments else None
    name = in_use.pop() if len(in_use) == 1 else guess
    return os.path.join(user_home, name) if name else None


def _dot_directories_in_use(user_home: str, base: str) -> set[str]:
    """Return the names of the dot directories in a user's home in which the process has a database open."""
    database_file = re.compile(rf"{re.escape(user_home.rstrip('/'))}/(\.[\w-][\w.-]*)/data/.+")
    try:
        targets = [read_link(f"{base}/fd/{number}") or "" for number in os.listdir(f"{base}/fd")]
    except (OSError, FileError):
        return set()
    return {match[1] for match in map(database_file.fullmatch, targets) if match}


def _mount_of(path: str, mounts: Sequence[Mount]) -> Mount | None:
    """Return the innermost mount that holds a path of the container."""
    containing = [mount for mount in mounts if is_within(path, mount.destination)]
    return max(containing, key=lambda mount: len(mount.destination), default=None)


def _on_host(path: str, mount: Mount) -> str:
    return os.path.normpath(os.path.join(mount.source, os.path.relpath(path, mount.destination)))


def path_on_host(path: str, mounts: Sequence[Mount]) -> str | None:
    """Return the host path for a path in a container, or None if it is in the container's own layer."""
    mount = _mount_of(path, mounts)
    return _on_host(path, mount) if mount else None


def engine_runner(
    engine: str, engine_user: str | None, *, run: Runner = _run, run_as: UserRunner = run_engine_as
) -> t.Callable[..., tuple[int, str, str]]:
    """Return a function that runs a container engine command, and returns its exit code, stdout and stderr.

    The client of a rootless engine runs as that engine's account.
    """

    def run_engine(*arguments: str, timeout: float = _ENGINE_TIMEOUT_S) -> tuple[int, str, str]:
        if engine_user is None:
            result = run([engine, *arguments], timeout=timeout)
            return result.rc, result.stdout, result.stderr
        entry = pwd.getpwnam(engine_user)
        runtime = f"/run/user/{entry.pw_uid}"
        variables = [f"XDG_RUNTIME_DIR={runtime}"]
        if engine == "docker":
            variables.append(f"DOCKER_HOST=unix://{runtime}/docker.sock")
        outcome = run_as(["env", *variables, engine, *arguments], engine_user, home=entry.pw_dir, timeout=timeout)
        return outcome.rc, outcome.stdout, outcome.stderr

    return run_engine


def _container(cgroup: Cgroup, *, run: Runner, run_as: UserRunner) -> Container:
    identity = str(cgroup.container_id)
    user = name_of_user(cgroup.user_id) if cgroup.user_id is not None else None
    unread = Container(identity, cgroup.engine, user)
    if cgroup.engine not in ("docker", "podman"):
        return dataclasses.replace(unread, unread=f"inspecting {cgroup.engine} containers is not supported")
    try:
        run_engine = engine_runner(cgroup.engine, user, run=run, run_as=run_as)
        code, output, errors = run_engine("inspect", "--type", "container", identity)
        if code != 0:
            return dataclasses.replace(unread, unread=printable(errors) or f"{cgroup.engine} inspect failed")
        if len(output) > _MAX_INSPECT_BYTES:
            return dataclasses.replace(
                unread, unread=f"{cgroup.engine} inspect wrote more than {_MAX_INSPECT_BYTES} bytes"
            )
        return with_inspect_output(unread, parse_json(output.encode())[0])
    except HaError as exc:
        return dataclasses.replace(unread, unread=printable(exc.message))
    except (ValueError, LookupError, TypeError, AttributeError):
        return dataclasses.replace(
            unread, unread=f"the output of {cgroup.engine} inspect is not JSON in the expected format"
        )


def _client_unit(container: Container, proc: TrustedPath) -> str | None:
    """Return the service in which an engine client, such as ``docker run``, is attached to this container."""
    for pid in list_pids(proc):
        command = read_argv(pid, proc, max_bytes=_MAX_COMMAND_LINE_BYTES) or [""]
        if os.path.basename(command[0]) in ENGINE_CLIENTS and _starts_container(
            command, read_link(f"{proc}/{pid}/cwd") or "", container
        ):
            cgroup, owner = read_cgroup(pid, proc), credentials(pid, proc)
            if not cgroup.unit or not cgroup.unit.endswith(".service") or cgroup.container_id or owner is None:
                continue
            # Any account can start a process of that name, and root masks a system unit that runs a Podman container.
            if container.engine == "podman" and not container.engine_user and (owner.uid or cgroup.user_id is not None):
                continue
            return cgroup.unit
    return None


def _starts_container(command: Sequence[str], directory: str, container: Container) -> bool:
    """Return whether the command line of an engine's client starts this container."""
    if container.compose_project and "up" in command:
        of_project = {container.compose_project, *container.compose_files}
        return directory == container.compose_directory or not of_project.isdisjoint(command)
    names = {container.name, container.id, container.id[:12], *([container.image] if "run" in command else [])}
    return not (names - {""}).isdisjoint(command)


def with_inspect_output(container: Container, reply: Mapping[str, t.Any]) -> Container:
    """Add the output of ``inspect``, except for the values of environment variables."""
    host, config, network = reply["HostConfig"], reply["Config"], reply["NetworkSettings"]
    labels = config.get("Labels") or {}
    files = str(labels.get("com.docker.compose.project.config_files") or "")
    env_files = str(labels.get("com.docker.compose.project.environment_file") or "")
    # "evnode:service_started:false,reth:service_healthy:true"
    dependencies = str(labels.get("com.docker.compose.depends_on") or "")
    return dataclasses.replace(
        container,
        name=str(reply["Name"]).lstrip("/"),
        image=str(config.get("Image") or ""),
        main_pid=int(reply["State"]["Pid"]),
        removed_at_exit=bool(host.get("AutoRemove")),
        restart_policy=_restart_policy(host.get("RestartPolicy") or {}),
        stop_signal=str(config.get("StopSignal") or "SIGTERM"),
        started_by_unit=labels.get("PODMAN_SYSTEMD_UNIT") or None,
        compose_project=labels.get("com.docker.compose.project"),
        compose_service=labels.get("com.docker.compose.service"),
        compose_files=tuple(filter(None, files.split(","))),
        compose_directory=labels.get("com.docker.compose.project.working_dir"),
        compose_env_files=tuple(filter(None, env_files.split(","))),
        compose_dependencies=tuple(entry.partition(":")[0] for entry in dependencies.split(",") if entry),
        network_mode=str(host.get("NetworkMode") or ""),
        networks=tuple(sorted(network.get("Networks") or {})),
        published_ports=tuple(port_bindings(reply)),
        mounts=tuple(
            Mount(
                source=str(mount["Source"]),
                destination=str(mount["Destination"]),
                volume=mount.get("Name") or None,
                writable=bool(mount.get("RW")),
            )
            for mount in reply.get("Mounts") or []
            if mount.get("Source")
        ),
    )


def _restart_policy(policy: Mapping[str, t.Any]) -> str:
    """Return a restart policy as ``--restart`` takes it, with the limit of ``on-failure``."""
    name, max_retries = str(policy.get("Name") or "no"), policy.get("MaximumRetryCount")
    return f"{name}:{max_retries}" if max_retries else name


def port_bindings(description: Mapping[str, t.Any]) -> Iterator[PublishedPort]:
    """Yield the published ports from the ``inspect`` output of a running container.

    ``NetworkSettings`` has the current ports. ``HostConfig`` has the requested ones, which are empty or a range if the
    engine assigns them.
    """
    requested = (description.get("HostConfig") or {}).get("PortBindings") or {}
    for name, bindings in sorted((description["NetworkSettings"].get("Ports") or {}).items()):
        number, _slash, protocol = name.partition("/")
        fixed_ports = {str(binding.get("HostPort")) for binding in requested.get(name) or []}
        for binding in bindings or []:
            yield PublishedPort(
                int(number),
                protocol,
                str(binding["HostIp"] or "0.0.0.0"),
                int(binding["HostPort"]),
                changes=str(binding["HostPort"]) not in fixed_ports,
            )
