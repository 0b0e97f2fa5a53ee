# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The settings and variables with which a member's node reaches its DA node."""

from __future__ import annotations

from .._node.da_client import DaSettings
from .._node.egress_proxy import VARIABLES
from .._records.node import find_settings, read_settings
from .._system import systemd
from .._system.paths import CONFIG_DIR
from .._system.procfs import read_variable
from .._system.trusted_path import TrustedPath


def read_da_settings(unit: str, config_dir: TrustedPath = CONFIG_DIR, *, mode: str = "raft") -> DaSettings:
    """Return the settings with which the node starts in a mode. Raises RecordError."""
    return DaSettings.from_node_settings(read_settings(unit, config_dir, mode).da)


def has_start_height(unit: str, config_dir: TrustedPath = CONFIG_DIR) -> bool:
    """Return whether the operator has set ``da.start_height``."""
    return find_settings(unit, config_dir).has_da_start_height


def read_proxy_variables(unit: str) -> dict[str, str | None]:
    """Return those of the running node, nothing if it is stopped. Its account cannot read the environment files."""
    pid = systemd.find_main_pid(f"{unit}.service")
    return {name: read_variable(pid, name) for name in VARIABLES} if pid else {}
