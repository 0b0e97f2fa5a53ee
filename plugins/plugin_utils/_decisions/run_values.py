# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Values that roles need from the results of all members. The lookup ``run_value`` returns them."""

from __future__ import annotations

import typing as t

from .._model.rtt import max_rtt_ms
from .._settings.request import ACTIONS
from . import rotation

if t.TYPE_CHECKING:
    from .._settings.inventory import Inventory


def requested_action(inventory: Inventory) -> str:
    """Return the action among the tags of the command line, or an empty string. Several are refused later."""
    tags = inventory.variable("ansible_run_tags") or ()
    return next((action for action in ACTIONS if action in tags), "")


def peer_ids(inventory: Inventory) -> dict[str, str]:
    """Return the peer ID of each member, empty if it is unknown. Later stages create or read missing node keys."""
    known = dict(inventory.chain["peer_ids"])
    for variable in ("provision_unit", "node_config_peer"):
        known.update({name: peer_id for name, peer_id in inventory.parts(variable, "peer_id").items() if peer_id})
    return known


def cluster_rtt_ms(inventory: Inventory) -> float:
    """Return the maximum RTT that this run measured, else the one recorded for the cluster, else 0."""
    measurements = [
        measurement
        for variable in ("preflight_rtt", "node_config_rtt")
        for of_member in inventory.parts(variable, "rtt").values()
        for measurement in of_member
    ]
    profile = inventory.find_sequencer_profile()
    return max_rtt_ms(measurements, default=float(profile["round_trip_ms"] if profile else 0))


def has_config_inputs(inventory: Inventory) -> bool:
    """Return whether this run has already read everything from which the members' configuration is built."""
    if "material" not in (inventory.registered("node_config_material", inventory.sequencer) or {}):
        return False
    return inventory.chain["state"] == "cluster" or (
        all(peer_ids(inventory).values()) and cluster_rtt_ms(inventory) > 0
    )


VALUES: t.Mapping[str, t.Callable[[Inventory], object]] = {
    "action": requested_action,
    "has_config_inputs": has_config_inputs,
    "max_rtt_ms": cluster_rtt_ms,
    "peer_ids": peer_ids,
    "jwt_rotation_order": rotation.jwt_rotation_order,
    "passphrase_rotation_hosts": rotation.passphrase_rotation_hosts,
    "secret_warnings": rotation.secret_warnings,
}
