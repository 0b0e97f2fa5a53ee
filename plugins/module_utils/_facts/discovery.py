# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Gather the facts of a sequencer on its own host: unit, process and files. Nothing is evaluated or changed here.

The configuration comes from the unit, its drop-ins and its environment files. The arguments of the running process are
only compared with it, because the service account can restart its binary with any arguments. Environment files and an
evnode.yaml that the account can write are flagged (see ``trust``): their settings are used, but paths in them must be
below the node's home.
"""

from __future__ import annotations

import base64
import glob
import os
import re
import typing as t
from collections.abc import Mapping, Sequence

from .._member import crash_loop, start_check
from .._member import mode as _mode
from .._member.store import is_store_directory
from .._node import flags as _node_flags
from .._node import version
from .._records.node import RAFT_STATE
from .._system import trust, unit_file
from .._system.as_account import (
    is_system_dir,
)
from .._system.as_user import UserRunner, run_as
from .._system.errors import HaError
from .._system.files import read_bytes, read_link, read_text
from .._system.paths import (
    DA_START,
    DELAY_COMMAND_NAME,
    DROP_IN,
    FIRST_DROP_IN,
    RECEIPT,
    STATE_DIR,
    UNITS,
    is_managed_unit,
    variables_path,
)
from .._system.process import Runner
from .._system.process import run as _run
from .._system.procfs import (
    EXACT,
    PROC,
    credentials,
    executable,
    listening_sockets_of,
    read_argv,
    read_stat,
    read_variable,
)
from .._system.systemd import all_properties, has_changed_on_disk
from .._system.trusted_path import TrustedPath, from_unit, join
from .._types.mode import Mode
from .._types.readings import (
    ProbeResult,
    ProcessFacts,
    Raw,
    UnitProperties,
    UnitSettings,
    Wrapper,
)
from . import default_home, wrapper
from .last_cluster import read_last_cluster
from .node_answer import query_node
from .node_files import check_access, read_file_facts, read_setting_types, read_signer, read_yaml
from .unit_command import (
    find_exposed_root_commands,
    list_root_commands,
    read_account,
    read_command,
    rights_of,
    which,
    working_directory_of,
)

_AFTER = re.compile(r"^After=(.*)$", re.MULTILINE)
_UNCONFINED_TYPES = ("unconfined_service_t", "unconfined_t", "initrc_t")


# The systemd properties that the profile uses.
_PROPERTIES = (
    "LoadState", "ActiveState", "UnitFileState", "LimitNOFILE", "TimeoutStopUSec", "NeedDaemonReload",
    "StandardOutput", "StandardError", "RootDirectory",
)  # fmt: skip


class Host(t.NamedTuple):
    """Command runners and directories of the host, which tests replace."""

    run: Runner = _run
    run_as: UserRunner = run_as
    proc: TrustedPath = PROC
    etc_systemd: TrustedPath = UNITS


class _Start(t.NamedTuple):
    """How a node starts. ``argv_by_root``: see ``read_command``. ``wrapped``: the node, if a script starts it."""

    argv: list[str]
    argv_by_root: list[str]
    working_directory: str
    yaml_source: str | None
    node_pid: int | None
    wrapped: wrapper.Node | None


class _RaftConfig(t.NamedTuple):
    yaml: str | None = None
    state: dict[str, t.Any] | None = None
    restart_reason: str = ""


def read(unit: str, config_dir: TrustedPath, overrides: Mapping[str, str], *, host: Host | None = None) -> Raw:
    """Return everything that can be read without the node's settings (see ``probe`` for the rest)."""
    host = host or Host()
    service = f"{unit}.service"
    properties = all_properties(service, run=host.run)
    properties["NeedDaemonReload"] = has_changed_on_disk(properties, run=host.run)
    fragment, *drop_ins = map(from_unit, [properties["FragmentPath"], *properties["DropInPaths"]])
    unit_text = "\n".join(read_text(path) for path in [fragment, *drop_ins] if path)
    managed_unit, provisioned = _read_ownership(service, fragment, host)
    account = read_account(properties, overrides)

    mode = _mode.detect(config_dir, unit, exists=properties["LoadState"] != "not-found")
    command = read_command(properties, account)
    saved_dir = None
    if mode == Mode.LOST or (managed_unit and mode in _mode.MODES):
        saved_dir = _original_directory(config_dir, unit, mode)
    start = _read_start(properties, account, command, saved_dir, host, is_managed=managed_unit)
    argv, node = start.argv, start.wrapped
    binary = overrides.get("binary") or (which(argv[0]) if argv else "")
    arguments = argv[1:]
    process = _read_process(start.node_pid or properties["MainPID"], host)
    home, exposed_home = _configured_home(start, account, overrides)
    if not home and not exposed_home and managed_unit:
        # The original command line has no --home. Keep the home that the cluster was created with.
        home = default_home.from_member_arguments(config_dir, unit) or ""
    home_error = None
    if _has_foreign_home(start, properties, command, host):
        # Even with an override: in mode single, the unit starts this command line without the script.
        home, home_error = "", "the node has a HOME variable that its unit does not set"
    elif not home and not exposed_home:
        chosen_by_root = not node or node.binary is not None or "binary" in overrides
        home, home_error = _find_default_home(
            binary if _starts_node(start) else "", chosen_by_root, command, read_account(properties), process, host
        )
    yaml_path = os.path.join(home, "config", "evnode.yaml") if home else ""
    raft = _read_raft_config(config_dir, unit, host) if mode == Mode.RAFT else _RaftConfig()
    return {
        "unit": unit,
        "properties": t.cast(UnitProperties, {name: properties[name] for name in _PROPERTIES if name in properties}),
        "unit_settings": _read_unit_settings(unit, config_dir, properties, account, command, start, unit_text),
        "wrapper": _describe_wrapper(node, command["argv"], properties, unit_text) if node else None,
        "runs_node": start.node_pid is not None,
        "working_directory": start.working_directory,
        "account": account,
        "process": process,
        "mode": mode,
        "managed": managed_unit,
        "provisioned": provisioned,
        "binary": binary,
        "arguments": arguments,
        "arguments_by_root": start.argv_by_root[1:],
        "home": home,
        "home_error": home_error,
        "member_links": _member_links(home, config_dir) if home and mode == Mode.UNMANAGED and not managed_unit else [],
        "exposed_home": exposed_home,
        "files": read_file_facts(
            binary, home, join(host.proc, str(process["pid"]), "exe") if process else None, rights_of(account)
        ),
        "yaml": read_yaml(start.yaml_source or yaml_path, yaml_path, account),
        "raft_yaml": raft.yaml,
        "raft_state": raft.state,
        "can_follow": not _mode.missing_files(config_dir, unit, "follower"),
        "restart": raft.restart_reason,
        # A cluster without this file was created before clusters had numbers, and counts as number 1.
        "cluster": _mode.cluster_number(unit) or int(mode == Mode.RAFT),
        # A host that replaced a lost one has never taken part in a handover.
        "handed_over": os.path.exists(join(STATE_DIR, unit, RECEIPT)),
        "standing": read_last_cluster(unit, mode, config_dir),
    }


