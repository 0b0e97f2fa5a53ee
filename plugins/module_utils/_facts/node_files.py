# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read a node's binary, genesis, keys and evnode.yaml, with root's rights only if its account cannot redirect them."""

from __future__ import annotations

import base64
import hashlib
import os
import typing as t
from collections.abc import Mapping

from .._node import da_polling
from .._node import flags as _node_flags
from .._node.peer_id import peer_id_in
from .._node.signer import address_of
from .._system import trust
from .._system.as_account import (
    NOBODY,
    Account,
    as_account,
    read_file,
    rights_for,
    with_account,
    with_rights_for,
)
from .._system.as_user import UserRunner
from .._system.errors import HaError
from .._system.files import find_sha256
from .._system.json_text import parse_json
from .._system.service_account import service_account
from .._system.trusted_path import TrustedPath
from .._types.readings import (
    Access,
    Genesis,
    NodeFiles,
    SignerFile,
    YamlFile,
)
from .default_home import read_help
from .unit_command import rights_of


def read_file_facts(binary: str, home: str, running: TrustedPath | None, account: Account) -> NodeFiles:
    """Return facts about a node's binary, genesis and key. ``running`` is the path of its process's executable."""
    checksum = with_rights_for(binary, account, find_sha256) if binary else None
    return {
        "binary_sha256": checksum,
        "running_sha256": _running_sha256(running, binary, checksum),
        "binary_executable": as_account(account, lambda: os.access(binary, os.X_OK)) if binary else None,
        "binary_can_poll": bool(checksum) and with_account(account, binary, da_polling.can_poll),
        "genesis": parse_genesis(_read_content(os.path.join(home, "config", "genesis.json"), account))
        if home
        else None,
        "peer_id": read_peer_id(os.path.join(home, "config", "node_key.json"), account) if home else None,
    }


def _running_sha256(running: TrustedPath | None, binary: str, checksum: str | None) -> str | None:
    """Return the checksum of the running binary, or only its size if that already differs from the unit's binary.

    The file is read as root, and the account can run a file of any size.
    """
    try:
        if not running:
            return None
        size = os.stat(running).st_size
        if checksum and os.path.samefile(running, binary):
            return checksum
        return find_sha256(running) if checksum and size == os.stat(binary).st_size else f"{size} bytes"
    except OSError:
        return None


def fingerprints(
    binary: str, home: str, signer_file: str | None, user: str, group: str, unit: str = ""
) -> dict[str, str]:
    """Return what must be the same on all members: the checksums of binary and genesis, the proposer and the signer."""
    rights = service_account({"unit": unit, "user": user, "group": group})
    genesis: Mapping[str, object] = (
        parse_genesis(_read_content(os.path.join(home, "config", "genesis.json"), rights)) or {}
    )
    values = {
        "binary": with_rights_for(binary, rights, find_sha256),
        "genesis": genesis.get("sha256"),
        "proposer": genesis.get("proposer_address"),
        "signer": signer["address"] if (signer := read_signer(signer_file, rights)) else None,
    }
    return {name: str(value or "unread") for name, value in values.items()}


def read_yaml(content_path: str, live_path: str, account: Mapping[str, t.Any]) -> YamlFile:
    facts: YamlFile = {"path": live_path, "content_path": content_path, "present": False}
    if not content_path:
        return facts
    rights = rights_of(account)
    # The node reads the live file. A saved copy was written by root, and is read as root.
    reader = rights if content_path == live_path else rights_for(content_path, rights)
    access = check_access(content_path, reader)
    if not access["present"]:
        return facts
    return {
        **facts,
        "present": True,
        "content": base64.b64encode(_read_content(content_path, reader) or b"").decode(),
        "changed": with_rights_for(content_path, rights, os.path.getmtime),
        "readable": access["readable"],
        "by_root": trust.exposure(content_path, rights) is None,
    }


def check_access(path: str, account: Account) -> Access:
    """Return whether a file exists, whether the account can read it, and whether all accounts can (``open``)."""

    def can_read(reader: Account) -> bool:
        return as_account(reader, lambda: os.access(path, os.R_OK))

    present = with_rights_for(path, account, os.path.exists)
    # Only root can test another account's access.
    return {"present": present, "readable": can_read(account), "open": os.geteuid() == 0 and can_read(NOBODY)}


def read_peer_id(path: str, account: Account) -> str | None:
    """Return the peer ID of a node key; None if the account cannot read a valid one."""
    try:
        return with_account(account, path, peer_id_in)
    except HaError:
        return None


def parse_genesis(data: bytes | None) -> Genesis | None:
    if data is None:
        return None
    try:
        parsed = parse_json(data)
    except ValueError:
        parsed = None
    if not isinstance(parsed, dict):
        parsed = {}
    da_start_height = parsed.get("da_start_height", 0) if parsed else None
    return {
        "sha256": hashlib.sha256(data).hexdigest(),
        "chain_id": parsed.get("chain_id"),
        "proposer_address": parsed.get("proposer_address"),
        "da_start_height": da_start_height if isinstance(da_start_height, int) else None,
    }


def read_signer(path: str | None, account: Account) -> SignerFile | None:
    """Return the address of a signer file. Its public key is not encrypted, so no passphrase is needed."""
    if not path:
        return None
    data = _read_content(path, account)
    try:
        return {"present": True, "address": address_of(data, path)}
    except HaError:
        return {"present": data is not None, "address": None}


def read_setting_types(request: Mapping[str, t.Any], run: UserRunner) -> dict[str, str] | None:
    """Return the type of each ``--evnode`` setting in the binary's help; None if it lists none.

    The binary runs as root only if the service does, because the account may have chosen or replaced it.
    """
    binary, user = str(request.get("binary") or ""), request.get("user")
    if not user or not binary or not os.access(binary, os.X_OK):
        return None
    text, _home = read_help(binary, user, run)
    return _node_flags.parse_help(text) or None


def _read_content(path: str, account: Account) -> bytes | None:
    """Read a file as the node's account. Return None if it cannot be read."""
    try:
        return read_file(account, path)
    except HaError:
        return None
