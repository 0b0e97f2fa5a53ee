# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The refusals of a restore. Nothing here changes a host."""

from __future__ import annotations

import contextlib
import grp
import os
import re
import typing as t

from .._execution_client import install as client_install
from .._facts import client_unit, strays
from .._member import mode
from .._member.member import Client
from .._member.store import is_store_directory, locate, sibling_path
from .._member.unit import install
from .._node import raft_probe
from .._node.execution import ExecutionClient, ExecutionError
from .._operations import unit_states
from .._system import disk, systemd, tools
from .._system.as_account import as_account, user_entry, with_rights_for
from .._system.errors import printable
from .._system.paths import CONFIG_DIR, LIBRARY_DIR
from .._system.process import run
from .._system.service_account import service_account
from .._system.trusted_path import join
from .._types.mode import Mode
from . import full_nodes, verify
from .manifest import DATA, NODE_BINARY, SOFTWARE, BackupError, require_space
from .restore_execution import ClientNotFoundError, add_client_unit, read_saved_client, target_of
from .restore_plan import Plan, read_record
from .restore_rules import check_rules

_TOP_DIRECTORY = re.compile(r"(/home|/srv|/opt|/mnt|/var/lib)?/[^/]+")


def read_mode_and_producers(unit: str) -> dict[str, t.Any]:
    """Return the ``mode`` of a host's unit, and the ``producers``: processes outside it that may produce blocks."""
    exists = systemd.show(f"{unit}.service", ["LoadState"]).get("LoadState") != "not-found"
    producers = [node for node in strays.find(unit, run=run) if node["aggregator"] is not False]
    return {
        "mode": mode.detect(CONFIG_DIR, unit, exists=exists),
        "producers": [f"process {node['pid']} ({printable(node['program'])})" for node in producers],
    }


def inspect(plan: Plan) -> dict[str, t.Any]:
    """Return the inputs that are ``missing`` on this host, and whether the restore ``installs_client``.

    ``client_problem`` is why the execution client that the operator has to install cannot be used.
    """
    is_first_run = bool(plan.backup_id) and read_record(plan) is None
    problem = None
    try:
        plan = add_client_unit(plan)
    except ClientNotFoundError as exc:
        problem = exc.reason
    if is_first_run and plan.execution_client and not plan.installs_client and not problem:
        try:
            ExecutionClient(plan.execution_client.url, timeout=5).block(None)
        except ExecutionError as exc:
            problem = f"{plan.execution_client.service} does not respond: {exc.message}"
    missing = list(_list_confirmations(plan)) if is_first_run else []
    return {"missing": missing, "installs_client": plan.installs_client, "client_problem": problem}


def check(plan: Plan) -> dict[str, t.Any]:
    """Raise an error unless the restore can start or continue. Return ``mode``, ``has_binary`` and ``chain_file``."""
    record = read_record(plan)
    if plan.mode == Mode.SINGLE:
        return {"mode": plan.mode, "has_binary": True, "chain_file": None}
    _refuse_running_members(plan)
    _require_same_machine(plan)
    for address in plan.full_nodes:
        full_nodes.check_backup(address, plan.node["chain_id"], plan.height, plan.block_hash)
    has_binary = unit_states.prepare_host(plan.member, True).returned["has_program"]
    install(plan.member, check=True)
    if record is None:
        if not has_binary and os.path.lexists(plan.node["binary"]):
            raise BackupError(f"{plan.node['binary']} exists, and is not the binary to restore. Move it away")
        (_require_blank_host if plan.backup_id else _require_restored_home)(plan)
    if plan.backup_id and (record is None or record.needs_data):
        _check_data(plan, is_started=record is not None)
    return {"mode": plan.mode, "has_binary": has_binary, "chain_file": check_rules(plan)}


def _require_same_machine(plan: Plan) -> None:
    wanted, found = plan.software["machine"] if plan.software else "", os.uname().machine
    if wanted != found and (plan.installs_client or NODE_BINARY in plan.saved_files):
        raise BackupError(
            f"The backup's binaries are for {wanted}, but this host has the architecture {found}. Use another host, or "
            "set evnode_program and install the execution client yourself"
        )


def _refuse_running_members(plan: Plan) -> None:
    """The inventory may list only new hosts, so ask the Raft addresses in the backup too."""
    for node_id, address in plan.old_members.items():
        with contextlib.suppress(raft_probe.RaftProbeError):
            if raft_probe.query_member(address).node_id == node_id:
                raise BackupError(
                    f"The old member {printable(node_id)} still responds at {printable(address)}. Recover from it "
                    "instead (docs/troubleshoot/outage.md#quorum-lost), or destroy that host"
                )


