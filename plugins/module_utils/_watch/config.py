# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The watch service's configuration."""

from __future__ import annotations

import os
import typing as t

from . import slow_disk

_DEFAULT_BLOCK_TIME_S = 5.0
"""For a service that triggers no elections, and so is not told the block time."""


class WatchConfig(t.NamedTuple):
    """The JSON argument in the watch service's unit. Installed units contain these field names."""

    listen: str
    port: int
    """0 if the service does not serve HTTP."""
    rpc_address: str
    raft_address: str
    execution_rpc: str | None = None
    switch: str = ""
    """The node's mode link; empty for a sequencer that the collection does not manage."""
    cluster: t.Mapping[str, t.Any] | None = None
    """Fields of ``stalled_leader.Cluster``; None if the service must not trigger elections."""
    raft_logs: t.Mapping[str, t.Any] | None = None
    """Fields of ``RaftLogs``; None if no Raft indexes are recorded."""
    is_lazy: bool = False
    """Whether the chain runs in lazy mode, in which it produces few blocks while it is idle."""

    is_sequencer_host: bool = True
    """Whether the node is the single sequencer while it has no mode link."""
    previous_port: int = 0
    """A second HTTP port, until the client proxies have stopped using it."""
    waits_for_block: bool = False
    """Whether a new leader's first block comes so soon that clients can wait for it."""
    others: t.Mapping[str, str] = {}
    """The Raft addresses of the other members, by name."""
    p2p_port: int | None = None
    has_execution_client: bool = False
    """Set if the chain has one although ``execution_rpc`` is None, because its URL has credentials."""
    pending_limit: t.Mapping[str, t.Any] | None = None
    """Fields of ``paused_leader.PendingLimit``; None if the node has no such limit."""

    @property
    def unit(self) -> str:
        """The name of the node's unit."""
        return os.path.basename(os.path.dirname(self.switch))

    @property
    def max_write_s(self) -> float:
        """How long a slow disk can keep a Raft port from responding."""
        return slow_disk.max_write_s((self.cluster or {}).get("block_time_s") or _DEFAULT_BLOCK_TIME_S)
