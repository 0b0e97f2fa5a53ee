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
import contextlib
import grp
import hashlib
import os
import re
import secrets
import time
import typing as t
from collections.abc import Mapping, Sequence

from .._member import crash_loop
from .._member import mode as _mode
from .._node import block_log, da_polling, version
from .._node import flags as _node_flags
from .._node.peer_id import peer_id_in
from .._node.rpc import NodeClient, RpcError
from .._node.signer import address_of
from .._system import trust, unit_file
from .._system.as_account import (
    NOBODY,
    Account,
    AccountError,
    as_account,
    is_system_dir,
    read_file,
    rights_for,
    user_entry,
    with_account,
    with_rights_for,
)
from .._system.as_user import AsUserError, Outcome, UserRunner, run_as, temporary_home
from .._system.errors import HaError
from .._system.files import read_bytes, read_link, sha256_file
from .._system.json_text import parse_json
from .._system.paths import (
    DA_START,
    DROP_IN,
    FIRST_DROP_IN,
    RAFT_STATE,
    RECEIPT,
    RETURNS_LATE,
    STATE_DIR,
    UNITS,
    is_managed_unit,
    variables_path,
)
from .._system.process import Runner
from .._system.process import run as _run
from .._system.procfs import PROC, credentials, executable, listening_sockets_of, read_variable, stat_fields
from .._system.service_account import service_account, with_groups
from .._system.systemd import all_properties, has_changed_on_disk
from .._system.trusted_path import TrustedPath, from_unit, join, parent
from .._system.wait import SYSTEM_CLOCK, Clock, wait_until
from .._types.mode import Mode
from .._types.profile import Namespaces
from .._types.readings import (
    NO_ANSWER,
    Access,
    AccountFacts,
    Genesis,
    NodeAnswer,
    NodeFiles,
    ProbeResult,
    ProcessFacts,
    Raw,
    SignerFile,
    UnitProperties,
    UnitSettings,
    UnitUser,
    Wrapper,
    YamlFile,
)
from . import default_home, wrapper
from .standing import read_standing

# "      --evnode.node.block_time duration   time between two blocks". A boolean flag has no type.
_AFTER = re.compile(r"^After=(.*)$", re.MULTILINE)
_UNCONFINED_TYPES = ("unconfined_service_t", "unconfined_t", "initrc_t")
# The median interval of these blocks is compared with the block time. One long gap from a restart does not affect it.
_RECENT_BLOCKS = 8

# Size limit for an environment file of the service account that root parses. Real ones have a few variables.
_MAX_ENVIRONMENT_BYTES = 64 << 10

# The systemd properties that the profile uses.
_PROPERTIES = (
    "LoadState", "ActiveState", "UnitFileState", "LimitNOFILE", "TimeoutStopUSec", "NeedDaemonReload",
    "StandardOutput", "StandardError", "RootDirectory",
)  # fmt: skip

# The settings for commands that systemd runs besides the node.
_CONTROL_COMMANDS = ("ExecCondition", "ExecStartPre", "ExecStartPost", "ExecReload", "ExecStop", "ExecStopPost")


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
    state: str | None = None
    restart_reason: str = ""


