# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The texts of a member's unit and drop-ins.

On the sequencer the operator's unit stays, with one drop-in that sorts last. On joiners the unit is the collection's,
and two drop-ins repeat it, because a tool that manages hosts may write the operator's unit there. One sorts first: it
resets what such a unit sets, and the operator's own drop-ins keep their effect. The other sorts last, and decides how
the node starts.
"""

from __future__ import annotations

import itertools
import os
import re
import typing as t
from collections.abc import Sequence

from .._node.raft_timeouts import MAX_FIRST_ELECTION_S
from .._system import unit_file
from .._system.paths import DA_START, DELAY_COMMAND_NAME, FIRST_DROP_IN, MARK, RESTART_DELAY, fence_path
from .._system.trust import CODE_LOADING
from .._system.trusted_path import TrustedPath, is_within, join, parent, with_suffix
from .._system.unit_writer import Command, Units, Value, Verbatim, Words, unit
from . import crash_loop, start_check
from .guard_state import START_ALLOWED, START_REQUESTED, guard_directory, progress_path
from .incomplete_copy import marker_path
from .mode import link_path
from .store import member_path

if t.TYPE_CHECKING:
    from .member import Member

Settings = list[tuple[str, Value]]

MIN_STOP_SECONDS = 30
# Raft's log store prints this after every successful write. Anchored, so that an error which quotes it is kept.
_LOG_NOISE = "^[0-9/]+ [0-9:]+ Rollback failed: tx closed$"
_MIN_SYSTEMD_FOR_LOG_FILTER = 253

# Directories that ProtectSystem=full makes read-only, and that ProtectHome= makes inaccessible.
_READ_ONLY = ("/usr", "/boot", "/efi", "/etc")
_HOMES = ("/home", "/root", "/run/user")
# Lists of paths. With one of them a node may find its Raft directory read-only, or not at all.
_PATH_LISTS = (
    "ReadWritePaths", "ReadWriteDirectories", "ReadOnlyPaths", "ReadOnlyDirectories", "InaccessiblePaths",
    "InaccessibleDirectories", "BindPaths", "BindReadOnlyPaths",
)  # fmt: skip
_FILE_RESTRICTIONS = frozenset({"ProtectSystem", "ProtectHome", "TemporaryFileSystem", *_PATH_LISTS})
# What a unit for another binary may set and a member's unit does not: an empty value resets each.
_RESET = (
    "ExecCondition", "ExecStartPre", "ExecStartPost", "ExecReload", "ExecStop", "ExecStopPost", "Environment",
    "EnvironmentFile", "PassEnvironment", "UnsetEnvironment", "WorkingDirectory", "PIDFile", "SupplementaryGroups",
    "RootDirectory", "TemporaryFileSystem", "RestrictAddressFamilies", "SystemCallFilter", *_PATH_LISTS,
)  # fmt: skip

# See ``_delay_command``.
_DELAY_SCRIPT = (
    # Not the PATH of the unit, which the operator may have narrowed. /bin is for hosts with a split /usr.
    "export PATH=/usr/bin:/bin; "
    "unit=$1 mode_link=$2 fence_dir=$3 delay_file=$4 request=$5 response=$6 wait_for_guard=$7; "
    'delay=$(cat "$delay_file" 2>/dev/null); '
    "case $delay in "
    "0) exit 0 ;; "
    '*[!0-9]*|"") case $(readlink "$mode_link") in single|follower) exit 0 ;; esac; '
    f"delay={MAX_FIRST_ELECTION_S} ;; "
    "esac; "
    'test -d "$fence_dir" && test "$(systemctl show --property=NRestarts --value -- "$unit")" = 0 && exit 0; '
    'echo "The node starts when another member leads, in $delay s at the latest."; '
    'timeout "$delay" /bin/sh -c "$wait_for_guard" sh "$request" "$response"; '
    # 124: timed out. After any other failure no time has passed yet.
    'case $? in 0|124) ;; *) sleep "$delay" || '
    '{ echo "Not starting the node: the start delay that prevents double-signing failed."; exit 1; } ;; esac; '
    'rm -f "$request" "$response"; '
    "exit 0"
)
_WAIT_FOR_GUARD_SCRIPT = (
    "request=$1 response=$2; "
    # A response to an earlier start does not count.
    'rm -f "$request" "$response" || exec sleep infinity; '
    'until test -e "$response"; do '
    # After a boot, the guard's directory may not exist yet.
    'test -e "$request" || true 2>/dev/null >"$request"; '
    "sleep 0.25; "
    "done; "
    "exit 0"
)


def unit_text(member: Member, settings: Sequence[tuple[str, str]] = (), systemd_version: int | None = None) -> str:
    """Return the text of ``member.unit_path``; ``settings`` are those of the operator's own unit, for the sequencer."""
    return _sequencer_drop_in(member, settings, systemd_version) if member.role == "sequencer" else _joiner_unit(member)


