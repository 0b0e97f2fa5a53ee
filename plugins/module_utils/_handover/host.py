# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Perform a handover's actions on this host: leave a cluster, hold block N, commit, start."""

from __future__ import annotations

import contextlib
import os
import sys
import threading
import time
import typing as t
from collections.abc import Callable

from .._member import fence
from .._member.abandoned_block import is_head_rejected
from .._member.incomplete_copy import list_directories
from .._member.mode import missing_files
from .._member.seal import newest_block, sealed_state
from .._member.store import list_unlinked
from .._node.execution import ExecutionClient, ExecutionError
from .._node.rpc import NodeClient, RpcError
from .._system import files, systemd
from .._system.errors import HaError, printable
from .._system.playbook import playbook_command
from .._system.process import run as _run
from .._system.trusted_path import parent
from .._system.wait import boot_clock, wait_until
from . import election, record
from .client_ahead import ClientAhead
from .first_leader import FirstLeader
from .freeze import Freezer
from .intake import Intake
from .node import NodeUnit, end_holders, free_the_ports
from .protocol import CLUSTER, SINGLE, Committed, Failed, Paused, Reached, Returned, Started
from .refetch import RefetchTimer

if t.TYPE_CHECKING:
    from .._system.process import Runner
    from .settings import Settings

POLL_INTERVAL_S = 0.02
CATCH_UP_TIMEOUT_S = 3.0
"""Seconds that a member waits for a missing block while the chain or its cluster is waiting for that member."""
FOLLOWERS_TIMEOUT_S = 0.25
"""Seconds by which a leader leaves its cluster later than the followers, at most. It is shorter than a lease."""


class HostError(HaError):
    """This host is not in the state that the handover needs, and cannot be brought into it."""


