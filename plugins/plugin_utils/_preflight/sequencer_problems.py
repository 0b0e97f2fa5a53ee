# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the errors that prevent a sequencer's migration, and the warnings about it."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping

from ...module_utils._node import flags, version
from ...module_utils._node.assumptions import RAFT_SETTINGS
from ...module_utils._system import unit_writer
from ...module_utils._system.errors import HaError
from ...module_utils._system.expansion import EXPANDABLE, is_expandable
from ...module_utils._system.paths import CONFIG_DIR
from ...module_utils._types.profile import Problem, Profile
from ...module_utils._types.readings import NO_ANSWER, Access, NodeAnswer, Probed, ProbeResult, ProcessFacts, SignerFile
from .._config.profile import Reading, proposer_of
from .._config.unfit import BAD_FLAG, BAD_SETTING, DA_ADDRESS_MISSING, NAMESPACE_MISSING, unfit
from .._findings.finding import ALL, BLOCK, RULES, WARN, Finding, declare_rule
from .._findings.typed_command import typed_command

# Tolerance when the time of a file is compared with the start of a process: the start is known in whole seconds, and
# counts from a boot time that clock corrections shift.
_CLOCK_SLACK_S = 5.0
# Report a missed block time if the measured block interval exceeds this multiple of it.
_MAX_INTERVAL_FACTOR = 1.25
# Lowest LimitNOFILE= without a problem. The store keeps dozens of files open, and each client and peer needs a socket.
_MIN_OPEN_FILES = 4096
# Absolute path without glob characters. systemd expands a pattern on each host by itself, and ignores a relative path.
_ONE_FILE = re.compile(r"/[^*?\[\\]*\Z")


def findings_of(profile: Profile | None, member: str = ALL) -> list[Finding]:
    """Return the problems in a profile, which has them in the released format of sequencer_info."""
    return [_as_finding(problem, member) for problem in profile["problems"]] if profile else []


def _as_finding(problem: Problem, member: str) -> Finding:
    rule, restarts = RULES[problem["id"].replace("_", "-")], problem.get("ends_with_restart", False)
    return rule(
        member, "a sequencer that can be migrated", problem["found"], problem["remedy"], ends_with_restart=restarts
    )


def checked_profile(reading: Reading, result: ProbeResult) -> Profile:
    """Return the sequencer's profile with its problems."""
    probed = reading.with_files(result)
    _find_problems(reading, probed, proposer_of(probed))
    return reading.profile(result)


def _find_problems(reading: Reading, probed: Probed, proposer: str | None) -> None:
    """Add the sequencer's problems to ``reading``. ``probed``: the result of the probe.

    One cause gives one problem: a check is skipped if its input is missing for a reason that is already reported.
    """
    if _check_home(reading) or _check_restored_home(reading):
        return
    if _check_running_binary(reading, probed) or _check_framework(reading, probed):
        return
    _check_unit(reading, probed)
    # The other checks use the unit's command line, which has to be that of a node.
    if reading.raw["properties"]["LoadState"] == "not-found" or not reading.is_node:
        return
    paths = probed.get("paths") or {}
    _check_wrapper(reading)
    _check_binary(reading, probed)
    _check_environment_files(reading, paths)
    if _lacks_variables(reading, probed):
        reading.flags_known = False
        return
    _check_argument_text(reading)
    has_home = _has_home(reading, probed)
    if has_home:
        _check_files(reading, probed)
    else:
        reading.yaml_known = False
    _check_settings(reading, probed)
    _check_chain(reading, probed.get("node", NO_ANSWER))
    # A full node needs no signer, and ``not-aggregator`` is reported for it.
    is_full_node = reading.is_alone and reading.knows("node.aggregator") and not reading.is_on("node.aggregator")
    if has_home and not is_full_node:
        _check_signer(reading, probed.get("signer") or {"present": False, "address": None}, proposer, probed)
    _check_secret_permissions(reading, paths)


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


