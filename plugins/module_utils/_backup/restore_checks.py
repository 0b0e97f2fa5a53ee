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

from .._facts import client_unit, strays
from .._member import mode
from .._member.store import locate
from .._member.unit import install
from .._node import raft_probe
from .._node.execution import ExecutionClient, ExecutionError
from .._operations import states
from .._system import disk, systemd, tools
from .._system.as_account import as_account, user_entry, with_rights_for
from .._system.errors import printable
from .._system.paths import CONFIG_DIR
from .._system.process import run
from .._system.service_account import service_account
from .._system.trusted_path import join
from .._types.mode import Mode
from . import full_nodes, verify
from .manifest import DATA, BackupError, require_space
from .restore_plan import Plan, read_record

if t.TYPE_CHECKING:
    from .._member.member import Client

_TOP_DIRECTORY = re.compile(r"(/home|/srv|/opt|/mnt|/var/lib)?/[^/]+")


def survey(unit: str) -> dict[str, t.Any]:
    """Return the ``mode`` of a host's unit, and the ``producers``: processes outside it that may produce blocks."""
    exists = systemd.show(f"{unit}.service", ["LoadState"]).get("LoadState") != "not-found"
    producers = [node for node in strays.find(unit, run=run) if node["aggregator"] is not False]
    return {
        "mode": mode.detect(CONFIG_DIR, unit, exists=exists),
        "producers": [f"process {node['pid']} ({printable(node['program'])})" for node in producers],
    }


def check(plan: Plan) -> dict[str, t.Any]:
    """Raise an error unless the restore can start or continue. Return the ``mode``, and ``has_binary``."""
    record = read_record(plan)
    if plan.mode == Mode.SINGLE:
        return {"mode": plan.mode, "has_binary": True}
    _refuse_running_members(plan)
    for address in plan.full_nodes:
        full_nodes.check_backup(address, plan.node["chain_id"], plan.height, plan.block_hash)
    has_binary = states.prepare_host(plan.member, True).returned["has_program"]
    install(plan.member, check=True)
    if record is None:
        if not has_binary and os.path.lexists(plan.node["binary"]):
            raise BackupError(f"{plan.node['binary']} exists, and differs from evnode_program. Move it away")
        (_require_blank_host if plan.backup_id else _require_restored_home)(plan)
    if plan.backup_id and (record is None or record.needs_data):
        _check_data(plan, is_started=record is not None)
    return {"mode": plan.mode, "has_binary": has_binary}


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
    _refuse_hidden_command(plan)
    # The manifest must not choose an account that has other privileges on this host.
    for key, look_up in (("user", user_entry), ("group", grp.getgrnam)):
        with contextlib.suppress(KeyError):
            if key not in plan.confirmed and look_up(node[key]):
                raise BackupError(
                    f"The backup's node runs with the {key} {node[key]}, which already exists on this host. If that "
                    f"is correct, add {key}: {node[key]} to evnode_overrides"
                )
    # Nor a directory of other software, whose content root may execute.
    top = _TOP_DIRECTORY.match(node["home"])
    if "home" not in plan.confirmed and (not top or os.path.lexists(top[0])):
        raise BackupError(
            f"The backup's node home is {node['home']}, in a directory that already exists on this host. If that is "
            f"correct, add home: {node['home']} to evnode_overrides"
        )
    if plan.execution_client:
        _require_empty_client(plan.execution_client)


def _refuse_hidden_command(plan: Plan) -> None:
    """Root would run the node's binary in place of that command."""
    binary = plan.node["binary"]
    directory, name = os.path.split(binary)
    if plan.is_binary_name_confirmed or directory not in tools.SEARCH_PATH.split(":") or os.path.lexists(binary):
        return
    if command := tools.find(name):
        raise BackupError(
            f"The backup's binary {binary} has the same name as the command {command}. If that is correct, add "
            f"binary: {binary} to evnode_overrides"
        )


def _require_restored_home(plan: Plan) -> None:
    service, store = plan.member.service, locate(plan.node["db_path"])
    if systemd.active_state(service) == "active":
        raise BackupError(f"{service} is running on this host. If it is not the chain's sequencer, stop it")
    db_path = plan.node["db_path"]
    if store != db_path and os.path.lexists(db_path) and not os.path.islink(db_path):
        raise BackupError(f"The home has two block stores, {store} and {db_path}. Move {db_path} away")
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
    if plan.execution_client:
        client = client_unit.read(plan.execution_client.unit)
        if client.kind != plan.client_kind:
            raise BackupError(
                f"The backup has the data of {printable(str(plan.client_kind))}, but {client.unit}.service runs "
                f"{client.kind}. Install the same execution client"
            )
        sizes[client.root] = (disk.allocated_bytes(join(backup, DATA[1])) or 0) - client.bytes
    require_space(sizes)
    verify.verify_data(backup, plan.file_count)
