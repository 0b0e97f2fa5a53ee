# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check the sequencer's unit, its environment files and its process."""

from __future__ import annotations

import re
from collections.abc import Mapping

from ...module_utils._node import flags
from ...module_utils._system.expansion import EXPANDABLE, is_expandable
from ...module_utils._system.paths import CONFIG_DIR
from ...module_utils._types.readings import Access, Probed, ProcessFacts
from .._config.profile import ProfileBuilder
from .._findings.finding import BLOCK, WARN, declare_rule

# Tolerance when the time of a file is compared with the start of a process: the start is known in whole seconds, and
# counts from a boot time that clock corrections shift.
_CLOCK_SLACK_S = 5.0
# Lowest LimitNOFILE= without a problem. The store keeps dozens of files open, and each client and peer needs a socket.
_MIN_OPEN_FILES = 4096
# Absolute path without glob characters. systemd expands a pattern on each host by itself, and ignores a relative path.
_ONE_FILE = re.compile(r"/[^*?\[\\]*\Z")


UNIT_MISSING = declare_rule(
    "unit-missing",
    BLOCK,
    why="The unit in `evnode_service` does not exist.",
    evidence="the units known to systemd, and every node process on the host.",
    remedy="set evnode_service to the name of the sequencer's unit",
)
UNIT_INACTIVE = declare_rule(
    "unit-inactive",
    BLOCK,
    why="The chain must be producing blocks before a migration.",
    evidence="the unit's main process, and every node process on the host.",
    remedy="start the sequencer. It must be producing blocks before the migration",
)
NOT_EVNODE = declare_rule(
    "not-evnode",
    BLOCK,
    why="The unit's main process is not an ev-node, and it does not have exactly one ev-node among its descendants.",
    evidence="the unit's command line, and every node process on the host.",
    remedy="set evnode_service to the unit that runs the node",
)
SEVERAL_COMMANDS = declare_rule(
    "several-commands",
    BLOCK,
    why="The members' units can have only one `ExecStart=` command.",
    evidence="the unit files.",
    remedy="keep only the ExecStart= line that starts the node",
)
EXEC_PREFIX = declare_rule(
    "exec-prefix",
    BLOCK,
    why="With the prefix `+` or `!`, the node does not run as the account in `User=`.",
    evidence="`ExecStart=`.",
    remedy="remove the prefix, and set the account with User=",
)
FEW_OPEN_FILES = declare_rule(
    "few-open-files",
    WARN,
    why="The block store, each peer and each client use file descriptors, and members inherit the sequencer's limit.",
    evidence=f"`LimitNOFILE=` of the unit is below {_MIN_OPEN_FILES}.",
    remedy=f"set LimitNOFILE= to {_MIN_OPEN_FILES} or more. Members get the same limit",
)
UNIT_FILE_WRITABLE = declare_rule(
    "unit-file-writable",
    BLOCK,
    why="The service account can write to a unit file, and can therefore make systemd run commands as root.",
    evidence="owners, groups, ACLs and modes of the unit files and all their parent directories.",
    message="The service account can change the unit and so run commands as root: {found}",
    remedy="install root-owned unit files in /etc/systemd/system, and run systemctl daemon-reload. The node needs no "
    "restart",
)
ROOT_COMMAND_EXPOSED = declare_rule(
    "root-command-exposed",
    WARN,
    why="The unit runs a command as root (prefix `+` or `!`, or `PermissionsStartOnly=yes`), and the service account "
    "can write to that command's executable or to an environment file of the unit. The account can therefore become "
    "root, with or without a cluster: every command of a unit gets the variables from these files, including "
    "`LD_PRELOAD`. If the node also reads such a file itself, make it group-readable (`chmod g+r`).",
    evidence="the unit, and owners, groups, ACLs and modes of these files and all their parent directories.",
    remedy="make the file and its parent directories writable by root only, then review its contents. The node needs "
    "no restart",
)
UNIT_NOT_LOADED = declare_rule(
    "unit-not-loaded",
    BLOCK,
    why="The members' units are derived from the unit as systemd loaded it, but its files have changed since then.",
    evidence="`NeedDaemonReload` of the unit. If all units have that flag, the change times of the unit's files.",
    remedy="run systemctl daemon-reload",
)