def _check_unit(reading: Reading, probed: Probed) -> None:
    raw, properties = reading.raw, reading.raw["properties"]
    unit, process, declared = raw["unit"], raw.get("process"), raw["unit_settings"]
    if properties["LoadState"] == "not-found":
        reading.add_problem(UNIT_MISSING, f"The unit {unit}.service does not exist")
        return
    if not process:
        finding = f"{unit}.service is {properties['ActiveState']}"
        reading.add_problem(UNIT_INACTIVE, finding)
    if not reading.is_node:
        command = " ".join([raw["binary"] or "nothing", *flags.mask_arguments(reading.arguments[:1])])
        reading.add_problem(
            NOT_EVNODE,
            f"{unit}.service runs {command}, which is not an ev-node start command and does not start a node",
        )
    if declared["commands"] > 1:
        reading.add_problem(SEVERAL_COMMANDS, f"{unit}.service has {declared['commands']} ExecStart= lines")
    if set(declared["flags"]) & {"privileged", "no-setuid", "ambient"}:
        reading.add_problem(EXEC_PREFIX, f"ExecStart= of {unit}.service has the prefix + or !, which overrides User=")
    if properties["LimitNOFILE"] < _MIN_OPEN_FILES:
        reading.add_problem(
            FEW_OPEN_FILES,
            f"{unit}.service is limited to {properties['LimitNOFILE']} open files, including sockets",
        )
    for reason in declared["exposed_unit_files"]:
        reading.add_problem(UNIT_FILE_WRITABLE, reason)
    for file in declared["exposed_root_commands"]:
        move = (
            f"move {file['path']} to a directory that only root can write to, update its path in the unit, and run "
            "systemctl daemon-reload"
        )
        fix = f"run {file['remedy']}" if file["exposed_path"] == file["path"] else move
        reading.add_problem(
            ROOT_COMMAND_EXPOSED,
            f"{raw['account']['user']} can become root: {unit}.service runs {' and '.join(file['commands'])} as "
            f"root with the contents of {file['path']}, and {file['reason']}",
            f"{fix}, then review the file's contents. The node needs no access to it and no restart, because systemd "
            "reads it as root",
        )
    if properties["NeedDaemonReload"] and not raw["managed"]:
        reading.add_problem(UNIT_NOT_LOADED, f"The files of {unit}.service have changed since systemd loaded them")
    if process:
        _check_process(reading, process, probed)


PATH_OUTSIDE_HOME = declare_rule(
    "path-outside-home",
    BLOCK,
    why="On every member, the collection accesses the node's home, block store, signing key, passphrase and JWT "
    "secret as root. A file that the service account can write may therefore only specify paths inside the node's "
    "home, and only a home inside the account's own home directory. This applies to `evnode.yaml` and to each "
    "`EnvironmentFile=`. It also applies to relative paths if a script starts the node, because the account can "
    "choose the working directory.",
    evidence="these files, with owners, groups, ACLs and modes of each file and all its parent directories.",
    message="A path that the service account controls cannot be used as root: {found}",
    remedy="confirm the path by setting it in evnode_overrides, or make the file that sets it writable by root only. "
    "The node needs no restart",
)


def _check_home(reading: Reading) -> bool:
    """Return whether the home is refused as the service account chose it. The node's files are then unknown."""
    if not reading.raw["exposed_home"]:
        return False
    for finding, remedy in reading.refused_paths():
        reading.add_problem(PATH_OUTSIDE_HOME, finding, remedy)
    return True


RESTORED_HOME = declare_rule(
    "restored-home",
    BLOCK,
    why="The node home is a copy of a cluster member's, without the member's configuration in `/etc/evnode-ha`. The "
    "node cannot start on it. If its links were repaired by hand, it would sign the heights after the copy again. The "
    "sequencer's other settings are not checked.",
    evidence="`data` and `config/evnode.yaml` in the home.",
    remedy=f"if all members are lost, run {typed_command('restore', evnode_restore_from='HOME')} and see "
    "docs/operate/backup.md#restore-from-a-node-home",
)


