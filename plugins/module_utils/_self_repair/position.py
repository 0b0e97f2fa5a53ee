# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep the recorded DA start height of the local member up to date, for a start at any time."""

from __future__ import annotations

from .._da.da_config import has_start_height
from .._da.da_start import read_start_height
from .._member import mode
from .._node.da_client import DaSettings
from .._node.da_position import find_start_height
from .._node.rpc import NodeClient, RpcError
from .._system.paths import CONFIG_DIR
from .._types.mode import Mode
from .request import has_recent_repair_request, send_request

POLL_INTERVAL_S = 60.0  # an older position only makes the node read a few more DA heights


def is_member(unit: str) -> bool:
    return mode.current(CONFIG_DIR, unit) == Mode.RAFT


def update_position(unit: str, node: NodeClient, settings: DaSettings) -> None:
    """Ask the repair unit to record the start height, if it has changed."""
    if not is_member(unit):
        return
    try:
        height = None if has_start_height(unit) else find_start_height(node, settings)
    except RpcError:
        return
    if height != read_start_height(unit) and not has_recent_repair_request(unit):
        send_request(unit, height)
