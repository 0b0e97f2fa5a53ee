# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Turn a host into the single sequencer from a backup: install the data, sync as a full node, then produce blocks.

Every step can be repeated after it was killed. The switch of the mode link to ``single`` is the commit: before it, the
unit can only start a full node.
"""

from __future__ import annotations

import contextlib
import functools
import hashlib
import os
import subprocess
import typing as t

from .._clients.closed_ports import open_ports
from .._execution_client import install
from .._execution_client.source import read_chain_file
from .._facts.da import request_unprivileged
from .._facts.store_layout import find_reason_for_link
from .._member import incomplete_copy, mode, store_directory
from .._member.pause import start_client
from .._member.store import Store, is_store_directory, list_unlinked, locate, member_path
from .._member.unit_needs import UnitNeeds
from .._node import signer
from .._node.da_client import DaSettings
from .._node.da_progress import included_height
from .._node.rpc import NodeClient, RpcError
from .._operations import binary_export, unit_states
from .._store_copy import transfer
from .._store_copy.archive import Directory
from .._system import bundled_libraries, disk, image_root, systemd
from .._system.as_account import with_account
from .._system.files import open_regular, sha256_file
from .._system.procfs import boot_id
from .._system.service_account import service_account
from .._system.trusted_path import TrustedPath, join, require_trusted
from .._system.wait import wait_until
from .._types.mode import Mode
from . import full_nodes, published, verify
from .manifest import DATA, NODE_BINARY, NODE_LIBRARIES, BackupError
from .restore_clients import refuse_clients
from .restore_execution import install_stopped_client, read_saved_client, software_path, target_of
from .restore_plan import COPIED, DONE, REBOOTED, Plan, locked, write_record

T = t.TypeVar("T")

_SCAN_S = 20.0
_STOP_TIMEOUT_S = 600
_RPC_TIMEOUT_S = 10.0


def install_data(plan: Plan) -> bool:
    """Create the accounts, and install the binaries and the chain data. Return whether anything changed."""
    member = plan.member
    with locked(plan) as record:
        if plan.mode == Mode.SINGLE:
            return False
        write_record(plan, record)
        if record.needs_data:
            _stop_node(plan)
        prepared = unit_states.prepare_host(member, False)
        if not prepared.returned["has_program"]:
            _install_binary(plan)
        if record.needs_data:
            if NODE_LIBRARIES in plan.saved_files:
                _install_libraries(plan)
            if plan.installs_client:
                install_stopped_client(plan)
            if plan.backup_id:
                _copy_data(plan, only_client=record.phase == REBOOTED)
                _require_operators_binary(plan)
            write_record(plan, record._replace(phase=COPIED, boot_id=boot_id()))
    return record.needs_data or bool(prepared.changes) or not prepared.returned["has_program"]


def _install_binary(plan: Plan) -> None:
    node, owner = plan.node, service_account(plan.node)
    if NODE_BINARY in plan.saved_files:
        binary_export.install_copy(software_path(plan, NODE_BINARY), node["binary"], owner, node["binary_sha256"])
    else:
        binary_export.install(node["binary"], owner, node["binary_sha256"], unit=plan.member.unit)


def _install_libraries(plan: Plan) -> None:
    directory = require_trusted(bundled_libraries.library_dir(plan.node["binary"]))
    with open_regular(software_path(plan, NODE_LIBRARIES)) as archive:
        image_root.unpack(archive.fileno(), directory, service_account(plan.node).gid, directories=())


def _require_operators_binary(plan: Plan) -> None:
    """The next step gives it the signing key, and a link or a mount can have put it into a data directory."""
    binary = plan.node["binary"]
    if with_account(service_account(plan.node), binary, sha256_file) != plan.node["binary_sha256"]:
        raise BackupError(
            f"After the copy of the chain data, {binary} is no longer evnode_program. Restore another backup onto a "
            "blank host"
        )


def _stop_node(plan: Plan) -> None:
    """Stop a full node on an earlier backup, or the operator's unit, which may be restarting in a loop."""
    if systemd.show(plan.member.service, ["LoadState"]).get("LoadState") == "loaded":
        systemd.disable(plan.member.service)


