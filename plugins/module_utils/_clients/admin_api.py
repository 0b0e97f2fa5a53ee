# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the ``admin`` API of a member's execution client, and remove it from a unit that a run has written."""

from __future__ import annotations

import os

from .._member.member import Member
from .._node.admin_probe import serves_admin
from .._node.client_apis import list_admin_flags, without_admin
from .._node.client_flags import LISTENERS
from .._proxy.client_changes import find_unapplied_change
from .._system import files, systemd, unit_writer
from .._system.procfs import listening_sockets_of
from .._system.trusted_path import TrustedPath, join
from .._types.clients import AdminApi
from .execution_unit import ExecutionUnit

_LISTENERS = {"http.api": LISTENERS[0], "ws.api": LISTENERS[1]}
_LOOPBACK = {4: "127.0.0.1", 6: "::1"}


def inspect_admin(member: Member, client: ExecutionUnit) -> AdminApi:
    sockets = [sock for sock in listening_sockets_of(client.pid) if sock.port in client.rpc_ports] if client.pid else []
    addresses = {sock.port: _LOOPBACK[sock.ip.version] if sock.ip.is_unspecified else str(sock.ip) for sock in sockets}
    answers = {port: serves_admin(address, port) for port, address in sorted(addresses.items())}
    return {
        "unit": client.unit,
        "served": [port for port, answer in answers.items() if answer],
        "unanswered": [port for port, answer in answers.items() if answer is None],
        "configured": sorted({client.port_of(_LISTENERS[flag.name]) for flag in list_admin_flags(client.arguments)}),
        "is_removable": _is_removable(member, client),
    }


def _is_removable(member: Member, client: ExecutionUnit) -> bool:
    if not client.is_managed:
        return False
    if not list_admin_flags(client.arguments):
        return find_unapplied_change(client.unit) is not None  # an interrupted run has left only the restart
    return _edit_unit(member, client) is not None


def _unit_path(member: Member, client: ExecutionUnit) -> TrustedPath:
    return join(member.unit_dir, f"{client.unit}.service")


def _edit_unit(member: Member, client: ExecutionUnit) -> str | None:
    """Return the unit without ``admin``, None if the operator has set it in a drop-in or through a variable."""
    drop_ins = join(member.unit_dir, f"{client.unit}.service.d")
    for name in os.listdir(drop_ins) if os.path.isdir(drop_ins) else ():
        if name.endswith(".conf") and b"\nExecStart=" in (files.read_bytes(join(drop_ins, name)) or b""):
            return None
    original = text = (files.read_bytes(_unit_path(member, client)) or b"").decode()
    for flag in list_admin_flags(client.arguments):
        replacement = without_admin(flag.arguments)
        if unit_writer.replace_arguments(original, flag.arguments, replacement) == original:
            return None
        text = unit_writer.replace_arguments(text, flag.arguments, replacement)
    return text


def remove_admin(member: Member, client: ExecutionUnit, *, check: bool) -> list[str]:
    """Remove ``admin`` from the client's next start on, if its unit is the collection's. Return the changes."""
    text = _edit_unit(member, client) if client.is_managed and list_admin_flags(client.arguments) else None
    if text is None:
        return []
    path = _unit_path(member, client)
    if not check:
        files.write_atomic(path, text.encode(), mode=os.stat(path).st_mode)
        systemd.daemon_reload()
    return [f"remove admin from {path}"]