def _check_restored_home(reading: Reading) -> bool:
    """Return whether the home is that of a member of a lost cluster."""
    links, home = reading.raw.get("member_links"), reading.raw["home"]
    if not links:
        return False
    reading.yaml_known = False
    reading.add_problem(
        RESTORED_HOME,
        f"{home} is the home of a cluster member, with broken links into {CONFIG_DIR}: {', '.join(links)}",
        f"do not repair the links, or the node may double-sign. If all members are lost, run "
        f"{typed_command('restore', evnode_restore_from=home)} and see docs/operate/backup.md#restore-from-a-node-home",
    )
    return True


OTHER_BINARY = declare_rule(
    "other-program",
    BLOCK,
    why="The running binary is not the one in the unit. Either the unit was changed after the start, or the service "
    "account started a different binary. The sequencer's other settings are not checked.",
    evidence="the binary in the unit, compared with that of the process.",
    remedy="put the binary that the cluster should run in ExecStart=, and restart the sequencer{downtime}",
)


def _check_running_binary(reading: Reading, probed: Probed) -> bool:
    """Return whether the running binary differs from the one in the unit."""
    if not reading.runs_node:
        return False
    running, named = reading.raw["process"]["exe"] if reading.raw["process"] else "", reading.raw["binary"] or ""
    alike = os.path.basename(running) == os.path.basename(named)
    if not running or alike or probed.get("running_sha256") == probed.get("binary_sha256"):
        return False
    reading.add_problem(
        OTHER_BINARY,
        f"{reading.raw['unit']}.service is configured to run {named or 'nothing'}, but the running binary is {running}",
    )
    return True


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


def _check_wrapper(reading: Reading) -> None:
    """Check that the node can be started without the script or supervisor that the unit starts."""
    wrapper = reading.raw["wrapper"]
    if not wrapper:
        return
    problem, command = wrapper["problem"] or reading.unconfirmed_binary, wrapper["command"]
    if problem and problem == reading.unconfirmed_binary and is_expandable(reading.raw["binary"]):
        # In evnode_overrides, the path would become a template.
        problem = (
            f"starts a binary whose path contains {EXPANDABLE}",
            "move the binary to a path without these characters, and restart the sequencer",
        )
    if not problem and wrapper["stays"] and not reading.logs_blocks():
        problem = (
            "hides the node's exit code. Its log is not in the journal either, so a clean stop cannot be verified",
            f"add exec before the node's command in {command}, and restart the sequencer",
        )
    if problem:
        finding, remedy = problem
        reading.add_problem(
            STARTED_BY_SCRIPT,
            f"{reading.raw['unit']}.service starts the node through {command}, which {finding}",
            remedy,
            ends_with_restart=problem != reading.unconfirmed_binary,
        )


EV_ABCI = declare_rule(
    "ev-abci",
    BLOCK,
    why="An ev-abci node uses the same key to sign blocks and as its P2P identity. Nodes with the same identity "
    "refuse to connect to each other, so such a chain cannot run as a cluster. The sequencer's other settings are "
    "not checked.",
    evidence="the node's home has `config/priv_validator_key.json` and no `signer.json`.",
    remedy="keep this chain on a single sequencer. The signing key is also the node's P2P identity, so a second node "
    "cannot use it",
)


def _check_framework(reading: Reading, probed: Probed) -> bool:
    """Return whether this is an ev-abci chain. It has none of the files that the other checks expect."""
    paths = probed.get("paths") or {}
    if not ("cometbft_key" in paths and paths["cometbft_key"]["present"]) or _has_signer_file(probed):
        return False
    reading.add_problem(
        EV_ABCI, f"This is an ev-abci chain (it signs with {reading.cometbft_key}), which cannot run as a cluster"
    )
    return True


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


def _arguments_differ(reading: Reading) -> bool:
    process, declared = reading.raw.get("process"), reading.raw["unit_settings"]
    if not process or reading.raw["managed"]:
        return False
    return [*declared["exec_start"][1:], declared["db_path"]] != [*process["argv"][1:], process["db_path"]]


def _lacks_variables(reading: Reading, probed: Probed) -> bool:
    """Return whether the command line is unknown, because it needs a missing or unreadable environment file."""
    paths = probed.get("paths") or {}
    is_unread = any(file["unread"] for file in reading.raw["unit_settings"]["exposed_files"]) or any(
        not optional and path in paths and not paths[path]["present"] for optional, path in reading.environment_files()
    )
    return is_unread and (not reading.raw.get("process") or _arguments_differ(reading))


