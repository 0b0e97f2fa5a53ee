# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Values that roles need from the results of all members. The lookup ``run_value`` returns them."""

from __future__ import annotations

import typing as t

from .._config.timings import max_rtt_ms
from .._operations import rotation
from .._preflight import probed_ports
from .._run.chain import MemberFacts
from .._run.inventory import Inventory
from .._run.request import ACTIONS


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


def joiners_without_data(inventory: Inventory) -> list[MemberFacts]:
    """Return the joiners that need a copy of the block store.

    A joiner becomes a full node only once its copy is complete, so a running one needs none. The operator stops a full
    node to have its block store replaced.
    """
    following = [
        name
        for name, profile in inventory.profiles.items()
        if profile["mode"] == "follower" and profile["active_state"] not in ("inactive", "failed")
    ]
    wanted = [name for name in inventory.chain["joining"] if name not in following]
    return [member for member in inventory.chain["cluster"]["members"] if member["name"] in wanted]


def unlinked_heights(inventory: Inventory) -> list[int]:
    """Return the heights at which a joiner's blocks have to be compared with the sequencer's."""
    blocks = inventory.parts("data_sync_progress", "unlinked_blocks")
    return sorted({int(height) for name in inventory.chain["joining"] for height in blocks[name]})


def restarted_controllers(inventory: Inventory) -> list[str]:
    """Return the members of a rolling restart on which Ansible itself is running."""
    runs_controller = inventory.parts("lock_taken", "runs_controller")
    return [name for name in inventory.variable("restart_scope")["selected"] if runs_controller[name]]


def height_before_restart(inventory: Inventory) -> int:
    """Return the highest block that a member of a rolling restart had before it, 0 if none has responded."""
    statuses, selected = inventory.statuses("restart_before"), inventory.variable("restart_scope")["selected"]
    return max((statuses[name]["height"] or 0 for name in selected if name in statuses), default=0)


VALUES: t.Mapping[str, t.Callable[[Inventory], object]] = {
    "action": requested_action,
    "has_config_inputs": has_config_inputs,
    "max_rtt_ms": cluster_rtt_ms,
    "peer_ids": peer_ids,
    "preflight_ports": probed_ports.preflight_ports,
    "copy_endpoints": probed_ports.copy_endpoints,
    "listening_members": probed_ports.listening_members,
    "joiners_without_data": joiners_without_data,
    "unlinked_heights": unlinked_heights,
    "restarted_controllers": restarted_controllers,
    "height_before_restart": height_before_restart,
    "jwt_rotation_order": rotation.jwt_rotation_order,
    "passphrase_rotation_hosts": rotation.passphrase_rotation_hosts,
    "secret_warnings": rotation.secret_warnings,
}
