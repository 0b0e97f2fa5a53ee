# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find what keeps a sequencer from being migrated, or what somebody should know about it."""

from __future__ import annotations

import os
import re
import typing as t

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import flags, version
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import unit_writer
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.paths import CONFIG_DIR

from .._model.verdicts import BLOCK, RULES, WARN, rule
from .member_files import RAFT_SETTINGS
from .unfit import BAD_SETTING, DA_ADDRESS_MISSING, NAMESPACE_MISSING, unfit

if t.TYPE_CHECKING:
    from collections.abc import Mapping

    from .._model.profile import Problem
    from .._model.readings import Access, NodeAnswer, Probed, ProcessFacts, SignerFile
    from .._model.verdicts import Rule
    from .profile import Reading

# Tolerance when the time of a file is compared with the start of a process: the start is known in whole seconds, and
# counts from a boot time that clock corrections shift.
_CLOCK_SLACK_S = 5.0
# Report a missed block time if the measured block interval exceeds this multiple of it.
_LATE = 1.25
# Lowest LimitNOFILE= without a problem. The store keeps dozens of files open, and each client and peer needs a socket.
_LEAST_OPEN_FILES = 4096
# Absolute path without glob characters. systemd expands a pattern on each host by itself, and ignores a relative path.
_ONE_FILE = re.compile(r"/[^*?\[\\]*\Z")


def rule_of(problem: Problem) -> Rule:
    """Return the rule of a problem in a sequencer's profile, where its id has underscores."""
    return RULES[str(problem["id"]).replace("_", "-")]


def judge(reading: Reading, probed: Probed, proposer: str | None) -> None:
    """Add the sequencer's problems to ``reading``. ``probed``: the result of the probe.

    One cause gives one problem: a check is skipped if its input is missing for a reason that is already reported.
    """
    if _home(reading) or _program(reading, probed) or _framework(reading, probed):
        return
    _unit(reading, probed)
    # The other checks use the unit's command line, which has to be that of a node.
    if reading.raw["properties"]["LoadState"] == "not-found" or not reading.is_node:
        return
    paths = probed.get("paths") or {}
    _wrapper(reading)
    _binary(reading, probed)
    _environment_files(reading, paths)
    if _lacks_variables(reading, probed):
        reading.flags_known = False
        return
    _text(reading)
    has_home = _has_home(reading, probed)
    if has_home:
        _files(reading, probed)
    else:
        reading.yaml_known = False
    _settings(reading, probed)
    _chain(reading, probed.get("node") or {})
    # A full node needs no signer, and ``not-aggregator`` is reported for it.
    is_full_node = reading.is_alone and reading.knows("node.aggregator") and not reading.is_on("node.aggregator")
    if has_home and not is_full_node:
        _signer(reading, probed.get("signer") or {}, proposer, probed)
    _open_secrets(reading, paths)


UNIT_MISSING = rule("unit-missing", BLOCK)("""
    systemd knows no unit of the name in `evnode_service`. Evidence: systemd, and every node process of the host.
    Remedy: name the unit of the sequencer (evnode_service)""")
UNIT_INACTIVE = rule("unit-inactive", BLOCK)("""
    A migration starts from a chain that makes blocks. Evidence: the unit's main process, and every node process.""")
NOT_EVNODE = rule("not-evnode", BLOCK)("""
    The unit runs no node, and none runs below its main process, or more than one.
    Evidence: the command line of the unit, and every node process of the host.""")
SEVERAL_COMMANDS = rule("several-commands", BLOCK)("""
    Only one command can be carried over to the members. Evidence: the unit's files. Remedy: leave one""")
EXEC_PREFIX = rule("exec-prefix", BLOCK)("""
    With the prefix `+` or `!` the node runs with other rights than `User=` says. Evidence: `ExecStart=`.
    Remedy: remove the prefix and let User= name the account""")
FEW_OPEN_FILES = rule("few-open-files", WARN)(f"""
    The store, each peer and each client take file descriptors, and members get the sequencer's limit.
    Evidence: `LimitNOFILE=` of the unit, below {_LEAST_OPEN_FILES}.""")
