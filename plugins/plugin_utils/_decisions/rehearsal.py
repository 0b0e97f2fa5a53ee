# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What an action would do, for its rehearsal with ``--check``."""

from __future__ import annotations

import typing as t

from .plan import TO_SINGLE, expected_pause

if t.TYPE_CHECKING:
    from collections.abc import Sequence

    from .._settings.inventory import Inventory

# Seconds from the stop of a leader until another member leads, shortest and longest, as measured on two cores.
_TO_ANOTHER = (0.3, 2.0)


def leader_restart_downtime(inventory: Inventory) -> str:
    """Return a sentence with the downtime to expect when the leader is restarted."""
    return _pause(inventory, _TO_ANOTHER)


def rollback_steps(inventory: Inventory) -> list[str]:
    """Return the steps of ``--tags rollback``, with the expected pause."""
    others = ", ".join(name for name in inventory.names if name != inventory.sequencer)
    return [
        f"{others} will leave the cluster after one last block and follow the chain as full nodes.",
        f"{inventory.sequencer} will continue as the single sequencer. {_pause(inventory, TO_SINGLE)}",
    ]


def _pause(inventory: Inventory, takes: Sequence[float]) -> str:
    low, high = expected_pause(inventory.sequencer_profile, (takes[0], takes[1]))
    return f"Expected downtime: {low} to {high} s."