def read(unit: str, config_dir: TrustedPath, overrides: Mapping[str, str], *, host: Host | None = None) -> Raw:
    """Return everything that can be read without the node's settings (see ``probe`` for the rest)."""
    host = host or Host()
    service = f"{unit}.service"
    properties = all_properties(service, run=host.run)
    properties["NeedDaemonReload"] = has_changed_on_disk(properties, run=host.run)
    fragment, *drop_ins = map(from_unit, [properties["FragmentPath"], *properties["DropInPaths"]])
    unit_text = "\n".join(map(_read_text, [fragment, *drop_ins]))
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
        "files": _read_file_facts(
            binary, home, join(host.proc, str(process["pid"]), "exe") if process else None, rights_of(account)
        ),
        "yaml": _read_yaml(start.yaml_source or yaml_path, yaml_path, account),
        "raft_yaml": raft.yaml,
        "raft_state": raft.state,
        # Up to commit cc0d223, a rollback wrote these files on the original sequencer.
        "can_follow": not _mode.missing_files(config_dir, unit, "follower"),
        "restart": raft.restart_reason,
        # A cluster without this file was created before clusters had numbers, and counts as number 1.
        "cluster": _mode.cluster_number(unit) or int(mode == Mode.RAFT),
        # A host that replaced a lost one has never taken part in a handover.
        "handed_over": os.path.exists(join(STATE_DIR, unit, RECEIPT)),
        "standing": read_standing(unit, mode, config_dir),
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
    return _RaftConfig(
        _read_raft_yaml(config_dir, unit),
        _read_text(join(config_dir, unit, "raft", RAFT_STATE)),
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
    configured_directory = properties["WorkingDirectory"].lstrip("-!") or "/"
    working_directory = str(account["home"] or "/") if configured_directory == "~" else configured_directory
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
    return (home, None) if is_trusted or _is_below(home, account["home"]) else ("", home)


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
            *(f"{name}={value}" for name, value in unit_file.parse_environment_file(_read_text(variables)).items()),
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
        "exposed_root_commands": _exposed_root_commands(properties, unit_text, account, command["exposed_files"]),
        "exposed_unit_files": [
            exposure.reason
            for exposure in (trust.exposure(path, rights_of(account)) for path in unit_files if path)
            if exposure
        ],
    }


def interface_addresses(*, run: Runner = _run) -> list[str]:
    """Return the addresses of this host with their prefix lengths, such as ``10.0.0.2/24``."""
    with contextlib.suppress(HaError, ValueError):
        links = parse_json(run(["ip", "-json", "address"]).stdout.encode() or b"[]")
        return [f"{entry['local']}/{entry['prefixlen']}" for link in links for entry in link.get("addr_info") or []]
    return []


def start_arguments(unit: str, *, run: Runner = _run) -> list[str]:
    """Return the arguments with which systemd starts the node in its current mode. They may contain secrets."""
    properties = all_properties(f"{unit}.service", run=run)
    return list(read_command(properties, read_account(properties))["argv"][1:])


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
        "signer": _read_signer(request.get("signer_file"), account),
        "paths": {name: _check_access(path, account) for name, path in (request.get("paths") or {}).items() if path},
        "node": _query_node(request),
    }


def _read_file_facts(binary: str, home: str, running: TrustedPath | None, account: Account) -> NodeFiles:
    """Return facts about a node's binary, genesis and key. ``running`` is the path of its process's executable."""
    checksum = with_rights_for(binary, account, _sha256) if binary else None
    return {
        "binary_sha256": checksum,
        "running_sha256": _running_sha256(running, binary, checksum),
        "binary_executable": as_account(account, lambda: os.access(binary, os.X_OK)) if binary else None,
        "binary_can_poll": bool(checksum) and with_account(account, binary, da_polling.can_poll),
        "genesis": _parse_genesis(_read_content(os.path.join(home, "config", "genesis.json"), account))
        if home
        else None,
        "peer_id": _read_peer_id(os.path.join(home, "config", "node_key.json"), account) if home else None,
    }


def _running_sha256(running: TrustedPath | None, binary: str, checksum: str | None) -> str | None:
    """Return the checksum of the running binary, or only its size if that already differs from the unit's binary.

    The file is read as root, and the account can run a file of any size.
    """
    try:
        if not running:
            return None
        size = os.stat(running).st_size
        if checksum and os.path.samefile(running, binary):
            return checksum
        return _sha256(running) if checksum and size == os.stat(binary).st_size else f"{size} bytes"
    except OSError:
        return None


