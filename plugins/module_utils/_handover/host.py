# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Perform a handover's actions on this host: stop the node, leave a cluster, hold block N, commit, start."""

from __future__ import annotations

import concurrent.futures
import contextlib
import os
import sys
import threading
import time
import typing as t

from .._member import fence
from .._member.abandoned_block import is_head_rejected
from .._member.drain import close_client_ports, wait_for_step_down
from .._member.drain_mark import NOTICE_S, set_drained
from .._member.incomplete_copy import list_directories
from .._member.mode import missing_files
from .._member.seal import newest_block, sealed_state
from .._node.block_log import last_produced_height
from .._node.execution import ExecutionClient, ExecutionError
from .._node.rpc import NodeClient, RpcError
from .._system import files, systemd
from .._system.errors import HaError
from .._system.nftables import open_intake
from .._system.process import run as _run
from .._system.trusted_path import parent
from .._system.wait import boot_clock, wait_until
from . import election, record
from .client_ahead import ClientAhead
from .node import NodeUnit, end_holders, free_the_ports
from .protocol import CLUSTER, SINGLE, Committed, Failed, Frozen, IntakeClosed, Paused, Reached, Returned, Started
from .refetch import RefetchTimer

if t.TYPE_CHECKING:
    from collections.abc import Callable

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
        self._stopping: concurrent.futures.Future[str] | None = None
        self._target = 0
        """The block that the coordinator last asked this host to store."""
        self._logged_height = 0
        """The newest block in this member's Raft log. Read only if the leader may be an absent member."""
        self._held_hash = ""
        """The hash of block N, once this host holds it."""
        self._logs_blocks = True
        """Whether the single sequencer logs the blocks that it produces."""
        self._leader_pid = 0
        """The PID of the first leader's node, once it is running."""
        self._restarts_left = 3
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
        if problems:
            raise HostError(f"{settings.member} cannot take part: {'; '.join(problems)}")

    # -- before the stop

    def close_intake(self, token: threading.Event) -> IntakeClosed | Failed:
        """Close the client ports. The coordinator also waits until the accepted transactions are in blocks."""
        settings = self.settings
        if settings.holds_filter_polls and not settings.intake_ports:
            set_drained(settings.unit, is_on=True)
            token.wait(NOTICE_S if settings.leads else 0)
            return IntakeClosed()
        try:
            if settings.intake_ports:
                close_client_ports(
                    settings.unit,
                    settings.intake_ports,
                    settings.execution_rpc,
                    self.run,
                    participants=settings.members.values(),
                )
                self.marks.setdefault("intake_closed", boot_clock())
        except HaError as exc:
            if settings.intake_required:
                return Failed(f"the client ports (evnode_intake_ports) could not be closed: {exc.message}")
            self.journal("intake_open", {"reason": exc.message})
            return IntakeClosed()
        if not settings.leads:
            return IntakeClosed()
        scrape_time = boot_clock() + settings.scrape_interval
        deadline = scrape_time + min(settings.limits.freeze, 5 * settings.block_wait + 1)
        scraped_height: int | None = None
        while boot_clock() < deadline and not token.is_set():
            height = self.head()
            if scraped_height is None and boot_clock() >= scrape_time:
                scraped_height = height
            # A block may have been in progress at the last scrape, so only the one after it has the scraped
            # transactions.
            if scraped_height is not None and height is not None and height >= scraped_height + 2:
                return IntakeClosed()
            time.sleep(POLL_INTERVAL_S * 2)
        # A cluster that produces no blocks accepts no transactions either, and an idle lazy chain had none to include.
        if (settings.to == SINGLE or settings.lazy) and not token.is_set():
            return IntakeClosed()
        return Failed(f"no new blocks after the client ports were closed; last height {scraped_height}")

    # -- the single sequencer's last block

    def freeze(self, token: threading.Event) -> Frozen | Failed:
        """Raise the fence and stop the node right after a block. Return its last block, from its log or its store."""
        try:
            return self._freeze(token)
        except HaError as exc:
            return Failed(exc.message)

    def _freeze(self, token: threading.Event) -> Frozen | Failed:
        timeout = self.settings.limits.freeze
        self.unit.remember_start()
        logs_blocks = last_produced_height(self.unit.log(lines=400)) > 0
        seen_hashes: dict[int, str] = {}
        block = self._await_block(seen_hashes, timeout, token)
        if token.is_set():
            return Failed("aborted before the sequencer was stopped")
        if not block:
            return Failed(f"no new block within {timeout:g} s; last seen height {max(seen_hashes, default=0)}")
        self.marks["block"] = boot_clock()
        self._logs_blocks = logs_blocks or last_produced_height(self.unit.log()) > 0
        missing = missing_files(self.settings.config_dir, self.settings.unit, "follower")
        if missing and not self._logs_blocks:
            return Failed(
                f"the last block cannot be read because {', '.join(missing)} is missing; run the config stage"
            )
        self._raise_fence()
        # The joiners can stop while this host is still verifying its stop: ``commit`` waits for ``_stopping``.
        self._stopping = concurrent.futures.ThreadPoolExecutor(1, "stop").submit(self.unit.stop_proven)
        while not self._stopping.done() and self._p2p_head(seen_hashes):
            time.sleep(POLL_INTERVAL_S / 2)
        return self._last_block(seen_hashes)

    def _last_block(self, seen_hashes: dict[int, str]) -> Frozen | Failed:
        """Return the node's last block, from its log or else from its store.

        The log is complete once it has the final line of a clean shutdown.
        """
        stopping = t.cast("concurrent.futures.Future[str]", self._stopping)
        lines: list[str] = []
        while self._logs_blocks and not lines and not stopping.done():
            lines = self.unit.await_halted(0.1)
        if self._logs_blocks:
            lines = lines or self.unit.await_halted()
        self.marks["halted"] = boot_clock()
        newest = max(seen_hashes, default=0)
        n = last_produced_height(lines)
        if n and n >= newest:
            return Frozen(n, seen_hashes.get(n, ""))
        if problem := self._verify_stop():
            return Failed(problem)
        n, digest = self._stored_block()
        if n < newest:
            return Failed(
                f"the block store of {self.settings.service} ends at block {n}, but its RPC had reported block {newest}"
            )
        return Frozen(n, digest)

    def _stored_block(self) -> tuple[int, str]:
        """Return the height and hash of the newest block in the stopped node's store.

        The node may log elsewhere or not log blocks at all, and an RPC response from before the stop may be outdated.
        So the node is started once more, as a plain full node, which produces no blocks. No other host can produce one
        at this point either.
        """
        settings = self.settings
        files.switch_link(settings.current, "follower")
        files.remove_files([settings.fence])
        self.start_node()
        deadline = boot_clock() + settings.limits.agree
        last_response = "no answer yet"
        while boot_clock() < deadline:
            try:
                height, head = int(self.client.state()["height"]), self.client.p2p_head()
                if height and height == head["height"] and head["hash"]:
                    break
                last_response = f"height {height}, header {head['height']}"
            except RpcError as exc:
                last_response = exc.message
            time.sleep(POLL_INTERVAL_S)
        else:
            raise HostError(f"{settings.service} did not report the last block in its block store: {last_response}")
        self._raise_fence()
        if problem := self.unit.stop_proven():
            raise HostError(problem)
        files.switch_link(settings.current, settings.before)
        return height, str(head["hash"])

    def _await_block(self, seen_hashes: dict[int, str], timeout: float, token: threading.Event) -> int:
        """Wait for a new block that has been broadcast to the peers. Return its height, or 0 on timeout."""
        deadline = boot_clock() + timeout
        first_height = 0
        while boot_clock() < deadline and not token.is_set():
            head = self._p2p_head(seen_hashes)
            # The header store shows a block just before its broadcast, so a second response must confirm it.
            if first_height and head > first_height and self._p2p_head(seen_hashes) >= head:
                return head
            first_height = first_height or head
            time.sleep(POLL_INTERVAL_S)
        return 0

    def _p2p_head(self, seen_hashes: dict[int, str]) -> int:
        """Return the height of the node's newest header, or 0 without a response. Add its hash to ``seen_hashes``."""
        try:
            head = self.client.p2p_head()
        except RpcError:
            return 0
        if head["height"] and head["hash"]:
            seen_hashes[head["height"]] = head["hash"]
        return int(head["height"])

    def _verify_stop(self) -> str:
        """Wait until the node has stopped. Return why the stop could not be verified, or an empty string."""
        if self._stopping is None:
            return "the node was not stopped by this handover"
        try:
            return self._stopping.result(timeout=self.settings.stop_limit + 5)
        except concurrent.futures.TimeoutError:
            return f"{self.settings.service} did not stop within {self.settings.stop_limit:g} s"
        except HaError as exc:
            return exc.message

    def _raise_fence(self) -> None:
        files.make_dirs(parent(self.settings.fence), mode=0o700)
        files.write_atomic(self.settings.fence, f"{self.settings.run}\n".encode(), mode=0o600)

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
        others = [address for name, address in self._raft_addresses().items() if name != settings.member]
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
                    self._raise_fence()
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
            problem = self._verify_stop() if settings.to == CLUSTER else ""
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
        if settings.leads and settings.to == CLUSTER and self._stopping:
            threading.Thread(target=lambda: self._elect(settings.member), daemon=True).start()
        return Started()

    def _elect(self, member: str, *, again: bool = False) -> None:
        """Trigger an election on ``member``; with ``again``, only if none has started since the leader exited."""
        addresses = self._raft_addresses()
        if election.lead(addresses.pop(member), list(addresses.values()), again=again):
            self.marks["stood"] = boot_clock()

    def _raft_addresses(self) -> dict[str, tuple[str, int]]:
        port = int(self.settings.raft_address.rpartition(":")[2])
        return {name: (address, port) for name, address in self.settings.members.items()}

    def keep_leading(self) -> None:
        """Replace the first leader if its process exits before the cluster has produced a block.

        Its Raft log has every block that it sent to the other members. While that log is empty no other member can
        lead, so the node is restarted immediately. Otherwise its store may lack the newest block of the log, and the
        node would double-sign that height. It then stays stopped for its unit's restart delay, and an election is
        triggered on the member with the longest log.
        """
        if not self._leader_pid:
            self._leader_pid = int(self.unit.facts().get("MainPID") or 0)
            return
        if os.path.exists(f"/proc/{self._leader_pid}") or not self._restarts_left:
            return
        self._leader_pid, self._restarts_left = 0, self._restarts_left - 1
        proposed = newest_block(self.settings.state_dir, self.settings.unit)
        self.journal("leader_ended", {"proposed": proposed})
        if not proposed:
            self.unit.restart()
            successor = self.settings.member
        else:
            other_addresses = {
                name: address for name, address in self._raft_addresses().items() if name != self.settings.member
            }
            successor = election.most_advanced(other_addresses)
            self._restarts_left = 0
        if successor:
            threading.Thread(target=lambda: self._elect(successor, again=True), daemon=True).start()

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
            if self._stopping is not None:
                # A start during the stop would be lost, or would cancel the stop halfway.
                is_stopped = not self._verify_stop()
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
        self.await_step_down(is_aborted=True)
        self.open_intake()
        return Returned(problem)

    def _await_caught_up(self, height: int) -> str:
        """Sync until this host has stored block ``height``. Return a message if it must rejoin without that block.

        A member whose store is behind its Raft log could become the leader, and double-sign a height that others hold.
        If the other members form a quorum, they continue without it and serve the missing blocks.
        """
        settings = self.settings
        other_addresses = [address for name, address in self._raft_addresses().items() if name != settings.member]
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

    def await_step_down(self, *, is_aborted: bool) -> None:
        """Wait until no absent member leads without a quorum. After an abort, a new block proves the quorum."""
        settings, began_ns = self.settings, time.time_ns()

        def has_quorum() -> bool:
            try:
                # A rising height proves nothing, because the node also catches up on older blocks.
                return is_aborted and int(self.client.block(0)["time_ns"]) > began_ns
            except RpcError:
                return False

        if settings.intake_ports:
            stale_leaders = wait_for_step_down(settings.unit, settings.members.values(), has_quorum)
            if stale_leaders:
                self.journal("stale_leaders", {"members": stale_leaders})

    def open_intake(self) -> None:
        if self.settings.holds_filter_polls:
            set_drained(self.settings.unit, is_on=False)
        if self.settings.intake_ports:
            try:
                open_intake(self.settings.table, run=self.run)
                set_drained(self.settings.unit, is_on=False)
                self.marks["intake_opened"] = boot_clock()
            except HaError as exc:
                # Do not fail the handover: the run's next step opens the ports, or fails with the reason.
                sys.stderr.write(f"{exc.message}\n")
