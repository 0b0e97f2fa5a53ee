# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Prove that a new member's unit can open the signing key. Its node first needs the key during the cutover."""

from __future__ import annotations

import os
import typing as t

from .._facts.secret_storage import CREDENTIALS_DIR
from .._node.signer import try_signer
from .._system import unit_sandbox


def try_signer_in_unit(node: dict[str, t.Any]) -> dict[str, str | None]:
    """Like ``try_signer``, with the account and the file system restrictions of the node's unit, if it exists."""
    unit, paths = node["unit"], [node["signer"]["path"], node["passphrase_file"]]
    for path in filter(None, paths):
        # A test would pass, because systemd takes that directory over only when the unit itself starts.
        if os.path.realpath(path).startswith(CREDENTIALS_DIR):
            return _failure(
                f"{path} is a systemd credential, which {unit}.service does not get on this host. See "
                "docs/reference/checks.md#secret-credential"
            )
    if not unit_sandbox.is_loaded(unit):
        return try_signer(node)
    in_unit = try_signer(node, run=unit_sandbox.runner_for(unit))
    if not in_unit["signer_problem"]:
        return in_unit
    outside = try_signer(node)
    if outside["signer_problem"]:
        return outside
    return _failure(
        f"{node['user']} can decrypt the signing key, but not with the restrictions of {unit}.service "
        f"({in_unit['signer_problem']}). Run 'systemctl cat {unit}.service' on this host, and correct the setting that "
        f"hides {', '.join(paths)} or {node['binary']}, such as InaccessiblePaths=, ProtectHome= or PrivateTmp="
    )


def _failure(problem: str) -> dict[str, str | None]:
    return {"signer_address": None, "signer_problem": problem}
