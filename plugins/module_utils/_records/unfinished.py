# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The marker of a rotation or an upgrade that has begun and is neither finished nor reverted. It suspends self-repair.

Unlike the run lock, it outlives its run and a reboot: self-repair could otherwise hand leadership to a member whose
binary or settings have never produced a block.
"""

from __future__ import annotations

from .._system.paths import CONFIG_DIR
from .._system.trusted_path import TrustedPath, join
from .store import Record

CHANGES = {
    "binary": "upgrade",
    "client": "upgrade of the execution clients",
    "settings": "rollout of settings",
    "passphrase": "rotation of the passphrase",
    "jwt": "rotation of the JWT secret",
}
# The watch service reads it too, so it is not in the state directory.
UNFINISHED: Record[dict[str, str]] = Record(
    "unfinished.json", dict, mode=0o644, remedy="If no rotation or upgrade is unfinished, remove it"
)


def read_changes(unit: str, config_dir: TrustedPath = CONFIG_DIR) -> dict[str, str]:
    """Return each unfinished change with the run that began it."""
    return UNFINISHED.read(join(config_dir, unit)) or {}


def begin(unit: str, changes: list[str], run: str, config_dir: TrustedPath = CONFIG_DIR) -> None:
    _write(unit, {**dict.fromkeys(changes, run), **read_changes(unit, config_dir)}, config_dir)


def finish(unit: str, changes: list[str], config_dir: TrustedPath = CONFIG_DIR) -> None:
    begun = read_changes(unit, config_dir)
    _write(unit, {change: run for change, run in begun.items() if change not in changes}, config_dir)


def revert(unit: str, changes: list[str], run: str, config_dir: TrustedPath = CONFIG_DIR) -> None:
    """A run reverts only its own steps, so what an earlier run has begun stays unfinished."""
    begun = read_changes(unit, config_dir)
    finish(unit, [change for change in changes if begun.get(change) == run], config_dir)


def _write(unit: str, changes: dict[str, str], config_dir: TrustedPath) -> None:
    if changes:
        UNFINISHED.write(join(config_dir, unit), changes)
    else:
        UNFINISHED.remove(join(config_dir, unit))
