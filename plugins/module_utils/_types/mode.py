# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The modes of a host."""

from __future__ import annotations

import enum


class Mode(str, enum.Enum):
    """How a host's unit starts the node. Files and module results contain the value, which compares equal."""

    SINGLE = "single"
    FOLLOWER = "follower"
    """A full node, without Raft and without a signer."""
    RAFT = "raft"
    UNMANAGED = "unmanaged"
    """The operator's own unit, without a mode link."""
    ABSENT = "absent"
    LOST = "lost"
    """A cluster member whose mode link and configuration were removed."""

    def __str__(self) -> str:
        return self.value