UNIT_FILE_WRITABLE = rule("unit-file-writable", BLOCK)("""
    Whoever can write a unit's file can have systemd run commands as root, and the node's account can write this one.
    Evidence: owners, groups, ACLs and modes of the unit's files and of every directory above them.
    Remedy: put files of root into /etc/systemd/system, and run systemctl daemon-reload; the node can go on""")
ROOT_COMMAND_EXPOSED = rule("root-command-exposed", WARN)("""
    The unit runs a command as root (`+` or `!` in front of it, or `PermissionsStartOnly=yes`), and the service account
    can write the program of that command, or an environment file of the unit. So the account can become root, with or
    without a cluster: every command of a unit gets the variables of these files, `LD_PRELOAD` among them. Where the
    node also opens such a file itself, let its group read it (`chmod g+r`).
    Evidence: the unit, and owners, groups, ACLs and modes of these files and of every directory above them.""")
UNIT_NOT_LOADED = rule("unit-not-loaded", BLOCK)("""
    Members are made from the unit as systemd has read it, and its files have changed since.
    Evidence: `NeedDaemonReload` of the unit. Remedy: run systemctl daemon-reload""")


def _unit(reading: Reading, probed: Probed) -> None:
    raw, properties = reading.raw, reading.raw["properties"]
    unit, process, declared = raw["unit"], raw.get("process"), raw["unit_settings"]
    if properties["LoadState"] == "not-found":
        reading.add_problem(UNIT_MISSING, f"systemd knows no unit {unit}.service")
        return
    if not process:
        finding = f"{unit}.service is {properties['ActiveState']}"
        reading.add_problem(UNIT_INACTIVE, finding, "start the sequencer; it has to be producing blocks")
    if not reading.is_node:
        program = " ".join([raw["binary"] or "nothing", *reading.arguments[:1]])
        reading.add_problem(
            NOT_EVNODE,
            f"{unit}.service runs {program}, which is no start command of an ev-node program and starts none",
            "name the unit that runs the node",
        )
    if declared["commands"] > 1:
        reading.add_problem(SEVERAL_COMMANDS, f"{unit}.service has {declared['commands']} ExecStart= lines")
    if set(declared["flags"]) & {"privileged", "no-setuid", "ambient"}:
        reading.add_problem(
            EXEC_PREFIX, f"ExecStart= of {unit}.service begins with a + or a !, so User= does not count"
        )
    if properties["LimitNOFILE"] < _LEAST_OPEN_FILES:
        reading.add_problem(
            FEW_OPEN_FILES,
            f"{unit}.service may have {properties['LimitNOFILE']} files open, sockets among them",
            f"set LimitNOFILE= to {_LEAST_OPEN_FILES} or more: members get the same limit",
        )
    for reason in declared["exposed_unit_files"]:
        reading.add_problem(
            UNIT_FILE_WRITABLE, f"{reason}, so that the node's account decides what systemd does as root"
        )
    for file in declared["exposed_root_commands"]:
        move = (
            f"keep {file['path']} in a directory that only root can write to, name it there in the unit, and run "
            "systemctl daemon-reload"
        )
        reading.add_problem(
            ROOT_COMMAND_EXPOSED,
            f"{raw['account']['user']} can become root: {unit}.service runs {' and '.join(file['commands'])} as "
            f"root with what {file['path']} holds, and {file['reason']}",
            f"{file['remedy'] if file['exposed_path'] == file['path'] else move}, then check what the file holds; "
            "systemd reads it as root, so the node needs no right to it and can go on",
        )
    if properties["NeedDaemonReload"] and not raw["managed"]:
        reading.add_problem(UNIT_NOT_LOADED, f"the files of {unit}.service changed since systemd read them")
    if process:
        _process(reading, process, probed)


