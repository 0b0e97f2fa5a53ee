# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide what happens if a member fails to fetch its missing blocks before a rollback."""

from __future__ import annotations

import typing as t

from .._run.registered import Result
from .._run.results import failure_of
from .._run.run import Run
from .._run.vault import Verbatim


class CatchUp(t.TypedDict):
    """``sentence``: why the rollback ends, empty if it continues. ``rejoin``: the hosts that become members again."""

    sentence: str
    rejoin: Verbatim[t.Sequence[str]]


def evaluate_catch_up(run: Run) -> CatchUp:
    """They have promised nothing yet, and the leader had a quorum without them, so they may rejoin."""
    behind, errors = run.result(Result.ROLLBACK_CHECK)["behind"], []
    for name in behind:
        failures = (
            failure_of(run.results.get(step, name)) for step in (Result.ROLLBACK_FOLLOWING, Result.ROLLBACK_SYNCED)
        )
        if failure := next(filter(None, failures), None):
            errors.append(f"{name} could not fetch its missing blocks: {failure.reason.rstrip('.')}.")
    if not errors:
        return {"sentence": "", "rejoin": []}
    # Without its address, a node can only run as a full node.
    rejoin = [name for name in behind if not run.profiles[name].get("lost_address")]
    return {
        "sentence": f"{' '.join(errors)} The rollback has not begun, and has not stopped the cluster. Fix this and run "
        "the same command again.",
        "rejoin": rejoin,
    }
