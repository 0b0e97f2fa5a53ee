# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep a rebuild from discarding the history that was submitted to the DA layer, and from spreading another."""

from __future__ import annotations

from ...module_utils._system.errors import HaError
from .._health.forks import advise_on_fork, list_rebuildable, read_histories
from .._run.registered import Result
from .._run.run import Run


def check_histories(run: Run, member: str) -> bool:
    """Return whether this rebuild is the remedy of a fork. Raises HaError if a fork or an orphaned block forbids it."""
    statuses = run.results.statuses(Result.VERIFICATION_STATUS)
    histories = read_histories(run, statuses)
    source = run.chain["seed_from"] if run.chain["seed"] == "copy" else None
    if source and histories.list_orphaned(source):
        raise HaError(
            f"Cannot copy the block store from {source}: the source must have no orphaned block. Name another member "
            "in evnode_seed_from. Nothing was changed."
        )
    if not (fork := histories.fork):
        return False
    if member not in list_rebuildable(fork, statuses):
        problem = f"Cannot rebuild {member} during an unresolved fork."
    elif source not in fork.keepers:  # a node that syncs takes the blocks of any peer
        problem = f"During a fork, {member} can be rebuilt only with a copy from {' or '.join(sorted(fork.keepers))}."
    else:
        return True
    raise HaError(f"{problem} {fork.message} Nothing was changed. {advise_on_fork(run, fork, statuses).text}")