def _check_process(reading: Reading, process: ProcessFacts, probed: Probed) -> None:
    raw, unit = reading.raw, reading.raw["unit"]
    running, installed = probed.get("running_sha256"), probed.get("binary_sha256")
    if installed and (process["exe_deleted"] or (running and running != installed)):
        reading.add_problem(BINARY_REPLACED, f"{raw['binary']} has been replaced since the node started")
    if raw["managed"]:
        return
    if _arguments_differ(reading) and not _lacks_variables(reading, probed):
        reading.add_problem(UNIT_CHANGED, f"{unit}.service has different arguments than the running node")
    if process.get("confined"):
        reading.add_problem(
            CONFINED,
            f"The node is confined by {process['confined']}",
            f"allow access to {raw['home']}/raft and the files under {CONFIG_DIR} in that policy, on all members",
        )
    if process["uid"] != raw["account"]["uid"]:
        reading.add_problem(
            OTHER_ACCOUNT, f"The node runs as uid {process['uid']}, but its unit specifies {raw['account']['user']}"
        )
    changed, started = raw["yaml"].get("changed"), process.get("started")
    if changed and started and changed > started + _CLOCK_SLACK_S:
        reading.add_problem(YAML_NEWER, f"{raw['yaml']['path']} was modified after the node started")


HOME_UNKNOWN = declare_rule(
    "home-unknown",
    BLOCK,
    why="The node's home holds its configuration, keys and block store, so the checks that need them are skipped. "
    "Without `--home`, ev-node uses `$HOME/.<application>`, with a name that is compiled into the binary.",
    evidence="`evnode_overrides`, `--home`, or the default that `<binary> start --help` prints; and whether the "
    "service account can read a genesis, a node key or an `evnode.yaml` there.",
    message="The node's home directory was not found: {found}",
    remedy="set home in evnode_overrides to the directory that the node uses, or add --home to its command line and "
    "restart the sequencer{downtime}",
)
YAML_MISSING = declare_rule(
    "yaml-missing",
    WARN,
    why="A node without `evnode.yaml` is configured correctly only if all its settings are flags.",
    evidence="`config/evnode.yaml` in the node's home.",
    remedy="restore the file, unless all settings are on the command line",
)
YAML_UNREADABLE = declare_rule(
    "yaml-unreadable",
    BLOCK,
    why="A node that cannot read `evnode.yaml` silently starts with default settings.",
    evidence="an attempt to read the file as the service account.",
    remedy="make the file readable by the service account, and restart the sequencer{downtime}",
)
GENESIS_MISSING = declare_rule(
    "genesis-missing",
    BLOCK,
    why="The genesis file is needed to check that a new member belongs to the same chain.",
    evidence="`config/genesis.json` in the node's home, read as the service account.",
    remedy="restore the file, and make it readable by the service account",
)
NODE_KEY_MISSING = declare_rule(
    "node-key-missing",
    BLOCK,
    why="The node's peer id is derived from this key.",
    evidence="`config/node_key.json`.",
    remedy="restore the file, and make it readable by the service account",
)
BINARY_MISSING = declare_rule(
    "binary-missing",
    BLOCK,
    why="Members get a copy of the sequencer's binary, but the file does not exist.",
    evidence="the path of the binary in the unit.",
    remedy="restore the binary at this path, or correct binary in evnode_overrides if it is set",
)
BINARY_NOT_EXECUTABLE = declare_rule(
    "binary-not-executable",
    BLOCK,
    why="The service account cannot execute the binary, so the node could not be restarted.",
    evidence="the account's permissions.",
    remedy="give the service account execute permission on the binary and all its parent directories",
)
BINARY_WITHOUT_RAFT = declare_rule(
    "binary-without-raft",
    BLOCK,
    why="The binary does not support all required Raft settings. It would ignore them and not start as a member.",
    evidence="the binary's `--help` output.",
    remedy=f"upgrade the single sequencer to ev-node {version.OLDEST_TESTED} or later as a separate step, then migrate",
)
VERSION_UNTESTED = declare_rule(
    "version-untested",
    WARN,
    why=f"The collection is tested with {version.TESTED}, and flags, RPC and Raft behaviour change between versions.",
    evidence="the ev-node module in the binary's Go build information, or the output of `<binary> version`. There is "
    "no warning if neither has a version.",
    remedy="if the version is older, upgrade the single sequencer first. If it is newer, check for a newer release "
    "of this collection, or try migration and rollback on a test chain first",
)


