# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The result of the module fork_info. A block is identified by its timestamp, which a Raft log has too."""

from __future__ import annotations

import typing as t


class DaSearch(t.TypedDict):
    """A search for the first header on the DA layer with a height from ``first`` to ``last``.

    ``subject``: the height or the host that it is about. ``times``: look only for these blocks. If it is empty, look
    for a block that came before the searching host's own.
    ``start``: a DA height at which the search begins at the latest, 0 if there is none.
    """

    subject: str
    first: int
    last: int
    times: t.Sequence[int]
    start: int


class DaHeader(t.TypedDict):
    height: int
    time_ns: int
    da_height: int


class DaAnswer(t.TypedDict):
    """Without ``header`` and ``error``, the DA layer has no such block. ``is_gone``: no retry can fix the error."""

    search: DaSearch
    header: DaHeader | None
    error: str | None
    is_gone: bool


class BlockSample(t.TypedDict):
    """A host's blocks at ``heights``. Those that it lacks are left out.

    ``times``: from the node, or else from its Raft log. ``client_hashes``: from its execution client.
    ``tips``: the newest height of each of these. ``breaks``: the blocks that are not the parent of the next one, as
    recorded by the watch service. ``stored`` and ``da_start``: how far a silent node had got, roughly.
    ``is_rejecting``: whether it has exited because the other hosts' blocks do not build on its own.
    """

    heights: t.Sequence[int]
    is_running: bool
    times: t.Mapping[str, int]
    client_hashes: t.Mapping[str, str]
    tips: t.Sequence[int]
    breaks: t.Sequence[int]
    stored: int
    da_start: int
    is_rejecting: bool
    da: t.Sequence[DaAnswer]
