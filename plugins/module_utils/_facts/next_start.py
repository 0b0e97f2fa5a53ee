# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that a running member would start again: its node after an exit, and all its units after a reboot."""

from __future__ import annotations

import glob
import os
import re
import typing as t
from collections.abc import Iterator, Mapping

from .._member import disks
from .._member.mode import missing_files
from .._member.start_files import COPY_FILE, find_file_problems
from .._node.client_flags import parse_flags
from .._proxy.client_peers import read_peers
from .._system import tools
from .._system.as_account import as_account, user_entry
from .._system.paths import CONFIG_DIR, DROP_IN, raft_firewall_name
from .._system.playbook import playbook_command
from .._system.service_names import DAEMONS, DRAIN, GONE_PEERS, PROXY, PROXY_RULES, REPAIR, service_name, service_unit
from .._system.systemd import all_properties
from .._system.trusted_path import TrustedPath, join
from .._system.unit_properties import show_each
from .._types.start import DisabledUnit, StartCheck, StartProblem, Subject
from . import discovery, unit_command
from .changed_files import RunningNode, check_files, problem
from .client_unit import kind_of

_REPAIR = f"Run {playbook_command('repair')}"
_NOT_AT_BOOT = ("disabled", "enabled-runtime", "linked", "linked-runtime", "masked", "masked-runtime")
_STARTED_BY = ("WantedBy", "RequiredBy", "BoundBy", "TriggeredBy")
_CLIENT_FILES = {"chain": "the execution client's chain file", "authrpc.jwtsecret": "the execution client's JWT secret"}
# In the output of systemctl show: the program of ExecStart=, and a service's code.
_SERVICE_FILES = re.compile(r"^\{ path=(/\S+)| (/\S+\.pyz) ")

Properties = Mapping[str, t.Any]


def check_next_start(
    unit: str,
    chain_id: str | None,
    proposer: str | None,
    client_unit: str | None,
    *,
    host: discovery.Host | None = None,
    config_dir: TrustedPath = CONFIG_DIR,
) -> StartCheck:
    """``chain_id`` and ``proposer``: as the node reports them. ``client_unit``: None for the recorded one."""
    host = host or discovery.Host()
    service = f"{unit}.service"
    properties = all_properties(service, run=host.run)
    account = unit_command.read_account(properties)
    problems = list(_check_member_files(unit, properties, host, config_dir)) or list(
        _check_unit("node", service, properties)
    )
    disabled = list(_find_disabled("node", service, properties))
    genesis, genesis_path = None, ""
    if not problems:  # otherwise the command line is unknown
        node = RunningNode(
            unit_command.read_command(properties, account)["argv"],
            unit_command.working_directory_of(properties, account),
            account,
            properties["MainPID"],
            properties["ExecMainStartTimestamp"] / 1e6,
            chain_id,
            proposer,
        )
        problems, genesis = check_files(node, host)
        genesis_path = f"{node.line.home}/config/genesis.json"
        link = f"{node.line.home}/config/evnode.yaml"
        if genesis and not as_account(node.rights, lambda: os.access(link, os.R_OK)):
            problems.append(problem("node", f"{link} is missing or unreadable", _REPAIR, "repair"))
    if full_disk := disks.find_start_problem(unit, config_dir):
        problems.append(problem("disk", f"it has {full_disk}", "Then run again"))
    if client_unit := client_unit or _read_client_unit(unit, config_dir):
        client = all_properties(f"{client_unit}.service", run=host.run)
        # A client that runs outside its unit, or is down, has no start that could be foreseen.
        if client["ActiveState"] == "active":
            problems += _check_client(f"{client_unit}.service", client)
            if is_left_out_at_boot(client):
                disabled += _find_disabled("client", f"{client_unit}.service", client)
    for name, state in _read_services(unit, host):
        problems += _check_service(name, state)
        disabled += _find_disabled("service", name, state)
    missing = [tool for tool in (*tools.SYSTEMD, *tools.BASE) if not tools.find(tool)]
    return {
        "problems": problems,
        "disabled": disabled,
        "genesis_path": genesis_path,
        "genesis_sha256": genesis["sha256"] if genesis else None,
        "missing_tools": missing,
        "install_command": tools.install_command(missing, tools.distribution_family()) if missing else None,
    }


def is_left_out_at_boot(properties: Properties) -> bool:
    """Return whether a unit is not enabled, and no other unit starts it."""
    state = properties.get("UnitFileState", "")
    return state in _NOT_AT_BOOT and not (state == "disabled" and any(properties.get(name) for name in _STARTED_BY))


def _read_client_unit(unit: str, config_dir: TrustedPath) -> str | None:
    peers = read_peers(unit)
    return peers.client_unit if peers else disks.read_directories(unit, config_dir).client_unit


def _find_disabled(subject: Subject, name: str, properties: Properties) -> Iterator[DisabledUnit]:
    state = properties.get("UnitFileState", "")
    if state in _NOT_AT_BOOT:
        yield {"subject": subject, "unit": name, "is_masked": state.startswith("masked")}