def _check_binary(reading: Reading, probed: Probed) -> None:
    raw = reading.raw
    if probed.get("binary_sha256") is None:
        reading.add_problem(BINARY_MISSING, f"{raw['binary'] or 'The binary'} does not exist")
    elif probed.get("binary_executable") is False:
        reading.add_problem(
            BINARY_NOT_EXECUTABLE,
            f"{raw['account']['user']} cannot execute {raw['binary']}, so the node could not be restarted",
        )
    settings, found = probed.get("binary_settings"), probed.get("binary_version") or ""
    missing = [] if settings is None else sorted(set(RAFT_SETTINGS) - set(settings))
    if missing:
        reading.add_problem(
            BINARY_WITHOUT_RAFT, f"{raw['binary']} --help does not list the Raft settings {', '.join(missing)}"
        )
    elif version.is_newer(found):
        reading.add_problem(
            VERSION_UNTESTED,
            f"{raw['binary']} has version {found}, which is newer than the tested {version.TESTED}",
            "check for a newer release of this collection, or try migration and rollback on a test chain first",
        )
    elif version.is_older(found):
        reading.add_problem(
            VERSION_UNTESTED,
            f"{raw['binary']} has version {found}, which is older than the tested {version.TESTED}",
            "upgrade the single sequencer first, unless this is the version of your application rather than of ev-node",
        )


def _has_home(reading: Reading, probed: Probed) -> bool:
    """Return whether the node's home was found. If not, report that, unless another problem is the reason."""
    raw, user = reading.raw, reading.raw["account"]["user"]
    add_flag = "add --home with the node's current home directory to its command line, and restart the sequencer"
    if not raw["home"]:
        # The default home is read from the binary, which has to be able to run as the unit's account.
        causes = [BINARY_MISSING, BINARY_NOT_EXECUTABLE, OTHER_ACCOUNT]
        if reading.is_alone:  # preflight does not report a stopped cluster member
            causes.append(UNIT_INACTIVE)
        if not any(RULES[_as_finding(problem, ALL).id] in causes for problem in reading.problems):
            override = "" if raw["wrapper"] else "set home in evnode_overrides (no restart), or "
            reading.add_problem(
                HOME_UNKNOWN,
                f"the command line has no --home, and {raw['home_error']}",
                override + add_flag,
                ends_with_restart=True,
            )
        return False
    if probed.get("genesis") or probed.get("peer_id") or raw["yaml"].get("readable"):
        return True
    if reading.overrides.get("home"):
        source, remedy = "home in evnode_overrides", "correct home in evnode_overrides"
    elif reading.line.home:
        source, remedy = "--home", "restore that directory, or correct --home in the unit"
    else:
        source, remedy = "the binary's default home", "set home in evnode_overrides to the directory that the node uses"
    reading.add_problem(
        HOME_UNKNOWN,
        f"{source} is {raw['home']}, and {user} can read no genesis, node key or evnode.yaml in {raw['home']}/config",
        f"{remedy}. If the files exist, make them readable by {user}",
    )
    return False


