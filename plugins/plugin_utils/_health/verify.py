# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compare the statuses of the members, and find forks, lagging members and unresponsive members."""

from __future__ import annotations

import typing as t
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from datetime import datetime, timezone
from itertools import pairwise

from ...module_utils._node.lag import max_lag
from ...module_utils._node.rpc import bare_hex
from ...module_utils._types.status import Header, Status
from .._config.unfit import NAMESPACE_DIFFERS
from .._findings.finding import ALL, BLOCK, OK, RULES, WARN, Finding, Rule, declare_rule, sort_by_severity
from .._findings.typed_command import typed_command
from .._run.results import UnreadableHost, only_readable
from .._run.running_nodes import block_age_s, has_recent_block, height_of, responding
from . import catalog
from .forks import KEEP_DATA, Histories, describe_shared_break
from .in_sync import FOLLOWER_LAGS, MEMBER_SILENT, client_problem, rebuild_command, tip_before, why_not_in_sync
from .strays import check_second_nodes

_NO_MAJORITY = "one value on a majority"


class Chain(t.NamedTuple):
    """Input of ``verify``.

    ``statuses``: the result of ``node_status_info`` on each member. ``last_height`` and ``last_hash``: block N, the
    last one before the handover, None if there was no handover. ``window``: further heights to compare. ``quorum``: how
    many members must respond. ``fork_remedy``: the next step, if ``histories`` has a fork.
    """

    statuses: Mapping[str, Status | UnreadableHost]
    last_height: int | None
    last_hash: str | None
    window: Sequence[int]
    quorum: int
    block_time_s: float
    histories: Histories = Histories()
    fork_remedy: str = ""


def verify(chain: Chain) -> list[Finding]:
    """Run all checks and return their results, worst first."""
    silent = {member: reason for member, status in chain.statuses.items() if (reason := _why_silent(status))}
    answering = responding(chain.statuses)
    results: list[Finding] = []
    results += _check_quorum(chain, answering, silent)
    remedy = "the cluster has no leader, so find out whether this process produces the blocks before you stop it"
    if any(status["leader"] for status in answering.values()):
        remedy = "stop that process, and find out what started it. With the signing key it can fork the chain"
    results += check_second_nodes(only_readable(chain.statuses), "node", remedy)
    if answering:
        for check in _CHECKS:
            results += check(chain, answering)
    if fork := chain.histories.fork:
        results.append(FORK(ALL, "one history", fork.message, chain.fork_remedy))
        results = [each._replace(remedy=KEEP_DATA) if each.id in _REPLACE_DATA else each for each in results]
    return sort_by_severity(results)


def describe_production(chain: Chain, earlier: Mapping[str, Status]) -> str:
    """Return a sentence that names the leader if its height grew between two readings of the members.

    ``earlier``: the statuses of the first reading, by member.
    """
    answering = responding(chain.statuses)
    leaders = [member for member, status in answering.items() if status["leader"]]
    answer_count = f"{len(answering)} of {len(chain.statuses)} members respond"
    if len(leaders) == 1:
        height, before = height_of(answering[leaders[0]]), _earlier_height(earlier, leaders[0])
        if before is not None and int(height) > int(before):
            return (
                f"The cluster is producing blocks: {leaders[0]} is the leader at height {height}, and {answer_count}."
            )
    return (
        f"No cluster leader was seen producing blocks, and {answer_count}. Run {typed_command('status')} for details."
    )


NO_BLOCK = declare_rule(
    "no-block",
    BLOCK,
    why="The cluster has a leader, but it does not produce blocks.",
    evidence="the leader's height, read twice, and the age of its latest block.",
    message="This member is the leader but is not producing blocks: {found}",
    remedy="check the node's journal, and see docs/troubleshoot/outage.md#leader-produces-no-blocks",
)


def check_stalled_leader(chain: Chain, earlier: Mapping[str, Status], interval_s: float) -> list[Finding]:
    """Return a result for each leader that produced no block between the two readings, nor shortly before.

    ``interval_s``: the longest normal time between two blocks.
    """
    results = []
    for member, status in responding(chain.statuses).items():
        before = _earlier_height(earlier, member)
        if not status["leader"] or before is None or height_of(status) > int(before):
            continue
        age_s, waited_s = block_age_s(status), status["read_at"] - earlier[member]["read_at"]
        if age_s is not None and not has_recent_block(status, interval_s):
            newest_block = f"the latest block, {status['height']}, is {max(age_s, waited_s):.0f} s old"
            results.append(NO_BLOCK(member, "new blocks of the leader", newest_block))
    return results


