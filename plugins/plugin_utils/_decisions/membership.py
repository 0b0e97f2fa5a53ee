# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The members of the running Raft cluster. The inventory may list more hosts, or fewer."""

from __future__ import annotations

import typing as t

from .._model.members import quorum
from .._settings.inventory import cluster_suffix

if t.TYPE_CHECKING:
    from collections.abc import Mapping

    from .._model.profile import Profile
    from .._settings.inventory import Inventory


def raft_members(inventory: Inventory, profiles: Mapping[str, Profile]) -> list[str]:
    """Return the members of the newest cluster that a host is configured for, or an empty list if there is none.

    Each is given by its inventory name, or by its node id if it is not in the inventory.
    """
    configured = {name: profile for name, profile in profiles.items() if profile["membership"]}
    if not configured:
        return []
    newest = max(configured.values(), key=lambda profile: profile["cluster"] or 1)
    number = int(newest["cluster"] or 1)
    names = {f"{node_id}{cluster_suffix(number)}": name for name, node_id in inventory.ids.items()}
    # A member lists itself first, whatever evnode_node_id is by now.
    names |= {
        next(iter(profile["membership"])): name
        for name, profile in configured.items()
        if (profile["cluster"] or 1) == number
    }
    members = [names.get(node_id, node_id) for node_id in newest["membership"]]
    return [name for name in inventory.names if name in members] + sorted(set(members) - set(inventory.names))


def fault_tolerance(size: int, in_sync: int) -> int:
    """Return how many more members of a cluster of this size can fail without a loss of the quorum."""
    return max(0, in_sync - quorum(size))