def _check_files(reading: Reading, probed: Probed) -> None:
    raw = reading.raw
    source = raw["yaml"]
    # A running node has opened its signer. If none is at the default path, the node read the path from the file.
    needs_yaml = (
        raw.get("process")
        and reading.settings["signer.signer_path"].origin == "default"
        and "signer_path" not in reading.overrides
        and reading.value("signer.signer_type") == "file"
        and not _has_signer_file(probed)
    )
    if not source["present"] and needs_yaml:
        reading.add_problem(
            YAML_UNREADABLE,
            f"{source['path']} does not exist, and the node could not restart with its flags alone",
            "restore the file. The node needs no restart",
        )
        reading.yaml_known = False
    elif not source["present"]:
        reading.add_problem(YAML_MISSING, f"{source['path']} does not exist")
    for finding, remedy in reading.refused_paths():
        reading.add_problem(PATH_OUTSIDE_HOME, finding, remedy)
    confirmed, store = reading.overrides.get("db_path"), reading.named_path("db_path")[0]
    if confirmed and reading.knows("db_path") and os.path.normpath(confirmed) != store:
        reading.add_problem(
            BAD_SETTING,
            f"db_path in evnode_overrides is {confirmed}, but the node's block store is {store}",
            "set db_path to the directory that the node uses, or remove it from evnode_overrides",
        )
    if source["present"] and not source["readable"]:
        reading.add_problem(
            YAML_UNREADABLE,
            f"{raw['account']['user']} cannot read {source['content_path']}, so the node would use its defaults",
        )
    if not probed.get("genesis"):
        reading.add_problem(
            GENESIS_MISSING,
            f"{raw['home']}/config/genesis.json does not exist, or {raw['account']['user']} cannot read it",
        )
    if not probed.get("peer_id"):
        reading.add_problem(
            NODE_KEY_MISSING, f"{raw['home']}/config/node_key.json does not exist, or does not contain a node key"
        )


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


def _check_environment_files(reading: Reading, paths: Mapping[str, Access]) -> None:
    unit = reading.raw["unit"]
    for file in reading.raw["unit_settings"]["exposed_files"]:
        if file["unread"]:
            reading.add_problem(
                ENVIRONMENT_FILE_UNREAD,
                f"{file['reason']}, so {file['path']} is read as {reading.raw['account']['user']}, "
                f"and {file['unread']}",
                f"make {file['path']} readable by that user. The node needs no restart",
            )
    for optional, path in reading.environment_files():
        if not _ONE_FILE.match(path):
            reading.add_problem(
                ENVIRONMENT_FILE_PATTERN,
                f"EnvironmentFile= of {unit}.service is {path}, which is not the absolute path of a single file",
            )
        elif not optional and path in paths and not paths[path]["present"]:
            reading.add_problem(
                ENVIRONMENT_FILE_MISSING,
                f"EnvironmentFile= of {unit}.service is {path}, which does not exist, so the node could not be "
                "restarted",
            )


def _check_argument_text(reading: Reading) -> None:
    """Report arguments that cannot be written to a member's arguments file."""
    try:
        unit_writer.arguments_file(reading.arguments)
    except HaError as exc:
        reading.add_problem(BAD_FLAG, exc.message)


DUPLICATE_FLAG = declare_rule(
    "duplicate-flag",
    WARN,
    why="If a flag is repeated, only its last value takes effect.",
    evidence="the command line.",
    remedy="keep only the last occurrence, which is the one in effect",
)
SECRET_ON_COMMAND_LINE = declare_rule(
    "secret-on-command-line",
    WARN,
    why="Every account on the host can read a process's command line.",
    evidence="the command line. The check result does not show the value.",
    remedy="move the secret to evnode.yaml, or use the variant of the flag that reads it from a file",
)
NOT_AGGREGATOR = declare_rule(
    "not-aggregator",
    BLOCK,
    why="This node does not produce blocks, so it is not the sequencer.",
    evidence="`node.aggregator`.",
    remedy="set evnode_service to the sequencer's unit",
)
RAFT_ALREADY_ON = declare_rule(
    "raft-already-on",
    BLOCK,
    why="The node is a member of a Raft cluster that this collection did not create.",
    evidence="`raft.enable`.",
    remedy="check evnode_sequencer and evnode_service. Only a single sequencer without Raft can be migrated",
)
P2P_ON_LOOPBACK = declare_rule(
    "p2p-on-loopback",
    BLOCK,
    why="New members could not connect to the sequencer.",
    evidence="`p2p.listen_address`.",
    remedy="set p2p.listen_address to 0.0.0.0 or the host's private address, and restart the sequencer{downtime}",
)


