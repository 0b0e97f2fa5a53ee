# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The guard's configuration."""

from __future__ import annotations

import os
import typing as t

from .._system.files import read_link
from .._system.host_port import port_number
from .._system.trusted_path import TrustedPath
from .._types.mode import Mode


class GuardConfig(t.NamedTuple):
    """The JSON argument in the guard's unit.

    A new field needs a default: an upgrade replaces the program before the unit, and the guard may restart in between.
    """

    node_id: str
    raft_log: TrustedPath
    rpc_address: str
    raft_address: str
    others: t.Sequence[str]
    """Raft addresses of the other members."""
    block_time_s: float
    directory: TrustedPath
    """The runtime directory, see ``guard_state``."""
    service: str = ""
    """The name of the node's systemd unit."""
    store: str = ""
    """The directory with the node's databases."""
    mode_link: TrustedPath = TrustedPath("")
    watch_port: int = 0

    @property
    def raft_port(self) -> int:
        return port_number(self.raft_address)

    @property
    def rpc_port(self) -> int:
        return port_number(self.rpc_address)

    def is_raft_mode(self) -> bool:
        return os.path.basename(read_link(self.mode_link) or "") == Mode.RAFT
