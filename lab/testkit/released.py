# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How far the members of a released commit's cluster have been upgraded."""

from __future__ import annotations

import json

from lab import machine
from lab.settings import Host, Settings


def read_format(lab: Settings, host: Host) -> int | None:
    path = machine.root(host) / f"var/lib/evnode-ha/{lab.layout.unit}/format"
    return int(path.read_text(encoding="ascii")) if path.exists() else None


def list_upgraded(lab: Settings) -> list[str]:
    """Return the running hosts that have the current records, unit and services."""

    def is_upgraded(host: Host) -> bool:
        services = machine.root(host) / f"etc/evnode-ha/{lab.layout.unit}/services.json"
        record = json.loads(services.read_text(encoding="utf-8")) if read_format(lab, host) else None
        return record is not None and not (record["has_outdated_unit"] or record["has_outdated_services"])

    return [host.name for host in lab.hosts if machine.is_on(host) and is_upgraded(host)]
