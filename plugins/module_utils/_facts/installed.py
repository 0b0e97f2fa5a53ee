# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the settings with which a host's services were installed."""

from __future__ import annotations

import os

from .._proxy.client_peers import read_peers
from .._proxy.client_proxy import has_local_filters, read_proxy, record_path
from .._records.services import SERVICES, Services
from .._system.files import read_link
from .._system.paths import CONFIG_DIR, UNITS
from .._system.service_names import DA_MONITOR, WATCH, service_unit
from .._system.trusted_path import TrustedPath, join
from .._types.installed import InstalledSettings
from .protections import nft_problem, raft_rules_path


def read_installed_settings(
    unit: str, unit_dir: TrustedPath = UNITS, config_dir: TrustedPath = CONFIG_DIR
) -> InstalledSettings:
    """Never raises: a damaged record must not prevent the run that repairs it, or a rollback."""
    services, peers = SERVICES.find(join(config_dir, unit)) or Services(), read_peers(unit)
    watch, monitor = (join(unit_dir, service_unit(kind, unit)) for kind in (WATCH, DA_MONITOR))
    has_watch = services.watch_port is not None and os.path.isfile(watch)
    has_monitor = services.self_repair is not None and os.path.isfile(monitor)
    repairs = has_monitor and bool(services.self_repair)
    installed: InstalledSettings = {
        "client_proxy": os.path.exists(record_path(unit)),
        "local_filters": has_local_filters(unit),
        "execution_peering": bool(peers and peers.is_enabled),
        "self_repair": None if _is_masked(monitor) else repairs,
        "watch_port": None if _is_masked(watch) else services.watch_port if has_watch else 0,
        "has_services": (has_watch or _is_masked(watch)) and (has_monitor or _is_masked(monitor)),
        "is_outdated": services.has_outdated_unit or services.has_outdated_services,
        "raft_firewall": _has_raft_firewall(unit),
        "repair_intake_ports": services.repair_intake_ports if repairs else [],
        "repair_client_unit": services.repair_client_unit if repairs else "",
    }
    if (proxy := read_proxy(unit)) and proxy.rpc:
        installed["rpc"] = proxy.rpc
    return installed


def _is_masked(path: TrustedPath) -> bool:
    return read_link(path) == os.devnull


def _has_raft_firewall(unit: str) -> bool | None:
    if os.path.exists(raft_rules_path(unit)):
        return True
    return None if nft_problem() else False