def check_unit(builder: ProfileBuilder, probed: Probed) -> None:
    raw, properties = builder.raw, builder.raw["properties"]
    unit, process, declared = raw["unit"], raw.get("process"), raw["unit_settings"]
    if properties["LoadState"] == "not-found":
        builder.add_problem(UNIT_MISSING, f"The unit {unit}.service does not exist")
        return
    if not process:
        finding = f"{unit}.service is {properties['ActiveState']}"
        builder.add_problem(UNIT_INACTIVE, finding)
    if not builder.is_node:
        command = " ".join([raw["binary"] or "nothing", *flags.mask_arguments(builder.arguments[:1])])
        builder.add_problem(
            NOT_EVNODE,
            f"{unit}.service runs {command}, which is not an ev-node start command and does not start a node",
        )
    if declared["commands"] > 1:
        builder.add_problem(SEVERAL_COMMANDS, f"{unit}.service has {declared['commands']} ExecStart= lines")
    if set(declared["flags"]) & {"privileged", "no-setuid", "ambient"}:
        builder.add_problem(EXEC_PREFIX, f"ExecStart= of {unit}.service has the prefix + or !, which overrides User=")
    if properties["LimitNOFILE"] < _MIN_OPEN_FILES:
        builder.add_problem(
            FEW_OPEN_FILES,
            f"{unit}.service is limited to {properties['LimitNOFILE']} open files, including sockets",
        )
    for reason in declared["exposed_unit_files"]:
        builder.add_problem(UNIT_FILE_WRITABLE, reason)
    for file in declared["exposed_root_commands"]:
        move = (
            f"move {file['path']} to a directory that only root can write to, update its path in the unit, and run "
            "systemctl daemon-reload"
        )
        fix = f"run {file['remedy']}" if file["exposed_path"] == file["path"] else move
        builder.add_problem(
            ROOT_COMMAND_EXPOSED,
            f"{raw['account']['user']} can become root: {unit}.service runs {' and '.join(file['commands'])} as "
            f"root with the contents of {file['path']}, and {file['reason']}",
            f"{fix}, then review the file's contents. The node needs no access to it and no restart, because systemd "
            "reads it as root",
        )
    if properties["NeedDaemonReload"] and not raw["managed"]:
        builder.add_problem(UNIT_NOT_LOADED, f"The files of {unit}.service have changed since systemd loaded them")
    if process:
        _check_process(builder, process, probed)


STARTED_BY_SCRIPT = declare_rule(
    "started-by-script",
    BLOCK,
    why="The unit starts the node through a script or a supervisor such as cosmovisor, and this wrapper cannot be "
    "bypassed. Normally, members start the node directly, with its current command line, working directory and "
    "environment. Root installs the binary on all members, so its path must appear in the unit, or in a script that "
    "the unit runs and only root can write. A rollback restores the wrapper.",
    evidence="the unit's processes, and the scripts in its command line.",
    remedy="change the unit to start the node directly, or have the script start it with exec, and restart the "
    "sequencer{downtime}",
)


def check_wrapper(builder: ProfileBuilder) -> None:
    """Check that the node can be started without the script or supervisor that the unit starts."""
    wrapper = builder.raw["wrapper"]
    if not wrapper:
        return
    problem, command = wrapper["problem"] or builder.unconfirmed_binary, wrapper["command"]
    if problem and problem == builder.unconfirmed_binary and is_expandable(builder.raw["binary"]):
        # In evnode_overrides, the path would become a template.
        problem = (
            f"starts a binary whose path contains {EXPANDABLE}",
            "move the binary to a path without these characters, and restart the sequencer",
        )
    if not problem and wrapper["stays"] and not builder.logs_blocks():
        problem = (
            "hides the node's exit code. Its log is not in the journal either, so a clean stop cannot be verified",
            f"add exec before the node's command in {command}, and restart the sequencer",
        )
    if problem:
        finding, remedy = problem
        builder.add_problem(
            STARTED_BY_SCRIPT,
            f"{builder.raw['unit']}.service starts the node through {command}, which {finding}",
            remedy,
            ends_with_restart=problem != builder.unconfirmed_binary,
        )


BINARY_REPLACED = declare_rule(
    "binary-replaced",
    BLOCK,
    why="The binary on disk is not the one that is running. Members would get the version on disk, and the state "
    "format changes between versions.",
    evidence="the checksum of the file, compared with that of the running binary.",
    remedy="restart the sequencer{downtime} with the binary that the cluster should run",
)
UNIT_CHANGED = declare_rule(
    "unit-changed",
    BLOCK,
    why="The unit's arguments differ from those of the running node. Members get the unit's arguments, because an "
    "account can start its own process with any arguments.",
    evidence="the unit and its environment files, compared with the command line of the process.",
    remedy="restart the sequencer{downtime}, or revert the change to its unit or environment files",
)
CONFINED = declare_rule(
    "confined",
    WARN,
    why="An AppArmor profile or SELinux policy written for the single sequencer may prevent the node from reading "
    "its new configuration or writing its Raft log.",
    evidence="`/proc/<pid>/attr/current` of the node.",
    remedy=f"allow access to the Raft directory and to the files under {CONFIG_DIR} in that policy, on all members",
)
OTHER_ACCOUNT = declare_rule(
    "other-account",
    BLOCK,
    why="The node runs as a different account than the one in the unit, so files would get the wrong owner.",
    evidence="the uid of the process.",
    remedy="correct User= in the unit, and restart the sequencer{downtime}",
)
YAML_NEWER = declare_rule(
    "yaml-newer",
    WARN,
    why="The node reads `evnode.yaml` only at startup, and the file has been modified since. Members get its current "
    "contents.",
    evidence="the file's modification time, compared with the start time of the process.",
    remedy="check that the file has the settings that the cluster should use. Members get its current contents",
)