def _read_ownership(service: str, fragment: TrustedPath, host: Host) -> tuple[bool, bool]:
    """Return whether the collection manages a unit, and whether it has also created it."""
    # Check for the file itself: systemd may not have been reloaded since it was written or removed.
    managed_drop_in = join(host.etc_systemd, f"{service}.d", DROP_IN)
    # On a joiner, another tool may have replaced the unit, but not the drop-in that duplicates it.
    repeats_unit = os.path.exists(os.path.join(os.path.dirname(managed_drop_in), FIRST_DROP_IN))
    provisioned = repeats_unit or (fragment != "" and is_managed_unit(fragment))
    return os.path.exists(managed_drop_in) or provisioned, provisioned


def _has_foreign_home(start: _Start, properties: Mapping[str, t.Any], command: Mapping[str, t.Any], host: Host) -> bool:
    """Return whether the node's home depends on a HOME variable that its script has changed."""
    if _node_flags.parse(start.argv[1:]).home or not start.wrapped:
        return False
    return (read_variable(start.wrapped.pid, "HOME", host.proc) or "") != _unit_home(properties, command)


def _starts_node(start: _Start) -> bool:
    line = _node_flags.parse(start.argv[1:])
    return line.subcommand in _node_flags.SUBCOMMANDS and bool(start.node_pid or line.flags)


