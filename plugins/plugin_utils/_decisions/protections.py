# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""List the protections that members lack, for the closing summary, the report and ``status``."""

from __future__ import annotations

import typing as t

if t.TYPE_CHECKING:
    from .._model.results import MissingProtection, Protections
    from .._settings.inventory import Inventory

# By id: the name for the operator, and what can happen without it.
_PROTECTIONS = {
    "raft-firewall": ("Raft firewall", "Any host can reach the Raft port, which has no authentication."),
    "store-link": ("store link", "An old configuration could open the block store and double-sign."),
    "dead-connections": (
        "way to close connections to a dead leader",
        "A failover can take 8 s longer than usual, because the new leader waits for the dead one.",
    ),
}
_OWN_FIREWALL = "; or restrict the port in your own firewall and set evnode_close_raft_ports: false"


def protections(inventory: Inventory) -> Protections:
    """Return the ``missing_protections`` of all members that could be read, and the same as ``lines``."""
    wants_firewall, statuses = inventory.setting("evnode_close_raft_ports"), inventory.statuses("status")
    unchecked = [
        f"WARNING: the protections of {name} could not be checked: {' '.join(reason.split())} (it is unknown whether "
        "its Raft firewall and store link are in place; to check again, run --tags status)"
        for name, status in statuses.items()
        if (reason := (status.get("reasons") or {}).get("missing_protections"))
    ]
    missing: list[MissingProtection] = [
        {
            "member": name,
            "protection": entry["protection"],
            "risk": _PROTECTIONS[entry["protection"]][1],
            "reason": " ".join(inventory.hide(entry["reason"]).split()),
            "remedy": entry["remedy"] + (_OWN_FIREWALL if entry["protection"] == "raft-firewall" else ""),
        }
        for name, status in statuses.items()
        for entry in status.get("missing_protections") or []
        if wants_firewall or entry["protection"] != "raft-firewall"
    ]
    return {
        "missing_protections": missing,
        "lines": [*map(_describe, missing), *unchecked],
        "stats": {"evnode_missing_protections": missing},
    }


def _describe(entry: MissingProtection) -> str:
    name = _PROTECTIONS[entry["protection"]][0]
    return f"WARNING: {entry['member']} has no {name}: {entry['reason']}. {entry['risk']} To fix it, {entry['remedy']}."
