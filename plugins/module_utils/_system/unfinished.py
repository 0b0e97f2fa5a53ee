# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The marker of a rotation or an upgrade that has begun and is neither finished nor reverted. It suspends self-repair.

Unlike the run lock, it outlives its run and a reboot: self-repair could otherwise hand leadership to a member whose
binary or settings have never produced a block.
"""

from __future__ import annotations

import json

from .errors import HaError
from .files import read_bytes, remove_files, write_atomic
from .paths import CONFIG_DIR
from .trusted_path import TrustedPath, join

CHANGES = {
    "binary": "upgrade",
    "client": "upgrade of the execution clients",
    "settings": "rollout of settings",
    "passphrase": "rotation of the passphrase",
    "jwt": "rotation of the JWT secret",
}


def marker_path(unit: str, config_dir: TrustedPath = CONFIG_DIR) -> TrustedPath:
    """The watch service reads it too, so it is not in the state directory."""
    return join(config_dir, unit, "unfinished.json")


def read_changes(path: TrustedPath) -> dict[str, str]:
    """Return each unfinished change with the run that began it."""
    try:
        return dict(json.loads(read_bytes(path) or b"{}"))
    except (TypeError, ValueError) as exc:
        raise HaError(f"{path} is damaged. If no rotation or upgrade is unfinished, remove it") from exc


def begin(path: TrustedPath, changes: list[str], run: str) -> None:
    _write(path, {**dict.fromkeys(changes, run), **read_changes(path)})


def finish(path: TrustedPath, changes: list[str]) -> None:
    _write(path, {change: run for change, run in read_changes(path).items() if change not in changes})


def revert(path: TrustedPath, changes: list[str], run: str) -> None:
    """A run reverts only its own steps, so what an earlier run has begun stays unfinished."""
    finish(path, [change for change in changes if read_changes(path).get(change) == run])


def _write(path: TrustedPath, changes: dict[str, str]) -> None:
    if changes:
        write_atomic(path, (json.dumps(changes, sort_keys=True) + "\n").encode(), mode=0o644)
    elif read_changes(path):
        remove_files([path])