def _read_raft_config(config_dir: TrustedPath, unit: str, host: Host) -> _RaftConfig:
    state = RAFT_STATE.find(join(config_dir, unit))
    return _RaftConfig(
        _read_raft_yaml(config_dir, unit),
        state._asdict() if state else None,
        _restart_reason(config_dir, unit, host.run),
    )


def _read_start(
    properties: Mapping[str, t.Any],
    account: Mapping[str, t.Any],
    command: Mapping[str, t.Any],
    directory: TrustedPath | None,
    host: Host,
    *,
    is_managed: bool,
) -> _Start:
    """Return how the node starts. ``directory`` has the files that the collection has saved for it, if any."""
    argv, by_root = list(command["argv"]), list(command["argv_by_root"])
    yaml_source: str | None = None
    if directory:
        saved = read_bytes(join(directory, "args.env"))
        if saved is not None:
            argv = [argv[0] if argv else "", *unit_file.read_arguments_file(saved.decode("utf-8", "replace"))]
            by_root = argv
            yaml_source = os.path.join(directory, "evnode.yaml")
    working_directory = working_directory_of(properties, account)
    node_pid = wrapper.node_process(properties["MainPID"], host.proc) if properties["MainPID"] else None
    node = None
    main_pid = properties["MainPID"]
    if argv and node_pid and not is_managed and not _starts_node_directly(argv, node_pid, main_pid, account, host.proc):
        node = wrapper.read(
            node_pid,
            properties["MainPID"],
            by_root,
            command["environment"],
            command["environment_by_root"],
            rights_of(account),
            proc=host.proc,
        )
        # A path that only the process reports is refused, unless the inventory confirms it.
        node_binary = node.binary or executable(node_pid, host.proc).reported_path
        argv, by_root = [node_binary, *node.arguments], [node_binary, *node.arguments_by_root]
        working_directory = node.working_directory
    return _Start(argv, by_root, working_directory, yaml_source, node_pid, node)


def _configured_home(
    start: _Start, account: Mapping[str, t.Any], overrides: Mapping[str, str]
) -> tuple[str, str | None]:
    """Return the home in the inventory or in ``--home``, or else the one that is refused: the account chose it."""
    home = overrides.get("home") or _home_flag(start.argv[1:], start.working_directory)
    if not home or overrides.get("home"):
        return home, None
    is_absolute = os.path.isabs(_node_flags.parse(start.argv[1:]).home or "")
    is_anchored = not start.wrapped or start.wrapped.directory_by_root or is_absolute
    is_trusted = is_anchored and home == _home_flag(start.argv_by_root[1:], start.working_directory)
    return (home, None) if is_trusted or _is_in_home(home, account["home"]) else ("", home)


def _read_unit_settings(
    unit: str,
    config_dir: TrustedPath,
    properties: Mapping[str, t.Any],
    account: Mapping[str, t.Any],
    command: Mapping[str, t.Any],
    start: _Start,
    unit_text: str,
) -> UnitSettings:
    node, unit_files = start.wrapped, [properties["FragmentPath"], *properties["DropInPaths"]]
    # Environment files that the collection adds to a member's unit. A joiner gets its own, so they are not reported.
    variables = variables_path(unit, config_dir)
    managed_files = (variables, *(join(_mode.link_path(config_dir, unit), name) for name in ("args.env", DA_START)))
    return {
        "environment": [
            *properties["Environment"],
            *(f"{name}={value}" for name, value in unit_file.parse_environment_file(read_text(variables)).items()),
            *(f"{name}={value}" for name, value in (node.variables if node else {}).items()),
        ],
        "environment_files": [
            f"{'-' if optional else ''}{path}"
            for path, optional in properties["EnvironmentFiles"]
            if path not in managed_files
        ],
        # From the text of the unit: the property also has dependencies that systemd adds, and these vary.
        "after": " ".join(_AFTER.findall(unit_text)).split(),
        "flags": command["flags"],
        "exec_start": start.argv if node else command["argv"],
        "commands": command["commands"],
        "start_s": _pre_start_duration_s(properties.get("ExecStartPre") or []),
        "db_path": (node.variables if node else {}).get("DB_PATH", command["environment"].get("DB_PATH")),
        "db_path_by_root": command["environment_by_root"].get("DB_PATH"),
        "exposed_files": command["exposed_files"],
        "exposed_root_commands": find_exposed_root_commands(properties, unit_text, account, command["exposed_files"]),
        "exposed_unit_files": [
            exposure.reason
            for exposure in (trust.exposure(path, rights_of(account)) for path in unit_files if path)
            if exposure
        ],
    }


