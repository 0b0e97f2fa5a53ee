# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Names of units, files and directories that several parts of the collection use."""

from __future__ import annotations

from .files import read_bytes
from .trusted_path import TrustedPath, join

UNITS = TrustedPath("/etc/systemd/system")
DROP_IN = "zz-evnode-ha.conf"
"""The name of the drop-in that decides how a member's node starts. It sorts last."""
FIRST_DROP_IN = "00-evnode-ha.conf"
"""The name of a joiner's drop-in that repeats its unit. It sorts first."""
CONFIG_DIR = TrustedPath("/etc/evnode-ha")
STATE_DIR = TrustedPath("/var/lib/evnode-ha")
LIBRARY_DIR = TrustedPath("/usr/local/lib")
MARK = "# Written by evnode.sequencer_ha"
RUNTIME_DIR = TrustedPath("/run/evnode-ha")
MODE_FILES = ("args.env", "evnode.yaml")
"""What a member has for each mode in which its node can start."""
ORIGINAL_CONFIG = "original-config.json"
"""The record, in a member's state directory, of the sequencer's configuration before the migration."""
APPLIED_CONFIG = "applied-config.json"
"""The record of the configuration that the collection wrote last, against which drift is detected."""
FIRST_ELECTION_TIMEOUT_S = 5
"""Seconds without a leader after which members stand for election, at most three times that, until ``finalize``."""
MAX_FIRST_ELECTION_S = (
    5 * FIRST_ELECTION_TIMEOUT_S
)  # Longest time until the other members have elected a leader, a second attempt included.
FIRST_START = "# For the first start of the cluster, until the stage finalize has run."
"""Comment in the evnode.yaml of every member until then."""
RETURNS_LATE = "# The first leader,"
"""Start of the comment in evnode.yaml that makes the unit delay a restart of its node."""
FIRST_LEADER = f"{RETURNS_LATE} until the stage finalize has run."
"""Comment in the evnode.yaml of the first leader until then."""
LONG_LEASE = f"{RETURNS_LATE} until a run finds its node started again: the others have long time-outs until then."
"""Comment in the evnode.yaml of the first leader after the stage finalize."""
LEASE_S = 2
"""Seconds for which the first leader keeps its lease, and so the others wait for it from ``finalize`` on."""
RAFT_STATE = "raft-state.json"
"""The file beside a member's evnode.yaml that records what its Raft timeouts were computed for."""
RESTART_DELAY = "restart-delay"
"""The file beside a member's evnode.yaml with the seconds for which its unit waits before it starts the node again.

Units of earlier versions look for the comments above instead, so these are written too.
"""


def is_managed_unit(path: TrustedPath) -> bool:
    """Tell whether a unit file, or a drop-in, is one of this collection's."""
    return (read_bytes(path) or b"").startswith(MARK.encode())


RECEIPT = "handover-receipt.json"
"""The file with the outcome of the last handover in which a host took part."""


def fence_path(unit: str, run_dir: TrustedPath = RUNTIME_DIR) -> TrustedPath:
    """Return the path of a unit's fence: while it exists, systemd does not start the unit. A reboot removes it."""
    return join(run_dir, unit, "frozen")


def variables_path(unit: str, config_dir: TrustedPath = CONFIG_DIR) -> TrustedPath:
    """Return the file of a unit's variables that may hold secrets; every account can read the unit itself."""
    return join(config_dir, unit, "environment.env")


def handover_unit(unit: str) -> str:
    return f"evnode-handover-{unit}.service"
