# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find stray nodes that run outside the unit: started by hand, by cron, in a container or by another unit.

No file on a host can prevent root from starting the node's binary with another home and the chain's key. Such processes
cannot be prevented, so they are reported.
"""

from __future__ import annotations

import contextlib
import os
import re
import stat
import typing as t
from collections.abc import Mapping, Sequence

from .._member import mode
from .._node import flags
from .._records.node import find_settings
from .._system import procfs
from .._system.as_account import NOBODY, Account, read_inside
from .._system.errors import HaError, printable
from .._system.files import FileError, read_link
from .._system.json_text import parse_json
from .._system.paths import CONFIG_DIR, SANDBOX_BINARY
from .._system.process import Runner
from .._system.procfs import PROC
from .._system.service_account import with_groups
from .._system.systemd import show
from .._system.trust import user_name
from .._system.trusted_path import TrustedPath, join
from .._types.strays import Origin, Stray
from .origin import Cgroup, as_facts, read, read_cgroup

# Another process's evnode.yaml stays on its host. If this finds nothing, that process counts as a producer.
_AGGREGATOR = re.compile(r"^\s*aggregator:\s*[\"']?(true|false)\b", re.MULTILINE)
_MAX_STRAYS = 20
# Limits the queries to a container engine, each of which may take ten seconds.
_MAX_ORIGINS = 3


class _Unit(t.NamedTuple):
    """The unit whose own processes are not strays: its names, main process, binary and account."""

    names: tuple[str, ...]
    main_pid: int
    program: tuple[int, int] | None
    account: Account


def find(
    unit: str,
    *,
    run: Runner,
    proc: TrustedPath = PROC,
    signer_is_file: bool | None = None,
    reader: Account | None = None,
) -> list[Stray]:
    """Return the node processes on this host, including those in containers, except the unit's own.

    Any account can start any number of processes that look like a node, so those that may sign come first, and only the
    first few are examined. If the signer is not a file, any account on the host may be able to use it. ``reader`` is
    the account that reads the signer, by default the unit's.
    """
    if signer_is_file is None:
        signer_is_file = not find_settings(unit, mode=mode.detect(CONFIG_DIR, unit, exists=True)).signs_by_kms
    own_unit = _read_unit(unit if unit.endswith(".service") else f"{unit}.service", run)
    reader = reader or own_unit.account
    candidates = []
    for pid in procfs.list_pids(proc):
        argv = procfs.read_argv(pid, proc)
        if pid == own_unit.main_pid or not _is_node(argv, f"{proc}/{pid}/exe", own_unit.program):
            continue
        cgroup = read_cgroup(pid, proc)
        if cgroup.container_id or cgroup.user_id is not None or cgroup.name not in own_unit.names:
            owner = Account(*(procfs.credentials(pid, proc) or NOBODY))
            can_read = owner.uid in (0, reader.uid) or reader.gid in (owner.gid, *owner.groups)
            may_sign = can_read or not signer_is_file
            candidates.append((not may_sign, pid, argv, cgroup, owner))
    nodes = [
        _describe(pid, argv, cgroup, proc, owner, reader, may_sign=not cannot_sign, run=run)
        for cannot_sign, pid, argv, cgroup, owner in sorted(candidates)[:_MAX_STRAYS]
    ]
    for node in [node for node in nodes if node["aggregator"] is not False][:_MAX_ORIGINS]:
        node["origin"] = _read_origin(node["pid"], run, proc)
    return nodes


def _read_origin(pid: int, run: Runner, proc: TrustedPath) -> Origin | None:
    origin = read(pid, run=run, proc=proc)
    return t.cast("Origin", as_facts(origin)) if origin else None


def published_addresses(node: Mapping[str, t.Any]) -> list[str]:
    """Return the host addresses at which the ports of a node's container are published."""
    container = node["origin"]["container"] or {}
    return [
        f"127.0.0.1:{port['host_port']}"
        for port in container.get("published_ports") or []
        if port["protocol"] == "tcp" and port["host_address"] in ("0.0.0.0", "127.0.0.1")
    ]


def has_own_network(node: Mapping[str, t.Any]) -> bool:
    """Return whether a node's container is known not to use the host's network."""
    return (node["origin"]["container"] or {}).get("network_mode", "") not in ("", "host")


