# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Unit names, file names and directories that are shared across the collection."""

from __future__ import annotations

from .files import read_bytes
from .trusted_path import TrustedPath, join

UNITS = TrustedPath("/etc/systemd/system")
DROP_IN = "zz-evnode-ha.conf"
"""The drop-in that controls how a member's node starts. It sorts last."""
FIRST_DROP_IN = "00-evnode-ha.conf"
"""A joiner's drop-in that duplicates its unit. It sorts first."""
MOUNTS_UNITS = TrustedPath("/usr/local/lib/systemd/system")
"""Has only the drop-ins that make a unit wait for its mounts. They need no restart, unlike a change below ``UNITS``."""
MOUNTS_DROP_IN = "evnode-mounts.conf"
SANDBOX_BINARY = TrustedPath("/evnode-ha-binary/node")  # exists only inside the sandbox of a binary test
CONFIG_DIR = TrustedPath("/etc/evnode-ha")
STATE_DIR = TrustedPath("/var/lib/evnode-ha")
PROXY_DIR = TrustedPath("/etc/evnode-proxy")
LIBRARY_DIR = TrustedPath("/usr/local/lib")
MARK = "# Written by evnode.sequencer_ha"
ADOPTED_CLIENT_MARK = "# The execution client, as it ran before it was moved into this unit."
RUNTIME_DIR = TrustedPath("/run/evnode-ha")
MODE_FILES = ("args.env", "evnode.yaml")
"""The files that a member has for each mode."""
DA_START = "da-start.env"
"""The file next to a member's evnode.yaml with the DA height at which its node starts reading."""
ORIGINAL_CONFIG = "original-config.json"
"""The record, in a member's state directory, of the sequencer's configuration before the migration."""
APPLIED_CONFIG = "applied-config.json"
"""The record of the last configuration that the collection wrote, for drift detection."""
RESTART_DELAY = "restart-delay"
"""The file next to a member's evnode.yaml with the seconds that its unit waits before it restarts the node."""
DELAY_COMMAND_NAME = "evnode-first-leader-delay"
"""The name of the unit's command that waits for that long."""


def is_managed_unit(path: TrustedPath) -> bool:
    """Return whether this collection wrote the unit file or drop-in."""
    return (read_bytes(path) or b"").startswith(MARK.encode())


HANDOVER_FOLDER = "handover"
RECEIPT = "handover-receipt.json"
"""The file with the outcome of the last handover in which a host took part."""
SEAL = "sealed.json"


def fence_path(unit: str, run_dir: TrustedPath = RUNTIME_DIR) -> TrustedPath:
    """Return the path of a unit's fence: while it exists, systemd does not start the unit. A reboot removes it."""
    return join(run_dir, unit, "frozen")


def variables_path(unit: str, config_dir: TrustedPath = CONFIG_DIR) -> TrustedPath:
    """Return the environment file for variables that may contain secrets. The unit itself is world-readable."""
    return join(config_dir, unit, "environment.env")


def handover_unit(unit: str) -> str:
    return f"evnode-handover-{unit}.service"


def handover_directory(unit: str, state_dir: TrustedPath = STATE_DIR) -> TrustedPath:
    """Return the directory that exists from the start of a handover until its outcome is known."""
    return join(state_dir, unit, HANDOVER_FOLDER)


def raft_firewall_name(unit: str) -> str:
    """Return the name, without a suffix, of the service and the timer that keep the Raft firewall loaded."""
    return f"evnode-raft-port-{unit}"


def lock_path(unit: str, run_dir: TrustedPath = RUNTIME_DIR) -> TrustedPath:
    return join(run_dir, unit, "lock.json")


def connection_test_unit(unit: str) -> str:
    return f"evnode-raft-calls-{unit}.service"
