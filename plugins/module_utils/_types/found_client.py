# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What discovery reports about the execution client of a host."""

from __future__ import annotations

import typing as t


class FoundClient(t.TypedDict):
    """A unit that runs geth or reth. ``copy_problem``: why its data cannot be copied, None if it can."""

    unit: str
    kind: str
    engine_port: int
    copy_problem: str | None


class ClientSearch(t.TypedDict):
    """``found``: the client of the host's node, or else ``reason`` says why it is unknown.

    ``listeners``: each listening TCP port, with the client that has it, or None for another program. It is for a new
    member, whose node has no flags yet, and is empty if the node's client was found.
    """

    found: FoundClient | None
    reason: str
    listeners: t.Mapping[str, FoundClient | None]