def _copy_data(plan: Plan, *, only_client: bool) -> None:
    """With ``only_client``, the node keeps the blocks that it has synced, and replays them to the client."""
    backup, client = verify.open_backup(plan.source), plan.execution_client
    # From here on, the unit cannot start on incomplete data, even after a reboot.
    incomplete_copy.mark(plan.member.state, plan.node["db_path"])
    if client:
        systemd.stop(client.service, timeout=_STOP_TIMEOUT_S)
    # A chain file in the data directory has been compared with the backup's, and may have later rules.
    has_rules = plan.software and plan.software["timestamp"] is not None
    chain_file = read_chain_file(client.unit) if client and has_rules else None
    kept = [chain_file.path] if chain_file else []
    stores = list(zip(transfer.directories(plan.node, client.unit if client else "", kept), DATA))
    for store, name in stores[1:] if only_client else stores:
        _copy_store(join(backup, name), store, plan.copy_timeout)
        transfer.flush(store.path, store.account, plan.copy_timeout)
    incomplete_copy.unmark(plan.member.state, plan.node["db_path"])


def _copy_store(source: TrustedPath, store: Directory, timeout: float) -> None:
    """Root reads the backup, and the store's account writes, confined to its directory."""
    # Some FUSE mounts report no allocated blocks for any file, and tar would then send only holes.
    sparse = ["--sparse"] if disk.allocated_bytes(source) else []
    argv = ["tar", "--create", "--format=gnu", *sparse, "--hard-dereference", "--file=-", "-C", source, "."]
    # pylint: disable-next=ansible-bad-function
    with subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as tar:
        try:
            size = transfer.receive(store, t.cast("t.IO[bytes]", tar.stdout), timeout, 0, False)
            with contextlib.suppress(subprocess.TimeoutExpired):
                tar.wait(60)
        finally:
            tar.kill()
    if size is None or tar.returncode:
        raise BackupError(f"Cannot read {source}. Check its disk, and run again")


def start_full_node(plan: Plan) -> bool:
    """Install the unit and start the node without its signer. Return whether anything changed."""
    member, node = plan.member, plan.node
    with locked(plan) as record:
        if plan.mode == Mode.SINGLE:
            return False
        if record.phase != COPIED:
            raise BackupError("Another run has started to replace the chain data. Run again")
        if key_file := node["signer"]["path"]:
            key = signer.Signer(node["binary"], key_file, node["passphrase_file"], node["user"])
            signer.verify_passphrase(key._replace(rights=service_account(node)))
        # The unit first. The mode link revives the links in a restored home, and the operator's unit would sign.
        changes = [*unit_states.install_unit(member, False).changes]
        changed = mode.switch(plan.config_dir, member.unit, "follower", state_dir=plan.state_dir).changed
        store = _store(plan)
        store.relink()
        if is_store_directory(store.db_path):
            _protect_again(store)
        with refuse_clients(plan):
            if plan.installs_client:
                changes += install.install(read_saved_client(plan), target_of(plan))
            elif plan.execution_client:
                start_client(plan.execution_client)
            systemd.reset_failed(member.service)
            changes += unit_states.run_as_follower(member, False).changes
            _wait_for_height(plan, max(plan.height, 1), "load the restored blocks")
        # Only now, so that its ports are closed after a reboot too.
        if systemd.show(member.service, ["UnitFileState"]).get("UnitFileState") != "enabled":
            systemd.enable(member.service)
            changed = True
    return changed or bool(changes)


def read_sync(plan: Plan) -> dict[str, t.Any]:
    """Return the restored node's newest block, and what the DA layer and the full nodes have.

    ev-node can exit while it catches up, for example after a race with its execution client. systemd restarts it.
    """

    def read() -> dict[str, t.Any] | None:
        with contextlib.suppress(RpcError):
            return _read_sync(plan)
        return None

    return _wait_for(plan, read, "respond")


def _read_sync(plan: Plan) -> dict[str, t.Any]:
    node = _client(plan)
    with locked(plan) as record:
        namespace = node.namespaces()["header"] or ""
        source = hashlib.sha256(f"{plan.da['address']} {namespace} {plan.ignored_headers}".encode()).hexdigest()
        next_height, highest_block, unreadable, found_at = record.scan if record.scan_source == source else (0, 0, 0, 0)
        # Headers are published in order, so none that the node lacks is older than its newest included one.
        included = _read_included(node)
        first = included.da_height if included else plan.node["da_start_height"] or 1
        start = published.Scan(max(next_height, first), highest_block, unreadable_blobs=unreadable, found_at=found_at)
        scan = _scan_da_layer(plan, namespace, start, included)
        progress = scan.next_height, scan.highest_block, scan.unreadable_blobs, scan.found_at
        write_record(plan, record._replace(scan=progress, scan_source=source))
    compared = [full_nodes.compare(address, node) for address in plan.full_nodes]
    state, service = node.state(), plan.member.service
    restarts = systemd.restart_count(service)
    return {
        "restarts": restarts,
        "last_exit": systemd.last_exit_summary(service) if restarts else None,
        "height": state["height"],
        "hash": node.hash_of(state["height"]),
        "next_proposer": state["next_proposer"],
        "da": scan._asdict(),
        "full_nodes": compared,
    }