QUORUM = declare_rule(
    "quorum",
    BLOCK,
    OK,
    why="Without a quorum, the cluster cannot produce blocks.",
    evidence="the number of members that respond.",
    remedy="start the members that are down. The cluster cannot produce blocks without a quorum. See "
    "docs/troubleshoot/outage.md#quorum-lost",
)


def _check_quorum(chain: Chain, answering: Mapping[str, Status], silent: Mapping[str, str]) -> list[Finding]:
    results = []
    has_quorum = len(answering) >= chain.quorum
    for member, reason in silent.items():
        status = chain.statuses[member]
        if not isinstance(status, UnreadableHost) and (dead_end := status["reasons"].get("start")):
            remedy = (
                f"run {rebuild_command(member, status)} to rebuild it. See docs/operate/members.md#rebuild-a-member"
            )
            message = f"The node cannot start: {dead_end}"
            results.append(MEMBER_SILENT(member, "a node that can start", dead_end, remedy, message=message))
        else:
            results.append(MEMBER_SILENT(member, "an answer of the node", reason))
    if has_quorum:
        results.append(QUORUM(ALL, f"at least {chain.quorum} members", f"{len(answering)} answer", severity=OK))
    else:
        answer_count = f"{len(answering)} of {len(chain.statuses)} answer"
        message = f"Only {len(answering)} of {len(chain.statuses)} members respond, and a quorum needs {chain.quorum}"
        results.append(QUORUM(ALL, f"at least {chain.quorum} members that answer", answer_count, message=message))
    return results


HEIGHT_WENT_BACK = declare_rule(
    "height-went-back",
    BLOCK,
    why="A member whose height is below the last block before the cutover has lost blocks or never had them. As the "
    "leader, it would double-sign those heights.",
    evidence="the height of each member.",
    remedy="do not let this member become the leader. Copy its block store again: see "
    "docs/operate/members.md#rebuild-a-member",
)
SEAM = declare_rule(
    "seam",
    BLOCK,
    WARN,
    OK,
    why="The continuity check. Block N is the last block before the cutover. If its hash, or the parent hash of "
    "block N+1, differs from the hash recorded at the cutover, the chain has forked. This is a warning while block "
    "N+1 does not exist yet.",
    evidence="blocks N and N+1 on every member that has not pruned them.",
    remedy="keep this member's data, and follow docs/troubleshoot/fork.md#fork",
)


def _check_continuity(chain: Chain, answering: Mapping[str, Status]) -> list[Finding]:
    """Check on every member that the parent of block N+1 is block N, the last one before the handover."""
    if chain.last_height is None or chain.last_hash is None:
        return []
    last_height, last_hash = chain.last_height, bare_hex(chain.last_hash)
    results = []
    for member, status in answering.items():
        height = height_of(status)
        if height < last_height:
            message = (
                f"This member is at height {height}, but the last block before the cutover was {last_height}. It has "
                "lost blocks or has not caught up"
            )
            results.append(
                HEIGHT_WENT_BACK(member, f"height {last_height} or more", f"height {height}", message=message)
            )
            continue
        last, following = _header(status, last_height), _header(status, last_height + 1)
        block_hash = bare_hex(last["hash"]) if last else None
        if block_hash is None and height == last_height:
            block_hash = bare_hex(status["head_hash"])
        parent = bare_hex(following["parent"]) if following else None
        if height > last_height and parent is None:
            results += _unreadable(SEAM, member, last_height + 1, status)
        for name, value in ((f"the parent of block {last_height + 1}", parent), (f"block {last_height}", block_hash)):
            if value is not None and value != last_hash:
                message = (
                    f"The chain has forked at the cutover: {name} has hash {value}, but the last block before the "
                    f"cutover had {last_hash}"
                )
                results.append(SEAM(member, f"{name} with hash {last_hash}", value, message=message))
        if parent == last_hash and block_hash in (None, last_hash):
            results.append(SEAM(member, f"block {last_height + 1} on top of {last_hash}", "it is", severity=OK))
        elif height == last_height and block_hash == last_hash:
            remedy = "wait for the next block, then run verify again"
            message = (
                f"The continuity check needs block {height + 1}, but this member is still at height {height}. The "
                "check confirms that this block builds on the last one before the cutover"
            )
            results.append(
                SEAM(member, f"a block {height + 1}", f"still at {height}", remedy, severity=WARN, message=message)
            )
    return results


