# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the versions of the collection's services that are running on this host."""

from __future__ import annotations

from .._system.daemon import VERSION_STATUS
from .._system.errors import printable
from .._system.process import Runner
from .._system.service_names import DAEMONS, service_unit
from .._system.unit_properties import show_each


def read_service_versions(unit: str, run: Runner) -> dict[str, str]:
    """Return the version of each active service by its kind. One that reports none has ``unknown``."""
    states = show_each([service_unit(kind, unit) for kind in DAEMONS], ["ActiveState", "StatusText"], run=run)
    return {
        kind: printable(state.get("StatusText", "").partition(VERSION_STATUS)[2]) or "unknown"
        for kind, state in zip(DAEMONS, states)
        if state.get("ActiveState") == "active"
    }