def drop_in_texts(member: Member, systemd_version: int | None = None) -> dict[TrustedPath, str]:
    """Return the drop-ins that repeat a joiner's unit, by their paths; none for the sequencer."""
    if member.role == "sequencer":
        return {}
    hint = f"{MARK}: repeats {member.service}, which another tool may replace. Changes here are overwritten."
    account: Settings = [("User", member.profile["user"]), ("Group", str(member.profile["group"]))]
    return {
        join(with_suffix(member.unit_path, ".d"), FIRST_DROP_IN): unit(
            {
                "Unit": [("ConditionPathExists", ""), ("AssertPathExists", ""), *_joiner_conditions(member)],
                "Service": [
                    *((name, "") for name in _RESET),
                    ("PermissionsStartOnly", "no"),
                    ("RemainAfterExit", "no"),
                    ("DynamicUser", "no"),
                    ("PrivateNetwork", "no"),
                    ("KillMode", "control-group"),
                    ("TimeoutStartSec", "90"),
                    ("RuntimeMaxSec", "infinity"),
                    ("WatchdogSec", "0"),
                    ("ExecStart", ""),
                    *_joiner_service(member),
                ],
            },
            comments=[hint],
        ),
        member.last_drop_in: unit(
            {
                "Unit": _joiner_conditions(member),
                "Service": [
                    ("Type", "exec"),
                    *account,
                    ("ExecStart", ""),
                    _crash_loop_delay(member),
                    _start_check(member),
                    *_node_service(member),
                    *_log_filter(systemd_version),
                ],
            },
            comments=[hint],
        ),
    }


def _common_unit(member: Member) -> Settings:
    return [
        # The fence of a handover. A reboot removes it, and then the mode link alone decides.
        ("ConditionPathExists", f"!{fence_path(member.unit)}"),
        # Never start on an incomplete store: it may open and still lack blocks.
        ("ConditionPathExists", f"!{marker_path(member.state)}"),
        # systemd must never give up on a voter. ``crash_loop`` slows the restarts down instead.
        ("StartLimitIntervalSec", "0"),
    ]


def _crash_loop_delay(member: Member) -> tuple[str, Value]:
    """Only for the last drop-in, which every member has once. A repeated command would count each crash twice."""
    return "ExecStartPre", Command(crash_loop.delay_command(member.unit, link_path(member.config_dir, member.unit)))


def _start_check(member: Member) -> tuple[str, Value]:
    """Return the last command before the node. The operator's own commands may mount or change its data."""
    command = start_check.build_command(member.unit, member.raft_dir, member.config_dir)
    return "ExecStartPre", Command(command, arguments_from=unit_file.ARGUMENTS_VARIABLE)


def _log_filter(systemd_version: int | None) -> Settings:
    """An older systemd would warn about the unknown setting at every reload."""
    if (systemd_version or 0) < _MIN_SYSTEMD_FOR_LOG_FILTER:
        return []
    return [("LogFilterPatterns", f"~{_LOG_NOISE}")]


def _node_service(member: Member) -> Settings:
    """Return the settings with which the unit starts and stops the node in the mode that the mode link selects."""
    stop = member.profile.get("timeout_stop_s", MIN_STOP_SECONDS)
    variables = f"{unit_file.ARGUMENTS_VARIABLE} {unit_file.DA_ARGUMENTS_VARIABLE}"
    return [
        ("EnvironmentFile", f"{member.config_dir}/{member.unit}/current/args.env"),
        ("EnvironmentFile", f"-{member.config_dir}/{member.unit}/current/{DA_START}"),
        ("ExecStart", Command([member.profile["binary"]], arguments_from=variables)),
        # ev-node exits with status 0 on a SIGTERM from anywhere. systemd never restarts a unit that it has stopped.
        ("Restart", "always"),
        ("RestartPreventExitStatus", ""),
        ("RestartSec", "2"),
        ("KillSignal", "SIGTERM"),
        # A node that is killed loses what it had not yet written.
        ("TimeoutStopSec", "infinity" if stop is None else f"{max(MIN_STOP_SECONDS, stop):g}"),
    ]


# --- the sequencer ---------------------------------------------------------------------------------------------------


