# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The DA monitor's main loop: the access test, the member's position on the DA layer, and its self-repair."""

from __future__ import annotations

import contextlib
import json
import time
import typing as t

from .._da.da_config import read_da_settings, read_proxy_variables
from .._member import disks
from .._node.da_client import DaSettings
from .._node.execution import ExecutionClient
from .._node.rpc import NodeClient
from .._system.daemon import Watchdog, start_logging
from .._system.errors import HaError
from . import access, client_repair, client_rules, pause_probe, position, repair_monitor, service_monitor
from .config import AS_ROOT, MonitorConfig
from .repair_unit import handle_request

_HANG_TIMEOUT_S = 300.0


def main(arguments: t.Sequence[str]) -> int:
    """Poll until the process is stopped, or handle one request as the repair unit."""
    config = MonitorConfig(**json.loads(arguments[0]))
    if AS_ROOT in arguments[1:]:
        start_logging("DA repair")
        handle_request(config)
        client_rules.update_record(config.unit)
        return 0
    start_logging("DA monitor")
    watchdog = Watchdog(_HANG_TIMEOUT_S)
    watchdog.start()
    duties = _list_duties(config)
    due_at = dict.fromkeys(duties, 0.0)
    while True:
        name = min(due_at, key=due_at.__getitem__)
        time.sleep(max(due_at[name] - time.monotonic(), 0))
        poll, interval_s = duties[name]
        watchdog.run_once(name, poll)
        due_at[name] = time.monotonic() + interval_s


def _list_duties(config: MonitorConfig) -> dict[str, tuple[t.Callable[[], None], float]]:
    node = NodeClient(config.rpc_address) if config.rpc_address else None
    variables: dict[str, str | None] = {}

    def read_settings() -> DaSettings:
        nonlocal variables
        variables = read_proxy_variables(config.unit) or variables
        return read_da_settings(config.unit).with_proxy(variables)

    def update_position() -> None:
        settings = DaSettings("")
        with contextlib.suppress(HaError):  # the position comes from the node
            settings = read_settings()
        if node:
            position.update_position(config.unit, node, settings)

    duties: dict[str, tuple[t.Callable[[], None], float]] = {}
    probe = access.AccessProbe(config.unit, read_settings, config.repair.turns.slot_blocks if config.repair else None)
    if config.has_metrics:
        duties["DA probe"] = probe.poll, access.POLL_INTERVAL_S
        duties["disk space check"] = lambda: disks.publish(config.unit), disks.POLL_INTERVAL_S
    if node and config.has_metrics and config.pending_limit:
        pause = pause_probe.PauseProbe(config.unit, node, config.pending_limit, read_settings)
        duties["DA probe during a pause"] = pause.poll, pause_probe.POLL_INTERVAL_S
    if node and config.repair:
        monitor = repair_monitor.RepairMonitor(config.repair, node, probe, read_settings)
        duties["self-repair check"] = monitor.poll, repair_monitor.POLL_INTERVAL_S
        service = service_monitor.ServiceMonitor(config.repair, node)
        duties["client service check"] = service.poll, service_monitor.POLL_INTERVAL_S
        if execution := config.repair.profile.get("execution"):
            client = client_repair.ClientMonitor(config.repair, node, ExecutionClient(execution["eth_url"]))
            duties["execution client check"] = client.poll, client_repair.POLL_INTERVAL_S
    duties["chain rules check"] = lambda: client_rules.request_record(config.unit), client_rules.POLL_INTERVAL_S
    duties["DA position"] = update_position, position.POLL_INTERVAL_S
    return duties
