# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether members that have lost their Raft state may join the cluster with a new log."""

from __future__ import annotations

import typing as t

from ...module_utils._member.start_check import MANUAL
from ...module_utils._system.errors import HaError
from .._run.registered import Result
from .._run.run import Run
from .._run.vault import Verbatim
from .gates import describe_lag, split_by_sync


class Readmission(t.TypedDict):
    members: Verbatim[t.Sequence[str]]


def _read_lost_state(run: Run) -> dict[str, str]:
    reports = run.results.parts(Result.RECOVERY_STOPPED, lambda each: each["report"])
    refusals = {name: report.get("refusal") for name, report in reports.items()}
    return {name: each["found"] for name, each in refusals.items() if each and not each["needs_rebuild"]}


def find_lost_state(run: Run) -> Readmission:
    """Return the stopped ``members`` whose unit refuses their Raft directory."""
    return {"members": list(_read_lost_state(run))}


def check_readmission(run: Run) -> None:
    """Raise HaError unless these members may vote again, by the rule for a replacement."""
    lost, quorum = _read_lost_state(run), run.chain["cluster"]["quorum"]
    in_sync, lagging = split_by_sync(run)
    if len(in_sync) < quorum:
        found = "; ".join(f"{name} has {state}" for name, state in lost.items())
        others = describe_lag({name: lag for name, lag in lagging.items() if name not in lost})
        remedy = f"Not in sync: {others}. Bring these back, and run again." if others else "Too few members are left."
        raise HaError(
            f"{found}. If that is on a volume, mount it. Otherwise the member needs a new Raft log, which is only safe "
            f"while {quorum} other members are in sync. {remedy} See {MANUAL}"
        )