def _sequencer_drop_in(member: Member, settings: Sequence[tuple[str, str]], systemd_version: int | None) -> str:
    return unit(
        {
            "Unit": _common_unit(member),
            "Service": [
                ("ExecStart", ""),
                *_operator_commands(settings),
                *_replace_script_settings(member, settings),
                _crash_loop_delay(member),
                ("ExecStartPre", Command(_delay_command(member))),
                _start_check(member),
                ("TimeoutStartSec", "infinity"),
                *_node_service(member),
                *_log_filter(systemd_version),
                *_lift_restrictions(member, settings),
            ],
        },
        comments=[
            f"{MARK}: which command line the node gets is decided by {member.config_dir}/{member.unit}/current.",
            "# Changes here are overwritten. Rollback removes this file; the unit itself was not changed.",
        ],
    )


def _delay_command(member: Member) -> list[str]:
    """Return the command that delays a restart of the first leader, also after a reboot.

    Its Raft timeouts are short, and those of the other members are long. They may have a block that it lacks, and as
    leader it would sign that height again, so another member must be elected before it is back. It waits until the
    guard allows the start (see ``early_start``), or for as long as the election can take. Only its first start is not
    delayed: systemd has counted no restart, and the handover has created the directory of the fence since the boot. If
    any of this cannot be read, the start is delayed. If waiting is not possible, the start fails.

    The command runs as the service account, which may control the environment of its unit: with LD_PRELOAD, for
    example, that account could take over a command that runs as root.
    """
    current = f"{member.config_dir}/{member.unit}/current"
    files = [current, os.path.dirname(fence_path(member.unit)), f"{current}/{RESTART_DELAY}"]
    guard_files = [join(guard_directory(member.unit), name) for name in (START_REQUESTED, START_ALLOWED)]
    return [
        "/bin/sh",
        "-c",
        _DELAY_SCRIPT,
        DELAY_COMMAND_NAME,
        member.service,
        *files,
        *guard_files,
        _WAIT_FOR_GUARD_SCRIPT,
    ]


def _operator_commands(settings: Sequence[tuple[str, str]]) -> Settings:
    """Return the lines that replace ``PermissionsStartOnly=yes``: with it every ExecStartPre= would run as root.

    The operator's own commands keep root's privileges, through systemd's ``+`` prefix.
    """
    if not unit_file.is_true(dict(settings).get("PermissionsStartOnly", "")):
        return []
    lines: Settings = [("PermissionsStartOnly", "no")]
    for name in ("ExecCondition", "ExecStartPre", "ExecStartPost", "ExecReload", "ExecStop", "ExecStopPost"):
        values = unit_file.list_values(settings, name)
        lines += [(name, "")] if values else []
        for command in itertools.chain.from_iterable(map(unit_file.separate_commands, values)):
            command_line = command.lstrip("-@:+!|")
            prefix = command[: len(command) - len(command_line)]
            lines.append((name, Verbatim(f"+{''.join(char for char in prefix if char not in '+!')}{command_line}")))
    return lines


def _replace_script_settings(member: Member, settings: Sequence[tuple[str, str]]) -> Settings:
    """Return the settings with which a unit that was written for a script starts the node in the same way."""
    given = dict(settings)
    lines: Settings = []
    if given.get("Type", "simple") not in ("simple", "exec", "idle"):
        lines += [("Type", "exec"), ("PIDFile", "")]
    if unit_file.is_true(given.get("RemainAfterExit", "")):
        lines.append(("RemainAfterExit", "no"))
    if given.get("KillMode", "control-group") != "control-group":
        # At the handover the script still runs. systemd would stop it, and leave the node running or kill it.
        lines.append(("KillMode", "control-group"))
    directory = given.get("WorkingDirectory", "").lstrip("-!") or "/"
    started_in = str(member.profile.get("working_directory") or directory)
    if re.fullmatch(r"/[^%]*", directory) and os.path.normpath(directory) != os.path.normpath(started_in):
        lines.append(("WorkingDirectory", started_in))
    if member.profile.get("wrapper_variables") or os.path.exists(member.environment_path):
        lines.append(("EnvironmentFile", member.environment_path))
    return lines