def _require_blank_host(plan: Plan) -> None:
    node, service = plan.node, plan.member.service
    if systemd.show(service, ["LoadState"]).get("LoadState") != "not-found":
        raise BackupError(f"{service} already exists on this host. Remove it, or put a blank host in evnode_sequencer")
    for path in (node["home"], locate(node["db_path"])):
        if names := _entries(plan, path):
            raise BackupError(f"{path} must be empty, but it contains {printable(names[0])}. Move its content away")
    if confirmations := list(_list_confirmations(plan)):
        raise BackupError(f"The restore needs {'; '.join(confirmations)}")
    if plan.installs_client:
        if refused := client_install.refusals(read_saved_client(plan), target_of(plan)):
            raise BackupError(f"Cannot install the backup's execution client. {'. '.join(map(str, refused))}")
    elif plan.execution_client:
        _require_empty_client(plan.execution_client)


def _list_confirmations(plan: Plan) -> t.Iterator[str]:
    """Yield what the operator has to confirm, because it already exists on this host."""
    node = plan.node
    if command := _find_hidden_command(plan):
        yield _confirm("binary", node["binary"], f"has the same name as the command {command}")
    # The manifest must not choose an account that has other privileges on this host.
    for key, look_up in (("user", user_entry), ("group", grp.getgrnam)):
        with contextlib.suppress(KeyError):
            if key not in plan.confirmed and look_up(node[key]):
                yield _confirm(key, node[key], "already exists on this host")
    # Nor a directory of other software, whose content root may execute.
    top = _TOP_DIRECTORY.match(node["home"])
    if "home" not in plan.confirmed and (not top or os.path.lexists(top[0])):
        yield _confirm("home", node["home"], "is in a directory that already exists on this host")


def _confirm(key: str, value: str, finding: str) -> str:
    return f"a confirmation of the node's {key}, which {finding}: add {key}: {value} to evnode_overrides"


def _find_hidden_command(plan: Plan) -> str | None:
    """Root would run the node's binary in place of that command."""
    binary = plan.node["binary"]
    directory, name = os.path.split(binary)
    if plan.is_binary_name_confirmed or directory not in tools.SEARCH_PATH.split(":") or os.path.lexists(binary):
        return None
    return tools.find(name)


def _require_restored_home(plan: Plan) -> None:
    service, store = plan.member.service, locate(plan.node["db_path"])
    if systemd.active_state(service) == "active":
        raise BackupError(f"{service} is running on this host. If it is not the chain's sequencer, stop it")
    db_path = plan.node["db_path"]
    second = sibling_path(db_path) if is_store_directory(db_path) else db_path
    if store != second and os.path.lexists(second) and not os.path.islink(second):
        raise BackupError(f"The home has two block stores, {store} and {second}. Move {second} away")
    if not _entries(plan, store):
        raise BackupError(f"The block store {store} is missing or empty. Unpack the whole home at its original path")


def _entries(plan: Plan, directory: str) -> list[str]:
    def list_names(path: str) -> list[str]:
        # A new ext4 file system has lost+found, and a volume for the store may be mounted in the home.
        names = sorted(set(os.listdir(path)) - {"lost+found"})[:10] if os.path.isdir(path) else []
        return [name for name in names if os.path.join(path, name) != plan.node["db_path"]]

    return with_rights_for(directory, service_account(plan.node, may_be_missing=True), list_names)


def _require_empty_client(client: Client) -> None:
    try:
        height = ExecutionClient(client.url, timeout=5).block(None)["height"]
    except ExecutionError as exc:
        raise BackupError(
            f"The execution client does not respond: {exc.message}. Install it as {client.service}, with the chain's "
            "genesis and JWT secret, and start it"
        ) from exc
    if height:
        raise BackupError(
            f"{client.service} has blocks up to height {height}, which the restore would overwrite. Move its data "
            "away, and start it with only the genesis"
        )


def _check_data(plan: Plan, *, is_started: bool) -> None:
    backup = verify.open_backup(plan.source)
    store = locate(plan.node["db_path"])
    sizes = {store: disk.allocated_bytes(join(backup, DATA[0])) or 0}
    if is_started:  # the copy replaces what an earlier one has left
        sizes[store] -= (
            as_account(service_account(plan.node, may_be_missing=True), lambda: disk.allocated_bytes(store)) or 0
        )
    if plan.saved_files:
        sizes[LIBRARY_DIR] = 0 if is_started else disk.allocated_bytes(join(backup, SOFTWARE)) or 0
    if plan.installs_client:
        directory = read_saved_client(plan).directories[0]
        sizes[directory] = (disk.allocated_bytes(join(backup, DATA[1])) or 0) - (disk.allocated_bytes(directory) or 0)
    elif plan.execution_client:
        client = client_unit.read(plan.execution_client.unit)
        if client.kind != plan.client_kind:
            raise BackupError(
                f"The backup has the data of {printable(str(plan.client_kind))}, but {client.unit}.service runs "
                f"{client.kind}. Install the same execution client"
            )
        sizes[client.root] = (disk.allocated_bytes(join(backup, DATA[1])) or 0) - client.bytes
    require_space(sizes)
    verify.verify_data(backup, plan.file_count)
