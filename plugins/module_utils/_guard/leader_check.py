# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep a new leader from signing a height that its predecessor has already signed.

Once per term, before the leader's first block, Raft's files are compared with the node's block store. ``rule`` decides
what to do about a missing block. If the node is faster than this check, it is killed after that block.
"""

from __future__ import annotations

import contextlib
import dataclasses
import json
import logging
import math
import typing as t

from .._election.leader_events import ELECTION
from .._member.guard_state import CLEARED_TERM, EARLY_TERM, HAS_LED, PRODUCING_TERM, UNGUARDED_HEIGHT, publish_height
from .._node.rpc import NodeClient
from .._system.errors import HaError
from .._system.files import read_bytes, write_atomic
from .._system.trusted_path import join
from .._system.wait import SYSTEM_CLOCK, Clock
from .node_queries import TIMEOUT_S, NodeQueries, Submit
from .peers import Peers
from .rule import Leadership, Step, next_step

if t.TYPE_CHECKING:
    from .._election.successor import Successors
    from .config import GuardConfig
    from .follower_role import FollowerRole
    from .log_reader import LogReader
    from .node_process import NodeProcess

_MAX_POLL_INTERVAL_S = 0.05
_MIN_POLLS_PER_BLOCK, _MIN_IDLE_POLLS_PER_BLOCK = 20, 4
"""While a term is being checked, and while the guard waits for the next one."""
_NODE_CHECK_DELAY_S = 0.05
"""How long ev-node waits after its election, before it checks its state and takes the leader's role."""
_NODE_CHECK_DONE, _MIN_NODE_CHECK_S = 0.45, 0.15
"""When after an election ev-node's own check is over: that fraction of a block time, and at least these seconds."""
_KILL_MARGIN, _MIN_KILL_MARGIN_S = 0.2, 0.06
"""How long before its first possible block the node is killed, in the same two units."""
_FOLLOWER_START_S = 0.6
"""How long after an election a member that had no role is a follower. Until then it could not add a missing block."""
_FIRST_BLOCK_INDEX = 3
"""The lowest Raft index of a block: the membership and the first leader's own entry come before it."""
_RECORD = "ended.json"

logger = logging.getLogger(__name__)


@dataclasses.dataclass
class _Term:
    """The check of one term. It began between ``began_at`` and ``seen_at``."""

    number: int
    began_at: float
    seen_at: float
    idle_at: float
    """The last time at which the node lacked the leader's role. It produces a block time later at the earliest."""
    node: NodeQueries
    is_done: bool = False
    is_block_checked: bool = False
    is_clearance_pending: bool = False
    is_leadership_recorded: bool = False
    pid: int = 0
    indexes: dict[str, int] = dataclasses.field(default_factory=dict)
    """The last Raft index of the other members."""
    is_transfer_requested: bool = False
    has_alerted: bool = False


