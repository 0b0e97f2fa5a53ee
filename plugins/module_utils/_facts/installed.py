# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the settings with which a host's services were installed, by any release."""

from __future__ import annotations

import contextlib
import json
import os
import typing as t

from .._member.client_proxy import has_local_filters, record_path
from .._system import unit_file
from .._system.errors import HaError
from .._system.files import read_bytes, read_link
from .._system.paths import UNITS
from .._system.service_names import DA_MONITOR, WATCH, service_unit
from .._system.trusted_path import TrustedPath, join
from .._types.installed import InstalledSettings
from .protections import nft_problem, raft_rules_path


def read_installed_settings(unit: str, unit_dir: TrustedPath = UNITS) -> InstalledSettings:
    """Never raises: a damaged unit must not prevent the run that repairs it, or a rollback."""
    watch, monitor = (_read_argument(join(unit_dir, service_unit(kind, unit))) for kind in (WATCH, DA_MONITOR))
    installed: InstalledSettings = {
        "client_proxy": os.path.exists(record_path(unit)),
        "local_filters": False,
        "self_repair": None if monitor is None else bool(monitor.get("self_repair")),
        "watch_port": None,
        "has_services": watch != {} and monitor != {},
        "raft_firewall": _has_raft_firewall(unit),
        "repair_intake_ports": [],
        "repair_client_unit": "",
    }
    if monitor and isinstance(repair := monitor.get("self_repair"), dict):
        installed["repair_intake_ports"] = repair.get("intake_ports") or []
        installed["repair_client_unit"] = repair.get("client_unit") or ""
    with contextlib.suppress(HaError):
        installed["local_filters"] = has_local_filters(unit)
    if watch is not None:
        installed["watch_port"] = watch["port"] if isinstance(watch.get("port"), int) else 0
    return installed


def _has_raft_firewall(unit: str) -> bool | None:
    if os.path.exists(raft_rules_path(unit)):
        return True
    return None if nft_problem() else False


def _read_argument(path: TrustedPath) -> dict[str, t.Any] | None:
    """Return the JSON argument of a service, empty if it has none; None if the service is masked."""
    with contextlib.suppress(HaError, IndexError, TypeError, ValueError):
        if read_link(path) == os.devnull:
            return None
        settings = unit_file.service_settings((read_bytes(path) or b"").decode())
        command = unit_file.list_values(settings, "ExecStart")[-1]
        return dict(json.loads(unit_file.split_variable(command)[-1]))
    return {}
