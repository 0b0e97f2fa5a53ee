# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether a member polls its DA node. A single sequencer never does."""

from __future__ import annotations

from ...module_utils._node.da_polling import with_polling
from ...module_utils._system.errors import HaError
from ...module_utils._types.config import OnDisk
from ...module_utils._types.mode import Mode
from .._run.run import Run
from .desired import Applied, Inputs, desired
from .original import Original


def wants_polling(run: Run, original: Original, inputs: Inputs, on_disk: OnDisk | None = None) -> bool:
    """Return whether polling is turned on, and possible with this binary and these settings."""
    profile = run.find_sequencer_profile()
    # Without a reading of the binary, as in ``status``, a member's own record tells.
    can_poll = profile["can_poll_da"] if profile and profile.get("binary_sha256") else _polls(on_disk)
    if not can_poll or not run.settings.get("evnode_da_polling"):
        return False
    try:
        settings = desired(original, inputs, original.address).settings()
    except HaError:
        return False  # other checks report the setting
    address = str(settings.get("da.address") or "")
    # With forced inclusion, block production depends on reading the DA layer, and polling is untested.
    return with_polling(address) != address and not settings.get("da.forced_inclusion_namespace")


def waits_for_restart(run: Run, on_disk: OnDisk | None) -> bool:
    """Return whether a member keeps its subscription in this run. A new default must not restart a running node."""
    if not on_disk or on_disk["mode"] != Mode.RAFT:
        return False
    return not _polls(on_disk) and "restart" not in run.tags.selected


def _polls(on_disk: OnDisk | None) -> bool:
    applied = Applied.of(on_disk) if on_disk else None
    return bool(applied and applied.inputs.polls_da)