def _check_settings(reading: Reading, probed: Probed) -> None:
    for key in reading.line.duplicates:
        reading.add_problem(
            DUPLICATE_FLAG, f"{reading.line.spellings[key]} is given more than once, with different values"
        )
    for flag in flags.secret_flags(reading.arguments):
        reading.add_problem(
            SECRET_ON_COMMAND_LINE,
            f"{flag} puts a secret on the command line, where every account on the host can read it",
            "move the secret to evnode.yaml. The members also keep it there"
            if flags.node_flag_key(flag[2:])
            else "use the variant of this flag that reads the secret from a file, if there is one",
        )
    namespaces = probed.get("node", NO_ANSWER)["namespaces"]
    node_namespace = namespaces["header"] if namespaces else None
    required = {DA_ADDRESS_MISSING: "da.address", NAMESPACE_MISSING: "da.namespace"}
    for unfit_setting in unfit(reading.settings, node_namespace):
        if unfit_setting.rule not in required or reading.knows(required[unfit_setting.rule]):
            rule, finding, remedy, ends_with_restart = unfit_setting
            reading.add_problem(rule, finding, remedy, ends_with_restart=ends_with_restart)
    if not reading.is_on("node.aggregator") and reading.is_alone and reading.knows("node.aggregator"):
        reading.add_problem(NOT_AGGREGATOR, "node.aggregator is disabled, so this node does not produce blocks")
    if reading.is_on("raft.enable") and reading.is_alone:
        reading.add_problem(RAFT_ALREADY_ON, "raft.enable is set, so this node is already a Raft member")
    listen = str(reading.value("p2p.listen_address"))
    if "/127." in listen or "/ip6/::1/" in listen:
        reading.add_problem(P2P_ON_LOOPBACK, f"p2p.listen_address is {listen}, which no other host can reach")


RPC_SILENT = declare_rule(
    "rpc-silent",
    BLOCK,
    why="The collection reads height, block hash and namespaces from the RPC before, during and after the cutover.",
    evidence="no response within 5 s.",
    remedy="check the node's journal to see what it is waiting for. The migration needs the RPC to verify the chain",
)
CHAIN_STALLED = declare_rule(
    "chain-stalled",
    BLOCK,
    why="A chain that produces no blocks now will not produce any as a cluster, and this could not be distinguished "
    "from a failed migration.",
    evidence="the latest block is older than both 10 s and five block times (five lazy intervals in lazy mode).",
    message="Block production has stopped: {found}",
    remedy="restore block production first. The node's journal shows what it is waiting for, such as the DA layer or "
    "the execution client",
)
BLOCK_TIME_MISSED = declare_rule(
    "block-time-missed",
    WARN,
    why="The sequencer produces blocks more slowly than configured, and a leader must also wait for a quorum.",
    evidence=f"the median interval between the latest nine blocks is more than {_MAX_INTERVAL_FACTOR} times the block "
    "time. Not checked in lazy mode.",
    remedy="find out what slows the sequencer down. A cluster leader does the same work, and also waits for a quorum",
)


def _check_chain(reading: Reading, node: NodeAnswer) -> None:
    if not reading.raw.get("process") or not reading.is_alone:
        return
    height, age, interval = node.get("height"), node.get("age_s"), node.get("interval_s")
    if height is None:
        if reading.overrides.get("rpc_address") or reading.port("rpc.address") is not None:
            reading.add_problem(RPC_SILENT, f"The node is running, but its RPC does not respond: {node.get('reason')}")
        return
    block_time = reading.seconds("node.block_time")
    if block_time is None or not reading.knows("node.block_time", "node.lazy_mode"):
        return
    if age is None or age > reading.stale_s():
        reading.add_problem(
            CHAIN_STALLED, f"the latest block, {height}, {'has no timestamp' if age is None else f'is {age:.0f} s old'}"
        )
    elif (
        interval and block_time and interval > block_time * _MAX_INTERVAL_FACTOR and not reading.is_on("node.lazy_mode")
    ):
        reading.add_problem(
            BLOCK_TIME_MISSED, f"Blocks are produced every {interval:g} s, but the block time is {block_time:g} s"
        )


