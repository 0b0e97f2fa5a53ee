# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out whether a DA node has lost what this node has already read from it, as after a reset of its network.

The node's block store records the DA height of its last included block, so the result survives restarts without a
record of its own. It also stays after the head of a reset network has passed that height again.
"""

from __future__ import annotations

import contextlib
import datetime
import time

from .._system.errors import HaError
from . import da_client
from .da_blobs import header_height, is_readable, read_blobs, read_head
from .da_progress import included_height
from .rpc import NodeClient

_HEAD_TOLERANCE = 5
"""In DA heights. A leader learns the height of its submission before its light node has that header."""
_MAX_HEAD_AGE_S = 30  # that many DA heights take longer on Celestia
_REQUEST_TIMEOUT_S = 5.0
_DAY_S = 86400
_MIN_PRUNED_AGE_S = 2 * _DAY_S  # Celestia keeps blobs for a week
_READ_ERRORS = (HaError, KeyError, TypeError, ValueError)


def find_lost_history(node: NodeClient, settings: da_client.DaSettings) -> str | None:
    """Return the evidence as a clause about the DA node. None if there is none, or if it cannot be read."""
    with contextlib.suppress(*_READ_ERRORS):
        block = included_height(node)
        if block and (da_height := node.metadata(f"rhb/{block}/h")):
            return _compare(node, settings, block, da_height)
    return None


def _compare(node: NodeClient, settings: da_client.DaSettings, block: int, da_height: int) -> str | None:
    head = read_head(settings)
    if head + _HEAD_TOLERANCE < da_height:
        if _is_stalled(settings):
            return None
        return f"is at DA height {head}, but this member has already read DA height {da_height}"
    # A height in the future, or below the oldest header, is an error.
    blobs = read_blobs(settings, node.namespaces()["header"], da_height, timeout=_REQUEST_TIMEOUT_S)
    chain_id = node.state()["chain_id"]
    # A blob in an unknown format may be the header.
    if any(header_height(blob, chain_id) == block or not is_readable(blob) for blob in blobs):
        return None
    if not blobs and _may_be_pruned(settings, da_height, node.block(block)["time_ns"] / 1e9):
        return None
    return f"no longer has block {block} at DA height {da_height}, where this member has read it"


def _is_stalled(settings: da_client.DaSettings) -> bool:
    """Return whether the head is old. A Celestia node without peers returns its last one, and still takes submissions.

    A network that was reset has a recent head. local-da names no network here, and its head may be of any age.
    """
    with contextlib.suppress(*_READ_ERRORS):
        header = da_client.call(settings, "header.NetworkHead", timeout=_REQUEST_TIMEOUT_S)["header"]
        return bool(header["chain_id"]) and time.time() - _parse_time(header["time"]) > _MAX_HEAD_AGE_S
    return False


def _parse_time(text: str) -> float:
    return datetime.datetime.fromisoformat(f"{text[:19]}+00:00").timestamp()


def _may_be_pruned(settings: da_client.DaSettings, da_height: int, block_at: float) -> bool:
    """Return whether this is the original DA block, and old. A node that keeps only its header reports no blobs."""
    if time.time() - block_at < _MIN_PRUNED_AGE_S:
        return False
    with contextlib.suppress(*_READ_ERRORS):
        text = da_client.call(settings, "header.GetByHeight", da_height, timeout=_REQUEST_TIMEOUT_S)["header"]["time"]
        return abs(_parse_time(text) - block_at) < _DAY_S
    return False