HASH_UNKNOWN = declare_rule(
    "hash-unknown",
    BLOCK,
    why="A block that cannot be read cannot be compared between members.",
    evidence="the same blocks as for `hash-differs`.",
    remedy="run verify again. If the block is still unreadable, the block store may be damaged",
)
HASH_DIFFERS = declare_rule(
    "hash-differs",
    BLOCK,
    why="Members have different blocks at the same height, which means that the chain has forked.",
    evidence="the blocks around the cutover and the latest blocks, on every member.",
    remedy="keep this member's data, and follow docs/troubleshoot/fork.md#fork",
)
HASH_EQUAL = declare_rule("hash-equal", OK, why="All members that have this block agree on its hash.")


def _check_hashes(chain: Chain, answering: Mapping[str, Status]) -> list[Finding]:
    """Check that all members that hold a block have the same hash and header for it."""
    heights = set(chain.window)
    if chain.last_height is not None:
        heights |= {chain.last_height, chain.last_height + 1}
    results = []
    for height in sorted(heights):
        headers = {member: _header(status, height) for member, status in answering.items()}
        for member, status in answering.items():
            if headers[member] is None and height_of(status) >= height:
                results += _unreadable(HASH_UNKNOWN, member, height, status)
        present = {member: header for member, header in headers.items() if header is not None}
        differs = False
        digests: dict[str, Mapping[str, str | None]] = {
            "hash": {member: header["hash"] for member, header in present.items()},
            "header": {member: header["header_digest"] for member, header in present.items()},
        }
        for label, member_digests in digests.items():
            values = {member: digest.lower() for member, digest in member_digests.items() if digest is not None}
            for member, digest, majority in _minority(values):
                differs = True
                message = f"The chain has forked: block {height} has {label} {digest} here, {_but_majority(majority)}"
                results.append(HASH_DIFFERS(member, f"{label} {majority} at height {height}", digest, message=message))
        if present and not differs:
            results.append(HASH_EQUAL(", ".join(present), f"one hash at height {height}", "one"))
    return results


FORK = declare_rule(
    "fork",
    BLOCK,
    why="Members have different histories, or a block that only some of them have may have been published.",
    evidence="the members' blocks around any sign of a fork, and the headers on the DA layer. The result says which "
    "history was submitted first, or why that is unknown.",
    remedy="delete nothing, and follow docs/troubleshoot/fork.md#fork",
)
SECOND_HISTORY = declare_rule(
    "second-history",
    WARN,
    why="A leader failed while its last block was being replicated, and the next leader produced a different block "
    "at the same height. This member has the orphaned block. It keeps working, but serves full nodes a block that is "
    "not part of the chain.",
    evidence="on every member, the parent hash of each block, compared with the hash of the previous block. The "
    "other members must differ at this height only, and the DA layer must not have got the orphaned block first.",
    remedy=f"while another member is the leader, run {typed_command('rebuild', evnode_rebuild='NAME')} with this "
    "member's name. See docs/troubleshoot/fork.md#orphaned-block",
)
HISTORY_UNREAD = declare_rule(
    "history-unread",
    WARN,
    why="It is unknown whether this member has an orphaned block.",
    evidence="the same as for `second-history`.",
    message="This member could not be checked for orphaned blocks: {found}",
    remedy="run verify again. If the warning persists, this ev-node version computes header hashes differently",
)
ONE_HISTORY = declare_rule(
    "one-history",
    OK,
    why="Every block in the member's block store builds on the previous one. The result shows the first block that "
    "was compared. The member's watch service compares all blocks, and a run compares at most the latest 1,000 "
    "beyond that.",
)