def probe(request: Mapping[str, t.Any], *, host: Host | None = None) -> ProbeResult:
    """Return the facts that need the node's settings: the signer, other configured files, and the node's state.

    ``request`` has ``binary``, ``signer_file``, ``paths`` {name: path}, ``rpc_address``, ``timeout_s``, ``stale_s``,
    ``settings``, ``user``, ``uid``, ``gid``, ``groups``, ``is_member`` (of a cluster), and ``unit`` if that unit's log
    shows how long blocks take. A fact whose input is missing is null.
    """
    account = rights_of(request)
    run = (host or Host()).run_as
    settings = read_setting_types(request, run) if request.get("settings") else None
    return {
        "binary_settings": settings,
        "binary_version": version.read(request["binary"], request["user"], account, run) if settings else None,
        "signer": read_signer(request.get("signer_file"), account),
        "paths": {name: check_access(path, account) for name, path in (request.get("paths") or {}).items() if path},
        "node": query_node(request),
    }


def _member_links(home: str, config_dir: str) -> list[str]:
    """Return the links in a node home that lead into a member's configuration, which this host does not have."""
    paths = [os.path.join(home, name) for name in ("data", "config/evnode.yaml")]
    paths += glob.glob(f"{glob.escape(home)}/data/*") if is_store_directory(paths[0]) else []
    return [path for path in paths if (read_link(path) or "").startswith(f"{config_dir}/") and not os.path.exists(path)]


def _original_directory(config_dir: TrustedPath, unit: str, mode: str) -> TrustedPath:
    """Return the directory with the configuration from before the migration, or with a joiner's own."""
    if mode == Mode.LOST:
        return join(STATE_DIR, unit, "original")
    single = join(config_dir, unit, "single")
    return single if os.path.exists(os.path.join(single, "args.env")) else join(config_dir, unit, mode)


def _restart_reason(config_dir: TrustedPath, unit: str, run: Runner) -> str:
    """Return why a member needs a restart; empty if it lacks files that it needs to start again."""
    return (
        "" if _mode.missing_files(config_dir, unit, "raft") else _mode.restart_reason(config_dir, unit, "raft", run=run)
    )


def _read_raft_yaml(config_dir: TrustedPath, unit: str) -> str | None:
    """Return the evnode.yaml of mode raft, in base64."""
    content = read_bytes(join(config_dir, unit, "raft", "evnode.yaml"))
    return None if content is None else base64.b64encode(content).decode()


def _starts_node_directly(
    argv: Sequence[str], node_pid: int, main_pid: int, account: Mapping[str, t.Any], proc: TrustedPath
) -> bool:
    """Return whether the unit starts the node without a wrapper, even if its binary has changed since the start."""
    binary = which(argv[0])
    if node_pid != main_pid or wrapper.is_script(binary, rights_of(account)):
        return False
    running = executable(node_pid, proc).reported_path
    names_node = _node_flags.parse(argv[1:]).subcommand in _node_flags.SUBCOMMANDS
    return names_node or os.path.basename(running) == os.path.basename(binary)


def _describe_wrapper(
    node: wrapper.Node, argv: Sequence[str], properties: Mapping[str, t.Any], unit_text: str
) -> Wrapper:
    """Return the facts about the wrapper that starts the node. ``stays``: it keeps running alongside the node."""
    problem, root_commands = node.problem, list_root_commands(properties, unit_text)
    directory = properties["WorkingDirectory"].lstrip("-!") or "/"
    if not problem and root_commands and (node.variables or node.working_directory != directory):
        problem = (
            "sets variables or a working directory for the node that would also apply to "
            f"{' and '.join(root_commands)}, as root",
            "set Environment= and WorkingDirectory= in the unit instead, and restart the sequencer",
        )
    return {
        "command": argv[0],
        "stays": node.pid != properties["MainPID"],
        "binary_by_root": node.binary is not None,
        "directory_by_root": node.directory_by_root,
        "variables": sorted(node.variables),
        "problem": problem,
    }


