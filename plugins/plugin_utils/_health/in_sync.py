# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether a member is in sync: whether it counts towards the quorum, and could take over from the leader.

``status``, ``verify`` and the gates all ask ``why_not_in_sync``. They differ only in how they find the chain's tip.
"""

from __future__ import annotations

import re
import typing as t
from collections.abc import Collection, Mapping

from ...module_utils._member.disks import is_full
from ...module_utils._member.start_check import MANUAL as STATE_LOST_MANUAL
from ...module_utils._node.lag import MAX_LAG_BLOCKS, MAX_LAG_S, max_lag
from ...module_utils._types.mode import Mode
from ...module_utils._types.profile import Profile
from ...module_utils._types.status import StartRefusal, Status
from .._config.pruning import prunes_blocks
from .._findings.finding import BLOCK, OK, Finding, declare_rule
from .._findings.typed_command import typed_command
from .._run.maintenance import resume_command
from .._run.running_nodes import height_of, settings_of
from . import catalog
from .catalog import CHECK_JOURNAL, HealthRule

REPLACE_HINT = "If the host is lost for good, see docs/operate/members.md#replace-a-lost-host"
ADDRESS_HINT = "If the host has a new address, correct the inventory."
# By the texts in which ev-node, Go and the kernel report each cause.
_REMEDIES = (
    ("address already in use", "Stop the other process on that port, which 'ss -ltnp' shows."),
    ("passphrase|decrypt|signer", "Restore that file from another member, readable by the node's account."),
    ("permission denied|no such file|Failed at step", "Restore that path, and the access of the node's account to it."),
    ("out of memory|OOM killer", "Give the host or the unit more memory."),
)
_INVALID_SETTING = "config|flag|malformed|invalid argument"
_LAG_LIMIT = f"{MAX_LAG_BLOCKS} blocks or {MAX_LAG_S:g} s of blocks, whichever is more"
NOT_RESPONDING = "does not respond as a Raft member"

MEMBER_SILENT = declare_rule(
    "member-silent",
    BLOCK,
    why="A member whose node does not respond cannot take over if the leader fails.",
    evidence="the node's RPC.",
    message="The node's status could not be read: {found}",
    remedy="check the journal of the node's unit on this host, then run verify again",
)

FOLLOWER_LAGS = declare_rule(
    "follower-lags",
    BLOCK,
    OK,
    why="A member that does not catch up must not become the leader.",
    evidence=f"its height, compared with the latest block that existed when it was read. The limit is {_LAG_LIMIT}.",
    remedy="search its journal for 'failed to sync'. Do not let it become the leader until it has caught up",
)

EXECUTION_SILENT = declare_rule(
    "execution-silent",
    BLOCK,
    why="Without its execution client, a member can neither produce nor sync blocks.",
    evidence="the client's JSON-RPC, queried on its own host.",
    message="The execution client does not respond: {found}",
    remedy="check the execution client's unit and journal. Without it, this member can neither produce nor sync blocks",
)
EXECUTION_BEHIND = declare_rule(
    "execution-behind",
    BLOCK,
    why="The execution client is not importing its node's blocks, or syncs from its own peers.",
    evidence="the client's latest block, compared with the node's. The limit is one block in preflight. In `verify` "
    f"it is {_LAG_LIMIT}.",
    remedy="check the Engine API connection and the JWT secret between the node and its execution client",
)
ABANDONED_BLOCK = declare_rule(
    "abandoned-block",
    BLOCK,
    why="ev-reth cannot replace a block with transactions that a former leader has executed but not committed.",
    evidence="the node's journal, and the heights of the client, the node and the cluster.",
    remedy="see docs/migrate/evm.md#abandoned-block",
)

NOT_JOINED = declare_rule(
    "not-joined",
    BLOCK,
    why="A member that is not configured for its cluster does not rejoin it after a restart.",
    evidence="the mode link.",
    remedy=f"run {typed_command('repair')}",
)
STATE_LOST = declare_rule(
    "state-lost",
    BLOCK,
    why="A member with less Raft state than it once had could help to elect a leader that signs heights again.",
    evidence="the check that the node's unit makes before each start.",
    remedy=f"see {STATE_LOST_MANUAL}",
)
CRASH_LOOP = declare_rule(
    "crash-loop",
    BLOCK,
    why="A node that keeps crashing responds for a moment after each start, but cannot take over.",
    evidence="the count of crashes that the member's unit keeps.",
    remedy="check the node's journal, and see docs/troubleshoot/outage.md#crash-loop",
)
RAFT_SILENT = declare_rule(
    "raft-silent",
    BLOCK,
    why="A member that does not respond on its Raft port does not count towards the quorum.",
    evidence="a request to that port, from the member's own host.",
    remedy="check the node's journal",
)
RAFT_LOG_BEHIND = declare_rule(
    "raft-log-behind",
    BLOCK,
    why="A member without the whole Raft log does not count towards the quorum, even if it gets every block over P2P.",
    evidence="its last Raft index, compared with the one that the other members reported just before.",
    remedy="check that the members reach each other on the Raft port, and read the node's journal",
)


class Tip(t.NamedTuple):
    """The last Raft log entry and the last block that existed before a member was read."""

    raft_index: int
    height: int
    max_lag: int
    """How many blocks a node or its execution client may be behind. The Raft log has no such tolerance."""


def tip_of(earlier: Collection[Status], block_time_s: float) -> Tip:
    """Return the tip from readings that had all finished before the members were read again."""
    return Tip(
        max((status["raft_index"] or 0 for status in earlier), default=0),
        max(map(height_of, earlier), default=0),
        max_lag(block_time_s),
    )


def tip_before(status: Status, statuses: Mapping[str, Status], block_time_s: float) -> Tip:
    """Return the tip for one of several members that were read at the same time, in an unknown order."""
    raft_index, height, tolerated = tip_of(statuses.values(), block_time_s)
    # Its host has asked the other Raft ports first. A member that reaches none of them is cut off.
    if status["reference_index"] is not None:
        raft_index = status["reference_index"]
    if status["reference_index"]:
        # A member that was read later has gained at most one block with each further Raft entry.
        height = max(height_of(each) - max((each["raft_index"] or 0) - raft_index, 0) for each in statuses.values())
    return Tip(raft_index, height, tolerated)


def why_not_in_sync(name: str, status: Status, tip: Tip) -> Finding | None:
    """Return the main reason why a member is not in sync, None if it is. Its ``found`` is a short form for lists.

    It needs every Raft log entry, and nearly every block in both its node and its execution client. ev-node elects a
    leader by its Raft log only, but a leader whose client lags produces no blocks.
    """
    return (
        _abandoned_block(name, status, tip)
        or _unit_problem(name, status)
        or _silent_client(name, status)
        or _node_problem(name, status, tip)
        or client_problem(name, status, tip.max_lag, tip.height)
    )


def _finding(
    rule: HealthRule, name: str, found: str, message: str, remedy: str = "", command: str | None = None
) -> Finding:
    return rule(name, message, remedy, command=command)._replace(expected="a member in sync", found=found)


def needs_copy(profile: Profile | None) -> bool:
    return bool(profile and profile["execution"]) or prunes_blocks(settings_of(profile))


def rebuild_command(name: str, status: Status) -> str:
    """Return the command that rebuilds a member. An EVM chain or a pruned one needs a copy, which is opt-in."""
    has_client = status["execution"] or "execution" in status["reasons"]
    if has_client or status.get("pruned_height") or needs_copy(status.get("profile")):
        return typed_command("rebuild", evnode_rebuild=name, evnode_seed="copy")
    return typed_command("rebuild", evnode_rebuild=name)


def not_joined(name: str) -> Finding:
    message = f"{name} is a member of the Raft cluster, but is not configured to run in it."
    return _finding(catalog.NOT_JOINED, name, "does not run as a Raft member", message)


def _abandoned_block(name: str, status: Status, tip: Tip) -> Finding | None:
    client = status["execution"]
    if not client or not status.get("is_head_rejected") or tip.height < client["height"]:
        return None
    message = (
        f"{name} cannot sync: its execution client has a block {client['height']} that the cluster has replaced, and "
        "rejects the cluster's."
    )
    remedy = f"To remove that block, run {typed_command('restart', evnode_restart=name)}"
    found = "its execution client has an abandoned block"
    return _finding(catalog.ABANDONED_BLOCK, name, found, message, remedy, command="restart")


def _unit_problem(name: str, status: Status) -> Finding | None:
    rebuild = rebuild_command(name, status)
    if status.get("is_rebuilding"):
        message = f"{name} is out of the cluster, because its rebuild has not finished."
        remedy = f"To finish it, run {rebuild}"
        return _finding(catalog.NOT_JOINED, name, "is being rebuilt", message, remedy, command="rebuild")
    if status["mode"] == Mode.ABSENT:
        message = f"{name} is a member of the Raft cluster, but its host has no node."
        return _finding(catalog.NOT_JOINED, name, "has no node", message, REPLACE_HINT)
    if status["mode"] not in (Mode.RAFT, None) or status["raft"] is False:
        return not_joined(name)
    if "maintenance" in status and status["maintenance"]["is_on"] and not status["unit_active"]:
        return maintenance_finding(name)
    is_down = status["crashes"] or status["unit_active"] is False or status["height"] is None
    if (is_down or "execution" in status["reasons"]) and (disk := status.get("disk")) and is_full(disk):
        subject = name if is_down else "Its execution client"
        message = f"{subject} is down, and the disk with {disk['path']} is full.{quote_last_error(status)}"
        remedy = (
            f"Free space or enlarge that disk. If the node does not start by itself then, run {typed_command('repair')}"
        )
        return _finding(catalog.DISK_FULL, name, "its disk is full", message, remedy, command="repair")
    if refusal := status.get("start_refusal"):
        return _lost_state(name, status, refusal)
    if cause := status["reasons"].get("start"):
        message = f"{name} cannot start: {cause.rstrip('.')}."
        remedy = f"Run {rebuild} (see docs/operate/members.md#rebuild-a-member)"
        return _finding(catalog.CANNOT_START, name, "cannot start", message, remedy, command="rebuild")
    if status["crashes"]:
        message = f"{name} is in a crash loop: its node has crashed {status['crashes']} times in a row."
        fallback = f"{CHECK_JOURNAL} If its data is damaged, run {rebuild}"
        remedy, command = _remedy_for_error(status) or (fallback, "rebuild")
        message += quote_last_error(status)
        remedy = f"{remedy.rstrip('.')} (see docs/troubleshoot/outage.md#crash-loop)"
        return _finding(catalog.CRASH_LOOP, name, "in a crash loop", message, remedy, command=command)
    if status["unit_active"] is False:
        advice, command = _remedy_for_error(status) or (CHECK_JOURNAL, None)
        message = f"{name} is stopped.{quote_last_error(status)}"
        remedy = f"{advice} To start it, run {typed_command('repair')}"
        return _finding(catalog.MEMBER_STOPPED, name, NOT_RESPONDING, message, remedy, command=command or "repair")
    return None


def _lost_state(name: str, status: Status, refusal: StartRefusal) -> Finding:
    subject = "is running, but cannot start again" if status["unit_active"] else "is kept stopped"
    message = f"{name} {subject}, because it has {refusal['found']}. Its vote could fork the chain."
    if refusal["needs_rebuild"]:
        command, remedy = "rebuild", f"Otherwise run {rebuild_command(name, status)}"
    else:
        stop = "stop the node's unit, and " if status["unit_active"] else ""
        command = "repair"
        remedy = f"To start the node, with a new Raft log if its own is lost, {stop}run {typed_command('repair')}"
    remedy = f"If that is on a volume, mount it. {remedy} (see {STATE_LOST_MANUAL})"
    return _finding(catalog.STATE_LOST, name, "has lost its state", message, remedy, command=command)


def maintenance_finding(name: str) -> Finding:
    message, remedy = f"{name} is stopped for maintenance.", f"To end it, run {resume_command(name)}"
    return _finding(catalog.MAINTENANCE, name, "in maintenance", message, remedy, command="resume")


def quote_last_error(status: Status) -> str:
    return f' Its last error: "{status["last_error"]}".' if status.get("last_error") else ""


def _remedy_for_error(status: Status) -> tuple[str, str | None] | None:
    """Return the remedy and its ``Finding.command``, or None if the cause is unknown."""
    if "execution" in status["reasons"]:
        return "Its execution client does not respond: start that first.", None
    error = status.get("last_error") or ""
    for pattern, remedy in _REMEDIES:
        if re.search(pattern, error):
            return remedy, None
    if re.search(_INVALID_SETTING, error):
        remedy = f"Make sure that the inventory has a valid value, then run {typed_command('restart')} to apply it."
        return remedy, "restart"
    return None


def _silent_client(name: str, status: Status) -> Finding | None:
    """It is the cause of whatever else the node lacks."""
    return client_problem(name, status, 0) if "execution" in status["reasons"] else None


def _node_problem(name: str, status: Status, tip: Tip) -> Finding | None:
    height, index, errors = status["height"], status["raft_index"], status["reasons"]
    check_port = f"Check that the other members reach its Raft port. {CHECK_JOURNAL}"
    client, stored = status["execution"], status["stored_height"] or tip.height
    if client and stored - client["height"] > tip.max_lag and status.get("is_replaying"):
        message = f"{name} is replaying blocks to its execution client, which is at {client['height']} of {stored}."
        return _finding(catalog.EXECUTION_REPLAYING, name, "replaying blocks", message)
    if height is None and index is not None:
        message = f"{name} is running, but has not found a leader yet."
        return _finding(catalog.MEMBER_SILENT, name, NOT_RESPONDING, message, check_port)
    if height is None or status["raft"] is None:
        message = f"{name} does not respond: {errors.get('height') or errors.get('raft', 'no answer')}."
        message += quote_last_error(status)
        return _finding(catalog.MEMBER_SILENT, name, NOT_RESPONDING, message, CHECK_JOURNAL)
    if index is None:
        cause = f": {errors['raft_index']}" if "raft_index" in errors else ""
        message = f"{name} does not respond on its Raft port, so it does not count towards the quorum{cause}."
        return _finding(catalog.RAFT_SILENT, name, NOT_RESPONDING, message)
    if tip.height - height > tip.max_lag:
        message = f"{name} is {tip.height - height} blocks behind."
        remedy = f"If it does not catch up: {CHECK_JOURNAL.lower()}"
        return _finding(catalog.FOLLOWER_LAGS, name, f"height {height} of {tip.height}", message, remedy)
    if index < max(tip.raft_index, 1):
        found = f"Raft index {index} of {tip.raft_index}"
        message = f"{name} lacks Raft log entries ({found}), so it does not count towards the quorum."
        return _finding(catalog.RAFT_LOG_BEHIND, name, found, message, check_port)
    return None


def client_problem(name: str, status: Status, tolerated_lag: int, tip_height: int = 0) -> Finding | None:
    """Return why the execution client of a responding node could not build the next block; None if it can."""
    client, errors = status["execution"], status["reasons"]
    if status["height"] is None:
        return None
    height = max(status["height"], tip_height)
    if "execution" in errors:
        rule, found, detail = catalog.EXECUTION_SILENT, "does not respond", f"does not respond: {errors['execution']}"
    elif client and client["syncing"]:
        rule, found = catalog.EXECUTION_BEHIND, "syncs from peers"
        detail = "is syncing from peers instead of from its node"
    elif client and height - client["height"] > tolerated_lag:
        rule, found = catalog.EXECUTION_BEHIND, f"at height {client['height']} of {height}"
        detail = f"is {height - client['height']} blocks behind"
    else:
        return None
    return _finding(rule, name, f"execution client {found}", f"Its execution client {detail}.")