def _check_histories(chain: Chain, answering: Mapping[str, Status]) -> list[Finding]:
    """Check on every member that each block builds on the previous one.

    If so, and if the latest blocks are equal, all members agree at every height. An orphaned block is only a warning,
    because the cluster works, and because a run that stopped here would not update the members' services.
    """
    results, linked = [], "each block on top of the one before"
    for member, status in answering.items():
        if reason := status["reasons"].get("history"):
            results.append(HISTORY_UNREAD(member, "blocks that can be compared", str(reason)))
        elif (history := status["history"]) and not history["forks"]:
            compared = f"it does, from block {history['lowest']} to {history['highest']}"
            results.append(ONE_HISTORY(member, linked, compared, severity=OK))
    for height, holders, intact in chain.histories.orphans:
        command = rebuild_command(holders[0], only_readable(chain.statuses)[holders[0]])
        remedy = f"run {command} while another member is the leader. See docs/troubleshoot/fork.md#orphaned-block"
        found = f"Block {height} is orphaned. The chain continues from a different block {height}, held by "
        results.append(SECOND_HISTORY(", ".join(holders), linked, found + ", ".join(intact), remedy))
    for height in chain.histories.shared_breaks:
        results.append(
            SECOND_HISTORY(ALL, linked, describe_shared_break(height), "see docs/troubleshoot/fork.md#limits")
        )
    return results


RAFT_OFF = declare_rule(
    "raft-off",
    BLOCK,
    why="A member that runs without Raft causes a split brain, unless too few other members are running to elect a "
    "leader.",
    evidence="the nodes' RPC responses.",
    message="This member's node is running with Raft disabled",
    remedy=f"if the other members have a leader, stop this member's unit immediately and run {typed_command('repair')} "
    f"afterwards. Otherwise use {typed_command('status')} to find the member with the latest blocks before you start "
    "any other",
)
LEADER = declare_rule(
    "leader",
    BLOCK,
    OK,
    why="Without a leader, the cluster produces no blocks. A former leader steps down when its lease expires.",
    evidence="the members that report being the leader.",
    remedy="wait for the election to finish, then run verify again. If there is still no leader, see "
    "docs/troubleshoot/outage.md#no-leader",
)
NODE_ID_SHARED = declare_rule(
    "node-id-shared",
    BLOCK,
    why="Two members with the same Raft node id count as one voter and replace each other in the cluster.",
    evidence="the node ids of the members that respond.",
    remedy="give each member its own node id",
)


def _check_leader(chain: Chain, answering: Mapping[str, Status]) -> list[Finding]:
    results = []
    leaders = [member for member, status in answering.items() if status["leader"]]
    # A member that does not respond counts, because it may still be running.
    could_lead = sum(name not in answering or answering[name]["raft"] is not False for name in chain.statuses)
    for member, status in answering.items():
        if status["raft"] is False:
            remedy = (
                f"stop its unit immediately, because it can double-sign heights that the other members produce. "
                f"Then run {typed_command('repair')}"
            )
            if not leaders and could_lead < chain.quorum:
                remedy = (
                    "too few other members are running to elect a leader. Do not start any of them until you know "
                    f"which member has the latest blocks: run {typed_command('status')}"
                )
            results.append(RAFT_OFF(member, "a member in Raft mode", "Raft is off", remedy))
    if len(leaders) == 1:
        results.append(LEADER(leaders[0], "exactly one leader", "one", severity=OK))
    elif not leaders:
        results.append(LEADER(ALL, "exactly one leader", "none", message="The cluster has no leader"))
    else:
        remedy = (
            "run verify again, because a former leader steps down when its lease expires. If the error persists, stop "
            "the one with the lower height"
        )
        message = f"{len(leaders)} members report that they are the leader"
        results.append(LEADER(", ".join(leaders), "exactly one leader", f"{len(leaders)}", remedy, message=message))
    node_ids = {member: status["node_id"] for member, status in answering.items() if status["node_id"]}
    for node_id, members in _shared(node_ids).items():
        message = f"These members have the same Raft node id, {node_id}"
        results.append(NODE_ID_SHARED(", ".join(members), "different node ids", f"both {node_id}", message=message))
    return results


REPORTED_AS_SILENT = (catalog.MEMBER_STOPPED, catalog.MAINTENANCE, catalog.CANNOT_START, catalog.EXECUTION_REPLAYING)
"""The other findings of ``why_not_in_sync`` have a check with the same ID. That of ``disk-full`` is preflight's."""


def _check_sync(chain: Chain, answering: Mapping[str, Status]) -> list[Finding]:
    """Check that every member is in sync. ``raft-off`` reports those that run without Raft."""
    results = []
    for member, status in answering.items():
        finding = why_not_in_sync(member, status, tip_before(status, answering, chain.block_time_s))
        if finding and status["raft"] is not False:
            rule = MEMBER_SILENT if catalog.BY_ID[finding.id] in REPORTED_AS_SILENT else RULES[finding.id]
            results.append(rule(member, finding.expected, finding.found, message=finding.message))
    if not any(result.id == FOLLOWER_LAGS.id for result in results):
        results.append(
            FOLLOWER_LAGS(ALL, f"members at most {max_lag(chain.block_time_s)} blocks behind", "none lags", severity=OK)
        )
    return results


