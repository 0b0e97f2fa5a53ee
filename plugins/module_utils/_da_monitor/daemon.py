# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Service that periodically tests whether this member could publish to the DA layer.

The watch service listens on the network and must not read the token. So this service runs as the node's account, which
can, and leaves the result in a file for the watch service's metrics.
"""

from __future__ import annotations

import json
import logging
import time
import typing as t

from .._member.da_config import read_da_settings
from .._node import da_client
from .._system.errors import HaError
from .._system.files import read_bytes, write_atomic
from .._system.json_text import parse_json
from .._system.trusted_path import TrustedPath, join

POLL_INTERVAL_S = 30.0
MAX_AGE_S = 4 * POLL_INTERVAL_S
_RESULT = "access.json"
_MAX_RESULT_BYTES = 4096

logger = logging.getLogger(__name__)


def runtime_directory(unit: str) -> TrustedPath:
    return join(TrustedPath("/run"), f"evnode-da-{unit}")


def record(directory: TrustedPath, access: t.Mapping[str, t.Any]) -> None:
    result = {"time": time.time(), "result": access["result"], "balance": access.get("balance")}
    write_atomic(join(directory, _RESULT), json.dumps(result).encode(), mode=0o644)


def read_metrics(directory: TrustedPath) -> dict[str, int]:
    """Return the metrics of the latest probe, none if it is outdated. The node's account can write anything there."""
    result = parse_json(read_bytes(join(directory, _RESULT), most=_MAX_RESULT_BYTES) or b"{}")
    if abs(time.time() - float(result.get("time", 0))) > MAX_AGE_S or result["result"] == da_client.UNCHECKED:
        return {}
    metrics = {"da_can_publish": int(result["result"] == da_client.OK)}
    if result["balance"] is not None:
        metrics["da_balance_utia"] = int(result["balance"])
    return metrics


def main(arguments: t.Sequence[str]) -> int:
    """Probe until the process is stopped, and log each change of the result."""
    logging.basicConfig(level=logging.INFO, format="%(message)s")
    unit, previous = arguments[0], None
    while True:
        try:
            access = da_client.probe(read_da_settings(unit))
        except HaError as exc:
            access = da_client.unchecked(exc.message)
        record(runtime_directory(unit), access)
        if access["result"] != previous:
            logger.info("DA access: %s", ": ".join(filter(None, (access["result"], access["node"], access["reason"]))))
        previous = access["result"]
        time.sleep(POLL_INTERVAL_S)
