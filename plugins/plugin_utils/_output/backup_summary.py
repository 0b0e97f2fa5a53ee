# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tell the operator where a backup is, and what a restore needs besides it."""

from __future__ import annotations

from collections.abc import Iterator

from ...module_utils._backup.manifest import CHAIN_FILE, NODE_BINARY, VAULT
from ...module_utils._types.backup import HaltedBlock
from .._config.backup_config import JWT
from .._config.backup_contents import Contents
from .._run.backup_vault import Choice

_SECRETS = {
    Choice.ENCRYPTED: f"The secrets are in {VAULT}. Keep the Vault password apart from the backup and the members.",
    Choice.UNENCRYPTED: "It contains the signing key and the other secrets unencrypted, so encrypt every copy.",
}


def describe_backup(
    place: str, height: int, sha256: str, contents: Contents, choice: Choice, block: HaltedBlock | None
) -> list[str]:
    software = contents.manifest["software"]
    files = software["files"] if software else []
    parts = {
        "the chain data": True,
        "the configuration": True,
        "the node binary": NODE_BINARY in files,
        "the execution client": software and software["client"],
        "the chain file": CHAIN_FILE in files,
    }
    *others, last = (name for name, is_included in parts.items() if is_included)
    left_out = list(_list_left_out(contents, has_secrets=choice in _SECRETS))
    return [
        f"Wrote the backup of height {height} to {place}.{_describe_halt(block)}",
        f"Keep evnode_restore_sha256={sha256} apart from the backup. A restore installs its binaries only with it.",
        f"It contains {', '.join(others)} and {last}.",
        _SECRETS.get(choice, "It does NOT contain the signing key or other secrets."),
        *(["Keep these elsewhere, because a restore needs them:"] if left_out else ["A restore needs nothing else."]),
        *(f"  {line}" for line in left_out),
    ]


def _list_left_out(contents: Contents, *, has_secrets: bool) -> Iterator[str]:
    manifest = contents.manifest
    if not has_secrets:
        for name, origin in manifest["secret_origins"].items():
            if name != JWT or name in manifest["required_secrets"]:
                yield f"{name}: {origin}"
        yield from (f"the value of {setting}" for setting in contents.masked)
    if not manifest["node"]["signer"]["path"]:
        yield "the credentials file of the KMS signer, if it has one"
    yield from manifest["software"]["left_out"] if manifest["software"] else ()


def _describe_halt(block: HaltedBlock | None) -> str:
    if not block:
        return ""
    last = block["halt_height"]
    if block["height"] == last:
        return " It has the last block before the halt."
    if not last:
        return " WARNING: Neither its real height nor the last block before the halt is known."
    found = "It lacks the last blocks before the halt" if block["height"] else "Its real height is unknown"
    return f" WARNING: {found}. A restore has to reach block {last}, if necessary from the DA layer or a full node."