def _pre_start_duration_s(commands: Sequence[Sequence[t.Any]]) -> float:
    """Return how many seconds the operator's ``ExecStartPre=`` commands took at the last start.

    The collection's own commands are ignored, because they delay only unplanned starts. systemd reports microseconds.
    """
    own = {DELAY_COMMAND_NAME, crash_loop.COMMAND_NAME, start_check.COMMAND_NAME}
    spans = [(command[4], command[6]) for command in commands if len(command) > 6 and own.isdisjoint(command[1])]
    return float(round(sum(end - begin for begin, end in spans if end > begin) / 1e6, 3))


def _read_process(pid: int, host: Host) -> ProcessFacts | None:
    argv = read_argv(pid, host.proc, errors=EXACT)
    if not argv:
        return None
    exe, owner = executable(pid, host.proc), credentials(pid, host.proc)
    return {
        "pid": pid,
        "open_ports": sorted({sock.port for sock in listening_sockets_of(pid, host.proc) if not sock.ip.is_loopback}),
        "argv": argv,
        "exe": exe.reported_path,
        "exe_deleted": exe.is_deleted,
        "uid": owner.uid if owner else None,
        "db_path": read_variable(pid, "DB_PATH", host.proc),
        "confined": _read_confinement(join(host.proc, str(pid), "attr", "current")),
        "started": _read_start_time(pid, host.proc),
    }


def _read_confinement(path: TrustedPath) -> str | None:
    """Return the AppArmor profile or SELinux context that confines a process; None if it is unconfined."""
    try:
        label = read_text(path).strip("\0\n ")
    except HaError:
        # Without a security module the file exists too, but the kernel refuses to read it.
        return None
    is_unconfined = not label or label == "unconfined" or label.endswith("(complain)")
    # The types that systemd gives to services without a policy of their own.
    return None if is_unconfined or any(f":{name}:" in label for name in _UNCONFINED_TYPES) else label


def _read_start_time(pid: int, proc: TrustedPath) -> float | None:
    """Return when a process started, as Unix time."""
    stat = read_stat(pid, proc)
    boot = re.search(r"^btime (\d+)", read_text(join(proc, "stat")), re.MULTILINE)
    return int(boot[1]) + stat.started / os.sysconf("SC_CLK_TCK") if stat and boot else None


def _home_flag(arguments: Sequence[str], working_directory: str) -> str:
    home = _node_flags.parse(arguments).home
    return os.path.normpath(os.path.join(working_directory, home)) if home else ""


def _unit_home(properties: Mapping[str, t.Any], command: Mapping[str, t.Any]) -> str:
    """Return the HOME that systemd gives to a unit's commands. Without ``User=`` it sets none by itself."""
    is_set = properties["User"] or any(item.startswith("HOME=") for item in properties["Environment"])
    return str(command["environment"]["HOME"]) if is_set else ""


def _find_default_home(
    binary: str,
    chosen_by_root: bool,
    command: Mapping[str, t.Any],
    account: Mapping[str, t.Any],
    process: Mapping[str, t.Any] | None,
    host: Host,
) -> tuple[str, str | None]:
    """Return the home of a node without ``--home``, or an empty string and the reason why it is unknown.

    If the account can change the binary or HOME, it controls the result, which must then be below its own home.
    """
    if not binary or wrapper.is_script(binary, rights_of(account)):
        return "", "the unit does not start an ev-node binary"
    if process and process["uid"] != account["uid"]:
        # The other account may have chosen the binary, so the unit's account must not run it.
        return "", f"the node does not run as {account['user']}"
    user_home = command["environment"]["HOME"]
    home = default_home.from_help(binary, account["user"], user_home, host.run_as)
    if not home:
        return "", f"'{binary} start --help' does not print a default for it"
    is_trusted = (
        chosen_by_root
        and user_home == command["environment_by_root"]["HOME"]
        and trust.exposure(binary, rights_of(account)) is None
    )
    if not is_trusted and not _is_in_home(home, account["home"]):
        return "", (
            f"the default {home} is outside the home of {account['user']}, who can choose it by changing the binary or "
            "HOME"
        )
    return home, None


def _is_in_home(path: str, directory: str | None) -> bool:
    """Return whether a path is below an account's home directory. A system directory does not count as a home."""
    return bool(directory) and not is_system_dir(str(directory)) and f"{path}/".startswith(f"{directory}/")
