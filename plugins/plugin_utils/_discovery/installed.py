# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide which installed settings a run keeps if the inventory does not set them."""

from __future__ import annotations

from collections.abc import Mapping
from collections.abc import Set as AbstractSet

from ...module_utils._types.mode import Mode
from .._run.chain import ChainState
from .._run.installed import merge_installed
from .._run.members import Host
from .._run.registered import Result
from .._run.run import Run

_CLEANUP = frozenset({"clients", "rollback", "remove"})
"""After a rollback, these close a watch port that nothing needs."""


def find_installed(
    run: Run, stages: AbstractSet[str], hosts: Mapping[str, Host], state: ChainState
) -> Mapping[str, bool | int]:
    if earlier := run.find_chain():
        return earlier["installed"]  # a membership change reads the hosts again after its rollback
    is_single = state == "single"
    # A run on a single sequencer may be continuing an interrupted membership change.
    clusters = {name: host.cluster for name, host in hosts.items() if is_single or host.mode in (Mode.RAFT, Mode.LOST)}
    installed = merge_installed(run.results.parts(Result.DISCOVERY_SELF, lambda each: each["installed"]), clusters)
    if is_single:
        installed.pop("evnode_execution_peering", None)  # the clients' restart is no risk before there is a cluster
    if is_single and stages <= _CLEANUP:
        installed.pop("evnode_watch_port", None)
    return installed
