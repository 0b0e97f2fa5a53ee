# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Results of the decisions about a rolling restart and about rebuilding a member."""

from __future__ import annotations

import typing as t


class RestartScope(t.TypedDict):
    """``selected``: members that the run may restart. ``requested``: those that it restarts even without a change.

    ``down``: members that are unreadable or stopped, and that the run works without.
    """

    selected: t.Sequence[str]
    requested: t.Sequence[str]
    down: t.Sequence[str]


class RestartOrder(t.TypedDict):
    order: t.Sequence[str]
    steps: t.Sequence[str]


class RestartReport(t.TypedDict):
    lines: t.Sequence[str]


class RebuildPlan(t.TypedDict):
    """``height`` and ``hash``: a block of the leader that the rebuilt member has to reach."""

    height: int
    hash: str
    steps: t.Sequence[str]
