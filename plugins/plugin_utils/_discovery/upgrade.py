# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which members the upgrade step gives the current unit and services."""

from __future__ import annotations

from collections.abc import Mapping
from collections.abc import Set as AbstractSet

from ...module_utils._types.mode import Mode
from .._run.chain import ChainState
from .._run.members import Host
from .._run.registered import Result
from .._run.run import Run

_WITHOUT_UPGRADE = frozenset({"rollback", "backup"})
"""A rollback must not depend on it. A backup has begun its copy before the run lock, and the store must not move."""


def list_upgrades(run: Run, stages: AbstractSet[str], hosts: Mapping[str, Host], state: ChainState) -> list[str]:
    """A membership change has the settings of its next cluster, which the running one's units must not get.

    A run that could not install a unit skips that member, and then fails only if it has to change it.
    """
    discovered = run.results.discovered
    if stages & _WITHOUT_UPGRADE or state not in ("committed", "cluster", "replace"):
        return []
    if (discovered.get(run.sequencer) or {}).get("material_error"):
        return []
    return [
        name
        for name, installed in run.results.parts(Result.DISCOVERY_SELF, lambda each: each["installed"]).items()
        if installed["is_outdated"]
        and hosts[name].mode == Mode.RAFT
        and not (discovered[name] or {}).get("write_problem")
    ]
