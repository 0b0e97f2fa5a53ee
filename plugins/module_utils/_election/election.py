# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Drain this leader and have another member elected, at a moment that keeps the clients' wait short."""

from __future__ import annotations

import contextlib
import functools
import math
import time
import typing as t

from .._da.da_window import DaWindow
from .._drain.drain import Drain, drain_clients
from .._member.member import Member
from .._node import pending_limit
from .._node.raft_probe import RaftProbeError, query_member, trigger_election
from .._node.rpc import NodeClient, RpcError, is_leader
from .._proxy.client_proxy import read_proxy
from .._system import journal
from .._system.errors import HaError
from .._system.playbook import playbook_command
from .._system.process import Runner
from .._system.process import run as _run
from .._system.wait import Clock, wait_until
from .._types.transfer import TransferTimes

_POLL_INTERVAL_S = 0.01
_IDLE_BLOCK_TIMES = 3
"""After this many block times without a block, the chain counts as idle."""
_ELECTION_TIMEOUT_S = 10
"""The successor starts its election immediately, and must have won it within this time."""
_DA_WINDOW_TIMEOUT_S = 8.0
"""The client ports are closed meanwhile, and a leader that submits without a pause leaves no window."""
_DA_WINDOW_MAX_BLOCK_TIME_S = 2.0
"""With slower blocks, that wait, the drain and the election could take longer than the proxy holds requests."""
_OPEN_WAIT_TIMEOUT_S = 30.0
"""The longest wait with open ports. The checks that have allowed the transfer age meanwhile."""
_CLOSING_S = 0.25
"""The time that it takes to close the ports."""
_SLACK_S = 0.5
"""A drain that is late for its window holds the clients until the next one."""
_CYCLE_BLOCKS = 5
"""If both block times are equal, blocks and submissions are in phase again after this many blocks."""
_FAST_BLOCK_TIMEOUT_S = 2.5
"""All blocks may be slow, and self-repair has to stop the node before the next member's turn."""


class TransferError(HaError):
    """Leadership was not transferred."""


def window_timeout_s(block_time_s: float) -> float:
    """Return for how long a transfer waits for a DA window after its drain."""
    return _DA_WINDOW_TIMEOUT_S if block_time_s <= _DA_WINDOW_MAX_BLOCK_TIME_S else 0.0


class _PollingClock(t.NamedTuple):
    """A clock that keeps polling while it sleeps."""

    clock: Clock
    poll: t.Callable[[], object]

    def monotonic(self) -> float:
        return self.clock.monotonic()

    def sleep(self, seconds: float) -> None:
        wait_until(self.poll, lambda _result: False, timeout=seconds, interval=_POLL_INTERVAL_S, clock=self.clock)


