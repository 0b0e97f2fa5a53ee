# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a member reports before an upgrade of its node or its execution client."""

from __future__ import annotations

import typing as t


class KeptBinary(t.TypedDict):
    path: str
    sha256: str


class Comparison(t.TypedDict):
    """``is_due``: the member has another binary than the new one. ``is_kept``: the new one needs no transfer.

    ``last_good``: the binary that it keeps while it runs the new one, None if that upgrade is complete.
    """

    is_due: bool
    is_kept: bool
    last_good: KeptBinary | None


class Binaries(Comparison):
    """``can_poll``: whether the new node binary can poll its DA node, None if the member has no copy of it."""

    can_poll: bool | None


class ClientBinary(t.TypedDict):
    """The installed binary of an execution client, and the unit and account that run it."""

    path: str
    sha256: str
    unit: str
    user: str
    group: str


class ClientBinaries(Comparison):
    installed: ClientBinary
