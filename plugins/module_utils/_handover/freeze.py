# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stop the single sequencer right after a block, and find out which block was its last."""

from __future__ import annotations

import concurrent.futures
import threading
import time
import typing as t
from collections.abc import Callable

from .._member.mode import missing_files
from .._node.block_log import last_produced_height
from .._node.rpc import NodeClient, RpcError
from .._system import files
from .._system.errors import HaError
from .._system.wait import boot_clock
from .node import NodeError, NodeUnit
from .protocol import Failed, Frozen
from .settings import Settings

POLL_INTERVAL_S = 0.02


class Freezer:
    def __init__(self, settings: Settings, unit: NodeUnit, client: NodeClient, start_node: Callable[[], None]) -> None:
        self.settings = settings
        self.unit = unit
        self.client = client
        self._start_node = start_node
        self.stopping: concurrent.futures.Future[str] | None = None
        self._is_idle = False
        """Whether a lazy sequencer has no block to wait for: it has produced one, and gets no more transactions."""
        self._logs_blocks = True
        """Whether the single sequencer logs the blocks that it produces."""

    def await_idle(self, token: threading.Event) -> Failed | None:
        """Wait for a block of a lazy sequencer, so that ``freeze`` does not have to."""
        seen_hashes: dict[int, str] = {}
        if not self._await_block(seen_hashes, self.settings.limits.freeze, token):
            return self._describe_stall(seen_hashes)
        self._is_idle = True
        return None

    def freeze(self, token: threading.Event) -> Frozen | Failed:
        """Raise the fence and stop the node right after a block. Return its last block, from its log or its store."""
        try:
            return self._freeze(token)
        except HaError as exc:
            return Failed(exc.message)

    def _freeze(self, token: threading.Event) -> Frozen | Failed:
        self.unit.remember_start()
        logs_blocks = last_produced_height(self.unit.log(lines=400)) > 0
        seen_hashes: dict[int, str] = {}
        block = self._p2p_head(seen_hashes) if self._is_idle else 0
        block = block or self._await_block(seen_hashes, self.settings.limits.freeze, token)
        if token.is_set():
            return Failed("aborted before the sequencer was stopped")
        if not block:
            return self._describe_stall(seen_hashes)
        self.unit.marks["block"] = boot_clock()
        self._logs_blocks = logs_blocks or last_produced_height(self.unit.log()) > 0
        missing = missing_files(self.settings.config_dir, self.settings.unit, "follower")
        if missing and not self._logs_blocks:
            return Failed(
                f"the last block cannot be read because {', '.join(missing)} is missing; run the config stage"
            )
        self.unit.raise_fence()
        # The joiners can stop while this host is still verifying its stop: ``commit`` waits for ``stopping``.
        self.stopping = concurrent.futures.ThreadPoolExecutor(1, "stop").submit(self.unit.stop_proven)
        while not self.stopping.done() and self._p2p_head(seen_hashes):
            time.sleep(POLL_INTERVAL_S / 2)
        return self._last_block(seen_hashes)

    def _describe_stall(self, seen_hashes: dict[int, str]) -> Failed:
        timeout = self.settings.limits.freeze
        return Failed(f"no new block within {timeout:g} s; last seen height {max(seen_hashes, default=0)}")

    def _last_block(self, seen_hashes: dict[int, str]) -> Frozen | Failed:
        """Return the node's last block, from its log or else from its store.

        The log is complete once it has the final line of a clean shutdown.
        """
        stopping = t.cast("concurrent.futures.Future[str]", self.stopping)
        lines: list[str] = []
        while self._logs_blocks and not lines and not stopping.done():
            lines = self.unit.await_halted(0.1)
        if self._logs_blocks:
            lines = lines or self.unit.await_halted()
        self.unit.marks["halted"] = boot_clock()
        newest = max(seen_hashes, default=0)
        n = last_produced_height(lines)
        if n and n >= newest:
            return Frozen(n, seen_hashes.get(n, ""))
        if problem := self.verify_stop():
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
        self._start_node()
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
            raise NodeError(f"{settings.service} did not report the last block in its block store: {last_response}")
        self.unit.raise_fence()
        if problem := self.unit.stop_proven():
            raise NodeError(problem)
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

    def verify_stop(self) -> str:
        """Wait until the node has stopped. Return why the stop could not be verified, or an empty string."""
        if self.stopping is None:
            return "the node was not stopped by this handover"
        try:
            return self.stopping.result(timeout=self.settings.stop_limit + 5)
        except concurrent.futures.TimeoutError:
            return f"{self.settings.service} did not stop within {self.settings.stop_limit:g} s"
        except HaError as exc:
            return exc.message