class Transfer:
    """One planned transfer. Call ``elect_successor`` or ``wait_for_window`` within ``drain``, and ``measure`` after it.

    The election is triggered right after a block. The leader appends nothing to its Raft log then, so the successor has
    the whole log and wins. It produces the next block two block times later, however early in that interval it is
    elected. An idle lazy chain appends nothing either, so a leader that produces no blocks is replaced without one.
    """

    def __init__(self, member: Member, node: NodeClient, clock: Clock, *, has_new_binary: bool) -> None:
        self._member, self._node, self._clock, self._block_time_s = member, node, clock, member.block_time_s
        self._window_timeout_s = window_timeout_s(member.block_time_s)
        da_block_time_s = float(member.profile.get("da_block_time_s") or 0) if self._window_timeout_s else 0.0
        self._window = DaWindow(node, clock, member.block_time_s, da_block_time_s)
        # Every binary waits until the last block is a block time old, which would hide a new one that waits no longer.
        self._min_age_s = member.block_time_s / 4 if has_new_binary else 0.0
        self._height = self._index = self._lag = 0
        self._grown_at, self._began_at = -math.inf, clock.monotonic()
        self._closed_at: float | None = None
        self.warnings: list[str] = []

    @contextlib.contextmanager
    def drain(
        self,
        drain: Drain,
        run: Runner = _run,
        *,
        max_wait_s: float = math.inf,
        recheck: t.Callable[[], object] = lambda: None,
    ) -> t.Iterator[None]:
        """Wait with open ports until the drain would end right before a DA window, and then drain.

        ``max_wait_s`` has to suffice for this wait, the drain, and the whole timeout of the wait for the window.
        ``recheck`` runs after this wait, and can cancel the transfer by raising.
        """
        clock, paused_at = _PollingClock(self._clock, self._poll_quietly), self._find_paused_height()
        if drain.ports:
            lead_s = _CLOSING_S + drain.scrape_interval_s
            spare_s = max_wait_s - lead_s - 2 * self._block_time_s - self._window_timeout_s
            deadline = clock.monotonic() + min(spare_s, _OPEN_WAIT_TIMEOUT_S)
            self._observe(deadline)
            clock.sleep(self._choose_start(lead_s, deadline) - clock.monotonic())
            recheck()
            self._closed_at = time.time()
        with drain_clients(drain, self._node, run, clock) as drained:
            if not drained.has_blocks and (height := self._find_paused_height()) is not None:
                self._accept_pause(is_expected=height == paused_at)
            elif drained.left:
                self.warnings.append(f"{self._member.name}: {drained.describe_left()}")
            yield

    def _find_paused_height(self) -> int | None:
        with contextlib.suppress(RpcError):
            return pending_limit.find_paused_height(self._node, pending_limit.limit_of(self._member.profile))
        return None

    def _accept_pause(self, *, is_expected: bool) -> None:
        """A run transfers leadership during a pause only if that ends it. It has not judged one that began later."""
        state = f"{self._member.name} has reached {pending_limit.SETTING}, so it could not be drained"
        if not is_expected:
            raise HaError(f"{state}, and still leads. Restore its DA node, and run again. See {pending_limit.MANUAL}")
        self.warnings.append(
            f"{state}. The transactions that it has accepted during the pause are included when it leads again."
        )

    def _observe(self, deadline: float) -> None:
        """Poll until the times of a block and of the submissions are known. There may be none."""

        def is_known() -> bool:
            self._poll_quietly()
            return self._grown_at > -math.inf and self._window.has_seen_both()

        cycle_s = 1.2 * max(self._window.period_s, self._block_time_s)
        self._wait_for(is_known, min(cycle_s, deadline - self._clock.monotonic()))

    def _choose_start(self, lead_s: float, deadline: float) -> float:
        """Return the earliest time to close the ports with the shortest predicted wait for the election.

        The last transactions get into the first block that follows ``lead_s`` later. The drain ends with the next one.
        """
        now, block_time_s = self._clock.monotonic(), self._block_time_s
        if self._grown_at == -math.inf:
            return now
        cycle = math.ceil(min(self._window.period_s, _OPEN_WAIT_TIMEOUT_S) / block_time_s) + _CYCLE_BLOCKS

        def count_blocks_until_window(start: float) -> float:
            last_at = start + lead_s
            for count in range(1 + math.ceil(_SLACK_S / block_time_s), 2 * cycle):
                if self._window.will_be_open(last_at + count * block_time_s + self._min_age_s, last_at):
                    return count
            return math.inf

        first = now + (self._grown_at - lead_s - now) % block_time_s
        starts = [first + number * block_time_s for number in range(cycle)]
        return min((start for start in starts if start <= deadline), key=count_blocks_until_window, default=now)

    def wait_for_window(self) -> None:
        """Wait for the moment to stop a leader that has no successor. Its node chooses one as it stops."""
        if self._closed_at is not None:
            with contextlib.suppress(RpcError):
                self._wait_for(lambda: self._is_after_block() and self._is_window_open(), self._window_timeout_s)

    def elect_successor(
        self,
        successor: str | None,
        *,
        max_wait_s: float = math.inf,
        last_check: t.Callable[[], object] = lambda: None,
        skips_slow_blocks: bool = False,
    ) -> int:
        """Trigger an election on the successor, and return the last Raft index before it.

        It first waits up to ``max_wait_s`` for a block after which the successor has read all DA submissions.
        ``last_check`` runs after that wait, and can cancel the transfer by raising.

        The leader starts a block one block time after the start of the previous one, so a slow block leaves little
        time. ``skips_slow_blocks`` waits briefly for a fast one, even if that misses the gap between DA submissions.
        """
        member, clock = self._member, self._clock
        address = next(other["raft_address"] for other in member.others if other["name"] == successor)
        journal.append(member.journal, member.run, "relieving", {"successor": successor})
        failure = f"Cannot transfer leadership from {member.name} to {successor}"
        remedy = f"Check the cluster with {playbook_command('status')} and run the playbook again."
        try:
            self._wait_for(
                lambda: self._can_elect(address) and self._is_window_open(), min(max_wait_s, self._window_timeout_s)
            )
            polled_at = clock.monotonic()
            last_check()
            # The election would depose a leader that has not been drained.
            if not (self._node.raft_node() or {}).get("is_leader"):
                raise TransferError(f"{failure}: {member.name} is no longer the leader. {remedy}")
            if clock.monotonic() - polled_at > self._block_time_s / 2 and self._node.state()["height"] != self._height:
                self._height, self._began_at = 0, clock.monotonic()  # a block from the meantime may be old
            self._wait_for_block(address, skips_slow_blocks=skips_slow_blocks)
            if self._lag > 0:
                raise TransferError(
                    f"Cannot transfer leadership to {successor}: its Raft log is {self._lag} entries behind. "
                    f"{member.name} is still the leader. Wait until {successor} has caught up, and run the "
                    "playbook again."
                )
            trigger_election(address)
        except (RpcError, RaftProbeError) as exc:
            raise TransferError(f"{failure}: {exc.message}. {remedy}") from exc
        # A rollback measures the downtime of its transfers from this height.
        journal.append(member.journal, member.run, "transferring", {"height": self._height})

        def is_replaced() -> bool:
            """Return whether the new leader has appended an entry. This node must not restart before that."""
            with contextlib.suppress(RaftProbeError):
                return not is_leader(self._node) and query_member(address).last_index > self._index
            return False

        if not wait_until(is_replaced, bool, timeout=_ELECTION_TIMEOUT_S, interval=0.1, clock=clock).ok:
            raise TransferError(
                f"Leadership transfer from {member.name} to {successor} timed out: no new leader was found "
                f"within {_ELECTION_TIMEOUT_S} s. {remedy}"
            )
        return self._index

    def _wait_for_block(self, address: str, *, skips_slow_blocks: bool) -> None:
        read_timestamp = functools.lru_cache(maxsize=1)(self._read_timestamp)

        def can_elect_early() -> bool:
            # This host's clock has set the timestamp.
            return self._can_elect(address) and (
                self._is_idle() or read_timestamp(self._height) + self._block_time_s / 2 > time.time()
            )

        if skips_slow_blocks and self._wait_for(can_elect_early, _FAST_BLOCK_TIMEOUT_S):
            return
        if skips_slow_blocks and not self._is_idle():
            # The best moment left is right after the next block.
            self._grown_at, self._began_at = -math.inf, self._clock.monotonic()
        self._wait_for(lambda: self._can_elect(address), 2 * _IDLE_BLOCK_TIMES * self._block_time_s + 2)

    def measure(self) -> TransferTimes | None:
        """Return what the transfer has cost, once this member has caught up. None if its blocks do not show that."""
        if not self._height or self._member.profile.get("longest_interval_s", 0) > self._block_time_s:
            return None  # on a lazy chain, a gap between blocks is no downtime
        try:
            # The old leader may have produced more blocks before it stopped.
            last = min(int(self._node.state()["height"]), self._height + 2 + math.ceil(1 / self._block_time_s))
            times = [self._read_timestamp(height) for height in range(self._height, last + 1)]
        except RpcError:
            return None
        if len(times) < 2:
            return None
        downtime_s, resumed_at = max((later - earlier, later) for earlier, later in zip(times, times[1:]))
        is_held, wait_s = read_proxy(self._member.unit) is not None, 0.0
        if self._closed_at is not None:
            # A proxy sends its clients to the new leader after its first block, while these ports are still closed.
            wait_s = max((resumed_at if is_held else time.time()) - self._closed_at, 0.0)
        return {"downtime_s": round(downtime_s, 3), "client_wait_s": round(wait_s, 3), "is_held": is_held}

    def _read_timestamp(self, height: int) -> float:
        return float(self._node.block(height)["time_ns"] / 1e9)

    def _poll(self) -> None:
        newest, now = int(self._node.state()["height"]), self._clock.monotonic()
        if newest != self._height:
            self._height, self._grown_at = newest, now if self._height else self._grown_at  # the first one may be old
        self._window.poll()

    def _poll_quietly(self) -> None:
        """The drain and the election report a node that does not respond."""
        with contextlib.suppress(RpcError):
            self._poll()

    def _is_idle(self) -> bool:
        return self._clock.monotonic() - max(self._grown_at, self._began_at) > _IDLE_BLOCK_TIMES * self._block_time_s

    def _is_after_block(self) -> bool:
        self._poll()
        return self._is_idle() or self._min_age_s <= self._clock.monotonic() - self._grown_at < self._block_time_s / 2

    def _can_elect(self, address: str) -> bool:
        is_after_block = self._is_after_block()
        self._index = query_member(self._member.me["raft_address"]).last_index
        self._lag = self._index - query_member(address).last_index
        return is_after_block and self._lag <= 0

    def _is_window_open(self) -> bool:
        # A window may open just after the block. A later election would come too close to the next one.
        latest = self._grown_at + self._min_age_s + self._block_time_s / 10
        return self._is_idle() or self._window.is_open(self._height, min(self._clock.monotonic(), latest))

    def _wait_for(self, condition: t.Callable[[], bool], timeout: float) -> bool:
        return wait_until(condition, bool, timeout=timeout, interval=_POLL_INTERVAL_S, clock=self._clock).ok