PATH_OUTSIDE_HOME = rule("path-outside-home", BLOCK)("""
    Root uses the paths of the home, the store, the signer, the passphrase and the JWT secret on every member. A file
    that the service account can write may therefore name only paths inside the node's home, and only a home inside that
    of the account. This holds for `evnode.yaml` and for files that `EnvironmentFile=` names.
    Evidence: these files, with owners, groups, ACLs and modes of each and of every directory above it.""")


def _home(reading: Reading) -> bool:
    """Return whether the home is refused as the service account chose it. The node's files are then unknown."""
    if not reading.raw["exposed_home"]:
        return False
    for finding, remedy in reading.refused_paths():
        reading.add_problem(PATH_OUTSIDE_HOME, finding, remedy)
    return True


OTHER_PROGRAM = rule("other-program", BLOCK)("""
    Another program runs than the unit names: the unit was changed since the start, or the service account has started
    it. Other settings are not checked. Evidence: the program in the unit, compared with that of the process.
    Remedy: put the program that the chain is to keep into ExecStart=, and restart the sequencer""")


def _program(reading: Reading, probed: Probed) -> bool:
    """Return whether another program runs than the unit names."""
    if not reading.runs_node:
        return False
    running, named = (reading.raw.get("process") or {}).get("exe") or "", reading.raw["binary"] or ""
    alike = os.path.basename(running) == os.path.basename(named)
    if not running or alike or probed.get("running_sha256") == probed.get("binary_sha256"):
        return False
    reading.add_problem(
        OTHER_PROGRAM,
        f"{reading.raw['unit']}.service names the program {named or 'nothing'}, and what runs is {running}",
    )
    return True


STARTED_BY_SCRIPT = rule("started-by-script", BLOCK)("""
    The unit starts a script or a supervisor such as cosmovisor, and that cannot be left out. Where it can, members
    start the node itself, with the command line, directory and variables that it has now. Root installs the program on
    all of them, so it has to be named in the unit, or in a script that the unit names and only root can write. A
    rollback brings the script back. Evidence: the processes of the unit, and the scripts that its command names.""")


def _wrapper(reading: Reading) -> None:
    """Check that the node can be started without the script or supervisor that the unit starts."""
    wrapper = reading.raw["wrapper"]
    if not wrapper:
        return
    obstacle, command = wrapper["obstacle"] or reading.unnamed_program, wrapper["command"]
    if not obstacle and wrapper["stays"] and not reading.logs_blocks():
        obstacle = (
            "hides the node's exit code, and the journal does not get the log that would prove a clean stop",
            f"write exec in front of the node's command in {command}, and restart the sequencer",
        )
    if obstacle:
        finding, remedy = obstacle
        reading.add_problem(
            STARTED_BY_SCRIPT, f"{reading.raw['unit']}.service starts the node by {command}, which {finding}", remedy
        )


EV_ABCI = rule("ev-abci", BLOCK)("""
    An ev-abci node signs blocks with the key that is its P2P identity too. Nodes with one identity refuse to connect to
    each other, so such a chain cannot have a cluster. Other settings are not checked.
    Evidence: `config/priv_validator_key.json` in the node's home, and no `signer.json`.
    Remedy: leave the chain as it is: that key is the node's P2P identity too, so no second node can use it""")


def _framework(reading: Reading, probed: Probed) -> bool:
    """Return whether this is an ev-abci chain. It has none of the files that the other checks expect."""
    paths = probed.get("paths") or {}
    if not (paths.get("cometbft_key") or {}).get("present") or (probed.get("signer") or {}).get("present"):
        return False
    reading.add_problem(EV_ABCI, f"an ev-abci chain, which signs with {reading.cometbft_key}")
    return True


BINARY_REPLACED = rule("binary-replaced", BLOCK)("""
    The program on the disk is not the one that runs. Members would get the other version, and the format of the state
    changes between versions. Evidence: the checksum of the file, compared with that of the running program.
    Remedy: restart the sequencer with the program that it is to keep""")
