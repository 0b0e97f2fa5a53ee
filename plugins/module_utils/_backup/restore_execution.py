# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the execution client on the host of a restore, which runs no discovery, or install the backup's."""

from __future__ import annotations

import base64
import hashlib
import os
import typing as t

from .._execution_client import install
from .._execution_client.source import File, Source, from_json, with_client_rights_for
from .._facts.find_client import find_client
from .._node.flags import execution_client
from .._operations import binary_export
from .._system import image_root, systemd
from .._system.as_account import account
from .._system.errors import HaError
from .._system.files import open_regular, read_bytes
from .._system.trusted_path import TrustedPath, join, require_trusted
from . import verify
from .manifest import CHAIN_FILE, CLIENT_BINARY, SOFTWARE, BackupError
from .restore_plan import Plan, read_record
from .software import name_archive, name_file

if t.TYPE_CHECKING:
    from .._types.backup import SoftwarePlan

_STOP_TIMEOUT_S = 600


class ClientNotFoundError(BackupError):
    """The host has no execution client, and the restore cannot install one."""

    def __init__(self, reason: str) -> None:
        super().__init__(
            f"This is an EVM chain, but its execution client was not found on this host: {reason}. Install it with the "
            "chain's genesis and JWT secret, and start it. If it is running, set evnode_execution_service"
        )
        self.reason = reason


def add_client_unit(plan: Plan) -> Plan:
    """Return the plan with the unit of its execution client. Raises ClientNotFoundError."""
    client, urls = plan.execution_client, execution_client(plan.node["application_flags"])
    if not client or not urls:
        return plan
    record = read_record(plan)
    recorded = record.client_unit if record else None
    if plan.software and plan.software["client"]:
        saved = from_json(plan.software["client"])
        if (client.unit or recorded or saved.unit) == saved.unit and install.is_needed(saved, target_of(plan)):
            return plan._replace(client=(saved.unit, client.url), installs_client=True)
    if client.unit:
        return plan
    try:
        unit = find_client(plan.member.unit, client.url, str(urls["engine_url"]))
    except HaError as exc:
        if not recorded:
            raise ClientNotFoundError(exc.message) from exc
        unit = recorded
    return plan._replace(client=(unit, client.url))


def target_of(plan: Plan) -> install.Target:
    node, urls = plan.node, execution_client(plan.node["application_flags"]) or {}
    return install.Target(
        unit=node["unit"],
        user=node["user"],
        group=node["group"],
        home=node["home"],
        jwt_file=node["jwt_file"] or "",
        eth_url=plan.client[1] if plan.client else "",
        engine_url=str(urls.get("engine_url")),
        address=plan.address,
        state_dir=plan.state_dir,
    )


def software_path(plan: Plan, name: str) -> TrustedPath:
    return join(verify.open_backup(plan.source), SOFTWARE, name)


def read_saved_client(plan: Plan) -> Source:
    """Return the backup's client with the contents of its files, as ``install`` gets it from a sequencer.

    The root directories are unpacked here, and lack the files that were left out. So each is taken as it is.
    """
    software = t.cast("SoftwarePlan", plan.software)
    saved = from_json(software["client"] or {})

    def read(path: str) -> File:
        name = name_file(path, saved)
        if path == saved.jwt_file:
            content = base64.b64decode(software["jwt"] or "") or _generate_jwt(saved)
        elif name == CHAIN_FILE and software["chain_file"]:
            content = base64.b64decode(software["chain_file"])
        else:
            content = read_bytes(software_path(plan, name)) or b""
        return File(path, hashlib.sha256(content).hexdigest(), base64.b64encode(content).decode())

    return saved._replace(
        files=[read(file.path) for file in saved.files],
        tree=image_root.fingerprint(saved.root),
        helpers=[helper._replace(tree=image_root.fingerprint(helper.root)) for helper in saved.helpers],
    )


def read_jwt(plan: Plan) -> str:
    """Return the JWT secret of the client that the restore has installed, in Base64."""
    saved = read_saved_client(plan)
    return next(file.content for file in saved.files if file.path == saved.jwt_file)


def _generate_jwt(saved: Source) -> bytes:
    """Only the node and the client of this host share it. An earlier step may have generated it already."""
    owner = account(saved.user, saved.group, may_be_missing=True)
    return with_client_rights_for(saved.jwt_file, owner, read_bytes) or os.urandom(32).hex().encode()


def install_stopped_client(plan: Plan) -> None:
    """Install the backup's client as on a joiner. It first starts on the restored data."""
    saved, target = read_saved_client(plan), target_of(plan)
    install.prepare(saved, target)
    if os.path.lexists(target.unit_path(saved.unit)):
        systemd.stop(f"{saved.unit}.service", timeout=_STOP_TIMEOUT_S)
    owner = account(saved.user, saved.group)
    if not saved.root:
        binary_export.install_copy(software_path(plan, CLIENT_BINARY), saved.program, owner, saved.program_sha256)
    for root in saved.trees:
        with open_regular(software_path(plan, name_archive(root))) as archive:
            image_root.unpack(archive.fileno(), require_trusted(root), owner.gid)
    for helper in saved.helpers:
        if mounted := t.cast("SoftwarePlan", plan.software)["mounted"].get(helper.unit):
            image_root.add_files(base64.b64decode(mounted), require_trusted(helper.root))
    install.write_files(read_saved_client(plan), target, check=False)
    systemd.daemon_reload()