def _read_included(node: NodeClient) -> published.Included | None:
    block = included_height(node)
    da_height = node.metadata(f"rhb/{block}/h") if block else None
    return published.Included(block, da_height) if da_height else None


def _scan_da_layer(
    plan: Plan, namespace: str, start: published.Scan, included: published.Included | None
) -> published.Scan:
    """Not as root, because the backup chooses the address."""
    account, settings = service_account(plan.node), DaSettings(**plan.da)
    chain_id = plan.node["chain_id"]
    ignored = {(each[0], each[1]) for each in plan.ignored_headers}  # JSON has made them lists
    scan = functools.partial(
        published.scan, settings, namespace, chain_id, start, seconds=_SCAN_S, included=included, ignored=ignored
    )
    return published.Scan(*request_unprivileged(account, scan, _SCAN_S + 3 * published.BLOB_TIMEOUT_S))


def start_sequencer(plan: Plan, height: int) -> tuple[bool, int]:
    """Produce blocks on top of the confirmed ``height``. Return whether anything changed, and that height."""
    member = plan.member
    with locked(plan) as record:
        if record.phase == DONE:
            return False, record.confirmed_height
        if plan.mode != Mode.SINGLE:
            _require_same_store(plan)
            _stop_at(plan, height)
            record = record._replace(confirmed_height=height)
            write_record(plan, record)
            mode.switch(plan.config_dir, member.unit, "single", state_dir=plan.state_dir, cluster=plan.cluster)
        if plan.execution_client:
            start_client(plan.execution_client)
        systemd.reset_failed(member.service)
        # A restart too, if something has started the full node again just before the switch.
        if mode.restart_reason(plan.config_dir, member.unit, "single"):
            systemd.restart(member.service)
        _wait_for_height(plan, record.confirmed_height + 1, "produce a block")
        open_ports(member, check=False)
        write_record(plan, record._replace(phase=DONE))
    return True, record.confirmed_height


def _stop_at(plan: Plan, height: int) -> None:
    """Stop the full node, with its block at ``height`` on disk. A sequencer that lacked it would sign it again."""
    service = plan.member.service
    found = _client(plan).state()["height"]
    if found != height:
        raise BackupError(f"The node is now at height {found} instead of the confirmed {height}. Run again")
    systemd.stop(service, timeout=_STOP_TIMEOUT_S)
    if systemd.active_state(service) != "inactive":
        raise BackupError(
            f"The full node did not stop cleanly, and may have lost blocks: {systemd.log_summary(service)}. Run again"
        )
    transfer.flush(locate(plan.node["db_path"]), service_account(plan.node), plan.copy_timeout)


def _require_same_store(plan: Plan) -> None:
    """The sequencer opens the store at another path than the full node. On an empty one it would sign from height 1."""
    store = _store(plan)
    if store.is_linked():
        is_same = Mode.SINGLE in store.open_modes() and not with_account(store.owner, store.db_path, list_unlinked)
    else:
        is_same = os.path.realpath(store.db_path) == os.path.realpath(member_path(store.db_path))
    if not is_same:
        raise BackupError(f"{store.db_path} does not lead to the block store. Move it away, and run again")


def _protect_again(store: Store) -> None:
    """An archive does not keep the immutable attribute, and this host may not have it."""
    convert = (
        store_directory.remove
        if find_reason_for_link(store.db_path, UnitNeeds(), store.owner)
        else store_directory.install
    )
    convert(store)


def _store(plan: Plan) -> Store:
    return Store(plan.node["db_path"], join(plan.config_dir, plan.member.unit), service_account(plan.node))


def _client(plan: Plan) -> NodeClient:
    return NodeClient(plan.node["rpc_address"], timeout=_RPC_TIMEOUT_S)


def _wait_for_height(plan: Plan, height: int, action: str) -> None:
    def has_block() -> bool:
        with contextlib.suppress(RpcError):
            state = _client(plan).state()
            return bool(state["chain_id"] == plan.node["chain_id"] and state["height"] >= height)
        return False

    _wait_for(plan, has_block, action)


def _wait_for(plan: Plan, probe: t.Callable[[], T | None], action: str) -> T:
    """Return the first true result of ``probe``. Raises BackupError with the node's last exit after the timeout."""
    result = wait_until(probe, bool, timeout=plan.timeout, interval=0.25)
    if not result.ok:
        service = plan.member.service
        raise BackupError(
            f"{service} did not {action} within {plan.timeout:g} s: {systemd.last_exit_summary(service)}. Fix this "
            "or raise evnode_health_timeout, and run the same command again"
        )
    return t.cast("T", result.last)
