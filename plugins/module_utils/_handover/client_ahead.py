# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Remove a block that this host's reth has executed, and that its node has not stored. reth cannot replace it.

Only the newest block can have been abandoned. Any below it were committed, so only a forced rollback removes those.
"""

from __future__ import annotations

import contextlib
import json
import typing as t
from collections.abc import Callable

from .._member.member import Client
from .._member.unwind import Unwind
from .._node.execution import ExecutionClient, ExecutionError
from .._system import files, systemd
from .._system.errors import HaError
from .._system.trusted_path import join

if t.TYPE_CHECKING:
    from .._system.process import Runner
    from .._types.status import AbandonedBlock
    from .settings import Settings

_TIMEOUT_S = 2.0
_SAVE_TIMEOUT_S = 60.0  # the chain is waiting


class ClientAhead:
    """``result`` describes the last removal, for the receipt."""

    def __init__(self, settings: Settings, journal: Callable[[str, dict[str, t.Any]], None], run: Runner) -> None:
        self._settings, self._journal, self._run = settings, journal, run
        self.result: AbandonedBlock | None = None
        self._head = 0
        """The height of the head that ``find_head`` has last returned."""

    def find_head(self, stored: int) -> str | None:
        """Return the hash of the client's head, if that is above block ``stored`` and keeps it from building on it."""
        if not self._settings.execution_rpc:
            return None
        client = ExecutionClient(self._settings.execution_rpc, timeout=_TIMEOUT_S)
        with contextlib.suppress(ExecutionError):  # the agreement on the last block reports a silent client
            head = client.block(None)
            if head["height"] > stored and self._is_stuck(client, head["height"], stored):
                self._head = head["height"]
                return str(head["hash"])
        return None

    def _is_stuck(self, client: ExecutionClient, head: int, stored: int) -> bool:
        """geth replaces any block. ev-reth builds on its latest state, which an empty block usually leaves as it is."""
        settings = self._settings
        if not settings.reth_unit and "reth" not in client.version().lower():
            return False
        return not settings.reth_builds_on_ancestor or client.state_root(head) != client.state_root(stored)

    def refuse_committed(self, stored: int) -> None:
        """Raise HaError if the client would have to lose committed blocks, and the rollback is not forced."""
        if not self._settings.trust and self.find_head(stored) and self._head > stored + 1:
            error = "only a forced rollback removes more than one block"
            self.result = {"height": stored + 1, "last_height": self._head, "error": error}
            raise HaError(f"its execution client has blocks {stored + 1} to {self._head}, and {error}")

    def remove(self, stored: int) -> str | None:
        """Unwind the client to the last block of its node, which must be stopped. Return the error, if any.

        Call it after ``find_head``.
        """
        try:
            self.refuse_committed(stored)
        except HaError as exc:
            return exc.message
        result: AbandonedBlock = {"height": stored + 1, "error": None}
        self.result = result
        if self._head > stored + 1:
            result["last_height"] = self._head
        if self._settings.trust:
            self._save_transactions(result, range(stored + 1, self._head + 1))
        try:
            self._unwind(stored + 1)
        except HaError as exc:
            result["error"] = exc.message.rstrip(".")
        return result["error"]

    def _save_transactions(self, result: AbandonedBlock, heights: range) -> None:
        """This client may have their last copy. A failure does not stop the rollback, which is the emergency exit."""
        settings = self._settings
        client = ExecutionClient(settings.execution_rpc, timeout=_TIMEOUT_S, total=_SAVE_TIMEOUT_S)
        lines = []
        try:
            for height in heights:
                for each in client.list_transactions(height):
                    lines.append(json.dumps({"height": height, "hash": each, "raw": client.raw_transaction(each)}))
        except ExecutionError as exc:
            result["save_error"] = exc.message.rstrip(".")
        if not lines:
            return
        path = join(settings.state, f"unwound-{settings.run}-{heights[0]}.jsonl")
        try:
            files.write_atomic(path, "\n".join([*lines, ""]).encode(), mode=0o600)
        except HaError as exc:
            result["save_error"] = exc.message.rstrip(".")
        else:
            result.update({"saved": len(lines), "saved_to": str(path)})

    def _unwind(self, height: int) -> None:
        settings = self._settings
        if not settings.reth_unit:
            raise HaError("no systemd unit was found that runs this client")
        client = Client(settings.reth_unit, settings.execution_rpc)
        unwind = Unwind(settings.unit, client, height, self._run)
        self._journal("unwinding", {"height": height})
        files.write_atomic(settings.client_stopped, b"", mode=0o600)
        try:
            systemd.stop(client.service, run=self._run)
            unwind.apply()
        finally:
            systemd.start(client.service, run=self._run)
            files.remove_files([settings.client_stopped])
        self._journal("unwound", {"height": height})
