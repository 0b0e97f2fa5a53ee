# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The size of a Raft quorum."""

from __future__ import annotations


def quorum(members: int) -> int:
    """Return how many members of a cluster of this size are needed to elect a leader and produce blocks."""
    return members // 2 + 1