class Machine:
    def __init__(
        self,
        settings: Settings,
        *,
        journal: Callable[[str, dict[str, t.Any]], None],
        run: Runner = _run,
        client: NodeClient | None = None,
    ) -> None:
        self.settings = settings
        self.journal = journal
        self.run = run
        self.client = client or NodeClient(settings.rpc_address, timeout=1.0)
        self.unit = NodeUnit(settings, run)
        self.marks = self.unit.marks
        self.freezer = Freezer(settings, self.unit, self.client, self.start_node)
        self.intake = Intake(settings, self.unit, self.client, self.freezer, self.head, journal)
        self.first_leader = FirstLeader(settings, self.unit, journal)
        self._target = 0
        """The block that the coordinator last asked this host to store."""
        self._logged_height = 0
        """The newest block in this member's Raft log. Read only if the leader may be an absent member."""
        self._held_hash = ""
        """The hash of block N, once this host holds it."""
        self.client_ahead = ClientAhead(settings, journal, run)
        self._abandoned_head: str | None = None
        """On a participant in a rollback, the hash of a head that its execution client had above block N."""
        self.behind = ""
        """A message about the blocks that this member lacked when it rejoined its cluster."""

    # -- the node's state

    def mode(self) -> str | None:
        return files.read_link(self.settings.current)

    def head(self) -> int | None:
        """Return the newest height in this host's store or Raft log, or None if its node does not respond."""
        height = self._height()
        return None if height is None else max(height, self._logged_height)

    def _height(self) -> int | None:
        try:
            return int(self.client.state()["height"])
        except RpcError:
            return None

    def describe(self) -> tuple[int, bool, str]:
        """Return height, whether the node runs as a plain full node, and why it is not ready, for a ``report``."""
        follows = self.mode() != "raft"
        try:
            height = int(self.client.state()["height"])
        except RpcError as exc:
            # A member without a leader does not respond, but can still leave its cluster.
            return 0, follows, f"its node does not respond: {exc.message}" if self.settings.to == CLUSTER else ""
        return max(height, self._logged_height), follows, ""

    def check(self) -> None:
        """Raise HostError with every reason why this host cannot take part."""
        settings = self.settings
        mode = self.mode()
        # In a rollback a member may be in mode follower: it missed its cluster's start, or had to fetch missing blocks.
        allowed_modes = {settings.before, *(["follower"] if settings.to == SINGLE else [])}
        problems = (
            [] if mode in allowed_modes else [f"{settings.current} points at {mode} instead of {settings.before}"]
        )
        for needed_mode in {settings.before, settings.after, *(["follower"] if settings.to == SINGLE else [])}:
            problems += [
                f"{path} is missing" for path in missing_files(settings.config_dir, settings.unit, needed_mode)
            ]
        unfinished_copies = ", ".join(sorted(list_directories(settings.state)))
        problems += (
            [f"the copy to {unfinished_copies} was started but never verified; finish that copy first"]
            if unfinished_copies
            else []
        )
        problems += [problem] if (problem := self.unit.fence_problem()) else []
        if settings.to == CLUSTER:
            seal = sealed_state(settings.state_dir, settings.unit, settings.raft_dir)
            problems += [] if seal.ok else [seal.reason]
        elif settings.member == settings.coordinator:
            problems += [problem] if (problem := find_store_problem(settings.store_paths)) else []
        if problems:
            raise HostError(f"{settings.member} cannot take part: {'; '.join(problems)}")

    # -- leaving a cluster

    def pause(self, n: int, token: threading.Event) -> Paused | Failed:
        """Leave the cluster once block ``n`` is stored here, and follow as a plain full node."""
        settings = self.settings
        self._target = n
        try:
            deadline = boot_clock() + min(settings.block_wait, CATCH_UP_TIMEOUT_S)
            while boot_clock() < deadline and (height := self.head()) is not None and height < n:
                time.sleep(POLL_INTERVAL_S / 4)
            self.marks["block"] = boot_clock()
            record.write(settings, record.OPEN, n)
            self._let_followers_stop_first()
            with fence.hold(settings.unit, settings.run_dir):
                systemd.stop(settings.service, timeout=settings.stop_limit, run=self.run)
                self.marks["stopped"] = boot_clock()
                files.switch_link(settings.current, "follower")
            self.start_node()
            if settings.away and not settings.trust:
                # The leader may be a member that is not taking part, and may have sent out a block that so far is only
                # in this Raft log.
                self._logged_height = newest_block(settings.state_dir, settings.unit)
        except HaError as exc:
            return Failed(exc.message)
        return Paused()

    def _let_followers_stop_first(self) -> None:
        """On the leader, wait briefly until the other participants have closed their Raft ports.

        A node that stops passes its leadership on. A member that gets it while the others stop cannot replicate its
        first entry, and exits only when its lease has expired. With fast blocks, the next one would have that effect.
        """
        settings = self.settings
        if settings.block_time < 2 * FOLLOWERS_TIMEOUT_S or self.mode() != "raft":
            return
        deadline = boot_clock() + FOLLOWERS_TIMEOUT_S
        others = list(settings.other_raft_addresses.values())
        with contextlib.suppress(RpcError):
            is_leader = (self.client.raft_node() or {}).get("is_leader")
            while is_leader and boot_clock() < deadline and election.listening(others):
                time.sleep(POLL_INTERVAL_S / 2)

    # -- block N

    def reach(self, n: int, digest: str, token: threading.Event) -> Reached | Failed:
        """Hold block ``n`` and prepare for the commit. In a rollback, participants also persist their promise."""
        settings = self.settings
        self._target = n
        try:
            if settings.to == CLUSTER and settings.leads:
                return Reached(n, digest, self._client_block(n))
            if settings.trust and not settings.leads:
                self._abandoned_head = self.client_ahead.find_head(n)
                record.write(settings, record.PROMISED, n)
                return Reached(n, "")
            self.unit.remember_start()
            block_hash = self._await_height(n, digest, token)
            self.marks["reached"] = boot_clock()
            client_hash = ""
            if settings.to == SINGLE:
                self.client_ahead.refuse_committed(n)
            if settings.to == SINGLE and not settings.leads:
                client_hash, self._abandoned_head = self._client_block(n), self.client_ahead.find_head(n)
                record.write(settings, record.PROMISED, n, block_hash)
            elif settings.member != settings.server:
                if settings.leads:
                    self.unit.raise_fence()
                if problem := self.unit.stop_proven():
                    return Failed(problem)
            self._held_hash = block_hash
            return Reached(n, block_hash, client_hash or self._client_block(n))
        except HaError as exc:
            return Failed(exc.message)

    def _await_height(self, n: int, digest: str, token: threading.Event) -> str:
        """Wait until the node, a plain full node by now, is at block ``n``. Return that block's hash."""
        # A joiner is already syncing: if the last block does not arrive soon, it was lost, and the chain is waiting.
        timeout = self.settings.limits.agree / (4 if self.settings.to == CLUSTER else 1)
        deadline = boot_clock() + timeout
        last_response = "no answer yet"
        refetch, has_restarted = RefetchTimer(self.settings.block_time), False
        while not token.is_set():
            try:
                height, head = int(self.client.state()["height"]), self.client.p2p_head()
                last_response = f"height {height}, header {head['height']}"
                if height > n or head["height"] > n:
                    raise HostError(f"its node is at {last_response}, which is beyond the last block, {n}")
                if height == n and head["height"] == n:
                    block_hash = str(head["hash"] or "")
                    if digest and block_hash != digest:
                        raise HostError(f"its node has block {n} with hash {block_hash} instead of {digest}")
                    if has_restarted:
                        self.unit.remember_start()
                    return block_hash
                if self.settings.to == SINGLE and refetch.is_due(height, head["height"], boot_clock()):
                    # Wait for the stop, so that the next response is from the new process.
                    systemd.stop(self.settings.service, timeout=self.settings.stop_limit, run=self.run)
                    self._remove_replaced_block(height, n)
                    self.start_node()
                    has_restarted = True
                    self.journal("refetching", {"height": height, "n": n})
            except RpcError as exc:
                last_response = exc.message
            if boot_clock() >= deadline:
                raise HostError(f"its node did not reach block {n} within {timeout:g} s: {last_response}")
            time.sleep(POLL_INTERVAL_S / 4)
        raise HostError("aborted")

    def _remove_replaced_block(self, stored: int, n: int) -> None:
        """Another leader may have committed the height of this member's abandoned block, while the cluster ended."""
        is_ahead = stored < n and self.client_ahead.find_head(stored)
        if is_ahead and is_head_rejected(self.settings.unit, stored + 1, stored, self.run):
            self.client_ahead.remove(stored)

    def _client_block(self, n: int) -> str:
        """Return the hash of the execution client's block ``n``, or an empty string if there is no client.

        In a cutover the client must be exactly at ``n``: the next start would replay blocks on a client that is behind
        its node, and roll back one that is ahead. In a rollback it may be ahead, because a leader may have executed a
        block that the cluster never committed. ``commit`` and ``start`` remove that block.
        """
        if not self.settings.execution_rpc:
            return ""
        try:
            client = ExecutionClient(self.settings.execution_rpc, timeout=2.0)
            newest = client.block(None)
            block = newest if newest["height"] == n else client.block(n)
        except ExecutionError as exc:
            raise HostError(f"its execution client did not return block {n}: {exc.message}") from exc
        if newest["height"] != n and self.settings.to == CLUSTER:
            raise HostError(f"its execution client is at block {newest['height']}, but its node stopped at {n}")
        return str(block["hash"])

    # -- the commit

    def commit(self, n: int, digest: str) -> Committed | Failed:
        """Verify once more that no process on this host can produce a block, then rename the mode link."""
        settings = self.settings
        # No timeout aborts this step. After the commit, a block above N could be one that the sequencer has committed.
        if settings.to == SINGLE and self.client_ahead.find_head(n):
            error = self.client_ahead.remove(n)
            if error and settings.is_planned:
                return Failed(f"the execution client of {settings.member} has an abandoned block {n + 1}, and {error}")
        try:
            problem = self.freezer.verify_stop() if settings.to == CLUSTER else ""
            if not problem and not os.path.exists(settings.fence):
                problem = f"the fence file {settings.fence} was removed during the handover"
            mode = self.mode()
            expected_mode = "single" if settings.to == CLUSTER else "follower"
            if not problem and mode != expected_mode:
                problem = f"{settings.current} points at {mode} instead of {expected_mode}"
            if problem := problem or self.unit.stop_problem():
                return Failed(problem)
            record.write(settings, record.COMMITTED, n, digest)
            self._switch()
        except HaError as exc:
            return self._revert_commit(expected_mode, exc.message)
        if settings.to == CLUSTER:
            self.end_old_nodes()
        return Committed()

    def end_old_nodes(self, *, spared: str = "") -> None:
        """Kill stray nodes that have the block store open, before any member learns of the commit.

        One may have been started between the last check and the rename, and could keep producing blocks. The rename
        prevents any later one from finding the store. The processes of the unit ``spared`` are left running.
        """
        for process in end_holders(self.settings.store_paths, spared=spared):
            self.journal("old_node_ended", {"process": process})

    def _revert_commit(self, mode: str, reason: str) -> Committed | Failed:
        """Undo a rename that may not be durable. Return only once the old or the new mode is certain to be on disk.

        No outcome may be sent before that: the participants would act on an abort, while this host could still boot
        into the new mode.
        """
        while True:
            with contextlib.suppress(HaError):
                files.switch_link(self.settings.current, mode)
            with contextlib.suppress(OSError):
                files.fsync_dir(parent(self.settings.current))
                break
            time.sleep(POLL_INTERVAL_S)
        return Committed() if self.mode() == self.settings.after else Failed(f"the commit was not written: {reason}")

    # -- after the commit or an abort

    def start(self, n: int, digest: str) -> Started:
        settings = self.settings
        try:
            if not settings.leads:
                self._join(n, digest)
            self.marks["starting"] = boot_clock()
            files.remove_files([settings.fence])
            self.start_node()
        except HaError as exc:
            return Started(exc.message)
        # After a restart of this process the node may already be the leader, which an election request would depose.
        if settings.leads and settings.to == CLUSTER and self.freezer.stopping:
            threading.Thread(target=lambda: self.first_leader.elect(settings.member), daemon=True).start()
        return Started()

    def _join(self, n: int, digest: str) -> None:
        """Switch this participant to its new mode. It joins a cluster only if it holds block ``n``."""
        settings = self.settings
        if settings.to == CLUSTER and self.mode() != "raft":
            if self._held_hash != digest:
                # This host was not connected when the others agreed on block N.
                self._expect_block(n, digest)
            if settings.member == settings.server:
                # This full node serves block N to the first leader, because members of a new cluster do not respond
                # yet.
                self._catch_up(n + 1)
            systemd.stop(settings.service, timeout=settings.stop_limit, run=self.run)
        if self._abandoned_head and self._is_last_block(n):
            systemd.stop(settings.service, timeout=settings.stop_limit, run=self.run)
            # Otherwise the client has replaced it by now, with a block of the single sequencer.
            if self.client_ahead.find_head(n) == self._abandoned_head:
                self.client_ahead.remove(n)
        while True:
            # The coordinator does not repeat ``commit`` after ``done``, so keep retrying here if the disk is full.
            try:
                return self._switch()
            except HaError as exc:
                sys.stderr.write(f"{exc.message}\n")
            time.sleep(POLL_INTERVAL_S * 10)

    def _is_last_block(self, n: int) -> bool:
        """Return whether the node has no block above ``n``. A forced rollback has not waited for it to start."""
        waited = wait_until(
            self._height, lambda height: height is not None, timeout=self.settings.health, interval=POLL_INTERVAL_S * 5
        )
        return waited.last is not None and waited.last <= n

    def _switch(self) -> None:
        """Switch the mode link to the new mode. A member of a new cluster stores the cluster's number first."""
        settings = self.settings
        if settings.to == CLUSTER:
            files.write_atomic(settings.number, f"{settings.cluster}\n".encode(), mode=0o644)
        files.switch_link(settings.current, settings.after)

    def _expect_block(self, n: int, digest: str) -> None:
        """Let the node sync until it holds block ``n`` with this hash. Raise HostError on timeout."""
        self.start_node()
        deadline = boot_clock() + self.settings.limits.agree
        last_response = "no answer yet"
        while boot_clock() < deadline:
            try:
                block_hash = self.client.hash_of(n)
                if block_hash == digest:
                    return
                last_response = f"block {n} with hash {block_hash}" if block_hash else f"no block {n}"
            except RpcError as exc:
                last_response = exc.message
            time.sleep(POLL_INTERVAL_S * 5)
        raise HostError(
            f"the cluster continues from block {n} with hash {digest}, but this member's node has {last_response}"
        )

    def back(self) -> Returned:
        """Return the node to its mode from before the handover, and start it."""
        settings = self.settings
        problem = ""
        try:
            if self.freezer.stopping is not None:
                # A start during the stop would be lost, or would cancel the stop halfway.
                is_stopped = not self.freezer.verify_stop()
                # A sequencer that is stopped while it executes a block discards that block, but its client keeps it.
                if is_stopped and self._target and self.client_ahead.find_head(self._target):
                    self.client_ahead.remove(self._target)
            mode_changed = self.mode() != settings.was
            if mode_changed:
                if settings.was == "raft" and not self._held_hash:
                    problem = self.behind = self._await_caught_up(max(self._target, record.begin(settings).n))
                systemd.stop(settings.service, timeout=settings.stop_limit, run=self.run)
                files.switch_link(settings.current, settings.was)
            files.remove_files([settings.fence])
            self.start_node()
            if mode_changed:
                record.write(settings, record.OPEN)
        except (HaError, OSError) as exc:
            problem = str(exc)
        self.intake.await_step_down(is_aborted=True)
        self.intake.reopen()
        return Returned(problem)

    def _await_caught_up(self, height: int) -> str:
        """Sync until this host has stored block ``height``. Return a message if it must rejoin without that block.

        A member whose store is behind its Raft log could become the leader, and double-sign a height that others hold.
        If the other members form a quorum, they continue without it and serve the missing blocks.
        """
        settings = self.settings
        other_addresses = list(settings.other_raft_addresses.values())
        quorum = (len(settings.members) + settings.away) // 2 + 1
        began = boot_clock()
        while (stored := self._height() or 0) < height:
            waited = boot_clock() - began
            if waited >= settings.limits.agree or (
                waited >= CATCH_UP_TIMEOUT_S and election.listening(other_addresses) < quorum
            ):
                self.journal("behind", {"height": stored, "expected": height})
                return (
                    f"{settings.member} rejoined the cluster with its block store at block {stored}, although block "
                    f"{height} was produced: make sure that it catches up before it becomes the leader"
                )
            time.sleep(POLL_INTERVAL_S)
        return ""

    def _catch_up(self, height: int) -> None:
        deadline = boot_clock() + CATCH_UP_TIMEOUT_S
        while boot_clock() < deadline and (self._height() or 0) < height:
            time.sleep(POLL_INTERVAL_S)

    def heard(self, members: set[str]) -> set[str]:
        """Record that ``members`` know the outcome, and return all participants that do."""
        return record.heard(self.settings, members)

    def start_node(self) -> None:
        """Start the unit without waiting for it.

        Processes of the node's account or unit that have taken its ports are killed first.
        """
        for killed_process in free_the_ports(self.settings, run=self.run):
            self.journal("port_freed", killed_process)
        self.unit.start()


def find_store_problem(store_paths: tuple[str, ...]) -> str:
    """Return why a single sequencer would not open the cluster's blocks, and so would sign their heights again."""
    for db_path in store_paths[:1]:  # the operator's path
        if names := list_unlinked(db_path):
            return f"{db_path}/{printable(names[0])} does not lead to the block store; run {playbook_command('repair')}"
    return ""
