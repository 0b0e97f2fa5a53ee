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

from .._member.da_config import read_da_settings, read_proxy_variables
from .._node import da_client
from .._system import service_names
from .._system.daemon import VERSION, Watchdog, start_logging
from .._system.errors import HaError, printable
from .._system.files import read_bytes, write_atomic
from .._system.json_text import parse_json
from .._system.trusted_path import TrustedPath, join

POLL_INTERVAL_S = 30.0
MAX_AGE_S = 4 * POLL_INTERVAL_S
_HANG_TIMEOUT_S = 300.0
_RESULT = "access.json"
_MAX_RESULT_BYTES = 4096

logger = logging.getLogger(__name__)


def runtime_directory(unit: str) -> TrustedPath:
    return service_names.runtime_directory(service_names.DA_MONITOR, unit)


def record(directory: TrustedPath, access: t.Mapping[str, t.Any]) -> None:
    result = {"time": time.time(), "result": access["result"], "balance": access.get("balance"), "version": VERSION}
    write_atomic(join(directory, _RESULT), json.dumps(result).encode(), mode=0o644)


def read_metrics(directory: TrustedPath) -> dict[str, int]:
    """Return the metrics of the latest probe, none if it is outdated. The node's account can write anything there."""
    result = parse_json(read_bytes(join(directory, _RESULT), max_bytes=_MAX_RESULT_BYTES) or b"{}")
    if abs(time.time() - float(result.get("time", 0))) > MAX_AGE_S or result["result"] == da_client.UNCHECKED:
        return {}
    metrics = {"da_can_publish": int(result["result"] == da_client.OK)}
    if result["balance"] is not None:
        metrics["da_balance_utia"] = int(result["balance"])
    return metrics


def read_version(directory: TrustedPath) -> str:
    """Return the version of the service that wrote the latest result."""
    return printable(parse_json(read_bytes(join(directory, _RESULT), max_bytes=_MAX_RESULT_BYTES) or b"{}")["version"])


def main(arguments: t.Sequence[str]) -> int:
    """Probe until the process is stopped, and log each change of the result."""
    start_logging("DA monitor")
    watchdog = Watchdog(_HANG_TIMEOUT_S)
    watchdog.start()
    unit, previous = arguments[0], None
    variables: dict[str, str | None] = {}

    def probe() -> None:
        nonlocal variables, previous
        variables = read_proxy_variables(unit) or variables
        try:
            access = da_client.probe(read_da_settings(unit).with_proxy(variables))
        except HaError as exc:
            access = da_client.unchecked(exc.message)
        record(runtime_directory(unit), access)
        if access["result"] != previous:
            level = logging.INFO if access["result"] in (da_client.OK, da_client.UNCHECKED) else logging.WARNING
            details = filter(None, (access["result"], access["node"], access["reason"]))
            logger.log(level, "DA access: %s", ": ".join(details))
        previous = access["result"]

    while True:
        watchdog.run_once("DA probe", probe)
        time.sleep(POLL_INTERVAL_S)
