# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out which chain rules a running execution client has loaded.

A client reads its chain file once, at its start, and no API that it has to serve shows all rules: ``eth_config`` lacks
those of ev-reth. So the file counts while it is older than the process, and after that the record that was made of it.
"""

from __future__ import annotations

import hashlib
import os
import time
import typing as t

from .._facts.client_unit import kind_of
from .._member.rules_record import LOADED_RULES, LoadedRules, read_record
from .._node.client_flags import LIGHT_CHAIN, find_chain_flag
from .._system import procfs, systemd
from .._system.as_account import Account, with_account
from .._system.errors import HaError
from .._system.files import read_bytes
from .._system.paths import CONFIG_DIR
from .._system.trusted_path import TrustedPath, is_within, join, parent
from .._types.chain_file import ChainFile, ChainRules
from .chain_rules import digest_rules, parse_rules

MAX_FILE_BYTES = 32 << 20  # it is sent as a module argument
_MAX_START_S = 60  # until a start script has started the client

Properties = t.Mapping[str, t.Any]


class ClientProcess(t.NamedTuple):
    """The process chooses its ``arguments``, so a path in them may only be read, and only as ``account``."""

    pid: int
    arguments: list[str]
    account: Account


def find_process(properties: Properties, proc: TrustedPath = procfs.PROC) -> ClientProcess | None:
    """Return the process of reth or geth in a unit, which may start it through a script."""
    if not properties.get("MainPID"):
        return None
    for pid in procfs.walk_process_tree(properties["MainPID"], procfs.children_of(proc)):
        argv = procfs.read_argv(pid, proc, errors=procfs.EXACT)
        # While systemd prepares a process, that is named like "(reth)", and has no arguments yet.
        if len(argv) > 1 and kind_of(argv[0]) and (credentials := procfs.credentials(pid, proc)):
            return ClientProcess(pid, argv[1:], Account(*credentials))
    return None


def find_chain_path(properties: Properties, arguments: t.Sequence[str]) -> str | None:
    """Return where the host has the chain file of a command in this unit."""
    flag = find_chain_flag(arguments)
    if not flag:
        return None
    directory = str(properties.get("WorkingDirectory") or "").lstrip("-!") or "/"
    path = os.path.normpath(os.path.join(directory, str(flag.value).removeprefix(LIGHT_CHAIN)))
    mounts = [*properties.get("BindPaths", ()), *properties.get("BindReadOnlyPaths", ())]
    for source, target, *_options in sorted(mounts, key=lambda mount: len(mount[1]), reverse=True):
        if is_within(path, target):
            return os.path.normpath(os.path.join(source, os.path.relpath(path, target)))
    return str(properties.get("RootDirectory") or "").rstrip("/") + path


def read_chain_file(path: str, account: Account, known: LoadedRules) -> ChainFile | None:
    """Return None for a file that is too large. That of ``known`` is not parsed again, which can take seconds."""

    def read(trusted_path: TrustedPath) -> ChainFile | None:
        file: ChainFile = {"path": path, "sha256": None, "rules": None, "error": None, "fixed_reason": None}
        if os.path.isfile(trusted_path) and os.path.getsize(trusted_path) > MAX_FILE_BYTES:
            return None
        try:
            content = read_bytes(trusted_path, max_bytes=MAX_FILE_BYTES)
            if content is None:
                return {**file, "error": "it is missing"}
            file["sha256"] = hashlib.sha256(content).hexdigest()
            file["rules"] = known.rules if known.sha256 == file["sha256"] else parse_rules(content)
        except HaError as exc:
            file["error"] = exc.message
        return file

    return with_account(account, path, read)


def read_loaded(properties: Properties, process: ClientProcess | None, record: LoadedRules) -> LoadedRules:
    """Return what the current start of a unit has loaded. ``record`` may be that of an earlier start."""
    invocation = bytes(properties.get("InvocationID") or ()).hex()
    if process and record.rules and record.invocation == invocation:
        return record
    path = find_chain_path(properties, process.arguments) if process else None
    file = read_chain_file(path, process.account, record) if process and path else None
    # After the reading, so that an edit in between is noticed.
    if not process or not file or not file["rules"] or _is_edited(file["path"], process.account, properties):
        return LoadedRules(invocation)
    return LoadedRules(invocation, file["sha256"], file["rules"], compute_fingerprint(file["rules"]))


def read_fingerprints(unit: str, client_unit: str) -> tuple[int | None, int | None]:
    """Return those of the rules that a member's client has loaded, and of the rules that its file has now."""
    properties = systemd.all_properties(f"{client_unit}.service")
    process = find_process(properties)
    loaded = read_loaded(properties, process, read_record(unit))
    path = find_chain_path(properties, process.arguments) if process else None
    file = read_chain_file(path, process.account, loaded) if process and path else None
    return loaded.fingerprint, compute_fingerprint(file["rules"]) if file and file["rules"] else None


def compute_fingerprint(rules: ChainRules) -> int:
    return int(digest_rules(rules)[:12], 16)


def _is_edited(path: str, account: Account, properties: Properties) -> bool:
    """By ctime, because cp -p and mv keep an old mtime."""

    def read_time_us(trusted_path: TrustedPath) -> int:
        return max(os.stat(trusted_path).st_ctime_ns, os.lstat(trusted_path).st_ctime_ns) // 1000

    return bool(with_account(account, path, read_time_us) > properties["ExecMainStartTimestamp"])


def record_loaded(unit: str, client_unit: str, config_dir: TrustedPath = CONFIG_DIR) -> None:
    """Record what the running client of a member has loaded, before its file can be edited. Raises HaError."""
    properties, directory = systemd.all_properties(f"{client_unit}.service"), join(config_dir, unit)
    if not properties.get("MainPID") or not os.path.isdir(parent(LOADED_RULES.path(directory))):
        return
    loaded = read_loaded(properties, find_process(properties), read_record(unit, config_dir))
    if loaded.rules or time.time() - properties["ExecMainStartTimestamp"] / 1e6 > _MAX_START_S:
        LOADED_RULES.write(directory, loaded)