EXECUTION_DIFFERS = declare_rule(
    "execution-differs",
    BLOCK,
    why="An execution client has a different block than the others.",
    evidence="the block hashes at the same heights.",
    remedy="while another member is the leader, stop this node and its execution client, and copy the data of both "
    "from a member that agrees with the majority",
)
EXECUTION_EQUAL = declare_rule("execution-equal", OK, why="All execution clients have the same blocks.")


def _check_execution(chain: Chain, answering: Mapping[str, Status]) -> list[Finding]:
    """Check that the execution clients, if any, hold the same blocks."""
    clients = {member: status["execution"] for member, status in answering.items() if status["execution"]}
    results: list[Finding] = []
    if not clients:
        return results
    heights = sorted({height for client in clients.values() for height in client["hashes"]}, key=int)
    for height in heights:
        values = {
            member: str(client["hashes"][height]).lower()
            for member, client in clients.items()
            if client["hashes"].get(height)
        }
        for member, member_hash, expected in _minority(values):
            message = f"The execution client has hash {member_hash} for block {height}, {_but_majority(expected)}"
            results.append(
                EXECUTION_DIFFERS(member, f"execution block {expected} at {height}", member_hash, message=message)
            )
    if any(client_problem(member, status, max_lag(chain.block_time_s)) for member, status in answering.items()):
        return results
    return results or [EXECUTION_EQUAL(", ".join(clients), "equal execution clients", "equal")]


TIME_GOES_BACK = declare_rule(
    "time-goes-back",
    BLOCK,
    why="Each block's timestamp must be later than the previous one, so a leader whose clock is behind cannot "
    "produce blocks.",
    evidence="the timestamps in the latest headers.",
    remedy="check the clocks of all members. A leader whose clock is behind cannot produce blocks",
)
TIME_GROWS = declare_rule("time-grows", OK, why="Each block's timestamp is later than the previous one.")


def _check_timestamps(chain: Chain, answering: Mapping[str, Status]) -> list[Finding]:
    results = []
    for member, status in answering.items():
        headers = status["headers"]
        times = [(int(height), int(headers[height]["time_ns"])) for height in sorted(headers, key=int)]
        for (low, before), (high, after) in pairwise(times):
            if after <= before:
                later_block = f"{_format_time(after)} at {high}"
                message = (
                    f"The timestamp of block {high}, {_format_time(after)}, is not after that of {low}, "
                    f"{_format_time(before)}"
                )
                results.append(
                    TIME_GOES_BACK(member, f"a time after {_format_time(before)} ({low})", later_block, message=message)
                )
    return results or [TIME_GROWS(ALL, "growing block times", "growing")]


PEER_ID_SHARED = declare_rule(
    "peer-id-shared",
    BLOCK,
    why="Nodes with the same peer id refuse to connect to each other.",
    evidence="the peer ids of the members that respond.",
    remedy="remove the copied config/node_key.json on all but one of them, then run provision again",
)
PEER_IDS = declare_rule("peer-ids", OK, why="No two members that respond have the same peer id.")


def _check_peer_ids(chain: Chain, answering: Mapping[str, Status]) -> list[Finding]:
    ids = {member: status["peer_id"] for member, status in answering.items() if status["peer_id"]}
    results = []
    for peer, members in _shared(ids).items():
        message = f"These members have the same P2P peer id, {peer}"
        results.append(PEER_ID_SHARED(", ".join(members), "different peer ids", f"both {peer}", message=message))
    return results or [PEER_IDS(ALL, "different peer ids", "different")]


def _make_equality_check(
    name: str, differs: Rule, equal: Rule, key: Callable[[Status], object], remedy: str = ""
) -> Callable[[Chain, Mapping[str, Status]], list[Finding]]:
    """Return a check that a value is the same on all members that report it."""

    def check(_chain: Chain, answering: Mapping[str, Status]) -> list[Finding]:
        values = {member: str(key(status)) for member, status in answering.items() if key(status) is not None}
        results = [
            differs(
                member,
                f"{name} {expected}",
                member_value,
                remedy,
                message=f"This member reports {name} {member_value}, {_but_majority(expected)}",
            )
            for member, member_value, expected in _minority(values)
        ]
        return results or [equal(ALL, f"one {name}", "one")]

    return check