class LeaderCheck:
    """Checks each term in which the local node leads. Call ``poll`` every ``interval_s`` seconds."""

    def __init__(
        self,
        config: GuardConfig,
        log: LogReader,
        follower_role: FollowerRole,
        successors: Successors,
        process: NodeProcess,
        *,
        submit: Submit,
        peers: Peers | None = None,
        node: NodeClient | None = None,
        clock: Clock = SYSTEM_CLOCK,
    ) -> None:
        self._config, self._log, self._follower_role, self._clock = config, log, follower_role, clock
        self._successors, self._process = successors, process
        self._peers = peers or Peers(config.others)
        self._node, self._submit = node or NodeClient(config.rpc_address, timeout=TIMEOUT_S), submit
        self._polled_at = self._read_at = -math.inf  # so a term that began before the guard is at its last moment
        self._followed_at = -math.inf
        self._term = self._begin_term(0)
        self.led_term = 0
        """The last term that the node is known to have won."""

    @property
    def interval_s(self) -> float:
        is_idle = self._term.is_block_checked if self._log.tail.has_block else self._term.is_done
        polls = _MIN_IDLE_POLLS_PER_BLOCK if is_idle else _MIN_POLLS_PER_BLOCK
        return min(_MAX_POLL_INTERVAL_S, self._config.block_time_s / polls)

    def poll(self) -> None:
        """Read Raft's files, and intervene if this node is a new leader that lacks a block."""
        self._polled_at = self._clock.monotonic()
        if self._follower_role.is_active():
            self._followed_at = self._polled_at
        is_read, tail = self._log.poll(), self._log.tail
        if tail.term != self._term.number:
            self._term = self._begin_term(tail.term)
        if is_read:
            self._read_at = self._polled_at
        term = self._term
        if tail.has_block:
            term.is_block_checked = term.is_block_checked or self._check_block(tail.height)
        elif not term.is_done:
            # Before it is known who leads, because the responses take two round trips.
            term.indexes.update(self._peers.poll_last_indexes())
            term.is_done = self._check_term()
        if term.node.has_led:
            self.led_term = term.number
        if term.is_clearance_pending and not self._follower_role.is_connected():
            term.is_clearance_pending = False
            publish_height(self._config.directory, CLEARED_TERM, term.number)

    def _begin_term(self, number: int) -> _Term:
        node = NodeQueries(self._config, number, self._node, self._submit, self._clock)
        idle_at = self._read_at + _NODE_CHECK_DELAY_S
        if self._log.is_unused:
            # The runtime directory may be that of the previous cluster, whose terms had the same numbers.
            for name in (CLEARED_TERM, EARLY_TERM, PRODUCING_TERM):
                publish_height(self._config.directory, name, 0)
        return _Term(number, self._read_at, self._polled_at, idle_at, node, is_done=not number or self._log.is_unused)

    def _check_term(self) -> bool:
        """Take the next step for a term that has no block yet. Return whether its check is done."""
        term, logged = self._term, self._log.required_height
        if self._follower_role.is_active():
            term.idle_at = max(term.idle_at, self._polled_at)
        if not self._query_node():
            return True
        if not self._may_lead():
            return False
        height = term.node.height
        # A leader that does not report its height may lack any block.
        lacks_block: bool | None = (height or 0) < logged
        if self._log.error and not lacks_block:
            # A term that began before the guard started may have had blocks for a long time.
            if term.began_at == -math.inf:
                return True
            if height is None:
                return False
            lacks_block = None
        if lacks_block and not term.pid:
            term.pid = self._process.find()  # this can take too long for the last moment
        step = next_step(
            Leadership(
                lacks_block,
                holders=len(self._find_holders()),
                quorum=(len(self._config.others) + 1) // 2 + 1,
                is_node_check_done=height is not None and self._is_node_check_done(),
                is_last_moment=self._is_last_moment(),
                is_transfer_requested=term.is_transfer_requested,
                has_intervened=lacks_block is None and (self._is_first_leader() or self._has_intervened()),
            )
        )
        if step is Step.WAIT:
            return False
        if lacks_block is None:
            return self._handle_unreadable_log(step)
        if step is Step.LEAD:
            return self._clear_term()
        if height is None:
            role = "is the leader" if term.node.has_led else "may be the leader"
            reason = f"This member {role} and does not report its height, so it may lack block {logged}."
        else:
            reason = f"This member is the leader at height {height}, but its Raft log already has block {logged}."
        if step is Step.KILL:
            return self._kill(reason, height + 1 if height else logged)
        logger.warning("%s %s%s", ELECTION, reason, self._transfer_leadership())
        return False

    def _clear_term(self) -> bool:
        """Let this term's leader stay. Return True, because its check is done."""
        self._term.is_clearance_pending = True
        return True

    def _is_first_leader(self) -> bool:
        """Return whether the log is too short for a block of an earlier term. No successor could lead then."""
        return self._log.tail.first_index <= _FIRST_BLOCK_INDEX

    def _is_node_check_done(self) -> bool:
        wait_s = max(_NODE_CHECK_DONE * self._config.block_time_s, _MIN_NODE_CHECK_S)
        return self._term.idle_at < self._polled_at and self._polled_at - self._term.seen_at >= wait_s

    def _is_last_moment(self) -> bool:
        """Return whether the first block is due, or already begun: ev-node starts each block with a Raft barrier."""
        tail, block_time_s = self._log.tail, self._config.block_time_s
        if tail.last_index > tail.first_index:
            return True
        wait_s = block_time_s - max(_KILL_MARGIN * block_time_s, _MIN_KILL_MARGIN_S)
        return self._term.idle_at < self._polled_at and self._clock.monotonic() - self._term.idle_at >= wait_s

    def _query_node(self) -> bool:
        """Update the node's role and height. Return False if it is certain that it does not lead in this term."""
        term = self._term
        term.node.poll()
        term.idle_at = max(term.idle_at, term.node.refused_at)
        if term.node.has_led:
            self._record_leadership()
        return not term.node.cannot_lead

    def _record_leadership(self) -> None:
        """Keep the node's next exit from counting as a crash."""
        if not self._term.is_leadership_recorded:
            self._term.is_leadership_recorded = True
            with contextlib.suppress(HaError):
                write_atomic(join(self._config.directory, HAS_LED), b"", mode=0o644)

    def _may_lead(self) -> bool:
        """A node that responds on neither port can still produce blocks, so only evidence can clear it."""
        node = self._term.node
        if node.has_led:
            return True
        return not self._follower_role.is_active() and node.may_have_won() and bool(self._process.find())

    def _check_block(self, height: int) -> bool:
        """Kill the leader unless its block is higher than all before its term. Return whether the check is done."""
        term, logged = self._term, self._log.required_height
        if height > logged:
            waited_s = self._clock.monotonic() - self._followed_at
            if not term.is_done:
                self._query_node()  # for the record of its leadership
            self._check_block_timer(waited_s)
            publish_height(self._config.directory, PRODUCING_TERM, term.number)
            return True
        if not self._query_node():
            return True
        if not self._may_lead():
            return False
        reason = f"This member has signed block {height} as the leader, but its Raft log already had block {logged}."
        term.indexes.update(self._peers.poll_last_indexes())
        is_killed = self._kill(reason, height)
        self._alert_unguarded(reason, height)
        return is_killed

    def _check_block_timer(self, waited_s: float) -> None:
        """Report a binary that breaks the deadlines above. A busy host can only make ``waited_s`` longer."""
        if waited_s >= self._config.block_time_s or not self._term.node.has_led or self._follower_role.is_connected():
            return
        publish_height(self._config.directory, EARLY_TERM, self._term.number)
        logger.error(
            "ALERT: The node produced its first block within %.2f s of taking over, but the guard needs one block time "
            "(%g s) to prevent double-signing. See docs/operate/upgrade.md#undo-an-upgrade",
            waited_s,
            self._config.block_time_s,
        )

    def _kill(self, reason: str, height: int) -> bool:
        """Kill the node before it signs ``height``. Return False if that has to be tried again."""
        term = self._term
        if self._process.kill(term.pid):
            self._record_leadership()
            logger.warning(
                "%s %s The node was killed.%s", ELECTION, reason, self._transfer_leadership(_FOLLOWER_START_S)
            )
            return True
        term.pid = 0
        # An election deposes it too.
        transfer = "" if term.is_transfer_requested else self._transfer_leadership()
        self._alert_unguarded(f"{reason} The node's process was not found or could not be killed.{transfer}", height)
        return False

    def _find_holders(self) -> dict[str, int]:
        """Return the last Raft index of each member that has the first entry of this term."""
        return {address: index for address, index in self._term.indexes.items() if index >= self._log.tail.first_index}

    def _transfer_leadership(self, min_term_age_s: float = 0.0) -> str:
        """Ask a member to start an election, once the term is old enough. Return a sentence for the log, if any."""
        term = self._term
        successor = self._successors.choose(self._find_holders(), term.node.height or 0)
        if not successor:
            return ""
        term.is_transfer_requested = True
        self._peers.request_election(successor, term.number, term.began_at + min_term_age_s - self._clock.monotonic())
        return f" {successor} was asked to take over leadership."

    def _alert_unguarded(self, reason: str, height: int) -> None:
        """Report once per term, in the journal and for an alert, that ``height`` may get a second block."""
        if not self._term.has_alerted:
            self._term.has_alerted = True
            publish_height(self._config.directory, UNGUARDED_HEIGHT, height)
            logger.error(
                "ALERT: %s There may be two blocks at height %d. Run the verify playbook to check for a fork.",
                reason,
                height,
            )

    def _handle_unreadable_log(self, step: Step) -> bool:
        """Transfer leadership or alert, as the step says. Return whether the check is done."""
        reason = "This member is the leader, but its Raft log cannot be read."
        height = (self._term.node.height or 0) + 1
        if step is Step.TRANSFER:
            try:
                # Recorded first, so that a guard that crashes afterwards does not intervene twice.
                record = {"height": height, "terms": [self._term.number]}
                write_atomic(join(self._config.directory, _RECORD), json.dumps(record).encode(), mode=0o644)
            except HaError as exc:
                reason = f"{reason} The guard cannot save its state: {exc.message}."
            else:
                logger.warning("%s %s%s", ELECTION, reason, self._transfer_leadership())
                return False
        self._alert_unguarded(f"{reason} It remains the leader.", height)
        return self._clear_term()

    def _has_intervened(self) -> bool:
        """Return whether the guard has ended an earlier term at the node's height, or cannot know."""
        try:
            record = json.loads(read_bytes(join(self._config.directory, _RECORD)) or b"{}")
            is_same_height = bool(record) and record["height"] == (self._term.node.height or 0) + 1
            return is_same_height and record["terms"] != [self._term.number]
        except (HaError, ValueError, LookupError, TypeError):
            return True