UNIT_CHANGED = rule("unit-changed", BLOCK)("""
    The unit would start the node with other arguments than it runs with now. Members get the arguments of the unit,
    because an account can give its own process any. Evidence: the unit and its environment files, compared with the
    command line of the process. Remedy: restart the sequencer, or undo the change of its unit and environment files""")
CONFINED = rule("confined", WARN)("""
    An AppArmor profile or SELinux policy made for the node as it runs now may keep it from reading its new files, or
    from writing its Raft log. Evidence: `/proc/<pid>/attr/current` of the node.""")
OTHER_ACCOUNT = rule("other-account", BLOCK)("""
    The node runs under another account than the unit names, so files would get the wrong owner.
    Evidence: the uid of the process. Remedy: correct User= in the unit and restart the sequencer""")
YAML_NEWER = rule("yaml-newer", WARN)("""
    The file was written after the node was started. The node reads it at its start only, and members get what it says
    now. Evidence: the time of the file, compared with the start of the process.
    Remedy: nothing to do if its settings are those that the cluster is to have: members get what it says now""")


def _arguments_differ(reading: Reading) -> bool:
    process, declared = reading.raw.get("process"), reading.raw["unit_settings"]
    if not process or reading.raw["managed"]:
        return False
    return [*declared["exec_start"][1:], declared["db_path"]] != [*process["argv"][1:], process["db_path"]]


def _lacks_variables(reading: Reading, probed: Probed) -> bool:
    """Tell whether the command line is unknown, because it needs an environment file that is missing or unreadable."""
    paths = probed.get("paths") or {}
    is_unread = any(file["unread"] for file in reading.raw["unit_settings"]["exposed_files"]) or any(
        not optional and (paths.get(path) or {}).get("present") is False
        for optional, path in reading.environment_files()
    )
    return is_unread and (not reading.raw.get("process") or _arguments_differ(reading))


def _process(reading: Reading, process: ProcessFacts, probed: Probed) -> None:
    raw, unit = reading.raw, reading.raw["unit"]
    running, installed = probed.get("running_sha256"), probed.get("binary_sha256")
    if installed and (process["exe_deleted"] or (running and running != installed)):
        reading.add_problem(BINARY_REPLACED, f"the running node is not the program that {raw['binary']} holds now")
    if raw["managed"]:
        return
    if _arguments_differ(reading) and not _lacks_variables(reading, probed):
        reading.add_problem(
            UNIT_CHANGED, f"{unit}.service would start the node with other arguments than it runs with now"
        )
    if process.get("confined"):
        reading.add_problem(
            CONFINED,
            f"the node is held by {process['confined']}",
            f"let that policy allow {raw['home']}/raft and the files below {CONFIG_DIR}, on joiners too",
        )
    if process["uid"] != raw["account"]["uid"]:
        reading.add_problem(
            OTHER_ACCOUNT, f"the node runs as uid {process['uid']}, its unit names {raw['account']['user']}"
        )
    changed, started = raw["yaml"].get("changed"), process.get("started")
    if changed and started and changed > started + _CLOCK_SLACK_S:
        reading.add_problem(YAML_NEWER, f"{raw['yaml']['path']} was written after the node was started")


HOME_UNKNOWN = rule("home-unknown", BLOCK)("""
    Configuration, keys and block store are in the node's home, so the checks that need them are skipped. Without
    `--home`, ev-node uses `$HOME/.<application>`, with a name that is compiled into the binary.
    Evidence: `evnode_overrides`, `--home`, or the default that `<binary> start --help` prints; and whether the service
    account can read a genesis, a node key or an `evnode.yaml` there.""")
YAML_MISSING = rule("yaml-missing", WARN)("""
    This is right only where flags hold all settings. Evidence: `config/evnode.yaml` in the home.
    Remedy: nothing to do if the command line has all settings; otherwise restore the file""")
YAML_BROKEN = rule("yaml-broken", BLOCK)("""
    The node ignores a broken file silently. Or the node reads it and the collection does not, because it uses aliases,
    is larger than 256 KiB, is more than 32 levels deep or has more than 10,000 keys and values. Evidence: the file,
    read as the node does. Remedy: correct the file, and check that what the chain uses now is what the file says""")
