# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The assumptions about ev-node that a binary is tested for. The page ``MANUAL`` lists these and all others."""

from __future__ import annotations

import typing as t
from collections.abc import Iterable

if t.TYPE_CHECKING:
    from .._types.host_facts import BinaryReport

MANUAL = "docs/reference/binary-test.md"
RAFT_SETTINGS = frozenset(
    f"raft.{name}"
    for name in (
        "election_timeout", "enable", "heartbeat_timeout", "leader_lease_timeout", "node_id", "peers", "raft_addr",
        "raft_dir", "send_timeout", "snap_count", "snapshot_threshold", "trailing_logs",
    )
)  # fmt: skip
"""Settings that a binary must support to be a member. ev-node silently ignores settings that it does not know."""


class Assumption(t.NamedTuple):
    violation: str
    """What is wrong with a binary for which it does not hold."""
    is_needed_by_guard: bool = False


ASSUMPTIONS = {
    "block-timer": Assumption("a new leader does not wait one block time before its first block", True),
    "raft-log": Assumption("its Raft log cannot be read", True),
    "raft-vote": Assumption("its Raft vote cannot be read", True),
    "raft-port": Assumption("its Raft port does not respond as expected", True),
    "role": Assumption("its RPC does not report the leader", True),
    "height": Assumption("its RPC does not report the height", True),
    "barrier": Assumption("a block does not begin with a Raft barrier, so the guard has less margin"),
    "raft-directory": Assumption("its Raft directory has unknown files, which a rollback refuses to remove"),
    "header-hash": Assumption("its block hashes cannot be computed, so forks are not detected"),
    "header-store": Assumption("its RPC does not report the newest block's hash, which a handover needs"),
    "da-polling": Assumption("it cannot be made to poll its DA node, so DA-included heights can freeze"),
    "log-lines": Assumption("its log lines have changed, so diagnoses are less precise"),
}


def describe_guard_failure(report: BinaryReport) -> str | None:
    """Return why the guard would not work with the tested binary, None if no such reason was found."""
    return _describe(report, (name for name in report["failed"] if ASSUMPTIONS[name].is_needed_by_guard)) or None


def describe_doubts(report: BinaryReport) -> str | None:
    """Return all other failures, and what could not be tested; None if there is nothing."""
    failures = _describe(report, (name for name in report["failed"] if not ASSUMPTIONS[name].is_needed_by_guard))
    return "; ".join(filter(None, [failures, *report["untested"]])) or None


def _describe(report: BinaryReport, names: Iterable[str]) -> str:
    return "; ".join(f"{ASSUMPTIONS[name].violation} ({report['failed'][name]})" for name in names)