SIGNER_MISSING = declare_rule(
    "signer-missing",
    BLOCK,
    why="Members get a copy of the signing key, but the file does not exist.",
    evidence="the path that the node uses.",
    message="The signing key {found}",
    remedy="set signer_path in evnode_overrides",
)
SIGNER_NOT_PROPOSER = declare_rule(
    "signer-not-proposer",
    BLOCK,
    why="A member with the wrong key follows without errors, but exits when it becomes the leader.",
    evidence="the key's address, compared with the next proposer of the running chain or with the genesis.",
    remedy="set signer_path in evnode_overrides to the key that signs the chain's blocks",
)
PASSPHRASE_FILE_MISSING = declare_rule(
    "passphrase-file-missing",
    BLOCK,
    why="The node reads the signing key's passphrase only from a file given by a flag.",
    evidence="the command line, and whether the file exists.",
    remedy="set passphrase_file in evnode_overrides",
)
PASSPHRASE_FILE_UNREADABLE = declare_rule(
    "passphrase-file-unreadable",
    BLOCK,
    why="The service account cannot read the passphrase, so the node could not start.",
    evidence="the account's permissions.",
    remedy="make the file readable by the service account",
)
JWT_FILE_MISSING = declare_rule(
    "jwt-file-missing",
    BLOCK,
    why="Without the JWT secret, the node cannot authenticate to its execution client.",
    evidence="the command line, and whether the file exists.",
    remedy="set jwt_file in evnode_overrides",
)
JWT_FILE_UNREADABLE = declare_rule(
    "jwt-file-unreadable",
    BLOCK,
    why="The service account cannot read the JWT secret that the execution client requires.",
    evidence="the account's permissions.",
    remedy="make the file readable by the service account",
)


def _has_signer_file(probed: Probed) -> bool:
    signer = probed.get("signer")
    return signer is not None and signer["present"]


def _check_signer(reading: Reading, signer: SignerFile, proposer: str | None, probed: Probed) -> None:
    kind = reading.value("signer.signer_type")
    if kind != "file" or not reading.knows("signer.signer_path"):
        return
    path = reading.signer_file  # None if it is refused as ``path-outside-home``
    if path and not signer.get("present"):
        reading.add_problem(SIGNER_MISSING, f"{path} does not exist")
    elif path and proposer and signer.get("address") != proposer:
        reading.add_problem(
            SIGNER_NOT_PROPOSER,
            f"The key in {path} has address {signer.get('address')}, but the chain's proposer is {proposer}",
        )
    paths = probed.get("paths") or {}
    for name, content, missing, unreadable in (
        ("passphrase_file", "the signer's passphrase", PASSPHRASE_FILE_MISSING, PASSPHRASE_FILE_UNREADABLE),
        ("jwt_file", "the JWT secret", JWT_FILE_MISSING, JWT_FILE_UNREADABLE),
    ):
        secret_file = paths.get(name)
        if secret_file and not secret_file["present"]:
            reading.add_problem(missing, f"The file with {content} does not exist")
        elif secret_file and not secret_file["readable"]:
            reading.add_problem(
                unreadable,
                f"{reading.raw['account']['user']} cannot read the file with {content}",
            )
    # A follower opens no signer, so it needs no passphrase file.
    if reading.named_path("passphrase_file")[0] is None and reading.is_on("node.aggregator"):
        reading.add_problem(
            PASSPHRASE_FILE_MISSING,
            "The command line has no --evnode.signer.passphrase_file",
        )


SECRET_FILE_OPEN = declare_rule(
    "secret-file-open",
    WARN,
    why="Every account on the host can read the signing key, its passphrase or the JWT secret.",
    evidence="an attempt to open the file as an unprivileged account.",
    remedy="remove access for other users (chmod o=). Members get the file with mode 0600",
)


def _check_secret_permissions(reading: Reading, paths: Mapping[str, Access]) -> None:
    secrets = {"signer": reading.signer_file, "passphrase_file": reading.passphrase_file, "jwt_file": reading.jwt_file}
    for secret, path in secrets.items():
        if secret in paths and paths[secret]["open"]:
            reading.add_problem(SECRET_FILE_OPEN, f"Every account on the host can read {path}")
