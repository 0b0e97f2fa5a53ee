# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Combine the settings that the members have installed. They apply if the inventory sets no value."""

from __future__ import annotations

import statistics
from collections.abc import Mapping

from ...module_utils._types.installed import InstalledSettings

KEPT_SETTINGS = ("evnode_client_proxy", "evnode_self_repair", "evnode_watch_port", "evnode_proxy_local_filters")
"""``evnode_proxy_ports`` is kept by ``plan_proxy``: the hosts record the ports, but not whether they were chosen."""


def merge_installed(hosts: Mapping[str, InstalledSettings], clusters: Mapping[str, int]) -> dict[str, bool | int]:
    """Return the settings that are turned on. One host suffices, because the others may be new or damaged.

    ``clusters``: the cluster number of each host that counts. A host of an earlier cluster has outdated services.
    """
    read = [hosts[name] for name, number in clusters.items() if hosts[name] and number == max(clusters.values())]
    ports = [int(host["watch_port"]) for host in read if host["watch_port"]]
    values = {
        "evnode_client_proxy": any(host["client_proxy"] for host in read),
        "evnode_proxy_local_filters": any(host["local_filters"] for host in read),
        "evnode_self_repair": any(host["self_repair"] for host in read),
        "evnode_watch_port": statistics.mode(ports or [0]),
    }
    return {name: value for name, value in values.items() if value}
