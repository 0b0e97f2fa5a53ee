# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Periodically test whether this member could publish to the DA layer.

The watch service listens on the network and must not read the token. So the DA monitor runs as the node's account,
which can, and leaves the result in a file for the watch service's metrics.
"""

from __future__ import annotations

import json
import logging
import time
import typing as t

from .._node import da_client
from .._node.da_blobs import read_head
from .._system import service_names
from .._system.daemon import VERSION
from .._system.errors import HaError, printable
from .._system.files import read_bytes, write_atomic
from .._system.json_text import parse_json
from .._system.trusted_path import TrustedPath, join

POLL_INTERVAL_S = 30.0
MAX_AGE_S = 4 * POLL_INTERVAL_S
_RESULT = "access.json"
_MAX_RESULT_BYTES = 4096

logger = logging.getLogger(__name__)


def runtime_directory(unit: str) -> TrustedPath:
    return service_names.runtime_directory(service_names.DA_MONITOR, unit)


def record(
    directory: TrustedPath, access: t.Mapping[str, t.Any], for_repair: t.Mapping[str, int] | None = None
) -> None:
    result = {"time": time.time(), "result": access["result"], "balance": access.get("balance"), "version": VERSION}
    write_atomic(join(directory, _RESULT), json.dumps({**result, **(for_repair or {})}).encode(), mode=0o644)


def read_metrics(directory: TrustedPath) -> dict[str, int]:
    """Return the metrics of the latest probe, none if it is outdated. The node's account can write anything there."""
    result = parse_json(read_bytes(join(directory, _RESULT), max_bytes=_MAX_RESULT_BYTES) or b"{}")
    if abs(time.time() - float(result.get("time", 0))) > MAX_AGE_S:
        return {}
    metrics = {name: int(result[name]) for name in ("da_node_usable", "repair_slot_blocks") if name in result}
    if result["result"] == da_client.UNCHECKED:
        return metrics
    metrics["da_can_publish"] = int(result["result"] == da_client.OK)
    if result["balance"] is not None:
        metrics["da_balance_utia"] = int(result["balance"])
    return metrics


def read_version(directory: TrustedPath) -> str:
    """Return the version of the service that wrote the latest result."""
    return printable(parse_json(read_bytes(join(directory, _RESULT), max_bytes=_MAX_RESULT_BYTES) or b"{}")["version"])


class AccessProbe:
    """Call ``poll`` every ``POLL_INTERVAL_S`` seconds. ``read_settings`` may raise HaError.

    ``slot_blocks`` is set on a member that repairs itself, and published for the other members with ``is_usable``.
    """

    def __init__(
        self, unit: str, read_settings: t.Callable[[], da_client.DaSettings], slot_blocks: int | None = None
    ) -> None:
        self._unit, self._read_settings, self._slot_blocks = unit, read_settings, slot_blocks
        self._result: str | None = None
        self._head: int | None = None
        self.is_usable = False
        """Whether the probe has found no problem, and the DA node has a new block, which rules out a halt."""

    def poll(self) -> None:
        """Probe the DA node, and log each change of the result."""
        try:
            access = da_client.probe(self._read_settings())
        except HaError as exc:
            access = da_client.unchecked(exc.message)
        for_repair = {}
        if self._slot_blocks:
            self.is_usable = access["result"] in (da_client.OK, da_client.UNCHECKED) and self._has_new_head()
            for_repair = {"da_node_usable": int(self.is_usable), "repair_slot_blocks": self._slot_blocks}
        record(runtime_directory(self._unit), access, for_repair)
        if access["result"] != self._result:
            level = logging.INFO if access["result"] in (da_client.OK, da_client.UNCHECKED) else logging.WARNING
            details = filter(None, (access["result"], access["node"], access["reason"]))
            logger.log(level, "DA access: %s", ": ".join(details))
        self._result = access["result"]

    def _has_new_head(self) -> bool:
        try:
            before, self._head = self._head, read_head(self._read_settings())
        except HaError:
            return False
        return before is not None and self._head > before