def fingerprints(
    binary: str, home: str, signer_file: str | None, user: str, group: str, unit: str = ""
) -> dict[str, str]:
    """Return what must be the same on all members: the checksums of binary and genesis, the proposer and the signer."""
    rights = service_account({"unit": unit, "user": user, "group": group})
    genesis: Mapping[str, object] = (
        _parse_genesis(_read_content(os.path.join(home, "config", "genesis.json"), rights)) or {}
    )
    values = {
        "binary": with_rights_for(binary, rights, _sha256),
        "genesis": genesis.get("sha256"),
        "proposer": genesis.get("proposer_address"),
        "signer": signer["address"] if (signer := _read_signer(signer_file, rights)) else None,
    }
    return {name: str(value or "unread") for name, value in values.items()}


def rights_of(account: Mapping[str, t.Any]) -> Account:
    """Return the Account for ``uid``, ``gid`` and ``groups``, or NOBODY if the account does not exist."""
    if account.get("uid") is None or account.get("gid") is None:
        return NOBODY
    return Account(account["uid"], account["gid"], tuple(account.get("groups") or ()))


def _check_access(path: str, account: Account) -> Access:
    """Return whether a file exists, whether the account can read it, and whether all accounts can (``open``)."""

    def can_read(reader: Account) -> bool:
        return as_account(reader, lambda: os.access(path, os.R_OK))

    present = with_rights_for(path, account, os.path.exists)
    # Only root can test another account's access.
    return {"present": present, "readable": can_read(account), "open": os.geteuid() == 0 and can_read(NOBODY)}


def _read_peer_id(path: str, account: Account) -> str | None:
    """Return the peer ID of a node key; None if the account cannot read a valid one."""
    try:
        return with_account(account, path, peer_id_in)
    except HaError:
        return None


def _read_content(path: str, account: Account) -> bytes | None:
    """Read a file as the node's account. Return None if it cannot be read."""
    try:
        return read_file(account, path)
    except HaError:
        return None


def _member_links(home: str, config_dir: str) -> list[str]:
    """Return the links in a node home that lead into a member's configuration, which this host does not have."""
    paths = [os.path.join(home, name) for name in ("data", "config/evnode.yaml")]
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


def _read_text(path: TrustedPath) -> str:
    return (read_bytes(path) or b"").decode("utf-8", "replace") if path else ""


def read_account(properties: Mapping[str, t.Any], overrides: Mapping[str, str] | None = None) -> AccountFacts:
    """Return the account of a unit with all its groups. The IDs are null if the account does not exist."""
    named = overrides or {}
    user, group = named.get("user") or properties["User"] or "root", named.get("group") or properties["Group"]
    facts: AccountFacts = {
        "user": UnitUser(user),
        "group": group or None,
        "uid": None,
        "gid": None,
        "groups": [],
        "home": None,
    }
    try:
        entry = user_entry(user)
    except KeyError:
        return facts
    added = {"SupplementaryGroups": " ".join(properties.get("SupplementaryGroups") or [])}
    try:
        rights = with_groups(user, group, added)
    except AccountError:
        rights = with_groups(user, None, added)  # systemd does not start such a unit
    else:
        facts["group"] = _group_name(rights.gid)
    return {
        **facts,
        "user": UnitUser(entry.pw_name),
        "uid": rights.uid,
        "gid": rights.gid,
        "groups": list(rights.groups),
        "home": entry.pw_dir,
    }


def _group_name(gid: int) -> str:
    try:
        return grp.getgrgid(gid).gr_name
    except KeyError:
        return str(gid)


