# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check the conditions under which the guard can prevent a fork and the loss of blocks."""

from __future__ import annotations

from collections.abc import Iterator

from ...module_utils._node.assumptions import MANUAL, describe_doubts, describe_guard_failure
from ...module_utils._node.databases import is_order_known
from .._findings.finding import BLOCK, WARN, Finding, declare_rule
from .evidence import Evidence

_MIN_BLOCK_TIME_S = 0.5

SHORT_BLOCK_TIME = declare_rule(
    "short-block-time",
    WARN,
    why="The guard has one block time between an election and the new leader's first block. With short blocks it can "
    "be too late on a busy host, and a power loss can interrupt the flush of more than one block.",
    evidence=f"a `node.block_time` below {_MIN_BLOCK_TIME_S:g} s.",
    message="The block time is {found}. After a leader failure, the guard may be too late to prevent a second block "
    "at the same height",
    remedy=f"use a node.block_time of at least {_MIN_BLOCK_TIME_S:g} s, or give the members idle CPUs and fast disks. "
    "See docs/design/safety.md#one-block-per-height",
)
APPLICATION_DATA_ELSEWHERE = declare_rule(
    "application-data-elsewhere",
    WARN,
    why="The guard flushes only the databases in the block store's directory. An application that loses its latest "
    "state in a power loss has to replay blocks, and not every application can.",
    evidence="a node without an execution client, whose `db_path` contains only one database.",
    message="The application keeps no database in {found}, so the guard cannot flush its state. After a power loss, "
    "the block store can be ahead of it",
    remedy="move the application's database into that directory, or make sure that the application flushes or replays "
    "its own state",
)
FLUSH_ORDER_UNKNOWN = declare_rule(
    "flush-order-unknown",
    WARN,
    why="The guard has to flush the application's database before the block store. It knows the names that ev-node's "
    "own applications use, and flushes other databases in alphabetical order.",
    evidence="the names of the directories in `db_path`.",
    message="The guard cannot tell which database is the block store, and flushes in this order: {found}",
    remedy="unless the block store is the last, make sure that the application flushes or replays its own state",
)
BINARY_BREAKS_GUARD = declare_rule(
    "binary-breaks-guard",
    BLOCK,
    WARN,
    why="The guard depends on ev-node's timing, Raft files and responses, which any build can change. This is only a "
    "warning with `evnode_allow_unguarded`.",
    evidence="a run of the sequencer's binary in a sandbox, as a cluster of one.",
    message="With this binary, the guard could not prevent double-signing: {found}",
    remedy="upgrade the collection, or run the sequencer with a tested version of ev-node. To accept the risk, pass "
    f"-e evnode_allow_unguarded=true. See {MANUAL}",
)
BINARY_UNVERIFIED = declare_rule(
    "binary-unverified",
    WARN,
    why="A part of the binary's behavior could not be tested, or differs in a way that does not affect the guard.",
    evidence="a run of the sequencer's binary in a sandbox. An EVM node cannot produce blocks there, which causes no "
    "warning.",
    message="The binary is not fully verified: {found}",
    remedy=f"try a migration, a failover and a rollback with this binary on a test chain first. See {MANUAL}",
)


def check_binary(evidence: Evidence) -> Iterator[Finding]:
    report = evidence.sequencer_host.get("binary_test") if evidence.sequencer_host else None
    if not report:
        return
    name, expected = evidence.sequencers[0], "the behavior of the tested versions"
    if failure := describe_guard_failure(report):
        yield BINARY_BREAKS_GUARD(name, expected, failure, severity=WARN if evidence.allow_unguarded else BLOCK)
    # The sandbox needs ip. The run repeats the test after it has installed that tool.
    if "ip" not in evidence.coming_tools.get(name, ()) and (doubts := describe_doubts(report)):
        yield BINARY_UNVERIFIED(name, expected, doubts)


def check_block_time(evidence: Evidence) -> Iterator[Finding]:
    if evidence.block_time_s < _MIN_BLOCK_TIME_S:
        yield SHORT_BLOCK_TIME(
            evidence.sequencers[0], f"at least {_MIN_BLOCK_TIME_S:g} s", f"{evidence.block_time_s:g} s"
        )


def check_application_data(evidence: Evidence) -> Iterator[Finding]:
    """An execution client keeps its data elsewhere too, but its node replays the blocks that it has lost."""
    host, profile = evidence.sequencer_host, evidence.sequencer
    databases = (host["store_databases"] if host and profile and not profile["execution"] else None) or []
    if len(databases) == 1:
        yield APPLICATION_DATA_ELSEWHERE(evidence.sequencers[0], "the application's database", str(evidence.db_path))
    elif not is_order_known(databases):
        yield FLUSH_ORDER_UNKNOWN(evidence.sequencers[0], "a known block store", ", ".join(databases))
