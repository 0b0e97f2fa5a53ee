# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out that the local member needs a repair, and ask the repair unit for it when its turn has come."""

from __future__ import annotations

import collections
import logging
import math
import typing as t

from .._da.da_config import has_start_height
from .._da.da_gap import is_reading_gap, read_uptime_s
from .._node.da_blobs import read_blobs
from .._node.da_client import DaSettings
from .._node.da_history import find_lost_history
from .._node.da_polling import is_polling
from .._node.da_position import find_start_height
from .._node.da_progress import included_height, submitted_height
from .._node.rpc import NodeClient, RpcError
from .._system.errors import HaError
from .._system.wait import SYSTEM_CLOCK, Clock
from .access import AccessProbe
from .backoff import read_backoff
from .config import RepairConfig
from .members import ClusterView, read_cluster
from .memory import MemoryTrend
from .position import is_member
from .request import FROZEN, LOW_MEMORY, NOT_PUBLISHING, send_request
from .turns import SLOT_S

POLL_INTERVAL_S = 2.0
TIMEOUTS_S = {FROZEN: 60.0, NOT_PUBLISHING: 90.0, LOW_MEMORY: 15.0}
"""How long a problem must last. A follower normally sees a submission within a few DA blocks."""
CALM_S = 15.0
"""How long all members must have been in sync, and a successor suitable. Raft retries a member after up to 10 s."""
_NORMAL_LAG_S = 20.0
_DA_TIMEOUT_S = 5.0
_MAX_FUTILE_RESTARTS, _MAX_ADVANCING_RESTARTS = 3, 10
"""The second limit applies if the last restart has advanced the height."""
_HELPED_AFTER_S = 300.0

logger = logging.getLogger(__name__)


class Progress(t.NamedTuple):
    at: float
    is_leader: bool
    height: int
    submitted: int
    included: int


class _FutileRestarts:
    """Counts the restarts after which the height soon froze again, without an election that would explain it."""

    def __init__(self) -> None:
        self._count, self._term, self._frozen_at, self._repaired_at = 0, 0, -math.inf, -math.inf

    def count(self, now: float, term: int, repaired_at: float) -> int:
        """Call this at each poll at which the height is frozen."""
        if term > self._term or now - self._frozen_at > _HELPED_AFTER_S:
            self._count = 0
        elif repaired_at != self._repaired_at:
            self._count += 1
        self._term, self._frozen_at, self._repaired_at = max(term, self._term), now, repaired_at
        return self._count


