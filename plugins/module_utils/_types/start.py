# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether a running member would start again, after an exit of its node or after a reboot."""

from __future__ import annotations

import typing as t

Subject = t.Literal["node", "binary", "jwt", "disk", "client", "service"]
"""What would fail. ``binary``, ``jwt`` and ``disk`` are the node's too, and ``client`` is its execution client."""


class StartProblem(t.TypedDict):
    """``found`` is a clause, and ``remedy`` a sentence without its period. ``command``: the playbook that it names."""

    subject: Subject
    found: str
    remedy: str
    command: str | None


class DisabledUnit(t.TypedDict):
    """A unit that systemd would not start at boot."""

    subject: Subject
    unit: str
    is_masked: bool


class StartCheck(t.TypedDict):
    """``genesis_sha256`` is None if the genesis has a problem. ``install_command``: for the ``missing_tools``."""

    problems: t.Sequence[StartProblem]
    disabled: t.Sequence[DisabledUnit]
    genesis_path: str
    genesis_sha256: str | None
    missing_tools: t.Sequence[str]
    install_command: str | None