def read_command(unit: Mapping[str, t.Any], account: Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Return the command line with which the unit starts the node, and the values that it is built from.

    In ``argv_by_root`` and ``environment_by_root``, a random string replaces each variable that the account can set. So
    a value that is the same in both versions is controlled by root.
    """
    environment = {"HOME": str(account.get("home") or ""), "USER": str(account["user"])}
    environment.update(assignment.partition("=")[::2] for assignment in unit["Environment"])
    by_root, unknown = dict(environment), secrets.token_hex()
    rights, exposed_files = rights_of(account), []
    for path, _optional in unit["EnvironmentFiles"]:
        exposure, content, unread = trust.exposure(path, rights), None, ""
        if exposure is None:
            content = with_rights_for(path, rights, read_bytes)
        else:
            try:
                content = read_file(rights, path, max_bytes=_MAX_ENVIRONMENT_BYTES)
            except HaError as exc:
                unread = exc.message
            exposed_files.append({"path": path, "unread": unread, **exposure._asdict()})
        variables = unit_file.parse_environment_file((content or b"").decode("utf-8", "replace"))
        environment.update(variables)
        by_root.update(variables if exposure is None else dict.fromkeys(variables, unknown))
    lines = _exec_lines(unit, "ExecStart")
    binary, argv, flags = lines[0][:3] if lines else ("", [], [])

    def expanded(variables: Mapping[str, str]) -> list[str]:
        arguments = argv[1:] if "no-env-expand" in flags else unit_file.expand(argv[1:], variables)
        return [binary, *arguments] if binary else []

    return {
        "argv": expanded(environment),
        "argv_by_root": expanded(by_root),
        "flags": flags,
        "commands": len(lines),
        "environment": environment,
        "environment_by_root": by_root,
        "exposed_files": exposed_files,
    }


def _exec_lines(unit: Mapping[str, t.Any], name: str) -> Sequence[Sequence[t.Any]]:
    """Return (binary, arguments, flags, ...) for each command of a setting such as ``ExecStart``."""
    # Before systemd 243 there are no flags: (path, argv, whether a failure is ignored, ...).
    return unit.get(f"{name}Ex") or [(path, argv, []) for path, argv, *_more in unit.get(name) or []]


def _exposed_root_commands(
    unit: Mapping[str, t.Any],
    unit_text: str,
    account: Mapping[str, t.Any],
    exposed_files: Sequence[Mapping[str, t.Any]],
) -> list[t.Any]:
    """Return the files through which the account can control commands that run as root, with those ``commands``.

    Such a file is either the binary of a command or an environment file: all commands of a unit get its variables,
    including LD_PRELOAD.
    """
    binaries = _root_commands(unit, unit_text)
    exposures = {command: trust.exposure(binary, rights_of(account)) for command, binary in binaries.items()}
    return [
        *({**file, "commands": list(binaries)} for file in exposed_files if binaries),
        *(
            {"path": binaries[command], **exposure._asdict(), "commands": [command]}
            for command, exposure in exposures.items()
            if exposure
        ),
    ]


def _root_commands(unit: Mapping[str, t.Any], unit_text: str) -> dict[str, str]:
    """Return the binary of each command that the unit runs as root, regardless of ``User=``."""
    # systemd omits PermissionsStartOnly from the list of all properties.
    settings = dict(unit_file.service_settings(unit_text))
    all_by_root = unit_file.is_true(settings.get("PermissionsStartOnly", ""))
    return {
        f"{name}={binary}": binary
        for name in _CONTROL_COMMANDS
        for binary, _argv, flags, *_more in _exec_lines(unit, name)
        if all_by_root or {"privileged", "no-setuid"} & set(flags)
    }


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
    problem, root_commands = node.problem, _root_commands(properties, unit_text)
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
    own = {RETURNS_LATE, crash_loop.COMMAND_NAME}
    spans = [(command[4], command[6]) for command in commands if len(command) > 6 and own.isdisjoint(command[1])]
    return float(round(sum(end - begin for begin, end in spans if end > begin) / 1e6, 3))


def _read_process(pid: int, host: Host) -> ProcessFacts | None:
    if pid <= 0:
        return None
    base = join(host.proc, str(pid))
    raw = read_bytes(join(base, "cmdline"))
    if not raw:
        return None
    exe, owner = executable(pid, host.proc), credentials(pid, host.proc)
    return {
        "pid": pid,
        "open_ports": sorted({sock.port for sock in listening_sockets_of(pid, host.proc) if not sock.ip.is_loopback}),
        "argv": [word.decode("utf-8", "surrogateescape") for word in raw[:-1].split(b"\0")],
        "exe": exe.reported_path,
        "exe_deleted": exe.is_deleted,
        "uid": owner.uid if owner else None,
        "db_path": read_variable(pid, "DB_PATH", host.proc),
        "confined": _read_confinement(join(base, "attr", "current")),
        "started": _read_start_time(base),
    }


def _read_confinement(path: TrustedPath) -> str | None:
    """Return the AppArmor profile or SELinux context that confines a process; None if it is unconfined."""
    try:
        label = (read_bytes(path) or b"").decode("utf-8", "replace").strip("\0\n ")
    except HaError:
        # Without a security module the file exists too, but the kernel refuses to read it.
        return None
    is_unconfined = not label or label == "unconfined" or label.endswith("(complain)")
    # The types that systemd gives to services without a policy of their own.
    return None if is_unconfined or any(f":{name}:" in label for name in _UNCONFINED_TYPES) else label


def _read_start_time(base: TrustedPath) -> float | None:
    """Return when a process started, as Unix time. proc(5) reports it in clock ticks since boot."""
    try:
        ticks = int(stat_fields(f"{base}/stat")[19])
        boot = next(line for line in _read_text(join(parent(base), "stat")).splitlines() if line[:6] == "btime ")
        return int(boot.split()[1]) + ticks / os.sysconf("SC_CLK_TCK")
    except (IndexError, ValueError, StopIteration):
        return None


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
    if not is_trusted and not _is_below(home, account["home"]):
        return "", (
            f"the default {home} is outside the home of {account['user']}, who can choose it by changing the binary or "
            "HOME"
        )
    return home, None


def _read_yaml(content_path: str, live_path: str, account: Mapping[str, t.Any]) -> YamlFile:
    facts: YamlFile = {"path": live_path, "content_path": content_path, "present": False}
    if not content_path:
        return facts
    rights = rights_of(account)
    # The node reads the live file. A saved copy was written by root, and is read as root.
    reader = rights if content_path == live_path else rights_for(content_path, rights)
    access = _check_access(content_path, reader)
    if not access["present"]:
        return facts
    return {
        **facts,
        "present": True,
        "content": base64.b64encode(_read_content(content_path, reader) or b"").decode(),
        "changed": with_rights_for(content_path, rights, os.path.getmtime),
        "readable": access["readable"],
        "by_root": trust.exposure(content_path, rights) is None,
    }


def _is_below(path: str, directory: str | None) -> bool:
    """Return whether a path is below an account's home directory. A system directory does not count as a home."""
    return bool(directory) and not is_system_dir(str(directory)) and f"{path}/".startswith(f"{directory}/")


def which(name: str) -> str:
    if os.path.isabs(name):
        return name
    for directory in ("/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"):
        path = os.path.join(directory, name)
        if os.access(path, os.X_OK):
            return path
    return name


def _sha256(path: TrustedPath | None) -> str | None:
    if not path or not os.path.isfile(path):
        return None
    return sha256_file(path)


def _run_binary(request: Mapping[str, t.Any], arguments: list[str], run: UserRunner) -> Outcome | None:
    """Run the node's binary as the service account. Return None if the account is unknown or cannot run it.

    It runs as root only if the service does, because the account may have chosen or replaced the binary.
    """
    binary, user = str(request.get("binary") or ""), request.get("user")
    if not user or not binary or not os.access(binary, os.X_OK):
        return None
    try:
        with temporary_home(user) as home:
            return run([binary, *arguments], user, home=home, timeout=10)
    except (AsUserError, OSError):
        return None


def read_setting_types(request: Mapping[str, t.Any], run: UserRunner) -> dict[str, str] | None:
    """Return the type of each ``--evnode`` setting in the binary's help; None if it lists none."""
    result = _run_binary(request, ["start", "--help"], run)
    if result is None or result.rc != 0:
        return None
    return _node_flags.parse_help(result.stdout + result.stderr) or None


def _parse_genesis(data: bytes | None) -> Genesis | None:
    if data is None:
        return None
    parsed = _parse_json_object(data)
    da_start_height = parsed.get("da_start_height", 0) if parsed else None
    return {
        "sha256": hashlib.sha256(data).hexdigest(),
        "chain_id": parsed.get("chain_id"),
        "proposer_address": parsed.get("proposer_address"),
        "da_start_height": da_start_height if isinstance(da_start_height, int) else None,
    }


def _read_signer(path: str | None, account: Account) -> SignerFile | None:
    """Return the address of a signer file. Its public key is not encrypted, so no passphrase is needed."""
    if not path:
        return None
    data = _read_content(path, account)
    try:
        return {"present": True, "address": address_of(data, path)}
    except HaError:
        return {"present": data is not None, "address": None}


def _parse_json_object(data: bytes) -> dict[str, t.Any]:
    try:
        parsed = parse_json(data)
    except ValueError:
        return {}
    return parsed if isinstance(parsed, dict) else {}


def _query_node(request: Mapping[str, t.Any], clock: Clock = SYSTEM_CLOCK) -> NodeAnswer:
    """Return the running node's state from its RPC, or null values and a ``reason`` if it does not respond.

    ``timeout_s`` is how long to wait for a response, and for a block less than ``stale_s`` seconds old: a node that
    has just started needs some time for both.
    """
    facts = NO_ANSWER.copy()
    address = str(request.get("rpc_address") or "")
    if not address:
        facts["reason"] = "no RPC address is known"
        return facts
    client = NodeClient(address, timeout=3)
    stale = float(request.get("stale_s") or "inf")

    def state() -> dict[str, t.Any] | RpcError:
        try:
            reply = client.state()
            return {**reply, "newest": client.block(0)["time_ns"] / 1e9 if reply["height"] else None}
        except RpcError as exc:
            return exc

    def is_alive(reply: dict[str, t.Any] | RpcError) -> bool:
        return isinstance(reply, dict) and reply["newest"] is not None and time.time() - reply["newest"] < stale

    timeout = float(request.get("timeout_s") or 0)
    reply = wait_until(state, is_alive, timeout=timeout, interval=0.2, clock=clock).last
    if isinstance(reply, RpcError):
        facts["reason"] = reply.message
        return facts
    facts.update({"next_proposer": reply["next_proposer"], "chain_id": reply["chain_id"], "height": reply["height"]})
    if reply["newest"] is not None:
        facts["age_s"] = round(time.time() - reply["newest"], 3)
    try:
        facts["hash"] = client.hash_of(reply["height"]) if reply["height"] else None
        facts["namespaces"] = t.cast(Namespaces, client.namespaces())
        # A node without Raft logs a stack trace on this request.
        facts["leads"] = (client.raft_node() or {}).get("is_leader") if request.get("is_member") else None
        facts["pruned_height"] = client.pruned_height()
        # Members are read in every stage, without waiting, and their block interval is not used.
        oldest = max(reply["height"] - (_RECENT_BLOCKS if timeout else 0), (facts["pruned_height"] or 0) + 1)
        blocks = [client.block(height) for height in range(oldest, reply["height"] + 1)]
        facts["interval_s"] = _median_interval(blocks)
        facts["block_bytes"] = sum(len(tx) for block in blocks for tx in block["txs"]) // max(len(blocks), 1)
        facts["work_s"] = block_log.median_production_s(request["unit"], client) if request.get("unit") else None
    except RpcError as exc:
        facts["reason"] = exc.message
    return facts


def _median_interval(blocks: Sequence[Mapping[str, t.Any]]) -> float | None:
    """Return the median time between the newest blocks, in seconds; None if the chain has too few blocks."""
    if len(blocks) <= _RECENT_BLOCKS:
        return None
    times: list[int] = [block["time_ns"] for block in blocks]
    intervals = sorted(later - earlier for earlier, later in zip(times, times[1:]))
    return round(intervals[len(intervals) // 2] / 1e9, 3)