def _arguments_differ(builder: ProfileBuilder) -> bool:
    process, declared = builder.raw.get("process"), builder.raw["unit_settings"]
    if not process or builder.raw["managed"]:
        return False
    return [*declared["exec_start"][1:], declared["db_path"]] != [*process["argv"][1:], process["db_path"]]


def lacks_variables(builder: ProfileBuilder, probed: Probed) -> bool:
    """Return whether the command line is unknown, because it needs a missing or unreadable environment file."""
    paths = probed.get("paths") or {}
    is_unread = any(file["unread"] for file in builder.raw["unit_settings"]["exposed_files"]) or any(
        not optional and path in paths and not paths[path]["present"] for optional, path in builder.environment_files()
    )
    return is_unread and (not builder.raw.get("process") or _arguments_differ(builder))


def _check_process(builder: ProfileBuilder, process: ProcessFacts, probed: Probed) -> None:
    raw, unit = builder.raw, builder.raw["unit"]
    running, installed = probed.get("running_sha256"), probed.get("binary_sha256")
    if installed and (process["exe_deleted"] or (running and running != installed)):
        builder.add_problem(BINARY_REPLACED, f"{raw['binary']} has been replaced since the node started")
    if raw["managed"]:
        return
    if _arguments_differ(builder) and not lacks_variables(builder, probed):
        builder.add_problem(UNIT_CHANGED, f"{unit}.service has different arguments than the running node")
    if process.get("confined"):
        builder.add_problem(
            CONFINED,
            f"The node is confined by {process['confined']}",
            f"allow access to {raw['home']}/raft and the files under {CONFIG_DIR} in that policy, on all members",
        )
    if process["uid"] != raw["account"]["uid"]:
        builder.add_problem(
            OTHER_ACCOUNT, f"The node runs as uid {process['uid']}, but its unit specifies {raw['account']['user']}"
        )
    changed, started = raw["yaml"].get("changed"), process.get("started")
    if changed and started and changed > started + _CLOCK_SLACK_S:
        builder.add_problem(YAML_NEWER, f"{raw['yaml']['path']} was modified after the node started")


ENVIRONMENT_FILE_UNREAD = declare_rule(
    "environment-file-unread",
    BLOCK,
    why="If the service account can write or replace an environment file, the collection reads it as that account, "
    "up to 64 KiB. This file is larger or the account cannot read it, so members would start without its variables.",
    evidence="owners, groups, ACLs and modes of the file and all its parent directories.",
    message="An environment file could not be read: {found}",
    remedy="make the file readable by the service account, and keep it within 64 KiB. The node needs no restart",
)
ENVIRONMENT_FILE_PATTERN = declare_rule(
    "environment-file-pattern",
    BLOCK,
    why="A wildcard can match different files on each host, and systemd ignores relative paths, so members could "
    "start without the variables.",
    evidence="`EnvironmentFile=`.",
    remedy="list each file by its absolute path, without wildcards",
)
ENVIRONMENT_FILE_MISSING = declare_rule(
    "environment-file-missing",
    BLOCK,
    why="systemd does not start a unit whose environment file is missing, so the sequencer could not be restarted.",
    evidence="`EnvironmentFile=`, and whether the file exists.",
    remedy="restore the file, or make it optional by prefixing its path with '-' in the unit",
)


def check_environment_files(builder: ProfileBuilder, paths: Mapping[str, Access]) -> None:
    unit = builder.raw["unit"]
    for file in builder.raw["unit_settings"]["exposed_files"]:
        if file["unread"]:
            builder.add_problem(
                ENVIRONMENT_FILE_UNREAD,
                f"{file['reason']}, so {file['path']} is read as {builder.raw['account']['user']}, "
                f"and {file['unread']}",
                f"make {file['path']} readable by that user. The node needs no restart",
            )
    for optional, path in builder.environment_files():
        if not _ONE_FILE.match(path):
            builder.add_problem(
                ENVIRONMENT_FILE_PATTERN,
                f"EnvironmentFile= of {unit}.service is {path}, which is not the absolute path of a single file",
            )
        elif not optional and path in paths and not paths[path]["present"]:
            builder.add_problem(
                ENVIRONMENT_FILE_MISSING,
                f"EnvironmentFile= of {unit}.service is {path}, which does not exist, so the node could not be "
                "restarted",
            )
