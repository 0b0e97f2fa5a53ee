# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Combine the members' journals into the last leader changes and their causes."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime, timezone

from ...module_utils._types.status import Status
from .table import format_duration

_SHOWN = 3
_CAUSE_BEFORE_S, _CAUSE_AFTER_S = 30, 1


def describe_leader_changes(statuses: Mapping[str, Status], leader: str | None) -> list[str]:
    """Return a line for each of the last changes, newest first. Those to an unreachable member are missing."""
    events = sorted(
        ((name, event) for name, status in statuses.items() for event in status.get("leader_events", ())),
        key=lambda pair: pair[1]["at"],
    )
    # A watch service logs the current term again when it restarts.
    terms = {event["term"]: (event["at"], name) for name, event in reversed(events) if event["term"]}
    changes = [terms[term] for term in sorted(terms)]
    lines, previous_at = [], 0.0
    for at, name in changes:
        earliest = max(previous_at, at - _CAUSE_BEFORE_S)
        causes = [
            f"{host}: {event['cause']}"
            for host, event in events
            if event["cause"] and earliest < event["at"] < at + _CAUSE_AFTER_S
        ]
        default = (
            "The previous leader stepped down or stopped; see its journal." if previous_at else "First recorded leader."
        )
        when = datetime.fromtimestamp(at, timezone.utc).strftime("%Y-%m-%d %H:%M:%S")
        lines.append(f"  {when} UTC  {name}  ({(causes[0] if causes else default).rstrip('.')})")
        previous_at = at
    if not changes:
        return []
    at, name = changes[-1]
    duration = format_duration(max(statuses[name]["read_at"] - at, 0))
    if len(changes) == 1:
        duration = f"at least {duration}"  # the record may have begun after the election
    since = f"{name} has led for {duration}. " if name == leader else ""
    return [f"{since}Last leader changes:", *reversed(lines[-_SHOWN:])]
