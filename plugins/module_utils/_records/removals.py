# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The members that a membership change has yet to take the signing key from, on the sequencer's host.

After the change's rollback, nothing else names them: they are neither in the inventory nor in a Raft membership.
"""

from __future__ import annotations

import typing as t

from .store import Record


class Removals(t.NamedTuple):
    cluster: t.Mapping[str, t.Any]
    """The cluster that they were members of."""
    members: t.Mapping[str, str]
    """Their Raft addresses by node ID."""


REMOVALS = Record("removals.json", Removals)
