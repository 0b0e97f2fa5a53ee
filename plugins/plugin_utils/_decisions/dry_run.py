# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describe the steps and the downtime of an action, for a run with ``--check``."""

from __future__ import annotations

import typing as t

from .plan import TO_SINGLE, expected_downtime

if t.TYPE_CHECKING:
    from collections.abc import Sequence

    from .._settings.inventory import Inventory

# Seconds from the stop of a leader until another member leads, min and max, as measured on two cores.
_LEADER_CHANGE_S = (0.3, 2.0)


def leader_restart_downtime(inventory: Inventory) -> str:
    """Return a sentence with the downtime to expect when the leader is restarted."""
    return _describe_downtime(inventory, _LEADER_CHANGE_S)


def rollback_steps(inventory: Inventory) -> list[str]:
    """Return the steps of ``--tags rollback``, with the expected downtime."""
    others = ", ".join(name for name in inventory.names if name != inventory.sequencer)
    return [
        f"{others} will leave the cluster after one last block and follow the chain as full nodes.",
        f"{inventory.sequencer} will continue as the single sequencer. {_describe_downtime(inventory, TO_SINGLE)}",
    ]


def _describe_downtime(inventory: Inventory, takes: Sequence[float]) -> str:
    low, high = expected_downtime(inventory.sequencer_profile, (takes[0], takes[1]))
    return f"Expected downtime: {low} to {high} s."