def _namespaces(status: Status) -> str | None:
    namespaces = status["namespaces"]
    return f"{namespaces['header']}/{namespaces['data']}" if namespaces else None


NAMESPACE_EQUAL = declare_rule("namespace-equal", OK, why="All members use the same DA namespaces.")
CHAIN_DIFFERS = declare_rule(
    "chain-differs",
    BLOCK,
    why="A member serves a different chain than the majority.",
    evidence="the chain id that each node reports.",
    remedy="compare the home directory of this member's node with that of the other members",
)
CHAIN_EQUAL = declare_rule("chain-equal", OK, why="All members serve the same chain.")
PROPOSER_DIFFERS = declare_rule(
    "proposer-differs",
    BLOCK,
    why="A member expects a different signer than the majority, so it rejects their blocks.",
    evidence="the next proposer that each node reports.",
    remedy="compare the genesis files and signing keys of the members",
)
PROPOSER_EQUAL = declare_rule("proposer-equal", OK, why="All members expect the same signer.")


_REPLACE_DATA = (MEMBER_SILENT.id, HEIGHT_WENT_BACK.id, EXECUTION_DIFFERS.id)
"""The checks whose remedy can be to replace a member's data."""
_CHECKS: tuple[Callable[[Chain, Mapping[str, Status]], list[Finding]], ...] = (
    _check_continuity,
    _check_hashes,
    _check_histories,
    _check_leader,
    _check_sync,
    _check_execution,
    _check_timestamps,
    _check_peer_ids,
    _make_equality_check(
        "namespace",
        NAMESPACE_DIFFERS,
        NAMESPACE_EQUAL,
        _namespaces,
        "set da.namespace to the other members' value, and restart this member while another one is the leader",
    ),
    _make_equality_check(
        "chain",
        CHAIN_DIFFERS,
        CHAIN_EQUAL,
        lambda status: status["chain_id"],
    ),
    _make_equality_check(
        "proposer",
        PROPOSER_DIFFERS,
        PROPOSER_EQUAL,
        lambda status: status["next_proposer"],
    ),
)


def _why_silent(status: Status | UnreadableHost) -> str | None:
    """Return why a member has no usable status, None if it has one."""
    if isinstance(status, UnreadableHost):
        return status.error
    if status["height"] is None:
        return status["reasons"].get("height") or "the node did not report its height"
    return None


def _earlier_height(earlier: Mapping[str, Status], member: str) -> int | None:
    return earlier[member]["height"] if member in earlier else None


def _header(status: Status, height: int) -> Header | None:
    return status["headers"].get(str(height))


def _unreadable(issue: Rule, member: str, height: int, status: Status) -> list[Finding]:
    """Return a result for a block that could not be read.

    A member that joined after the handover is not asked for the blocks around it, so it gets no result for them. Its
    latest blocks build on them and are compared. The same holds for a member that has pruned them.
    """
    if height <= (status.get("pruned_height") or 0):
        return []
    reason = status["reasons"].get(f"headers.{height}")
    message = f"Block {height} could not be read: {reason}"
    return (
        [issue(member, f"block {height} readable", str(reason), HASH_UNKNOWN.remedy, message=message)] if reason else []
    )


def _minority(values: Mapping[str, str]) -> list[tuple[str, str, str]]:
    """Return (member, its value, expected value) for each that differs from the majority, or for all without one."""
    counts = Counter(values.values())
    if len(counts) < 2:
        return []
    winner, votes = counts.most_common(1)[0]
    if votes * 2 > len(values):
        return [(member, value, winner) for member, value in values.items() if value != winner]
    return [(member, value, _NO_MAJORITY) for member, value in values.items()]


def _but_majority(expected: str) -> str:
    """Return the clause that compares a member's value with the expected value from ``_minority``."""
    if expected == _NO_MAJORITY:
        return "and the members disagree without a majority"
    return f"but the majority has {expected}"


def _shared(values: Mapping[str, str]) -> dict[str, list[str]]:
    groups: dict[str, list[str]] = {}
    for member, value in values.items():
        groups.setdefault(str(value), []).append(member)
    return {value: members for value, members in groups.items() if len(members) > 1}


def _format_time(time_ns: int) -> str:
    moment = datetime.fromtimestamp(time_ns / 1e9, tz=timezone.utc)
    return moment.isoformat(timespec="milliseconds").replace("+00:00", "Z")