YAML_UNREADABLE = rule("yaml-unreadable", BLOCK)("""
    A node that cannot read its file starts with the defaults and gives no message. Evidence: access with the rights of
    the service account. Remedy: make the file readable for the account of the service and restart the sequencer""")
GENESIS_MISSING = rule("genesis-missing", BLOCK)("""
    The genesis tells whether a joiner belongs to the same chain. Evidence: `config/genesis.json` in the home, read with
    the rights of the service account. Remedy: restore the file, and make it readable for the service account""")
NODE_KEY_MISSING = rule("node-key-missing", BLOCK)("""
    The peer id is derived from this key. Evidence: `config/node_key.json`.
    Remedy: restore the file, and make it readable for the service account""")
BINARY_MISSING = rule("binary-missing", BLOCK)("""
    Members get a copy of the sequencer's program, and there is none at this path.
    Evidence: the program that the unit names.
    Remedy: restore the binary at this path, or correct binary in evnode_overrides if it is set""")
BINARY_NOT_EXECUTABLE = rule("binary-not-executable", BLOCK)("""
    The service account may not run the program, so the node could not be started again. Evidence: access with the
    rights of the account. Remedy: give the account the right to run it, and to enter every directory above it""")
BINARY_WITHOUT_RAFT = rule("binary-without-raft", BLOCK)(f"""
    The program ignores unknown Raft settings, and would not start as a member. Evidence: the program's help.
    Remedy: upgrade the single sequencer first, in a step of its own (ev-node {version.OLDEST_TESTED} or later), then
    migrate""")
VERSION_UNTESTED = rule("version-untested", WARN)(f"""
    The collection is tested with {version.TESTED}, and flags, RPC and Raft behaviour change between versions.
    Evidence: the ev-node module in the binary's Go build information, or the output of `<binary> version`. There is no
    warning if neither has a version.""")


def _binary(reading: Reading, probed: Probed) -> None:
    raw = reading.raw
    if probed.get("binary_sha256") is None:
        reading.add_problem(BINARY_MISSING, f"{raw['binary'] or 'the program'} does not exist")
    elif probed.get("binary_executable") is False:
        reading.add_problem(
            BINARY_NOT_EXECUTABLE,
            f"{raw['account']['user']} may not run {raw['binary']}, so the node could not be started again",
        )
    settings, found = probed.get("binary_settings"), probed.get("binary_version") or ""
    missing = [] if settings is None else sorted(set(RAFT_SETTINGS) - set(settings))
    if missing:
        reading.add_problem(BINARY_WITHOUT_RAFT, f"the help of {raw['binary']} knows no {', '.join(missing)}")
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
            "upgrade the single sequencer first, unless this is the version of your application and not of ev-node",
        )


def _has_home(reading: Reading, probed: Probed) -> bool:
    """Return whether the node's home was found. If not, report that, unless another problem is the reason."""
    raw, user = reading.raw, reading.raw["account"]["user"]
    add_flag = "add --home with the directory that the node uses now to its command line, and restart the sequencer"
    if not raw["home"]:
        # The default home is read from the binary, which has to be able to run as the unit's account.
        causes = [BINARY_MISSING, BINARY_NOT_EXECUTABLE, OTHER_ACCOUNT]
        if reading.is_alone:  # preflight does not report a stopped cluster member
            causes.append(UNIT_INACTIVE)
        if not any(rule_of(problem) in causes for problem in reading.problems):
            override = "" if raw["wrapper"] else "set home in evnode_overrides (no restart), or "
            reading.add_problem(
                HOME_UNKNOWN, f"the command line has no --home, and {raw['home_error']}", override + add_flag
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
        f"{remedy}; if the files are there, make them readable for {user}",
    )
    return False