def _read_unit(service: str, run: Runner) -> _Unit:
    try:
        properties = show(service, ["Id", "MainPID", "ExecStart", "User", "Group", "SupplementaryGroups"], run=run)
    except HaError:
        properties = {}  # a node is still recognized by its flags
    path = re.search(r"path=([^ ;]+)", properties.get("ExecStart", ""))
    return _Unit(
        # The unit may be named by an alias, but its processes are listed under its real name.
        names=(service, properties.get("Id") or service),
        main_pid=int(properties.get("MainPID") or 0),
        program=_inode(path[1]) if path else None,
        account=with_groups(properties.get("User"), properties.get("Group"), properties, may_be_missing=True),
    )


def _is_node(argv: Sequence[str], exe: str, binary: tuple[int, int] | None) -> bool:
    if argv and argv[0] == SANDBOX_BINARY:
        return False  # the node of a binary test, which has neither the chain's key nor a network
    try:
        command_line = flags.parse(argv[1:])
        # If an application flag with a value precedes the subcommand, that value is parsed as the subcommand.
        if {command_line.subcommand, *command_line.positional}.isdisjoint(flags.SUBCOMMANDS):
            return False
    except HaError:
        return False  # a node exits immediately with such a command line
    try:
        # Any account can run sudo with any arguments, as a root process. Its child process is examined instead.
        if os.stat(exe).st_mode & stat.S_ISUID:
            return False
    except OSError:
        pass  # the process has exited, or its binary was removed
    is_unit_binary = binary is not None and _inode(exe) == binary
    return is_unit_binary or any(word.startswith("--") and flags.node_flag_key(word[2:]) is not None for word in argv)


def _inode(path: str) -> tuple[int, int] | None:
    try:
        status = os.stat(path)
    except OSError:
        return None
    return status.st_dev, status.st_ino


def _runs_as(pid: int, cgroup: Cgroup, run: Runner) -> str:
    """Return how a process is supervised. The system's systemd does not know the units of ``systemd --user``."""
    if cgroup.container_id:
        return "container"
    is_service = cgroup.name.endswith(".service") and cgroup.user_id is None
    try:
        main = show(cgroup.name, ["MainPID"], run=run).get("MainPID") if is_service else None
    except HaError:
        main = None
    return "unit" if main == str(pid) else "process"


def _describe(
    pid: int,
    argv: Sequence[str],
    cgroup: Cgroup,
    proc: TrustedPath,
    owner: Account,
    unit_account: Account,
    *,
    may_sign: bool,
    run: Runner,
) -> Stray:
    command_line = flags.parse(argv[1:])
    home = command_line.home
    base = join(proc, str(pid))
    # Resolve the path as the process does: in its container, and relative to its working directory.
    config = os.path.join(_working_directory(base), home or ".", "config")
    readers = [(owner, f"{base}/root")]
    if owner.uid == 0 and not cgroup.container_id:
        # Root reads without its capabilities here, which does not suffice for a home owned by the unit's account.
        readers.append((unit_account, "/"))

    def text(name: str) -> str:
        for account, root in readers:
            # The process may have exited, or may not be allowed to read its own file.
            with contextlib.suppress(FileError, OSError):
                if content := read_inside(account, root, f"{config}/{name}"):
                    return content.decode("utf-8", "replace")
        return ""

    return Stray(
        pid=pid,
        program=printable(procfs.executable(pid, proc).reported_path or argv[0]),
        # A unit of systemd --user may have the same name as a system unit.
        started_by=printable(cgroup.name if cgroup.user_id is None else f"{cgroup.name} of systemd --user"),
        home=printable(home) if home else home,
        chain_id=_parse_chain_id(text("genesis.json")),
        aggregator=_is_aggregator(command_line.flags.get("node.aggregator"), lambda: text("evnode.yaml")),
        runs_as=_runs_as(pid, cgroup, run),
        user=user_name(owner.uid),
        may_sign=may_sign,
        origin=None,
    )


def _working_directory(base: str) -> str:
    """Return the working directory of a process, relative to its own root directory."""
    directory, root = (read_link(f"{base}/{name}") or "/" for name in ("cwd", "root"))
    return os.path.join("/", os.path.relpath(directory, root)) if f"{directory}/".startswith(f"{root}/") else directory


def _is_aggregator(flag: str | None, file: t.Callable[[], str]) -> bool | None:
    """Return whether the node produces blocks. The flag overrides the configuration file."""
    if flag is not None:
        return flag.lower() in ("true", "t", "1")
    match = _AGGREGATOR.search(file())
    return match[1] == "true" if match else None


def _parse_chain_id(text: str) -> str | None:
    try:
        genesis = parse_json(text.encode())
    except ValueError:
        return None
    value = genesis.get("chain_id") if isinstance(genesis, dict) else None
    return printable(value) if isinstance(value, str) else None