def _lift_restrictions(member: Member, settings: Sequence[tuple[str, str]]) -> Settings:
    """Return the settings that lift those restrictions of the operator's unit with which a member cannot run."""
    restricted = {name for name, _value in settings}
    store = str(member.profile.get("db_path") or "")
    lines: Settings = []
    for name in _PATH_LISTS if store else ():
        values = unit_file.list_values(settings, name)
        optional = [_with_optional(value, store) for value in values]
        if optional != values:
            # A member's store is not at this path, and systemd starts no unit with a path that does not exist.
            lines += [(name, ""), *((name, Verbatim(value)) for value in optional)]
    if restricted & _FILE_RESTRICTIONS:
        # "-": the directory is created later than the unit.
        guard_paths = [guard_directory(member.unit), parent(progress_path(member.unit))]
        paths = [member.raft_dir, *([member_path(store)] if store else []), *guard_paths]
        lines.append(("BindPaths", Words(f"-{path}" for path in paths)))
    # For ExecStartPre=: systemctl uses a Unix socket.
    if "RestrictAddressFamilies" in restricted:
        lines.append(("RestrictAddressFamilies", "AF_UNIX"))
    if "NoExecPaths" in restricted:
        lines.append(("ExecPaths", Words(["/usr/bin", "/usr/lib", "-/usr/lib64", "-/bin", "-/lib", "-/lib64"])))
    return lines


def _with_optional(value: str, store: str) -> str:
    """Prefix each path in a list with ``-`` if it is the block store or inside it, so that it may be missing."""
    return re.sub(rf"""(?<![^\s"'])(\+?{re.escape(store)}(?=[/:\s"']|$))""", r"-\1", value)


# --- a joiner --------------------------------------------------------------------------------------------------------


def _joiner_unit(member: Member) -> str:
    after = dict.fromkeys(["network-online.target", *(member.profile.get("after") or [])])
    return unit(
        {
            "Unit": [
                ("Description", f"ev-node sequencer cluster member ({member.unit})"),
                ("Wants", "network-online.target"),
                ("After", Units(after)),
                *_joiner_conditions(member),
            ],
            # The first drop-in resets the check, and the last one repeats it.
            "Service": [*_joiner_service(member), _start_check(member)],
            "Install": [("WantedBy", "multi-user.target")],
        },
        comments=[f"{MARK}: made from the unit of the sequencer. Changes here are overwritten; use a drop-in."],
    )


def _joiner_conditions(member: Member) -> Settings:
    # Without the mode link this member cannot be started, neither by hand nor at boot.
    return [("AssertPathExists", f"{member.config_dir}/{member.unit}/current"), *_common_unit(member)]


def _joiner_service(member: Member) -> Settings:
    profile = member.profile
    lines: Settings = [("Type", "exec"), ("User", str(profile["user"])), ("Group", str(profile["group"]))]
    if profile.get("working_directory"):
        # "-": the sequencer's may not exist on this host, and no path of a member depends on it.
        lines.append(("WorkingDirectory", f"-{profile['working_directory']}"))
    # First, because it replaces Environment=, which every EnvironmentFile= overrides.
    variable_files = [member.environment_path] if profile.get("environment") else []
    files = [*variable_files, *(profile.get("member_environment_files") or [])]
    lines += [("EnvironmentFile", path) for path in files]
    if (profile.get("member_environment_files") or []) != (profile.get("environment_files") or []):
        # The sequencer's service account can write one of these files: it must not choose what runs on this host.
        lines.append(("UnsetEnvironment", Words(CODE_LOADING)))
    lines += _node_service(member)
    if profile.get("limit_nofile"):
        lines.append(("LimitNOFILE", str(profile["limit_nofile"])))
    return [*lines, *_hardening(member)]


def _hardening(member: Member) -> Settings:
    profile = member.profile
    lines: Settings = [
        ("NoNewPrivileges", "yes"),
        ("ProtectSystem", "full"),
        ("ProtectKernelTunables", "yes"),
        ("ProtectKernelModules", "yes"),
        ("ProtectControlGroups", "yes"),
        ("RestrictSUIDSGID", "yes"),
        ("RestrictRealtime", "yes"),
        ("LockPersonality", "yes"),
    ]
    store = profile.get("db_path")
    stores = [store, member_path(str(store))] if store else []
    written_paths = [str(path) for path in (profile["home"], *stores, member.raft_dir) if path]
    writable = [path for path in written_paths if any(is_within(path, tree) for tree in _READ_ONLY)]
    if writable:
        # "-": the directory may be created later than the unit.
        lines.append(("ReadWritePaths", Words(f"-{path}" for path in dict.fromkeys(writable))))
    signer = (profile.get("signer") or {}).get("path")
    paths = [*written_paths, profile["binary"], profile.get("passphrase_file"), profile.get("jwt_file"), signer]
    values = [word.rpartition("=")[2] for word in profile.get("application_flags") or []]
    used = [str(path) for path in [*paths, *values, profile.get("working_directory")] if path]
    if any(is_within(path, home) for path in used for home in _HOMES):
        lines.append(("ProtectHome", "no"))
    else:
        lines.append(("ProtectHome", "yes"))
    return lines
