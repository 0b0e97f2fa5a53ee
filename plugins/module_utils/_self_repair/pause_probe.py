# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test this member's DA node often while the chain is paused at its pending limit, for the watch services.

The regular access test is up to 30 s old, so it cannot tell a failed DA node from an outage of the whole DA layer.
"""

from __future__ import annotations

import contextlib
import json
import time
import typing as t

from .._node import da_client
from .._node.da_blobs import read_head
from .._node.pending_limit import find_paused_height
from .._node.rpc import NodeClient, RpcError
from .._system.errors import HaError
from .._system.files import read_bytes, write_atomic
from .._system.json_text import parse_json
from .._system.trusted_path import join
from .access import runtime_directory

POLL_INTERVAL_S = 2.0
FAILS, RESPONDS, WORKS = "fails", "responds", "works"
"""A DA node works if it also has got a block during the pause, which rules out a halt of the DA layer."""
_MAX_AGE_S = 30.0
_RESULT = "pause.json"
_MAX_RESULT_BYTES = 256


class PauseResult(t.NamedTuple):
    """``height``: the block after which the chain has paused. ``began_at``: the monotonic time before the test."""

    height: int
    state: str
    began_at: float


def read_result(unit: str) -> PauseResult | None:
    """Return None if there is no recent one. The node's account can write anything there."""
    with contextlib.suppress(HaError, OverflowError, TypeError, ValueError):
        content = read_bytes(join(runtime_directory(unit), _RESULT), max_bytes=_MAX_RESULT_BYTES, follow_link=False)
        height, state, began_at = parse_json(content or b"")
        if 0 <= time.monotonic() - float(began_at) <= _MAX_AGE_S:
            return PauseResult(int(height), str(state), float(began_at))
    return None


class PauseProbe:
    """Call ``poll`` every ``POLL_INTERVAL_S`` seconds. ``read_settings`` may raise HaError."""

    def __init__(
        self, unit: str, node: NodeClient, limit: int, read_settings: t.Callable[[], da_client.DaSettings]
    ) -> None:
        self._unit, self._node, self._limit, self._read_settings = unit, node, limit, read_settings
        self._height: int | None = None
        self._first_head: int | None = None

    def poll(self) -> None:
        try:
            height = find_paused_height(self._node, self._limit)
        except RpcError:
            return
        if height != self._height:
            self._height, self._first_head = height, None
        if height is not None:
            began_at = time.monotonic()
            result = PauseResult(height, self._test(), began_at)
            write_atomic(join(runtime_directory(self._unit), _RESULT), json.dumps(result).encode(), mode=0o644)

    def _test(self) -> str:
        try:
            settings = self._read_settings()
        except HaError:
            return RESPONDS  # the node may still have working settings
        try:
            if da_client.probe(settings)["result"] in (da_client.OK, da_client.UNCHECKED):
                head = read_head(settings)
                if self._first_head is None:
                    self._first_head = head
                return WORKS if head > self._first_head else RESPONDS
        except da_client.DaError:
            return RESPONDS  # it does not report a head, so it can neither be trusted nor blamed
        self._first_head = None
        return FAILS