def _check_member_files(
    unit: str, properties: Properties, host: discovery.Host, config_dir: TrustedPath
) -> Iterator[StartProblem]:
    """Check the files that ``repair`` restores. Without its drop-in, the sequencer host's unit ignores the mode."""
    if properties["LoadState"] == "masked":
        return
    for path in [join(host.etc_systemd, f"{unit}.service.d", DROP_IN), *missing_files(config_dir, unit, "raft")]:
        if not os.path.exists(path):
            yield problem("node", f"{path} is missing", _REPAIR, "repair")


def _check_unit(subject: Subject, name: str, properties: Properties) -> Iterator[StartProblem]:
    """Check what systemd needs before it runs the unit's own command."""
    if properties["LoadState"] == "masked":
        yield problem(subject, f"{name} is masked", f"Run on that host: systemctl unmask {name}")
        return
    if properties["LoadState"] != "loaded" or not os.path.exists(properties["FragmentPath"]):
        remedy = "Restore or correct that file, and run on that host: systemctl daemon-reload"
        yield problem(subject, f"the unit file of {name} is missing or invalid", remedy)
        return
    if unit_command.read_account(properties)["uid"] is None and not properties.get("DynamicUser"):
        found = f"the account {properties['User']} of {name} does not exist"
        yield problem(subject, found, "Create it again, with the user ID that owns its files")
    for path, is_optional in properties["EnvironmentFiles"]:
        if not is_optional and not (os.path.exists(path) or glob.glob(path)):
            yield problem(subject, f"the environment file {path} of {name} is missing", COPY_FILE)
    commands = [*properties.get("ExecCondition", ()), *properties.get("ExecStartPre", ())]
    for path, argv, may_fail, *_times in () if properties.get("RootDirectory") else commands:
        for needed in () if may_fail else (unit_command.which(path), *filter(_is_zipapp, argv)):
            if not os.path.exists(needed):
                found = f"{needed}, which {name} runs before its start, is missing"
                yield _missing_code(subject, found, needed)


def _check_client(name: str, properties: Properties) -> Iterator[StartProblem]:
    yield from (problems := list(_check_unit("client", name, properties)))
    account = unit_command.read_account(properties)
    argv = unit_command.read_command(properties, account)["argv"]
    if problems or not argv or properties.get("RootDirectory") or properties.get("DynamicUser"):
        return
    files = {"the execution client's binary": (unit_command.which(argv[0]), os.X_OK)}
    for flag in parse_flags(argv[1:]) if kind_of(argv[0]) else ():
        # systemd creates the credentials at each start.
        if flag.name in _CLIENT_FILES and os.path.isabs(flag.value or "") and not str(flag.value).startswith("/run/"):
            files[_CLIENT_FILES[flag.name]] = (str(flag.value), os.R_OK)
    for found in find_file_problems(files, unit_command.rights_of(account)):
        yield {**found, "subject": "client"}


def _read_services(unit: str, host: discovery.Host) -> Iterator[tuple[str, Properties]]:
    """Yield the collection's units on this host, except those that the operator has turned off."""
    optional = [
        *(service_unit(kind, unit) for kind in (*DAEMONS, DRAIN)),
        *(f"{service_name(kind, unit)}.path" for kind in (REPAIR, GONE_PEERS)),
    ]
    names = [
        *optional,
        *(f"{service_name(PROXY, unit)}.{suffix}" for suffix in ("service", "socket")),
        *(
            f"{name}.{suffix}"
            for name in (raft_firewall_name(unit), service_name(PROXY_RULES, unit))
            for suffix in ("service", "timer")
        ),
    ]
    wanted = ["LoadState", "ActiveState", "UnitFileState", "FragmentPath", "User", "DynamicUser", "ExecStart"]
    for name, state in zip(names, show_each(names, wanted, run=host.run)):
        if state.get("ActiveState") == "active" or (name not in optional and state.get("LoadState") == "loaded"):
            yield name, state


def _check_service(name: str, state: Properties) -> Iterator[StartProblem]:
    """A service that is down has a finding of its own."""
    if state.get("ActiveState") != "active" or state.get("LoadState") == "masked":
        return
    if not os.path.exists(state.get("FragmentPath", "")):
        yield problem("service", f"the unit file of {name} is missing", _REPAIR, "repair")
    for match in _SERVICE_FILES.finditer(state.get("ExecStart", "")):
        if not os.path.exists(path := match[1] or match[2]):
            yield _missing_code("service", f"{path}, which {name} runs, is missing", path)
    if state.get("User") and state.get("DynamicUser") != "yes" and not _has_account(state["User"]):
        yield problem("service", f"the account {state['User']} of {name} does not exist", _REPAIR, "repair")


def _is_zipapp(path: str) -> bool:
    return path.startswith("/") and path.endswith(".pyz")


def _missing_code(subject: Subject, found: str, path: str) -> StartProblem:
    if _is_zipapp(path):
        return problem(subject, found, _REPAIR, "repair")
    return problem(subject, found, "Install it again")


def _has_account(user: str) -> bool:
    try:
        return bool(user_entry(user))
    except KeyError:
        return False
