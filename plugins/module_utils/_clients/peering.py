# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Make a member's execution client a peer of the others, so that every pool has every pending transaction.

A client that the operator has installed is never changed. The other members dial it.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
import re
import typing as t

from .._member import mode, pause
from .._member.member import Client, Member
from .._node.rpc import NodeClient, RpcError
from .._proxy.client_peers import DROP_IN, FLAGS_VARIABLE, PEERS, VERSION_VARIABLE, Peers, read_peers
from .._system import files, systemd, unit_writer
from .._system.as_account import read_file, write_file
from .._system.errors import HaError, printable
from .._system.host_port import join_address
from .._system.paths import MARK
from .._system.procfs import listening_sockets, listening_sockets_of
from .._system.trusted_path import TrustedPath, join, parent
from .._system.wait import wait_until
from .._types.clients import PeerHost, PeerSpec
from .._types.mode import Mode
from . import peer_flags
from .execution_unit import ExecutionUnit

_ENODE = re.compile(r"enode://[0-9a-f]{128}@[0-9A-Fa-f.:\[\]]+:\d{1,5}")
_NODE_START_TIMEOUT_S = 120


def _addresses(member: Member) -> list[str]:
    return sorted(each["address"] for each in member.cluster["members"])


def inspect_client(member: Member, client: ExecutionUnit) -> PeerHost:
    """Raise HaError, with a reason that ends a sentence, if the client cannot be a peer."""
    port = peer_flags.peer_port(client)
    is_new_port = port and client.flags.get("port") == "0"
    if is_new_port and port in listening_sockets().keys() - {sock.port for sock in listening_sockets_of(client.pid)}:
        raise HaError(f"it has no fixed --port, and another process listens on port {port}")
    return {
        "kind": client.kind,
        "unit": client.unit,
        "is_managed": peer_flags.is_configurable(client),
        "enode": f"enode://{client.read_id()}@{join_address(member.me['address'], port)}" if port else None,
        "is_trusted_only": client.is_trusted_only(),
        "advice": peer_flags.find_advice(client, _addresses(member), member.me["address"]),
    }


def _drop_in(member: Member, client_unit: str) -> TrustedPath:
    return join(member.unit_dir, f"{client_unit}.service.d", DROP_IN)


def configure(member: Member, client: ExecutionUnit, spec: PeerSpec, *, check: bool) -> list[str]:
    """Write the client's peers, and return the changes. Only a host that is not producing or voting restarts it."""
    enodes = dict(sorted(spec["enodes"].items()))
    installed = read_peers(member.unit, member.state_dir)
    if installed and sorted(installed.enodes.values()) == sorted(enodes.values()):
        # Another order takes a restart of the client, which new host names must not cause.
        names = {enode: name for name, enode in enodes.items()}
        enodes = {names[enode]: enode for enode in installed.enodes.values()}
    for name, enode in enodes.items():
        if not _ENODE.fullmatch(enode):
            raise HaError(f"{name} reported '{printable(enode)}' as its enode. Check its execution client")
    others = [enode for name, enode in enodes.items() if name != member.name]
    advice, version = peer_flags.find_advice(client, _addresses(member), member.me["address"]), None
    changes: list[str] = []
    if others and peer_flags.is_configurable(client):
        flags = peer_flags.build_flags(
            client, others, _addresses(member), member.me["address"], is_trusted_only=spec["is_trusted_only"]
        )
        version = hashlib.sha256(json.dumps([flags, others]).encode()).hexdigest()[:16]
        changes += _write_settings(client, others, check) + _write_unit(member, client, flags, version, check)
    elif others:
        advice = advice or peer_flags.describe_manual_peers(client, others)
    peers = Peers(client.unit, enodes, version, advice)
    changes += PEERS.write(member.state, peers, check=check)
    is_spare = not member.me["sequencer"] and mode.detect(member.config_dir, member.unit, exists=False) in (
        Mode.ABSENT,
        Mode.FOLLOWER,
    )
    if is_spare and peers.needs_restart():
        changes.append(f"restart {client.unit}.service")
        if not check:
            _restart(member, Client(client.unit, member.execution_url("eth_url")))
    return changes


def _write_settings(client: ExecutionUnit, enodes: t.Sequence[str], check: bool) -> list[str]:
    path, content = peer_flags.settings_path(client), peer_flags.render_settings(enodes).encode()
    if client.kind != "geth" or read_file(client.account, path) == content:
        return []
    if not check:
        write_file(client.account, path, content, mode=0o644)
    return [f"write {path}"]


def _write_unit(member: Member, client: ExecutionUnit, flags: t.Sequence[str], version: str, check: bool) -> list[str]:
    variables = [f"{FLAGS_VARIABLE}={unit_writer.join_arguments(flags)}", f"{VERSION_VARIABLE}={version}"]
    drop_in = unit_writer.unit({"Service": [("Environment", unit_writer.Words(variables))]}, comments=[MARK])
    service = f"{client.unit}.service"
    path = join(member.unit_dir, service)
    text = (files.read_bytes(path) or b"").decode()
    changes = _write(path, unit_writer.append_arguments_from(text, FLAGS_VARIABLE), check)
    changes += _write(_drop_in(member, client.unit), drop_in, check)
    if changes or version not in systemd.show(service, ["Environment"]).get("Environment", ""):
        changes.append("reload systemd")
        if not check:
            systemd.daemon_reload()
    return changes


def _write(path: TrustedPath, text: str, check: bool) -> list[str]:
    if files.read_bytes(path) == text.encode():
        return []
    if not check:
        files.make_dirs(parent(path), mode=0o755)
        files.write_atomic(path, text.encode(), mode=os.stat(path).st_mode if os.path.exists(path) else 0o644)
    return [f"write {path}"]


def _restart(member: Member, client: Client) -> None:
    if systemd.active_state(member.service) != "active":
        systemd.stop(client.service)
        pause.start_client(client)
        return
    pause.restart_with_client(member.unit, client)

    def responds() -> bool:
        with contextlib.suppress(RpcError):
            return bool(NodeClient(member.profile["rpc_address"]).state())
        return False

    if not wait_until(responds, bool, timeout=_NODE_START_TIMEOUT_S, interval=0.2).ok:
        raise HaError(
            f"{member.service} did not respond within {_NODE_START_TIMEOUT_S} s after the restart of its execution "
            f"client: {systemd.log_summary(member.service)}"
        )


def remove(member: Member, *, check: bool) -> list[str]:
    """Remove the client's peers from its next start on. The record stays, so that ``restart`` finds that client."""
    peers = read_peers(member.unit, member.state_dir)
    if not peers or not peers.is_enabled:
        return []
    if not check:
        drop_in = _drop_in(member, peers.client_unit)
        if files.remove_files([drop_in]):
            files.remove_empty_dir(parent(drop_in))
        systemd.daemon_reload()
        disabled = Peers(peers.client_unit, {}, None, None, is_enabled=False)
        PEERS.write(member.state, disabled)
    return [f"remove the peers of {peers.client_unit}.service"]
