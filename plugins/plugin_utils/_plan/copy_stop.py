# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide how long the source of a copy or a backup may stay stopped."""

from __future__ import annotations

from collections.abc import Collection

from ...module_utils._node.quorum import quorum
from ...module_utils._system.errors import HaError
from ...module_utils._types.copy_stop import MAX_STOP_S, StopPolicy, default_limit_s
from ...module_utils._types.mode import Mode
from .._run.client_unit import find_client_unit
from .._run.run import Run


def plan_member_stop(run: Run, source: str, available: Collection[str]) -> StopPolicy:
    """Return the terms for a cluster member. ``available``: the members that count for the quorum."""
    profile = run.profiles.get(source)
    membership, interval_s = (profile["membership"], profile["longest_interval_s"]) if profile else (None, None)
    # During a change of members, the inventory has another size than the running cluster.
    stop = _plan_stop(run, causes_downtime=len({*available} - {source}) < quorum(len(membership or run.names)))
    return stop._replace(block_interval_s=float(interval_s or 1), run=run.chain["run"])


def plan_seed_stop(run: Run) -> StopPolicy:
    """Return the terms for the host from which new members copy: the sequencer, a full node or a cluster member."""
    source = run.chain["seed_from"]
    members = {name: profile for name, profile in run.profiles.items() if profile["mode"] == Mode.RAFT}
    if source not in members:
        return _plan_stop(run, causes_downtime=source == run.sequencer)
    responding = [name for name, profile in members.items() if profile["node"]["height"] is not None]
    return plan_member_stop(run, source, responding)


def _plan_stop(run: Run, *, causes_downtime: bool) -> StopPolicy:
    # A backup always includes the client's data.
    is_left_out = run.chain["joining"] and run.chain["client_copy_problem"]
    default = default_limit_s(has_client=not is_left_out and any(find_client_unit(run, name) for name in run.names))
    limit = _read_seconds(run, "evnode_copy_max_stop") or default
    if causes_downtime:
        # A limit that the inventory has raised for nightly backups is no consent to hours without blocks.
        limit = _read_seconds(run, "evnode_copy_accept_downtime") or min(limit, default)
    return StopPolicy(limit, causes_downtime)


def _read_seconds(run: Run, name: str) -> int:
    """Preflight checks the range too, but a backup and a rebuild run without it."""
    seconds = int(run.settings.get(name))
    if not 0 <= seconds <= MAX_STOP_S:
        raise HaError(f"{name} is {seconds}, but must be between 0 and {MAX_STOP_S} seconds. No node was stopped.")
    return seconds