def _files(reading: Reading, probed: Probed) -> None:
    raw = reading.raw
    source = raw["yaml"]
    # A running node has opened its signer. If none is at the default path, the node read the path from the file.
    needs_yaml = (
        raw.get("process")
        and reading.settings["signer.signer_path"].origin == "default"
        and "signer_path" not in reading.overrides
        and reading.value("signer.signer_type") == "file"
        and not (probed.get("signer") or {}).get("present")
    )
    if not source["present"] and needs_yaml:
        reading.add_problem(
            YAML_UNREADABLE,
            f"{source['path']} does not exist, and the node could not start again with its command line alone",
            "restore the file; the node needs no restart",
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
            f"evnode_overrides names db_path {confirmed}, and the node's store is {store}",
            "name the directory that the node uses, or leave db_path out",
        )
    if source["present"] and not source["readable"]:
        reading.add_problem(
            YAML_UNREADABLE,
            f"{raw['account']['user']} cannot read {source['content_path']}, and the node then takes its defaults",
        )
    if not probed.get("genesis"):
        reading.add_problem(
            GENESIS_MISSING,
            f"{raw['home']}/config/genesis.json does not exist, or {raw['account']['user']} cannot read it",
        )
    if not probed.get("peer_id"):
        reading.add_problem(
            NODE_KEY_MISSING, f"{raw['home']}/config/node_key.json does not exist, or holds no node key"
        )


ENVIRONMENT_FILE_UNREAD = rule("environment-file-unread", BLOCK)("""
    Root reads a file that the service account can write or replace with the rights of that account only, and reads no
    more than 64 KiB. The account cannot read this one, or it is larger, so members would start without its variables.
    Evidence: owners, groups, ACLs and modes of the file and of every directory above it.""")
ENVIRONMENT_FILE_PATTERN = rule("environment-file-pattern", BLOCK)("""
    A pattern may match other files on every host, and systemd ignores a path that is not absolute. Members would start
    without the variables. Evidence: `EnvironmentFile=`. Remedy: name each file by its path, without a pattern""")
ENVIRONMENT_FILE_MISSING = rule("environment-file-missing", BLOCK)("""
    systemd does not start a unit without this file, so the sequencer could not be started again. Evidence:
    `EnvironmentFile=`, and the file. Remedy: put the file back, or write a - in front of its path in the unit""")


def _environment_files(reading: Reading, paths: Mapping[str, Access]) -> None:
    unit = reading.raw["unit"]
    for file in reading.raw["unit_settings"]["exposed_files"]:
        if file["unread"]:
            reading.add_problem(
                ENVIRONMENT_FILE_UNREAD,
                f"{file['reason']}, so {file['path']} is read with the rights of {reading.raw['account']['user']}, "
                f"and {file['unread']}",
                f"let that user read {file['path']}; the node can go on",
            )
    for optional, path in reading.environment_files():
        if not _ONE_FILE.match(path):
            reading.add_problem(
                ENVIRONMENT_FILE_PATTERN,
                f"EnvironmentFile= of {unit}.service names {path}, which is not the absolute path of one file",
            )
        elif not optional and (paths.get(path) or {}).get("present") is False:
            reading.add_problem(
                ENVIRONMENT_FILE_MISSING,
                f"EnvironmentFile= of {unit}.service names {path}, which does not exist, so the node could not be "
                "started again",
            )


BAD_FLAG = rule("bad-flag", BLOCK)("""
    The node would refuse this command line, or an argument in it cannot be written into the files of a member.
    Evidence: the command line of the unit.""")


def _text(reading: Reading) -> None:
    """Report arguments that cannot be written to a member's arguments file."""
    try:
        unit_writer.arguments_file(reading.arguments)
    except HaError as exc:
        reading.add_problem(BAD_FLAG, exc.message, "correct the unit")


DUPLICATE_FLAG = rule("duplicate-flag", WARN)("""
    Only the last value of a flag counts. Evidence: the command line. Remedy: leave the one that counts (the last)""")
SECRET_ON_COMMAND_LINE = rule("secret-on-command-line", WARN)("""
    Every account of the host can read it there. Evidence: the command line. The verdict does not show the value.""")
