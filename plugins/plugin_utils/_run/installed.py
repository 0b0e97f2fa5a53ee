# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Combine the settings that the members have installed. They can apply if the inventory sets no value."""

from __future__ import annotations

import statistics
from collections.abc import Mapping

from ...module_utils._types.installed import InstalledSettings

FEATURES = ("evnode_client_proxy", "evnode_self_repair")
"""These are on by default, but an action does not install them for that reason: it must not fail because of them."""
KEPT_SETTINGS = (*FEATURES, "evnode_watch_port", "evnode_proxy_local_filters", "evnode_execution_peering")
"""``evnode_proxy_ports`` is kept by ``plan_proxy``: the hosts record the ports, but not whether they were chosen."""


def merge_installed(hosts: Mapping[str, InstalledSettings], clusters: Mapping[str, int]) -> dict[str, bool | int]:
    """Return the settings on which the hosts have decided. One host suffices, because the others may be new or damaged.

    ``clusters``: the cluster number of each host that counts. A host of an earlier cluster has outdated services.
    """
    read = [hosts[name] for name, number in clusters.items() if name in hosts and number == max(clusters.values())]
    if not read:
        return {}
    values: dict[str, bool | int] = {"evnode_client_proxy": any(host["client_proxy"] for host in read)}
    if values["evnode_client_proxy"]:
        values["evnode_proxy_local_filters"] = any(host["local_filters"] for host in read)
    values["evnode_execution_peering"] = any(host["execution_peering"] for host in read)
    if ports := [int(host["watch_port"]) for host in read if host["watch_port"]]:
        values["evnode_watch_port"] = statistics.mode(ports)
    # A migration opens the watch port first, and installs self-repair last.
    is_undecided = ports and not any(host["has_services"] or host["self_repair"] for host in read)
    if not is_undecided:
        values["evnode_self_repair"] = any(host["self_repair"] for host in read)
    return values
