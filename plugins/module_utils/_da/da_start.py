# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The DA height at which a member's node starts reading, in an environment file of its unit.

The file is in the directory of the mode raft, so a single sequencer never gets it. Only root may write it: systemd
passes its variables to all commands of the unit.
"""

from __future__ import annotations

import os
import re

from .._system.files import read_bytes, remove_files, write_atomic
from .._system.paths import CONFIG_DIR, DA_START
from .._system.trusted_path import TrustedPath, join, parent
from .._system.unit_file import DA_ARGUMENTS_VARIABLE
from .._system.unit_writer import environment_file
from .da_config import has_start_height

_FLAG = "--evnode.da.start_height="
_MAX_HEIGHT = (1 << 63) - 1


def start_path(unit: str, config_dir: TrustedPath = CONFIG_DIR) -> TrustedPath:
    return join(config_dir, unit, "raft", DA_START)


def read_start_height(unit: str, config_dir: TrustedPath = CONFIG_DIR) -> int | None:
    found = re.search(rf"{_FLAG}(\d+)".encode(), read_bytes(start_path(unit, config_dir)) or b"")
    return int(found[1]) if found else None


def write_start_height(unit: str, height: object, config_dir: TrustedPath = CONFIG_DIR) -> None:
    """Record a height, which comes from the node's account. Anything but a valid one removes the record.

    So does the operator's own ``da.start_height``, which the flag would override.
    """
    path = start_path(unit, config_dir)
    is_valid = isinstance(height, int) and not isinstance(height, bool) and 0 < height <= _MAX_HEIGHT
    if not is_valid or has_start_height(unit, config_dir):
        remove_files([path])
    elif os.path.isdir(parent(path)):
        write_atomic(path, environment_file({DA_ARGUMENTS_VARIABLE: f"{_FLAG}{height}"}).encode(), mode=0o644)