NOT_AGGREGATOR = rule("not-aggregator", BLOCK)("""
    This node makes no blocks. Evidence: `node.aggregator`. Remedy: name the unit of the sequencer""")
RAFT_ALREADY_ON = rule("raft-already-on", BLOCK)("""
    The node is a member of a cluster that this collection did not make. Evidence: `raft.enable`.
    Remedy: this node is a Raft member already; nothing is to be migrated""")
P2P_ON_LOOPBACK = rule("p2p-on-loopback", BLOCK)("""
    No joiner could connect to the sequencer. Evidence: `p2p.listen_address`.
    Remedy: let it listen on 0.0.0.0 or on the private address and restart the sequencer""")


def _settings(reading: Reading, probed: Probed) -> None:
    for key in reading.line.duplicates:
        reading.add_problem(DUPLICATE_FLAG, f"{reading.line.spellings[key]} stands twice with different values")
    for flag in flags.secret_flags(reading.arguments):
        reading.add_problem(
            SECRET_ON_COMMAND_LINE,
            f"{flag} puts a secret where every account of the host can read it",
            "move it into evnode.yaml; the members' files will hold it there"
            if flags.own_key(flag[2:])
            else "use the flag's form that names a file, if it has one",
        )
    node_namespace = ((probed.get("node") or {}).get("namespaces") or {}).get("header")
    required = {DA_ADDRESS_MISSING: "da.address", NAMESPACE_MISSING: "da.namespace"}
    for unfit_setting in unfit(reading.settings, node_namespace):
        if unfit_setting.rule not in required or reading.knows(required[unfit_setting.rule]):
            reading.add_problem(*unfit_setting)
    if not reading.is_on("node.aggregator") and reading.is_alone and reading.knows("node.aggregator"):
        reading.add_problem(NOT_AGGREGATOR, "node.aggregator is off: this node makes no blocks")
    if reading.is_on("raft.enable") and reading.is_alone:
        reading.add_problem(RAFT_ALREADY_ON, "raft.enable is on")
    listen = str(reading.value("p2p.listen_address"))
    if "/127." in listen or "/ip6/::1/" in listen:
        reading.add_problem(P2P_ON_LOOPBACK, f"p2p.listen_address is {listen}: no other host can reach it")


RPC_SILENT = rule("rpc-silent", BLOCK)("""
    The RPC tells height, hash and namespaces before, during and after the cutover. Evidence: no answer within 5 s.
    Remedy: find out from its journal what it waits for; everything that is proven of a chain is asked there""")
CHAIN_STALLED = rule("chain-stalled", BLOCK)("""
    A chain that makes no blocks now will make none as a cluster, and a failed migration could not be told from that.
    Evidence: the newest block, older than 10 s and than five block times. On a lazy chain, five lazy intervals.
    Remedy: let the chain make blocks again first: its journal says what it waits for (DA, execution client)""")
BLOCK_TIME_MISSED = rule("block-time-missed", WARN)(f"""
    The sequencer makes blocks more slowly than configured, and a leader has to wait for a quorum as well.
    Evidence: the median time between the newest nine blocks, above {_LATE} block times, except on lazy chains.
    Remedy: find out what the sequencer waits for: a cluster's leader has the same work and a quorum to ask""")


def _chain(reading: Reading, node: NodeAnswer) -> None:
    if not reading.raw.get("process") or not reading.is_alone:
        return
    height, age, interval = node.get("height"), node.get("age_s"), node.get("interval_s")
    if height is None:
        if reading.overrides.get("rpc_address") or reading.port("rpc.address") is not None:
            reading.add_problem(RPC_SILENT, f"the node runs and does not answer: {node.get('reason')}")
        return
    block_time = reading.seconds("node.block_time")
    if block_time is None or not reading.knows("node.block_time", "node.lazy_mode"):
        return
    if age is None or age > reading.stale_s():
        reading.add_problem(
            CHAIN_STALLED, f"block {height} is the newest and {'has no time' if age is None else f'{age:.0f} s old'}"
        )
    elif interval and block_time and interval > block_time * _LATE and not reading.is_on("node.lazy_mode"):
        reading.add_problem(BLOCK_TIME_MISSED, f"a block every {interval:g} s with a block time of {block_time:g} s")


