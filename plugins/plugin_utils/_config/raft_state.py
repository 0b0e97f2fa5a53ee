# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a member's Raft configuration was built for, recorded in a file beside its evnode.yaml.

Earlier versions recorded this in comments of evnode.yaml. Those comments are still written, because installed units and
earlier versions read them. They are parsed here only if the record is missing or belongs to another evnode.yaml, for
example after an interrupted run, or a run of an earlier version.
"""

from __future__ import annotations

import hashlib
import json
import re
import typing as t

from ...module_utils._system.paths import FIRST_LEADER, FIRST_START, LONG_LEASE, RETURNS_LATE
from .raft_log import TRAILING_LOGS

_RTT_COMMENT = "# Its timings are for round trips of up to"
_RTT_PATTERN = re.compile(rf"^{_RTT_COMMENT} ([0-9.]+) ms", re.MULTILINE)


class RaftState(t.NamedTuple):
    """The field names are on disk."""

    finalized: bool
    """Whether the stage finalize has replaced the timeouts of the first start."""
    max_rtt_ms: float
    """The RTT from which the timeouts were derived, so that later runs need not measure it. 0 if unknown."""
    has_restart_delay: bool
    """Whether this member is the first leader, and its unit still delays a restart of the node."""
    default_trailing_logs: int = TRAILING_LOGS
    """Chosen when the cluster was created, so it also holds for another evnode.yaml."""


def to_json(state: RaftState, raft_yaml: bytes) -> str:
    fields = state._asdict()
    if state.default_trailing_logs == TRAILING_LOGS:
        del fields["default_trailing_logs"]  # the records of earlier versions stay unchanged
    return json.dumps({**fields, "yaml_sha256": hashlib.sha256(raft_yaml).hexdigest()}, indent=2) + "\n"


def read_state(record: str | None, raft_yaml: bytes) -> RaftState:
    """Return the state that belongs to this evnode.yaml, which is empty on a host that is not a member."""
    trailing_logs = TRAILING_LOGS
    try:
        fields = json.loads(record or "")
        if "default_trailing_logs" in fields:
            trailing_logs = int(fields["default_trailing_logs"])
        if fields["yaml_sha256"] == hashlib.sha256(raft_yaml).hexdigest():
            return RaftState(
                bool(fields["finalized"]), float(fields["max_rtt_ms"]), bool(fields["has_restart_delay"]), trailing_logs
            )
    except (ValueError, KeyError, TypeError):
        pass
    text = raft_yaml.decode("utf-8", "replace")
    rtt = _RTT_PATTERN.search(text)
    return RaftState(
        bool(text) and FIRST_START not in text, float(rtt[1]) if rtt else 0.0, RETURNS_LATE in text, trailing_logs
    )


def legacy_comments(state: RaftState) -> str:
    """Return the state as comment lines for evnode.yaml. Their wording is an interface."""
    lines = [f"{_RTT_COMMENT} {state.max_rtt_ms:g} ms."]
    if not state.finalized:
        lines.append(FIRST_START)
    if state.has_restart_delay:
        lines.append(LONG_LEASE if state.finalized else FIRST_LEADER)
    return "".join(f"{line}\n" for line in lines)