class RepairMonitor:
    """Call ``poll`` every ``POLL_INTERVAL_S`` seconds."""

    def __init__(
        self,
        config: RepairConfig,
        node: NodeClient,
        access: AccessProbe,
        read_settings: t.Callable[[], DaSettings],
        clock: Clock = SYSTEM_CLOCK,
    ) -> None:
        self._config, self._node, self._access, self._read_settings = config, node, access, read_settings
        self._clock, self._unit = clock, config.member.unit
        self._recent: collections.deque[Progress] = collections.deque()
        """The readings since the last one that is ``_NORMAL_LAG_S`` old."""
        self._problem_since: dict[str, float] = {}
        self._calm_since: dict[str, float] = {}
        """By member, since when it has been fit for this repair: this one to stop, any other one to take over."""
        self._term, self._paused_until, self._logged = 0, 0.0, ""
        self._futile = _FutileRestarts()
        self._memory = MemoryTrend(config)

    def poll(self) -> None:
        now = self._clock.monotonic()
        cause = self._track_problems(now)
        if cause is None:
            self._calm_since = {}
            return
        view = read_cluster(self._config)
        reason = self._track_calm(view, cause, now)
        if now < max(self._problem_since[cause] + TIMEOUTS_S[cause], self._paused_until):
            return
        backoff, progress = read_backoff(self._unit), self._recent[-1]
        frozen_at = progress.included if cause == FROZEN and not progress.is_leader else None
        restarts = self._futile.count(now, view.term, backoff.at) if cause == FROZEN else 0
        if restarts >= (_MAX_ADVANCING_RESTARTS if backoff.has_advanced(frozen_at) else _MAX_FUTILE_RESTARTS):
            reason = f"{restarts} restarts have not helped. Check that da.address leads to one DA node only"
            self._log(logging.ERROR, cause, reason)
        elif not backoff.allows(now, frozen_at):
            self._log(logging.ERROR, cause, f"repair {backoff.attempts} has not helped, and the next one is delayed")
        elif reason:
            self._log(logging.WARNING, cause, reason)
        elif self._config.turns.may_begin(view.height) and view.may_stop(self._config, cause):
            self._request_repair(view, cause, now)

    def _track_problems(self, now: float) -> str | None:
        """Return the problem that has lasted for so long that a repair has to be prepared."""
        progress = self._read_progress(now)
        before = self._recent[-1] if self._recent else None
        if progress is None:
            self._recent.clear()
        else:
            self._recent.append(progress)
            while len(self._recent) > 1 and self._recent[1].at <= now - _NORMAL_LAG_S:
                self._recent.popleft()
        # First, because the other repairs can be refused for good.
        causes = [LOW_MEMORY] if self._memory.needs_restart(now) and progress else []
        if progress and before and progress.is_leader == before.is_leader:
            if self._access.is_usable and before.included == progress.included < progress.submitted:
                causes.append(FROZEN)
            is_stalled = progress.is_leader and before.submitted == progress.submitted < progress.height
            if is_stalled and not self._access.is_usable:
                causes.append(NOT_PUBLISHING)
        self._problem_since = {cause: self._problem_since.get(cause, now) for cause in causes}
        if not causes:
            self._logged = ""
        return next((cause for cause in causes if now - self._problem_since[cause] >= TIMEOUTS_S[cause] - CALM_S), None)

    def _read_progress(self, now: float) -> Progress | None:
        """Return None unless the node runs as a member of the cluster that this service was installed for."""
        # A node without Raft logs a panic for each request for its role.
        if not is_member(self._unit):
            return None
        try:
            role = self._node.raft_node() or {}
            included, submitted = included_height(self._node), submitted_height(self._node)
            progress = Progress(now, bool(role.get("is_leader")), self._node.poll_height(), submitted, included)
        except RpcError:
            return None
        return progress if role.get("node_id") == self._config.member.me["node_id"] else None

    def _track_calm(self, view: ClusterView, cause: str, now: float) -> str | None:
        """Return why the cluster is not ready for this repair."""
        reason = view.find_reason_to_wait(self._config)
        problems = {
            name: view.find_successor_problem(self._config.name, name, cause)
            for name in self._list_successors(view, cause)
        }
        successors = [name for name, problem in problems.items() if not problem]
        earlier = self._calm_since if view.term == self._term else {}
        fit = [] if reason else [self._config.name, *successors]
        self._term, self._calm_since = view.term, {name: earlier.get(name, now) for name in fit}
        if not reason and self._recent[-1].is_leader and not successors:
            return "; ".join(map(str, problems.values())) or "no other member is free of this problem"
        return reason

    def _list_successors(self, view: ClusterView, cause: str) -> list[str]:
        """Return the members that do not have this problem, the best one first."""
        if cause == LOW_MEMORY:
            return self._list_by_available_memory(view)
        included = {
            name: metrics.get("da_included_height", 0)
            for name, metrics in view.members.items()
            if name != self._config.name and metrics.get("da_node_usable")
        }
        minimum = self._recent[0].submitted if cause == FROZEN else 0
        return sorted((name for name in included if included[name] >= minimum), key=lambda name: -included[name])

    def _list_by_available_memory(self, view: ClusterView) -> list[str]:
        """Return the members that can publish as well as this one. All may be short of memory, and still qualify."""
        available = {
            name: metrics.get("memory_available_bytes", 0)
            for name, metrics in view.members.items()
            if name != self._config.name and (metrics.get("da_node_usable") or not self._access.is_usable)
        }
        return sorted(available, key=lambda name: -available[name])

    def _request_repair(self, view: ClusterView, cause: str, now: float) -> None:
        calm = [name for name, since in self._calm_since.items() if now - since >= CALM_S]
        is_leader = self._recent[-1].is_leader
        successor = next((name for name in self._list_successors(view, cause) if name in calm), None)
        if self._config.name not in calm or (is_leader and successor is None):
            return
        self._paused_until = now + 2 * SLOT_S  # one attempt in each turn
        try:
            start_height = self._prepare(cause)
        except HaError as exc:
            self._log(logging.WARNING, cause, exc.message)
        else:
            send_request(self._unit, start_height, cause, successor if is_leader else None)

    def _prepare(self, cause: str) -> int | None:
        """Return the node's next start height. Raises HaError if a restart would fail, or would not help."""
        if problem := self._config.find_start_problem():
            raise HaError(problem)
        settings, is_pinned = self._read_settings(), has_start_height(self._unit)
        start_height = None if is_pinned else find_start_height(self._node, settings)
        if cause == LOW_MEMORY:
            return start_height
        if cause == NOT_PUBLISHING:
            # A shared DA node may have come back since the last probe, and another member may have seen that first.
            self._access.poll()
            if self._access.is_usable:
                raise HaError("its DA node works again")
            return start_height
        if lost := find_lost_history(self._node, settings):
            raise HaError(f"a restart would not help, because its DA node {lost}")
        if not is_polling(settings.address):
            raise HaError("it does not poll its DA node, so it would freeze again")
        if start_height is None:
            raise HaError("da.start_height is set" if is_pinned else "it has not seen any block included")
        read_blobs(settings, self._node.namespaces()["header"], start_height, timeout=_DA_TIMEOUT_S)
        if is_reading_gap(self._node, settings, read_uptime_s(self._unit), self._clock):
            raise HaError("it may still be reading the DA heights that passed while it was stopped")
        return start_height

    def _log(self, level: int, cause: str, reason: str) -> None:
        if reason != self._logged:
            logger.log(level, "This member needs a repair, because %s. It has to wait: %s.", cause, reason)
        self._logged = reason