SIGNER_MISSING = rule("signer-missing", BLOCK)("""
    Members get a copy of the signing key, and there is none at this path. Evidence: the path that the node uses.
    Remedy: put signer_path into evnode_overrides""")
SIGNER_NOT_PROPOSER = rule("signer-not-proposer", BLOCK)("""
    A member with the wrong key follows without an error, and ends when it is to lead.
    Evidence: the address of the key, compared with the next proposer of the running chain, or with the genesis.
    Remedy: name the key that signs the chain's blocks: signer_path in evnode_overrides""")
PASSPHRASE_FILE_MISSING = rule("passphrase-file-missing", BLOCK)("""
    The node reads the passphrase only from a file that a flag names. Evidence: the command line, and the file.""")
PASSPHRASE_FILE_UNREADABLE = rule("passphrase-file-unreadable", BLOCK)("""
    The service account cannot read the passphrase, so the node could not start. Evidence: the account's access.""")
JWT_FILE_MISSING = rule("jwt-file-missing", BLOCK)("""
    Without the JWT secret the node cannot talk to its execution client. Evidence: the command line, and the file.""")
JWT_FILE_UNREADABLE = rule("jwt-file-unreadable", BLOCK)("""
    The service account cannot read the secret that the execution client asks for. Evidence: the account's access.""")


def _signer(reading: Reading, signer: SignerFile, proposer: str | None, probed: Probed) -> None:
    kind = reading.value("signer.signer_type")
    if kind != "file" or not reading.knows("signer.signer_path"):
        return
    path = reading.signer_file  # None if it is refused as ``path-outside-home``
    if path and not signer.get("present"):
        reading.add_problem(SIGNER_MISSING, f"{path} does not exist")
    elif path and proposer and signer.get("address") != proposer:
        reading.add_problem(
            SIGNER_NOT_PROPOSER,
            f"the key in {path} has the address {signer.get('address')}, the chain's proposer is {proposer}",
        )
    paths = probed.get("paths") or {}
    for name, content, missing, unreadable in (
        ("passphrase_file", "the signer's passphrase", PASSPHRASE_FILE_MISSING, PASSPHRASE_FILE_UNREADABLE),
        ("jwt_file", "the JWT secret", JWT_FILE_MISSING, JWT_FILE_UNREADABLE),
    ):
        secret_file = paths.get(name)
        if secret_file and not secret_file["present"]:
            reading.add_problem(missing, f"the file with {content} does not exist", f"put {name} into evnode_overrides")
        elif secret_file and not secret_file["readable"]:
            reading.add_problem(
                unreadable,
                f"{reading.raw['account']['user']} cannot read the file with {content}",
                "make it readable for the account of the service",
            )
    # A follower opens no signer, so it needs no passphrase file.
    if reading.named_path("passphrase_file")[0] is None and reading.is_on("node.aggregator"):
        reading.add_problem(
            PASSPHRASE_FILE_MISSING,
            "the command line names no --evnode.signer.passphrase_file",
            "put passphrase_file into evnode_overrides",
        )


SECRET_FILE_OPEN = rule("secret-file-open", WARN)("""
    Every account can read the signing key, its passphrase or the JWT secret. Evidence: the file, opened by an account
    that owns nothing. Remedy: take the right to read from others (chmod o=); members get it with mode 0600""")


def _open_secrets(reading: Reading, paths: Mapping[str, Access]) -> None:
    secrets = {"signer": reading.signer_file, "passphrase_file": reading.passphrase_file, "jwt_file": reading.jwt_file}
    for secret, path in secrets.items():
        if (paths.get(secret) or {}).get("open"):
            reading.add_problem(SECRET_FILE_OPEN, f"every account of the host can read {path}")
