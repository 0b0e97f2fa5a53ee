# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The health of a chain: its state, and the reasons for it."""

from __future__ import annotations

import typing as t

from .chain import StatusRow

HEALTHY, DEGRADED, DOWN = "healthy", "degraded", "down"
NOTICE = "notice"
"""The severity of a reason that is listed, but leaves the chain healthy."""


class Reason(t.TypedDict):
    """``severity``: ``down``, ``degraded`` or ``notice``. ``member`` is None if it concerns the whole chain."""

    id: str
    severity: str
    member: str | None
    message: str
    remedy: str


def reason(identity: str, severity: str, member: str | None, message: str, remedy: str) -> Reason:
    """Return a reason. Its texts are joined into one line: a line break from a host could imitate another reason."""
    return {
        "id": identity,
        "severity": severity,
        "member": member,
        "message": " ".join(message.split()),
        "remedy": " ".join(remedy.split()),
    }


class Health(t.TypedDict):
    """The health as scripts read it. The keys are described in docs/operate/status.md."""

    state: str
    summary: str
    checked_at: str
    producer: str | None
    height: int | None
    block_age_s: float | None
    raft_members: t.Sequence[str]
    in_sync: t.Sequence[str]
    fault_tolerance: int
    reasons: t.Sequence[Reason]
    members: t.Sequence[StatusRow]
